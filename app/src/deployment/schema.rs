//! [`Schema`]: what an app needs of its database, which is PostgreSQL except in a simulation.

use std::sync::{Arc, OnceLock};

use treewarden_persistence::rows::RowOptions;
#[cfg(feature = "cluster")]
use treewarden_persistence::storage::cluster_table::{Entry, Request};
use treewarden_persistence::storage::{ServiceStatus, Storage, StorageFuture};

/// One process's use of a schema. `PostgresService` documents the methods of the same names.
pub(crate) trait Schema: Send + Sync {
    /// Returns the storage of a store. The store of a single process has an empty name.
    fn storage(&self, store: String, rows: RowOptions) -> Box<dyn Storage>;

    fn store_names(&self) -> StorageFuture<'_, Vec<String>>;

    fn identify(&self, id: String, keys: Vec<String>);

    #[cfg(feature = "cluster")]
    fn hold_stores(&self, _reason: Option<&'static str>) {}

    fn conflict(&self) -> StorageFuture<'_, Option<String>>;

    fn check(&self) -> StorageFuture<'_, ()>;

    fn accept_promotion(&self) -> StorageFuture<'_, ()>;

    fn status(&self) -> ServiceStatus;

    #[cfg(feature = "cluster")]
    fn register_boots(&self, boots: Vec<(String, u64)>) -> StorageFuture<'_, Vec<(String, u64)>>;

    #[cfg(feature = "cluster")]
    fn open_cluster_table(&self) -> StorageFuture<'_, ()>;

    #[cfg(feature = "cluster")]
    fn exchange(&self, requests: Vec<Request>, highest: u64) -> StorageFuture<'_, Vec<Vec<Entry>>>;

    /// Returns the address from which this machine connects to the server, if it is known.
    #[cfg(feature = "cluster")]
    fn local_ip(&self) -> futures_util::future::BoxFuture<'_, Option<std::net::IpAddr>> {
        Box::pin(async { None })
    }
}

/// The test kit sets this. It connects to a schema by its URL and name, within a simulation.
pub(crate) static SIMULATED: OnceLock<Connect> = OnceLock::new();
type Connect = fn(&str, &str) -> Option<Arc<dyn Schema>>;
