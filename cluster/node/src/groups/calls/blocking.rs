//! Calls through an [`ActorHandle`] from synchronous code.
//!
//! They poll the ordinary futures and park the thread in between, as the blocking calls of a local
//! reference do.

use std::{
    pin::{Pin, pin},
    time::Duration,
};

use tokio::{runtime::Handle, task::coop::unconstrained};
use treewarden_runtime::{
    AskError, BlockingAskError, MessageContext,
    plumbing::{Withdrawal, block_on, is_async_context},
};

use super::{ActorHandle, HandleAsk, HandleTell, Route};
use crate::{
    groups::{ClusterRef, ClusterTellError},
    remote::{RemoteAskError, RemoteMessage},
};

/// How long a blocked ask waits beyond its timeout for the runtime's timer, whose error also says
/// whether the request was sent. The ask ends after that even if the runtime is stuck.
const TIMER_ALLOWANCE: Duration = Duration::from_millis(100);

/// The error of [`HandleTell::blocking`] or [`HandleAsk::blocking`], which call an actor from
/// synchronous code. An awaited tell or ask returns the error `E` itself.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum BlockingCallError<E> {
    /// The caller is async code, which must not block. The message was not sent.
    #[error("`blocking` was called from async code; the message was not sent, use `.await`")]
    InAsyncContext,
    /// A tell was still waiting at its timeout, and was cancelled.
    #[error(
        "the tell was still waiting for capacity or a receiver at its timeout, and was cancelled"
    )]
    Timeout,
    /// The call failed as it would in async code. This includes the timeout of an ask.
    #[error(transparent)]
    Failed(E),
}

impl<M: RemoteMessage> HandleTell<'_, M> {
    /// Completes the tell from synchronous code, in place of `.await`. It blocks the thread for up to
    /// `timeout`.
    ///
    /// Call it from a plain thread, an FFI callback, `spawn_blocking` or `block_in_place`.
    ///
    /// # Errors
    ///
    /// See [`BlockingCallError`]. In async code, the tell fails if it would have to wait.
    pub fn blocking(
        mut self,
        timeout: Duration,
    ) -> Result<(), BlockingCallError<ClusterTellError<M>>> {
        let may_block = !is_async_context();
        let runtime = self.handle.runtime();
        let _entered = runtime.as_ref().map(Handle::enter);

        // A tell that is already queued can yield once, so the first poll does not count.
        let mut tell = unconstrained(&mut self);
        let mut wait = |timeout| block_on(&mut |cx| Pin::new(&mut tell).poll(cx), timeout);
        let timeout = if may_block { timeout } else { Duration::ZERO };
        if let Some(told) = wait(Duration::ZERO).or_else(|| wait(timeout)) {
            return told.map_err(BlockingCallError::Failed);
        }

        // The receiver can take a waiting message until the moment of its withdrawal.
        match self.withdraw() {
            Withdrawal::TooLate => Ok(()),
            Withdrawal::Done if may_block => Err(BlockingCallError::Timeout),
            Withdrawal::Done => Err(BlockingCallError::InAsyncContext),
        }
    }
}

impl<M: RemoteMessage, T: Send + 'static> HandleAsk<'_, M, T> {
    /// Completes the ask from synchronous code, in place of `.timeout(timeout).await`.
    ///
    /// Call it from a plain thread, an FFI callback, `spawn_blocking` or `block_in_place`.
    ///
    /// # Errors
    ///
    /// See [`BlockingCallError`]. In async code, the ask always fails and sends nothing.
    pub fn blocking(mut self, timeout: Duration) -> Result<T, BlockingCallError<RemoteAskError>> {
        if is_async_context() {
            return Err(BlockingCallError::InAsyncContext);
        }

        let answer = match self.ask_locally(timeout) {
            Some(answer) => answer,
            None => self.ask_on_the_nodes_runtime(timeout),
        };
        answer.map_err(BlockingCallError::Failed)
    }

    /// Asks a local actor or router, which needs no runtime. Returns `None` for other handles.
    fn ask_locally(&mut self, timeout: Duration) -> Option<Result<T, RemoteAskError>> {
        let answer = match &self.handle.0 {
            Route::Actor(ClusterRef::Local(actor)) => {
                let ask = actor.ask(self.question.take()?);
                match self.terms.context.take() {
                    Some(context) => ask.context(context).blocking(timeout),
                    None => ask.blocking(timeout),
                }
            }
            Route::Router(router) => {
                let question = self.question.take()?;
                let ask = || router.blocking_ask(question, timeout);
                match self.terms.context.take() {
                    Some(context) => with_context(context, ask),
                    None => ask(),
                }
            }
            _ => return None,
        };
        Some(answer.map_err(|error| match error {
            BlockingAskError::Failed(error) => error.into(),
            _ => RemoteAskError::NoReceiver {
                target: self.handle.describe(),
            },
        }))
    }

    fn ask_on_the_nodes_runtime(self, timeout: Duration) -> Result<T, RemoteAskError> {
        let runtime = self.handle.runtime().ok_or(RemoteAskError::ShutDown)?;
        let _entered = runtime.enter();

        let mut ask = self.timeout(timeout);
        let limit = timeout.saturating_add(TIMER_ALLOWANCE);
        block_on(&mut |cx| Pin::new(&mut ask).poll(cx), limit)
            .unwrap_or(Err(AskError::Timeout.into()))
    }
}

/// Calls `send` so that its messages inherit `context`.
fn with_context<T>(context: MessageContext, send: impl FnOnce() -> T) -> T {
    let mut scoped = pin!(context.scope(async { send() }));
    block_on(&mut |cx| scoped.as_mut().poll(cx), Duration::ZERO).expect("the future never waits")
}

impl<M: RemoteMessage> ActorHandle<M> {
    /// Returns the runtime of the handle's node, which provides the timers for a plain thread. A
    /// local handle has none, and neither does one whose node was dropped.
    fn runtime(&self) -> Option<Handle> {
        let links = match &self.0 {
            Route::Actor(ClusterRef::Local(_)) | Route::Router(_) => None,
            Route::Actor(ClusterRef::Remote(actor)) => actor.links(),
            Route::Name(named) => named.groups.directory.links(),
            Route::Key(key) => key.groups().directory.links(),
            Route::Group(router) => router.groups().directory.links(),
        };
        Some(links?.runtime().clone())
    }
}
