//! The [`Actor`] trait.

use std::{any::type_name, future::Future};

use crate::{context::Context, exit::ExitReason, failure::Failure};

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
    /// The error type of the handlers. [`Failure`] accepts any standard error through `?`.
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
