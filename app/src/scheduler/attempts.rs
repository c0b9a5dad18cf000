//! Selects a scheduler's next attempts, and the rounds of its messages.

use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_persistence::outbox::plumbing::Begin;

use super::{AHEAD_MAX, CHECK_CLOCK_EVERY, DEFERRED_MAX, Round, Scheduler, Tried};
use crate::base::{DELAY_MAX, Now};
use crate::protocol::{Attempted, Progress, Sender};

/// Inherited records are suspect until this many have ended. A fatal record behind those is at the
/// head of the queue after the next crash.
const SUSPECTS_MAX: usize = 64;
/// A fatal message can also be behind a running round, and behind one whose end was not written.
const SUSPECT_MESSAGES_MAX: usize = SUSPECTS_MAX + 2 * AHEAD_MAX + DEFERRED_MAX;

/// What the dispatcher does next.
pub(crate) enum Next {
    Attempt(Selected),
    /// A paused record was set aside. Another one may be ready.
    Parked,
    Idle,
}

/// An attempt to make now.
pub(crate) struct Selected {
    pub(crate) begin: Begin,
    /// The earlier attempts that count toward the limit.
    pub(crate) failures: u32,
    pub(crate) suspicion: Suspicion,
    pub(crate) sender: Option<Arc<Sender>>,
    /// Its round, with what the receiver should record for it and for each record behind it.
    pub(crate) round: Option<(Round, Progress, Vec<Progress>)>,
}

impl Scheduler {
    /// Selects the next attempt. `is_paused` gets an entity as `type/key`.
    pub(crate) fn next(
        &mut self,
        now: Now,
        random: u64,
        is_paused: impl FnOnce(&str) -> bool,
    ) -> Next {
        // Records that are due at a wall-clock time move when that clock is set. Nothing announces
        // that, so a check is planned while there are any. An earlier plan is kept, because
        // frequent calls would otherwise postpone it.
        let follows_clock = self.policy.follow_clock(&mut self.pending, now);
        let now = now.instant;
        let planned = self.check_clock_at.filter(|at| *at > now);
        self.check_clock_at = follows_clock.then(|| planned.unwrap_or(now + CHECK_CLOCK_EVERY));

        while let Some(begin) = self.begin_fairly(now, random) {
            let id = begin.id;

            // The policy schedules a refused record again, such as a timer whose entity is still
            // handling another one.
            if !self.policy.admit(&mut self.pending, id, now) {
                continue;
            }

            self.note_attempt(id, now);
            // This postpones a record whose inherited retry time has not come yet.
            if self.continue_wait(id, now) {
                continue;
            }
            if self.entity(id).is_some_and(|entity| is_paused(entity)) {
                // `is_paused` can be called only once, so the dispatcher calls `next` again.
                self.park(id, now);
                return Next::Parked;
            }

            return Next::Attempt(Selected {
                begin,
                failures: self.failures(id),
                suspicion: self.suspicion(id),
                sender: self.sender(id),
                round: self.start_round(id, now),
            });
        }
        Next::Idle
    }

    /// Begins an attempt. Of the first attempts of outside calls, it offers `records` only the one
    /// whose share is next. Messages and timers take one slot for each receiver anyway.
    fn begin_fairly(&mut self, now: Instant, random: u64) -> Option<Begin> {
        while self.terms.is_external
            && let Some(id) = self.records.first_ready()
        {
            let share = self.sender(id).map_or(0, |sender| sender.share());
            self.shares.add(share, id);
            self.records.schedule(id, now + DELAY_MAX);
        }
        loop {
            let offered = self.shares.first();
            if let Some(id) = offered {
                self.records.put_back(id);
            }
            match (self.records.begin(now, random), offered) {
                (Some(begin), _) => {
                    self.shares.start(begin.id);
                    return Some(begin);
                }
                // The retry budget has put it off.
                (None, Some(id)) if self.records.first_ready().is_none() => {
                    _ = self.shares.remove(id)
                }
                (None, _) => return None,
            }
        }
    }

    /// Returns when to call [`next`](Self::next) and [`check_stuck`](Self::check_stuck) again at the
    /// latest.
    pub(crate) fn next_at(&self) -> Option<Instant> {
        let check_stuck_at = self.stuck_checks.first().map(|(at, _)| *at);
        let times = [self.records.next_at(), self.check_clock_at, check_stuck_at];
        times.into_iter().flatten().min()
    }

    /// Notes that a record is in flight.
    fn note_attempt(&mut self, id: u64, now: Instant) {
        let may_have_run = self.policy.begin(&self.pending, id);
        let is_inherited = may_have_run && id <= self.inherited.last_id;
        let is_suspect = match self.receiver(id) {
            Some(receiver) => {
                (is_inherited && self.finished < SUSPECT_MESSAGES_MAX)
                    || self.pipelines.is_suspect(receiver, id)
            }
            None => is_inherited && self.finished < SUSPECTS_MAX,
        };
        let inherited = self.retries.get(&id).filter(|_| !self.is_tried(id));
        let stuck = inherited.and_then(|retry| retry.stored.stuck.clone());
        let since = inherited.and_then(|retry| retry.inherited_since);
        let has_failed_earlier = inherited.is_some();
        self.stuck += usize::from(stuck.is_some());
        let tried = self.tried.entry(id).or_insert(Tried {
            since: since.unwrap_or(now),
            is_in_flight: true,
            stuck,
            is_suspect,
            is_parked: false,
            was_quarantined: false,
            is_waiting: false,
            blocked: None,
        });
        tried.is_in_flight = true;
        tried.is_parked = false;
        if has_failed_earlier {
            self.plan_stuck_check(id);
        }
    }

    /// Starts the round of a record that has just begun, if its queue has rounds.
    fn start_round(&mut self, id: u64, now: Instant) -> Option<(Round, Progress, Vec<Progress>)> {
        let receiver = self.receiver(id)?.clone();
        let rounds = self.records.under_way();
        // A suspect runs alone, so that a crash counts against the right message.
        let is_trusted = self.suspicion(id) == Suspicion::None;
        let waiting = self.pending.records.behind(&receiver);
        let waiting = waiting.take_while(|&next| is_trusted && next > id);
        let round = self.pending.pipelines.start(receiver, waiting, rounds, now);
        let (first, ahead) = self.policy.progress(&self.pending, id, &round);
        Some((round, first, ahead))
    }

    /// Continues a round whose `last` outcome has been applied. Returns the message whose outcome
    /// is next, or ends the round. `timeout` is that of an attempt.
    pub(crate) fn continue_round(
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
                && self.records.continue_with(next)
            {
                self.note_attempt(next, now);
                return Some(next);
            }
        }
        let last = self.records.has_order(&round.receiver).then_some(last);
        self.pipelines.end(round, last, timeout, now);
        None
    }

    pub(crate) fn suspicion(&self, id: u64) -> Suspicion {
        if self.tried.get(&id).is_some_and(|tried| tried.is_suspect) {
            Suspicion::Interrupted
        } else {
            Suspicion::None
        }
    }

    /// Returns the records whose attempts are running, or whose outcomes are being written.
    pub(crate) fn in_flight(&self) -> Vec<u64> {
        let in_flight = self.tried.iter().filter(|(_, tried)| tried.is_in_flight);
        in_flight.map(|(&id, _)| id).collect()
    }

    /// Makes a record ready again, after an attempt that does not count.
    pub(super) fn put_back(&mut self, id: u64, now: Instant) {
        if let Some(tried) = self.tried.get_mut(&id) {
            tried.is_in_flight = false;
        }
        self.shares.remove(id);
        self.records.put_back(id);
        self.policy.release(&mut self.pending, id, now);
    }

    /// Makes the records ready again whose attempts were dropped with their worker.
    pub(crate) fn restart(&mut self, now: Instant) {
        self.pipelines.restart();
        self.check_clock_at = None;
        for id in self.in_flight() {
            self.put_back(id, now);
        }
    }
}

/// What the caller knows about the work that it wants to run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Suspicion {
    None,
    /// A caller waits for it, so weak evidence does not hold it.
    Call,
    /// It may have been running when the previous owner ended.
    Interrupted,
    /// It is a part of work that has a recorded crash.
    Crashed,
}
