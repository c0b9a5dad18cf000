//! Repeats a call until its deadline.
//!
//! A failover of the entity's range starts the next attempt at once. Any other further attempt needs
//! the retry budget, and is postponed while that is spent. A call that was shed is not repeated.

use std::future::ready;
use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio::time::{Instant, sleep_until};
use treewarden_base::backoff::grown;
use treewarden_runtime::AskError;

use crate::base::CallError;
use crate::protocol::Response;
use crate::supervision::Calls;

/// The first and the longest pause between the attempts of a call.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(20), Duration::from_secs(1));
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

/// The surroundings of a call.
pub(super) struct Retries<'a> {
    pub(super) calls: &'a Calls,
    pub(super) deadline: Instant,
    /// Waits for the next failover of the entity's range.
    pub(super) failover: &'a (dyn Fn() -> BoxFuture<'static, ()> + Sync),
    pub(super) is_stopping: &'a (dyn Fn() -> bool + Sync),
}

/// Makes attempts until one has a response. Each must end by the deadline, and is told whether an
/// earlier one may take effect.
pub(super) async fn with_retries<F>(
    retries: &Retries<'_>,
    safeguard: Safeguard,
    attempt: impl Fn(bool) -> F,
) -> Result<Bytes, CallError>
where
    F: Future<Output = Result<Response, AskError>>,
{
    let &Retries {
        calls, deadline, ..
    } = retries;
    let begun = Instant::now();
    let has_key = safeguard == Safeguard::Key;
    calls.earn_retry(begun);
    let silence = ((deadline - begun) / if has_key { ATTEMPTS } else { 1 }).max(BACKOFF.0);
    let mut failover = (retries.failover)();
    // Nearly all calls end here, without the allocations and extra polls of a set of attempts.
    let mut first = pin!(Some(attempt(false)));
    let ended = tokio::select! {
        biased;
        ended = first.as_mut().as_pin_mut().expect("it was just set") => Some(ended),
        () = sleep_until(begun + silence), if has_key => None,
        () = &mut failover, if safeguard != Safeguard::None => {
            failover = Box::pin(ready(()));
            None
        }
    };
    if let Some(Ok(Ok(reply))) = ended {
        return Ok(reply);
    }
    let mut pending = FuturesUnordered::new();
    let mut is_in_doubt = false;
    let mut is_refused = false;
    match ended {
        Some(ended) => pending.push(ready(ended).left_future().left_future()),
        None if has_key => pending.extend(
            first
                .as_pin_mut()
                .map(|attempt| attempt.right_future().left_future()),
        ),
        // An attempt that is no longer polled could keep the route of its range locked.
        None => {
            first.set(None);
            pending.push(
                ready(Err(AskError::Disconnected))
                    .left_future()
                    .left_future(),
            );
        }
    }
    let mut next_at = begun + silence;
    let mut pauses = 0;
    let mut crashes = 0;
    let mut error = CallError::Ask(AskError::Timeout);
    let mut after_pause = || {
        pauses += 1;
        Instant::now() + grown(BACKOFF.0, BACKOFF.1, 2.0, pauses)
    };
    while !pending.is_empty() || (!is_refused && next_at < deadline) {
        let may_repeat = !is_refused && (safeguard != Safeguard::None || pending.is_empty());
        let ended = tokio::select! {
            biased;
            Some(ended) = pending.next() => ended,
            () = &mut failover, if may_repeat => {
                failover = (retries.failover)();
                if !has_key {
                    is_in_doubt |= !pending.is_empty();
                    pending.clear();
                }
                calls.note_retry();
                pending.push(attempt(is_in_doubt).right_future());
                next_at = Instant::now() + silence;
                continue;
            }
            () = sleep_until(next_at), if next_at < deadline => {
                if is_refused {
                    break;
                } else if calls.spend_retry(Instant::now()) {
                    pending.push(attempt(is_in_doubt).right_future());
                    next_at = Instant::now() + silence;
                } else {
                    next_at = after_pause();
                }
                continue;
            }
        };
        let failure = match ended {
            Ok(Ok(reply)) => return Ok(reply),
            Ok(Err(refusal)) => {
                (error, is_refused) = (refusal.into(), true);
                next_at = Instant::now() + CONFIRM_WITHIN;
                continue;
            }
            Err(failure) => failure,
        };
        is_in_doubt |= !denies_effect(&failure.into());
        crashes += u32::from(failure == AskError::CrashedWhileHandling);
        let may_pass = match failure {
            _ if is_refused => continue,
            _ if is_in_doubt && safeguard == Safeguard::None => false,
            AskError::Dead if !has_key && (retries.is_stopping)() => false,
            AskError::CrashedWhileHandling => crashes <= CRASHES_MAX,
            // Before the deadline, it has broken a deadlock.
            AskError::Timeout => has_key,
            AskError::Disconnected | AskError::NoReply => true,
            AskError::Shed | AskError::SelfAsk | AskError::Incompatible => false,
            _ => failure.is_safe_to_retry(),
        };
        error = failure.into();
        next_at = if may_pass { after_pause() } else { deadline };
    }
    // The error must not claim that the command has had no effect if an attempt may have had one.
    if (is_in_doubt || !pending.is_empty()) && denies_effect(&error) {
        tracing::debug!(
            target: "treewarden::app",
            %error, "an attempt of a call has failed, but another one may take effect"
        );
        return Err(AskError::Timeout.into());
    }
    Err(error)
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
    use std::cell::Cell;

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
