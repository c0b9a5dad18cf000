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
    let started = Instant::now();
    let mut failures = 0;
    let (action, limit) = match operation {
        Operation::Keys(..) => ("list the keys", delivery_timeout),
        Operation::Events(..) => ("read an entity", delivery_timeout),
        Operation::Delete(_) => ("delete an entity", delivery_timeout),
        Operation::Purge => ("purge the store", STEP_TIMEOUT),
    };

    let mut unavailable_since = None;
    let cause = loop {
        let attempting = attempt(shared, kind, range, &operation, started + limit);
        let cause = match timeout_at(started + limit, attempting).await {
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(Failed::NotStarted(cause))) => cause,
            // A second deletion could remove an entity that was created after the first. The other
            // operations can be repeated: a purge removes only data that was already deleted or
            // replaced.
            Ok(Err(Failed::Interrupted(cause))) if !matches!(operation, Operation::Delete(_)) => {
                cause
            }
            Ok(Err(Failed::Interrupted(cause) | Failed::Error(cause))) => break cause,
            Err(_) => break format!("its owner did not finish within {limit:?}"),
        };

        // A purge may run for longer, but its retries also end after the delivery timeout.
        failures += 1;
        let retry_at = Instant::now() + grown(BACKOFF_MIN, BACKOFF_MAX, 2.0, failures);
        let since = *unavailable_since.get_or_insert(Instant::now());

        // Giving up before the pause reports the last cause instead of a timeout.
        if retry_at >= (since + delivery_timeout).min(started + limit) {
            break cause;
        }
        sleep(retry_at - Instant::now()).await;
    };

    let error = format!("failed to {action} of {kind} in range {range}: {cause}");
    Err(AdminError::Unavailable(error))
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
