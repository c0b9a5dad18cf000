//! The *format level* of a service, which selects the stored formats that it writes.
//!
//! A new or restored service starts at level 3. Stored data can also have level 1 or 2, and such a
//! service keeps writing those formats until an operator upgrades it, because the migration needs
//! space. The level never goes back, and every level is always read.
//!
//! A single process records the level in its store, and a cluster in its Raft store. It is then
//! copied to each store and data directory. A program that does not know a level refuses all three
//! records, so it cannot damage the data.
//!
//! Each migration waits for the level, and finds its remaining work in the data. It therefore
//! continues after a crash or on another node, without a record of its progress.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use tokio::sync::watch;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_persistence::backup::service::internal::{level_of, mark_level};
use treewarden_runtime::Failure;

pub(crate) const OLDEST: u32 = 1;
/// The level with rows in PostgreSQL, and timers on disk.
pub(crate) const UPGRADED: u32 = 2;
/// The level with compact records of activities, and gathered call IDs.
pub(crate) const NEWEST: u32 = 3;

/// Returns how much of a migration is left in a store.
type Remaining = Arc<dyn Fn(&Store) -> u64 + Send + Sync>;

/// What this process knows about the level. Clones share it.
#[derive(Clone)]
pub(crate) struct Formats(Arc<Inner>);

struct Inner {
    /// The level of a new service. It is [`NEWEST`], except in the tests of the lower levels.
    initial: u32,
    /// It has a value before any store is served.
    level: watch::Sender<Option<u32>>,
    steps: Mutex<Vec<(&'static str, Remaining)>>,
}

impl Formats {
    pub(crate) fn new(initial: u32) -> Self {
        Self(Arc::new(Inner {
            initial,
            level: watch::Sender::default(),
            steps: Mutex::default(),
        }))
    }

    /// Returns the level of a new service.
    pub(crate) fn initial(&self) -> u32 {
        self.0.initial
    }

    pub(crate) fn starts_upgraded(&self) -> bool {
        self.0.initial >= UPGRADED
    }

    pub(crate) fn level(&self) -> Option<u32> {
        *self.0.level.borrow()
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<u32>> {
        self.0.level.subscribe()
    }

    /// Returns whether the formats of level 2 may be written. Another node may learn that earlier.
    pub(crate) fn is_upgraded(&self) -> bool {
        self.level() >= Some(UPGRADED)
    }

    /// The same for level 3.
    pub(crate) fn is_compact(&self) -> bool {
        self.level() >= Some(NEWEST)
    }

    pub(crate) async fn upgraded(&self) {
        self.above(OLDEST).await;
    }

    /// Waits for a higher level than this one, and returns it.
    pub(crate) async fn above(&self, known: u32) -> u32 {
        let mut level = self.0.level.subscribe();
        let _ = level.wait_for(|level| *level > Some(known)).await;
        self.level().unwrap_or(known)
    }

    /// Adds a migration to the progress report. `what` names the things that `remaining` counts.
    pub(crate) fn add_step(
        &self,
        what: &'static str,
        remaining: impl Fn(&Store) -> u64 + Send + Sync + 'static,
    ) {
        self.0.steps.locked().push((what, Arc::new(remaining)));
    }

    /// Returns how much of each migration is left in a store.
    pub(crate) async fn remaining(self, store: Store) -> Result<BTreeMap<String, u64>, Failure> {
        let unmarked = u64::from(Some(level_of(&store).await?) < self.level());
        let steps = self.0.steps.locked().clone();
        let counts = steps.iter().map(|(what, count)| (*what, count(&store)));
        let counts = counts.chain([("stores that have not started", unmarked)]);
        Ok(counts.map(|(what, count)| (what.into(), count)).collect())
    }

    pub(crate) fn learn(&self, found: u32) {
        let mut before = None;
        let has_changed = self.0.level.send_if_modified(|level| {
            before = std::mem::replace(level, Some(found).max(*level));
            before < Some(found)
        });
        if has_changed && before.is_some() {
            tracing::info!(target: "treewarden::app", level = found, "the formats are upgraded");
        } else if has_changed && found < NEWEST {
            tracing::info!(
                target: "treewarden::app",
                "the service has format level {found}; run `treewarden formats upgrade` to migrate \
                 it to level {NEWEST}"
            );
        }
    }

    /// Reads the level from a store that has been opened, and restored if that was due.
    pub(crate) async fn read(&self, store: &Store, is_new: bool) -> Result<(), Failure> {
        let initial = if is_new { self.0.initial } else { OLDEST };
        // The first start may have ended after it created the rows.
        let needed = if store.has_rows() { UPGRADED } else { OLDEST };
        let level = level_of(store).await?.max(initial).max(needed);
        self.raise(store, level).await
    }

    /// Records the level in a store, unless it is there. This precedes the first use of a journal
    /// that level 1 does not have.
    pub(crate) async fn record(&self, store: &Store) -> Result<(), Failure> {
        self.raise(store, OLDEST).await
    }

    /// Like [`record`](Self::record), with at least this level.
    pub(crate) async fn raise(&self, store: &Store, level: u32) -> Result<(), Failure> {
        let level = self.level().unwrap_or(OLDEST).max(level);
        mark_level(store, level).await?;
        self.learn(level);
        Ok(())
    }
}
