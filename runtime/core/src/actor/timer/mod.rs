//! Actor timers, which send a message to their own actor at a later time.
//!
//! A timer belongs to the incarnation that created it. It is cancelled when that incarnation ends,
//! and the next incarnation does not handle its queued message. Each timer has one reserved slot
//! beyond the mailbox's capacity. Its message therefore never waits and is never refused, and
//! memory stays bounded. In a FIFO mailbox, a queued timer message still counts toward the length
//! that senders compare with the capacity. If such messages alone fill the mailbox, the waiting
//! senders enter one at a time.
//!
//! Timers use tokio's clock, rounded up to the millisecond, so they follow a paused clock. The
//! timers of an actor fire in the order of their due times, and then in the order in which they were
//! set.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the public API |
//! | `plan` | what each kind of timer does when it is due |
//! | `set` | the timers of one incarnation, and the delivery of their messages |
//! | `schedule` | the data structure that orders them |
//! | `alarms` | the queues that tell each actor when to check its timers |
//!
//! The run loop does not poll the timers. That would cost a branch at each park of every actor, and
//! no timer could fire while a handler blocks.

mod alarms;
mod plan;
mod schedule;
mod set;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::duration::capped;

pub(crate) use self::alarms::Alarms;
use self::plan::Plan;
use self::schedule::Key;
pub(crate) use self::set::Timers;
use self::set::{Cancel, TimerSet};
use crate::actor::Actor;
use crate::actor::context::Context;
use crate::failure::panics::Contained;
use crate::message::scope;

/// The minimum delay before a timer is checked again. It is the resolution of tokio's timers, and
/// keeps a timer that is always due from starving other tasks.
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
    /// `None` if the timer never started, because its incarnation was over.
    started: Option<(Arc<dyn Cancel>, Key)>,
}

impl Timer {
    /// Cancels the timer. Its message is not handled even if it is already in the mailbox; then it
    /// becomes a dead letter.
    ///
    /// Returns false if there was nothing left to cancel: it was cancelled before, its last message
    /// is being or was handled, or its incarnation is over.
    pub fn cancel(&self) -> bool {
        let started = self.started.as_ref();
        started.is_some_and(|(set, key)| set.cancel(*key))
    }

    /// Whether one of its messages is still to be handled.
    #[must_use]
    pub fn is_active(&self) -> bool {
        let started = self.started.as_ref();
        started.is_some_and(|(set, key)| set.is_active(*key))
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
    /// A queued tick can occupy mailbox capacity. If ticks may come faster than the actor handles
    /// them, give it a capacity above its number of timers. A sender that does not wait, such as
    /// `try_tell`, could otherwise always find the mailbox full.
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
            handled: 0,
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
        // An abandoned handler must have no effect.
        if scope::is_given_up() {
            drop(Contained::new(plan, Arc::downgrade(&self.cell)));
            return Timer { started: None };
        }
        let set = TimerSet::of(&self.cell);
        let key = set.start(plan, due);
        Timer {
            started: key.map(|key| (set as Arc<dyn Cancel>, key)),
        }
    }
}

/// Returns the instant `delay` from now.
fn later(delay: Duration) -> Instant {
    Instant::now() + capped(delay)
}
