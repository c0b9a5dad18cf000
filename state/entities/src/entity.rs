//! [`Entity`]: what the user implements.

use std::any::type_name;
use std::fmt;
use std::future::Future;

use treewarden_runtime::Failure;

use crate::context::EntityContext;
use crate::key::Key;

/// State that is found by a key, and the handler for the messages that change it: an [`Actor`](treewarden_runtime::Actor) of which there can be
/// millions.
///
/// It starts when its first message comes, and is dropped when nobody has needed it for a while. What it has not stored is gone then, as after a crash.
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
    /// What it is found by.
    type Key: Key;
    /// The message type.
    type Msg: Send + 'static;
    /// The error type of the handlers. [`Failure`] accepts any standard error through `?`.
    type Error: Into<Failure> + Send;

    /// Runs once, before the first message, which waits meanwhile: the place to load what it needs.
    ///
    /// After an error it is tried again, a little later each time, as long as the [limit](crate::Kind::failures_max) allows.
    fn started(
        &mut self,
        cx: &mut EntityContext<Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send {
        let _ = cx;
        async { Ok(()) }
    }

    /// Handles one message. The next one for this key waits until this returns; other entities go on meanwhile.
    ///
    /// After an error or a panic the entity starts anew with the next message, and this one is gone. Nothing else ends with it.
    fn handle(
        &mut self,
        msg: Self::Msg,
        cx: &mut EntityContext<Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Runs once, after the last message: for cleanup, and to store what is to be there next time. The entity is not started again before this is done.
    ///
    /// Not after a panic, a kill or a failed start, because the state cannot be trusted then.
    fn stopped(
        &mut self,
        reason: &EndReason,
        cx: &mut EntityContext<Self>,
    ) -> impl Future<Output = ()> + Send {
        let _ = (reason, cx);
        async {}
    }

    /// How many bytes it takes, for figures and for [`Kind::memory_max`](crate::Kind::memory_max). Read after each message, so it has to be quick. Write it out
    /// if the entity holds much on the heap.
    fn memory(&self) -> usize {
        size_of::<Self>()
    }

    /// Whether it has work of which its host knows nothing, and so must not go to sleep. No part of the interface.
    #[doc(hidden)]
    fn is_busy_by_itself(&self) -> bool {
        false
    }

    /// Returns whether the actor of this entity has stopped itself. Not part of the public API.
    #[doc(hidden)]
    fn has_stopped(&self) -> bool {
        false
    }

    /// Whether `handle` only passes messages on to an actor. Not part of the public API.
    #[doc(hidden)]
    const FORWARDS: bool = false;

    /// A name for the message in reports, used if the entity fails while handling it: the name of the enum variant, for example.
    fn label(msg: &Self::Msg) -> &'static str {
        let _ = msg;
        type_name::<Self::Msg>()
    }
}

/// Why an entity ended.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum EndReason {
    /// Nobody had needed it for [as long as is allowed](crate::Kind::idle_after).
    Idle,
    /// Others needed the room more: [too many](crate::Kind::awake_max) were awake, or took [too much memory](crate::Kind::memory_max).
    Displaced,
    /// It [said so](EntityContext::stop).
    Stopped,
    /// Its shard goes to another node. The next message for it is handled there.
    Moved,
    /// The tree in which it lives is shutting down.
    Shutdown,
    /// A handler returned an error.
    Failed(Failure),
}

impl EndReason {
    /// One word for logs and metric labels: `idle`, `displaced`, `stopped`, `moved`, `shutdown`, `failed`.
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
