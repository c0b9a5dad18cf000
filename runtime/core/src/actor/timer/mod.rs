//! Actor timers, which send a message to their own actor at a later time.
//!
//! A timer belongs to the incarnation that created it. It is cancelled when that incarnation ends,
//! and the next incarnation does not handle its queued message. Each timer has one reserved slot
//! beyond the mailbox's capacity. Its message therefore never waits and is never refused, and
//! memory stays bounded.
//!
//! Timers use tokio's clock, rounded up to the millisecond, so they follow a paused clock. Setting,
//! cancelling and firing are O(1).
//!
//! | file | subject |
//! |---|---|
//! | `mod` | what a timer does when it is due |
//! | `wheel` | the timer wheel that stores pending timers |
//!
//! Timers are stored in a wheel per runtime and not in a heap per actor. A run loop would have to
//! poll such a heap, which would cost a branch at each park and memory in every actor, for a
//! feature that few actors use.

mod wheel;

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, Weak, atomic::AtomicBool};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::duration::capped;
use treewarden_base::sync::MutexExt;

pub(crate) use self::wheel::Wheels;
use self::wheel::{Due, Wheel, WheelKey};
use crate::actor::Actor;
use crate::actor::cell::{Cell, Resource};
use crate::actor::context::Context;
use crate::base::dead_letter_reason::DeadLetterReason;
use crate::failure::panics::Contained;
use crate::message::envelope::{Envelope, MessageContext, Reservation, ReservationGuard};

/// The minimum delay before a timer is checked again. It is the wheel's resolution, and keeps a
/// timer that is always due from starving other tasks.
const STEP: Duration = Duration::from_millis(1);

/// What happens to further ticks of an interval while an earlier one is still in the mailbox.
///
/// The same applies if the runtime stalls for several periods. One late tick is then sent, and the
/// others count as missed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MissedTicks {
    /// They are skipped. The next one comes at a multiple of the period.
    #[default]
    Skip,
    /// They are sent later, each once the previous one has left the mailbox. For counting time.
    Burst,
    /// The timer waits: the next tick comes a period after the previous one has left the mailbox.
    Delay,
}

/// A running timer. Dropping this handle does not cancel it.
#[derive(Clone)]
pub struct Timer {
    target: Arc<dyn Cancel>,
}

impl Timer {
    /// Cancels the timer. Its message is not handled even if it is already in the mailbox; then it
    /// becomes a dead letter.
    ///
    /// Returns false if there was nothing left to cancel: it was cancelled before, its last message
    /// is being or was handled, or its incarnation is over.
    pub fn cancel(&self) -> bool {
        self.target.cancel()
    }

    /// Whether one of its messages is still to be handled.
    #[must_use]
    pub fn is_active(&self) -> bool {
        self.target.is_active()
    }
}

impl fmt::Debug for Timer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_active = self.is_active();
        f.debug_struct("Timer")
            .field("is_active", &is_active)
            .finish()
    }
}

impl<A: Actor> Context<A> {
    /// Sends a message to this actor after `delay`.
    ///
    /// ```
    /// # use std::time::Duration;
    /// use treewarden_runtime::{Actor, Context, Failure, Reply, System};
    ///
    /// struct Lamp {
    ///     is_on: bool,
    /// }
    ///
    /// enum LampMsg {
    ///     Press,
    ///     TimeIsUp,
    ///     IsOn(Reply<bool>),
    /// }
    ///
    /// impl Actor for Lamp {
    ///     type Msg = LampMsg;
    ///     type Error = Failure;
    ///
    ///     async fn handle(&mut self, msg: LampMsg, cx: &mut Context<Self>) -> Result<(), Failure> {
    ///         match msg {
    ///             LampMsg::Press => {
    ///                 self.is_on = true;
    ///                 cx.send_after(Duration::from_secs(60), LampMsg::TimeIsUp);
    ///             }
    ///             LampMsg::TimeIsUp => self.is_on = false,
    ///             LampMsg::IsOn(reply) => reply.send(self.is_on),
    ///         }
    ///         Ok(())
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let lamp = system.spawn(Lamp { is_on: false });
    /// lamp.tell(LampMsg::Press).await?;
    /// assert!(lamp.ask(LampMsg::IsOn).await?);
    ///
    /// tokio::time::sleep(Duration::from_secs(61)).await;
    /// assert!(!lamp.ask(LampMsg::IsOn).await?);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Panics
    ///
    /// All timers panic if the actor runs on a runtime without time enabled.
    #[doc(alias = "startSingleTimer", alias = "scheduleOnce")]
    pub fn send_after(&mut self, delay: Duration, message: A::Msg) -> Timer {
        self.send_at(later(delay), message)
    }

    /// Sends a message to this actor at `at`, or at once if that is past.
    pub fn send_at(&mut self, at: Instant, message: A::Msg) -> Timer {
        self.set(at, Plan::Once(Some(message)))
    }

    /// Sends a message to this actor every `period`, starting one period from now, until the timer
    /// is cancelled. `message` creates each message and must not block. If it panics, this actor
    /// fails. A period below one millisecond is treated as one millisecond.
    ///
    /// # Panics
    ///
    /// If the period is zero.
    #[doc(alias = "send_interval", alias = "startTimerAtFixedRate")]
    pub fn send_every(
        &mut self,
        period: Duration,
        missed: MissedTicks,
        message: impl FnMut() -> A::Msg + Send + 'static,
    ) -> Timer {
        assert!(!period.is_zero(), "the period of a timer must not be zero");
        let period = capped(period).max(STEP);
        let plan = Plan::Every {
            period,
            missed,
            make: Some(Box::new(message)),
            owed: 0,
        };
        self.set(later(period), plan)
    }

    /// Sends a message to this actor each time it has been idle for this long, until cancelled. The
    /// time counts from the end of the last handler; handling the timeout message counts as
    /// activity.
    pub fn idle_timeout(
        &mut self,
        after: Duration,
        message: impl FnMut() -> A::Msg + Send + 'static,
    ) -> Timer {
        self.cell.core.watch_idleness();
        let plan = Plan::Idle {
            after: capped(after),
            make: Some(Box::new(message)),
        };
        self.set(later(after), plan)
    }

    /// Sends a message to this actor unless another one arrives first, like `receive ... after` in
    /// Erlang or the timeout that a `gen_server` returns. The time counts from the end of this
    /// handler.
    pub fn receive_timeout(&mut self, after: Duration, message: A::Msg) -> Timer {
        self.cell.core.watch_idleness();
        let plan = Plan::Receive {
            after: capped(after),
            handled: self.cell.core.handled(),
            message: Some(message),
        };
        self.set(later(after), plan)
    }

    fn set(&mut self, due: Instant, plan: Plan<A::Msg>) -> Timer {
        let timer = Arc::new(ArmedTimer {
            owner: Arc::downgrade(&self.cell),
            wheel: self.system().wheels().here(),
            incarnation: self.incarnation(),
            state: Mutex::new(State {
                plan: Contained::new(plan, Arc::downgrade(&self.cell)),
                due,
                is_active: true,
                is_queued: false,
                wheel_key: None,
                resource_key: None,
            }),
            is_in_wheel: AtomicBool::new(false),
        });
        // An abandoned handler must have no effect.
        if crate::message::scope::is_given_up() {
            timer.state.locked().is_active = false;
            return Timer { target: timer };
        }
        let key = self.cell.core.own(timer.clone());
        let mut state = timer.state.locked();
        state.resource_key = Some(key);
        timer.arm(&mut state, due);
        drop(state);
        Timer { target: timer }
    }
}

enum Plan<M> {
    Once(Option<M>),
    Every {
        period: Duration,
        missed: MissedTicks,
        make: Option<Make<M>>,
        /// The number of missed ticks that must still be sent.
        owed: u64,
    },
    Idle {
        after: Duration,
        make: Option<Make<M>>,
    },
    Receive {
        after: Duration,
        /// The actor's count of handled messages when the timer was set.
        handled: u64,
        message: Option<M>,
    },
}

/// The user's function that creates a message. It may cancel its own timer, so it is taken out of
/// the plan and called without the lock.
type Make<M> = Box<dyn FnMut() -> M + Send>;

/// A timer, and the slot in the mailbox that is reserved for it.
struct ArmedTimer<M: 'static> {
    owner: Weak<Cell<M>>,
    wheel: Arc<Wheel>,
    incarnation: u64,
    state: Mutex<State<M>>,
    is_in_wheel: AtomicBool,
}

struct State<M: 'static> {
    plan: Contained<Plan<M>, Weak<Cell<M>>>,
    due: Instant,
    is_active: bool,
    /// Whether a message of this timer is queued or being created.
    is_queued: bool,
    wheel_key: Option<WheelKey>,
    /// The timer's key among the incarnation's resources.
    resource_key: Option<usize>,
}

/// The action for a timer that is due.
enum Next<M> {
    Deliver(M),
    Make(Make<M>),
    WaitUntil(Instant),
    /// Resume when the timer's message has been dequeued.
    WaitForRelease,
    End,
}

impl<M: Send + 'static> ArmedTimer<M> {
    fn arm(self: &Arc<Self>, state: &mut State<M>, due: Instant) {
        state.due = due;
        state.wheel_key = Some(self.wheel.insert(self.clone(), due));
    }

    /// Deactivates the timer. The caller must drop the result after unlocking the state.
    #[must_use]
    fn end(&self, state: &mut State<M>) -> Option<Arc<dyn Resource>> {
        state.is_active = false;
        if let Some(wheel_key) = state.wheel_key.take() {
            self.wheel.remove(self, &wheel_key);
        }
        let key = state.resource_key.take()?;
        self.owner.upgrade()?.core.disown(key, self)
    }

    /// Decides what to do with a timer that the wheel has fired.
    fn next(&self, state: &mut State<M>, cell: &Cell<M>, now: Instant) -> Next<M> {
        // The wheel cannot hold very distant times, so it fires such a timer early.
        if now < state.due {
            return Next::WaitUntil(state.due);
        }

        // A repeating timer has at most one queued message. `missed` decides about further ticks.
        let due = state.due;
        match &mut *state.plan {
            Plan::Once(message) => message.take().map_or(Next::End, Next::Deliver),
            Plan::Every {
                period,
                missed,
                make,
                owed,
            } => match (missed, state.is_queued) {
                (MissedTicks::Delay, true) => Next::WaitForRelease,
                (MissedTicks::Skip, true) => Next::WaitUntil(after(due, *period, now)),
                (MissedTicks::Burst, true) => {
                    // If the wheel is late, several ticks are due.
                    *owed += u64::from(ticks_due(due, *period, now));
                    Next::WaitUntil(after(due, *period, now))
                }
                // The function is taken out so that it runs unlocked. `Self::make` puts it back.
                (_, false) => make.take().map_or(Next::End, Next::Make),
            },
            // Handlers do not reset the two timeouts below. Each check instead computes the real
            // due time from `idle_since`, which is `None` while the actor is busy. A busy actor
            // cannot have been idle for `after` any sooner than `now + after`.
            Plan::Idle { after, make } => match cell.core.idle_since() {
                _ if state.is_queued => Next::WaitUntil(now + *after),
                Some(since) if now >= since + *after => make.take().map_or(Next::End, Next::Make),
                Some(since) => Next::WaitUntil(since + *after),
                None => Next::WaitUntil(now + *after),
            },
            Plan::Receive {
                after,
                handled,
                message,
            } => match cell.core.idle_since() {
                // The actor has received a message in time, so the timeout no longer applies.
                _ if cell.core.handled() != *handled => Next::End,
                Some(since) if now >= since + *after => {
                    message.take().map_or(Next::End, Next::Deliver)
                }
                Some(since) => Next::WaitUntil(since + *after),
                None => Next::WaitUntil(now + *after),
            },
        }
    }

    /// Returns the next due time after a message has been sent, if the timer repeats.
    fn again(state: &State<M>, now: Instant) -> Option<Instant> {
        match &*state.plan {
            Plan::Once(_) | Plan::Receive { .. } => None,
            Plan::Every { period, missed, .. } => match missed {
                MissedTicks::Skip => Some(after(state.due, *period, now)),
                MissedTicks::Burst => Some(state.due + *period),
                MissedTicks::Delay => None,
            },
            Plan::Idle { after, .. } => Some(now + (*after).max(STEP)),
        }
    }

    /// Creates a message and queues it. The caller has already set `is_queued`.
    fn make(self: &Arc<Self>, cell: &Cell<M>, mut make: Make<M>) {
        let made = catch_unwind(AssertUnwindSafe(&mut make));
        let mut state = self.state.locked();
        match &mut *state.plan {
            Plan::Every { make: slot, .. } | Plan::Idle { make: slot, .. } => *slot = Some(make),
            Plan::Once(_) | Plan::Receive { .. } => {}
        }
        let is_active = state.is_active;
        drop(state);
        let is_delivered = match made {
            Ok(message) if is_active => self.deliver(cell, message),
            Ok(message) => {
                drop(Contained::new(message, self.owner.clone()));
                false
            }
            Err(payload) => {
                let panic = crate::failure::panics::describe(payload);
                cell.fail_by_panic(self.incarnation, "the function of a timer", &panic);
                false
            }
        };
        if !is_delivered {
            self.cancel();
        }
    }

    /// Queues a message. Returns `false` if the mailbox is closed.
    fn deliver(self: &Arc<Self>, cell: &Cell<M>, message: M) -> bool {
        let mut context = MessageContext::new();
        context.reservation = Some(ReservationGuard(self.clone()));
        match cell.queue.force_push(Envelope::with(message, context)) {
            Ok(()) => true,
            Err(envelope) => {
                cell.discard(envelope, DeadLetterReason::Stopped);
                false
            }
        }
    }
}

/// Returns the instant `delay` from now.
fn later(delay: Duration) -> Instant {
    Instant::now() + capped(delay)
}

/// Returns the number of ticks from `due` to `now`, including both ends.
fn ticks_due(due: Instant, period: Duration, now: Instant) -> u32 {
    let missed = now.saturating_duration_since(due).as_nanos() / period.as_nanos();
    u32::try_from(missed + 1).unwrap_or(u32::MAX)
}

/// The first multiple of the period, counted from `due`, that is later than `now`.
fn after(due: Instant, period: Duration, now: Instant) -> Instant {
    due + period * ticks_due(due, period, now)
}

impl<M: Send + 'static> Due for ArmedTimer<M> {
    fn is_in(&self) -> &AtomicBool {
        &self.is_in_wheel
    }

    fn fire(self: Arc<Self>, now: Instant) {
        let Some(cell) = self.owner.upgrade() else {
            return;
        };
        let mut state = self.state.locked();
        // The timer may have been cancelled after the wheel took it out.
        if !state.is_active {
            return;
        }
        // The wheel has already removed the entry.
        state.wheel_key = None;

        // A timer belongs to the incarnation that set it.
        if cell.core.incarnation() != self.incarnation {
            // The binding keeps the resource until the lock is released.
            let _resource = self.end(&mut state);
            return drop(state);
        }

        // The lock is released before a delivery, which runs the user's code and may release this
        // timer.
        match self.next(&mut state, &cell, now) {
            Next::Deliver(message) => {
                state.is_queued = true;
                // A timer that does not repeat stays active until its message is dequeued.
                if let Some(due) = Self::again(&state, now) {
                    self.arm(&mut state, due);
                }
                drop(state);
                if !self.deliver(&cell, message) {
                    self.cancel();
                }
            }
            Next::Make(make) => {
                // This is set before the lock is released, so it also covers the time in which the
                // message is being created.
                state.is_queued = true;
                if let Some(due) = Self::again(&state, now) {
                    self.arm(&mut state, due);
                }
                drop(state);
                self.make(&cell, make);
            }
            Next::WaitUntil(due) => {
                self.arm(&mut state, due.max(now + STEP));
                // Only the check is postponed. An interval counts its further ticks from `due`.
                state.due = due;
            }
            // `release` arms the timer again when its message leaves the mailbox.
            Next::WaitForRelease => {}
            Next::End => {
                let resource = self.end(&mut state);
                drop(state);
                drop(resource);
            }
        }
    }
}

impl<M: Send + 'static> Reservation for ArmedTimer<M> {
    fn incarnation(&self) -> u64 {
        self.incarnation
    }

    fn is_void(&self) -> bool {
        !self.state.locked().is_active
    }

    /// Runs when the message has left the mailbox. Ends a timer that does not repeat, starts the
    /// next period for `MissedTicks::Delay`, or sends a missed tick for `MissedTicks::Burst`.
    fn release(self: Arc<Self>) {
        let mut state = self.state.locked();
        state.is_queued = false;
        if !state.is_active {
            return;
        }

        let now = Instant::now();
        let make = match &mut *state.plan {
            Plan::Once(_) | Plan::Receive { .. } => {
                let resource = self.end(&mut state);
                drop(state);
                return drop(resource);
            }
            Plan::Every {
                period,
                missed: MissedTicks::Delay,
                ..
            } => {
                let due = now + *period;
                return self.arm(&mut state, due);
            }
            // `fire` has already armed these for their next tick.
            Plan::Every { owed: 0, .. } | Plan::Idle { .. } => return,
            Plan::Every { make, owed, .. } => {
                *owed -= 1;
                make.take()
            }
        };

        // Only a burst gets here. It delivers its next missed tick at once.
        state.is_queued = true;
        drop(state);
        if let (Some(make), Some(cell)) = (make, self.owner.upgrade()) {
            self.make(&cell, make);
        }
    }
}

/// An [`ArmedTimer`] with its message type erased.
trait Cancel: Send + Sync {
    fn cancel(&self) -> bool;
    fn is_active(&self) -> bool;
}

impl<M: Send + 'static> Cancel for ArmedTimer<M> {
    fn cancel(&self) -> bool {
        let mut state = self.state.locked();
        let was_active = state.is_active;
        let resource = self.end(&mut state);
        drop(state);
        drop(resource);
        was_active
    }

    fn is_active(&self) -> bool {
        self.state.locked().is_active
    }
}

impl<M: Send + 'static> Resource for ArmedTimer<M> {
    fn is_timer(&self) -> bool {
        true
    }

    fn end(&self) {
        let mut state = self.state.locked();
        // The timer has already been removed from the incarnation's resources.
        state.resource_key = None;
        state.is_active = false;
        if let Some(wheel_key) = state.wheel_key.take() {
            self.wheel.remove(self, &wheel_key);
        }
    }
}
