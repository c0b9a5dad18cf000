//! The checks that keep a node from serving entities after its session has expired.
//!
//! A process that resumes after a pause has not run its timers yet, so its shards are still open
//! although another node may own them. Both checks therefore read the clock:
//!
//! - The host checks before it passes a message to an entity. If the session has expired, the
//!   message stays in the entity's queue and moves to the next owner when the shard is closed.
//! - A [`ReplyGuard`] checks again when the reply is released, however late that is.
//!
//! A session that can be evicted may end before it expires. The guard then also holds a reply back
//! until a renewal confirms that the node had its session when the handler started.

use std::fmt;
use std::sync::{Arc, OnceLock};

use futures_util::future::BoxFuture;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};
use treewarden_runtime::plumbing::guest;
use treewarden_runtime::{AskError, MessageContext};

/// Receives whether a session was [confirmed](Session::when_confirmed).
pub type OnConfirmed = Box<dyn FnOnce(bool) + Send>;

/// The lease under which a node owns its shards.
pub trait Session: Send + Sync + 'static {
    /// Returns whether the lease has certainly not expired. It is called for every message.
    ///
    /// Once it has returned `false`, it must keep doing so, and all shards that were opened under
    /// this session must be closed.
    fn is_valid(&self) -> bool;

    /// Returns the current time on the session's clock if it may have been evicted by now.
    fn unconfirmed_now(&self) -> Option<u64> {
        None
    }

    /// Calls `then` once a renewal proves that the session was held at that time, or none can.
    fn when_confirmed(&self, _time: u64, then: OnConfirmed) {
        then(self.is_valid());
    }
}

/// The session under which an entity has received a message.
struct BoundSession {
    session: Arc<dyn Session>,
    unconfirmed: Option<Box<Unconfirmed>>,
}

/// A handler that has started without a recent renewal.
struct Unconfirmed {
    started: u64,
    /// The deadline of the caller.
    deadline: Option<Instant>,
}

/// Links the replies in a message to the session under which an entity received the message.
///
/// The default guard does nothing. Neither does the guard of a message that leaves this node
/// unhandled, because the node that handles it has a guard of its own.
#[derive(Clone, Default)]
pub struct ReplyGuard(Option<Arc<OnceLock<BoundSession>>>);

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
    pub(crate) fn bind(self, session: &Arc<dyn Session>, context: Option<&MessageContext>) {
        let Some(bound) = self.0 else {
            return;
        };
        let unconfirmed = session.unconfirmed_now().map(|started| {
            let deadline = context.and_then(MessageContext::deadline);
            Box::new(Unconfirmed { started, deadline })
        });
        bound.get_or_init(|| BoundSession {
            session: session.clone(),
            unconfirmed,
        });
    }

    #[inline]
    fn unconfirmed(&self) -> Option<(&dyn Session, &Unconfirmed)> {
        let bound = self.0.as_ref()?.get()?;
        Some((&*bound.session, bound.unconfirmed.as_deref()?))
    }

    /// Returns whether a reply must wait for its [`confirmation`](Self::confirmation).
    #[inline]
    pub(crate) fn must_wait(&self) -> bool {
        self.unconfirmed().is_some()
    }

    /// Waits for the renewal that allows a reply, until the caller's deadline.
    #[cold]
    pub(crate) fn confirmation(self) -> BoxFuture<'static, Result<(), AskError>> {
        let deadline = self.unconfirmed().and_then(|(_, start)| start.deadline);
        let (send, released) = oneshot::channel();
        self.release_to(Ok(()), move |result| _ = send.send(result));

        Box::pin(async move {
            let released = match deadline {
                Some(at) => timeout_at(at, released).await.or(Err(AskError::Timeout))?,
                None => released.await,
            };
            released.unwrap_or(Err(AskError::Disconnected))
        })
    }

    /// Returns the error for a reply that is being failed. It is not safe to retry if the entity has
    /// received the request, and has forwarded the reply in a message that is now discarded.
    pub(crate) fn truthful(&self, error: AskError) -> AskError {
        let was_received = self.0.as_ref().is_some_and(|bound| bound.get().is_some());
        if was_received && guest::is_outside_its_request() {
            error.after_forwarding()
        } else {
            error
        }
    }

    /// Like [`release`](Self::release), but first waits for a renewal if that is necessary.
    pub fn release_to<T: Send + 'static>(
        &self,
        reply: Result<T, AskError>,
        send: impl FnOnce(Result<T, AskError>) + Send + 'static,
    ) {
        let Some((session, start)) = self.unconfirmed().filter(|_| reply.is_ok()) else {
            return send(self.release(reply.map_err(|error| self.truthful(error))));
        };
        let then = move |is_confirmed| {
            send(if is_confirmed {
                reply
            } else {
                Err(AskError::Disconnected)
            });
        };
        session.when_confirmed(start.started, Box::new(then));
    }

    /// Returns `reply`, unless the session has expired.
    ///
    /// # Errors
    ///
    /// [`AskError::Disconnected`] if it has, because the request may have taken effect.
    #[inline]
    pub fn release<T>(&self, reply: Result<T, AskError>) -> Result<T, AskError> {
        match self.0.as_ref().and_then(|bound| bound.get()) {
            Some(bound) if reply.is_ok() && !bound.session.is_valid() => {
                Err(AskError::Disconnected)
            }
            _ => reply,
        }
    }
}

impl fmt::Debug for ReplyGuard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ReplyGuard").field(&self.is_armed()).finish()
    }
}
