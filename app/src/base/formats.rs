//! The *format level* of a service, which selects the stored formats that it writes.
//!
//! Level 1 is what release 0.1.2 reads. A new service starts at level 2, and an existing one gets
//! there only by an operator's action. The level never goes back, and every level is always read.
//!
//! A single process records the level in its store, and a cluster in its Raft store. It is then
//! copied to each store and data directory. Release 0.1.2 refuses all three records.
//!
//! Each migration waits for the level, and finds its remaining work in the data. It therefore
//! continues after a crash or on another node, without a record of its progress.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use tokio::sync::watch;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_persistence::backup::service::internal::{is_upgraded, mark_upgraded};
use treewarden_runtime::Failure;

pub(crate) const OLDEST: u32 = 1;
pub(crate) const NEWEST: u32 = 2;

/// Returns how much of a migration is left in a store.
type Remaining = Arc<dyn Fn(&Store) -> u64 + Send + Sync>;

/// What this process knows about the level. Clones share it.
#[derive(Clone)]
pub(crate) struct Formats(Arc<Inner>);

struct Inner {
    /// The level of a new service.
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

    /// Returns whether the settings give a new service the newest formats.
    pub(crate) fn starts_upgraded(&self) -> bool {
        self.0.initial == NEWEST
    }

    pub(crate) fn level(&self) -> Option<u32> {
        *self.0.level.borrow()
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<u32>> {
        self.0.level.subscribe()
    }

    /// Returns whether the newest formats may be written. Another node may learn that earlier.
    pub(crate) fn is_upgraded(&self) -> bool {
        self.level() == Some(NEWEST)
    }

    pub(crate) async fn upgraded(&self) {
        let mut level = self.0.level.subscribe();
        let _ = level.wait_for(|level| *level == Some(NEWEST)).await;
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
        let unmarked = u64::from(!is_upgraded(&store).await?);
        let steps = self.0.steps.locked().clone();
        let counts = steps.iter().map(|(what, count)| (*what, count(&store)));
        let counts = counts.chain([("stores that have not started", unmarked)]);
        Ok(counts.map(|(what, count)| (what.into(), count)).collect())
    }

    pub(crate) fn learn(&self, is_upgraded: bool) {
        let found = Some(if is_upgraded { NEWEST } else { OLDEST });
        let mut before = None;
        let has_changed = self.0.level.send_if_modified(|level| {
            before = std::mem::replace(level, found.max(*level));
            before < found
        });
        if has_changed && !is_upgraded {
            tracing::info!(
                target: "treewarden::app",
                "the service writes the formats of release 0.1.2; once you no longer need to roll \
                 back, run `treewarden formats upgrade`"
            );
        } else if has_changed && before.is_some() {
            tracing::info!(target: "treewarden::app", level = NEWEST, "the formats are upgraded");
        }
    }

    /// Reads the level from a store that has been opened, and restored if that was due.
    pub(crate) async fn read(&self, store: &Store, is_new: bool) -> Result<(), Failure> {
        // The first start may have ended after it created the rows.
        if is_new && self.starts_upgraded() || store.has_rows() {
            return self.upgrade(store).await;
        }
        self.learn(is_upgraded(store).await?);
        Ok(())
    }

    /// Records the newest level in a store, unless it is there. This precedes the first use of a
    /// journal that release 0.1.2 would ignore.
    pub(crate) async fn upgrade(&self, store: &Store) -> Result<(), Failure> {
        mark_upgraded(store).await?;
        self.learn(true);
        Ok(())
    }
}
