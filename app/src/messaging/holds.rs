//! [`Holds`]: everything that keeps work of one range from running.
//!
//! It is the state of the range's journal `holds`, so it moves with the range and is part of a
//! backup. A range that has never held anything has no such journal. Earlier releases ignore it.
//!
//! Lock order: a ledger, and then the holds.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};

use serde::{Deserialize, Serialize};
use tokio::sync::{Mutex, OnceCell, mpsc, watch};
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::is_same_opening;
use treewarden_persistence::{Expected, Journal, NewEvent, Store};
use treewarden_runtime::Failure;

use super::damage;
use super::handover::Handover;
use super::quarantine::{Quarantine, Subject, Suspect};
use super::records::Record;
use crate::ranges::Range;

/// The start of the name of a pause of an entity type or of an entity.
pub(crate) const ENTITIES: &str = "entities/";

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Stored {
    /// Each is `entities/TYPE`, `entities/TYPE/KEY`, `outbox/NAME` or `activity/NAME`.
    pub(crate) paused: BTreeSet<String>,
    pub(crate) suspects: Vec<Suspect>,
    pub(super) handovers: Vec<Handover>,
    /// The cluster's slots that this range has granted: the queue of each holder, by its token.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) slots: BTreeMap<u64, String>,
}

impl Record for Stored {
    const NAME: &str = "holds";
}

#[derive(Default)]
pub(crate) struct State {
    pub(crate) stored: Stored,
    changes: u64,
    /// When each slot was last renewed at this owner.
    pub(super) slots_renewed: BTreeMap<u64, Instant>,
    /// The suspects that are running in this process, each with the channel of its trial.
    pub(super) on_trial: BTreeMap<Subject, mpsc::WeakSender<()>>,
    /// The suspects that had to wait, with the time and the reason of their last refusal.
    pub(super) waiting: BTreeMap<Subject, (Instant, String)>,
}

impl State {
    /// Returns whether the messages and timers of the entity `type/key` are paused.
    pub(crate) fn is_paused(&self, entity: &str) -> bool {
        let paused = &self.stored.paused;
        let has = |name: &str| paused.contains(&format!("{ENTITIES}{name}"));
        !paused.is_empty() && (has(entity) || entity.split('/').next().is_some_and(has))
    }
}

pub(crate) struct Holds {
    pub(super) range: Range,
    pub(super) quarantine: Arc<Quarantine>,
    /// When this process got the range's store.
    pub(super) opened: Instant,
    journal: Journal,
    loaded: OnceCell<()>,
    state: watch::Sender<State>,
    /// What the journal has, and after how many changes. `None` if a write's outcome is unknown.
    saved: Mutex<Option<(Stored, u64)>>,
}

/// The holds that are in use, one for each range and opening of its store.
///
/// A trial or a request for a slot can outlive the other state of its range. A second copy of the
/// holds would count that trial as a crash, and overwrite the changes of the first copy.
#[derive(Default)]
pub(super) struct OpenHolds(std::sync::Mutex<BTreeMap<Range, Vec<Weak<Holds>>>>);

impl OpenHolds {
    pub(super) fn get(
        &self,
        range: Range,
        store: &Store,
        quarantine: &Arc<Quarantine>,
    ) -> Arc<Holds> {
        let mut ranges = self.0.locked();
        let open = ranges.entry(range).or_default();
        open.retain(|holds| holds.strong_count() > 0);
        let mut live = open.iter().filter_map(Weak::upgrade);
        if let Some(holds) = live.find(|it| is_same_opening(it.journal.store(), store)) {
            return holds;
        }
        let holds = Holds::new(range, store, quarantine.clone());
        open.push(Arc::downgrade(&holds));
        holds
    }
}

impl Holds {
    fn new(range: Range, store: &Store, quarantine: Arc<Quarantine>) -> Arc<Self> {
        Arc::new(Self {
            range,
            quarantine,
            opened: Instant::now(),
            journal: store.journal(range.journal(Stored::NAME)),
            loaded: OnceCell::new(),
            state: watch::Sender::default(),
            saved: Mutex::default(),
        })
    }

    pub(crate) fn is_loaded(&self) -> bool {
        self.loaded.initialized()
    }

    /// Reads the journal, once. It must succeed before the holds are read or changed.
    pub(crate) async fn load(&self) -> Result<(), Failure> {
        let read = || Box::pin(self.read_journal());
        self.loaded.get_or_try_init(read).await.copied()
    }

    async fn read_journal(&self) -> Result<(), Failure> {
        let (journal, mut stored) = (&self.journal, Stored::default());
        if journal.last_sequence() > 0
            && let Some(it) = journal
                .snapshot(u64::MAX)
                .await
                .map_err(|it| damage::failure(journal, it.error))?
        {
            stored = Stored::decode(&it.name, it.version, &it.payload)
                .map_err(|error| Failure::msg(format!("failed to read {journal:?}: {error}")))?;
        }
        *self.saved.lock().await = Some((stored.clone(), 0));
        self.quarantine.complete(self.range, &mut stored.suspects);
        self.change(|state| state.stored = stored);
        Ok(())
    }

    pub(crate) fn read<R>(&self, read: impl FnOnce(&State) -> R) -> R {
        read(&self.state.borrow())
    }

    /// Waits until `is_met` returns true. It is cancel safe.
    pub(super) async fn until(&self, is_met: impl FnMut(&State) -> bool) {
        drop(self.state.subscribe().wait_for(is_met).await);
    }

    /// Makes a change that takes effect at once, and is durable after [`save`](Self::save).
    pub(crate) fn change<R>(&self, change: impl FnOnce(&mut State) -> R) -> R {
        let mut result = None;
        self.state.send_modify(|state| {
            state.changes += 1;
            result = Some(change(state));
        });
        result.expect("the closure has run")
    }

    /// Replaces an unreadable record with the holds in memory, or else with none if `may_lose` is set.
    pub(super) async fn rewrite(&self, may_lose: bool) -> Result<(), Failure> {
        let give_up = || async {
            if !may_lose {
                return Err(Failure::msg("the holds are not in memory"));
            }
            let mut suspects = Vec::new();
            self.quarantine.complete(self.range, &mut suspects);
            self.change(|state| state.stored.suspects = suspects);
            Ok(())
        };
        self.loaded.get_or_try_init(give_up).await?;
        *self.saved.lock().await = None;
        self.save().await
    }

    /// Writes the changes, if there are any. Concurrent callers share a write.
    pub(crate) async fn save(&self) -> Result<(), Failure> {
        let needed = self.read(|state| state.changes);
        let mut saved = self.saved.lock().await;
        if saved.as_ref().is_some_and(|saved| saved.1 >= needed) {
            return Ok(());
        }
        let (stored, changes) = self.read(|state| (state.stored.clone(), state.changes));
        if saved.take().is_none_or(|saved| saved.0 != stored) {
            let record = stored.encode();
            let record = NewEvent::new(Stored::NAME, 1, &record);
            self.journal.put(Expected::Any, record).await?;
        }
        *saved = Some((stored, changes));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use treewarden_persistence::storage::SimulatedDisk;

    use super::*;
    use crate::messaging::Messaging;
    use crate::messaging::quarantine::Suspicion;

    #[tokio::test]
    async fn trial_that_starts_before_the_worker_of_its_range_is_not_a_crash() {
        let store = Store::open(SimulatedDisk::seeded(1).storage())
            .await
            .unwrap();
        let messaging = Messaging::new(&Default::default(), Default::default(), Weak::new(), false);
        let early = messaging.range(Range(0), &store).holds.clone();
        early.load().await.unwrap();
        let trial = early
            .admit(|| Subject::recovery("probes/a"), Suspicion::Interrupted)
            .await;
        assert!(trial.is_ok());

        let state = messaging.range(Range(0), &store);
        state.holds.load().await.unwrap();
        assert_eq!(state.holds.read(|it| it.stored.suspects.len()), 1);
        assert_eq!(state.holds.read(|it| it.suspects().count()), 0);
    }
}
