//! [`Scheduler`]: the sans-I/O state machine of one queue of a range.
//!
//! It applies the events of the queue's journal, selects the next attempts, and decides what
//! follows their outcomes. Whatever depends on the kind of work is in a [`Policy`].
//!
//! Compaction writes old records again at the end of the journal. A record can end while its copy
//! is being written. Such a *stale copy* is ignored, and gets a `done` event before the events that
//! reveal it as stale are deleted.

mod attempts;
mod backlog;
mod delivered;
mod failures;
mod pending;
mod policy;
mod report;
mod retries;
mod rounds;
mod shares;
mod timers;

use std::any::Any;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::Instant;

use treewarden_persistence::outbox::plumbing::{DONE, QUEUED, Rules, TRIED, VERSION, take_number};

pub(crate) use self::{
    attempts::*, backlog::*, delivered::*, failures::*, pending::*, policy::*, rounds::*,
    shares::*, timers::*,
};
use crate::protocol::{QueueKind, Tag, envelope, id_of};

pub(crate) struct Scheduler {
    pub(crate) kind: QueueKind,
    pending: Pending,
    policy: Box<dyn Policy>,
    /// When to compare the clocks again, while a record follows the wall clock.
    check_clock_at: Option<Instant>,
}

impl Scheduler {
    pub(crate) fn new(
        kind: QueueKind,
        name: Arc<str>,
        policy: Box<dyn Policy>,
        rules: Rules,
        backlog: Arc<Backlog>,
    ) -> Self {
        let pending = Pending::new(name, policy.terms(), rules, backlog);
        Self {
            kind,
            pending,
            policy,
            check_clock_at: None,
        }
    }

    /// Returns the policy to code that knows the kind of this queue.
    pub(crate) fn policy<P: Policy>(&self) -> &P {
        let policy: &dyn Any = &*self.policy;
        policy.downcast_ref().expect("the caller knows the kind")
    }

    pub(crate) fn timers(&self) -> &Timers {
        self.policy()
    }

    fn timers_mut(&mut self) -> &mut Timers {
        let policy: &mut dyn Any = &mut *self.policy;
        policy.downcast_mut().expect("the caller knows the kind")
    }

    /// Returns what the queue of the timers knows about those on disk.
    pub(crate) fn tracker(&mut self) -> &mut Tracker {
        &mut self.timers_mut().tracker
    }

    /// Ends the activities whose timers are gone. `timers` must have read at least as far.
    pub(crate) fn end_without_timer(&mut self, timers: &mut Self, now: Instant) {
        let timers = timers.timers_mut();
        let mut tags = std::mem::take(&mut self.unchecked);
        let stopped = timers
            .stopped
            .extract_if(.., |(queue, _)| *queue == self.name);
        tags.extend(stopped.map(|(_, tag)| tag));
        for tag in tags {
            if let Some(id) = self.policy.id_of_tag(tag)
                && !timers.running.contains(&tag)
            {
                self.end(id, now);
            }
        }
    }

    pub(crate) fn apply_event(&mut self, event: QueueEvent<'_>) -> Applied {
        let mut payload = event.payload;
        let number = |payload: &mut &[u8]| take_number(payload).ok_or("a number is malformed");
        match (event.name, event.version) {
            (QUEUED, VERSION) => self.queued(event)?,
            (DONE, VERSION) => {
                let id = number(&mut payload)?;
                self.policy.done(id);
                self.end(id, event.now.instant);
            }
            (TRIED, VERSION) => {
                let id = number(&mut payload)?;
                self.records.tried(id, number(&mut payload)?.try_into()?);
                if id == 0 {
                    self.senders.apply(payload);
                } else {
                    self.inherit_retry(id, payload, event.now);
                }
            }
            _ => self.policy.apply(&mut self.pending, event)?,
        }
        Ok(())
    }

    fn queued(&mut self, event: QueueEvent<'_>) -> Applied {
        let record = envelope(event.payload)?;
        let id = id_of(&record, event.sequence);
        let is_copy = record.id != 0;
        if self.records.contains(id) {
            self.records.queued(event.sequence, event.payload);
            return Ok(());
        }
        if is_copy && self.ended.as_ref().is_none_or(|ended| ended.contains(&id)) {
            self.stale_copies.push(id);
            return Ok(());
        }
        if self.terms.is_external {
            self.senders.add(record.key as u64);
        }
        self.policy.add(&mut self.pending, id, event)?;
        if let Some((account, tag)) = self.policy.account(&self.pending, id) {
            self.backlog.add(account, tag);
        }
        Ok(())
    }

    /// Removes a record, if it is still there.
    pub(crate) fn end(&mut self, id: u64, now: Instant) {
        self.pending.end(&mut *self.policy, id, now);
    }

    /// Returns the first event that must not be deleted. `read` is the last one that was applied.
    pub(crate) fn first_needed(&self, read: u64) -> u64 {
        let own = self.policy.first_needed().unwrap_or(u64::MAX);
        self.records.first_needed(read).min(own)
    }

    pub(crate) fn tag(&self, id: u64) -> Tag {
        let account = self.policy.account(&self.pending, id);
        account.map(|account| account.1).unwrap_or_default()
    }

    /// Returns the ID of the activity with this key.
    pub(crate) fn id_of_key(&self, key: u128) -> Option<u64> {
        self.policy.id_of_tag(key as u64)
    }

    /// Returns the entity that receives a record, if any.
    pub(crate) fn entity(&self, id: u64) -> Option<&Arc<str>> {
        self.policy.entity(&self.pending, id)
    }
}

impl Deref for Scheduler {
    type Target = Pending;

    fn deref(&self) -> &Pending {
        &self.pending
    }
}

impl DerefMut for Scheduler {
    fn deref_mut(&mut self) -> &mut Pending {
        &mut self.pending
    }
}

impl Drop for Scheduler {
    fn drop(&mut self) {
        for id in self.records.ids() {
            if let Some((account, tag)) = self.policy.account(&self.pending, id) {
                self.backlog.remove(account, tag);
            }
        }
        for blocked in self.tried.values().filter_map(|tried| tried.blocked) {
            self.backlog.unblock(blocked);
        }
    }
}
