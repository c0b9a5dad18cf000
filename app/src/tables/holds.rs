//! [`Holds`]: everything that keeps work of one range from running.
//!
//! It is the state of the range's journal `holds`, so it moves with the range and is part of a
//! backup. A range that has never held anything has no such journal.
//!
//! Lock order: a scheduler, and then the holds.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::{Mutex, OnceCell, mpsc, watch};
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::{is_same_opening, now_ms};
use treewarden_persistence::{Expected, Journal, NewEvent, Store};
use treewarden_runtime::Failure;

use super::quarantine::{Evidence, Quarantine};
use crate::base::{DELAY_MAX, Range, read_failure};
use crate::protocol::{Attempted, ENTITIES, Handover, Record, StoredHolds, Subject};

#[derive(Default)]
pub(crate) struct State {
    pub(crate) stored: StoredHolds,
    changes: u64,
    /// When each slot was last renewed at this owner.
    pub(crate) slots_renewed: BTreeMap<u64, Instant>,
    /// The suspects that are running in this process, each with the channel of its trial.
    pub(super) on_trial: BTreeMap<Subject, mpsc::WeakSender<Evidence>>,
    /// The suspects that had to wait, with the time and the reason of their last refusal.
    pub(crate) waiting: BTreeMap<Subject, (Instant, String)>,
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
    pub(crate) range: Range,
    pub(crate) quarantine: Arc<Quarantine>,
    /// When this process got the range's store.
    pub(crate) opened: Instant,
    journal: Journal,
    loaded: OnceCell<()>,
    state: watch::Sender<State>,
    /// What the journal has, and after how many changes. `None` if a write's outcome is unknown.
    saved: Mutex<Option<(StoredHolds, u64)>>,
}

/// The holds that are in use, one for each range and opening of its store.
///
/// A trial or a request for a slot can outlive the other state of its range. A second copy of the
/// holds would count that trial as a crash, and overwrite the changes of the first copy.
#[derive(Default)]
pub(crate) struct OpenHolds(std::sync::Mutex<BTreeMap<Range, Vec<Weak<Holds>>>>);

impl OpenHolds {
    pub(crate) fn get(
        &self,
        range: Range,
        store: &Store,
        quarantine: &Arc<Quarantine>,
    ) -> Arc<Holds> {
        let mut ranges = self.0.locked();
        let open = ranges.entry(range).or_default();
        open.retain(|holds| holds.strong_count() > 0);
        let mut live = open.iter().filter_map(Weak::upgrade);
        if let Some(holds) = live.find(|holds| is_same_opening(holds.journal.store(), store)) {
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
            journal: store.journal(range.journal(StoredHolds::NAME)),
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
        let journal = &self.journal;
        let mut stored = StoredHolds::default();
        if journal.last_sequence() > 0
            && let Some(it) = journal
                .snapshot(u64::MAX)
                .await
                .map_err(|failure| read_failure(journal, failure.error))?
        {
            stored = StoredHolds::decode(&it.name, it.version, &it.payload)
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
    pub(crate) async fn until(&self, is_met: impl FnMut(&State) -> bool) {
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
            let record = NewEvent::new(StoredHolds::NAME, 1, &record);
            self.journal.put(Expected::Any, record).await?;
        }
        *saved = Some((stored, changes));
        Ok(())
    }
}

/// How long a report may take after the timeout of its call.
const REPORT_MARGIN: Duration = Duration::from_secs(10);
/// How long a call that a stop has cancelled waits for a process that has started since. The older
/// ones are the next to stop in a rolling restart, and would cancel it again.
const RESTART_WAIT: Duration = Duration::from_secs(60);

/// The handovers of outside calls.
impl State {
    pub(crate) fn handover(&self, outbox: &str, id: u64) -> Option<&Handover> {
        self.stored
            .handovers
            .iter()
            .find(|handover| handover.is_of(outbox, id))
    }

    pub(crate) fn set_lease_left(&mut self, outbox: &str, id: u64, left: Option<Duration>) {
        let mut handovers = self.stored.handovers.iter_mut();
        if let Some(handover) = handovers.find(|handover| handover.is_of(outbox, id)) {
            handover.lease_left = left;
        }
    }

    pub(crate) fn remove_handover(&mut self, outbox: &str, id: u64) {
        self.stored
            .handovers
            .retain(|handover| !handover.is_of(outbox, id));
    }

    fn set_handover(&mut self, outbox: &str, id: u64, wait: Duration, outcome: Option<Attempted>) {
        self.remove_handover(outbox, id);
        self.stored.handovers.push(Handover {
            outbox: outbox.into(),
            id,
            at_ms: now_ms(),
            wait,
            outcome,
            lease_left: None,
        });
    }

    /// Notes a call that continues here. Returns `None` if it runs on an earlier owner instead.
    pub(crate) fn hand_over(
        &mut self,
        outbox: &str,
        id: u64,
        timeout: Duration,
    ) -> Option<Handover> {
        if self.handover(outbox, id).is_some() {
            return None;
        }
        self.set_handover(outbox, id, timeout.min(DELAY_MAX) + REPORT_MARGIN, None);
        self.handover(outbox, id).cloned()
    }

    /// Returns whether a call counts as running on an earlier owner.
    pub(crate) fn awaits_call(&self, outbox: &str, id: u64) -> bool {
        self.handover(outbox, id)
            .is_some_and(|handover| handover.outcome.is_none())
    }

    pub(crate) fn leave_outcome(&mut self, outbox: &str, id: u64, outcome: Attempted) {
        self.set_handover(outbox, id, RESTART_WAIT, Some(outcome));
    }
}
