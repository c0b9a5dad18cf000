//! Lets a spawned future finish the cleanup that the program's own token has started.
//!
//! The supervisor cannot see that token, but its cancellation wakes the future. A future that was
//! not woken recently is therefore idle, and is dropped at once.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Wake, Waker};
use std::time::Duration;

use futures_util::task::AtomicWaker;
use tokio::time::{Instant, timeout_at};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::Failure;

use crate::child::{TaskContext, TaskFuture};

pub(super) const GRACE: Duration = Duration::from_secs(5);

#[derive(Default)]
struct Wakeups {
    task: AtomicWaker,
    latest: Mutex<Option<Instant>>,
}

impl Wake for Wakeups {
    fn wake(self: Arc<Self>) {
        *self.latest.locked() = Some(Instant::now());
        self.task.wake();
    }
}

/// Runs `future` until the child is stopped. `since` then returns the start of the grace period, or
/// `None` if there is none.
pub(super) async fn run(
    cx: TaskContext,
    mut future: TaskFuture,
    since: impl FnOnce() -> Option<Instant>,
) -> Result<(), Failure> {
    let wakeups = Arc::<Wakeups>::default();
    let waker = Waker::from(wakeups.clone());
    let mut watched = pin!(poll_fn(|task| {
        wakeups.task.register(task.waker());
        future.as_mut().poll(&mut Context::from_waker(&waker))
    }));
    tokio::select! {
        biased;
        () = cx.cancelled() => {}
        result = &mut watched => return result,
    }
    let woken = *wakeups.latest.locked();
    let Some(since) = since().filter(|since| woken.is_some_and(|at| at + GRACE > *since)) else {
        return Ok(());
    };
    timeout_at(since + GRACE, watched).await.unwrap_or_else(|_| {
        tracing::warn!(
            path = %cx.path(),
            "dropped a future that was still running {GRACE:?} after the stop; let it return when a token is cancelled"
        );
        Ok(())
    })
}
