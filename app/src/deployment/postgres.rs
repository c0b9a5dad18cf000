//! [`PostgresSchema`]: the [`Schema`] in a PostgreSQL server.

use treewarden_persistence::rows::RowOptions;
#[cfg(feature = "cluster")]
use treewarden_persistence::storage::cluster_table::{Entry, Request};
use treewarden_persistence::storage::{
    Postgres, PostgresService, ServiceStatus, Storage, StorageError, StorageErrorKind,
    StorageFuture,
};

use super::database::store_name;
use super::schema::Schema;

pub(super) struct PostgresSchema {
    url: String,
    name: String,
    connections: usize,
    service: PostgresService,
}

impl PostgresSchema {
    /// Parses the settings, and makes no request. `cluster` is `None` for a single process.
    pub(super) fn new(
        url: &str,
        name: &str,
        connections: usize,
        app: &str,
        cluster: Option<&str>,
    ) -> Result<Self, StorageError> {
        let first = cluster.map(|_| store_name(0)).unwrap_or_default();
        let first = Postgres::at(url)
            .schema(name)
            .max_connections(connections)
            .store(first);
        Ok(Self {
            url: url.into(),
            name: name.into(),
            connections,
            service: PostgresService::new(&first, app, cluster)?,
        })
    }

    fn default_store(&self) -> Postgres {
        Postgres::at(&*self.url)
            .schema(&self.name)
            .max_connections(self.connections)
    }
}

impl Schema for PostgresSchema {
    fn storage(&self, store: String, rows: RowOptions) -> Box<dyn Storage> {
        Box::new(
            self.service
                .attach_with_rows(self.default_store(), rows)
                .store(store),
        )
    }

    fn store_names(&self) -> StorageFuture<'_, Vec<String>> {
        Box::pin(async {
            match self.default_store().store_names().await {
                Err(error) if error.kind == StorageErrorKind::NotFound => Ok(Vec::new()),
                names => names,
            }
        })
    }

    fn identify(&self, id: String, keys: Vec<String>) {
        self.service.identify(id, keys);
    }

    #[cfg(feature = "cluster")]
    fn hold_stores(&self, reason: Option<&'static str>) {
        self.service.hold_stores(reason);
    }

    fn conflict(&self) -> StorageFuture<'_, Option<String>> {
        Box::pin(self.service.conflict())
    }

    fn check(&self) -> StorageFuture<'_, ()> {
        Box::pin(self.service.check())
    }

    fn accept_promotion(&self) -> StorageFuture<'_, ()> {
        Box::pin(self.service.accept_promotion())
    }

    #[cfg(feature = "cluster")]
    fn register_boots(&self, boots: Vec<(String, u64)>) -> StorageFuture<'_, Vec<(String, u64)>> {
        Box::pin(self.service.register_boots(boots))
    }

    #[cfg(feature = "cluster")]
    fn open_cluster_table(&self) -> StorageFuture<'_, ()> {
        Box::pin(self.service.open_cluster_table(&self.url))
    }

    #[cfg(feature = "cluster")]
    fn exchange(&self, requests: Vec<Request>, highest: u64) -> StorageFuture<'_, Vec<Vec<Entry>>> {
        Box::pin(self.service.exchange(requests, highest))
    }

    #[cfg(feature = "cluster")]
    fn local_ip(&self) -> futures_util::future::BoxFuture<'_, Option<std::net::IpAddr>> {
        Box::pin(async {
            let address = treewarden_postgres::Address::parse(&self.url).ok()?;
            address.local_ip().await
        })
    }

    fn status(&self) -> ServiceStatus {
        self.service.status()
    }
}
