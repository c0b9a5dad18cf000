//! [`Ledger`]: the sans-I/O state of one queue of a range: its messages, its timers or an outbox.
//!
//! The outbox's [`Queue`] decides the order, the concurrency, the retries and the compaction. A
//! ledger adds the names of timers, the [`Progress`] that a message carries, and the failures that
//! an operator sees.
//!
//! Compaction writes old letters again at the end of the journal. A letter can end while its copy
//! is being written. Such a *stale copy* is ignored, and gets a `done` event before the events that
//! reveal it as stale are deleted.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::Bound;
use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_persistence::Event;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::{
    AfterFailure, Begin, DONE, QUEUED, Queue, Rules, TRIED, VERSION, take_number,
};
use treewarden_resilience::retry::Failed;

use super::backlog::Backlog;
use super::receipts::Progress;
use super::records::{self, Record, TimerEnded, TimerSet};
use super::table::{Now, Table};
use crate::ranges::Range;

/// Longer delays are shortened to this, which every clock can represent.
pub(super) const DELAY_MAX: Duration = Duration::from_secs(100 * 365 * 24 * 3600);
/// A message that has failed for this long is stuck. A failover is usually faster.
const STUCK_AFTER: Duration = Duration::from_secs(30);
/// After this many attempts, a receiver that is only unavailable is retried at a steady interval
/// in this range of milliseconds, so that deliveries resume soon after an outage.
const STEADY_RETRY: (u32, std::ops::Range<u64>) = (5, 1500..3000);
/// The most unfinished receivers that a message names. With more, the receiving range keeps one
/// entry for each further receiver until the backlog has cleared.
const EXCEPTIONS_MAX: usize = 128;
const ERROR_BYTES_MAX: usize = 512;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Messages,
    Timers,
    /// With `outbox/NAME`.
    Outbox(Arc<str>),
}

impl Kind {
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
type TimerName = (Arc<str>, Arc<str>);

pub(super) struct Ledger {
    pub(super) kind: Kind,
    pub(super) queue: Queue,
    backlog: Arc<Backlog>,
    /// The letters that have had an attempt and are not done.
    tried: BTreeMap<u64, Tried>,
    /// The messages among them, by the range of their receivers.
    tried_by_range: BTreeSet<(Range, u64)>,
    stuck: usize,
    timers: BTreeMap<TimerName, u64>,
    timer_names: BTreeMap<u64, TimerName>,
    /// The entities with a timer in flight, and their other timers that are due.
    firing: BTreeMap<Arc<str>, (u64, Vec<u64>)>,
    /// The letters that have ended during the first read of the journal. `None` after that read.
    ended: Option<HashSet<u64>>,
    pub(super) stale_copies: Vec<u64>,
    pub(super) dead_letters: usize,
    /// The events up to this one are to be deleted without delay.
    pub(super) purge_to: u64,
}

struct Tried {
    since: Instant,
    is_in_flight: bool,
    /// The last error, if the letter is stuck.
    stuck: Option<Box<str>>,
}

impl Ledger {
    pub(super) fn new(kind: Kind, rules: Rules, backlog: Arc<Backlog>) -> Self {
        let mut queue = Queue::new(rules);
        // Otherwise a first receiver that does not respond would hold back all others.
        queue.skip_slow_start();
        Self {
            kind,
            queue,
            backlog,
            tried: BTreeMap::new(),
            tried_by_range: BTreeSet::new(),
            stuck: 0,
            timers: BTreeMap::new(),
            timer_names: BTreeMap::new(),
            firing: BTreeMap::new(),
            ended: Some(HashSet::new()),
            stale_copies: Vec::new(),
            dead_letters: 0,
            purge_to: 0,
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
            (DONE, VERSION) => self.end(number(&mut payload)?, now.instant),
            (TRIED, VERSION) => {
                let id = number(&mut payload)?;
                self.queue.tried(id, number(&mut payload)?.try_into()?);
            }
            _ => {
                let ended = TimerEnded::decode(name, version, payload)?;
                if let Some(id) = self.timer(&ended.entity, &ended.name) {
                    self.end(id, now.instant);
                }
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
        if self.kind != Kind::Timers {
            self.queue.queued(sequence, bytes);
            if let Some(account) = self.account(id) {
                self.backlog.add(account);
            }
            return Ok(());
        }
        let timer = TimerSet::of_letter(&letter)?;
        match self.timer(&timer.entity, &timer.name) {
            Some(newer) if newer > id => {
                self.stale_copies.push(id);
                return Ok(());
            }
            Some(older) => self.end(older, now.instant),
            None => {}
        }
        let name: TimerName = (timer.entity.into(), timer.name.into());
        self.timers.insert(name.clone(), id);
        self.timer_names.insert(id, name);
        let delay = Duration::from_millis(letter.queued_ms.saturating_sub(now.unix_ms));
        self.queue.queued(sequence, bytes);
        self.queue.schedule(id, now.instant + delay.min(DELAY_MAX));
        Ok(())
    }

    /// Returns the name under which a letter counts toward the backlog.
    fn account(&self, id: u64) -> Option<&Arc<str>> {
        match &self.kind {
            Kind::Messages => self.queue.order(id),
            Kind::Timers => None,
            Kind::Outbox(name) => Some(name),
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
            self.backlog.remove(account);
        }
        if let Some(tried) = self.tried.remove(&id) {
            self.stuck -= usize::from(tried.stuck.is_some());
            if let Some(range) = self.receiving_range(id) {
                self.tried_by_range.remove(&(range, id));
            }
        }
        self.release_entity(id, now);
        if let Some(name) = self.timer_names.remove(&id) {
            self.timers.remove(&name);
        }
        self.queue.done(id);
    }

    fn receiving_range(&self, id: u64) -> Option<Range> {
        let receiver = self.queue.order(id).filter(|_| self.kind == Kind::Messages);
        let (_, key) = receiver?.split_once('/')?;
        Some(Range::of(&key.to_owned()))
    }

    /// Returns the ID of a pending timer.
    pub(super) fn timer(&self, entity: &str, name: &str) -> Option<u64> {
        self.timers.get(&(entity.into(), name.into())).copied()
    }

    /// Returns the names of the pending timers of an entity.
    pub(super) fn timers_of(&self, entity: &str) -> impl Iterator<Item = &str> {
        let first: TimerName = (entity.into(), "".into());
        let timers = self
            .timers
            .range((Bound::Included(first), Bound::Unbounded));
        let timers = timers.take_while(move |((other, _), _)| **other == *entity);
        timers.map(|((_, name), _)| &**name)
    }

    /// Returns the next attempt to make, and for a message what its receiver should record.
    pub(super) fn begin(&mut self, now: Instant, random: u64) -> Option<(Begin, Progress)> {
        loop {
            let begin = self.queue.begin(now, random)?;
            let id = begin.id;
            // One timer of an entity fires at a time, so a stalled entity takes only one slot.
            if let Some((entity, _)) = self.timer_names.get(&id) {
                let (firing, due) = self.firing.entry(entity.clone()).or_insert((id, vec![]));
                if *firing != id {
                    due.push(id);
                    self.queue.schedule(id, now + DELAY_MAX);
                    continue;
                }
            }
            let tried = self.tried.entry(id).or_insert(Tried {
                since: now,
                is_in_flight: true,
                stuck: None,
            });
            tried.is_in_flight = true;
            let Some(range) = self.receiving_range(id) else {
                return Some((begin, Progress::default()));
            };
            self.tried_by_range.insert((range, id));
            return Some((begin, self.progress(range, id)));
        }
    }

    /// Returns what is true once the message `id` has been handled.
    ///
    /// The queue starts the oldest message that is ready. So each older message has been tried, or
    /// waits behind one that has.
    fn progress(&self, range: Range, id: u64) -> Progress {
        let receiver = |id| self.queue.order(id).map(|order| order.to_string());
        let older = self.tried_by_range.range((range, 0)..(range, id));
        let mut older = older.map(|&(_, id)| id);
        let named = older.by_ref().take(EXCEPTIONS_MAX);
        let named = named.filter_map(|id| Some((receiver(id)?, id)));
        let mut except: BTreeMap<_, _> = named.collect();
        let Some(below) = older.next() else {
            let below = id + 1;
            return Progress { below, except };
        };
        except.extend(receiver(id).map(|receiver| (receiver, id + 1)));
        Progress { below, except }
    }

    /// Lets the other timers of an entity fire.
    fn release_entity(&mut self, id: u64, now: Instant) {
        if let Some((entity, _)) = self.timer_names.get(&id)
            && self.firing.get(entity).is_some_and(|entry| entry.0 == id)
            && let Some((_, due)) = self.firing.remove(entity)
        {
            due.into_iter().for_each(|id| self.queue.schedule(id, now));
        }
    }

    /// Records a failed attempt of a letter that has not ended. `is_certain` means that the failure
    /// will not pass without a change. Also returns whether the letter has just become stuck.
    pub(super) fn failed(
        &mut self,
        id: u64,
        (failed, error): (Failed, &str),
        is_certain: bool,
        now: Instant,
        random: u64,
    ) -> (AfterFailure, bool) {
        let after = self.queue.failed(id, failed, now, random);
        let (first, interval) = STEADY_RETRY;
        if matches!(after, AfterFailure::Retry { attempts } if attempts > first)
            && !is_certain
            && !matches!(self.kind, Kind::Outbox(_))
        {
            let pause = interval.start + random % (interval.end - interval.start);
            self.queue.schedule(id, now + Duration::from_millis(pause));
        }
        let mut has_become_stuck = false;
        if let AfterFailure::Retry { .. } = after
            && let Some(tried) = self.tried.get_mut(&id)
        {
            tried.is_in_flight = false;
            if is_certain || tried.stuck.is_some() || now >= tried.since + STUCK_AFTER {
                let error = &error[..error.floor_char_boundary(ERROR_BYTES_MAX)];
                has_become_stuck = tried.stuck.replace(error.into()).is_none();
                self.stuck += usize::from(has_become_stuck);
            }
        }
        self.release_entity(id, now);
        (after, has_become_stuck)
    }

    /// Makes a letter ready again, after an attempt that does not count.
    pub(super) fn put_back(&mut self, id: u64, now: Instant) {
        if let Some(tried) = self.tried.get_mut(&id) {
            tried.is_in_flight = false;
        }
        self.queue.put_back(id);
        self.release_entity(id, now);
    }

    /// Makes the letters ready again whose attempts were dropped with their worker.
    pub(super) fn restart(&mut self, now: Instant) {
        let in_flight = self.tried.iter().filter(|(_, tried)| tried.is_in_flight);
        for id in in_flight.map(|(&id, _)| id).collect::<Vec<_>>() {
            self.put_back(id, now);
        }
    }

    /// Ends the backoff of all letters that have failed, and returns their number.
    pub(super) fn retry_now(&mut self, now: Instant) -> usize {
        let waiting = self.tried.iter().filter(|(_, tried)| !tried.is_in_flight);
        let waiting: Vec<u64> = waiting.map(|(&id, _)| id).collect();
        waiting.iter().for_each(|&id| self.queue.schedule(id, now));
        waiting.len()
    }

    pub(super) fn stuck_count(&self) -> usize {
        self.stuck
    }

    /// Returns the IDs and the last errors of the stuck letters, the oldest first.
    pub(super) fn stuck(&self) -> impl Iterator<Item = (u64, &str)> {
        let tried = self.tried.iter();
        tried.filter_map(|(&id, tried)| Some((id, tried.stuck.as_deref()?)))
    }

    /// Names the receiver of a letter for an operator.
    pub(super) fn target(&self, id: u64) -> String {
        match (&self.kind, self.timer_names.get(&id), self.queue.order(id)) {
            (_, Some((entity, name)), _) => format!("timer {name:?} of {entity:?}"),
            (Kind::Messages, _, Some(receiver)) => format!("message to {receiver:?}"),
            _ => format!("message in {}", self.kind.name()),
        }
    }

    /// Returns when the oldest message was sent, or when the most overdue timer was due.
    pub(super) fn oldest_ms(&self) -> Option<u64> {
        if self.kind != Kind::Timers {
            return self.queue.oldest_ms();
        }
        let due = self.tried.keys().filter_map(|&id| self.queue.queued_ms(id));
        due.min()
    }
}

impl Drop for Ledger {
    fn drop(&mut self) {
        for account in self.queue.ids().filter_map(|id| self.account(id)) {
            self.backlog.remove(account);
        }
    }
}

impl Table for Ledger {
    /// The name of a timer that is changed, and whether it is pending afterwards.
    type Mark = Option<(String, bool)>;

    fn apply(&mut self, event: &Event<'_>, now: Now) -> Result<(), CodecError> {
        let format = (event.name, event.version);
        self.apply_event(event.sequence, format, event.payload, now)
    }

    fn caught_up(&mut self) {
        self.ended = None;
    }
}
