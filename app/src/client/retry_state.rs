//! [`RetryState`]: the sans-I/O state machine that decides whether and when a call is repeated.
//!
//! Its driver is in `retrying.rs`, and owns the attempts, the clock and the retry budget.

use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::attempts::{Attempts, Effect};
use treewarden_base::backoff::grown;
use treewarden_runtime::AskError;

use crate::base::CallError;

/// The first pause between the attempts of a call.
const BACKOFF_FIRST: Duration = Duration::from_millis(20);
/// The longest pause between the attempts of a call.
const BACKOFF_MAX: Duration = Duration::from_secs(1);
/// A call is repeated if it has no response after this share of its timeout.
const ATTEMPTS: u32 = 4;
/// A crash may be that of another command or of the store, so it is retried this often.
const CRASHES_MAX: u32 = 2;
/// After a refusal by the entity, the attempts that have joined get this long to confirm it.
const CONFIRM_WITHIN: Duration = Duration::from_secs(1);

/// What keeps a repeated call from taking effect twice.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Safeguard {
    /// An idempotency key. All attempts get the same reply, so a silent attempt is kept beside the
    /// next one.
    Key,
    /// A call ID. An attempt that changes nothing is not recorded, so only the latest one counts.
    Id,
    /// The call is repeated only while it has certainly not started.
    None,
}

/// The state of a call that has no reply yet.
///
/// In its methods, `has_pending` is whether the driver still waits for an attempt.
pub(super) struct RetryState {
    safeguard: Safeguard,
    deadline: Instant,
    /// How long an attempt may be without a response before the next one is due.
    silence: Duration,
    /// When the next attempt is due or, after a refusal, when the call ends.
    next_at: Instant,
    pauses: u32,
    crashes: u32,
    attempts: Attempts,
    is_refused: bool,
    /// Whether a failure has ruled out further attempts, until a failover starts one.
    has_given_up: bool,
    error: CallError,
}

impl RetryState {
    /// Creates the state of a call whose first attempt starts at `now`.
    pub(super) fn new(safeguard: Safeguard, now: Instant, deadline: Instant) -> Self {
        let attempts = if safeguard == Safeguard::Key {
            ATTEMPTS
        } else {
            1
        };
        let silence = ((deadline - now) / attempts).max(BACKOFF_FIRST);
        Self {
            safeguard,
            deadline,
            silence,
            next_at: now + silence,
            pauses: 0,
            crashes: 0,
            attempts: Attempts::NONE,
            is_refused: false,
            has_given_up: false,
            error: CallError::Ask(AskError::Timeout),
        }
    }

    /// Returns whether pending attempts continue beside a new one. Otherwise they are dropped.
    pub(super) fn keeps_attempts(&self) -> bool {
        self.safeguard == Safeguard::Key
    }

    /// Returns whether an attempt that has failed or was dropped may take effect.
    pub(super) fn is_in_doubt(&self) -> bool {
        self.attempts.may_have_run()
    }

    /// Returns whether the entity has refused the call. The timer then ends the call.
    pub(super) fn is_refused(&self) -> bool {
        self.is_refused
    }

    /// Returns when the timer fires.
    pub(super) fn next_at(&self) -> Instant {
        self.next_at
    }

    /// Returns whether the timer is needed. At the deadline, the attempts end without it.
    pub(super) fn has_timer(&self) -> bool {
        self.next_at < self.deadline
    }

    /// Returns whether no reply can arrive any more.
    pub(super) fn has_failed(&self, has_pending: bool) -> bool {
        !has_pending && (self.is_refused || !self.has_timer())
    }

    /// Returns whether a failover would start another attempt.
    pub(super) fn repeats_on_failover(&self, has_pending: bool) -> bool {
        !self.is_refused && (self.safeguard != Safeguard::None || !has_pending)
    }

    /// Records a failover. The previous owner may have handled the attempts that are now dropped.
    pub(super) fn on_failover(&mut self, has_pending: bool) {
        if has_pending && !self.keeps_attempts() {
            self.attempts.fail(Effect::Possible);
        }
    }

    /// Records the start of a further attempt.
    pub(super) fn on_attempt(&mut self, now: Instant) {
        self.has_given_up = false;
        self.next_at = now + self.silence;
    }

    /// Postpones the next attempt, with exponential backoff.
    pub(super) fn back_off(&mut self, now: Instant) {
        self.pauses += 1;
        self.next_at = now + grown(BACKOFF_FIRST, BACKOFF_MAX, 2.0, self.pauses);
    }

    /// Records a refusal by the entity. No further attempt starts.
    pub(super) fn on_refusal(&mut self, refusal: CallError, now: Instant) {
        self.error = refusal;
        self.is_refused = true;
        self.next_at = now + CONFIRM_WITHIN;
    }

    /// Records an attempt that has ended without a response. The other inputs are lazy, so that a
    /// call that is shed under overload does not pay for them.
    pub(super) fn on_failure(
        &mut self,
        failure: AskError,
        is_stopping: impl FnOnce() -> bool,
        now: impl FnOnce() -> Instant,
    ) {
        let effect = Effect::possible_unless(denies_effect(&failure.into()));
        self.attempts.fail(effect);
        self.crashes += u32::from(failure == AskError::CrashedWhileHandling);

        // The late failure of an older attempt must not restart the timer.
        if self.is_refused || self.has_given_up {
            return;
        }

        self.error = failure.into();
        if self.may_repeat_after(failure, is_stopping) {
            self.back_off(now());
        } else {
            // This only disables the timer. A pending attempt can still reply.
            self.next_at = self.deadline;
            self.has_given_up = true;
        }
    }

    fn may_repeat_after(&self, failure: AskError, is_stopping: impl FnOnce() -> bool) -> bool {
        // Without an ID or a key, the owner could not recognize a repeat, and would apply it twice.
        if self.is_in_doubt() && self.safeguard == Safeguard::None {
            return false;
        }

        let has_key = self.safeguard == Safeguard::Key;
        if failure == AskError::Dead && !has_key && is_stopping() {
            return false;
        }

        match failure {
            AskError::CrashedWhileHandling => self.crashes <= CRASHES_MAX,
            // Before the deadline, it has broken a deadlock.
            AskError::Timeout => has_key,
            AskError::Disconnected | AskError::NoReply => true,
            AskError::Shed | AskError::SelfAsk | AskError::Incompatible => false,
            _ => failure.is_safe_to_retry(),
        }
    }

    /// Returns the error for the caller.
    pub(super) fn into_error(self, has_pending: bool) -> CallError {
        // The error must not claim that the command has had no effect if an attempt may have one.
        let may_have_run = self.is_in_doubt() || has_pending;
        let error = self.error;
        if may_have_run && denies_effect(&error) {
            tracing::debug!(
                target: "treewarden::app",
                %error, "an attempt of a call has failed, but another one may take effect"
            );
            return AskError::Timeout.into();
        }
        error
    }
}

/// Returns whether an error says that its attempt has changed nothing, although another attempt
/// could. A reused key is not such an error, because it refuses every attempt.
fn denies_effect(error: &CallError) -> bool {
    use AskError::{NotEncoded, TooLarge, TooMany};
    error.is_safe_to_retry()
        || matches!(
            error,
            CallError::Rejected(_)
                | CallError::Cancelled(_)
                | CallError::Ask(TooLarge { .. } | TooMany { .. } | NotEncoded)
        )
}

#[cfg(test)]
mod tests {
    use treewarden_runtime::AskError::{
        CrashedWhileHandling, Dead, Disconnected, Incompatible, NoReply, SelfAsk, Shed, Timeout,
    };

    use super::*;

    /// The order of the expected values in the tables.
    const SAFEGUARDS: [Safeguard; 3] = [Safeguard::Key, Safeguard::Id, Safeguard::None];

    /// Returns a call of 20 seconds whose attempts have failed at once.
    fn after(safeguard: Safeguard, failures: &[AskError], now: Instant) -> RetryState {
        let mut state = RetryState::new(safeguard, now, now + Duration::from_secs(20));
        for &failure in failures {
            state.on_failure(failure, || false, || now);
        }
        state
    }

    #[test]
    fn failures_and_safeguard_decide_whether_a_call_repeats() {
        let now = Instant::now();
        for (failures, expected) in [
            (vec![Dead], [true, true, true]),
            (vec![Disconnected], [true, true, false]),
            (vec![NoReply], [true, true, false]),
            (vec![Timeout], [true, false, false]),
            (vec![CrashedWhileHandling; 2], [true, true, false]),
            (vec![CrashedWhileHandling; 3], [false; 3]),
            (vec![Shed], [false; 3]),
            (vec![Shed, Disconnected], [false; 3]),
            (vec![SelfAsk], [false; 3]),
            (vec![Incompatible], [false; 3]),
        ] {
            let states = SAFEGUARDS.map(|safeguard| after(safeguard, &failures, now));
            assert!(states.iter().all(|state| !state.has_failed(true)));
            let repeats = states.map(|state| !state.has_failed(false));
            assert_eq!(repeats, expected, "{failures:?}");
        }
    }

    #[test]
    fn stopping_node_repeats_only_calls_with_a_key() {
        let now = Instant::now();
        let repeats = SAFEGUARDS.map(|safeguard| {
            let mut state = after(safeguard, &[], now);
            state.on_failure(Dead, || true, || now);
            !state.has_failed(false)
        });
        assert_eq!(repeats, [true, false, false]);
    }

    #[test]
    fn silent_attempt_is_repeated_only_with_a_key() {
        let now = Instant::now();
        let due = SAFEGUARDS.map(|safeguard| {
            let mut state = after(safeguard, &[Dead], now);
            state.on_attempt(now + Duration::from_secs(1));
            state.has_timer().then(|| (state.next_at() - now).as_secs())
        });
        assert_eq!(due, [Some(6), None, None]);
    }

    #[test]
    fn backoff_doubles_up_to_one_second() {
        let now = Instant::now();
        let mut state = after(Safeguard::Key, &[], now);
        for pause_ms in [20, 40, 80, 160, 320, 640, 1000, 1000] {
            state.back_off(now);
            assert_eq!((state.next_at() - now).as_millis(), pause_ms);
        }
    }

    #[test]
    fn failover_leaves_a_dropped_attempt_in_doubt() {
        // `None` is a call that ignores the failover.
        for (has_pending, expected) in [
            (false, [Some(false); 3]),
            (true, [Some(false), Some(true), None]),
        ] {
            let doubts = SAFEGUARDS.map(|safeguard| {
                let mut state = after(safeguard, &[Dead], Instant::now());
                state.repeats_on_failover(has_pending).then(|| {
                    state.on_failover(has_pending);
                    state.is_in_doubt()
                })
            });
            assert_eq!(doubts, expected, "has_pending: {has_pending}");
        }
    }

    #[test]
    fn refusal_is_reported_unless_an_attempt_may_take_effect() {
        let now = Instant::now();
        let rejected = CallError::Rejected("invalid".into());
        let reused = CallError::KeyReused;
        let timeout = CallError::Ask(Timeout);
        for (refusal, later, has_pending, expected) in [
            (&rejected, Dead, false, &rejected),
            (&rejected, Dead, true, &timeout),
            (&rejected, Disconnected, false, &timeout),
            (&reused, Disconnected, true, &reused),
        ] {
            let mut state = after(Safeguard::Key, &[], now);
            state.on_refusal(refusal.clone(), now);
            state.on_failure(later, || false, || now);

            assert_eq!(state.next_at(), now + CONFIRM_WITHIN);
            assert_eq!(state.has_failed(has_pending), !has_pending);
            assert!(!state.repeats_on_failover(has_pending));
            assert_eq!(&state.into_error(has_pending), expected, "{later:?}");
        }
    }
}
