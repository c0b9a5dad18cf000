//! [`TimerSet`]: the timers of one incarnation, and the delivery of their messages.
//!
//! # Rules
//!
//! * A timer is active while it is in the schedule. One that does not repeat stays there until its
//!   message leaves the mailbox.
//! * A receive timeout is inactive once a message has overtaken it. The run loop does not know of
//!   it, so it leaves the schedule only when it is due or the next one is set.
//! * The set's alarm is never later than its first check. It may be earlier: a cancellation leaves
//!   it alone, and an alarm that finds nothing due is set again. Replacing a timeout with a later
//!   one therefore touches nothing that actors share.
//! * The lock order is the set, and then the alarm queue or the actor's cold state. Messages are
//!   created, queued and dropped without a lock.

use std::any::Any;
use std::sync::{Arc, Mutex, MutexGuard, Weak};

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

use super::alarms::{Alarm, AlarmQueue, Ring};
use super::plan::{Make, Next, Pending, Plan, Source};
use super::schedule::{Key, Schedule};
use crate::actor::cell::Cell;
use crate::base::dead_letter_reason::DeadLetterReason;
use crate::failure::panics::{Contained, contain};
use crate::mailbox::prefetch_all_to_write;
use crate::message::envelope::{Envelope, MessageContext, Reservation, ReservationGuard};

/// A [`TimerSet`] with its message type erased, as its address holds it.
pub(crate) trait Timers: Any + Send + Sync {
    fn incarnation(&self) -> u64;
    fn is_empty(&self) -> bool;
    /// Cancels all timers, including any that are set later.
    fn end(&self);
}

/// A [`TimerSet`] with its message type erased, as the handle of a timer holds it.
pub(super) trait Cancel: Send + Sync {
    fn cancel(&self, key: Key) -> bool;
    fn is_active(&self, key: Key) -> bool;
}

/// See the [module](self).
pub(super) struct TimerSet<M: 'static> {
    owner: Weak<Cell<M>>,
    incarnation: u64,
    queue: Arc<AlarmQueue>,
    state: Mutex<State<M>>,
}

struct State<M> {
    schedule: Schedule<Pending<M>>,
    alarm: Option<Alarm>,
    last_receive_timeout: Option<Key>,
    has_ended: bool,
}

impl<M> State<M> {
    /// Returns whether a timer is active. `handled` is its actor's count of handled messages.
    fn is_active(&mut self, key: Key, handled: u64) -> bool {
        let timer = self.schedule.get_mut(key);
        timer.is_some_and(|timer| !timer.is_overtaken(handled))
    }
}

impl<M: Send + 'static> TimerSet<M> {
    /// Returns the set of the current incarnation, and creates it if necessary.
    pub(super) fn of(cell: &Arc<Cell<M>>) -> Arc<Self> {
        let timers: Arc<dyn Any + Send + Sync> = cell.core.timers(&|| {
            Arc::new(Self {
                owner: Arc::downgrade(cell),
                incarnation: cell.core.incarnation(),
                queue: cell.core.system.alarms().queue_of(cell.core.id),
                state: Mutex::new(State {
                    schedule: Schedule::new(),
                    alarm: None,
                    last_receive_timeout: None,
                    has_ended: false,
                }),
            })
        });
        let timers = timers.downcast().ok();
        timers.expect("an address has messages of one type")
    }

    /// Starts a timer. Returns `None` if the incarnation has ended.
    pub(super) fn start(self: &Arc<Self>, plan: Plan<M>, due: Instant) -> Option<Key> {
        let mut state = self.state.locked();
        if state.has_ended {
            drop(state);
            self.drop_contained(plan);
            return None;
        }
        let receives_after = match plan {
            Plan::Receive { handled, .. } => Some(handled),
            _ => None,
        };
        let key = state.schedule.insert(Pending::new(plan, due));
        state.schedule.check_at(key, due);
        self.ring_by(&mut state, due);

        // An actor may set a receive timeout in each handler, and those must not accumulate.
        if let Some(handled) = receives_after
            && let Some(previous) = state.last_receive_timeout.replace(key)
            && !state.is_active(previous, handled)
        {
            drop(state);
            self.cancel(previous);
        }
        Some(key)
    }

    /// Makes the alarm ring at `at` or earlier.
    fn ring_by(self: &Arc<Self>, state: &mut State<M>, at: Instant) {
        if state.alarm.is_none_or(|alarm| at < alarm.at) {
            state.alarm = Some(self.queue.set(state.alarm, at, self.clone()));
        }
    }

    /// Makes the alarm ring at the first check or earlier.
    fn reset_alarm(self: &Arc<Self>, state: &mut State<M>) {
        if let Some(at) = state.schedule.first_check() {
            self.ring_by(state, at);
        }
    }

    /// Performs the action for a timer, and releases the lock before any user code runs.
    fn perform(self: &Arc<Self>, mut state: MutexGuard<'_, State<M>>, key: Key, next: Next<M>) {
        let mut ended = None;
        let mut sent = None;
        match next {
            Next::Send { source, again } => {
                if let Some(at) = again {
                    state.schedule.check_at(key, at);
                }
                sent = Some(source);
            }
            Next::CheckAt(at) => state.schedule.check_at(key, at),
            Next::Wait => {}
            Next::End => ended = state.schedule.remove(key),
        }
        self.reset_alarm(&mut state);
        drop(state);

        if let Some(ended) = ended {
            self.drop_contained(ended);
        }
        if let Some(source) = sent {
            self.send(key, source);
        }
    }

    /// Queues a message in the timer's reserved slot.
    fn send(self: &Arc<Self>, key: Key, source: Source<M>) {
        let Some(cell) = self.owner.upgrade() else {
            return self.drop_contained(source);
        };
        let message = match source {
            Source::Message(message) => Some(message),
            Source::Function(function) => self.make(&cell, key, function),
        };
        let Some(message) = message else { return };

        let mut context = MessageContext::new();
        let set = self.clone();
        context.reservation = Some(ReservationGuard(Arc::new(Tick { set, key })));
        if let Err(envelope) = cell.queue.force_push(Envelope::with(message, context)) {
            // The timer ends first, or the release of its slot would send the next missed tick.
            self.cancel(key);
            cell.discard(envelope, DeadLetterReason::Stopped);
        }
    }

    /// Calls a timer's function. Returns `None` if it has panicked, or if the timer was cancelled
    /// in the meantime.
    fn make(&self, cell: &Cell<M>, key: Key, mut function: Make<M>) -> Option<M> {
        let message = match contain(&mut function) {
            Ok(message) => message,
            Err(panic) => {
                cell.fail_by_panic(self.incarnation, "the function of a timer", &panic);
                self.cancel(key);
                self.drop_contained(function);
                return None;
            }
        };

        let mut state = self.state.locked();
        let Some(timer) = state.schedule.get_mut(key) else {
            drop(state);
            self.drop_contained(message);
            self.drop_contained(function);
            return None;
        };
        timer.put_back(function);
        Some(message)
    }
}

impl<M: 'static> TimerSet<M> {
    /// Drops a value of the user. A panic of its destructor is reported against the actor.
    fn drop_contained(&self, value: impl Sized + 'static) {
        drop(Contained::new(value, self.owner.clone()));
    }

    fn cancel_all(&self) {
        let mut state = self.state.locked();
        state.has_ended = true;
        if let Some(alarm) = state.alarm.take() {
            self.queue.remove(alarm);
        }
        let timers = state.schedule.take_all();
        drop(state);

        for timer in timers {
            self.drop_contained(timer);
        }
    }
}

impl<M: 'static> Drop for TimerSet<M> {
    fn drop(&mut self) {
        self.cancel_all();
    }
}

impl<M: Send + 'static> Ring for TimerSet<M> {
    /// Checks one timer. If more are due, the reset alarm rings at once, after the earlier alarms
    /// of other actors.
    fn ring(self: Arc<Self>, alarm: Alarm, now: Instant) {
        prefetch_all_to_write(self.owner.as_ptr());

        // An earlier alarm may have replaced this one after it had left the queue.
        let mut state = self.state.locked();
        state.alarm.take_if(|current| *current == alarm);
        let due = state.schedule.pop_due(now);

        // A timer belongs to the incarnation that set it.
        let owner = self.owner.upgrade();
        let is_current = |cell: &&Arc<Cell<M>>| cell.core.incarnation() == self.incarnation;
        let Some(cell) = owner.as_ref().filter(is_current) else {
            drop(state);
            return self.cancel_all();
        };

        if let Some(key) = due
            && let Some(timer) = state.schedule.get_mut(key)
        {
            let next = timer.on_check(&cell.core, now);
            self.perform(state, key, next);
        } else {
            self.reset_alarm(&mut state);
            // This may be the last reference to the cell, whose drop releases queued messages.
            drop(state);
        }
    }

    fn prefetch(&self) {
        prefetch_all_to_write(self);
    }
}

impl<M: Send + 'static> Timers for TimerSet<M> {
    fn incarnation(&self) -> u64 {
        self.incarnation
    }

    fn is_empty(&self) -> bool {
        self.state.locked().schedule.is_empty()
    }

    fn end(&self) {
        self.cancel_all();
    }
}

impl<M: Send + 'static> Cancel for TimerSet<M> {
    fn cancel(&self, key: Key) -> bool {
        let Some(timer) = self.state.locked().schedule.remove(key) else {
            return false;
        };
        self.drop_contained(timer);
        true
    }

    fn is_active(&self, key: Key) -> bool {
        let handled = self.owner.upgrade().map(|cell| cell.core.handled());
        handled.is_some_and(|handled| self.state.locked().is_active(key, handled))
    }
}

/// The mailbox slot of a timer's queued message.
struct Tick<M: 'static> {
    set: Arc<TimerSet<M>>,
    key: Key,
}

impl<M: Send + 'static> Reservation for Tick<M> {
    fn incarnation(&self) -> u64 {
        self.set.incarnation
    }

    /// A timer that does not repeat ends in this check, so that a concurrent cancellation either
    /// voids the message or reports that it is too late.
    fn is_void(&self, handled: u64) -> bool {
        let mut state = self.set.state.locked();
        let Some(timer) = state.schedule.get_mut(self.key) else {
            return true;
        };

        let is_void = timer.is_message_void(handled);
        if !timer.repeats() {
            // The message has left the timer, so this drops no value of the user.
            state.schedule.remove(self.key);
        }
        is_void
    }

    fn is_of_timer(&self) -> bool {
        true
    }

    fn release(self: Arc<Self>) {
        let mut state = self.set.state.locked();
        if let Some(timer) = state.schedule.get_mut(self.key) {
            let next = timer.on_release(Instant::now);
            self.set.perform(state, self.key, next);
        }
    }
}
