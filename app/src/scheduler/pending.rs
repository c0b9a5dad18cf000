//! [`Pending`]: the state that every queue has, whatever its kind.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::time::Instant;

use treewarden_persistence::actor::cbor;
use treewarden_persistence::outbox::plumbing::{Queue, Rules};

use super::retries::Retrying;
use super::{Backlog, Blocked, Pipelines, Policy, Shares, Terms};
use crate::protocol::{Note, Sender};

pub(crate) struct Pending {
    /// The name of the journal within its range, which is also the label for operators.
    pub(crate) name: Arc<str>,
    pub(crate) terms: Terms,
    /// It decides the order, the concurrency, the backoff and the compaction.
    pub(crate) records: Queue,
    pub(crate) senders: Senders,
    pub(super) rules: Rules,
    /// The outside calls that are ready for their first attempt, or are making it.
    pub(super) shares: Shares,
    pub(super) retries: BTreeMap<u64, Retrying>,
    /// The records whose entry in `retries` has changed since it was written.
    pub(super) unsaved: BTreeSet<u64>,
    /// The outside calls that the dispatcher must drop for an operator.
    pub(crate) interrupted: Vec<u64>,
    /// The same for activities that run on an earlier owner, whose next renewal is refused.
    pub(crate) recalled: BTreeSet<u64>,
    pub(super) backlog: Arc<Backlog>,
    /// The records that have had an attempt and are not done.
    pub(super) tried: BTreeMap<u64, Tried>,
    pub(super) pipelines: Pipelines,
    pub(super) stuck: usize,
    /// When activities become stuck without a further failure. An entry can be out of date.
    pub(super) stuck_checks: BTreeSet<(Instant, u64)>,
    /// The number of records that have ended after an attempt.
    pub(super) finished: usize,
    /// The records that have ended during the first read of the journal. `None` after that read.
    pub(crate) ended: Option<HashSet<u64>>,
    pub(crate) stale_copies: Vec<u64>,
    /// The tags of the activities whose timers have not been looked up yet.
    pub(crate) unchecked: Vec<u64>,
    pub(crate) dead_letters: usize,
    /// The events up to this one are to be deleted without delay.
    pub(crate) purge_to: u64,
    /// Whether the journal has many finished events, which a new owner should not have to read.
    pub(crate) is_compaction_urgent: bool,
    pub(crate) inherited: Inherited,
}

/// The last ID and the latest due time that an earlier owner can have started.
#[derive(Default)]
pub(crate) struct Inherited {
    pub(crate) last_id: u64,
    pub(crate) due_ms: u64,
}

pub(super) struct Tried {
    /// The time of its first attempt, or of its last progress.
    pub(super) since: Instant,
    pub(super) is_in_flight: bool,
    /// The last error, if the record is stuck.
    pub(super) stuck: Option<Box<str>>,
    /// Whether its last run may have ended with its process.
    pub(super) is_suspect: bool,
    pub(super) is_parked: bool,
    /// Whether a quarantine has refused its last attempt.
    pub(super) was_quarantined: bool,
    /// Whether it only waits for other deliveries or for the cluster.
    pub(super) is_waiting: bool,
    /// The accounts under which it counts as blocked.
    pub(super) blocked: Option<Blocked>,
}

impl Pending {
    pub(super) fn new(name: Arc<str>, terms: Terms, rules: Rules, backlog: Arc<Backlog>) -> Self {
        let mut records = Queue::new(rules.clone());
        // Otherwise a first receiver that does not respond would hold back all others.
        records.skip_slow_start();
        Self {
            name,
            terms,
            records,
            senders: Senders::default(),
            rules,
            shares: Shares::default(),
            retries: BTreeMap::new(),
            unsaved: BTreeSet::new(),
            interrupted: Vec::new(),
            recalled: BTreeSet::new(),
            backlog,
            tried: BTreeMap::new(),
            pipelines: Pipelines::default(),
            stuck: 0,
            stuck_checks: BTreeSet::new(),
            finished: 0,
            ended: Some(HashSet::new()),
            stale_copies: Vec::new(),
            unchecked: Vec::new(),
            dead_letters: 0,
            purge_to: 0,
            is_compaction_urgent: false,
            inherited: Inherited::default(),
        }
    }

    /// Removes a record, if it is still there, and its share of all counters. `policy` has the
    /// state that is specific to this kind of queue.
    pub(crate) fn end(&mut self, policy: &mut dyn Policy, id: u64, now: Instant) {
        if !self.records.contains(id) {
            return;
        }

        // A compaction can have copied the record after its end. When the first read of the journal
        // reaches such a copy, this set shows that the copy is stale.
        if let Some(ended) = &mut self.ended {
            ended.insert(id);
        }
        if let Some((account, tag)) = policy.account(self, id) {
            self.backlog.remove(account, tag);
        }
        policy.remove(self, id, now);

        if let Some(tried) = self.tried.remove(&id) {
            self.stuck -= usize::from(tried.stuck.is_some());
            self.finished += 1;
            if let Some(blocked) = tried.blocked {
                self.backlog.unblock(blocked);
            }
        }

        // Only calls to outside systems have these entries. A sender is stored under the record's
        // tag, which is the lower half of its key.
        if self.terms.is_external {
            self.senders.remove(self.records.tag(id));
            self.shares.remove(id);
            self.retries.remove(&id);
            self.recalled.remove(&id);
        }

        // The record is removed last, because the steps above read its tag and its receiver.
        let receiver = self.receiver(id).cloned();
        self.records.done(id);
        // The state of a pipeline is kept only while its receiver has pending records.
        if let Some(receiver) = receiver.filter(|receiver| !self.records.has_order(receiver)) {
            self.pipelines.forget(&receiver);
        }
    }

    /// Returns whether the journal has been read once.
    pub(crate) fn is_loaded(&self) -> bool {
        self.ended.is_none()
    }

    pub(crate) fn is_tried(&self, id: u64) -> bool {
        self.tried.contains_key(&id)
    }

    /// Returns the ordering key of a record that is sent in rounds.
    pub(super) fn receiver(&self, id: u64) -> Option<&Arc<str>> {
        self.records.order(id).filter(|_| self.terms.is_pipelined)
    }

    /// Returns the sender of an outside call, if it is known.
    pub(crate) fn sender(&self, id: u64) -> Option<Arc<Sender>> {
        let tag = self.terms.is_external.then(|| self.records.tag(id))?;
        self.senders.get(tag).cloned()
    }
}

/// An entry for each pending record of an outbox, by its tag.
#[derive(Default)]
pub(crate) struct Senders(BTreeMap<u64, Option<Arc<Sender>>>);

impl Senders {
    pub(crate) fn add(&mut self, tag: u64) {
        self.0.entry(tag).or_default();
    }

    pub(crate) fn remove(&mut self, tag: u64) {
        self.0.remove(&tag);
    }

    pub(crate) fn get(&self, tag: u64) -> Option<&Arc<Sender>> {
        self.0.get(&tag)?.as_ref()
    }

    /// Sets the sender of a record that is about to be queued ahead of its note.
    pub(crate) fn expect(&mut self, tag: u64, sender: Sender) {
        self.0.insert(tag, Some(Arc::new(sender)));
    }

    /// Applies the CBOR of a note. A note of a later format must not stop the outbox.
    pub(crate) fn apply(&mut self, note: &[u8]) {
        for (sender, tags) in cbor::decode::<Note>(note).unwrap_or_default().0 {
            let sender = Arc::new(sender);
            for tag in tags {
                self.0
                    .entry(tag)
                    .and_modify(|slot| *slot = Some(sender.clone()));
            }
        }
    }
}
