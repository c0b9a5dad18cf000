//! Selects a ledger's next attempts, and the rounds of its messages.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use treewarden_persistence::outbox::plumbing::Begin;

use super::{DELAY_MAX, Kind, Ledger, Tried};
use crate::messaging::attempt::Attempted;
use crate::messaging::delivered::DEFERRED_MAX;
use crate::messaging::pipeline::{AHEAD_MAX, Round};
use crate::messaging::quarantine::Suspicion;
use crate::messaging::receipts::Progress;
use crate::ranges::Range;

/// The most unfinished receivers that a message names. With more, the receiving range keeps one
/// entry for each further receiver until the backlog has cleared.
const EXCEPTIONS_MAX: usize = 128;
/// Inherited letters are suspect until this many have ended. A fatal letter behind those is at the
/// head of the queue after the next crash.
const SUSPECTS_MAX: usize = 64;
/// A fatal message can also be behind a running round, and behind one whose end was not written.
const SUSPECT_MESSAGES_MAX: usize = SUSPECTS_MAX + 2 * AHEAD_MAX + DEFERRED_MAX;

impl Ledger {
    /// Returns the next attempt to make, and for a message what its receiver should record.
    pub(in crate::messaging) fn begin(
        &mut self,
        now: Instant,
        random: u64,
    ) -> Option<(Begin, Progress)> {
        loop {
            let begin = self.queue.begin(now, random)?;
            let id = begin.id;
            self.distant.remove(id);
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
    pub(in crate::messaging) fn start_round(
        &mut self,
        id: u64,
        now: Instant,
    ) -> Option<(Round, Vec<Progress>)> {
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
    pub(in crate::messaging) fn continue_round(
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

    pub(in crate::messaging) fn suspicion(&self, id: u64) -> Suspicion {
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

    /// Returns the letters whose attempts are running, or whose outcomes are being written.
    pub(in crate::messaging) fn in_flight(&self) -> Vec<u64> {
        let in_flight = self.tried.iter().filter(|(_, tried)| tried.is_in_flight);
        in_flight.map(|(&id, _)| id).collect()
    }

    /// Makes a letter ready again, after an attempt that does not count.
    pub(in crate::messaging) fn put_back(&mut self, id: u64, now: Instant) {
        if let Some(tried) = self.tried.get_mut(&id) {
            tried.is_in_flight = false;
        }
        self.queue.put_back(id);
        self.release_entity(id, now);
    }

    /// Makes the letters ready again whose attempts were dropped with their worker.
    pub(in crate::messaging) fn restart(&mut self, now: Instant) {
        self.pipelines.restart();
        for id in self.in_flight() {
            self.put_back(id, now);
        }
    }
}
