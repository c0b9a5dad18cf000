//! What each kind of timer does when it is due, and when its message leaves the mailbox.

use std::time::Duration;

use tokio::time::Instant;

use super::{MissedTicks, STEP};
use crate::actor::cell::Core;

/// The kind of a timer, and its message.
pub(super) enum Plan<M> {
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
        /// The actor's count of handled messages when the last message was sent.
        handled: u64,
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
pub(super) type Make<M> = Box<dyn FnMut() -> M + Send>;

/// The state of an active timer.
pub(super) struct Pending<M> {
    plan: Plan<M>,
    due: Instant,
    /// Whether a message of this timer is queued or being created.
    is_queued: bool,
}

/// The action for a timer.
pub(super) enum Next<M> {
    /// Queue a message. A repeating timer is checked again at `again`.
    Send {
        source: Source<M>,
        again: Option<Instant>,
    },
    CheckAt(Instant),
    /// Do nothing. The timer has a check already, or resumes when its message has been dequeued.
    Wait,
    End,
}

/// A message, or the function that creates it.
pub(super) enum Source<M> {
    Message(M),
    Function(Make<M>),
}

impl<M> Pending<M> {
    pub(super) fn new(plan: Plan<M>, due: Instant) -> Self {
        Self {
            plan,
            due,
            is_queued: false,
        }
    }

    pub(super) fn repeats(&self) -> bool {
        matches!(self.plan, Plan::Every { .. } | Plan::Idle { .. })
    }

    /// Returns whether this is a receive timeout, and its owner has received a message since.
    pub(super) fn is_overtaken(&self, handled_now: u64) -> bool {
        matches!(self.plan, Plan::Receive { handled, .. } if handled_now != handled)
    }

    /// Returns whether this is a timeout whose queued message comes after another one. That message
    /// was queued, but not yet handled, when the timeout was sent.
    pub(super) fn is_message_void(&self, handled_now: u64) -> bool {
        match self.plan {
            Plan::Idle { handled, .. } | Plan::Receive { handled, .. } => handled_now != handled,
            Plan::Once(_) | Plan::Every { .. } => false,
        }
    }

    /// Decides what to do at a check of the timer. `actor` is its owner.
    pub(super) fn on_check(&mut self, actor: &Core, now: Instant) -> Next<M> {
        let handled_now = actor.handled();
        if self.is_overtaken(handled_now) {
            return Next::End;
        }

        // A repeating timer has at most one queued message. `missed` decides about further ticks.
        let due = self.due;
        match &mut self.plan {
            Plan::Once(_) => self.send(None),
            Plan::Every {
                period,
                missed,
                owed,
                ..
            } => {
                let next_tick = due + *period;
                let ticks = ticks_due(due, *period, now);
                let after_now = due + *period * ticks;
                match (*missed, self.is_queued) {
                    (MissedTicks::Skip, false) => self.send(Some(after_now)),
                    (MissedTicks::Burst, false) => self.send(Some(next_tick)),
                    (MissedTicks::Delay, false) => self.send(None),
                    (MissedTicks::Skip, true) => self.wait_until(after_now, now),
                    (MissedTicks::Burst, true) => {
                        // If the check is late, several ticks are due.
                        *owed += u64::from(ticks);
                        self.wait_until(after_now, now)
                    }
                    (MissedTicks::Delay, true) => Next::Wait,
                }
            }

            // Handlers do not reset the two timeouts below. Each check instead computes the real
            // due time from `idle_since`, which is `None` while the actor is busy. A busy actor
            // cannot have been idle for `after` any sooner than `now + after`.
            &mut Plan::Idle {
                after,
                ref mut handled,
                ..
            } => match actor.idle_since() {
                _ if self.is_queued => self.wait_until(now + after, now),
                Some(since) if now >= since + after => {
                    *handled = handled_now;
                    self.send(Some(now + after.max(STEP)))
                }
                since => self.wait_until(since.unwrap_or(now) + after, now),
            },
            &mut Plan::Receive { after, .. } => match actor.idle_since() {
                Some(since) if now >= since + after => self.send(None),
                since => self.wait_until(since.unwrap_or(now) + after, now),
            },
        }
    }

    /// Decides what to do when the timer's message has left the mailbox.
    pub(super) fn on_release(&mut self, now: impl FnOnce() -> Instant) -> Next<M> {
        self.is_queued = false;
        match &mut self.plan {
            Plan::Once(_) | Plan::Receive { .. } => Next::End,
            Plan::Every {
                period,
                missed: MissedTicks::Delay,
                ..
            } => {
                self.due = now() + *period;
                Next::CheckAt(self.due)
            }
            Plan::Every { owed: 0, .. } | Plan::Idle { .. } => Next::Wait,
            // Only a burst owes ticks. It sends the next one at once, and already has a check.
            Plan::Every { owed, .. } => {
                *owed -= 1;
                self.send(None)
            }
        }
    }

    /// Puts back the function of a [`Source::Function`] after its call.
    pub(super) fn put_back(&mut self, function: Make<M>) {
        if let Plan::Every { make, .. } | Plan::Idle { make, .. } = &mut self.plan {
            *make = Some(function);
        }
    }

    fn send(&mut self, again: Option<Instant>) -> Next<M> {
        let source = match &mut self.plan {
            Plan::Once(message) | Plan::Receive { message, .. } => {
                message.take().map(Source::Message)
            }
            Plan::Every { make, .. } | Plan::Idle { make, .. } => make.take().map(Source::Function),
        };
        self.is_queued = true;
        self.due = again.unwrap_or(self.due);
        source.map_or(Next::End, |source| Next::Send { source, again })
    }

    fn wait_until(&mut self, due: Instant, now: Instant) -> Next<M> {
        // Only the check is postponed. An interval counts its further ticks from `due`.
        self.due = due;
        Next::CheckAt(due.max(now + STEP))
    }
}

/// Returns the number of ticks from `due` to `now`, including both ends.
fn ticks_due(due: Instant, period: Duration, now: Instant) -> u32 {
    let missed = now.saturating_duration_since(due).as_nanos() / period.as_nanos();
    u32::try_from(missed + 1).unwrap_or(u32::MAX)
}
