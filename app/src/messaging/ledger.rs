//! [`Ledger`]: the sans-I/O state of one queue of a range: its messages, its timers or an outbox.
//!
//! The outbox's [`Queue`] decides the order, the concurrency, the retries and the compaction. A
//! ledger adds the names of timers, the progress that a message carries, and the failures that
//! an operator sees.
//!
//! Compaction writes old letters again at the end of the journal. A letter can end while its copy
//! is being written. Such a *stale copy* is ignored, and gets a `done` event before the events that
//! reveal it as stale are deleted.

mod attempts;
mod failures;
mod report;
mod timers;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_persistence::Event;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::{
    DONE, QUEUED, Queue, Rules, TRIED, VERSION, take_number,
};

use super::Timer;
use super::activities::records::Ended;
use super::activities::{ACTIVITY, Run, Runs};
use super::backlog::Backlog;
use super::distant::{RETURNED, Tracker};
use super::lineage::Tag;
use super::pipeline::Pipelines;
use super::records::{self, Record, TimerEnded};
use super::schedules::WallTimers;
use super::senders::{Sender, Senders};
use super::table::{Now, Table};
use crate::ranges::Range;

/// Longer delays are shortened to this, which every clock can represent.
pub(super) const DELAY_MAX: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Messages,
    Timers,
    /// With `outbox/NAME` or `activity/NAME`.
    Outbox(Arc<str>),
}

impl Kind {
    pub(super) fn is_outbox(&self) -> bool {
        matches!(self, Self::Outbox(_))
    }

    pub(super) fn is_activity(&self) -> bool {
        matches!(self, Self::Outbox(name) if name.starts_with(ACTIVITY))
    }

    /// Returns the name of the journal within its range, which is also the label for operators.
    pub(super) fn name(&self) -> &str {
        match self {
            Self::Messages => records::MESSAGES,
            Self::Timers => records::TIMERS,
            Self::Outbox(name) => name,
        }
    }
}

/// The entity and the name of a timer.
pub(super) type TimerName = (Arc<str>, Arc<str>);

pub(super) struct Ledger {
    pub(super) kind: Kind,
    pub(super) queue: Queue,
    pub(super) senders: Senders,
    runs: Runs,
    backlog: Arc<Backlog>,
    /// The letters that have had an attempt and are not done.
    tried: BTreeMap<u64, Tried>,
    /// The messages among them, by the range of their receivers.
    tried_by_range: BTreeSet<(Range, u64)>,
    pipelines: Pipelines,
    stuck: usize,
    timers: BTreeMap<TimerName, u64>,
    timer_names: BTreeMap<u64, TimerName>,
    pub(super) wall_timers: WallTimers,
    pub(super) distant: Tracker,
    /// When the timers of activities are due.
    deadlines: BTreeMap<u64, Instant>,
    /// The entities with a timer in flight, and their other timers that are due.
    firing: BTreeMap<Arc<str>, (u64, Vec<u64>)>,
    /// The letters that have ended during the first read of the journal. `None` after that read.
    ended: Option<HashSet<u64>>,
    pub(super) stale_copies: Vec<u64>,
    pub(super) dead_letters: usize,
    /// The events up to this one are to be deleted without delay.
    pub(super) purge_to: u64,
    /// The last ID and the latest due time that an earlier owner can have started.
    pub(super) inherited: (u64, u64),
    /// The number of letters that have ended after an attempt.
    finished: usize,
}

struct Tried {
    since: Instant,
    is_in_flight: bool,
    /// The last error, if the letter is stuck.
    stuck: Option<Box<str>>,
    /// Whether its last run may have ended with its process.
    is_suspect: bool,
    is_parked: bool,
    /// Whether it only waits for other deliveries or for the cluster.
    is_waiting: bool,
    /// The flow and the sender under which it counts as blocked.
    blocked: Option<(u32, u32)>,
}

impl Ledger {
    pub(super) fn new(kind: Kind, rules: Rules, backlog: Arc<Backlog>) -> Self {
        let mut queue = Queue::new(rules);
        // Otherwise a first receiver that does not respond would hold back all others.
        queue.skip_slow_start();
        Self {
            kind,
            queue,
            senders: Senders::default(),
            runs: Runs::default(),
            backlog,
            tried: BTreeMap::new(),
            tried_by_range: BTreeSet::new(),
            pipelines: Pipelines::default(),
            stuck: 0,
            timers: BTreeMap::new(),
            timer_names: BTreeMap::new(),
            wall_timers: WallTimers::default(),
            distant: Tracker::default(),
            deadlines: BTreeMap::new(),
            firing: BTreeMap::new(),
            ended: Some(HashSet::new()),
            stale_copies: Vec::new(),
            dead_letters: 0,
            purge_to: 0,
            inherited: (0, 0),
            finished: 0,
        }
    }

    pub(super) fn apply_event(
        &mut self,
        sequence: u64,
        (name, version): (&str, u32),
        mut payload: &[u8],
        now: Now,
    ) -> Result<(), CodecError> {
        let number = |payload: &mut &[u8]| take_number(payload).ok_or("a number is malformed");
        match (name, version) {
            (QUEUED, VERSION) => self.queued(sequence, payload, now)?,
            (RETURNED, VERSION) => self.add_timer(sequence, payload, now)?,
            (DONE, VERSION) => {
                let id = number(&mut payload)?;
                self.distant.done(id);
                self.end(id, now.instant);
            }
            (TRIED, VERSION) => {
                let id = number(&mut payload)?;
                self.queue.tried(id, number(&mut payload)?.try_into()?);
                if id == 0 {
                    self.senders.apply(payload);
                }
            }
            (Ended::NAME, _) => {
                if let Some(id) = self.runs.id(Ended::decode(name, version, payload)?.tag) {
                    self.end(id, now.instant);
                }
            }
            _ => {
                let ended = TimerEnded::decode(name, version, payload)?;
                self.end_timer(
                    (ended.entity.into(), ended.name.into()),
                    sequence,
                    now.instant,
                );
            }
        }
        Ok(())
    }

    fn queued(&mut self, sequence: u64, bytes: &[u8], now: Now) -> Result<(), CodecError> {
        let letter = records::letter(bytes)?;
        let is_copy = letter.id != 0;
        let id = if is_copy { letter.id } else { sequence };
        if self.queue.contains(id) {
            self.queue.queued(sequence, bytes);
            return Ok(());
        }
        if is_copy && self.ended.as_ref().is_none_or(|ended| ended.contains(&id)) {
            self.stale_copies.push(id);
            return Ok(());
        }
        if self.kind.is_outbox() {
            self.senders.add(letter.key as u64);
        }
        if self.kind.is_activity() {
            self.runs.add(letter.key as u64, id);
        }
        if self.kind != Kind::Timers {
            self.queue.queued(sequence, bytes);
            if let Some(account) = self.account(id) {
                self.backlog.add(account, self.tag(id));
            }
            return Ok(());
        }
        self.add_timer(sequence, bytes, now)
    }

    /// Returns the first event that must not be deleted. `read` is the last one that was applied.
    pub(super) fn first_needed(&self, read: u64) -> u64 {
        self.queue
            .first_needed(read)
            .min(self.distant.first_unswept().unwrap_or(u64::MAX))
    }

    /// Returns whether the journal has been read once.
    pub(super) fn is_loaded(&self) -> bool {
        self.ended.is_none()
    }

    /// Returns the name under which a letter counts toward the backlog.
    fn account(&self, id: u64) -> Option<&Arc<str>> {
        match &self.kind {
            Kind::Messages => self.queue.order(id),
            Kind::Timers => None,
            Kind::Outbox(name) => Some(name),
        }
    }

    pub(super) fn tag(&self, id: u64) -> Tag {
        match self.kind {
            Kind::Messages => Tag::of(self.queue.tag(id)),
            Kind::Timers | Kind::Outbox(_) => Tag::default(),
        }
    }

    /// Returns the entity that receives a message or a timer.
    pub(super) fn entity(&self, id: u64) -> Option<&Arc<str>> {
        match self.kind {
            Kind::Messages => self.queue.order(id),
            Kind::Timers => self.timer_names.get(&id).map(|name| &name.0),
            Kind::Outbox(_) => None,
        }
    }

    /// Removes a letter, if it is still there.
    pub(super) fn end(&mut self, id: u64, now: Instant) {
        if !self.queue.contains(id) {
            return;
        }
        if let Some(ended) = &mut self.ended {
            ended.insert(id);
        }
        if let Some(account) = self.account(id) {
            self.backlog.remove(account, self.tag(id));
        }
        if let Some(tried) = self.tried.remove(&id) {
            self.stuck -= usize::from(tried.stuck.is_some());
            self.finished += 1;
            if let Some(blocked) = tried.blocked {
                self.backlog.unblock(blocked);
            }
            if let Some(range) = self.receiving_range(id) {
                self.tried_by_range.remove(&(range, id));
            }
        }
        self.release_entity(id, now);
        if let Some(name) = self.timer_names.remove(&id) {
            self.timers.remove(&name);
            self.deadlines.remove(&id);
            self.wall_timers.remove(id);
            self.distant.remove(id);
        }
        if self.kind.is_outbox() {
            self.senders.remove(self.queue.tag(id));
            self.runs.end(self.queue.tag(id));
        }
        let receiver = self.receiver(id).cloned();
        self.queue.done(id);
        if let Some(receiver) = receiver.filter(|it| !self.queue.has_order(it)) {
            self.pipelines.forget(&receiver);
        }
    }

    /// Returns the receiver of a message.
    fn receiver(&self, id: u64) -> Option<&Arc<str>> {
        self.queue.order(id).filter(|_| self.kind == Kind::Messages)
    }

    fn receiving_range(&self, id: u64) -> Option<Range> {
        let (_, key) = self.receiver(id)?.split_once('/')?;
        Some(Range::of(&key.to_owned()))
    }

    /// Returns the state of an activity's letter.
    pub(super) fn run(&self, id: u64) -> Option<&Arc<Run>> {
        self.runs
            .get(self.kind.is_activity().then(|| self.queue.tag(id))?)
    }

    /// Returns the sender of an outbox's letter, if it is known.
    pub(super) fn sender(&self, id: u64) -> Option<Arc<Sender>> {
        let tag = self.kind.is_outbox().then(|| self.queue.tag(id))?;
        self.senders.get(tag).cloned()
    }
}

impl Drop for Ledger {
    fn drop(&mut self) {
        for id in self.queue.ids() {
            if let Some(account) = self.account(id) {
                self.backlog.remove(account, self.tag(id));
            }
        }
        for blocked in self.tried.values().filter_map(|tried| tried.blocked) {
            self.backlog.unblock(blocked);
        }
    }
}

impl Table for Ledger {
    /// The name of a timer that is changed, and the timer that is pending afterwards.
    type Mark = Option<(String, Option<Box<Timer>>)>;

    fn apply(&mut self, event: &Event<'_>, now: Now) -> Result<(), CodecError> {
        let format = (event.name, event.version);
        self.apply_event(event.sequence, format, event.payload, now)
    }

    fn caught_up(&mut self) {
        self.ended = None;
    }
}
