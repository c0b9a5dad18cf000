//! How an actor or a node stops without losing the messages that other nodes have accepted for it.
//!
//! 1. Its node *announces* the stop, by adding it to the reserved group [`STOPPED`]. Routers and
//!    calls by name avoid the members of that group. A singleton withdraws its name instead.
//! 2. The node sends a [`Flush`] to each reachable member. A member confirms it when its directory
//!    has the announcement, and its earlier messages have reached the mailbox. If the whole node
//!    leaves, the member's references also stop accepting messages for it.
//! 3. The mailbox closes, and the actor works it off.

use std::{
    future::pending,
    pin::{Pin, pin},
    sync::{Arc, Weak},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use treewarden_base::{join::join_all, task};
use treewarden_runtime::{
    ActorId, ActorRef, AskError, MessageContext, Monitor, MonitorEvent, Reply, plumbing::DrainGuard,
};

use super::{
    directory::{ClusterGroups, Directory},
    entry::Address,
    watch::Subject,
};
use crate::{
    membership::NodeId,
    remote::{
        Awaiting, CodecError, Lane, Links, LinksShared, OpenRefusal, RemoteAskError, RemoteMessage,
        endpoint::{Endpoint, Entrance, Offered},
    },
};

/// The group of the actors that are draining or stopped, but keep their names and groups.
pub(super) const STOPPED: &str = "~stopped";

/// The member of [`STOPPED`] that stands for all actors of its node.
pub(super) const WHOLE_NODE: &str = "*";

/// The endpoint that serves a [`Request`], and the prefix of its name.
const TARGET: &str = "~drain/flush";
const PREFIX: &str = "~drain";

/// How long a stop waits for a member that does not confirm, if no messages wait on this node. It is
/// below the default shutdown timeout of a child.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a node that leaves waits for its members, if messages wait on this node.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);

const CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// The interval at which a flush checks that a member is reachable, or repeats a failed request.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// A request between the two sides of a stop.
#[derive(Serialize, Deserialize)]
enum Request {
    Flush(Flush),
    /// Asks the node of an actor whether that actor holds a name, and is not stopping.
    IsServing {
        name: String,
        target: String,
        reply: Reply<bool>,
    },
}

/// Asks a member to deliver what it has accepted for some actors of `node`.
#[derive(Serialize, Deserialize)]
struct Flush {
    node: NodeId,
    /// The version of that node's entries that contains the announcement.
    version: u64,
    /// The exposed names of the actor, or `None` for all actors.
    names: Option<Vec<String>>,
    awaiting: Awaiting,
    confirmed: Reply<()>,
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/flush";
    const VERSION: u32 = 1;
}

// The side of the callers.

/// Makes this node answer the [`Request`]s of others.
pub(crate) fn serve(links: &Links, directory: &Arc<Directory>) {
    let endpoint = Arc::new(FlushEndpoint(Arc::downgrade(directory)));
    let resolver = move |_: &str, message: &str, version: u32| match (message, version) {
        (Request::NAME, Request::VERSION) => {
            Ok(Entrance::new::<Request, Request>(endpoint.clone()))
        }
        _ => Err(OpenRefusal::WrongType),
    };
    links
        .expose_endpoints(PREFIX, Arc::new(resolver))
        .expect("nothing has this prefix yet");
}

struct FlushEndpoint(Weak<Directory>);

impl Endpoint<Request> for FlushEndpoint {
    fn offer(&self, request: Request, _: Option<&MessageContext>) -> Offered<Request> {
        let Some(directory) = self.0.upgrade() else {
            return Offered::Gone(request);
        };
        match request {
            Request::Flush(flush) => task::detach(confirm(directory, flush)),
            Request::IsServing {
                name,
                target,
                reply,
            } => {
                reply.send(directory.with(|state| state.is_serving(&name, &target)));
            }
        }
        Offered::Taken
    }

    fn capacity(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        // It is never full.
        Box::pin(pending())
    }

    fn undecodable(&self, sender: &NodeId, _: &[u8], error: &CodecError) {
        tracing::warn!(%sender, %error, "failed to decode a request to flush messages");
    }
}

async fn confirm(directory: Arc<Directory>, request: Flush) {
    // Until the announcement has arrived, routers and names would add further messages. It travels
    // at the same time as the request, and anti-entropy repairs its loss.
    let given_up_at = Instant::now() + CONFIRMATION_TIMEOUT;
    let version = || directory.with(|state| state.replica.version_of(&request.node));
    let mut interval = Duration::from_millis(1);
    while version() < request.version && Instant::now() < given_up_at {
        sleep(interval).await;
        interval = CHECK_INTERVAL;
    }

    let Some(links) = directory.links() else {
        return request.confirmed.send(());
    };

    // A reference has no other receiver to choose, and would accept tells until the link closes.
    let is_leaving = || {
        directory.with(|state| {
            state
                .replica
                .is_in_group(STOPPED, &request.node, WHOLE_NODE)
        })
    };
    let leave = is_leaving().then(|| links.expect_leave(&request.node));

    let deliver = async {
        let names = request.names.as_deref();
        let awaiting = request.awaiting;
        links.deliver_accepted(&request.node, names, awaiting).await;

        // The end of this node's links also ends that wait. Its messages may still wait on the other
        // node, which must then treat this one like a node that has crashed.
        if links.is_closed() {
            request.confirmed.refuse(AskError::Disconnected);
        } else {
            request.confirmed.send(());
        }
        drop(links);
    };

    // The announcement ends when the node is down, or its leave is cancelled. A backlog can last
    // much longer.
    let follow_leave = async {
        let Some(_leave) = leave else { return };
        let mut watch = directory.watches.watch(Subject::Stop(Address {
            node: request.node.clone(),
            target: WHOLE_NODE.to_owned(),
        }));
        while is_leaving() && watch.changed().await.is_some() {}
    };
    tokio::join!(biased; deliver, follow_leave);
}

/// Returns whether the actor's node confirms that it holds `name` and is not stopping.
pub(super) fn is_serving<'a>(
    directory: &'a Directory,
    name: &'a str,
    Address { node, target }: &'a Address,
) -> Pin<Box<dyn Future<Output = bool> + Send + 'a>> {
    Box::pin(async move {
        let Some(links) = directory.links() else {
            return false;
        };
        if links.id() == *node {
            return directory.with(|state| state.is_serving(name, target));
        }

        let there = links.remote::<Request>(node, TARGET).on(Lane::Control);
        drop(links);
        let question = |reply| Request::IsServing {
            name: name.to_owned(),
            target: target.clone(),
            reply,
        };
        let answer = there
            .ask(question)
            .context(MessageContext::new())
            .run()
            .await;
        answer == Ok(true)
    })
}

// The side of the actor that stops.

/// Waits until every reachable node has confirmed its messages to the local actors with these
/// names, or with `None` to all of them. The caller must limit the time.
async fn flush(directory: &Arc<Directory>, names: Option<Vec<String>>, awaiting: Awaiting) {
    let Some(links) = directory.links() else {
        return;
    };
    let mut members: Vec<_> = directory.with(|state| state.replica.reachable().cloned().collect());
    members.retain(|member| links.has_links(member));
    let names = names.as_deref();
    let of_member = |member| flush_member(directory, &links, member, names, awaiting);

    // This node can reach its own actors through a link too.
    let me = links.id();
    let of_members = join_all(members.iter().map(of_member));
    let of_this_node = links.deliver_accepted(&me, names, awaiting);
    tokio::join!(of_members, of_this_node);

    // A node that is down confirms nothing, but its link may not have ended yet.
    links.deliver_from_down_nodes(None).await;
}

async fn flush_member(
    directory: &Directory,
    links: &Arc<LinksShared>,
    member: &NodeId,
    names: Option<&[String]>,
    awaiting: Awaiting,
) {
    let is_reachable = || directory.with(|state| state.replica.is_reachable(member));
    loop {
        let node = links.id();
        let version = directory.with(|state| state.replica.version_of(&node));
        let there = links.remote::<Request>(member, TARGET).on(Lane::Control);
        let asking = there.ask(|confirmed| {
            Request::Flush(Flush {
                node,
                version,
                names: names.map(<[String]>::to_vec),
                awaiting,
                confirmed,
            })
        });

        // The deadline of a handler that stops the node must not end the flush.
        let mut asking = pin!(asking.context(MessageContext::new()).run());
        let answer = loop {
            if !is_reachable() {
                return;
            }
            if let Ok(answer) = timeout(RETRY_INTERVAL, &mut asking).await {
                break answer;
            }
        };

        match answer {
            // The link has reached a limit of one of the two nodes. A later request can succeed.
            Err(
                RemoteAskError::NotOpened(_)
                | RemoteAskError::TooManyAsks { .. }
                | RemoteAskError::Ask(AskError::Refused),
            ) => {}
            // The member's messages use other connections than the request.
            Err(RemoteAskError::NotConnected | RemoteAskError::Ask(AskError::Disconnected))
                if links.is_called_by(member) => {}
            // After any other error, one of the two nodes has lost its links.
            _ => return,
        }
        sleep(RETRY_INTERVAL).await;
    }
}

/// Like [`flush`], but a member that hangs delays the stop only by [`CONFIRMATION_TIMEOUT`]. While
/// `is_busy`, its messages may merely be waiting for the mailbox.
async fn flush_in_time(
    directory: &Arc<Directory>,
    names: Option<Vec<String>>,
    is_busy: impl Fn() -> bool,
) {
    tokio::select! {
        biased;
        () = flush(directory, names.clone(), Awaiting::Arrival) => {}
        () = until_overdue(Instant::now(), is_busy) => tracing::warn!(
            ?names,
            "a stop continues although another node has not confirmed its messages within \
             {CONFIRMATION_TIMEOUT:?}; those that arrive later are refused"
        ),
    }
}

/// Waits until [`CONFIRMATION_TIMEOUT`] after `began`, and then while `is_busy`.
pub(crate) async fn until_overdue(began: Instant, is_busy: impl Fn() -> bool) {
    sleep_until(began + CONFIRMATION_TIMEOUT).await;
    while is_busy() {
        sleep(CHECK_INTERVAL).await;
    }
}

/// Returns whether the links hold messages for a local actor that has had these names. An empty
/// mailbox does not rule that out, because the actor can empty it before the links refill it.
fn has_backlog(directory: &Directory, actor: ActorId, names: Option<&[String]>) -> bool {
    let links = directory.links();
    links.is_some_and(|links| links.has_backlog(actor, names))
}

/// Announces the stops and starts of a local actor, and completes its drains. When the actor is
/// gone, this removes its entries.
pub(super) async fn follow(
    directory: Weak<Directory>,
    target: String,
    mut monitor: Monitor,
    guard: DrainGuard,
) {
    loop {
        let complete_drain = async {
            if let Some(directory) = directory.upgrade() {
                let local = directory.announce(&target);
                if let Some(local) = local.filter(|_| guard.is_delaying()) {
                    let names = local.names.as_deref();
                    let is_busy = || {
                        has_backlog(&directory, local.actor.id(), names)
                            || local.actor.has_messages()
                    };
                    flush_in_time(&directory, local.names.clone(), is_busy).await;
                    guard.release();
                }
            } else {
                guard.release();
            }
            pending().await
        };

        // Each event can change what there is to announce, so it starts the work again.
        tokio::select! {
            biased;
            event = monitor.next() => if let None | Some(MonitorEvent::Gone { .. }) = event {
                break;
            },
            () = guard.changed() => {}
            () = complete_drain => {}
        }
    }

    if let Some(directory) = directory.upgrade() {
        directory.forget(&target);
    }
}

/// The announcement that all actors of this node stop. Dropping it withdraws the announcement,
/// unless another leave is in progress.
pub(crate) struct Leaving(Arc<Directory>);

impl Leaving {
    /// Announces that this node leaves, and waits for the messages that others have accepted.
    pub(crate) async fn announce(
        directory: &Arc<Directory>,
        has_subscribers: bool,
    ) -> Option<Self> {
        let actors = directory.local_actors();
        if actors.is_empty() && !has_subscribers {
            return None;
        }

        let leaving = Self(directory.clone());
        directory.change_leaves(|leaves| *leaves += 1);
        let deadline = Instant::now() + LEAVE_TIMEOUT;
        let is_refilling = || {
            directory
                .links()
                .is_some_and(|links| links.has_any_backlog())
        };
        let has_messages = || is_refilling() || actors.iter().any(|actor| actor.has_messages());
        let is_busy = || Instant::now() < deadline && has_messages();
        flush_in_time(directory, None, is_busy).await;
        Some(leaving)
    }

    /// Waits until the application's asks from other nodes have ended. The caller must limit the time.
    pub(crate) async fn asks_ended(&self) {
        flush(&self.0, None, Awaiting::Replies).await;
    }
}

impl Drop for Leaving {
    fn drop(&mut self) {
        self.0.change_leaves(|leaves| *leaves -= 1);
    }
}

impl ClusterGroups {
    /// Waits until the tells that any node has accepted for a local endpoint have reached it.
    pub(crate) async fn flush_tells(&self, name: &str) {
        let names = vec![name.to_owned()];
        flush(&self.directory, Some(names), Awaiting::Arrival).await;
    }

    /// Waits until the calls that any node has accepted for a local actor are in its mailbox, and
    /// their asks have ended. Withdraw its name first, and limit the time.
    #[doc(hidden)]
    pub fn finish_calls<M: RemoteMessage>(
        &self,
        actor: &ActorRef<M>,
    ) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        self.finish_calls_to(self.target_of(actor))
    }

    fn finish_calls_to(&self, target: String) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async move {
            let directory = &self.directory;
            let (Some(local), Some(links)) = (directory.announce(&target), directory.links())
            else {
                return;
            };

            // The tells on the links must not depend on an actor that is stuck or has failed.
            let senders =
                directory.with(|state| Vec::from_iter(state.replica.reachable().cloned()));
            let grant = |sender| links.grant_overdraft(&target, sender);
            let _overdrafts = Vec::from_iter(senders.iter().map(grant));
            drop(links);

            flush(directory, local.names, Awaiting::Replies).await;
            local.asks.until_ended().await;
        })
    }
}
