//! Limits one poll of a run loop to [`POLL_MESSAGES_MAX`] messages or [`POLL_TIME_MAX_US`]
//! microseconds, whichever comes first.

use std::{
    future::Future,
    num::NonZeroU32,
    pin::Pin,
    sync::OnceLock,
    task::{Context as TaskContext, Poll},
    time::Instant,
};

/// How many messages one poll handles at most.
pub(super) const POLL_MESSAGES_MAX: u8 = 128;
/// The number of messages between two clock checks, for an actor that is known to be fast.
const POLL_MESSAGES_PER_LOOK: u8 = 32;
/// The maximum duration of one poll. It is enforced only at clock checks.
pub(super) const POLL_TIME_MAX_US: u32 = 1000;
/// The number of polls after which an actor probes for more messages by yielding, if it is new or
/// recently had several. Each unsuccessful probe quadruples the interval, up to `u16::MAX`. A probe
/// wakes a sleeping worker, which may move the tasks to a core with cold caches.
const POLLS_TO_TRY_SOON: u16 = 16;
/// The maximum number of consecutive yields before the actor parks anyway.
const YIELDS_MAX: u8 = 16;

/// The remaining budget of one poll.
///
/// The interval between clock checks adapts. A new or slow actor checks after each message, and
/// each check that finds it fast doubles the interval. A fast actor therefore pays for one check
/// per [`POLL_MESSAGES_PER_LOOK`] messages, while a slow one yields after each message.
pub(super) struct PollBudget {
    messages: u8,
    messages_max: u8,
    /// A power of two.
    messages_per_look: u8,
    /// The number of single-message polls until the next [probe](PollBudget::expects_more).
    polls_to_try: u16,
    /// The value of `polls_to_try` after the last probe.
    polls_between_tries: u16,
    /// The number of consecutive yields that remain.
    yields_left: u8,
    /// The time of this poll's first message or first clock check; see [`micros_now`].
    began_us: Option<NonZeroU32>,
}

impl PollBudget {
    /// Creates the budget for the first poll of an incarnation.
    pub(super) fn first(messages_max: u8) -> Self {
        Self {
            messages: 0,
            messages_max,
            messages_per_look: 1,
            polls_to_try: POLLS_TO_TRY_SOON,
            polls_between_tries: POLLS_TO_TRY_SOON,
            yields_left: YIELDS_MAX,
            began_us: None,
        }
    }

    /// Returns the next budget after this one was spent. With more work than fits into one poll,
    /// parking is comparatively cheap, so the actor does not yield for more messages.
    #[inline]
    pub(super) fn next_of_many(self) -> Self {
        Self {
            yields_left: 0,
            ..self.next()
        }
    }

    /// Returns the budget for the next poll.
    #[inline]
    pub(super) fn next(self) -> Self {
        Self {
            messages: 0,
            began_us: None,
            ..self
        }
    }

    /// Called before each message. If the clock is checked after every message, this also reads it
    /// before the first.
    #[inline]
    pub(super) fn begin_message(&mut self) {
        if self.messages_per_look == 1 && self.messages == 0 {
            std::hint::cold_path();
            self.began_us.get_or_insert_with(micros_now);
        }
    }

    /// Counts a message, and returns whether the budget is spent.
    #[inline]
    pub(super) fn spend(&mut self) -> bool {
        self.messages += 1;
        self.messages & (self.messages_per_look - 1) == 0 && self.check_clock()
    }

    /// Returns whether the last clock check found the actor slow.
    #[inline]
    pub(super) fn was_slow(&self) -> bool {
        self.messages_per_look == 1
    }

    /// Returns whether the actor should yield instead of parking when its queue is empty, because
    /// other tasks of this worker are likely to send more messages.
    ///
    /// Tokio's workers run a woken task next, so each of many askers would wake the actor for a
    /// single request. An actor that had several messages in this poll therefore yields first, and
    /// every other actor occasionally probes by yielding. The number of yields is limited, and a
    /// stream of messages that fills whole polls gets none. Parking lets the sender's wake-up move
    /// the actor to the sender's worker, and one worker is faster than two that contend for a
    /// mailbox.
    #[inline]
    pub(super) fn expects_more(&mut self) -> bool {
        if self.messages > 1 {
            self.polls_to_try = POLLS_TO_TRY_SOON;
            self.polls_between_tries = POLLS_TO_TRY_SOON;
            let expects = self.yields_left > 0;
            self.yields_left = if expects {
                self.yields_left - 1
            } else {
                YIELDS_MAX
            };
            return expects;
        }
        self.yields_left = YIELDS_MAX;
        self.polls_to_try -= 1;
        let tries = self.polls_to_try == 0;
        if tries {
            std::hint::cold_path();
            self.polls_between_tries = self.polls_between_tries.saturating_mul(4);
            self.polls_to_try = self.polls_between_tries;
        }
        tries
    }

    /// Called after a message was handled and before it is counted. Returns whether it is the only
    /// message of this poll and that has long been the pattern. If so, the actor may park without
    /// further budget checks.
    #[inline]
    pub(super) fn expects_no_more(&mut self) -> bool {
        let expects =
            self.messages == 0 && self.polls_to_try > POLLS_TO_TRY_SOON && !self.was_slow();
        if expects {
            self.polls_to_try -= 1;
        }
        expects
    }

    /// Reads the clock, adapts the interval between checks, and returns whether the budget is
    /// spent.
    #[cold]
    fn check_clock(&mut self) -> bool {
        let now_us = micros_now();
        let began_us = *self.began_us.get_or_insert(now_us);
        let is_slow = micros_between(began_us, now_us) >= POLL_TIME_MAX_US;
        self.messages_per_look = if is_slow {
            1
        } else {
            (2 * self.messages_per_look)
                .min(POLL_MESSAGES_PER_LOOK)
                .min(self.messages_max)
        };
        is_slow || self.messages >= self.messages_max
    }
}

/// Returns microseconds on a clock that wraps every 71 minutes. It deliberately uses real time,
/// because it measures the use of the worker thread and not application time.
pub(super) fn micros_now() -> NonZeroU32 {
    static EPOCH: OnceLock<Instant> = OnceLock::new();
    // A simulated poll takes no time.
    if treewarden_base::env::is_simulated() {
        return NonZeroU32::MIN;
    }
    let micros = EPOCH.get_or_init(Instant::now).elapsed().as_micros() as u32;
    // Zero, which occurs once in 71 minutes, is counted as 1.
    NonZeroU32::new(micros).unwrap_or(NonZeroU32::MIN)
}

pub(super) fn micros_between(earlier: NonZeroU32, later: NonZeroU32) -> u32 {
    later.get().wrapping_sub(earlier.get())
}

/// Yields to the other tasks of this worker. Unlike tokio's `yield_now`, it does not also wait for
/// the worker to poll for I/O.
#[derive(Debug, Default)]
pub struct YieldNow {
    yielded: bool,
}

impl Future for YieldNow {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<()> {
        if self.yielded {
            return Poll::Ready(());
        }
        self.yielded = true;
        cx.waker().wake_by_ref();
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn poll_with(budget: &mut PollBudget, messages: u8) -> bool {
        budget.messages = messages;
        budget.expects_more()
    }

    /// Returns the number of single-message polls until the actor yields.
    fn polls_to_try(budget: &mut PollBudget) -> usize {
        1 + (0..).take_while(|_| !poll_with(budget, 1)).count()
    }

    #[test]
    fn actor_yields_before_parking_after_several_messages() {
        let mut budget = PollBudget::first(POLL_MESSAGES_MAX);
        for _ in 0..300 {
            assert!(poll_with(&mut budget, 2));
            assert!(!poll_with(&mut budget, 0), "nobody had anything for it");
        }
    }

    #[test]
    fn consecutive_yields_are_limited() {
        let mut budget = PollBudget::first(POLL_MESSAGES_MAX);
        for _ in 0..10 {
            for _ in 0..YIELDS_MAX {
                assert!(poll_with(&mut budget, 64));
            }
            assert!(!poll_with(&mut budget, 64));
        }
    }

    #[test]
    fn actor_parks_without_yielding_after_a_full_poll() {
        let budget = PollBudget::first(POLL_MESSAGES_MAX);
        let mut budget = budget.next_of_many();
        assert!(!poll_with(&mut budget, 64));
        assert!(poll_with(&mut budget, 64));
    }

    #[test]
    fn only_fast_single_message_actor_parks_without_checks() {
        let mut budget = PollBudget::first(POLL_MESSAGES_MAX);
        budget.messages_per_look = 2;
        assert!(!budget.expects_no_more(), "it is new");
        polls_to_try(&mut budget);
        budget.messages_per_look = 1;
        budget = budget.next();
        assert!(!budget.expects_no_more(), "its clock is to be looked at");
        budget.messages_per_look = 2;
        let unlooked = (0..).take_while(|_| budget.expects_no_more()).count();
        assert_eq!(unlooked + polls_to_try(&mut budget), 64, "it still tries");
        assert!(!budget.expects_no_more(), "this is its second message");
        assert!(poll_with(&mut budget, 2));
        assert!(!budget.next().expects_no_more(), "it has had several");
    }

    #[test]
    fn single_message_actor_probes_with_exponential_backoff() {
        let mut budget = PollBudget::first(POLL_MESSAGES_MAX);
        for polls in [16, 64, 256, 1024, 4096, 16_384, 65_535, 65_535] {
            assert_eq!(polls_to_try(&mut budget), polls, "it was in vain");
        }
        assert!(poll_with(&mut budget, 64));
        assert_eq!(polls_to_try(&mut budget), 16, "there were more");
        assert_eq!(polls_to_try(&mut budget), 64);
    }
}
