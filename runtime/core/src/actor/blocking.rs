//! Tells and asks for synchronous code: plain threads, blocking tasks and FFI callbacks.
//!
//! They poll the ordinary futures and park the thread in between. They use no tokio timer, so their
//! timeouts also expire if the actor's runtime is blocked or gone.

use std::{
    fmt,
    future::Future,
    pin::Pin,
    task::{Context, Poll, Waker},
    thread,
    time::{Duration, Instant},
};

use tokio::{runtime::Handle, task::coop::poll_proceed};
use treewarden_base::env::thread::unparker;

use crate::{
    actor::{ask::Ask, reference::ActorRef, tell::Tell},
    message::{
        error::{AskError, NO_WORKER_FOR_ASK, NO_WORKER_FOR_TELL, TellError},
        reply::Reply,
    },
};

impl<M: Send + 'static> ActorRef<M> {
    /// Queues `message` from synchronous code. If the mailbox is full, it blocks the thread for up
    /// to `timeout`.
    ///
    /// Call it from a plain thread, an FFI callback, `spawn_blocking` or `block_in_place`.
    ///
    /// # Errors
    ///
    /// Every error returns the message, which was not queued. In async code, the call always fails
    /// with [`InAsyncContext`](BlockingTellError::InAsyncContext), because it could block the
    /// thread that the actor needs. Use [`tell`](Self::tell) or [`try_tell`](Self::try_tell) there.
    pub fn blocking_tell(&self, message: M, timeout: Duration) -> Result<(), BlockingTellError<M>> {
        if is_async_context() {
            return Err(BlockingTellError::InAsyncContext(message));
        }
        self.tell(message).blocking(timeout)
    }

    /// Sends a request from synchronous code, and blocks the thread until the reply arrives or
    /// `timeout` expires. A request that is still in the mailbox then is not handled.
    ///
    /// Call it from a plain thread, an FFI callback, `spawn_blocking` or `block_in_place`.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use treewarden_runtime::{Actor, Context, Failure, Reply, System};
    /// # struct Doubler;
    /// # impl Actor for Doubler {
    /// #     type Msg = (u64, Reply<u64>);
    /// #     type Error = Failure;
    /// #     async fn handle(&mut self, (n, reply): Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
    /// #         reply.send(2 * n);
    /// #         Ok(())
    /// #     }
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let doubler = System::new("demo").spawn(Doubler);
    /// let callback = move || doubler.blocking_ask(|reply| (21, reply), Duration::from_secs(60));
    /// assert_eq!(tokio::task::spawn_blocking(callback).await??, 42);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Fails like [`ask`](Self::ask). In async code, the call always fails with
    /// [`InAsyncContext`](BlockingAskError::InAsyncContext) and sends nothing, because it could
    /// block the thread that the actor needs.
    pub fn blocking_ask<T, F>(&self, question: F, timeout: Duration) -> Result<T, BlockingAskError>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        self.ask(question).blocking(timeout)
    }
}

impl<M: Send + 'static> Tell<'_, M> {
    /// Completes the tell from synchronous code, in place of `.await`. With a generated client, write
    /// `counter.add(1).blocking(timeout)`.
    ///
    /// # Errors
    ///
    /// Fails like [`ActorRef::blocking_tell`], with one difference. A tell is queued when it is
    /// created if the mailbox has capacity, so in async code it fails only if it was not queued.
    pub fn blocking(mut self, timeout: Duration) -> Result<(), BlockingTellError<M>> {
        if is_async_context() {
            return match self.cancel() {
                Some(message) => Err(BlockingTellError::InAsyncContext(message)),
                None => Ok(()),
            };
        }

        loop {
            match block_on(&mut |cx| Pin::new(&mut self).poll(cx), timeout) {
                Some(told) => return told.map_err(BlockingTellError::Rejected),
                None if self.is_waiting() => break,
                // The tell has its result, and has only yielded.
                None => {}
            }
        }
        match self.cancel() {
            Some(message) => Err(BlockingTellError::Timeout(message)),
            None => Ok(()),
        }
    }
}

impl<M: Send + 'static, T: Send + 'static, F: FnOnce(Reply<T>) -> M> Ask<'_, M, T, F> {
    /// Completes the ask from synchronous code, in place of `.timeout(timeout).await`. With a
    /// generated client, write `counter.total().blocking(timeout)`. An earlier deadline of the ask or
    /// of its context still applies.
    ///
    /// # Errors
    ///
    /// Fails like [`ActorRef::blocking_ask`].
    pub fn blocking(self, timeout: Duration) -> Result<T, BlockingAskError> {
        if is_async_context() {
            return Err(BlockingAskError::InAsyncContext);
        }

        let timeout = self.limit(timeout);
        let mut ask = self.timeout(timeout);
        let answer = block_on(&mut |cx| ask.poll_with(cx, |_, _| Poll::Pending), timeout);
        answer
            .unwrap_or_else(|| Err(ask.time_out()))
            .map_err(BlockingAskError::Failed)
    }
}

/// Polls until there is a result. Returns `None` at the timeout.
pub fn block_on<T>(
    poll: &mut dyn FnMut(&mut Context<'_>) -> Poll<T>,
    timeout: Duration,
) -> Option<T> {
    let began = Instant::now();
    let waker = unparker();
    loop {
        if let Poll::Ready(result) = poll(&mut Context::from_waker(&waker)) {
            return Some(result);
        }
        thread::park_timeout(timeout.checked_sub(began.elapsed())?);
    }
}

/// Returns whether tokio is polling a future on this thread.
///
/// A current [`Handle`] does not show that, because threads that may block have one too. However,
/// tokio limits the cooperative budget exactly while it polls a task or the future of `block_on`.
pub fn is_async_context() -> bool {
    if Handle::try_current().is_err() {
        return false;
    }
    let mut cx = Context::from_waker(Waker::noop());
    // Dropping the first unit restores the whole budget.
    let Poll::Ready(_first) = poll_proceed(&mut cx) else {
        return true;
    };
    // A limited budget fits into a byte.
    (0..u8::MAX).any(|_| {
        let unit = poll_proceed(&mut cx);
        unit.map(|unit| unit.made_progress()).is_pending()
    })
}

/// Why [`ActorRef::blocking_tell`] did not queue a message. The message is returned.
#[derive(Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum BlockingTellError<M> {
    /// The caller is async code, which must not block.
    InAsyncContext(M),
    /// The mailbox was still full at the timeout.
    Timeout(M),
    /// The mailbox rejected the message, as it would reject a [`tell`](ActorRef::tell).
    Rejected(TellError<M>),
    /// The [router](crate::Router::blocking_tell) has no eligible worker.
    NobodyEligible(M),
}

impl<M> BlockingTellError<M> {
    /// Returns the message.
    pub fn into_message(self) -> M {
        match self {
            Self::InAsyncContext(message)
            | Self::Timeout(message)
            | Self::NobodyEligible(message) => message,
            Self::Rejected(error) => error.into_message(),
        }
    }
}

impl<M> fmt::Display for BlockingTellError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InAsyncContext(_) => f.write_str(
                "`blocking_tell` was called from async code; the message was not queued, use `tell`",
            ),
            Self::Timeout(_) => {
                f.write_str("the mailbox was still full at the timeout; the message was not queued")
            }
            Self::Rejected(error) => error.fmt(f),
Self::NobodyEligible(_) => f.write_str(NO_WORKER_FOR_TELL),
        }
    }
}

impl<M> fmt::Debug for BlockingTellError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InAsyncContext(_) => f.write_str("InAsyncContext(..)"),
            Self::Timeout(_) => f.write_str("Timeout(..)"),
            Self::NobodyEligible(_) => f.write_str("NobodyEligible(..)"),
            Self::Rejected(error) => write!(f, "Rejected({error:?})"),
        }
    }
}

impl<M> std::error::Error for BlockingTellError<M> {}

/// Why [`ActorRef::blocking_ask`] got no reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BlockingAskError {
    /// The caller is async code, which must not block. Nothing was sent.
    InAsyncContext,
    /// The ask failed or timed out.
    Failed(AskError),
    /// The [router](crate::Router::blocking_ask) has no eligible worker. Nothing was sent.
    NotEligible,
}

impl fmt::Display for BlockingAskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InAsyncContext => f.write_str(
                "`blocking_ask` was called from async code; the request was not sent, use `ask`",
            ),
            Self::Failed(error) => error.fmt(f),
            Self::NotEligible => f.write_str(NO_WORKER_FOR_ASK),
        }
    }
}

impl std::error::Error for BlockingAskError {}
