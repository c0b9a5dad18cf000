//! Publish and subscribe across nodes, with a [`ClusterTopic`].

// Each node with subscribers has a relay actor in the topic's group. A publisher sends one copy to
// each relay, which publishes it to a local topic.

mod relay;
mod subscribers;

use std::{
    any::Any,
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::{Arc, Mutex},
    time::Duration,
};

use serde::{Serialize, de::DeserializeOwned};
use tokio::time::{Instant, sleep_until};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    DeadLetterReason, Published, Recipient, SlowSubscriber, Subscription,
    plumbing::guest::{self, Travelling},
};

use self::{
    relay::{Relay, Relayed},
    subscribers::Subscribers,
};
use crate::{
    Node,
    groups::{Address, ClusterRef, GroupError, TOPIC_BYTES_MAX},
    membership::NodeId,
    node::Preset,
    remote::{RemoteTell, RemoteTellError},
};

const GROUP_PREFIX: &str = "~topic/";

/// The prefix of the group of the relays that have a subscriber with the policy to wait. It is as
/// long as [`GROUP_PREFIX`].
const WAITING_PREFIX: &str = "~waits/";

/// How long a publisher waits for the full link to a node on which no subscriber has the policy to
/// wait. Without any wait, a healthy node would miss most of a burst.
const STALL_TIMEOUT: Duration = Duration::from_millis(250);

/// The same for long distances, where a new link and its first credit take several round trips.
const STALL_TIMEOUT_WAN: Duration = Duration::from_secs(3);

/// The maximum length of a topic's name, in bytes.
pub const NAME_BYTES_MAX: usize = TOPIC_BYTES_MAX - GROUP_PREFIX.len();

/// A publish-subscribe topic whose subscribers are on any node, created by [`Node::topic`]. It
/// corresponds to Pekko's distributed pub-sub and Phoenix.PubSub, and is cheap to clone.
///
/// One copy of a message goes to each node that has subscribers. That node passes it to them as a
/// local [`Topic`](treewarden_runtime::Topic) does, so each subscriber chooses what happens when its mailbox is full.
///
/// # Guarantees
///
/// - A subscriber gets a message at most once, and those of one publisher in order.
/// - A subscription applies to its own node at once, and to others when the directory's update
///   reaches them. Earlier messages are not replayed.
/// - A message is lost if its link or node fails. A node that leaves gracefully first delivers the
///   messages that it has published. A subscriber that drains first gets the messages that were
///   published before its drain began. A full subscriber of its node with the policy
///   [`Wait`](SlowSubscriber::Wait) delays them, and so the drain.
/// - A full subscriber delays publishers only if its policy is [`Wait`](SlowSubscriber::Wait).
/// - A node that hangs fills its link. If it has a subscriber with that policy, it then delays
///   publishers until it is unreachable. Otherwise it delays them once, for 250 ms, and
///   [misses](ClusterPublished::missed) messages until its link has capacity again. A node
///   whose link takes that long to open counts as hung too. With [`Preset::Wan`], the time is 3
///   seconds.
///
/// # Examples
///
/// ```
/// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
/// # use treewarden_runtime::SlowSubscriber;
/// # struct Listener;
/// # impl Actor for Listener {
/// #     type Msg = String;
/// #     type Error = Failure;
/// #     async fn handle(&mut self, _: String, _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
/// # }
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// # let (a, b) = two_nodes().await?;
/// let listener = a.system().spawn(Listener);
/// a.topic::<String>("news")?.subscribe(listener.recipient(), SlowSubscriber::Miss)?;
///
/// # until_group_has(&b, "~topic/news", 1).await;
/// // On another node, once the subscription has reached it:
/// let published = b.topic::<String>("news")?.publish("it works".to_owned()).await;
/// assert_eq!(published.nodes, 1);
/// # Ok(())
/// # }
/// ```
#[doc(alias = "DistributedPubSub", alias = "PubSub")]
pub struct ClusterTopic<T> {
    subscribers: Arc<Subscribers<T>>,
    stall_timeout: Duration,
    /// The nodes whose links have been full for that timeout, and have taken no copy since.
    stalled: Arc<Mutex<BTreeSet<NodeId>>>,
}

/// The result of [`ClusterTopic::publish`].
#[derive(Debug)]
#[non_exhaustive]
pub struct ClusterPublished {
    /// The result for the subscribers of this node.
    pub local: Published,
    /// The number of other nodes for which a copy was queued.
    pub nodes: usize,
    /// The nodes with subscribers that got no copy, each with the reason. Each of these copies is
    /// also a dead letter.
    pub missed: Vec<(NodeId, RemoteTellError<()>)>,
}

/// The error of [`Node::topic`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TopicError {
    /// The name is empty, or longer than [`NAME_BYTES_MAX`].
    #[error("the name of a topic must have 1 to {NAME_BYTES_MAX} bytes, but this one has {bytes}")]
    NameLength {
        /// The length of the name in bytes.
        bytes: usize,
    },
    /// This node has a topic with that name and another message type.
    #[error("the topic {name:?} has messages of another type on this node")]
    OtherType {
        /// The name of the topic.
        name: String,
    },
}

impl Node {
    /// Returns the cluster-wide topic with this name. It lasts as long as the node.
    ///
    /// All nodes must use message types with a compatible serde form. A node logs and counts the
    /// messages that it cannot decode.
    ///
    /// # Errors
    ///
    /// See [`TopicError`].
    pub fn topic<T>(&self, name: &str) -> Result<ClusterTopic<T>, TopicError>
    where
        T: Clone + Serialize + DeserializeOwned + Send + 'static,
    {
        if !(1..=NAME_BYTES_MAX).contains(&name.len()) {
            return Err(TopicError::NameLength { bytes: name.len() });
        }

        let other_type = || TopicError::OtherType { name: name.into() };
        let mut topics = self.topics().running.locked();
        if let Some(known) = topics.get(name) {
            let known = known.downcast_ref::<Running<T>>().ok_or_else(other_type)?;
            return Ok(known.0.clone());
        }

        // Several nodes can share one system, and each has its own subscribers.
        let group = format!("{GROUP_PREFIX}{name}");
        let local = self.system().topic(format!("{group}@{}", self.id()));
        let local = local.map_err(|_| other_type())?;

        // The relay lasts as long as the node. The caller may have a shorter-lived runtime, or none.
        let links = self.links().weak().upgrade();
        let _entered = links.as_ref().map(|links| links.runtime().enter());
        let relay = Relay(local.clone());
        let relay = crate::internal::spawn(self.system(), &format!("topic/{name}"), relay);
        // The drains of the subscribers need the relay, also in a shutdown of the system.
        relay.leave_stop_to_owner();
        let subscribers = Arc::new(Subscribers {
            local,
            relay,
            groups: self.groups(),
            group,
            waiting_group: format!("{WAITING_PREFIX}{name}"),
            counts: Mutex::default(),
        });

        let topic = ClusterTopic {
            subscribers,
            stall_timeout: self.topics().stall_timeout,
            stalled: Arc::default(),
        };
        topics.insert(name.to_owned(), Box::new(Running(topic.clone())));
        Ok(topic)
    }
}

impl<T: Clone + Serialize + DeserializeOwned + Send + 'static> ClusterTopic<T> {
    /// Returns the name of the topic.
    #[must_use]
    pub fn name(&self) -> &str {
        name_of(&self.subscribers.group)
    }

    /// Subscribes `recipient` to the future messages of all nodes, like
    /// [`Topic::subscribe`](treewarden_runtime::Topic::subscribe). It replaces the subscription of an
    /// equal recipient, such as one that an actor made before a restart.
    ///
    /// # Errors
    ///
    /// Fails if this node has reached its limit of names and group memberships. A topic uses up to
    /// three memberships on each node, however many subscribers it has there.
    pub fn subscribe(
        &self,
        recipient: Recipient<T>,
        slow: SlowSubscriber,
    ) -> Result<Subscription<T>, GroupError> {
        self.subscribers.add(recipient, slow)
    }

    /// Sends a message to the subscribers of all nodes.
    ///
    /// The future waits for full links, within the [stated limits](Self#guarantees), and for local
    /// subscribers whose policy is to wait. All other nodes and subscribers get the message first.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the nodes and subscribers that are still full miss the message. The
    /// future can also yield before it serves the local subscribers. If it is dropped then, all of
    /// them miss the message, although other nodes get it. These misses are not dead letters.
    pub async fn publish(&self, message: T) -> ClusterPublished {
        let Subscribers { groups, group, .. } = &*self.subscribers;
        let mut relays = Vec::new();
        let mut missed = Vec::new();
        for found in groups.addresses(group) {
            let error = match groups.reference::<Relayed<T>>(&found) {
                Some(ClusterRef::Local(_)) => continue,
                None => RemoteTellError::ShutDown(()),
                Some(_) if !found.is_reachable => RemoteTellError::Disconnected(()),
                Some(_) if groups.is_stopped(&found.address) => RemoteTellError::NoReceiver {
                    message: (),
                    target: format!("the topic {:?}", self.name()).into(),
                },
                Some(ClusterRef::Remote(relay)) => {
                    relays.push((found.address, relay));
                    continue;
                }
            };
            missed.push((found.address.node, error));
        }

        // A tell takes its place in the link's queue when it is created.
        let stalled_at = Instant::now() + self.stall_timeout;
        let tells: Vec<_> = (relays.iter())
            .map(|(_, relay)| relay.tell(Relayed::Publication(message.clone())))
            .collect();
        let local = self.subscribers.local.publish(message).await;
        let mut nodes = 0;
        for ((address, _), tell) in relays.iter().zip(tells) {
            match self.finish_tell(tell, address, stalled_at).await {
                Ok(()) => nodes += 1,
                Err(error) => missed.push((address.node.clone(), error)),
            }
        }

        for (node, error) in &missed {
            self.record_miss(node, error);
        }
        ClusterPublished {
            local,
            nodes,
            missed,
        }
    }

    /// Waits until the link has taken a copy, or gives up on that copy.
    async fn finish_tell(
        &self,
        mut tell: RemoteTell<'_, Relayed<T>>,
        relay: &Address,
        stalled_at: Instant,
    ) -> Result<(), RemoteTellError<()>> {
        tokio::select! {
            biased;
            result = &mut tell => result.map_err(|error| error.map(drop))?,
            error = self.until_given_up(relay, stalled_at) => if tell.cancel().is_some() {
                return Err(error);
            },
        }
        self.stalled.locked().remove(&relay.node);
        Ok(())
    }

    /// Waits as long as a full link to this relay may delay a publisher, and returns the error.
    async fn until_given_up(&self, relay: &Address, stalled_at: Instant) -> RemoteTellError<()> {
        let Subscribers {
            groups,
            group,
            waiting_group,
            ..
        } = &*self.subscribers;
        if groups.is_member(waiting_group, relay) {
            groups.until_unreachable(group, &relay.node).await;
            return RemoteTellError::Disconnected(());
        }

        if !self.stalled.locked().contains(&relay.node) {
            sleep_until(stalled_at).await;

            // A stalled node that has failed never takes a copy again, so it is forgotten here.
            let members = groups.addresses(group);
            let mut stalled = self.stalled.locked();
            stalled.retain(|node| members.iter().any(|found| found.address.node == *node));
            stalled.insert(relay.node.clone());
        }
        RemoteTellError::Full(())
    }

    fn record_miss(&self, node: &NodeId, error: &RemoteTellError<()>) {
        // Any other error has its cause in the cluster, which reports it.
        if let RemoteTellError::TooLarge { .. } | RemoteTellError::Unencodable { .. } = error {
            tracing::warn!(topic = self.name(), %node, %error, "failed to publish a message");
        }

        let path = || format!("the topic {:?} on {node}", self.name()).into();
        let reason = DeadLetterReason::SlowSubscriber;
        let message = None::<T>;
        guest::discard(
            self.subscribers.relay.system(),
            path,
            message,
            Travelling::default(),
            reason,
        );
    }
}

impl<T> Clone for ClusterTopic<T> {
    fn clone(&self) -> Self {
        Self {
            subscribers: self.subscribers.clone(),
            stall_timeout: self.stall_timeout,
            stalled: self.stalled.clone(),
        }
    }
}

impl<T> fmt::Debug for ClusterTopic<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = name_of(&self.subscribers.group);
        write!(f, "ClusterTopic({name})")
    }
}

fn name_of(group: &str) -> &str {
    &group[GROUP_PREFIX.len()..]
}

/// The topics of a node.
pub(crate) struct Topics {
    /// The [`Running`] of each name.
    running: Mutex<BTreeMap<String, Box<dyn Any + Send>>>,
    stall_timeout: Duration,
}

impl Topics {
    pub(crate) fn new(preset: Preset) -> Self {
        Self {
            running: Mutex::default(),
            stall_timeout: match preset {
                Preset::Wan => STALL_TIMEOUT_WAN,
                _ => STALL_TIMEOUT,
            },
        }
    }
}

/// Drains the relay of a topic when its node is dropped. The subscribers can outlive the node.
struct Running<T: Send + 'static>(ClusterTopic<T>);

impl<T: Send + 'static> Drop for Running<T> {
    fn drop(&mut self) {
        self.0.subscribers.relay.drain();
    }
}
