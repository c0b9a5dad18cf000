//! Executes an operation on the owner of a range.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::timeout;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_cluster::internal::{Server, Serving};
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef};
use treewarden_persistence::{Expected, Store};
use treewarden_runtime::{Failure, Reply};

use super::READER_TIMEOUT;
use super::internal::{EventPage, stored_events, stored_keys};
use crate::kind::AnyKind;
use crate::shared::Shared;
use crate::state::NodeState;
use crate::stores::Stores;
use crate::table::{Range, range_count};

/// New variants go to the end.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Operation {
    /// Holds the key after which the page starts, and the limit.
    Keys(Option<String>, usize),
    /// Holds the key, the first sequence number and the limit.
    Events(String, u64, usize),
    Delete(String),
    /// Purges the store, including the other entity types in it.
    Purge,
}

/// Each operation fills at most one field.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Response {
    pub(super) keys: Vec<String>,
    pub(super) events: EventPage,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Failed {
    /// The operation has had no effect, and may succeed on the next owner.
    NotStarted(String),
    /// The owner has changed, and the operation may have had an effect.
    Interrupted(String),
    Error(String),
}

#[derive(Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) kind: String,
    pub(super) range: u16,
    pub(super) operation: Operation,
    /// How long the caller waits. A deletion must not start after its caller has given up.
    pub(super) limit: Duration,
    pub(super) reply: Reply<Result<Response, Failed>>,
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/sharding-admin";
    const VERSION: u32 = 1;
}

fn target(state: &NodeState) -> String {
    format!("sharding/{}/$admin", state.config.name)
}

pub(super) fn on(state: &NodeState, node: &NodeId) -> RemoteRef<Request> {
    state.node.remote(node, &target(state))
}

/// Serves the requests of all nodes until the result is dropped.
pub(crate) fn expose(shared: &Arc<Shared>) -> Result<Serving, Failure> {
    let state = &shared.state;
    let name = state.control_name() + "/admin";
    let served = shared.clone();
    let server = Server::new(move |request| handle(served.clone(), request));
    Ok(server.expose(&state.node, &name, &target(state))?)
}

fn handle(shared: Arc<Shared>, request: Request) {
    task::spawn(async move {
        let range = Range(request.range);
        let executing = execute(&shared, &request.kind, range, request.operation);
        let result = timeout(request.limit, executing).await;
        let late = |_| Err(Failed::Error("its owner did not finish in time".into()));
        request.reply.send(result.unwrap_or_else(late));
    });
}

/// Executes an operation for the entity type `name`, if this node owns `range`.
pub(super) async fn execute(
    shared: &Shared,
    name: &str,
    range: Range,
    operation: Operation,
) -> Result<Response, Failed> {
    // The request may come from a node that runs another version of the application.
    let kind = shared.kinds().into_iter().find(|kind| kind.name() == name);
    let stores = kind.as_ref().and_then(|kind| kind.stores());
    let (Some(kind), Some(stores), true) = (&kind, stores, range.index() < range_count()) else {
        let error = "the version of its owner has no store for it";
        return Err(Failed::Error(error.into()));
    };

    // The session is read first, so that the check below covers the whole operation.
    let session = shared.state.expiry.locked().clone();
    let store = stores.open_if_owned(range).await;
    let store = store.map_err(Failed::NotStarted)?;

    let mut response = Response::default();
    let outcome = match operation {
        Operation::Keys(after, limit) => {
            let keys = stored_keys(&store, name, after.as_deref(), limit).await;
            keys.map(|keys| response.keys = keys)
        }
        Operation::Events(key, from, limit) => {
            let page = stored_events(&store, &format!("{name}/{key}"), from, limit).await;
            page.map(|page| response.events = page)
        }
        // The entity is kept stopped during the deletion, so that it cannot write in the meantime.
        Operation::Delete(key) => match kind.suspend(&key).await {
            None => return Err(Failed::NotStarted("the range is moving".into())),
            Some(end_suspension) => {
                let deleted = delete(shared, &**kind, range, &store, &key).await;

                // If the suspension has ended early, the entity may have been active during the
                // deletion.
                let was_stopped = end_suspension.await;
                let restarted = || Failure::msg("the entity has moved during its deletion");
                deleted.and_then(|()| was_stopped.then_some(()).ok_or_else(restarted))
            }
        },
        Operation::Purge => purge(shared, stores, range, &store).await,
    };

    // Reads are not fenced by the store, so a former owner would return stale data.
    let has_moved = store.is_closed() || !session.is_held().await;
    match outcome {
        _ if has_moved => Err(Failed::Interrupted("the range has moved".into())),
        Ok(()) => Ok(response),
        Err(error) => Err(Failed::Error(format!("{error:#}"))),
    }
}

/// Deletes the data of a suspended entity. The reminders go first, so that none can create the
/// entity again after a failure.
async fn delete(
    shared: &Shared,
    kind: &dyn AnyKind,
    range: Range,
    store: &Store,
    key: &str,
) -> Result<(), Failure> {
    let related = &shared.related;
    let journal = format!("{}/{key}", kind.name());
    let reminders = related.reminders.locked().get(kind.name()).cloned();
    if let Some(reminders) = reminders {
        reminders.cancel_all(range, key).await?;
    }
    let timers = related.timers.locked().get(kind.name()).cloned();
    let timers = timers.and_then(|name| name(key));
    let timers = format!("$timers/{}", timers.as_ref().unwrap_or(&journal));
    // The writes of an incarnation that has panicked may still be queued.
    store.transaction().commit().await?;
    let mut transaction = store.transaction();
    for journal in [journal, timers].map(|name| store.journal(name)) {
        // A journal without events has nothing to delete.
        if journal.last_sequence() > 0 {
            transaction = transaction.delete(&journal, Expected::Any);
        }
    }
    transaction.commit().await?;
    Ok(())
}

async fn purge(
    shared: &Shared,
    stores: &Stores,
    range: Range,
    store: &Store,
) -> Result<(), Failure> {
    for kind in stores.kinds() {
        let reminders = shared.related.reminders.locked().get(&kind).cloned();
        let journal = store.journal(format!("$reminders/{kind}"));
        if let Some(reminders) = reminders.filter(|_| journal.last_sequence() > 0) {
            reminders.purge(range).await?;
        }
    }
    Ok(store.purge(READER_TIMEOUT).await?)
}
