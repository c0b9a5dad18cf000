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

use super::Timer;
use super::activities::records::{self as activity, Ended};
use super::activities::{ACTIVITY, Run, Runs};
use super::attempt::{Attempted, Cause};
use super::backlog::Backlog;
use super::lineage::Tag;
use super::listing::Stage;
use super::pipeline::{AHEAD_MAX, Pipelines, Round};
use super::quarantine::Suspicion;
use super::receipts::Progress;
use super::records::{self, Record, TimerEnded, TimerSet};
use super::schedules::WallTimers;
use super::senders::{Sender, Senders};
use super::table::{Now, Table};
use crate::ranges::Range;

/// Longer delays are shortened to this, which every clock can represent.
pub(super) const DELAY_MAX: Duration = Duration::from_secs(100 * 365 * 24 * 3600);
/// A message that has failed for this long is stuck. A failover is usually faster.
const STUCK_AFTER: Duration = Duration::from_secs(30);
/// One attempt of an activity can take longer than that, so it also needs this many failures.
const STUCK_ACTIVITY_ATTEMPTS: u32 = 3;
/// After this many attempts, a receiver that is only unavailable is retried at a steady interval
/// in this range of milliseconds, so that deliveries resume soon after an outage.
const STEADY_RETRY: (u32, std::ops::Range<u64>) = (5, 1500..3000);
/// Only another release can run an unsupported activity, and that one starts without this delay.
const UNSUPPORTED_RETRY: Duration = Duration::from_secs(3600);
/// The most unfinished receivers that a message names. With more, the receiving range keeps one
/// entry for each further receiver until the backlog has cleared.
const EXCEPTIONS_MAX: usize = 128;
const ERROR_BYTES_MAX: usize = 512;
/// Inherited letters are suspect until this many have ended. A fatal letter behind those is at the
/// head of the queue after the next crash.
const SUSPECTS_MAX: usize = 64;
/// A fatal message can also be behind a running round, and behind one whose end was not written.
const SUSPECT_MESSAGES_MAX: usize = SUSPECTS_MAX + 2 * AHEAD_MAX;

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
type TimerName = (Arc<str>, Arc<str>);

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
            (DONE, VERSION) => self.end(number(&mut payload)?, now.instant),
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
        let left_ms = letter.queued_ms.saturating_sub(now.unix_ms);
        let delay = Duration::from_millis(left_ms.min(timer.delay_ms.unwrap_or(u64::MAX)));
        self.queue.queued(sequence, bytes);
        let valid_from_ms = timer.schedule.map_or(0, |it| it.valid_from_ms());
        let due = match timer.is_absolute {
            true => self
                .wall_timers
                .add(id, valid_from_ms..letter.queued_ms, now),
            false => now.instant + delay.min(DELAY_MAX),
        };
        self.queue.schedule(id, due);
        self.deadlines.extend(timer.activity.map(|_| (id, due)));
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

    /// Returns the ID of a pending timer.
    pub(super) fn timer(&self, entity: &str, name: &str) -> Option<u64> {
        self.timers.get(&(entity.into(), name.into())).copied()
    }

    /// Returns when the timer of an activity is due.
    pub(super) fn deadline(&self, id: u64) -> Option<Instant> {
        self.deadlines.get(&id).copied()
    }

    /// Returns the state of an activity's letter.
    pub(super) fn run(&self, id: u64) -> Option<&Arc<Run>> {
        self.runs
            .get(self.kind.is_activity().then(|| self.queue.tag(id))?)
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

    /// Moves the timers that follow the wall clock, if that was set. It precedes each
    /// [`begin`](Self::begin).
    pub(super) fn follow_clock(&mut self, now: Now) {
        for id in self.wall_timers.diverged(now) {
            if !self.tried.contains_key(&id) {
                self.release_entity(id, now.instant);
                self.queue
                    .schedule(id, self.wall_timers.waits_until(id).unwrap_or(now.instant));
            }
        }
    }

    /// Returns the next attempt to make, and for a message what its receiver should record.
    pub(super) fn begin(&mut self, now: Instant, random: u64) -> Option<(Begin, Progress)> {
        loop {
            let begin = self.queue.begin(now, random)?;
            let id = begin.id;
            if let Some(due) = self.wall_timers.waits_until(id).filter(|due| *due > now)
                && !self.tried.contains_key(&id)
            {
                self.release_entity(id, now);
                self.queue.schedule(id, due);
                continue;
            }
            // One timer of an entity fires at a time, so a stalled entity takes only one slot.
            if let Some((entity, _)) = self.timer_names.get(&id) {
                let (firing, due) = self.firing.entry(entity.clone()).or_insert((id, vec![]));
                if *firing != id {
                    due.push(id);
                    self.queue.schedule(id, now + DELAY_MAX);
                    continue;
                }
            }
            let range = self.note_attempt(id, now);
            let progress = range.map(|range| self.progress(range, id, id));
            return Some((begin, progress.unwrap_or_default()));
        }
    }

    /// Notes that a letter is in flight. For a message, returns the range of its receiver.
    fn note_attempt(&mut self, id: u64, now: Instant) -> Option<Range> {
        let is_inherited = id <= self.inherited.0;
        let is_suspect = match self.receiver(id) {
            Some(receiver) => {
                (is_inherited && self.finished < SUSPECT_MESSAGES_MAX)
                    || self.pipelines.is_suspect(receiver, id)
            }
            None => {
                is_inherited
                    && self.finished < SUSPECTS_MAX
                    && (self.kind != Kind::Timers
                        || self.queue.queued_ms(id) <= Some(self.inherited.1))
            }
        };
        let tried = self.tried.entry(id).or_insert(Tried {
            since: now,
            is_in_flight: true,
            stuck: None,
            is_suspect,
            is_parked: false,
            is_waiting: false,
            blocked: None,
        });
        (tried.is_in_flight, tried.is_parked) = (true, false);
        let range = self.receiving_range(id)?;
        self.tried_by_range.insert((range, id));
        Some(range)
    }

    /// Starts the round of a message that has just begun. Also returns what the receiver should
    /// record for each message that is sent ahead.
    pub(super) fn start_round(&mut self, id: u64, now: Instant) -> Option<(Round, Vec<Progress>)> {
        let (receiver, rounds) = (self.receiver(id)?.clone(), self.queue.under_way());
        // A suspect runs alone, so that a crash counts against the right message.
        let is_trusted = self.suspicion(id) == Suspicion::None;
        let waiting = self.queue.behind(&receiver);
        let waiting = waiting.take_while(|&next| is_trusted && next > id);
        let round = self.pipelines.start(receiver, waiting, rounds, now);
        let range = round.ahead.front().and_then(|_| self.receiving_range(id));
        let progress = |&next: &u64| range.map(|range| self.progress(range, id, next));
        let progress = round.ahead.iter().map_while(progress).collect();
        Some((round, progress))
    }

    /// Continues a round whose `last` outcome has been applied. Returns the message whose outcome
    /// is next, or ends the round. `timeout` is that of an attempt.
    pub(super) fn continue_round(
        &mut self,
        round: &mut Round,
        last: &Attempted,
        timeout: Duration,
        now: Instant,
    ) -> Option<u64> {
        if *last == Attempted::Delivered {
            round.delivered += 1;
            // After an operator's discard, the next message can be gone or in another round.
            if let Some(next) = round.ahead.pop_front()
                && self.queue.continue_with(next)
            {
                self.note_attempt(next, now);
                return Some(next);
            }
        }
        let last = self.queue.has_order(&round.receiver).then_some(last);
        self.pipelines.end(round, last, timeout, now);
        None
    }

    pub(super) fn suspicion(&self, id: u64) -> Suspicion {
        match self.tried.get(&id).is_some_and(|tried| tried.is_suspect) {
            true => Suspicion::Interrupted,
            false => Suspicion::None,
        }
    }

    /// Returns what is true once the message `id` has been handled, in the round of `first`.
    ///
    /// Each unfinished message has been tried, is ready for its first attempt, or waits behind an
    /// older one. Only a retry can start before an older message that is ready.
    fn progress(&self, range: Range, first: u64, id: u64) -> Progress {
        let receiver = |id| self.queue.order(id).map(|order| order.to_string());
        let older = self.tried_by_range.range((range, 0)..(range, id));
        let mut older = older.map(|&(_, id)| id).filter(|&id| id != first);
        let named = older.by_ref().take(EXCEPTIONS_MAX);
        let named = named.filter_map(|id| Some((receiver(id)?, id)));
        let mut except: BTreeMap<_, _> = named.collect();
        let untried = self.queue.first_ready().filter(|ready| *ready < id);
        let Some(below) = older.next().into_iter().chain(untried).min() else {
            let below = id + 1;
            return Progress { below, except };
        };
        except.extend(receiver(id).map(|receiver| (receiver, id + 1)));
        Progress { below, except }
    }

    /// Lets the next timer of an entity fire.
    fn release_entity(&mut self, id: u64, now: Instant) {
        self.fire_earliest(id, false, now);
    }

    /// Passes the slot of the timer `id` to the entity's timer that was due first.
    fn fire_earliest(&mut self, id: u64, is_candidate: bool, now: Instant) {
        let Some((entity, _)) = self.timer_names.get(&id) else {
            return;
        };
        let Some((firing, due)) = self.firing.get_mut(entity).filter(|entry| entry.0 == id) else {
            return;
        };
        due.retain(|other| *other != id && self.queue.contains(*other));
        due.extend(is_candidate.then_some(id));
        match due.iter().min_by_key(|&&id| (self.queue.queued_ms(id), id)) {
            Some(&next) => {
                *firing = next;
                self.queue.schedule(next, now);
            }
            None => drop(self.firing.remove(entity)),
        }
    }

    /// Records a failed attempt of a letter that has not ended. Also returns whether the letter has
    /// just become stuck.
    pub(super) fn failed(
        &mut self,
        id: u64,
        (cause, error, retry_after): (Cause, &str, Option<Duration>),
        now: Instant,
        random: u64,
    ) -> (AfterFailure, bool) {
        // A letter that was held has not run, and must not use up its attempts.
        let is_held = matches!(
            cause,
            Cause::Waiting | Cause::Quarantined | Cause::Unsupported
        );
        let is_certain = matches!(
            cause,
            Cause::Certain | Cause::Quarantined | Cause::Looping | Cause::Unsupported
        );
        let attempts = self.queue.attempts(id);
        let after = match is_held {
            true => AfterFailure::Retry { attempts },
            false => self
                .queue
                .failed(id, cause.failed(retry_after), now, random),
        };
        let mut has_become_stuck = false;
        if let AfterFailure::Retry { .. } = after
            && let Some(tried) = self.tried.get_mut(&id)
        {
            tried.is_in_flight = false;
            tried.is_waiting = matches!(cause, Cause::Waiting | Cause::Blocked(_) | Cause::Looping);
            tried.is_suspect = match cause {
                Cause::Transient => tried.is_suspect && !self.kind.is_outbox(),
                Cause::Unsupported => false,
                _ => is_held || cause == Cause::Interrupted,
            };
            let is_lasting = now >= tried.since + STUCK_AFTER
                && (!self.kind.is_activity() || is_held || attempts + 1 >= STUCK_ACTIVITY_ATTEMPTS);
            if is_certain || tried.stuck.is_some() || is_lasting {
                let error = &error[..error.floor_char_boundary(ERROR_BYTES_MAX)];
                has_become_stuck = tried.stuck.replace(error.into()).is_none();
                self.stuck += usize::from(has_become_stuck);
            }
            if cause == Cause::Unsupported {
                self.queue.retry_at(id, now + UNSUPPORTED_RETRY);
            } else if is_held
                || (attempts >= STEADY_RETRY.0 && !is_certain && !self.kind.is_outbox())
            {
                self.retry_steadily(id, now, random);
            }
        }
        self.release_entity(id, now);
        (after, has_become_stuck)
    }

    fn retry_steadily(&mut self, id: u64, now: Instant, random: u64) {
        let (_, interval) = STEADY_RETRY;
        let pause = interval.start + random % (interval.end - interval.start);
        self.queue.retry_at(id, now + Duration::from_millis(pause));
    }

    /// Counts a message as blocked by backpressure, until it ends.
    pub(super) fn blocked(&mut self, id: u64, sender: u32, distance: u8, now: Instant) {
        let account = (self.tag(id).flow, sender);
        if let (Some(tried), Some(receiver)) = (self.tried.get_mut(&id), self.queue.order(id)) {
            self.backlog.block(receiver, account, distance, now);
            if let Some(before) = tried.blocked.replace(account) {
                self.backlog.unblock(before);
            }
        }
    }

    /// Sets a letter aside until [`resume`](Self::resume). A timer keeps the slot of its entity.
    pub(super) fn park(&mut self, id: u64, now: Instant) {
        if let Some(tried) = self.tried.get_mut(&id) {
            (tried.is_in_flight, tried.is_parked) = (false, true);
        }
        self.queue.schedule(id, now + DELAY_MAX);
    }

    /// Notes that the receiver is paused. Its range does not announce the end of that.
    pub(super) fn paused(&mut self, id: u64, now: Instant, random: u64) {
        self.park(id, now);
        self.retry_steadily(id, now, random);
    }

    /// Makes the parked letters ready. Those that are still paused are parked again.
    pub(super) fn resume(&mut self, now: Instant) {
        let parked = self.tried.iter_mut().filter(|(_, tried)| tried.is_parked);
        let unpark = |(&id, tried): (&u64, &mut Tried)| {
            (tried.is_parked, tried.since) = (false, now);
            id
        };
        for id in parked.map(unpark).collect::<Vec<_>>() {
            match self.kind {
                Kind::Timers => self.fire_earliest(id, true, now),
                _ => self.queue.schedule(id, now),
            }
        }
    }

    /// Returns the letters whose attempts are running, or whose outcomes are being written.
    pub(super) fn in_flight(&self) -> Vec<u64> {
        let in_flight = self.tried.iter().filter(|(_, tried)| tried.is_in_flight);
        in_flight.map(|(&id, _)| id).collect()
    }

    /// Returns whether a stuck letter only waits for other deliveries or for the cluster.
    pub(super) fn is_waiting(&self, id: u64) -> bool {
        self.tried.get(&id).is_some_and(|tried| tried.is_waiting)
    }

    /// Notes that an activity runs again. If it was stuck only by waiting, it no longer is.
    pub(super) fn stop_waiting(&mut self, id: u64) {
        if let Some(tried) = self.tried.get_mut(&id).filter(|it| it.is_waiting) {
            self.stuck -= usize::from(tried.stuck.take().is_some());
        }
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
        self.pipelines.restart();
        for id in self.in_flight() {
            self.put_back(id, now);
        }
    }

    /// Ends the backoff of all letters that have failed, and returns their number.
    pub(super) fn retry_now(&mut self, now: Instant) -> usize {
        let waiting = self
            .tried
            .iter()
            .filter(|(_, it)| !it.is_in_flight && !it.is_parked);
        let waiting: Vec<u64> = waiting.map(|(&id, _)| id).collect();
        waiting.iter().for_each(|&id| self.queue.schedule(id, now));
        waiting.len()
    }

    /// Returns the sender of an outbox's letter, if it is known.
    pub(super) fn sender(&self, id: u64) -> Option<Arc<Sender>> {
        let tag = self.kind.is_outbox().then(|| self.queue.tag(id))?;
        self.senders.get(tag).cloned()
    }

    /// Returns what a letter is doing, and its last error if it is stuck.
    pub(super) fn stage(&self, id: u64) -> (Stage, Option<&str>) {
        let tried = self.tried.get(&id);
        let stage = match tried {
            Some(tried) if tried.is_parked => Stage::Paused,
            Some(tried) if tried.stuck.is_some() => Stage::Failing,
            Some(tried) if tried.is_in_flight && self.run(id).is_none_or(|it| it.is_running()) => {
                Stage::Running
            }
            _ if self.queue.attempts(id) > 0 => Stage::Retrying,
            _ => Stage::Waiting,
        };
        (stage, tried.and_then(|it| it.stuck.as_deref()))
    }

    /// Ends the backoff of one letter. Returns whether it is now ready or running.
    pub(super) fn retry_one(&mut self, id: u64, now: Instant) -> bool {
        let tried = self.tried.get(&id).filter(|it| !it.is_parked);
        if tried.is_some_and(|it| !it.is_in_flight) {
            self.queue.schedule(id, now);
        }
        tried.is_some()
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
            (_, Some((entity, name)), _) => {
                format!("timer {:?} of {entity:?}", activity::TimerName::shown(name))
            }
            (Kind::Messages, _, Some(receiver)) => format!("message to {receiver:?}"),
            _ if self.kind.is_activity() => self.kind.name().into(),
            _ => format!("message in {}", self.kind.name()),
        }
    }

    /// Returns when the oldest message was sent, or when the most overdue timer was due. An
    /// activity counts only while it is neither running nor being retried.
    pub(super) fn oldest_ms(&self) -> Option<u64> {
        if self.kind.is_activity() {
            let oldest = self
                .queue
                .ids()
                .find(|&id| self.stage(id).0 == Stage::Waiting);
            return self.queue.queued_ms(oldest?);
        }
        if self.kind != Kind::Timers {
            return self.queue.oldest_ms();
        }
        let due = self.tried.keys().filter_map(|&id| self.queue.queued_ms(id));
        due.min()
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
