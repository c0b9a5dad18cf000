//! Repeats a call until its deadline, as the driver of [`RetryState`].
//!
//! A failover of the entity's range starts the next attempt at once. Any other further attempt needs
//! the retry budget, and is postponed while that is spent. A call that was shed is not repeated.

use std::future::ready;
use std::pin::pin;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio::time::{Instant, sleep_until};
use treewarden_runtime::AskError;

use super::retry_state::{RetryState, Safeguard};
use crate::base::CallError;
use crate::protocol::Response;
use crate::supervision::Calls;

/// The surroundings of a call.
pub(super) struct Retries<'a> {
    pub(super) calls: &'a Calls,
    pub(super) deadline: Instant,
    /// Waits for the next failover of the entity's range.
    pub(super) failover: &'a (dyn Fn() -> BoxFuture<'static, ()> + Sync),
    pub(super) is_stopping: &'a (dyn Fn() -> bool + Sync),
}

/// Makes attempts until one has a reply, the entity refuses the call, or no further attempt may
/// start.
///
/// Each attempt must end by the deadline. The argument of `attempt` is whether the call is *in
/// doubt*, which means that an earlier attempt has failed or was dropped, but may still take
/// effect.
pub(super) async fn with_retries<F>(
    retries: &Retries<'_>,
    safeguard: Safeguard,
    attempt: impl Fn(bool) -> F,
) -> Result<Bytes, CallError>
where
    F: Future<Output = Result<Response, AskError>>,
{
    let mut state = {
        let now = Instant::now();
        retries.calls.earn_retry(now);
        RetryState::new(safeguard, now, retries.deadline)
    };

    // This is created before the attempt, so that it covers a failover during the attempt.
    let mut failover = (retries.failover)();

    // Nearly all calls end here, without the allocations and extra polls of a set of attempts.
    // `first_outcome` is `None` if a further attempt is due while the first one still waits.
    let mut first = pin!(Some(attempt(false)));
    let has_pending = true;
    let first_outcome = tokio::select! {
        biased;
        ended = first.as_mut().as_pin_mut().expect("it was just set") => Some(ended),
        // Only a call with an idempotency key can have a second attempt beside a silent one.
        () = sleep_until(state.next_at()), if state.keeps_attempts() => None,
        () = &mut failover, if state.repeats_on_failover(has_pending) => {
            // The loop below handles this failover, and must not poll a completed future.
            failover = Box::pin(ready(()));
            None
        }
    };
    if let Some(Ok(Ok(reply))) = first_outcome {
        return Ok(reply);
    }

    // The first attempt joins the set, so that the loop handles all outcomes in one place.
    // `left_future` and `right_future` only give the three kinds of futures one type.
    let mut pending = FuturesUnordered::new();
    match first_outcome {
        Some(ended) => pending.push(ready(ended).left_future().left_future()),
        None if state.keeps_attempts() => pending.extend(
            first
                .as_pin_mut()
                .map(|attempt| attempt.right_future().left_future()),
        ),
        // An attempt that is no longer polled could keep the route of its range locked. The error
        // that replaces it puts the call in doubt.
        None => {
            first.set(None);
            pending.push(
                ready(Err(AskError::Disconnected))
                    .left_future()
                    .left_future(),
            );
        }
    }

    while !state.has_failed(!pending.is_empty()) {
        let may_repeat = state.repeats_on_failover(!pending.is_empty());
        tokio::select! {
            // An outcome comes first, because it can make another attempt unnecessary.
            biased;
            Some(ended) = pending.next() => match ended {
                Ok(Ok(reply)) => return Ok(reply),
                Ok(Err(refusal)) => state.on_refusal(refusal.into(), Instant::now()),
                Err(failure) => state.on_failure(failure, retries.is_stopping, Instant::now),
            },
            () = &mut failover, if may_repeat => {
                failover = (retries.failover)();
                state.on_failover(!pending.is_empty());

                // Without an idempotency key, only the response to the latest attempt counts.
                if !state.keeps_attempts() {
                    pending.clear();
                }

                retries.calls.note_retry();
                pending.push(attempt(state.is_in_doubt()).right_future());
                state.on_attempt(Instant::now());
            }
            () = sleep_until(state.next_at()), if state.has_timer() => {
                // After a refusal, the timer only limits the wait for the other pending attempts.
                if state.is_refused() {
                    break;
                }

                if retries.calls.spend_retry(Instant::now()) {
                    pending.push(attempt(state.is_in_doubt()).right_future());
                    state.on_attempt(Instant::now());
                } else {
                    state.back_off(Instant::now());
                }
            }
        }
    }

    Err(state.into_error(!pending.is_empty()))
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::time::Duration;

    use futures_util::future::join_all;
    use tokio::time::sleep;

    use super::*;
    use crate::base::deadline;
    use crate::protocol::NO_REPLY;

    /// Makes a call of 20 seconds whose attempts end after these seconds, and counts its attempts.
    async fn call(calls: &Calls, script: &[(u64, Option<AskError>)]) -> (Option<CallError>, usize) {
        call_with(calls, Safeguard::Key, 100, script).await
    }

    /// Like [`call`], with a failover after each `period` of seconds.
    async fn call_with(
        calls: &Calls,
        safeguard: Safeguard,
        period: u64,
        script: &[(u64, Option<AskError>)],
    ) -> (Option<CallError>, usize) {
        let count = Cell::new(0);
        let attempt = |_| {
            let (seconds, error) = script[count.replace(count.get() + 1).min(script.len() - 1)];
            async move {
                sleep(Duration::from_secs(seconds)).await;
                error.map_or(Ok(Ok(NO_REPLY)), Err)
            }
        };
        let retries = Retries {
            calls,
            deadline: deadline(Duration::from_secs(20)),
            failover: &|| sleep(Duration::from_secs(period)).boxed(),
            is_stopping: &|| false,
        };
        let result = with_retries(&retries, safeguard, attempt).await;
        (result.err(), count.get())
    }

    #[tokio::test(start_paused = true)]
    async fn each_failover_repeats_a_safeguarded_call_at_once() {
        let calls = Calls::new();
        let lost = (20, Some(AskError::Timeout));
        for safeguard in [Safeguard::Key, Safeguard::Id] {
            let begun = Instant::now();
            let ended = call_with(&calls, safeguard, 3, &[lost, lost, (0, None)]).await;
            assert_eq!((ended, begun.elapsed().as_secs()), ((None, 3), 6));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn call_without_a_safeguard_is_repeated_only_before_its_start() {
        let script = [(0, Some(AskError::Dead)), (8, Some(AskError::Disconnected))];
        let ended = call_with(&Calls::new(), Safeguard::None, 3, &script).await;
        assert_eq!(ended, (Some(AskError::Disconnected.into()), 2));
    }

    #[tokio::test(start_paused = true)]
    async fn any_attempt_can_reply_and_a_shed_call_is_not_repeated() {
        let calls = Calls::new();
        let shed = (0, Some(AskError::Shed));
        let lost = (20, Some(AskError::Timeout));
        let broken = (0, Some(AskError::Disconnected));
        assert_eq!(call(&calls, &[(12, None), shed]).await, (None, 2));
        assert_eq!(call(&calls, &[lost, (1, None)]).await, (None, 2));
        assert_eq!(
            call(&calls, &[shed]).await,
            (Some(AskError::Shed.into()), 1)
        );
        assert_eq!(
            call(&calls, &[broken, shed]).await,
            (Some(AskError::Timeout.into()), 2)
        );
    }

    #[tokio::test(start_paused = true)]
    async fn exceeded_limit_is_reported_unless_another_attempt_is_in_doubt() {
        let error = AskError::TooLarge { bytes_max: 1 };
        let exceeded = (0, Some(error));
        let broken = (0, Some(AskError::Disconnected));
        let calls = Calls::new();
        assert_eq!(call(&calls, &[exceeded]).await, (Some(error.into()), 1));
        let ended = call(&calls, &[broken, exceeded]).await;
        assert_eq!(ended, (Some(AskError::Timeout.into()), 2));
    }

    #[tokio::test(start_paused = true)]
    async fn retries_of_an_outage_stay_within_the_budget() {
        let calls = Calls::new();
        let script = [(0, Some(AskError::Dead))];
        let ended = join_all((0..1000).map(|_| call(&calls, &script))).await;
        let attempts: usize = ended.iter().map(|outcome| outcome.1).sum();
        assert!((3000..5000).contains(&attempts), "{attempts}");
        assert!(
            ended
                .iter()
                .all(|outcome| outcome.0 == Some(AskError::Dead.into()))
        );
    }
}
