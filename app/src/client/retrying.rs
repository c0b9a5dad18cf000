//! Repeats a call that has an idempotency key.
//!
//! An attempt without a response may be slow, or lost with its node. The call therefore keeps
//! waiting for it, and adds another, which joins the first if they reach the same entity. Each
//! further attempt needs the retry budget, and is postponed while that is spent. A call that was
//! shed is not repeated.

use std::future::ready;
use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio::time::{Instant, sleep_until, timeout_at};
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

/// Makes attempts until one has a response. Each attempt must end by `deadline`.
pub(crate) async fn with_retries<F>(
    calls: &Calls,
    deadline: Instant,
    attempt: impl Fn() -> F,
) -> Result<Bytes, CallError>
where
    F: Future<Output = Result<Response, AskError>>,
{
    let begun = Instant::now();
    calls.earn_retry(begun);
    let silence = ((deadline - begun) / ATTEMPTS).max(BACKOFF.0);
    // Nearly all calls end here, without the allocations and extra polls of a set of attempts.
    let mut first = pin!(attempt());
    let first = match timeout_at(begun + silence, &mut first).await {
        Ok(Ok(Ok(reply))) => return Ok(reply),
        Ok(ended) => ready(ended).left_future(),
        Err(_) => first.right_future(),
    };
    let mut pending = FuturesUnordered::from_iter([first.left_future()]);
    let (mut next_at, mut pauses, mut crashes) = (begun + silence, 0, 0);
    let mut error = CallError::Ask(AskError::Timeout);
    let (mut is_in_doubt, mut is_refused) = (false, false);
    let mut after_pause = || {
        pauses += 1;
        Instant::now() + grown(BACKOFF.0, BACKOFF.1, 2.0, pauses)
    };
    while !pending.is_empty() || (!is_refused && next_at < deadline) {
        let ended = tokio::select! {
            biased;
            Some(ended) = pending.next() => ended,
            () = sleep_until(next_at), if next_at < deadline => {
                if is_refused {
                    break;
                } else if calls.spend_retry(Instant::now()) {
                    pending.push(attempt().right_future());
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
        is_in_doubt |= !failure.is_safe_to_retry();
        crashes += u32::from(failure == AskError::CrashedWhileHandling);
        let may_pass = match failure {
            _ if is_refused => continue,
            AskError::CrashedWhileHandling => crashes <= CRASHES_MAX,
            AskError::Timeout | AskError::Disconnected | AskError::NoReply => true,
            AskError::Shed | AskError::SelfAsk | AskError::Incompatible => false,
            _ => failure.is_safe_to_retry(),
        };
        error = failure.into();
        next_at = if may_pass { after_pause() } else { deadline };
    }
    // The error must not claim that the command has had no effect if an attempt may have had one.
    match (is_in_doubt || !pending.is_empty()) && error.is_safe_to_retry() {
        true => Err(AskError::Timeout.into()),
        false => Err(error),
    }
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
        let count = Cell::new(0);
        let attempt = || {
            let (seconds, error) = script[count.replace(count.get() + 1).min(script.len() - 1)];
            async move {
                sleep(Duration::from_secs(seconds)).await;
                error.map_or(Ok(Ok(NO_REPLY)), Err)
            }
        };
        let result = with_retries(calls, deadline(Duration::from_secs(20)), attempt).await;
        (result.err(), count.get())
    }

    #[tokio::test(start_paused = true)]
    async fn any_attempt_can_reply_and_a_shed_call_is_not_repeated() {
        let (calls, shed) = (Calls::new(), (0, Some(AskError::Shed)));
        let (lost, broken) = (
            (20, Some(AskError::Timeout)),
            (0, Some(AskError::Disconnected)),
        );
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
    async fn retries_of_an_outage_stay_within_the_budget() {
        let (calls, script) = (Calls::new(), [(0, Some(AskError::Dead))]);
        let ended = join_all((0..1000).map(|_| call(&calls, &script))).await;
        let attempts: usize = ended.iter().map(|it| it.1).sum();
        assert!((3000..5000).contains(&attempts), "{attempts}");
        assert!(ended.iter().all(|it| it.0 == Some(AskError::Dead.into())));
    }
}
