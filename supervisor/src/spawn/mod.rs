//! [`Tree::spawn`]: runs a future as a child, as concisely as `tokio::spawn`.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the public methods, and the [`Spawned`] handle |
//! | `outcome` | the permitted output types |
//! | `grace` | the time for a cleanup at a shutdown |
//! | `kind` | the child kind, which reports its exit to the handle |
//!
//! It is meant for existing programs, so a spawned child must not stop anything that a tokio task
//! would not. It is restarted alone, without a limit and with growing delays. When it completes, it
//! is removed from the tree.

mod grace;
mod kind;
mod outcome;

use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::ExitReason;

use self::kind::Ending;
pub use self::outcome::Outcome;
use crate::child::{Child, TaskContext, TaskFuture};
use crate::core::Message;
use crate::machine::{Backoff, Restart, Shutdown};
use crate::tree::Tree;

/// The delays between restarts of a child that keeps failing.
const FIRST_DELAY: Duration = Duration::from_millis(100);
const LONGEST_DELAY: Duration = Duration::from_secs(30);
/// It outlasts the grace period, so that dropping an endless loop counts as a clean stop.
const AFTER_GRACE: Shutdown =
    Shutdown::Timeout(grace::GRACE.saturating_add(Duration::from_secs(1)));

/// Starts one incarnation of a future that is unaware of its supervisor.
fn start<Fut: Future<Output: Outcome> + Send + 'static>(
    cx: TaskContext,
    make: impl FnOnce() -> Fut,
    grace_since: impl FnOnce() -> Option<Instant> + Send + 'static,
) -> TaskFuture {
    // Otherwise a panic in `make` would be a failed start, which is not retried.
    cx.ready();
    let future = make();
    let future = Box::pin(async move { future.await.into_result() });
    Box::pin(grace::run(cx, future, grace_since))
}

impl Child {
    /// Creates a child from the closure that [`Tree::spawn`] takes, with the same backoff and the
    /// same time for a cleanup: `Child::spawned("prices", move || refresh(db.clone()))`.
    ///
    /// It counts as started immediately, and is not restarted after it has returned `Ok`. Its
    /// failures follow the supervisor's strategy and count toward its restart intensity.
    #[track_caller]
    pub fn spawned<F, Fut>(id: impl Into<Arc<str>>, mut make: F) -> Self
    where
        F: FnMut() -> Fut + Send + 'static,
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        Self::task(id, move |cx| start(cx, &mut make, || Some(Instant::now())))
            .restarted_like_spawned()
            .shutdown(AFTER_GRACE)
    }

    /// Like [`spawned`](Self::spawned), for the closure that [`Tree::spawn_with_token`] takes
    /// (feature `cancellation`).
    #[cfg(feature = "cancellation")]
    #[track_caller]
    pub fn spawned_with_token<F, Fut>(id: impl Into<Arc<str>>, make: F) -> Self
    where
        F: FnMut(tokio_util::sync::CancellationToken) -> Fut + Send + 'static,
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        Self::task(id, with_token(make)).restarted_like_spawned()
    }

    fn restarted_like_spawned(self) -> Self {
        self.restart(Restart::Transient)
            .backoff(Backoff::exponential(FIRST_DELAY, LONGEST_DELAY))
    }
}

#[cfg(feature = "cancellation")]
fn with_token<Fut: Future<Output: Outcome> + Send + 'static>(
    mut make: impl FnMut(tokio_util::sync::CancellationToken) -> Fut,
) -> impl FnMut(TaskContext) -> TaskFuture {
    move |cx| {
        cx.ready();
        let future = make(cx.cancellation_token());
        Box::pin(async move { future.await.into_result() })
    }
}

impl Tree {
    /// Runs a future as a child. It replaces `tokio::spawn`, and likewise returns immediately. The
    /// future starts as soon as the supervisor is not starting or stopping another child. `make`
    /// creates a new future for each restart.
    ///
    /// ```
    /// # use std::{io, time::Duration};
    /// # use treewarden_runtime::System;
    /// # use treewarden_supervisor::Supervisor;
    /// # #[derive(Clone)]
    /// # struct Pool;
    /// # async fn sweep(_: Pool) -> io::Result<()> { Ok(()) }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// # let pool = Pool;
    /// let tree = Supervisor::dynamic("app").start(&System::new("shop")).await?;
    ///
    /// // before: tokio::spawn(sweep(pool.clone()));
    /// tree.spawn("sweeper", move || sweep(pool.clone()));
    /// # tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// - **When it panics or returns an error**, it is started again: after 100 ms, then after
    ///   delays that double up to 30 s, for as long as it fails. No sibling is restarted, and the
    ///   supervisor does not give up. For other rules there is [`start_child`](Tree::start_child).
    /// - **When it returns**, it is done and leaves the tree.
    /// - **When the tree shuts down**, an idle future is dropped. One that was woken in the last five
    ///   seconds, for example by your own cancellation token, has five seconds to return. It is then
    ///   dropped with a warning. See also `spawn_with_token` (feature `cancellation`).
    ///
    /// Several children may have the same name. A dynamic supervisor numbers all its children, and
    /// any other supervisor numbers the later ones. If the supervisor has exited or is
    /// [full](crate::Supervisor::children_max), nothing is started, and both the log and
    /// [`Spawned`] report that.
    #[track_caller]
    pub fn spawn<F, Fut>(&self, name: impl Into<Arc<str>>, mut make: F) -> Spawned
    where
        F: FnMut() -> Fut + Send + 'static,
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        let cell = Arc::downgrade(&self.cell);
        // All futures share one grace period, and an abort has none.
        let since = move || *cell.upgrade()?.shutdown_at.locked();
        self.spawn_task(name.into(), Some(AFTER_GRACE), move |cx| {
            start(cx, &mut make, since.clone())
        })
    }

    /// Spawns a future that takes a [`CancellationToken`](tokio_util::sync::CancellationToken)
    /// (feature `cancellation`). When the tree stops, the token is cancelled, and the future has
    /// five seconds to return. Then it is dropped, and the report of the shutdown names it.
    ///
    /// ```
    /// use tokio_util::sync::CancellationToken;
    /// # use treewarden_runtime::System;
    /// # use treewarden_supervisor::Supervisor;
    /// async fn relay(token: CancellationToken) {
    ///     token.cancelled().await;
    ///     // send what is left
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let tree = Supervisor::dynamic("app").start(&System::new("shop")).await?;
    /// tree.spawn_with_token("relay", relay);
    /// # tokio::task::yield_now().await;
    /// assert!(tree.shutdown().await.is_clean());
    /// # Ok(())
    /// # }
    /// ```
    #[cfg(feature = "cancellation")]
    #[track_caller]
    pub fn spawn_with_token<F, Fut>(&self, name: impl Into<Arc<str>>, make: F) -> Spawned
    where
        F: FnMut(tokio_util::sync::CancellationToken) -> Fut + Send + 'static,
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        self.spawn_task(name.into(), None, with_token(make))
    }

    #[track_caller]
    fn spawn_task(
        &self,
        name: Arc<str>,
        shutdown: Option<Shutdown>,
        make: impl FnMut(TaskContext) -> TaskFuture + Send + 'static,
    ) -> Spawned {
        let (told, end) = oneshot::channel();
        let address = Arc::new(Address {
            path: OnceLock::new(),
        });
        let ending = Ending::new(told, self.path().clone(), name.clone());
        let mut child = kind::child(name, make, ending, address.clone()).restarted_like_spawned();
        if let Some(shutdown) = shutdown {
            child = child.shutdown(shutdown);
        }
        let extras = child.spec.extras_mut();
        (extras.leaves, extras.stands_alone) = (true, true);
        // If the supervisor has exited, the message and the child are dropped, and the handle
        // reports that.
        let _ = self.cell.post(Message::Spawn(Box::new(child)));
        Spawned {
            end,
            address,
            tree: self.clone(),
        }
    }
}

/// The path of a spawned child, set once its supervisor has built it.
#[derive(Debug)]
pub(crate) struct Address {
    pub(crate) path: OnceLock<Arc<str>>,
}

/// The handle of a [spawned](Tree::spawn) child, equivalent to a task's `JoinHandle`.
///
/// As a future, it resolves with the last exit reason when the child has exited permanently, after
/// any number of restarts. Dropping the handle has no effect on the child.
#[derive(Debug)]
pub struct Spawned {
    end: oneshot::Receiver<ExitReason>,
    address: Arc<Address>,
    tree: Tree,
}

impl Spawned {
    /// Stops the child, without waiting for it. It is not restarted.
    pub fn abort(&self) {
        // The inbox is ordered, so this is handled after a pending spawn request.
        let _ = self.tree.cell.post(Message::Abort(self.address.clone()));
    }

    /// Returns whether the child has exited permanently.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        !self.end.is_empty() || self.end.is_terminated()
    }
}

impl Future for Spawned {
    type Output = ExitReason;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<ExitReason> {
        let end = Pin::new(&mut self.end).poll(cx);
        // An error means that the sender was dropped with the runtime.
        end.map(|end| end.unwrap_or(ExitReason::Killed))
    }
}
