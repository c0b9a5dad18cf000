//! The sans-I/O FIFO queue of callers that wait for permits. It has no clock and no lock.
//!
//! All times are in nanoseconds since the rate's epoch. A caller's *turn* has a *full time*, at
//! which the burst is full again after its permits were taken. The turn is *due* one burst earlier.
//! Each full time is computed from the previous one, so removing a turn moves all later turns up.
//!
//! Invariants:
//! - A turn that was served or reserved has a fixed time. It stays in the queue as long as an
//!   earlier caller can still leave.
//! - A waiter whose full time has passed has no permits to return. It counts as served, so that a
//!   future that is no longer polled does not keep the later turns in the queue.
//! - The first waiter's timer is exact, and the other timers may be too late. After each change,
//!   the caller must wake the waiters that [`WaitQueue::early`] returns.
//! - No turn is due later than it was when it entered the queue.
//! - A waker that may be the last reference to its task is never dropped here. [`WaitQueue::poll`]
//!   and [`WaitQueue::leave`] return the old waker.

use std::collections::{BTreeMap, VecDeque};
use std::task::Waker;

/// Identifies a turn in the queue.
pub(super) type Ticket = u64;

#[derive(Debug)]
pub(super) struct WaitQueue {
    burst_ns: u64,
    /// The full time of the last turn that can no longer change.
    settled_ns: u64,
    /// The full time of the last turn in the queue.
    end_ns: u64,
    /// The full times of the leading turns that are due or fixed, as far as `early` has seen them.
    /// Searches skip these turns, of which there can be many.
    known_ns: VecDeque<(Ticket, u64)>,
    /// The sum of the weights of the turns behind the known ones.
    weights_ns: u64,
    /// The first turn is always a waiting one. Callers leave from any place.
    turns: BTreeMap<Ticket, Turn>,
    next_ticket: Ticket,
    /// The newest turn whose time does not simply follow from the previous turn.
    last_apart: Option<Ticket>,
}

#[derive(Debug)]
struct Turn {
    weight_ns: u64,
    /// The earliest time at which the permits count as taken. It is 0 unless there is a gap after
    /// the previous turn.
    apart_ns: u64,
    /// `None` if its time is fixed.
    timer: Option<Timer>,
}

/// The time at which a turn's future wakes on its own, and the waker to wake it earlier.
#[derive(Debug)]
struct Timer {
    at_ns: u64,
    waker: Option<Waker>,
}

/// The result of polling a turn.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Progress {
    /// The permits are taken.
    Served,
    /// Poll again at `until_ns`, or when woken.
    Waits { until_ns: u64 },
}

impl Turn {
    fn full_behind(&self, before_ns: u64) -> u64 {
        before_ns.max(self.apart_ns) + self.weight_ns
    }
}

impl WaitQueue {
    pub(super) fn new(burst_ns: u64) -> Self {
        Self {
            burst_ns,
            settled_ns: 0,
            end_ns: 0,
            known_ns: VecDeque::new(),
            weights_ns: 0,
            turns: BTreeMap::new(),
            next_ticket: 0,
            last_apart: None,
        }
    }

    /// Returns the number of waiting callers.
    pub(super) fn waiting(&self) -> usize {
        let waiting = self.turns.values().filter(|turn| turn.timer.is_some());
        waiting.count()
    }

    /// Queues a caller whose permits are not available yet, and whose full time is `full_ns`.
    pub(super) fn enter(&mut self, weight_ns: u64, full_ns: u64) -> Ticket {
        let timer = Timer {
            at_ns: full_ns - self.burst_ns,
            waker: None,
        };
        self.push(weight_ns, full_ns, 0, Some(timer))
    }

    /// Like [`enter`](WaitQueue::enter), for a reservation. Its time stays fixed even if earlier
    /// callers leave.
    pub(super) fn reserve(&mut self, weight_ns: u64, full_ns: u64) {
        if !self.turns.is_empty() {
            self.push(weight_ns, full_ns, full_ns - self.burst_ns, None);
        }
    }

    fn push(
        &mut self,
        weight_ns: u64,
        full_ns: u64,
        mut apart_ns: u64,
        timer: Option<Timer>,
    ) -> Ticket {
        let before_ns = full_ns - weight_ns;
        if self.turns.is_empty() {
            self.settled_ns = before_ns;
        } else if self.end_ns < before_ns {
            // Another caller took permits without waiting, with a `now` that was ahead of ours.
            apart_ns = before_ns;
        }
        let ticket = self.next_ticket;
        self.next_ticket += 1;
        if apart_ns > 0 {
            self.last_apart = Some(ticket);
        }
        let turn = Turn {
            weight_ns,
            apart_ns,
            timer,
        };
        self.turns.insert(ticket, turn);
        self.weights_ns += weight_ns;
        self.end_ns = full_ns;
        ticket
    }

    /// Checks whether the turn with this ticket is due. `waker` is the current task's waker, and is
    /// swapped with the stored one.
    pub(super) fn poll(
        &mut self,
        ticket: Ticket,
        now_ns: u64,
        waker: &mut Option<Waker>,
    ) -> Progress {
        // `early` has served a caller that polls long after its turn.
        if !self.turns.contains_key(&ticket) {
            return Progress::Served;
        }

        // Each turn's time follows from the one before it. Serving a turn changes no full time.
        let (unknown, mut full_ns) = self.known_before(ticket);
        for (&current, turn) in self.turns.range_mut(unknown..) {
            let before_ns = full_ns;
            full_ns = turn.full_behind(before_ns);
            let due_ns = full_ns.saturating_sub(self.burst_ns);
            let is_due = due_ns <= now_ns;
            let is_polled_turn = current == ticket;
            // A turn without a timer was served or reserved. It only adds to the full time.
            let Some(timer) = &mut turn.timer else {
                continue;
            };

            if is_polled_turn && is_due {
                // The permits count as taken no earlier than the caller's timer allowed. A late
                // poll must not delay later turns.
                let came_ns = timer.at_ns.min(now_ns).min(before_ns);
                turn.apart_ns = turn.apart_ns.max(due_ns).max(came_ns);
                std::mem::swap(&mut timer.waker, waker);
                // This fixes the turn's time. It stays in the queue while an earlier caller is
                // waiting.
                turn.timer = None;
                self.last_apart = self.last_apart.max(Some(ticket));
                self.settle();
                return Progress::Served;
            }

            if is_polled_turn {
                timer.at_ns = due_ns;
            }

            // No turn behind a waiter that is not due can be due. Such a caller keeps its timer,
            // which may be too late, until `early` returns it.
            if is_polled_turn || !is_due {
                break;
            }
        }

        let turn = self.turns.get_mut(&ticket);
        let Some(timer) = turn.and_then(|turn| turn.timer.as_mut()) else {
            return Progress::Served;
        };
        std::mem::swap(&mut timer.waker, waker);
        Progress::Waits {
            until_ns: timer.at_ns,
        }
    }

    /// Removes a turn, and moves its waker into `waker`. Returns how much earlier the burst is now
    /// full, which the caller must subtract from the rate's word.
    pub(super) fn leave(&mut self, ticket: Ticket, now_ns: u64, waker: &mut Option<Waker>) -> u64 {
        let first = match self.turns.first_key_value() {
            Some((&first, _)) if self.turns.contains_key(&ticket) => first,
            _ => return 0,
        };

        // Unless the front of the queue is behind the clock, no permits have been lost.
        let is_behind = self.full_before(ticket.min(first + 1), now_ns) < now_ns;
        let lost_until_ns = is_behind.then(|| self.full_before(ticket + 1, now_ns));
        self.forget_from(ticket);
        let Some(left) = self.turns.remove(&ticket) else {
            return 0;
        };
        self.weights_ns -= left.weight_ns;

        // A gap before the removed turn remains.
        let mut taken_ns = left.apart_ns;
        if let Some((&next, _)) = self.turns.range(ticket..).next() {
            self.keep_apart(next, std::mem::take(&mut taken_ns));
        }

        // Permits that accrued while the burst was full are lost, and move no turn up. A turn
        // that is later anyway gets no gap, because each cancellation walks up to the last gap.
        let mut behind = self.turns.range(ticket..);
        if let Some(lost_until_ns) = lost_until_ns
            && let Some((&next, _)) = behind.find(|(_, turn)| turn.timer.is_some())
            && self.full_before(next, lost_until_ns) < lost_until_ns
        {
            self.keep_apart(next, lost_until_ns);
        }

        *waker = left.timer.and_then(|timer| timer.waker);
        let end_ns = self.end_ns;
        self.end_ns = self.full_behind_all();
        self.settle();

        // Other callers may have taken permits after the queue's end, so do not refund time that
        // has already passed.
        end_ns.saturating_sub(self.end_ns.max(taken_ns).max(now_ns))
    }

    /// Forgets the full times from `ticket` on, because they are about to change.
    fn forget_from(&mut self, ticket: Ticket) {
        while let Some((known, _)) = self.known_ns.pop_back_if(|(known, _)| *known >= ticket) {
            self.weights_ns += self.turns[&known].weight_ns;
        }
    }

    /// Returns the ticket and the full time that follow the known turns before `end`.
    fn known_before(&self, end: Ticket) -> (Ticket, u64) {
        let known = self.known_ns.partition_point(|(known, _)| *known < end);
        match known.checked_sub(1).map(|last| self.known_ns[last]) {
            Some((last, full_ns)) => (last + 1, full_ns),
            None => (0, self.settled_ns),
        }
    }

    /// Makes the permits of a turn count as taken no earlier than `apart_ns`.
    fn keep_apart(&mut self, ticket: Ticket, apart_ns: u64) {
        if let Some(turn) = self.turns.get_mut(&ticket)
            && apart_ns > turn.apart_ns
        {
            turn.apart_ns = apart_ns;
            self.last_apart = self.last_apart.max(Some(ticket));
        }
    }

    /// Returns the full time after the turns before `end`, or `limit_ns` if that is earlier.
    fn full_before(&self, end: Ticket, limit_ns: u64) -> u64 {
        let (unknown, mut full_ns) = self.known_before(end);
        for (_, turn) in self.turns.range(unknown..end) {
            if full_ns >= limit_ns {
                break;
            }
            full_ns = turn.full_behind(full_ns);
        }
        full_ns.min(limit_ns)
    }

    /// Returns the full time after all turns. Those behind the last gap only add their weights.
    fn full_behind_all(&self) -> u64 {
        let (unknown, mut full_ns) = self.known_before(self.next_ticket);
        let mut rest_ns = self.weights_ns;
        let turns = self.turns.range(unknown..);
        for (_, turn) in turns.take_while(|(ticket, _)| Some(**ticket) <= self.last_apart) {
            full_ns = turn.full_behind(full_ns);
            rest_ns -= turn.weight_ns;
        }
        full_ns + rest_ns
    }

    /// Returns the wakers of the callers whose timers are now too late. Call this after each
    /// change. It also serves the waiters whose full time has passed.
    pub(super) fn early(&mut self, now_ns: u64) -> Vec<Waker> {
        let mut early = Vec::new();
        let (unknown, mut full_ns) = self.known_before(self.next_ticket);
        for (&ticket, turn) in self.turns.range_mut(unknown..) {
            full_ns = turn.full_behind(full_ns);
            let due_ns = full_ns.saturating_sub(self.burst_ns);
            if let Some(timer) = &mut turn.timer {
                let soonest_ns = due_ns.max(now_ns);
                if soonest_ns < timer.at_ns {
                    timer.at_ns = soonest_ns;
                    // A caller without a waker is about to be polled anyway.
                    early.extend(timer.waker.take());
                }
                if due_ns > now_ns {
                    break;
                }
            }

            self.known_ns.push_back((ticket, full_ns));
            self.weights_ns -= turn.weight_ns;
        }

        while let Some(&(_, full_ns)) = self.known_ns.front()
            && full_ns < now_ns
        {
            let first = self.turns.values_mut().next();
            early.extend(first.and_then(|first| first.timer.take()?.waker));
            self.settle();
        }
        early
    }

    /// Takes the wakers of all waiting callers, to wake them after a rate change.
    pub(super) fn wakers(&mut self) -> Vec<Waker> {
        let timers = self
            .turns
            .values_mut()
            .filter_map(|turn| turn.timer.as_mut());
        timers.filter_map(|timer| timer.waker.take()).collect()
    }

    /// Removes the turns with a fixed time from the front of the queue.
    fn settle(&mut self) {
        while let Some(first) = self.turns.first_entry()
            && first.get().timer.is_none()
        {
            let first = first.remove();
            self.settled_ns = first.full_behind(self.settled_ns);
            if self.known_ns.pop_front().is_none() {
                self.weights_ns -= first.weight_ns;
            }
        }
    }
}
