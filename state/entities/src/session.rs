//! The checks that keep a node from serving entities after its session has expired.
//!
//! A process that resumes after a pause has not run its timers yet, so its shards are still open
//! although another node may own them. Both checks therefore read the clock:
//!
//! - The host checks before it passes a message to an entity. If the session has expired, the
//!   message stays in the entity's queue and moves to the next owner when the shard is closed.
//! - A [`ReplyGuard`] checks again when the reply is released, however late that is.

use std::fmt;
use std::sync::{Arc, OnceLock};

use treewarden_runtime::AskError;

/// The lease under which a node owns its shards.
pub trait Session: Send + Sync + 'static {
    /// Returns whether the lease is certainly still held. It is called for every message.
    ///
    /// Once it has returned `false`, it must keep doing so, and all shards that were opened under
    /// this session must be closed.
    fn is_valid(&self) -> bool;
}

/// Links the replies in a message to the session under which an entity received the message.
///
/// The default guard does nothing. Neither does the guard of a message that leaves this node
/// unhandled, because the node that handles it has a guard of its own.
#[derive(Clone, Default)]
pub struct ReplyGuard(Option<Arc<OnceLock<Arc<dyn Session>>>>);

impl ReplyGuard {
    /// Creates a guard for a message that contains replies. Clones share the session.
    #[must_use]
    pub fn armed() -> Self {
        Self(Some(Arc::default()))
    }

    /// Returns whether this is not the default guard.
    #[inline]
    #[must_use]
    pub fn is_armed(&self) -> bool {
        self.0.is_some()
    }

    /// Records that an entity receives the message under `session`.
    pub(crate) fn bind(self, session: &Arc<dyn Session>) {
        if let Some(bound) = self.0 {
            bound.get_or_init(|| session.clone());
        }
    }

    /// Returns `reply`, unless the session has expired.
    ///
    /// # Errors
    ///
    /// [`AskError::Disconnected`] if it has, because the request may have taken effect.
    #[inline]
    pub fn release<T>(&self, reply: Result<T, AskError>) -> Result<T, AskError> {
        match self.0.as_ref().and_then(|bound| bound.get()) {
            Some(session) if reply.is_ok() && !session.is_valid() => Err(AskError::Disconnected),
            _ => reply,
        }
    }
}

impl fmt::Debug for ReplyGuard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ReplyGuard").field(&self.is_armed()).finish()
    }
}
