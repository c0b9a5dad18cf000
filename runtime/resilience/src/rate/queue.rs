//! Those who wait for permits, in the order in which they came. Pure: no clock, no lock.
//!
//! All times are in nanoseconds since the rate's epoch. A turn is described by when the burst is *full* again behind it; it
//! is *due* a burst earlier. Each turn follows from the one before it, so that who leaves moves up everybody behind.
//!
//! Rules.
//! - A turn that was served, or was reserved for a fixed time, keeps its time. It stays in the queue as long as somebody before it
//!   can still leave.
//! - Who is first knows when to come; the others may know a time that is too late. Whoever changes the queue tells those who
//!   would come too late ([`WaitQueue::early`]).
//! - Nobody comes later than was said when they entered.
//! - No waker that may be the last of its task is dropped here: [`WaitQueue::poll`] and [`WaitQueue::leave`] hand the old one back.

use std::collections::VecDeque;
use std::task::Waker;

/// Names a place in the queue.
pub(super) type Ticket = u64;

#[derive(Debug)]
pub(super) struct WaitQueue {
    burst_ns: u64,
    /// Full behind the last turn that nothing can change any more.
    settled_ns: u64,
    /// Full behind everybody in the queue.
    end_ns: u64,
    /// The first one waits.
    turns: VecDeque<Turn>,
    next_ticket: Ticket,
    /// The youngest turn that does not simply follow from the one before it.
    last_apart: Option<Ticket>,
}

#[derive(Debug)]
struct Turn {
    ticket: Ticket,
    weight_ns: u64,
    /// It counts as taken no earlier than this: 0, unless something lies between it and the turn before.
    apart_ns: u64,
    /// `None` if its time is fixed.
    timer: Option<Timer>,
}

/// When the future of a turn comes back by itself, and how to call it earlier.
#[derive(Debug)]
struct Timer {
    at_ns: u64,
    waker: Option<Waker>,
}

/// What a future in the queue is told.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Progress {
    /// The permits are taken.
    Served,
    /// Come again then, or when woken.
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
            turns: VecDeque::new(),
            next_ticket: 0,
            last_apart: None,
        }
    }

    /// How many wait.
    pub(super) fn waiting(&self) -> usize {
        let waiting = self.turns.iter().filter(|turn| turn.timer.is_some());
        waiting.count()
    }

    /// Somebody comes whose permits are there later, and behind whom the burst is full at `full_ns`.
    pub(super) fn enter(&mut self, weight_ns: u64, full_ns: u64) -> Ticket {
        let timer = Timer {
            at_ns: full_ns - self.burst_ns,
            waker: None,
        };
        self.push(weight_ns, full_ns, 0, Some(timer))
    }

    /// As [`enter`](WaitQueue::enter), for somebody who comes at the time that was said, whatever happens before.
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
            // Somebody took permits without waiting, by a clock that is ahead of ours.
            apart_ns = before_ns;
        }
        let ticket = self.next_ticket;
        self.next_ticket += 1;
        if apart_ns > 0 {
            self.last_apart = Some(ticket);
        }
        self.turns.push_back(Turn {
            ticket,
            weight_ns,
            apart_ns,
            timer,
        });
        self.end_ns = full_ns;
        ticket
    }

    /// The future with this ticket asks whether its turn has come. `waker`, that of the running task, is exchanged for the last one.
    pub(super) fn poll(
        &mut self,
        ticket: Ticket,
        now_ns: u64,
        waker: &mut Option<Waker>,
    ) -> Progress {
        let mut full_ns = self.settled_ns;
        for turn in &mut self.turns {
            let before_ns = full_ns;
            full_ns = turn.full_behind(before_ns);
            let due_ns = full_ns.saturating_sub(self.burst_ns);
            let is_due = due_ns <= now_ns;
            let is_asked = turn.ticket == ticket;
            let Some(timer) = &mut turn.timer else {
                continue;
            };
            if is_asked && is_due {
                // It did not come sooner than it was told; but how late it looked moves nobody back.
                let came_ns = timer.at_ns.min(now_ns).min(before_ns);
                turn.apart_ns = turn.apart_ns.max(due_ns).max(came_ns);
                std::mem::swap(&mut timer.waker, waker);
                turn.timer = None;
                self.last_apart = self.last_apart.max(Some(ticket));
                self.settle();
                return Progress::Served;
            }
            if is_asked {
                timer.at_ns = due_ns;
            }
            if is_asked || !is_due {
                break;
            }
        }
        let position = self.position(ticket);
        let timer = position.and_then(|position| self.turns[position].timer.as_mut());
        // Whoever asks is in the queue, and has not been served.
        let Some(timer) = timer else {
            return Progress::Served;
        };
        std::mem::swap(&mut timer.waker, waker);
        Progress::Waits {
            until_ns: timer.at_ns,
        }
    }

    /// Somebody leaves the queue, and gets their waker back. By how much sooner the burst is full now: to be taken off the rate's own
    /// time.
    pub(super) fn leave(&mut self, ticket: Ticket, now_ns: u64, waker: &mut Option<Waker>) -> u64 {
        let Some(position) = self.position(ticket) else {
            return 0;
        };
        if let Some(timer) = &mut self.turns[position].timer {
            *waker = timer.waker.take();
        }
        let first = &self.turns[0];
        let is_plain = self.last_apart.is_none_or(|last| last < first.ticket);
        let is_somebody_due = self.settled_ns + first.weight_ns <= now_ns + self.burst_ns;
        if is_somebody_due || !is_plain {
            return self.leave_with_care(position, now_ns);
        }
        // Each turn simply follows from the one before, so all behind move up by the whole weight.
        let left = self.turns.remove(position);
        let weight_ns = left.map_or(0, |left| left.weight_ns);
        self.end_ns -= weight_ns;
        weight_ns
    }

    /// As [`leave`](WaitQueue::leave), for a queue in which some turns keep their time, or could have been served by now.
    fn leave_with_care(&mut self, position: usize, now_ns: u64) -> u64 {
        let end_ns = self.end_ns;
        let left_full_ns = self.full_behind(position + 1);
        let Some(left) = self.turns.remove(position) else {
            return 0;
        };
        // What lay between it and the turn before it still does.
        let mut taken_ns = left.apart_ns;
        if let Some(next) = self.turns.get_mut(position) {
            next.apart_ns = next.apart_ns.max(std::mem::take(&mut taken_ns));
            self.last_apart = self.last_apart.max(Some(next.ticket));
        }
        // What came back while the burst was full is gone, and moves nobody up.
        let mut behind = self.turns.range_mut(position..);
        if let Some(next) = behind.find(|turn| turn.timer.is_some()) {
            next.apart_ns = next.apart_ns.max(now_ns.min(left_full_ns));
            self.last_apart = self.last_apart.max(Some(next.ticket));
        }
        self.end_ns = self.full_behind(self.turns.len());
        self.settle();
        // Until now, others may have taken permits behind the queue. What they found there is not given back.
        end_ns.saturating_sub(self.end_ns.max(taken_ns).max(now_ns))
    }

    /// When the burst is full again behind the first `turns`.
    fn full_behind(&self, turns: usize) -> u64 {
        let turns = self.turns.range(..turns);
        turns.fold(self.settled_ns, |full_ns, turn| turn.full_behind(full_ns))
    }

    /// Those who would come later than they could: to be woken. Called after each change.
    pub(super) fn early(&mut self, now_ns: u64) -> Vec<Waker> {
        let mut early = Vec::new();
        let mut full_ns = self.settled_ns;
        for turn in &mut self.turns {
            full_ns = turn.full_behind(full_ns);
            let due_ns = full_ns.saturating_sub(self.burst_ns);
            let Some(timer) = &mut turn.timer else {
                continue;
            };
            let soonest_ns = due_ns.max(now_ns);
            if soonest_ns < timer.at_ns {
                timer.at_ns = soonest_ns;
                // Without a waker it has not been polled yet, and will be.
                early.extend(timer.waker.take());
            }
            if due_ns > now_ns {
                break;
            }
        }
        early
    }

    /// All who wait: to be woken, because the clock goes faster or slower now.
    pub(super) fn wakers(&mut self) -> Vec<Waker> {
        let timers = self.turns.iter_mut().filter_map(|turn| turn.timer.as_mut());
        timers.filter_map(|timer| timer.waker.take()).collect()
    }

    /// Turns at the front whose time is fixed need no place.
    fn settle(&mut self) {
        while let Some(first) = self.turns.front().filter(|turn| turn.timer.is_none()) {
            self.settled_ns = first.full_behind(self.settled_ns);
            self.turns.pop_front();
        }
    }

    fn position(&self, ticket: Ticket) -> Option<usize> {
        // Tickets only rise along the queue.
        let position = self.turns.binary_search_by_key(&ticket, |turn| turn.ticket);
        position.ok()
    }
}
