//! Sends an operation to the owner of a range, and retries it while the range moves.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};
use treewarden_base::backoff::grown;

use super::owner::{self, Failed, Operation, Request, Response};
use super::{AdminError, STEP_TIMEOUT};
use crate::shared::Shared;
use crate::table::Range;

/// The first pause between two attempts.
const BACKOFF_MIN: Duration = Duration::from_millis(5);
/// The longest pause between two attempts.
const BACKOFF_MAX: Duration = Duration::from_millis(200);

/// Executes an operation on the owner of `range`, and returns its response. An attempt that was not
/// started is retried with backoff, and so is an interrupted one, except for a deletion.
pub(super) async fn call(
    shared: &Arc<Shared>,
    kind: &str,
    range: Range,
    operation: Operation,
) -> Result<Response, AdminError> {
    // `STEP_TIMEOUT` is the limit for the purge of one store, which is the longest operation.
    let delivery_timeout = shared.state.config.delivery_timeout.min(STEP_TIMEOUT);
    let (action, limit) = match operation {
        Operation::Keys(..) => ("list the keys", delivery_timeout),
        Operation::Events(..) => ("read an entity", delivery_timeout),
        Operation::Delete(_) => ("delete an entity", delivery_timeout),
        Operation::Purge => ("purge the store", STEP_TIMEOUT),
    };

    let attempt = |deadline| attempt(shared, kind, range, &operation, deadline);
    let repeated = repeat(&operation, limit, delivery_timeout, attempt).await;
    repeated.map_err(|cause| {
        AdminError::Unavailable(format!(
            "failed to {action} of {kind} in range {range}: {cause}"
        ))
    })
}

/// Makes attempts for up to `limit`, of which the range may be unavailable for `delivery_timeout`.
/// `attempt` gets the deadline. The error is the cause of the last failure.
async fn repeat<F: Future<Output = Result<Response, Failed>>>(
    operation: &Operation,
    limit: Duration,
    delivery_timeout: Duration,
    mut attempt: impl FnMut(Instant) -> F,
) -> Result<Response, String> {
    let deadline = Instant::now() + limit;
    let mut retries_end = None;
    let mut failures = 0;
    loop {
        let begun = Instant::now();
        let cause = match timeout_at(deadline, attempt(deadline)).await {
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(Failed::NotStarted(cause))) => cause,
            // A second deletion could remove an entity that was created after the first. The other
            // operations can be repeated: a purge removes only data that was already deleted or
            // replaced.
            Ok(Err(Failed::Interrupted(cause))) if !matches!(operation, Operation::Delete(_)) => {
                // The range was available while this attempt ran, which can take minutes.
                retries_end = retries_end.map(|end| end + begun.elapsed());
                cause
            }
            Ok(Err(Failed::Interrupted(cause) | Failed::Error(cause))) => return Err(cause),
            Err(_) => return Err(format!("its owner did not finish within {limit:?}")),
        };

        // Giving up before the pause reports the last cause instead of a timeout.
        failures += 1;
        let pause = grown(BACKOFF_MIN, BACKOFF_MAX, 2.0, failures);
        let end = *retries_end.get_or_insert(Instant::now() + delivery_timeout);
        if Instant::now() + pause >= deadline.min(end) {
            return Err(cause);
        }
        sleep(pause).await;
    }
}

/// Sends the operation once to the current owner of `range`, which may be this node.
async fn attempt(
    shared: &Arc<Shared>,
    kind: &str,
    range: Range,
    operation: &Operation,
    deadline: Instant,
) -> Result<Response, Failed> {
    let state = &shared.state;
    let owner = state.table().place(range).owner.clone();
    let owner = owner.ok_or_else(|| Failed::NotStarted("the range has no owner".into()))?;
    if owner.node.name == state.name {
        return owner::execute(shared, kind, range, operation.clone()).await;
    }

    let limit = deadline.saturating_duration_since(Instant::now());
    let remote = owner::on(state, &owner.node);
    let ask = remote.ask(|reply| Request {
        kind: kind.to_owned(),
        range: range.0,
        operation: operation.clone(),
        limit,
        reply,
    });

    // An owner that is paused or cut off may not reply before the deadline. Once the assignment
    // shows its loss, the next owner can be tried.
    let reply = tokio::select! {
        reply = ask.deadline(deadline).into_future() => reply,
        () = state.until_lost(&owner) => {
            return Err(Failed::Interrupted(format!("node {owner} has lost its session")));
        }
    };

    reply.map_err(|error| {
        if error.is_safe_to_retry() {
            Failed::NotStarted(format!("node {owner}: {error}"))
        } else {
            Failed::Interrupted(format!("node {owner}: {error}"))
        }
    })?
}

#[cfg(test)]
mod tests {
    use super::*;

    const DELIVERY_TIMEOUT: Duration = Duration::from_secs(10);

    #[tokio::test(start_paused = true)]
    async fn long_purge_is_retried_after_an_earlier_retry() {
        let mut attempts = 0;
        let attempt = |_| {
            attempts += 1;
            async move {
                match attempts {
                    1 => Err(Failed::NotStarted("the range is moving".into())),
                    2 => {
                        sleep(2 * DELIVERY_TIMEOUT).await;
                        Err(Failed::Interrupted("the range has moved".into()))
                    }
                    _ => Ok(Response::default()),
                }
            }
        };
        let purged = repeat(&Operation::Purge, STEP_TIMEOUT, DELIVERY_TIMEOUT, attempt).await;
        assert_eq!(purged.err(), None);
    }

    #[tokio::test(start_paused = true)]
    async fn purge_of_an_unavailable_range_ends_after_the_delivery_timeout() {
        let begun = Instant::now();
        let attempt = |_| async { Err(Failed::Interrupted("its link is broken".into())) };
        let purged = repeat(&Operation::Purge, STEP_TIMEOUT, DELIVERY_TIMEOUT, attempt).await;
        assert_eq!(purged.err().unwrap(), "its link is broken");
        assert_eq!(begun.elapsed().as_secs(), 9);
    }
}
