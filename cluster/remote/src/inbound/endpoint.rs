//! Endpoints: receivers that take messages directly from a link's reader, without a mailbox. This
//! is the internal API for sharding, and can change in any version.
//!
//! A node can have thousands of endpoints, each with a few messages at a time. Each has its own
//! channel, and therefore its own order and credit, but their short messages share frames.

use std::{fmt, pin::Pin, sync::Arc};

use treewarden_membership::swim::NodeId;
use treewarden_runtime::MessageContext;

use super::channel::{Channel, Inbound, Receiver, Start};
use crate::{codec::CodecError, frame::OpenRefusal, message::RemoteMessage};

/// A receiver of messages from other nodes. Its methods run in a link's reader, and must not block.
pub trait Endpoint<M>: Send + Sync + 'static {
    /// Takes a message if that needs no waiting.
    fn offer(&self, message: M, context: Option<&MessageContext>) -> Offered<M>;

    /// Waits until a message that was [returned](Offered::Full) should be offered again.
    fn capacity(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>>;

    /// Reports a message that failed to decode. Its sender is notified.
    fn undecodable(&self, sender: &NodeId, payload: &[u8], error: &CodecError);
}

/// The result of [`Endpoint::offer`].
#[derive(Debug)]
pub enum Offered<M> {
    /// The endpoint has taken the message.
    Taken,
    /// It has taken the message, and the reader should let other tasks run.
    Congested,
    /// The message waits in its channel, whose sender gets no credit for it.
    Full(M),
    /// The endpoint has stopped. The sender opens a new channel for its next message.
    Gone(M),
}

/// An endpoint together with the encoding in which its messages arrive.
pub struct Entrance(Box<Open>);

type Open = dyn FnOnce(Start) -> Box<dyn Inbound>;

impl Entrance {
    /// Decodes messages as `W`, and converts them for `endpoint`.
    pub fn new<W: RemoteMessage, M: From<W> + Send + 'static>(
        endpoint: Arc<dyn Endpoint<M>>,
    ) -> Self {
        Self(Box::new(|start| {
            let receiver = Receiver::Endpoint(endpoint);
            Box::new(Channel::<W, M>::new(start, receiver))
        }))
    }

    pub(crate) fn open(self, start: Start) -> Box<dyn Inbound> {
        (self.0)(start)
    }
}

impl fmt::Debug for Entrance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Entrance").finish_non_exhaustive()
    }
}

/// Finds the endpoint for a channel, given the last segment of the target's name, and the name and
/// the version of the message type.
pub type Resolver = Arc<dyn Fn(&str, &str, u32) -> Result<Entrance, OpenRefusal> + Send + Sync>;
