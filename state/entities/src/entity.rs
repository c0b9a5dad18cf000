//! The [`Entity`] trait.

use std::any::type_name;
use std::fmt;
use std::future::Future;

use treewarden_runtime::Failure;

use crate::context::EntityContext;
use crate::key::Key;

/// A lightweight [`Actor`](treewarden_runtime::Actor) that is addressed by a key.
///
/// An entity is activated by its first message, and dropped when it has been idle for a while.
/// State that it has not stored is then lost, as after a crash.
///
/// A panic in the destructor of an entity, or of its key, messages or errors, is logged and affects
/// no other entity.
///
/// # Examples
///
/// ```
/// use treewarden_entities::{Entity, EntityContext, Kind};
/// use treewarden_runtime::{Failure, Reply, System};
/// use treewarden_supervisor::Supervisor;
///
/// #[derive(Default)]
/// struct Cart {
///     items: Vec<String>,
/// }
///
/// enum CartMsg {
///     Add(String),
///     Count(Reply<usize>),
/// }
///
/// impl Entity for Cart {
///     type Key = String;
///     type Msg = CartMsg;
///     type Error = Failure;
///
///     async fn handle(&mut self, msg: CartMsg, _cx: &mut EntityContext<Self>) -> Result<(), Failure> {
///         match msg {
///             CartMsg::Add(item) => self.items.push(item),
///             CartMsg::Count(reply) => reply.send(self.items.len()),
///         }
///         Ok(())
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// let (carts, child) = Kind::new("carts", |_key: &String| Cart::default()).child();
/// let tree = Supervisor::one_for_one("app").child(child).start(&System::new("shop")).await?;
///
/// let alice = "alice".to_string();
/// carts.tell(&alice, CartMsg::Add("apples".into())).await?;
/// assert_eq!(carts.ask(&alice, CartMsg::Count).await?, 1);
/// # tree.shutdown().await;
/// # Ok(())
/// # }
/// ```
pub trait Entity: Sized + Send + 'static {
    /// The type of the key that addresses an entity.
    type Key: Key;
    /// The message type.
    type Msg: Send + 'static;
    /// The error type of the handlers. [`Failure`] accepts any standard error through `?`.
    type Error: Into<Failure> + Send;

    /// Runs at each activation, before the first message. Use it to load state.
    ///
    /// Messages wait until it returns. After an error, the activation is retried with backoff, up
    /// to the [failure limit](crate::Kind::failures_max).
    fn started(
        &mut self,
        cx: &mut EntityContext<Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send {
        let _ = cx;
        async { Ok(()) }
    }

    /// Handles one message.
    ///
    /// The next message for this key waits until this returns, while other entities continue. After
    /// an error or a panic, the message is lost and the next one activates a new incarnation. Other
    /// entities are not affected.
    fn handle(
        &mut self,
        msg: Self::Msg,
        cx: &mut EntityContext<Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Runs after the last message of an activation. Use it to clean up and to save state.
    ///
    /// The entity is not activated again until this returns. It does not run after a panic, a kill
    /// or a failed start, because the state cannot be trusted then.
    fn stopped(
        &mut self,
        reason: &EndReason,
        cx: &mut EntityContext<Self>,
    ) -> impl Future<Output = ()> + Send {
        let _ = (reason, cx);
        async {}
    }

    /// Returns the memory that this entity uses, in bytes.
    ///
    /// The result counts in the metrics and for [`Kind::memory_max`](crate::Kind::memory_max). This
    /// runs after each message, so it must be fast. Override it if the entity has much heap memory.
    /// A panic is logged, and the previous result stays in effect.
    fn memory(&self) -> usize {
        size_of::<Self>()
    }

    /// Returns whether the entity has work that its host cannot see, and so must not be passivated.
    /// Not part of the public API.
    #[doc(hidden)]
    fn is_busy_by_itself(&self) -> bool {
        false
    }

    /// Returns whether the actor of this entity has stopped itself. Not part of the public API.
    #[doc(hidden)]
    fn has_stopped(&self) -> bool {
        false
    }

    /// Returns whether the entity must be activated again before it handles a message. Not part of
    /// the public API.
    #[doc(hidden)]
    #[inline]
    fn needs_reactivation(&mut self) -> bool {
        false
    }

    /// Returns whether the entity has stored nothing, and so is evicted first. Not part of the
    /// public API.
    #[doc(hidden)]
    fn has_no_data(&mut self) -> bool {
        false
    }

    /// Returns the failure of the entity's background work, if it has failed. Not part of the
    /// public API.
    #[doc(hidden)]
    fn check_background(&mut self) -> Result<(), Failure> {
        Ok(())
    }

    /// Recovers from a failure of the background work. Not part of the public API.
    #[doc(hidden)]
    fn repair(
        &mut self,
        failure: Failure,
        cx: &mut EntityContext<Self>,
    ) -> impl Future<Output = ()> + Send {
        let _ = (failure, cx);
        async {}
    }

    /// Whether `handle` only passes messages on to an actor. Not part of the public API.
    #[doc(hidden)]
    const FORWARDS: bool = false;

    /// Returns a name for the message in failure reports, such as the name of its enum variant.
    fn label(msg: &Self::Msg) -> &'static str {
        let _ = msg;
        type_name::<Self::Msg>()
    }
}

/// The reason why an entity stopped.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum EndReason {
    /// It was idle for the [configured time](crate::Kind::idle_after).
    Idle,
    /// It was evicted, because [too many](crate::Kind::active_max) entities were active or they
    /// used [too much memory](crate::Kind::memory_max).
    Displaced,
    /// It [stopped itself](EntityContext::stop).
    Stopped,
    /// Its shard is moving to another node, which will handle its next message.
    Moved,
    /// Its tree is shutting down.
    Shutdown,
    /// A handler returned an error.
    Failed(Failure),
}

impl EndReason {
    /// Returns the name for logs and metric labels: `idle`, `displaced`, `stopped`, `moved`,
    /// `shutdown` or `failed`.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Idle => "idle",
            Self::Displaced => "displaced",
            Self::Stopped => "stopped",
            Self::Moved => "moved",
            Self::Shutdown => "shutdown",
            Self::Failed(_) => "failed",
        }
    }
}

impl fmt::Display for EndReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Failed(failure) => write!(f, "failed: {failure:#}"),
            other => f.write_str(other.kind()),
        }
    }
}
