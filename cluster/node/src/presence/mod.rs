//! Lists of the actors that are present in a topic, on any node. Start with [`ClusterPresence`].

// A member is an entry of the directory in the topic's group. The entry's note has the member's key
// and value. The directory replicates it, removes it with its node, and restores it after a rejoin.

mod feed;
mod roster;
mod watch;

use std::{
    fmt,
    marker::PhantomData,
    sync::{Arc, Weak},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use treewarden_runtime::{ActorRef, AddressState, Monitor, MonitorEvent, wire::codec::named};

pub(crate) use self::roster::Roster;
pub use self::watch::{PresenceUpdate, PresenceWatch};
use self::{feed::Record, roster::HasEnded};
use crate::{
    Node,
    groups::{ClusterGroups, Directory, GroupError},
    membership::NodeId,
    topic::{NAME_BYTES_MAX, TopicError},
};

/// The prefix of the group that has the members of a topic.
pub(crate) const GROUP_PREFIX: &str = "~here/";

/// The maximum size of a member's key and value together, in bytes of MessagePack.
pub const MEMBER_BYTES_MAX: usize = 2048;

/// The actors that are present in a topic, such as the connections of a chat room. It is created by
/// [`Node::presence`], corresponds to Phoenix.Presence, and is cheap to clone.
///
/// An actor [joins](Self::join) with a key, such as a user ID, and a small value of type `V`. Several
/// actors can have the same key, such as one for each browser tab, and one actor can have several
/// keys.
///
/// # Guarantees
///
/// - A change applies to its own node at once, and reaches the other nodes after one network delay.
///   Gossip repairs a lost update, usually within a second or two.
/// - A member lasts through restarts of its actor, and ends when the actor stops without a restart.
/// - The members of a node are absent while gossip reports that node as unreachable or down. They
///   return when the node is reachable again, or has rejoined.
/// - Nodes that stay connected eventually list the same members. During a partition, each side lists
///   its own.
///
/// # Limits
///
/// Every node stores every member. A member counts toward its node's
/// [limit of directory entries](crate::NodeConfig::directory_entries_max). A topic without a member
/// or a watch uses no memory.
///
/// # Examples
///
/// ```
/// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
/// # use treewarden_cluster::presence::PresenceUpdate;
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// # let (a, b) = two_nodes().await?;
/// # let session = b.system().spawn(Counter(0));
/// let mut watch = a.presence::<String>("lobby")?.watch();
/// assert_eq!(watch.next().await, Some(PresenceUpdate::Snapshot(Vec::new())));
///
/// // On another node:
/// b.presence::<String>("lobby")?.join(&session, "ada", "typing".into())?;
///
/// let Some(PresenceUpdate::Joined(member)) = watch.next().await else { panic!() };
/// assert_eq!((member.key.as_str(), member.value.as_str()), ("ada", "typing"));
/// # Ok(())
/// # }
/// ```
#[doc(alias = "Tracker")]
pub struct ClusterPresence<V> {
    groups: ClusterGroups,
    group: Arc<str>,
    value: PhantomData<fn() -> V>,
}

/// The presence of one actor under one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Member<V> {
    /// Distinguishes this member from all others, including those with the same key. A new value
    /// has a new ID, and so has a member whose node has rejoined.
    pub id: String,
    /// The key with which the actor has joined.
    pub key: String,
    /// The value with which the actor has joined.
    pub value: V,
    /// The node on which the actor runs.
    pub node: NodeId,
}

/// The error of [`ClusterPresence::join`]. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PresenceError {
    /// The key and the value exceed [`MEMBER_BYTES_MAX`].
    #[error(
        "failed to join a topic's presence: the key and the value have {bytes} bytes, but the limit is {MEMBER_BYTES_MAX}"
    )]
    TooLarge {
        /// Their encoded size in bytes.
        bytes: usize,
    },
    /// The value cannot be encoded, or its own type cannot decode it.
    #[error("failed to join a topic's presence: the value cannot be sent to other nodes: {reason}")]
    Unencodable {
        /// The error of the encoder or decoder.
        reason: String,
    },
    /// This node has reached its limit of directory entries.
    #[error("failed to join a topic's presence: {0}")]
    Directory(#[source] GroupError),
}

impl Node {
    /// Returns the presence of the topic with this name. It is independent of the topic's messages
    /// and subscribers.
    ///
    /// All nodes must use value types with a compatible serde form. A node omits the members that it
    /// cannot decode, and logs a warning.
    ///
    /// # Errors
    ///
    /// Fails if the name is empty, or longer than [`NAME_BYTES_MAX`].
    pub fn presence<V>(&self, topic: &str) -> Result<ClusterPresence<V>, TopicError>
    where
        V: Serialize + DeserializeOwned,
    {
        if !(1..=NAME_BYTES_MAX).contains(&topic.len()) {
            return Err(TopicError::NameLength { bytes: topic.len() });
        }
        Ok(ClusterPresence {
            groups: self.groups(),
            group: format!("{GROUP_PREFIX}{topic}").into(),
            value: PhantomData,
        })
    }
}

impl<V: Serialize + DeserializeOwned> ClusterPresence<V> {
    /// Makes a local actor present under `key`, until it [leaves](Self::leave) or ends. An actor that
    /// has already ended does not become present.
    ///
    /// If the actor is present under that key with the same value, nothing changes, so an actor can
    /// join each time it starts. Another value replaces the earlier one. A watch then reports the
    /// join of the new member before the leave of the old one.
    ///
    /// # Errors
    ///
    /// See [`PresenceError`].
    #[doc(alias = "track", alias = "update")]
    pub fn join<M: Send + 'static>(
        &self,
        actor: &ActorRef<M>,
        key: &str,
        value: V,
    ) -> Result<(), PresenceError> {
        let note = encode(key, &value)?;
        let target = self.groups.target_of(actor);
        let directory = self.groups.directory();

        let joined = directory.change(|state| {
            // The monitor exists before the roster checks the actor, so no end falls between them.
            if !state.roster.knows(&target) {
                let following = follow(Arc::downgrade(directory), target.clone(), actor.monitor());
                self.groups.detach(following);
                state.roster.add_actor(&target, has_ended(actor.clone()));
            }
            (state.roster).join(&mut state.replica, &target, &self.group, key, note)
        });
        joined.map_err(PresenceError::Directory)
    }

    /// Ends the presence of a local actor under `key`, and returns whether it was present.
    #[doc(alias = "untrack")]
    pub fn leave<M: Send + 'static>(&self, actor: &ActorRef<M>, key: &str) -> bool {
        let target = self.groups.target_of(actor);
        let directory = self.groups.directory();
        directory
            .change(|state| (state.roster).leave(&mut state.replica, &target, &self.group, key))
    }

    /// Returns the members on all reachable nodes, in the order of their keys.
    #[doc(alias = "list")]
    #[must_use]
    pub fn members(&self) -> Vec<Member<V>> {
        let directory = self.groups.directory();
        let records = directory.with(|state| state.roster.records(&state.replica, &self.group));
        self.decode_all(&records)
    }

    /// Returns a snapshot of the members, followed by their joins and leaves. An actor receives them
    /// with [`Context::attach`](treewarden_runtime::Context::attach).
    #[doc(alias = "subscribe")]
    #[must_use]
    pub fn watch(&self) -> PresenceWatch<V> {
        PresenceWatch::new(self.clone())
    }

    fn decode_all(&self, records: &[Arc<Record>]) -> Vec<Member<V>> {
        let mut members = Vec::from_iter(records.iter().filter_map(|record| self.decode(record)));
        members.sort_by(|one, other| one.key.cmp(&other.key));
        members
    }

    fn decode(&self, record: &Record) -> Option<Member<V>> {
        let Record { address, note } = record;
        let (key, value) = decode(note)
            .inspect_err(|error| warn_of_undecodable(&self.groups, self.topic(), record, error))
            .ok()?;
        Some(Member {
            id: format!("{}/{}", address.node, address.target),
            key,
            value,
            node: address.node.clone(),
        })
    }
}

impl<V> ClusterPresence<V> {
    /// Returns the name of the topic.
    #[must_use]
    pub fn topic(&self) -> &str {
        &self.group[GROUP_PREFIX.len()..]
    }
}

impl<V> Clone for ClusterPresence<V> {
    fn clone(&self) -> Self {
        Self {
            groups: self.groups.clone(),
            group: self.group.clone(),
            value: PhantomData,
        }
    }
}

impl<V> fmt::Debug for ClusterPresence<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ClusterPresence({})", self.topic())
    }
}

/// Encodes a member as the note of its entry, which is text.
fn encode<V: Serialize + DeserializeOwned>(key: &str, value: &V) -> Result<String, PresenceError> {
    let unencodable = |reason| PresenceError::Unencodable { reason };
    let bytes = named::to_vec(&(key, value)).map_err(|error| unencodable(error.to_string()))?;
    if bytes.len() > MEMBER_BYTES_MAX {
        return Err(PresenceError::TooLarge { bytes: bytes.len() });
    }

    // Without this check, the join would succeed, and every node would omit the member.
    let note = BASE64_STANDARD.encode(bytes);
    decode::<V>(&note).map_err(unencodable)?;
    Ok(note)
}

fn decode<V: DeserializeOwned>(note: &str) -> Result<(String, V), String> {
    let bytes = BASE64_STANDARD
        .decode(note)
        .map_err(|error| error.to_string())?;
    named::from_bytes(&bytes).map_err(|error| error.to_string())
}

fn warn_of_undecodable(groups: &ClusterGroups, topic: &str, record: &Record, error: &str) {
    let now = tokio::time::Instant::now().into_std();
    if (groups.directory()).with(|state| state.roster.warnings.admits((), now)) {
        tracing::warn!(
            topic, node = %record.address.node, error,
            "failed to decode the value of a member, which this node omits from the topic's presence"
        );
    }
}

fn has_ended<M: Send + 'static>(actor: ActorRef<M>) -> HasEnded {
    Box::new(move || matches!(actor.state(), AddressState::Stopped | AddressState::Gone))
}

/// Removes the members of an actor whenever it stops without a restart, until it is gone.
async fn follow(directory: Weak<Directory>, target: String, mut monitor: Monitor) {
    while let Some(MonitorEvent::Down { .. }) = monitor.next().await {
        let Some(directory) = directory.upgrade() else {
            return;
        };
        directory.change(|state| state.roster.withdraw_if_ended(&mut state.replica, &target));
    }

    if let Some(directory) = directory.upgrade() {
        // The reference may be the last one, so it is dropped after the lock.
        drop(directory.change(|state| state.roster.remove_actor(&mut state.replica, &target)));
    }
}
