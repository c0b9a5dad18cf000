//! Makes a consistent cut of all ranges, on the node that takes a backup.
//!
//! 1. Check, without a pause, that every range is open on exactly one node.
//! 2. Pause all owners, each of which freezes a view of its stores.
//! 3. Resume them. If all confirm their pause, there was a moment between steps 2 and 3 at which
//!    every view was current.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use treewarden_base::join::{join_all, try_join_all};
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::{Lane, RemoteRef, SharedBytes};
use treewarden_persistence::backup::service::internal::{self, Mark, PartId};
use treewarden_runtime::MessageContext;

use super::name_of;
use super::owner::{self, IDLE_MAX, Marks, PAUSE_MAX, Request};
use crate::shared::Shared;
use crate::state::NodeState;
use crate::table::Range;

/// The limit of the first pause. It doubles with each attempt.
const PAUSE_FIRST: Duration = Duration::from_secs(1);
/// How long a backup waits for all ranges to be open.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(90);
/// The time between two checks during that wait.
const SETTLE_INTERVAL: Duration = Duration::from_millis(200);
const PARTS_TIMEOUT: Duration = Duration::from_secs(2);
const READ_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) struct Source(pub(super) Weak<Shared>);

impl internal::Source for Source {
    fn cut(&self) -> BoxFuture<'_, Result<Box<dyn internal::Cut>, String>> {
        Box::pin(async move {
            let shared = self.0.upgrade().ok_or("the sharding no longer exists")?;
            let deadline = Instant::now() + SETTLE_TIMEOUT;
            let mut limit = PAUSE_FIRST;

            loop {
                // The check pauses no writes, so it can be repeated often.
                let (cause, wait) = match owners(&shared).await {
                    Err(cause) => (cause, SETTLE_INTERVAL),
                    Ok(owners) => match Cut::make(&shared, owners, limit).await {
                        Ok(cut) => return Ok(Box::new(cut) as _),
                        Err(cause) => {
                            // Writes get more time between two pauses than a pause can take.
                            let wait = limit * 2;
                            limit = wait.min(PAUSE_MAX);
                            (cause, wait)
                        }
                    },
                };

                if Instant::now() >= deadline {
                    return Err(format!(
                        "failed to make a consistent cut within {} s: {cause}; check the health of \
                         the nodes, and that all of them are set up for backups",
                        SETTLE_TIMEOUT.as_secs()
                    ));
                }
                tracing::debug!(cause, "a backup waits for the cluster");
                sleep(wait).await;
            }
        })
    }

    /// The owner of the first range takes scheduled backups. After a move, it waits for the backup
    /// that the previous owner has started.
    fn is_scheduler(&self) -> bool {
        self.0.upgrade().is_some_and(|shared| {
            let state = &shared.catalog.backups;
            state.stores.locked().keys().any(|part| part.range == 0) && state.cuts.is_empty()
        })
    }
}

/// Returns the nodes that have all parts open between them.
async fn owners(shared: &Shared) -> Result<Vec<NodeId>, String> {
    let nodes: Vec<NodeId> = shared.state.table().nodes().into_iter().collect();
    let asks = nodes.iter().map(|node| async move {
        let owner = owner::on(&shared.state, node).on(Lane::Control);
        let ask = owner.ask(Request::Parts).context(MessageContext::new());
        ask.timeout(PARTS_TIMEOUT)
            .await
            .map_err(|error| on(node, error))
    });
    check_complete(shared, try_join_all(asks).await?.iter().flatten())?;
    Ok(nodes)
}

fn check_complete<'a>(
    shared: &Shared,
    parts: impl Iterator<Item = &'a PartId>,
) -> Result<(), String> {
    let mut counts = BTreeMap::<PartId, usize>::new();
    for stores in shared.catalog.registry.all().iter().map(name_of) {
        let part = |Range(range)| PartId {
            stores: stores.clone(),
            range,
        };
        counts.extend(Range::all().map(|range| (part(range), 0)));
    }
    for part in parts {
        let count = counts.get_mut(part);
        *count.ok_or("another node has other entity types than this one")? += 1;
    }
    match counts.iter().find(|(_, count)| **count != 1) {
        None if counts.is_empty() => Err("no entity type has stores".into()),
        None => Ok(()),
        Some((part, count)) => Err(format!("the store of {part} is open on {count} nodes")),
    }
}

fn on(node: &NodeId, error: impl std::fmt::Display) -> String {
    format!("node {}: {error}", node.name)
}

struct Cut {
    number: u64,
    state: Arc<NodeState>,
    owners: Vec<(NodeId, RemoteRef<Request>)>,
    /// The index of each part's owner, and its mark.
    parts: BTreeMap<PartId, (usize, Mark)>,
    keep_alive: JoinSet<()>,
}

impl Cut {
    /// Pauses the writes on all `nodes` and resumes them, to get views of their stores from one
    /// moment.
    ///
    /// Each owner ends its pause after `limit` at the latest.
    async fn make(shared: &Shared, nodes: Vec<NodeId>, limit: Duration) -> Result<Self, String> {
        // The number is random, because other nodes can make cuts on the same owners.
        let number = fresh_seed();
        let state = shared.state.clone();

        // On the control lane, a pause is not prolonged by queued application messages.
        let control = |node: NodeId| (node.clone(), owner::on(&state, &node).on(Lane::Control));
        // Dropping it after an error resumes all owners.
        let mut cut = Self {
            number,
            owners: nodes.into_iter().map(control).collect(),
            state,
            parts: BTreeMap::new(),
            keep_alive: JoinSet::new(),
        };

        // The empty contexts keep the asks from inheriting the deadline of a request.
        let pauses = cut.owners.iter().map(|(node, owner)| async move {
            let ask = owner.ask(|reply| Request::Pause(number, limit, reply));
            let reply = ask.context(MessageContext::new()).timeout(limit).await;
            let marks = reply.map_err(|error| on(node, error))?;
            marks.map_err(|error| on(node, error))
        });
        let marks: Vec<Marks> = try_join_all(pauses).await?;

        // No owner resumes before all have paused, so there is a moment that all views share.
        let resumes = cut.owners.iter().map(|(node, owner)| async move {
            let ask = owner.ask(|reply| Request::Resume(number, reply));
            match ask.context(MessageContext::new()).timeout(PAUSE_MAX).await {
                Ok(true) => Ok(()),
                Ok(false) => Err(on(node, "a range has moved, or the pause has ended early")),
                Err(error) => Err(on(node, error)),
            }
        });

        // Unlike the pauses, all requests are completed even if one fails, so that every owner
        // resumes at once.
        join_all(resumes)
            .await
            .into_iter()
            .collect::<Result<(), _>>()?;

        // A range may have moved between the caller's check and the pause.
        check_complete(shared, marks.iter().flat_map(Marks::keys))?;
        for (owner, marks) in marks.into_iter().enumerate() {
            let parts = marks.into_iter().map(|(part, mark)| (part, (owner, mark)));
            cut.parts.extend(parts);
        }

        // An owner ends a cut that is not kept alive, in case this node has died.
        let owners = cut.owners.clone();
        cut.keep_alive.spawn(task::erased(async move {
            loop {
                // Several messages in a row can be lost before an owner ends the cut.
                sleep(IDLE_MAX / 6).await;
                for (_, owner) in &owners {
                    // If too many are lost, a read fails and the backup makes a new cut.
                    drop(owner.try_tell(Request::KeepAlive(number)));
                }
            }
        }));
        Ok(cut)
    }
}

impl internal::Cut for Cut {
    fn marks(&self) -> Marks {
        let parts = self.parts.iter();
        parts
            .map(|(part, (_, mark))| (part.clone(), *mark))
            .collect()
    }

    fn call<'a>(
        &'a self,
        part: &'a PartId,
        request: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, String>> {
        Box::pin(async move {
            let (index, _) = self
                .parts
                .get(part)
                .ok_or("the cut does not have the range")?;
            let node = &self.owners[*index].0;
            let read =
                |reply| Request::Read(self.number, part.clone(), SharedBytes(request), reply);
            let owner = owner::on(&self.state, node);
            let ask = owner.ask(read).context(MessageContext::new());
            let reply = ask
                .timeout(READ_TIMEOUT)
                .await
                .map_err(|error| on(node, error))?;
            Ok(reply.map_err(|error| on(node, error))?.0)
        })
    }
}

impl Drop for Cut {
    fn drop(&mut self) {
        for (_, owner) in &self.owners {
            // An owner that misses this ends the cut on its own timer.
            drop(owner.try_tell(Request::End(self.number)));
        }
    }
}
