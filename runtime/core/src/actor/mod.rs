//! The [`Actor`] trait, and everything that one actor consists of.
//!
//! An actor, its context, its reference and its cell need each other, so they share this folder.
//!
//! | file | subject |
//! |---|---|
//! | `mod`, `context`, `failure_handle` | the trait, and what its handlers can do |
//! | `reference`, `recipient` | references to an address |
//! | `tell`, `ask`, `blocking`, `withdrawal` | sending messages |
//! | `deadline` | the timer of an ask |
//! | `cell/` | the state that all references share, and the run loop |
//! | `timer/`, `tasks/`, `monitor/` | further sources of an actor's messages |
//! | `host`, `guest` | addresses that a supervisor starts; lightweight actors inside an actor |
//! | `watchdog/`, `deadlock/` | detection of slow handlers and of deadlocks |
//! | `idle` | freeing the memory of idle actors |
//! | `drain_guard` | remote senders that a drain waits for |
//! | `injection` | the hook for fault injection |

pub(crate) mod ask;
pub(crate) mod blocking;
pub(crate) mod cell;
pub(crate) mod context;
mod deadline;
pub(crate) mod deadlock;
pub(crate) mod drain_guard;
pub(crate) mod drain_refusal;
pub(crate) mod failure_handle;
pub(crate) mod guest;
#[doc(hidden)]
pub mod host;
pub(crate) mod idle;
#[doc(hidden)]
pub mod injection;
pub(crate) mod monitor;
pub(crate) mod recipient;
pub(crate) mod reference;
pub(crate) mod tasks;
pub(crate) mod tell;
pub(crate) mod timer;
pub(crate) mod watchdog;
pub(crate) mod withdrawal;

use std::{any::type_name, future::Future};

use crate::{
    actor::context::Context,
    failure::{Failure, exit::ExitReason},
};

/// State, and the handler for the messages that change it.
///
/// An actor has one message type, usually an enum. Messages are stored inline in the mailbox, and
/// handler futures are not boxed.
///
/// ```
/// use treewarden_runtime::{Actor, Context, Failure, Reply, System};
///
/// struct Counter {
///     total: u64,
/// }
///
/// enum CounterMsg {
///     Add(u64),
///     Total(Reply<u64>),
/// }
///
/// impl Actor for Counter {
///     type Msg = CounterMsg;
///     type Error = Failure;
///
///     async fn handle(&mut self, msg: CounterMsg, _cx: &mut Context<Self>) -> Result<(), Failure> {
///         match msg {
///             CounterMsg::Add(n) => self.total += n,
///             CounterMsg::Total(reply) => reply.send(self.total),
///         }
///         Ok(())
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// let system = System::new("demo");
/// let counter = system.spawn(Counter { total: 0 });
/// counter.tell(CounterMsg::Add(2)).await?;
/// assert_eq!(counter.ask(CounterMsg::Total).await?, 2);
/// # Ok(())
/// # }
/// ```
#[diagnostic::on_unimplemented(
    note = "if `{Self}` is a durable entity, import `treewarden::app::Context` instead of the \
            `Context` of actors"
)]
#[doc(alias = "gen_server", alias = "GenServer", alias = "Behavior")]
pub trait Actor: Sized + Send + 'static {
    /// The message type.
    type Msg: Send + 'static;
    /// The error type of the handlers. [`Failure`] accepts any standard error through `?`, and
    /// `anyhow::Error`.
    type Error: Into<Failure> + Send;

    /// Runs once, before the first message. An error here is a failed start.
    #[doc(alias = "pre_start", alias = "preStart", alias = "on_start")]
    fn started(
        &mut self,
        cx: &mut Context<Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send {
        let _ = cx;
        async { Ok(()) }
    }

    /// Handles one message. The next one waits until this returns.
    ///
    /// An error ends the incarnation with [`ExitReason::Failed`], a panic with
    /// [`ExitReason::Panicked`]. The message is not retried; it is recorded as the suspect. The
    /// messages behind it wait for the next incarnation, if there is one.
    ///
    /// A kill drops this future at its next await.
    #[doc(alias = "handle_call", alias = "handle_cast", alias = "handle_info")]
    #[doc(alias = "receive")]
    fn handle(
        &mut self,
        msg: Self::Msg,
        cx: &mut Context<Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Runs once, after the last message: for cleanup. The next incarnation starts only when this
    /// is done.
    ///
    /// It runs after an orderly stop and after a handler returned an error. It does not run after a
    /// panic, a kill or a failed start, because the state cannot be trusted then.
    #[doc(alias = "terminate", alias = "post_stop", alias = "postStop")]
    #[doc(alias = "on_stop")]
    fn stopped(
        &mut self,
        reason: &ExitReason,
        cx: &mut Context<Self>,
    ) -> impl Future<Output = ()> + Send {
        let _ = (reason, cx);
        async {}
    }

    /// A name for the message in reports, used if the actor crashes while handling it: the name of
    /// the enum variant, for example.
    fn label(msg: &Self::Msg) -> &'static str {
        let _ = msg;
        type_name::<Self::Msg>()
    }
}
