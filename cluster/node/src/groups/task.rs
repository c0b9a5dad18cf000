//! The driver of the directory. It exchanges messages with other replicas over links, and passes
//! membership changes to the local replica.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use tokio::{
    sync::watch,
    time::{Instant, sleep_until},
};
use treewarden_runtime::ActorRef;

use super::{
    directory::{Directory, clock_ms},
    entry::Standing,
    replica::Gossip,
};
use crate::{
    agent::Events,
    membership::{MemberInfo, Metadata, NodeId},
    remote::{Lane, RemoteTellError},
    server::{Request, Server},
};

/// The name under which a node exposes its directory actor.
pub(crate) const TARGET: &str = "~groups";

/// The average interval between two anti-entropy exchanges of a replica.
pub(crate) const SYNC_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the server that receives the directory messages of other nodes.
pub(crate) fn server(directory: Arc<Directory>) -> Server<Gossip> {
    Server::new(move |gossip| {
        directory.with(|state| state.replica.receive(gossip));
        directory.wake.notify_one();
    })
}

/// A source of the current membership view. It returns `None` after the node has stopped.
pub(crate) trait Look: Send + 'static {
    /// Returns this node's ID and metadata, and the other members.
    fn look(&self) -> Option<(NodeId, Metadata, Vec<MemberInfo>)>;
}

/// Drives the replica until the node stops, and then closes the directory.
///
/// `actor` is the [`server`] that receives the messages of other nodes, and is stopped at the end.
pub(crate) async fn run(
    directory: Arc<Directory>,
    actor: ActorRef<Request>,
    mut events: Events,
    mut metadata_changes: watch::Receiver<()>,
    members: impl Look,
) {
    let began = Instant::now();
    let mut backlogs = super::cycles::BacklogWatch::new();
    while let Some((me, metadata, members)) = members.look() {
        let (transmits, differs) = directory.with(|state| {
            let replica = &mut state.replica;

            // This does nothing unless the node has rejoined under a new boot.
            replica.begin_boot(me);
            replica.set_cut_off(metadata.is_cut_off());

            // The entries of a node that is cut off could neither be used nor updated.
            let alive = members
                .into_iter()
                .filter(|member| !member.state.is_down() && !member.record.metadata.is_cut_off());
            let alive = alive.map(|member| {
                let is_reachable = member.state.is_reachable();
                let standing = Standing::new(is_reachable, &member.record.metadata);
                (member.id, standing)
            });

            // `true` states that this node is reachable from itself.
            let differs = replica.observe(Standing::new(true, &metadata), alive);
            replica.renew_claims(clock_ms());
            replica.handle_timeout(began.elapsed());
            let transmits = std::iter::from_fn(|| replica.poll_transmit()).collect::<Vec<_>>();
            (transmits, differs)
        });

        // The results of lookups also depend on the state of the members, so cached results are now
        // outdated.
        if differs {
            directory.touch();
        }
        send(&directory, transmits);

        // This loop runs at least once in each interval of anti-entropy, so the check needs no timer.
        backlogs.check_if_due(&directory);

        // This is read after `send`, which can mark members as lagging and thus change the timeout.
        let due = directory.with(|state| state.replica.poll_timeout());
        tokio::select! {
            // An event only wakes the loop, which reads the whole view. Missed events therefore do
            // no harm.
            event = events.next() => if event.is_none() {
                break;
            },
            // No event reports a change of this node's own metadata, such as a cordon.
            Ok(()) = metadata_changes.changed() => {}
            () = directory.wake.notified() => {}
            () = sleep_until(began + due.unwrap_or(SYNC_INTERVAL)) => {}
        }
    }

    directory.close();
    actor.stop();
}

fn send(directory: &Directory, transmits: Vec<(NodeId, Gossip)>) {
    let Some(links) = directory.links() else {
        return;
    };
    let mut transmits = VecDeque::from(transmits);
    transmits.retain(|(to, _)| links.has_links(to));
    while let Some((to, gossip)) = transmits.pop_front() {
        let there = links.remote::<Gossip>(&to, TARGET).on(Lane::Control);
        match there.try_tell(gossip) {
            Ok(()) => {}
            Err(RemoteTellError::Full(_)) => {
                directory.with(|state| state.replica.note_lagging(to));
            }
            Err(RemoteTellError::TooLarge { message, bytes_max }) => {
                let parts = directory.with(|state| state.replica.replace_oversized(&to, &message));
                let Some(parts) = parts else {
                    tracing::warn!(
                        %to, bytes_max,
                        "failed to send a node's names and groups; if this repeats, raise \
                         message_bytes_max on all nodes"
                    );
                    continue;
                };

                // The parts go ahead of the later deltas, which would otherwise leave a gap.
                for part in parts.into_iter().rev() {
                    transmits.push_front((to.clone(), part));
                }
            }
            // The next anti-entropy exchange repairs a failed send.
            Err(error) => {
                tracing::debug!(%to, %error, "failed to send an update of names and groups");
            }
        }
    }
}
