//! [`Replicated`]: what users implement.

use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_runtime::{Failure, Reply};
use treewarden_sharding::RemoteKey;

use crate::crdt::{Convergent, Replica};

/// A handler can't make a state longer than this, as it is written. A merge can; then handlers may still make it shorter.
pub const STATE_BYTES_MAX: usize = 1 << 20;

/// The state of an entity that all regions change, and what its messages do with it.
///
/// It is written and sent as a whole, with postcard. Equal states have to give equal bytes: use `BTreeMap`, and not `HashMap`.
pub trait Replicated: Convergent + Serialize + DeserializeOwned + Send + Sync + 'static {
    /// What it is found by.
    type Key: RemoteKey;
    /// The message type.
    type Msg: Send + 'static;

    /// Of its fields. Raise it when they change, and [`upgrade`](Self::upgrade) what was written before. States wait for a region that has a lower one.
    const VERSION: u32 = 1;

    /// Handles one message in this region. If that changes the state, it is made durable here before the next message, and sent to the others afterwards.
    ///
    /// # Errors
    ///
    /// Nothing is changed then, and the entity starts anew. The same follows if the state has forgotten something, because a field was replaced and not changed by
    /// its methods, or has grown beyond [`STATE_BYTES_MAX`].
    fn handle(&mut self, msg: Self::Msg, cx: &mut Change<'_, Self>) -> Result<(), Failure>;

    /// Reads the bytes of a lower [`VERSION`](Self::VERSION), from this region's store or from another region.
    ///
    /// # Errors
    ///
    /// The entity does not start, or the other region's states wait. None is passed over.
    fn upgrade(version: u32, bytes: &[u8]) -> Result<Self, Failure> {
        let _ = bytes;
        Err(Failure::msg(format!(
            "a state has version {version}, and this program {}: implement Replicated::upgrade",
            Self::VERSION
        )))
    }
}

/// What a handler can use besides its state.
pub struct Change<'c, S: Replicated> {
    pub(crate) key: &'c S::Key,
    pub(crate) replica: Replica,
    pub(crate) replies: Vec<Box<dyn FnOnce() + Send>>,
}

impl<S: Replicated> Change<'_, S> {
    /// The key of the entity.
    #[must_use]
    pub fn key(&self) -> &S::Key {
        self.key
    }

    /// Who makes this change.
    #[must_use]
    pub fn replica(&self) -> Replica {
        self.replica
    }

    /// Answers once the state is durable in this region. If that fails, the asker gets an error.
    pub fn reply<T: Send + 'static>(&mut self, reply: Reply<T>, answer: T) {
        self.replies.push(Box::new(move || reply.send(answer)));
    }
}

impl<S: Replicated> fmt::Debug for Change<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Change({:?} by {:?})", self.key, self.replica)
    }
}
