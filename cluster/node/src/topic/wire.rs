//! The messages between the topics of two nodes.

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use treewarden_runtime::{Reply, plumbing::topics::Demand};

use crate::{
    membership::NodeId,
    remote::{CodecError, Packed, Payload, RemoteMessage, from_message_pack},
};

/// The endpoints for an [`Announcement`] and a [`Delivery`], and the prefix of their names.
pub(super) const ANNOUNCEMENTS: &str = "~topics/announcements";
pub(super) const DELIVERIES: &str = "~topics/deliveries";
pub(super) const PREFIX: &str = "~topics";

/// Tells a node for which topics the sender has subscribers. Applying it twice does no harm.
#[derive(Serialize, Deserialize)]
pub(super) struct Announcement {
    pub(super) from: NodeId,
    pub(super) session: u64,
    /// Whether the receiver must first forget the earlier announcements.
    pub(super) starts_over: bool,
    /// `None` stands for a topic that has lost its last subscriber.
    pub(super) topics: Vec<(String, Option<WireDemand>)>,
    pub(super) reply: Reply<Applied>,
}

impl RemoteMessage for Announcement {
    const NAME: &'static str = "treewarden/topics";
    const VERSION: u32 = 1;
}

#[derive(Serialize, Deserialize)]
pub(super) struct WireDemand(#[serde(with = "DemandFormat")] pub(super) Demand);

#[derive(Serialize, Deserialize)]
#[serde(remote = "Demand")]
enum DemandFormat {
    Stopped,
    Prompt,
    Waiting,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Applied {
    Yes {
        /// Whether the node has ever published a message.
        has_published: bool,
    },
    /// The sender is not a member in the receiver's view, or must start over.
    UnknownSender,
}

/// A message to a node with subscribers. All topics share one channel, which keeps these in order.
#[derive(Serialize, Deserialize)]
pub(super) enum Delivery {
    Publication {
        at: Position,
        topic: String,
        /// `None` reports that the publisher has given up on the message.
        body: Option<Packed>,
    },
    /// Reveals the loss of the last publications. `at` is the position of the next one.
    Checkpoint { at: Position, reply: Reply<()> },
    /// Asks for the exposed name of the relay that holds earlier messages of a topic, if there is one.
    FindRelay {
        topic: String,
        reply: Reply<Option<String>>,
    },
}

/// The number of publications that were meant for a node before, including lost ones.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) session: u64,
    pub(super) sequence: u64,
}

impl RemoteMessage for Delivery {
    // Without the library's prefix, a node that leaves delivers them as it does the user's tells.
    const NAME: &'static str = "~topic";
    const VERSION: u32 = 2;
}

/// A message of a topic, which is encoded once for all nodes.
#[derive(Serialize, Deserialize)]
pub(super) struct Body<T>(pub(super) T);

impl<T: Serialize + DeserializeOwned + Send + 'static> RemoteMessage for Body<T> {
    const NAME: &'static str = "~topic-body";
    const VERSION: u32 = 1;
    const IS_SELF_DESCRIBING: bool = true;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        out.message_pack(&self.0)
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        from_message_pack(bytes).map(Self)
    }
}
