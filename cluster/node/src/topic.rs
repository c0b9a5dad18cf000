//! Publish and subscribe across nodes, with a [`ClusterTopic`].

// Each node with subscribers has a relay actor in the topic's group. A publisher sends one copy to
// each relay, which publishes it to a local topic.

use std::{
    any::Any,
    collections::BTreeMap,
    convert::Infallible,
    fmt,
    sync::{Arc, Mutex},
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    Actor, ActorRef, Context, DeadLetterReason, Published, Recipient, SlowSubscriber, Subscription,
    Topic,
    plumbing::guest::{self, Travelling},
};

use crate::{
    Node,
    groups::{ClusterGroups, ClusterRef, GroupError, TOPIC_BYTES_MAX},
    membership::NodeId,
    remote::{CodecError, Payload, RemoteMessage, RemoteTellError, from_message_pack},
};

const GROUP_PREFIX: &str = "~topic/";

/// The maximum length of a topic's name, in bytes.
pub const NAME_BYTES_MAX: usize = TOPIC_BYTES_MAX - GROUP_PREFIX.len();

/// A publish-subscribe topic whose subscribers are on any node, created by [`Node::topic`]. It
/// corresponds to Pekko's distributed pub-sub and Phoenix.PubSub, and is cheap to clone.
///
/// One copy of a message goes to each node that has subscribers. That node passes it to them as a
/// local [`Topic`] does, so each subscriber chooses what happens when its mailbox is full.
///
/// # Guarantees
///
/// - A subscriber gets a message at most once, and those of one publisher in order.
/// - A subscription applies to its own node at once, and to others when the directory's update
///   reaches them. Earlier messages are not replayed.
/// - A message is lost if its link or node fails. A node that leaves gracefully first delivers the
///   messages that it has published, and receives those that were sent to it.
/// - A full subscriber delays publishers only if its policy is [`Wait`](SlowSubscriber::Wait). A
///   node that hangs delays them once its link's window is full, and until it is unreachable.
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
    relay: ActorRef<Publication<T>>,
}

/// The subscribers of one node.
struct Subscribers<T> {
    local: Topic<T>,
    groups: ClusterGroups,
    group: String,
    /// Keeps a leave of the group from overtaking a new subscription.
    membership: Mutex<()>,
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
        let mut topics = self.topics().0.locked();
        if let Some(known) = topics.get(name) {
            let known = known.downcast_ref::<Running<T>>().ok_or_else(other_type)?;
            return Ok(known.0.clone());
        }

        // Several nodes can share one system, and each has its own subscribers.
        let group = format!("{GROUP_PREFIX}{name}");
        let local = self.system().topic(format!("{group}@{}", self.id()));
        let subscribers = Arc::new(Subscribers {
            local: local.map_err(|_| other_type())?,
            groups: self.groups(),
            group,
            membership: Mutex::default(),
        });
        let relay = Relay(subscribers.clone());
        let relay = crate::internal::spawn(self.system(), &format!("topic/{name}"), relay);

        let topic = ClusterTopic { subscribers, relay };
        topics.insert(name.to_owned(), Box::new(Running(topic.clone())));
        Ok(topic)
    }
}

impl<T: Clone + Serialize + DeserializeOwned + Send + 'static> ClusterTopic<T> {
    /// Returns the name of the topic.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.subscribers.group[GROUP_PREFIX.len()..]
    }

    /// Subscribes `recipient` to the future messages of all nodes, like [`Topic::subscribe`].
    ///
    /// # Errors
    ///
    /// Fails if this node has reached its limit of names and group memberships. A topic uses one
    /// membership on each node, however many subscribers it has there.
    pub fn subscribe(
        &self,
        recipient: Recipient<T>,
        slow: SlowSubscriber,
    ) -> Result<Subscription<T>, GroupError> {
        let subscribers = &*self.subscribers;
        let subscription = subscribers.local.subscribe(recipient, slow);

        let membership = subscribers.membership.locked();
        let joined = subscribers.groups.join(&subscribers.group, &self.relay);
        drop(membership);
        if let Err(error) = joined {
            subscription.unsubscribe();
            return Err(error);
        }
        Ok(subscription)
    }

    /// Sends a message to the subscribers of all nodes.
    ///
    /// The future waits for full links, and for local subscribers whose policy is to wait. All other
    /// nodes and subscribers get the message first.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the nodes and subscribers that are still full miss the message.
    pub async fn publish(&self, message: T) -> ClusterPublished {
        let Subscribers { groups, group, .. } = &*self.subscribers;
        let mut relays = Vec::new();
        let mut missed = Vec::new();
        for found in groups.addresses(group) {
            match groups.reference::<Publication<T>>(&found) {
                Some(ClusterRef::Local(_)) => {}
                Some(ClusterRef::Remote(relay)) if found.is_reachable => relays.push(relay),
                Some(_) => missed.push((found.address.node, RemoteTellError::Disconnected(()))),
                None => missed.push((found.address.node, RemoteTellError::ShutDown(()))),
            }
        }

        // A tell takes its place in the link's queue when it is created.
        let tells: Vec<_> = (relays.iter())
            .map(|relay| relay.tell(Publication(message.clone())))
            .collect();
        let local = self.subscribers.local.publish(message).await;
        let mut nodes = 0;
        for (relay, tell) in relays.iter().zip(tells) {
            match tell.await {
                Ok(()) => nodes += 1,
                Err(error) => missed.push((relay.node().clone(), error.map(drop))),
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

    fn record_miss(&self, node: &NodeId, error: &RemoteTellError<()>) {
        // Any other error has its cause in the cluster, which reports it.
        if let RemoteTellError::TooLarge { .. } | RemoteTellError::Unencodable { .. } = error {
            tracing::warn!(topic = self.name(), %node, %error, "failed to publish a message");
        }

        let path = || format!("the topic {:?} on {node}", self.name()).into();
        let reason = DeadLetterReason::SlowSubscriber;
        let message = None::<T>;
        guest::discard(
            self.relay.system(),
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
            relay: self.relay.clone(),
        }
    }
}

impl<T> fmt::Debug for ClusterTopic<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = &self.subscribers.group[GROUP_PREFIX.len()..];
        write!(f, "ClusterTopic({name})")
    }
}

/// The topics of a node by name. Each value is a [`Running`].
#[derive(Default)]
pub(crate) struct Topics(Mutex<BTreeMap<String, Box<dyn Any + Send>>>);

/// Stops the relay of a topic when its node is dropped.
struct Running<T>(ClusterTopic<T>);

impl<T> Drop for Running<T> {
    fn drop(&mut self) {
        self.0.relay.stop();
    }
}

/// A message of a topic on its way to another node.
#[derive(Serialize, Deserialize)]
struct Publication<T>(T);

impl<T: Serialize + DeserializeOwned + Send + 'static> RemoteMessage for Publication<T> {
    const NAME: &'static str = "~topic";
    const VERSION: u32 = 1;
    const IS_SELF_DESCRIBING: bool = true;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        out.message_pack(&self.0)
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        from_message_pack(bytes).map(Self)
    }
}

struct Relay<T>(Arc<Subscribers<T>>);

impl<T: Clone + Serialize + DeserializeOwned + Send + 'static> Actor for Relay<T> {
    type Msg = Publication<T>;
    type Error = Infallible;

    async fn handle(&mut self, copy: Self::Msg, cx: &mut Context<Self>) -> Result<(), Infallible> {
        let subscribers = &*self.0;
        let published = subscribers.local.publish(copy.0).await;

        // Without subscribers, this node needs no further copies.
        if published.delivered == 0 {
            let _membership = subscribers.membership.locked();
            if subscribers.local.subscribers() == 0 {
                subscribers.groups.leave(&subscribers.group, &cx.myself());
            }
        }
        Ok(())
    }
}
