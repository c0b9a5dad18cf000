//! The table of a supervisor's [one-shot futures](crate::Tree::spawn_once), and their drain.
//!
//! They are the supervisor's work in flight. The state machine decides when they are stopped,
//! awaited or dropped; see its module `draining`. Code outside the tree may add one at any time, so
//! the supervisor accepts them until its other children have exited and the table is empty. Each
//! phase has a deadline or a limited number of [`Rounds`], so a steady supply of new futures cannot
//! prolong a shutdown forever.
//!
//! There may be a million futures, so no step visits them all. A stop or a kill takes effect at once
//! through [`Orders`], and the supervisor's task then wakes the futures in slices. It also wakes them
//! at their deadlines, because tokio would wake all tasks with the same deadline together.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_runtime::ExitReason;

use super::Core;
use super::execute::SLICE;
use crate::driver::SupervisorCell;
use crate::machine::{ChildKey, Event, Report};
use crate::spawn::{Connections, OneShot, Serving};

/// The maximum number of slots that an empty table retains.
const SPARE: usize = 1024;

/// The number of [`Rounds`] in a phase. The documentation of `Tree::spawn_once` states it.
const ROUNDS_MAX: u32 = 8;

/// What a supervisor has ordered all its one-shot futures to do. Each reads it before every poll.
#[derive(Default)]
pub(crate) struct Orders {
    is_stopping: AtomicBool,
    /// The futures up to this number are killed.
    killed_up_to: AtomicU64,
}

impl Orders {
    pub(crate) fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Acquire)
    }

    pub(crate) fn is_killed(&self, number: u64) -> bool {
        number <= self.killed_up_to.load(Ordering::Acquire)
    }
}

/// The progress of a drain. The last three phases last until the futures' latest deadline.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Serving,
    /// The state machine is stopping other children.
    WithChildren,
    /// The state machine is waiting for the futures.
    Awaited,
    /// The other children have exited.
    AfterChildren,
    /// New futures are rejected. Those that remain `abandon_after` the deadline are abandoned.
    Closed { abandon_after: Option<Duration> },
}

/// Ends a phase that has no deadline, because one of its futures has no shutdown timeout.
///
/// A round lasts until the futures that were present at its start have exited. The later rounds are
/// for follow-up work, which the supervisor cannot tell from a steady supply of new work.
#[derive(Default)]
struct Rounds {
    begun: u32,
    /// The current round waits for the futures up to this number.
    up_to: u64,
    /// How many of those have not exited. It stays at zero after the last round, or an empty one.
    awaited: usize,
}

/// The futures that other one-shot futures have spawned during a phase with a deadline. They extend
/// that deadline once. Other new work does not, because its source may stop only after the phase.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum FollowUps {
    #[default]
    None,
    Spawned,
    Awaited,
}

/// The futures for which the other children have not waited yet. Only these are the state machine's
/// work. Any other future has had its time, and is merely slow to exit.
#[derive(Default)]
struct NewWork {
    /// The latest wait includes the futures up to this number.
    after: u64,
    count: usize,
}

#[derive(Default)]
pub(crate) struct OneShots {
    slots: Vec<Option<Arc<OneShot>>>,
    free: Vec<usize>,
    /// The number of the newest future.
    last_number: u64,
    phase: Phase,
    /// The slots that a stop has yet to visit.
    to_stop: Range<usize>,
    /// The slots whose futures have yet to be woken after a kill, or after the stop of a server.
    to_wake: Range<usize>,
    /// The slots whose futures have yet to be abandoned.
    to_abandon: Range<usize>,
    /// The latest deadline that the last stop has found, or `None` if a future has none.
    latest: Option<Instant>,
    rounds: Rounds,
    follow_ups: FollowUps,
    new_work: NewWork,
    /// When to wake which slot. The entry of a future that has exited stays, and does no harm.
    alarms: BTreeSet<(Instant, usize)>,
    /// Whether this turn has woken an overdue future, which exits once the supervisor yields.
    has_woken_overdue: bool,
}

/// Removes the next slice from a range of slots, and returns it.
fn take_slice(slots: &mut Range<usize>) -> Range<usize> {
    let slice = slots.start..slots.end.min(slots.start + SLICE);
    slots.start = slice.end;
    slice
}

impl OneShots {
    pub(crate) fn len(&self) -> usize {
        self.slots.len() - self.free.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(crate) fn slot_count(&self) -> usize {
        self.slots.len()
    }

    /// Returns the futures in a range of slots. A future never changes its slot.
    pub(crate) fn in_slots(&self, slots: Range<usize>) -> impl Iterator<Item = &OneShot> {
        let slots = self.slots.iter().skip(slots.start).take(slots.len());
        slots.filter_map(Option::as_deref)
    }

    /// Adds a future, and returns its slot.
    pub(crate) fn insert(&mut self, future: Arc<OneShot>) -> usize {
        if self.phase != Phase::Serving {
            // The future has no task yet.
            future.stop(Instant::now());
        }
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() - 1
        });
        self.slots[slot] = Some(future);
        self.new_work.count += 1;
        slot
    }

    /// Removes a future, unless it was abandoned. Returns `true` if that completes a drain.
    fn remove(&mut self, slot: usize, future: &Arc<OneShot>) -> bool {
        let is_it = |present: &mut Arc<OneShot>| Arc::ptr_eq(present, future);
        let entry = self.slots.get_mut(slot);
        if entry.and_then(|entry| entry.take_if(is_it)).is_none() {
            return false;
        }
        self.free.push(slot);
        if self.is_empty() && self.slots.len() > SPARE {
            self.slots = Vec::new();
            self.free = Vec::new();
        }

        if future.number() > self.new_work.after {
            self.new_work.count -= 1;
        }
        if future.number() <= self.rounds.up_to {
            self.rounds.awaited -= 1;
            if self.rounds.awaited == 0 && self.rounds.begun < ROUNDS_MAX {
                self.begin_round();
            }
        }
        (self.is_empty() && self.phase != Phase::Serving) || self.has_had_its_rounds()
    }

    fn begin_round(&mut self) {
        self.rounds = Rounds {
            begun: self.rounds.begun + 1,
            up_to: self.last_number,
            awaited: self.len(),
        };
    }

    /// Returns whether the current phase has no deadline, and has lasted long enough.
    fn has_had_its_rounds(&self) -> bool {
        matches!(self.phase, Phase::Awaited | Phase::AfterChildren)
            && self.latest.is_none()
            && self.rounds.awaited == 0
    }

    /// Begins to start the shutdown timeout of each future, and to find the latest deadline.
    fn stop_all(&mut self) {
        self.to_stop = 0..self.slots.len();
        self.latest = Some(Instant::now());
        self.follow_ups = FollowUps::None;
        self.rounds = Rounds::default();
        self.begin_round();
    }

    /// Records that the current wait includes all futures that are present.
    fn await_new_work(&mut self) {
        self.new_work = NewWork {
            after: self.last_number,
            count: 0,
        };
    }

    /// Records that a one-shot future has spawned another during the drain.
    pub(crate) fn note_follow_up(&mut self) {
        if self.follow_ups == FollowUps::None {
            self.follow_ups = FollowUps::Spawned;
        }
    }

    /// Extends an expired deadline to that of the follow-up work, and returns whether it has.
    fn extend_for_follow_ups(&mut self) -> bool {
        if self.follow_ups != FollowUps::Spawned || self.rounds.awaited == 0 {
            return false;
        }
        self.follow_ups = FollowUps::Awaited;
        self.to_stop = 0..self.slots.len();
        self.await_new_work();
        true
    }

    /// Wakes a slice of the futures that were killed, or else of those that are to be stopped.
    fn visit_slice(&mut self) {
        let now = Instant::now();
        if !self.to_wake.is_empty() {
            let slice = take_slice(&mut self.to_wake);
            self.in_slots(slice).for_each(OneShot::wake);
            // A future is not hung before it has been woken.
            self.latest = self.latest.map(|latest| latest.max(now));
            return;
        }

        let slice = take_slice(&mut self.to_stop);
        let mut latest = self.latest;
        for future in self.in_slots(slice) {
            future.stop(now);
            latest = latest.and_then(|latest| Some(latest.max(future.deadline()?)));
        }
        self.latest = latest;
    }

    /// Wakes the next slice of futures for an order, or else for their deadlines. Returns whether
    /// the supervisor's task must yield to them, and then take another turn.
    pub(super) fn wake_slice(&mut self) -> bool {
        self.has_woken_overdue = false;
        if !self.to_wake.is_empty() || !self.to_stop.is_empty() {
            self.visit_slice();
            return true;
        }

        let mut woken = 0;
        while woken < SLICE
            && let Some(&(deadline, slot)) = self.alarms.first()
            && deadline <= Instant::now()
        {
            woken += 1;
            self.alarms.pop_first();
            self.in_slots(slot..slot + 1).for_each(OneShot::wake);
            // A steady supply of later deadlines must not prolong the phase.
            self.has_woken_overdue |= Some(deadline) <= self.latest;
        }
        woken > 0
    }

    fn has_slices_left(&self) -> bool {
        !(self.to_stop.is_empty() && self.to_wake.is_empty() && self.to_abandon.is_empty())
    }

    /// Returns when the current phase ends.
    fn timer(&self) -> Option<Instant> {
        match self.phase {
            Phase::Serving | Phase::WithChildren => None,
            Phase::Awaited | Phase::AfterChildren => self.latest,
            Phase::Closed { abandon_after } => self.latest?.checked_add(abandon_after?),
        }
    }

    fn is_due(&self) -> bool {
        let has_expired = self.timer().is_some_and(|until| until <= Instant::now());
        !self.has_slices_left()
            && !self.has_woken_overdue
            && (has_expired || self.has_had_its_rounds())
    }
}

impl Core {
    /// Returns when the drain needs the supervisor's task. Futures are abandoned only after the
    /// other children have exited.
    pub(super) fn drain_timer(&self) -> Option<Instant> {
        let is_closed = matches!(self.one_shots.phase, Phase::Closed { .. });
        let timer = self.one_shots.timer();
        let timer = timer.filter(|_| !is_closed || self.machine.has_ended());
        let alarm = self.one_shots.alarms.first().map(|(at, _)| *at);
        timer.into_iter().chain(alarm).min()
    }

    /// Returns whether the supervisor's task has to take another turn for its one-shot futures.
    pub(crate) fn has_one_shot_slices_left(&self) -> bool {
        self.one_shots.has_slices_left()
    }

    /// Makes the supervisor's task wake the future in this slot at its deadline.
    pub(crate) fn set_alarm(&mut self, cell: &SupervisorCell, slot: usize, deadline: Instant) {
        self.one_shots.alarms.insert((deadline, slot));
        if self.sleeps_until.is_none_or(|sleeps| deadline < sleeps) {
            cell.inbox.wake();
        }
    }

    /// Returns whether `children_max` leaves no slot for another one-shot future.
    pub(crate) fn is_full(&self) -> bool {
        self.machine.flags().children_max.is_some_and(|most| {
            let counts = self.machine.counts();
            counts.workers + counts.supervisors + self.one_shots.len() >= most
        })
    }

    /// Returns the number of a new one-shot future, or `None` if the supervisor takes no more.
    pub(crate) fn admit_one_shot(&mut self, cell: &SupervisorCell) -> Option<u64> {
        if !self.is_running || matches!(self.one_shots.phase, Phase::Closed { .. }) {
            return None;
        }
        self.machine.set_has_work(true);
        self.one_shots.last_number = cell.next_number();
        Some(self.one_shots.last_number)
    }

    /// Removes a future that has exited.
    pub(crate) fn remove_one_shot(
        &mut self,
        cell: &SupervisorCell,
        slot: usize,
        future: &Arc<OneShot>,
    ) {
        if self.one_shots.remove(slot, future) {
            cell.inbox.wake();
        }
        self.review_work(cell);
        self.announce_vacancy();
    }

    /// Tells the state machine if its work has ended. A future that has exited still counts while the
    /// inbox may hold its messages, such as a spawn, because step 3 would reject them.
    fn review_work(&mut self, cell: &SupervisorCell) {
        if self.one_shots.new_work.count == 0 && cell.inbox.is_empty() {
            self.machine.set_has_work(false);
        }
    }

    /// Wakes the servers that wait for a free slot.
    pub(super) fn announce_vacancy(&mut self) {
        while let Some(server) = self.waiting_servers.pop() {
            server.wake();
        }
    }

    /// Records that this child has spawned a one-shot future.
    pub(crate) fn note_source_of_work(&mut self, cell: &SupervisorCell, key: ChildKey) {
        self.machine.change_child(key, self.now(), |spec| {
            spec.extras_mut().has_spawned_work = true;
        });
        // During a drain, the supervisor's task now has a stop command to execute.
        cell.inbox.wake();
    }

    /// Executes `StopWork`.
    pub(super) fn stop_work(&mut self, cell: &SupervisorCell) {
        if self.stops_for_failure(cell) {
            return self.cut_one_shots(cell);
        }
        if cell.is_root() && !self.one_shots.is_empty() {
            // The program's own token may make children return during the drain.
            self.machine.wind_down();
        }

        let orders = &cell.one_shot_orders;
        orders.is_stopping.store(true, Ordering::Release);
        self.one_shots.stop_all();
        self.one_shots.visit_slice();
        self.one_shots.phase = Phase::WithChildren;
        self.report_cancelled_restarts(cell);
    }

    /// Executes `AwaitWork`.
    pub(super) fn await_work(&mut self, cell: &SupervisorCell) {
        if matches!(self.one_shots.phase, Phase::Closed { .. }) {
            // The futures are never polled again, so they no longer need any child.
            return self.machine.handle(Event::WorkAwaited, self.now());
        }
        self.one_shots.stop_all();
        self.one_shots.await_new_work();
        self.one_shots.phase = Phase::Awaited;
        self.report_cancelled_restarts(cell);
        cell.inbox.wake();
    }

    /// Executes `DropWork`: drops all one-shot futures at their next await.
    pub(super) fn drop_work(&mut self, cell: &SupervisorCell) {
        let killed_up_to = &cell.one_shot_orders.killed_up_to;
        killed_up_to.fetch_max(self.one_shots.last_number, Ordering::Release);
        self.one_shots.to_wake = 0..self.one_shots.slots.len();
        self.one_shots.visit_slice();
    }

    /// Starts the shutdown timeout of one server's connections, and returns them.
    pub(crate) fn stop_connections(
        &mut self,
        cell: &SupervisorCell,
        server: &Serving,
    ) -> Arc<Connections> {
        let connections = server.stop_connections();
        if !connections.is_empty() {
            self.one_shots.to_wake = 0..self.one_shots.slots.len();
            cell.inbox.wake();
        }
        connections
    }

    /// Responds to `AwaitWork` once the wait is over.
    pub(super) fn advance_drain(&mut self, cell: &SupervisorCell) {
        self.review_work(cell);
        let work = &mut self.one_shots;
        let is_over = work.phase == Phase::Awaited
            && (work.is_empty() || (work.is_due() && !work.extend_for_follow_ups()));
        if !is_over {
            return self.messages_of_work.reset();
        }

        // The response must not overtake what the futures have sent before they exited.
        if self.messages_of_work.are_handled(&cell.inbox) {
            self.one_shots.phase = Phase::WithChildren;
            self.machine.set_has_work(self.one_shots.new_work.count > 0);
            self.machine.handle(Event::WorkAwaited, self.now());
            self.execute(cell);
        }
    }

    /// Continues the drain after the other children have exited. Returns whether it is complete.
    pub(super) fn finish_drain(&mut self, cell: &SupervisorCell) -> bool {
        match self.one_shots.phase {
            _ if self.one_shots.is_empty() => self.close_one_shots(),
            Phase::Closed { .. } => {
                if self.one_shots.is_due() {
                    self.one_shots.to_abandon = 0..self.one_shots.slots.len();
                }
                self.abandon_slice(cell);
            }
            Phase::AfterChildren if self.one_shots.is_due() => {
                self.one_shots.stop_all();
                self.close_one_shots();
            }
            Phase::AfterChildren => {}
            Phase::Serving | Phase::WithChildren | Phase::Awaited => {
                self.one_shots.stop_all();
                self.one_shots.phase = Phase::AfterChildren;
            }
        }
        self.one_shots.is_empty()
    }

    /// Drops all one-shot futures at their next await, and rejects new ones.
    pub(super) fn cut_one_shots(&mut self, cell: &SupervisorCell) {
        // The futures get no more time, so their deadlines no longer count.
        self.one_shots.to_stop = 0..0;
        self.one_shots.latest = Some(Instant::now());
        self.drop_work(cell);
        self.close_one_shots();
    }

    /// Empties the table after the supervisor's exit. Futures are left only if it has crashed, or if
    /// its runtime was dropped.
    pub(super) fn reset_one_shots(&mut self, cell: &SupervisorCell) {
        self.cut_one_shots(cell);
        while !self.one_shots.to_wake.is_empty() {
            self.one_shots.visit_slice();
        }

        self.one_shots = OneShots::default();
        let orders = &cell.one_shot_orders;
        orders.is_stopping.store(false, Ordering::Release);
        self.machine.set_has_work(false);
    }

    /// Rejects new futures.
    fn close_one_shots(&mut self) {
        let flags = self.machine.flags();
        let abandon_after = flags.hung_after.filter(|_| flags.abandon_hung);
        self.one_shots.phase = Phase::Closed { abandon_after };
    }

    fn abandon_slice(&mut self, cell: &SupervisorCell) {
        for slot in take_slice(&mut self.one_shots.to_abandon) {
            let Some(future) = self.one_shots.slots.get_mut(slot).and_then(Option::take) else {
                continue;
            };
            self.one_shots.free.push(slot);
            future.report_stall(cell);
            future.report(cell, |id, generation| Report::Hung {
                id,
                generation,
                abandoned: true,
            });
            // No alarm reaches it any more.
            future.cut(ExitReason::Killed);
        }
    }
}
