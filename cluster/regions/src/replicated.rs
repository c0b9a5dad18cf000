//! The [`Replicated`] trait.

use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_runtime::{Failure, Reply};
use treewarden_sharding::RemoteKey;

use crate::crdt::{Convergent, Replica};

/// The largest encoded size, in bytes, to which a handler can grow a state.
///
/// A merge can exceed this limit. Handlers can then still shrink the state.
pub const STATE_BYTES_MAX: usize = 1 << 20;

/// The state of an entity that all regions can change, and the handler of its messages.
///
/// The key and the whole state are stored and sent with postcard. Equal states must encode to equal
/// bytes, so use `BTreeMap` instead of `HashMap`. A change is rejected if postcard would not read its
/// key or its state back, as with a JSON value, a tagged or untagged enum, or a variant after one with
/// `#[serde(skip)]`. If values of such an enum are already stored, keep the numbers of its variants:
/// put a unit variant without `skip` in the position of the skipped one.
pub trait Replicated: Convergent + Serialize + DeserializeOwned + Send + Sync + 'static {
    /// The type of the key that addresses an entity.
    type Key: RemoteKey;
    /// The message type.
    type Msg: Send + 'static;

    /// The version of the state's fields.
    ///
    /// Increase it when the fields change, and implement [`upgrade`](Self::upgrade) for older data.
    /// Replication to a region with a lower version waits until that region is updated.
    const VERSION: u32 = 1;

    /// Handles one message in this region.
    ///
    /// A changed state is made durable here before the next message, and then sent to the other
    /// regions. A change that would exceed [`STATE_BYTES_MAX`] is discarded, and its caller gets
    /// [`AskError::TooLarge`](treewarden_runtime::AskError::TooLarge).
    ///
    /// # Errors
    ///
    /// After an error, the state is unchanged and the entity restarts. The same happens if the
    /// state has lost CRDT metadata, because a field was replaced instead of changed through its
    /// methods.
    fn handle(&mut self, msg: Self::Msg, cx: &mut Change<'_, Self>) -> Result<(), Failure>;

    /// Decodes a state of a lower [`VERSION`](Self::VERSION), from the local store or another
    /// region.
    ///
    /// # Errors
    ///
    /// After an error, the entity does not start, or the other region's states wait. No state is
    /// skipped.
    fn upgrade(version: u32, bytes: &[u8]) -> Result<Self, Failure> {
        let _ = bytes;
        Err(Failure::msg(format!(
            "failed to read a state of version {version} as version {}; implement Replicated::upgrade",
            Self::VERSION
        )))
    }
}

/// The context of a handler: its key, its replica id and its replies.
pub struct Change<'c, S: Replicated> {
    pub(crate) key: &'c S::Key,
    pub(crate) replica: Replica,
    pub(crate) replies: Vec<Box<dyn FnOnce() + Send>>,
}

impl<S: Replicated> Change<'_, S> {
    /// Returns the key of the entity.
    #[must_use]
    pub fn key(&self) -> &S::Key {
        self.key
    }

    /// Returns the replica that makes this change.
    #[must_use]
    pub fn replica(&self) -> Replica {
        self.replica
    }

    /// Replies when the state is durable in this region. If the write fails, the caller gets an
    /// error.
    pub fn reply<T: Send + 'static>(&mut self, reply: Reply<T>, answer: T) {
        self.replies.push(Box::new(move || reply.send(answer)));
    }
}

impl<S: Replicated> fmt::Debug for Change<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Change({:?} by {:?})", self.key, self.replica)
    }
}
