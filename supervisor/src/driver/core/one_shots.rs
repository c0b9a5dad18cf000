//! The table of a supervisor's [one-shot futures](crate::Tree::spawn_once), and their drain.
//!
//! They are the supervisor's work in flight. The state machine decides when they are stopped,
//! awaited or dropped; see its module `draining`. Code outside the tree may add one at any time, so
//! the supervisor accepts them until its other children have exited and the table is empty. Each
//! phase has a deadline, so a steady supply of new futures cannot prolong a shutdown forever.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::task::Waker;

use tokio::time::Instant;

use super::Core;
use super::execute::SLICE;
use crate::driver::SupervisorCell;
use crate::machine::{Event, Report};
use crate::spawn::OneShot;

/// The maximum number of slots that an empty table retains.
const SPARE: usize = 1024;

/// The progress of a drain. `until` is the end of the phase, or `None` if it has no limit.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Serving,
    /// The state machine is stopping other children.
    WithChildren,
    /// The state machine is waiting for the futures.
    Awaited { until: Option<Instant> },
    /// The other children have exited.
    AfterChildren { until: Option<Instant> },
    /// New futures are rejected. At `until`, the remaining ones are abandoned.
    Closed { until: Option<Instant> },
}

#[derive(Default)]
pub(crate) struct OneShots {
    slots: Vec<Option<Arc<OneShot>>>,
    free: Vec<usize>,
    phase: Phase,
    /// The tasks of futures that were stopped or killed together. They are woken in slices.
    unwoken: VecDeque<Waker>,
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

    fn all(&self) -> impl Iterator<Item = &OneShot> {
        self.in_slots(0..self.slots.len())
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
            self.clear();
        }
        self.is_empty() && self.phase != Phase::Serving
    }

    fn clear(&mut self) {
        self.slots = Vec::new();
        self.free = Vec::new();
    }

    /// Starts the shutdown timeout of each future, and returns the latest deadline.
    fn stop_all(&mut self) -> Option<Instant> {
        let now = Instant::now();
        let mut latest = Some(now);
        for future in self.slots.iter().flatten() {
            self.unwoken.extend(future.stop(now));
            latest = latest.and_then(|latest| Some(latest.max(future.deadline()?)));
        }
        latest
    }

    /// Wakes a slice of the futures that have an unread order. Returns whether any are left.
    pub(super) fn wake_slice(&mut self) -> bool {
        let count = self.unwoken.len().min(SLICE);
        self.unwoken.drain(..count).for_each(Waker::wake);
        !self.unwoken.is_empty()
    }

    /// Returns when the current phase ends.
    fn timer(&self) -> Option<Instant> {
        match self.phase {
            Phase::Serving | Phase::WithChildren => None,
            Phase::Awaited { until } | Phase::AfterChildren { until } | Phase::Closed { until } => {
                until
            }
        }
    }

    fn is_due(&self) -> bool {
        self.timer().is_some_and(|until| until <= Instant::now())
    }
}

impl Core {
    /// Returns when the drain needs the supervisor's task. Futures are abandoned only after the
    /// other children have exited.
    pub(super) fn drain_timer(&self) -> Option<Instant> {
        let is_closed = matches!(self.one_shots.phase, Phase::Closed { .. });
        let timer = self.one_shots.timer();
        timer.filter(|_| !is_closed || self.machine.has_ended())
    }

    /// Returns whether the supervisor's task has to take another turn to wake one-shot futures.
    pub(crate) fn has_unwoken_futures(&self) -> bool {
        !self.one_shots.unwoken.is_empty()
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
        Some(cell.next_number())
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
        self.machine.set_has_work(!self.one_shots.is_empty());
        self.announce_vacancy();
    }

    /// Wakes the servers that wait for a free slot.
    pub(super) fn announce_vacancy(&mut self) {
        while let Some(server) = self.waiting_servers.pop() {
            server.wake();
        }
    }

    /// Records that the child with this name has spawned a one-shot future.
    pub(crate) fn note_source_of_work(&mut self, cell: &SupervisorCell, name: &str) {
        if let Some(key) = self.key_of(name) {
            self.machine.change_stop(key, self.now(), |spec| {
                spec.extras_mut().has_spawned_work = true;
            });
            // During a drain, the supervisor's task now has a stop command to execute.
            cell.inbox.wake();
        }
    }

    /// Executes `StopWork`.
    pub(super) fn stop_work(&mut self, cell: &SupervisorCell) {
        if self.stops_for_failure(cell) {
            return self.cut_one_shots();
        }
        if cell.is_root() && !self.one_shots.is_empty() {
            // The program's own token may make children return during the drain.
            self.machine.wind_down();
        }
        self.one_shots.stop_all();
        self.one_shots.wake_slice();
        self.one_shots.phase = Phase::WithChildren;
    }

    /// Executes `AwaitWork`.
    pub(super) fn await_work(&mut self, cell: &SupervisorCell) {
        if matches!(self.one_shots.phase, Phase::Closed { .. }) {
            // The futures are never polled again, so they no longer need any child.
            return self.machine.handle(Event::WorkAwaited, self.now());
        }
        let until = self.one_shots.stop_all();
        self.one_shots.phase = Phase::Awaited { until };
        cell.inbox.wake();
    }

    /// Executes `DropWork`: drops all one-shot futures at their next await.
    pub(super) fn drop_work(&mut self) {
        let OneShots { slots, unwoken, .. } = &mut self.one_shots;
        unwoken.extend(slots.iter().flatten().filter_map(|future| future.kill()));
        self.one_shots.wake_slice();
    }

    /// Responds to `AwaitWork` once the wait is over.
    pub(super) fn advance_drain(&mut self, cell: &SupervisorCell) {
        if matches!(self.one_shots.phase, Phase::Awaited { .. })
            && (self.one_shots.is_empty() || self.one_shots.is_due())
        {
            self.one_shots.phase = Phase::WithChildren;
            self.machine.handle(Event::WorkAwaited, self.now());
            self.execute(cell);
        }
    }

    /// Continues the drain after the other children have exited. Returns whether it is complete.
    pub(super) fn finish_drain(&mut self, cell: &SupervisorCell) -> bool {
        match self.one_shots.phase {
            _ if self.one_shots.is_empty() => self.one_shots.phase = Phase::Closed { until: None },
            Phase::Closed { .. } if self.one_shots.is_due() => self.abandon_one_shots(cell),
            Phase::AfterChildren { .. } if self.one_shots.is_due() => {
                let deadline = self.one_shots.stop_all();
                self.close_one_shots(deadline);
            }
            Phase::Closed { .. } | Phase::AfterChildren { .. } => {}
            _ => {
                let until = self.one_shots.stop_all();
                self.one_shots.phase = Phase::AfterChildren { until };
            }
        }
        self.one_shots.is_empty()
    }

    /// Drops all one-shot futures at their next await, and rejects new ones.
    pub(super) fn cut_one_shots(&mut self) {
        self.drop_work();
        self.close_one_shots(Some(Instant::now()));
    }

    /// Rejects new futures. The last of the present ones is dropped at `deadline`.
    fn close_one_shots(&mut self, deadline: Option<Instant>) {
        let flags = self.machine.flags();
        let hung_after = flags.hung_after.filter(|_| flags.abandon_hung);
        let until = deadline.and_then(|deadline| deadline.checked_add(hung_after?));
        self.one_shots.phase = Phase::Closed { until };
    }

    fn abandon_one_shots(&mut self, cell: &SupervisorCell) {
        for future in self.one_shots.all() {
            future.report_stall(cell);
            future.report(cell, |id, generation| Report::Hung {
                id,
                generation,
                abandoned: true,
            });
        }
        self.one_shots.clear();
    }
}
