//! Starting and stopping children on another node.

use std::{collections::BTreeSet, time::Duration};

use serde::Serialize;
use tokio::time::{Instant, sleep};
use treewarden_cluster::{
    Node,
    groups::Address,
    membership::NodeId,
    remote::{Lane, RemoteAskError, RemoteMessage, RemoteRef},
};

use super::{
    arguments::Arguments,
    host::{Order, Refusal, Start, TARGET},
};

/// The delay before a request is repeated to a host that did not reply.
pub(super) const ASK_AGAIN_AFTER: Duration = Duration::from_millis(500);

/// The reason why a child was not started on another node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// The host rejected the request. Nothing is left running.
    #[error("{0}")]
    Refused(#[source] Refusal),
    /// The arguments could not be encoded. Nothing was sent.
    #[error("the arguments cannot be encoded ({error}); nothing was started")]
    Arguments {
        /// The encoder's error message.
        error: String,
    },
    /// The host did not reply. The child may have been started, unless the error [is safe to
    /// retry](RemoteAskError::is_safe_to_retry). A retry with the same ID does not start it again
    /// while it runs. A host does not remember a child that has exited.
    #[error("the host did not reply: {0}")]
    NoAnswer(#[source] RemoteAskError),
}

/// Starts a child of a registered kind on the [host](super::host()) of a node, and returns a
/// reference to its actor. The node can be this one.
///
/// The child is supervised on that node and outlives the caller. It joins the
/// [group](treewarden_cluster::groups) that is named after its kind. `id` is unique on the host, so
/// a child that already runs under it is not started again. A child that exits right after its
/// start has still started: the result is then a reference to an actor that is gone.
///
/// Monitor the child with [`RemoteRef::monitor`], and stop it with [`stop`].
///
/// ```no_run
/// # use std::time::Duration;
/// # use serde::{Deserialize, Serialize};
/// # use treewarden_cluster::{Node, membership::NodeId, remote::RemoteMessage};
/// # use treewarden_placement as placement;
/// # use treewarden_runtime::{Failure, Reply};
/// # #[derive(Serialize, Deserialize)] enum CounterMsg { Total(Reply<u64>) }
/// # impl RemoteMessage for CounterMsg { const NAME: &'static str = "counter"; const VERSION: u32 = 1; }
/// # async fn run(node: &Node, there: &NodeId) -> Result<(), Failure> {
/// let limit = Duration::from_secs(5);
/// let counter = placement::start::<CounterMsg>(node, there, "counter", "counter-7", &100_u64, limit).await?;
/// let total = counter.ask(CounterMsg::Total).timeout(limit).await?;
/// # Ok(())
/// # }
/// ```
///
/// # Errors
///
/// See [`StartError`].
pub async fn start<M: RemoteMessage>(
    node: &Node,
    there: &NodeId,
    kind: &str,
    id: &str,
    arguments: &impl Serialize,
    limit: Duration,
) -> Result<RemoteRef<M>, StartError> {
    let arguments = Arguments::encode_on(node, arguments);
    let arguments = arguments.map_err(|error| StartError::Arguments { error })?;
    let start = Start {
        kind: kind.to_owned(),
        id: id.to_owned(),
        group: kind.to_owned(),
        arguments,
        term: None,
    };
    let address = order(node, there, start, limit).await?;
    Ok(node.remote(&address.node, &address.target))
}

/// Stops the child that was [started](start()) under `id` on a node, according to its shutdown
/// policy, and waits until it has exited. Returns `false` if no such child runs there.
///
/// # Errors
///
/// Returns an error if there is no reply within `limit`. The child may have been stopped, unless
/// the error [is safe to retry](RemoteAskError::is_safe_to_retry).
pub async fn stop(
    node: &Node,
    there: &NodeId,
    id: &str,
    limit: Duration,
) -> Result<bool, RemoteAskError> {
    let id = id.to_owned();
    let host = host_of(node, there);
    let ask = host.ask(|reply| Order::Stop { id, reply });
    ask.timeout(limit).await
}

pub(super) async fn order(
    node: &Node,
    there: &NodeId,
    start: Start,
    limit: Duration,
) -> Result<Address, StartError> {
    let host = host_of(node, there);
    let ask = host.ask(|reply| Order::Start { start, reply });
    match ask.timeout(limit).await {
        Ok(started) => started.map_err(StartError::Refused),
        Err(error) => Err(StartError::NoAnswer(error)),
    }
}

/// Repeats [`order`] while the host may still be starting the child, so that a slow start is not
/// mistaken for a failed one. Each attempt has the timeout `limit`, and no attempt starts after
/// `within` has passed.
pub(super) async fn order_until_known(
    node: &Node,
    there: &NodeId,
    start: Start,
    limit: Duration,
    within: Duration,
) -> Result<Address, StartError> {
    let began = Instant::now();
    let mut may_have_begun = false;
    loop {
        let error = match order(node, there, start.clone(), limit).await {
            Err(StartError::Refused(Refusal::AlreadyRunning { address })) => return Ok(address),
            Err(StartError::NoAnswer(error)) => error,
            known => return known,
        };
        if !may_have_begun && !error.is_safe_to_retry() {
            tracing::info!(item = start.id, %there, %error, "the item may be starting on that node; repeating the request until the result is known");
            may_have_begun = true;
        }
        let is_over = matches!(error, RemoteAskError::NodeDown | RemoteAskError::ShutDown);
        if is_over || !may_have_begun || began.elapsed() >= within {
            return Err(StartError::NoAnswer(error));
        }
        sleep(ASK_AGAIN_AFTER).await;
    }
}

/// Like [`stop`], for a controller. A host that has seen a later term rejects the request.
pub(super) async fn stop_in_term(
    node: &Node,
    there: &NodeId,
    id: &str,
    term: (String, u64),
    limit: Duration,
) -> Result<Result<bool, Refusal>, RemoteAskError> {
    let host = host_of(node, there);
    let in_term = |reply| Order::StopInTerm {
        id: id.to_owned(),
        term,
        reply,
    };
    host.ask(in_term).timeout(limit).await
}

/// Makes a host stop the children of a controller that are not among `items`. Repeats the request
/// until the host has confirmed it, or can never execute it.
pub(super) async fn keep_only(
    node: &Node,
    there: &NodeId,
    items: &BTreeSet<String>,
    term: &(String, u64),
    limit: Duration,
) {
    let host = host_of(node, there);
    loop {
        let began = Instant::now();
        let order = |reply| Order::KeepOnly {
            items: items.clone(),
            term: term.clone(),
            reply,
        };
        match host.ask(order).timeout(limit).await {
            Ok(Ok(())) => return,
            Err(error @ RemoteAskError::TooLarge { .. }) => {
                return tracing::warn!(%there, %error, "failed to send the names of the items to a host; removed items keep running there");
            }
            // A host interrupts its stops when the request times out, so no pause follows that.
            Ok(Err(_)) | Err(_) => sleep(limit.saturating_sub(began.elapsed())).await,
        }
    }
}

fn host_of(node: &Node, there: &NodeId) -> RemoteRef<Order> {
    node.remote(there, TARGET).on(Lane::Control)
}
