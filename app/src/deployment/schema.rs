//! [`Schema`]: what an app needs of its database, which is PostgreSQL except in a simulation.

use std::sync::{Arc, OnceLock};

use treewarden_persistence::rows::RowOptions;
#[cfg(feature = "cluster")]
use treewarden_persistence::storage::cluster_table::{Entry, Request};
use treewarden_persistence::storage::{Storage, StorageFuture};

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

    fn status(&self) -> SchemaStatus;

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

/// What a process has learned about its schema.
#[derive(Clone, Default)]
pub(crate) struct SchemaStatus {
    /// The timeline that this process uses.
    pub(crate) timeline: Option<u64>,
    /// Why this process must not use the schema.
    pub(crate) refusal: Option<String>,
    /// How often the database was replaced, whether or not commits were lost.
    pub(crate) replacements: u64,
    /// How often the database has lost commits of this process.
    pub(crate) rollbacks: u64,
    /// Why the last attempt to open a connection has failed, if it was recent.
    pub(crate) connect_error: Option<String>,
    /// Whether a request is being repeated because it got no response.
    pub(crate) has_unanswered_requests: bool,
    /// Why a request has been waiting for more than ten seconds.
    pub(crate) delay: Option<String>,
}

/// The test kit sets this. It connects to a schema by its URL and name, within a simulation.
pub(crate) static SIMULATED: OnceLock<Connect> = OnceLock::new();
type Connect = fn(&str, &str) -> Option<Arc<dyn Schema>>;
