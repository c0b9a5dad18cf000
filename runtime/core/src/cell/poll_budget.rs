//! How long one poll of a run loop goes on: up to [`POLL_MESSAGES_MAX`] messages or [`POLL_TIME_MAX_US`] microseconds, whichever ends first.

use std::{
    future::Future,
    hint::cold_path,
    num::NonZeroU32,
    pin::Pin,
    sync::OnceLock,
    task::{Context as TaskContext, Poll},
    time::Instant,
};

/// How many messages one poll handles at most.
pub(super) const POLL_MESSAGES_MAX: u8 = 128;
/// How many messages lie between two looks at the clock, for an actor that is known to be fast.
const POLL_MESSAGES_PER_LOOK: u8 = 32;
/// How long one poll goes on, at the granularity of the looks.
pub(super) const POLL_TIME_MAX_US: u32 = 1000;
/// After how many polls an actor tries whether there are more messages, if it is new or had several of late. After each try in vain it takes four times as
/// many, as far as the type goes: a try calls a sleeping worker, which may take the conversation to a core with cold caches.
const POLLS_TO_TRY_SOON: u16 = 16;
/// How often in a row others go first before the actor sleeps all the same.
const YIELDS_MAX: u8 = 16;

/// What one poll may still do.
///
/// How often it looks at the clock depends on what it has seen: after each message when the actor is new or was slow, and
/// half as often after each look that found it fast, so that a fast actor pays for one look in
/// [`POLL_MESSAGES_PER_LOOK`] messages, and one that holds its worker for long gives way after each message.
pub(super) struct PollBudget {
    messages: u8,
    messages_max: u8,
    /// A power of two.
    messages_per_look: u8,
    /// How many polls with a single message are left until it [tries](PollBudget::expects_more) whether there are more.
    polls_to_try: u16,
    /// How many it were after the last try.
    polls_between_tries: u16,
    /// How often in a row others may still go first.
    yields_left: u8,
    /// When its first message was begun, or the clock was looked at first; see [`micros_now`].
    began_us: Option<NonZeroU32>,
}

impl PollBudget {
    /// The first of an incarnation.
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

    /// The next, after this one was spent: there is more to do than one poll can, and sleeping costs little beside it.
    #[inline]
    pub(super) fn next_of_many(self) -> Self {
        Self {
            yields_left: 0,
            ..self.next()
        }
    }

    /// The next, at the beginning of a poll.
    #[inline]
    pub(super) fn next(self) -> Self {
        Self {
            messages: 0,
            began_us: None,
            ..self
        }
    }

    /// A message is about to be handled. Whoever is looked at after each is looked at before the first as well.
    #[inline]
    pub(super) fn begin_message(&mut self) {
        if self.messages_per_look == 1 && self.messages == 0 {
            cold_path();
            self.began_us.get_or_insert_with(micros_now);
        }
    }

    /// Counts a message.
    #[inline]
    pub(super) fn is_spent(&mut self) -> bool {
        self.messages += 1;
        self.messages & (self.messages_per_look - 1) == 0 && self.is_spent_by_the_clock()
    }

    /// Whether it was spent by few messages that took long.
    #[inline]
    pub(super) fn was_slow(&self) -> bool {
        self.messages_per_look == 1
    }

    /// The queue is empty: whether others of this worker are likely to send if they get their turn before the actor sleeps.
    ///
    /// Where the scheduler runs a woken task next, as tokio's workers do, each of many askers would wake the actor for its own
    /// question alone. So whoever had several messages in this poll lets others go first, and everybody else tries that now
    /// and then. Not for ever, nor for a stream of messages that fills whole polls: sleeping has the advantage that whoever
    /// wakes the actor takes it to its own worker, and two workers that chase each other through a mailbox are slower than
    /// one.
    #[inline]
    pub(super) fn expects_more(&mut self) -> bool {
        if self.messages > 1 {
            self.polls_to_try = POLLS_TO_TRY_SOON;
            self.polls_between_tries = POLLS_TO_TRY_SOON;
            let expects = self.yields_left > 0;
            self.yields_left = match expects {
                true => self.yields_left - 1,
                false => YIELDS_MAX,
            };
            return expects;
        }
        self.yields_left = YIELDS_MAX;
        self.polls_to_try -= 1;
        let tries = self.polls_to_try == 0;
        if tries {
            cold_path();
            self.polls_between_tries = self.polls_between_tries.saturating_mul(4);
            self.polls_to_try = self.polls_between_tries;
        }
        tries
    }

    /// A message has been handled, and is not counted yet: whether it is the only one of this poll, as it has been for long. Then the actor may
    /// sleep without asking anything else here.
    #[inline]
    pub(super) fn expects_no_more(&mut self) -> bool {
        let expects =
            self.messages == 0 && self.polls_to_try > POLLS_TO_TRY_SOON && !self.was_slow();
        if expects {
            self.polls_to_try -= 1;
        }
        expects
    }

    #[cold]
    fn is_spent_by_the_clock(&mut self) -> bool {
        let now_us = micros_now();
        let began_us = *self.began_us.get_or_insert(now_us);
        let is_slow = micros_between(began_us, now_us) >= POLL_TIME_MAX_US;
        self.messages_per_look = match is_slow {
            true => 1,
            false => (2 * self.messages_per_look)
                .min(POLL_MESSAGES_PER_LOOK)
                .min(self.messages_max),
        };
        is_slow || self.messages >= self.messages_max
    }
}

/// Microseconds on a clock that wraps every 71 minutes. Real time on purpose: this is about the worker thread, not about
/// what the application calls time.
pub(super) fn micros_now() -> NonZeroU32 {
    static EPOCH: OnceLock<Instant> = OnceLock::new();
    // A simulated poll takes no time.
    if treewarden_base::env::is_simulated() {
        return NonZeroU32::MIN;
    }
    let micros = EPOCH.get_or_init(Instant::now).elapsed().as_micros() as u32;
    // One microsecond in 71 minutes is counted as the one after it.
    NonZeroU32::new(micros).unwrap_or(NonZeroU32::MIN)
}

pub(super) fn micros_between(earlier: NonZeroU32, later: NonZeroU32) -> u32 {
    later.get().wrapping_sub(earlier.get())
}

/// Lets the others of this worker have their turn. Unlike tokio's `yield_now`, it does not wait for the worker to look at its sockets as well.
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

    /// After how many polls with a single message it lets others go first.
    fn polls_to_try(budget: &mut PollBudget) -> usize {
        1 + (0..).take_while(|_| !poll_with(budget, 1)).count()
    }

    #[test]
    fn who_had_several_messages_lets_others_go_first_and_then_sleeps() {
        let mut budget = PollBudget::first(POLL_MESSAGES_MAX);
        for _ in 0..300 {
            assert!(poll_with(&mut budget, 2));
            assert!(!poll_with(&mut budget, 0), "nobody had anything for it");
        }
    }

    #[test]
    fn nobody_lets_others_go_first_for_ever() {
        let mut budget = PollBudget::first(POLL_MESSAGES_MAX);
        for _ in 0..10 {
            for _ in 0..YIELDS_MAX {
                assert!(poll_with(&mut budget, 64));
            }
            assert!(!poll_with(&mut budget, 64));
        }
    }

    #[test]
    fn who_had_more_messages_than_a_poll_handles_sleeps_at_once() {
        let budget = PollBudget::first(POLL_MESSAGES_MAX);
        let mut budget = budget.next_of_many();
        assert!(!poll_with(&mut budget, 64));
        assert!(poll_with(&mut budget, 64));
    }

    #[test]
    fn only_a_fast_actor_that_has_long_had_one_message_at_a_time_sleeps_without_looking() {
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
    fn who_has_one_message_at_a_time_tries_it_now_and_then() {
        let mut budget = PollBudget::first(POLL_MESSAGES_MAX);
        for polls in [16, 64, 256, 1024, 4096, 16_384, 65_535, 65_535] {
            assert_eq!(polls_to_try(&mut budget), polls, "it was in vain");
        }
        assert!(poll_with(&mut budget, 64));
        assert_eq!(polls_to_try(&mut budget), 16, "there were more");
        assert_eq!(polls_to_try(&mut budget), 64);
    }
}
