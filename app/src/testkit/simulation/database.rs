//! [`Database`]: the shared storage that stands in for PostgreSQL.
//!
//! It has the same contract as the real backend. Each request commits by itself, a claim fences the
//! previous writer, and a failover starts a new timeline. A process learns of that with its next
//! request, and then revokes all its claims. Network faults do not affect the database. Each machine
//! has a [`DatabaseRoute`] instead.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::SetOnce;
use tokio::time::{Instant, sleep};
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::rows::{MemoryRows, RowOptions};
use treewarden_persistence::storage::cluster_table::{Entry, Request};
use treewarden_persistence::storage::{
    Epoch, FileName, ServiceStatus, Storage, StorageError, StorageErrorKind, StorageFuture,
};

use super::database_storage::DatabaseStorage;
use super::database_table::ClusterTable;
use super::process::{machine_name, now};
use super::world::World;
use crate::deployment::schema::Schema;

/// The seconds that the server's clock shows at the start of a run.
const CLOCK_START: u64 = 1 << 32;

#[derive(Clone, Default)]
pub(super) struct Stored {
    pub(super) epoch: Epoch,
    pub(super) files: BTreeMap<FileName, Vec<u8>>,
    pub(super) rows: MemoryRows,
    /// The timelines in which the store was last claimed and settled.
    pub(super) claimed_in: u64,
    pub(super) settled_in: Option<u64>,
    /// Whether a replaced process waits for a sign of life from the owner.
    is_challenged: bool,
}

pub(super) type Stores = BTreeMap<String, Stored>;

/// The data of a server: its schemas by URL and name.
#[derive(Clone, Default)]
pub(crate) struct Contents {
    stores: BTreeMap<String, Stores>,
    tables: BTreeMap<String, ClusterTable>,
    /// The schema, the name and the boot of each node of a cluster with voters.
    boots: Vec<(String, String, u64)>,
}

#[derive(Default)]
pub(crate) struct Database {
    pub(crate) contents: Contents,
    pub(crate) is_down: bool,
    pub(crate) requests: u64,
    /// The seconds by which the server's clock is ahead.
    pub(crate) clock_offset: i64,
    /// The time that is added to each request of each machine.
    pub(crate) latency: Duration,
    /// The routes by the names of their machines. The others have no fault.
    routes: BTreeMap<String, DatabaseRoute>,
    timeline: u64,
}

/// The faults between one machine and the database.
#[derive(Clone, Copy, Default)]
pub(crate) struct DatabaseRoute {
    /// The time that is added to each request.
    pub(crate) latency: Duration,
    pub(crate) lacks_pool: bool,
    pub(crate) lacks_dedicated: bool,
}

/// The connection that carries a request.
#[derive(Clone, Copy)]
pub(super) enum Via {
    Pool,
    /// The connection for the table of the replicas.
    Dedicated,
}

impl Database {
    pub(crate) fn is_used(&self) -> bool {
        !self.contents.stores.is_empty()
    }

    pub(crate) fn set_route(&mut self, machine: &str, route: DatabaseRoute) {
        self.routes.insert(machine.into(), route);
    }

    /// Returns the route of the machine whose code is running.
    fn route(&self) -> DatabaseRoute {
        let route = machine_name().and_then(|name| self.routes.get(&*name));
        route.copied().unwrap_or_default()
    }

    /// Returns whether the machine whose code is running can use this connection.
    pub(super) fn is_reachable(&self, via: Via) -> bool {
        let is_cut = match via {
            Via::Pool => self.route().lacks_pool,
            Via::Dedicated => self.route().lacks_dedicated,
        };
        !self.is_down && !is_cut
    }

    pub(crate) fn rows(&mut self) -> impl Iterator<Item = &mut MemoryRows> {
        let stores = self
            .contents
            .stores
            .values_mut()
            .flat_map(Stores::values_mut);
        stores.map(|store| &mut store.rows)
    }

    /// Copies the replicas' schemas of a URL like a dump, and returns the URL of the copy.
    pub(crate) fn copy(&mut self, url: &str) -> String {
        let Contents { stores, tables, .. } = &mut self.contents;
        let copy = format!("{url}/copy-{}", stores.len());
        let prefix = format!("{url} ");
        for (schema, table) in tables.clone() {
            if let Some(name) = schema.strip_prefix(&prefix) {
                stores.insert(format!("{copy} {name}"), stores[&schema].clone());
                tables.insert(format!("{copy} {name}"), table.copy());
            }
        }
        copy
    }

    fn time(&self) -> Duration {
        now() + Duration::from_secs(CLOCK_START.saturating_add_signed(self.clock_offset))
    }

    pub(crate) fn fail_over_to(&mut self, standby: Contents) {
        self.contents = standby;
        self.timeline += 1;
    }
}

/// Connects the current process to a schema, or returns `None` outside a simulation.
pub(super) fn simulated_schema(url: &str, name: &str) -> Option<Arc<dyn Schema>> {
    Some(Arc::new(Connection {
        world: World::current()?,
        schema: format!("{url} {name}"),
        known: Arc::default(),
        single_epoch: Arc::default(),
    }))
}

#[derive(Clone)]
pub(super) struct Connection {
    pub(super) world: Arc<World>,
    schema: String,
    known: Arc<Mutex<(Timeline, ServiceStatus)>>,
    /// The epoch in which this process has last claimed the store of a single process.
    pub(super) single_epoch: Arc<Mutex<Option<Epoch>>>,
}

/// A timeline as one process knows it.
#[derive(Clone, Default)]
pub(super) struct Timeline {
    pub(super) number: u64,
    /// Set when the process learns that the timeline has ended.
    pub(super) revocation: Arc<SetOnce<StorageError>>,
}

pub(super) fn failed(cause: &str) -> StorageError {
    StorageError::new(
        StorageErrorKind::Failed,
        format!("use the simulated database: {cause}"),
    )
}

pub(super) fn outage(cause: &str) -> StorageError {
    let cause = io::Error::new(io::ErrorKind::NotConnected, cause);
    StorageError::io("use the simulated database", cause)
}

/// Lets the sharding accept the stores whose latest fencing token a failover may have lost.
fn forget_tokens(stores: &mut Stores, timeline: u64) {
    for store in stores
        .values_mut()
        .filter(|store| store.claimed_in != timeline)
    {
        store
            .files
            .retain(|name, _| !name.as_str().starts_with("token-"));
    }
}

impl Connection {
    /// Returns the time that a request or a response takes.
    pub(super) fn latency(&self) -> Duration {
        let server = self.world.database.locked();
        Duration::from_millis(fresh_seed() % 3) + (server.latency + server.route().latency) / 2
    }

    /// Executes a request at once.
    pub(super) fn execute<T>(
        &self,
        via: Via,
        request: impl FnOnce(&mut Stores, &Timeline) -> T,
    ) -> Result<T, StorageError> {
        let server = &mut *self.world.database.locked();
        if !server.is_reachable(via) || machine_name().is_none() {
            return Err(outage("the connection was closed"));
        }
        server.requests += 1;
        let stores = server
            .contents
            .stores
            .entry(self.schema.clone())
            .or_default();
        let (timeline, status) = &mut *self.known.locked();
        let previous = status.timeline.replace(server.timeline);
        if previous.is_some_and(|previous| previous != server.timeline) {
            // Only this place sets it.
            let _ = std::mem::take(timeline)
                .revocation
                .set(failed("it has failed over"));
            status.replacements += 1;
            status.rollbacks += 1;
            forget_tokens(stores, server.timeline);
        }
        timeline.number = server.timeline;
        Ok(request(stores, timeline))
    }

    /// Reads a store without a request. Returns `None` if the timeline has ended.
    pub(super) fn peek<T>(
        &self,
        store: &str,
        timeline: &Timeline,
        read: impl FnOnce(&mut Stored) -> Option<T>,
    ) -> Option<T> {
        let mut server = self.world.database.locked();
        if server.timeline != timeline.number {
            return None;
        }
        let stores = server.contents.stores.get_mut(&self.schema)?;
        read(stores.get_mut(store)?)
    }

    fn request<T: 'static>(
        &self,
        request: fn(&mut Stores, &Timeline) -> T,
    ) -> StorageFuture<'_, T> {
        Box::pin(async move {
            sleep(self.latency()).await;
            self.execute(Via::Pool, request)
        })
    }
}

/// A schema has no owner here, so it refuses no other app.
impl Schema for Connection {
    fn storage(&self, store: String, rows: RowOptions) -> Box<dyn Storage> {
        Box::new(DatabaseStorage::new(self.clone(), store, rows))
    }

    fn store_names(&self) -> StorageFuture<'_, Vec<String>> {
        self.request(|stores, _| stores.keys().cloned().collect())
    }

    fn identify(&self, _: String, _: Vec<String>) {}

    fn conflict(&self) -> StorageFuture<'_, Option<String>> {
        self.request(|_, _| None)
    }

    fn check(&self) -> StorageFuture<'_, ()> {
        Box::pin(async move {
            let started = Instant::now().into_std();
            sleep(self.latency()).await;
            let Some(own) = *self.single_epoch.locked() else {
                return self.execute(Via::Pool, |_, _| ());
            };

            // A replaced process sets the challenge, and the owner clears it.
            let (has_successor, is_silent) = self.execute(Via::Pool, |stores, _| {
                stores.get_mut("").map_or((false, false), |store| {
                    let has_successor = store.epoch > own;
                    let was_challenged = std::mem::replace(&mut store.is_challenged, has_successor);
                    (has_successor, was_challenged)
                })
            })?;
            let (_, status) = &mut *self.known.locked();
            status.note_successor(has_successor, is_silent, started);
            Ok(())
        })
    }

    fn accept_promotion(&self) -> StorageFuture<'_, ()> {
        self.request(|stores, timeline| forget_tokens(stores, timeline.number))
    }

    fn register_boots(&self, boots: Vec<(String, u64)>) -> StorageFuture<'_, Vec<(String, u64)>> {
        Box::pin(async move {
            self.check().await?;
            let all = &mut self.world.database.locked().contents.boots;
            for (name, boot) in boots {
                all.retain(|entry| entry.0 != self.schema || entry.1 != name);
                all.push((self.schema.clone(), name, boot));
            }
            let own = all.iter().filter(|entry| entry.0 == self.schema);
            Ok(own.map(|entry| (entry.1.clone(), entry.2)).collect())
        })
    }

    fn open_cluster_table(&self) -> StorageFuture<'_, ()> {
        self.check()
    }

    fn exchange(&self, requests: Vec<Request>, highest: u64) -> StorageFuture<'_, Vec<Vec<Entry>>> {
        Box::pin(async move {
            sleep(self.latency()).await;
            let timeline = self.execute(Via::Dedicated, |_, timeline| timeline.number)?;
            let execute = |request| {
                let mut server = self.world.database.locked();
                let time = server.time();
                let table = server
                    .contents
                    .tables
                    .entry(self.schema.clone())
                    .or_default();
                table.execute(time, request, timeline, highest)
            };
            let replies = requests.into_iter().map(execute).collect();
            sleep(self.latency()).await;
            Ok(replies)
        })
    }

    fn status(&self) -> ServiceStatus {
        self.known.locked().1.clone()
    }
}
