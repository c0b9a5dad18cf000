//! What all storages with the same URL share: a pool, its thread, the batches and a read cache.

use std::sync::{Arc, LazyLock};
use std::thread;

use tokio::runtime::{Builder, Handle};
use tokio::sync::{Mutex, oneshot};
use treewarden_base::task;
use treewarden_postgres::Address;

use super::batch::Batches;
use super::cache::Blocks;
use super::failure::Failure;
use super::pool::{Limits, Pool};
use super::registry::Registry;
use super::rows::Committer;
use super::schema::{Layout, Schema};
use crate::storage::StorageErrorKind::Failed;

static SERVERS: LazyLock<Registry<(String, Limits), Server>> = LazyLock::new(Registry::default);

/// It lives as long as a storage, a reader or a request refers to it.
pub(super) struct Server {
    pub(super) pool: Arc<Pool>,
    pub(super) batches: Batches,
    pub(super) committer: Committer,
    pub(super) blocks: Arc<Blocks>,
    pub(super) layouts: Registry<Schema, Layout>,
    /// For each store, a lock that is held while a claim is in flight.
    pub(super) claims: Registry<(Schema, Arc<str>), Mutex<()>>,
    /// A dedicated runtime, so that a storage works on any thread, with or without a runtime. It
    /// owns all sockets, so a caller that blocks its own runtime still gets its response.
    pub(super) runtime: Handle,
    /// The runtime stops, and closes all connections, when this is dropped.
    _alive: oneshot::Sender<()>,
}

impl Server {
    pub(super) fn shared(url: &str, limits: Limits) -> Result<Arc<Self>, Failure> {
        SERVERS.try_get((url.to_owned(), limits), || Self::start(url, limits))
    }

    /// Returns a server that no storage uses.
    pub(super) fn dedicated(url: &str, limits: Limits) -> Result<Arc<Self>, Failure> {
        Self::start(url, limits).map(Arc::new)
    }

    fn start(url: &str, limits: Limits) -> Result<Self, Failure> {
        let address = Address::parse(url);
        let address = address.map_err(|error| Failure::found(Failed, error.to_string()))?;
        let (alive, stopped) = oneshot::channel();
        let runtime = start_thread(stopped).map_err(|error| {
            let text = format!("failed to start a thread for connections: {error}");
            Failure::found(Failed, text)
        })?;
        let pool = Arc::new(Pool::new(address, limits));
        let connections = pool.connections.clone();
        task::detach_on(
            &runtime,
            connections.close_idle_connections(limits.idle_timeout),
        );
        Ok(Self {
            batches: Batches::start(&pool, &runtime),
            committer: Committer::start(&pool, &runtime),
            pool,
            blocks: Arc::default(),
            layouts: Registry::default(),
            claims: Registry::default(),
            runtime,
            _alive: alive,
        })
    }
}

/// The runtime is built on its own thread, because an async caller must not drop it.
fn start_thread(stopped: oneshot::Receiver<()>) -> std::io::Result<Handle> {
    let (started, handle) = std::sync::mpsc::channel();
    let thread = thread::Builder::new().name("store-postgres".into());
    thread.spawn(
        move || match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                let _ = started.send(Ok(runtime.handle().clone()));
                let _ = runtime.block_on(stopped);
            }
            Err(error) => drop(started.send(Err(error))),
        },
    )?;
    handle.recv().map_err(std::io::Error::other)?
}
