//! Tokio tasks that share one compiled task type.
//!
//! Tokio compiles about 240 functions for each type of future that is spawned, and about 100 for
//! each blocking closure. The functions here box the work and its output instead. They cost one or
//! two more allocations, so hot paths call tokio directly.
//!
//! Use [`spawn`] if the caller awaits the result, and [`detach`] otherwise. In the stable crates,
//! clippy rejects tokio's own functions.

mod detached;
mod reply;

use std::any::Any;
use std::future::poll_fn;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::runtime::Handle;
use tokio::task::{AbortHandle, JoinError, JoinHandle};

pub use self::detached::{Crashes, detach, detach_on, reporting};
pub use self::reply::reply_unless_closed;

pub(crate) type AnyOutput = Box<dyn Any + Send>;

/// Like tokio's `JoinHandle`. Dropping it detaches the task.
#[derive(Debug)]
pub struct Task<T>(JoinHandle<AnyOutput>, PhantomData<fn() -> T>);

impl<T> Task<T> {
    /// The output of the task must be a `T`.
    pub(crate) fn new(handle: JoinHandle<AnyOutput>) -> Self {
        Self(handle, PhantomData)
    }

    /// Cancels the task.
    pub fn abort(&self) {
        self.0.abort();
    }

    /// Returns a handle that can cancel the task.
    pub fn abort_handle(&self) -> AbortHandle {
        self.0.abort_handle()
    }

    /// Returns whether the task has ended.
    pub fn is_finished(&self) -> bool {
        self.0.is_finished()
    }
}

impl<T: 'static> Future for Task<T> {
    type Output = Result<T, JoinError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match Pin::new(&mut self.0).poll(cx) {
            Poll::Ready(Ok(output)) => Poll::Ready(Ok(downcast(output))),
            Poll::Ready(Err(error)) => Poll::Ready(Err(error)),
            Poll::Pending => Poll::Pending,
        }
    }
}

/// Returns the value of an output that was boxed as a `T`.
///
/// # Panics
///
/// Panics if it has another type.
pub fn downcast<T: 'static>(output: Box<dyn Any + Send>) -> T {
    match output.downcast() {
        Ok(output) => *output,
        Err(_) => unreachable!("an erased output has changed its type"),
    }
}

/// Like `tokio::spawn`.
#[track_caller]
pub fn spawn<T: Send + 'static>(future: impl Future<Output = T> + Send + 'static) -> Task<T> {
    Task::new(spawn_boxed(None, Box::pin(future)))
}

/// Like `Handle::spawn`.
#[track_caller]
pub fn spawn_on<T: Send + 'static>(
    runtime: &Handle,
    future: impl Future<Output = T> + Send + 'static,
) -> Task<T> {
    Task::new(spawn_boxed(Some(runtime), Box::pin(future)))
}

/// Like tokio's `spawn_blocking`. Code that a simulation runs uses
/// [`env::thread::spawn_blocking`](crate::env::thread::spawn_blocking).
#[track_caller]
pub fn spawn_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Task<T> {
    Task::new(spawn_boxed_blocking(Box::new(|| Box::new(work()))))
}

/// Erases the type of a future, for a `JoinSet`. Futures with the same output share a task type.
pub fn erased<T>(
    future: impl Future<Output = T> + Send + 'static,
) -> Pin<Box<dyn Future<Output = T> + Send>> {
    Box::pin(future)
}

/// A future whose output is boxed. An `async` block that did this would hold the future twice.
trait AnyFuture: Send {
    fn poll_any(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<AnyOutput>;
}

impl<F: Future<Output: Send + 'static> + Send> AnyFuture for F {
    fn poll_any(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<AnyOutput> {
        match self.poll(cx) {
            Poll::Ready(output) => Poll::Ready(Box::new(output)),
            Poll::Pending => Poll::Pending,
        }
    }
}

#[track_caller]
fn spawn_boxed(
    runtime: Option<&Handle>,
    mut future: Pin<Box<dyn AnyFuture>>,
) -> JoinHandle<AnyOutput> {
    let future = poll_fn(move |cx| future.as_mut().poll_any(cx));
    match runtime {
        Some(runtime) => runtime.spawn(future),
        None => tokio::spawn(future),
    }
}

#[track_caller]
pub(crate) fn spawn_boxed_blocking(
    work: Box<dyn FnOnce() -> AnyOutput + Send>,
) -> JoinHandle<AnyOutput> {
    tokio::task::spawn_blocking(work)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn task_returns_its_output_or_why_it_has_none() {
        assert_eq!(spawn(async { "text" }).await.unwrap(), "text");
        assert_eq!(spawn_blocking(|| 7).await.unwrap(), 7);

        let panicked: Task<()> = spawn_on(&Handle::current(), async { panic!("a bug") });
        assert!(panicked.await.unwrap_err().is_panic());

        let endless = spawn(std::future::pending::<u8>());
        endless.abort();
        assert!(endless.await.unwrap_err().is_cancelled());
    }
}
