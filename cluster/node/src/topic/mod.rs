//! Publish and subscribe across nodes, with a [`ClusterTopic`].

// Each node tells all others directly for which topics it has subscribers (`sessions`), because an
// entry of the directory takes several times the memory of a subscription. A publisher sends one
// numbered copy to each such node (`audience`), which publishes it to a local topic (`inbox`). A gap in
// the numbers causes a `Resync`.

mod audience;
mod drain;
mod hub;
mod inbox;
mod relay;
mod sessions;
mod task;
mod wire;

use std::{fmt, sync::Arc};

use serde::{Serialize, de::DeserializeOwned};
use treewarden_base::join::join_all;
use treewarden_runtime::{
    DeadLetterReason, Published, Recipient, SlowSubscriber, Subscription, Topic,
    plumbing::guest::{self, Travelling},
};

pub(crate) use self::hub::{Hub, Limits};
use self::wire::Body;
use crate::{
    Node,
    groups::GroupError,
    membership::NodeId,
    remote::{Packed, RemoteTellError},
};

/// The maximum length of a topic's name, in bytes.
pub const NAME_BYTES_MAX: usize = 193;

/// A publish-subscribe topic whose subscribers are on any node, created by [`Node::topic`]. It
/// corresponds to Pekko's distributed pub-sub and Phoenix.PubSub, and is cheap to clone.
///
/// One copy of a message goes to each node that has subscribers. That node passes it to them as a
/// local [`Topic`](treewarden_runtime::Topic) does, so each subscriber chooses what happens when its mailbox is full.
///
/// A topic has no task, and is freed when it has neither a handle nor a subscriber. A subscription
/// takes less than 500 bytes on its node, and about 70 on each other node if it is the first of its
/// topic there.
///
/// # Guarantees
///
/// - A subscriber gets a message at most once, and those of one publisher in order.
/// - A subscription applies to its own node at once, and to others a network delay later. It ends
///   with its actor, and outlasts a rejoin of any node. Earlier messages are not replayed.
/// - A subscriber that [asks for it](Subscription::on_resync) gets a notice when its subscription is
///   in effect, and after each time in which it may have missed messages. That does not cover what a
///   node publishes while it is down in the subscriber's view, unless that node returns.
/// - A message is lost if its link or node fails. A node that leaves gracefully first delivers the
///   messages that it has published. A subscriber that drains first gets the messages that were
///   published before its drain began. A full subscriber of its node and topic with the policy
///   [`Wait`](SlowSubscriber::Wait) delays them, and so the drain.
/// - A full subscriber delays only the publishers of its topic, and only if its policy is
///   [`Wait`](SlowSubscriber::Wait). Another node first sends it one
///   [window](crate::remote::LinkConfig::window) of messages.
/// - A node that hangs fills its link. If it has a subscriber with that policy, it then delays
///   publishers until it is unreachable. Otherwise it delays them once, for 250 ms, and
///   [misses](ClusterPublished::missed) messages until its link has capacity again. A node
///   whose link takes that long to open counts as hung too. With [`Preset::Wan`](crate::node::Preset::Wan), the time is 3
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
/// let (notices, mut resyncs) = tokio::sync::mpsc::channel(1);
/// let news = a.topic::<String>("news")?;
/// news.subscribe(listener.recipient(), SlowSubscriber::Miss)?.on_resync(notices.into());
///
/// // The first notice shows that the other nodes know of the subscription.
/// resyncs.recv().await;
/// let published = b.topic::<String>("news")?.publish("it works".to_owned()).await;
/// assert_eq!(published.nodes, 1);
/// # Ok(())
/// # }
/// ```
#[doc(alias = "DistributedPubSub", alias = "PubSub")]
pub struct ClusterTopic<T> {
    local: Topic<T>,
    hub: Arc<Hub>,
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
    /// Returns the cluster-wide topic with this name. That is cheap enough to do for each message.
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

        // Several nodes can share one system, and each has its own topics.
        let hub = self.topics().clone();
        let local = hub.local.topic(self.system(), name.into());
        let local = local.map_err(|_| TopicError::OtherType { name: name.into() })?;
        hub.begin_sessions();
        Ok(ClusterTopic { local, hub })
    }
}

impl<T: Clone + Serialize + DeserializeOwned + Send + 'static> ClusterTopic<T> {
    /// Returns the name of the topic.
    #[must_use]
    pub fn name(&self) -> &str {
        self.local.name()
    }

    /// Subscribes `recipient` to the future messages of all nodes, like
    /// [`Topic::subscribe`](treewarden_runtime::Topic::subscribe). It replaces the subscription of an
    /// equal recipient, such as one that an actor made before a restart.
    ///
    /// # Errors
    ///
    /// [`GroupError::TooManyEntries`]: this node has subscribers of as many other topics as
    /// [`directory_entries_max`](crate::NodeConfig::directory_entries_max) allows. Names and groups
    /// are counted separately.
    pub fn subscribe(
        &self,
        recipient: Recipient<T>,
        slow: SlowSubscriber,
    ) -> Result<Subscription<T>, GroupError> {
        self.hub.check_capacity(self.name())?;
        let subscription = self.local.subscribe(recipient, slow);
        self.hub.add(&self.local);
        Ok(subscription)
    }

    /// Sends a message to the subscribers of all nodes.
    ///
    /// The future waits for full links, within the [stated limits](Self#guarantees), and for local
    /// subscribers whose policy is to wait. All other nodes and subscribers get the message first.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped after its first delivery, the nodes and subscribers that are still
    /// full miss the message. They get a [notice](Subscription::on_resync), but no dead letter.
    pub async fn publish(&self, message: T) -> ClusterPublished {
        // No yield separates the nodes, so a cancellation cannot leave one of them out unnoticed.
        self.local.cooperate().await;
        let audiences = self.hub.audiences_of(self.name());
        let message = Body(message);
        let mut body = (!audiences.is_empty()).then(|| self.encode(&message));
        let copies = audiences.iter().filter_map(|audience| {
            let copy = body.as_mut()?.as_mut().map(Packed::take_copy);
            Some(audience.send(self.name(), copy.map_err(|error| error.clone())))
        });
        let locally = async {
            match self.local.try_publish(message.0) {
                Ok(published) => published,
                Err(rest) => rest.await,
            }
        };
        let (sent, local) = tokio::join!(biased; join_all(copies), locally);

        let mut published = ClusterPublished {
            local,
            nodes: 0,
            missed: Vec::new(),
        };
        for (audience, result) in audiences.iter().zip(sent) {
            match result {
                Ok(is_sent) => published.nodes += usize::from(is_sent),
                Err(error) => {
                    self.record_miss(audience.node(), &error);
                    published.missed.push((audience.node().clone(), error));
                }
            }
        }
        published
    }

    fn encode(&self, message: &Body<T>) -> Result<Packed, RemoteTellError<()>> {
        let links = self.hub.links.upgrade();
        let links = links.ok_or(RemoteTellError::ShutDown(()))?;
        Packed::new(&links, message, None).map_err(|error| RemoteTellError::from_encode((), error))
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
            &self.hub.system,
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
            local: self.local.clone(),
            hub: self.hub.clone(),
        }
    }
}

impl<T> fmt::Debug for ClusterTopic<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Cluster{:?}", self.local)
    }
}
