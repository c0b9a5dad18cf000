//! [`Tree::spawn`]: a future as a child, with no more words than `tokio::spawn` takes.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | what users call, and [`Spawned`], what they get |
//! | `outcome` | what a future may return |
//! | `kind` | the child, which tells its handle of the end |
//!
//! It is for programs that exist, so nothing that it does may end more than a task of tokio would: a spawned child is restarted alone, as often as
//! it fails, and its delays grow. When it is done it leaves nothing behind.

mod kind;
mod outcome;

use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::sync::oneshot;
use treewarden_runtime::ExitReason;

use self::kind::Ending;
pub use self::outcome::Outcome;
use crate::child::{TaskContext, TaskFuture};
use crate::core::Message;
use crate::machine::{Backoff, Restart};
use crate::tree::Tree;

/// The delays between restarts of a child that keeps failing.
const FIRST_DELAY: Duration = Duration::from_millis(100);
const LONGEST_DELAY: Duration = Duration::from_secs(30);

impl Tree {
    /// Runs a future as a child. It takes the place of `tokio::spawn`: it does not wait, and the
    /// future begins as soon as the supervisor is not starting or stopping another child. `make`
    /// creates it again for each restart.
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
    /// - **When the tree stops**, it is dropped at its next await. To let it finish something
    ///   first, see `spawn_with_token` (feature `cancellation`).
    ///
    /// Several may have the same name; the later ones get a number. If the supervisor has ended or
    /// is [full](crate::Supervisor::children_max), nothing is started: both the log and [`Spawned`]
    /// report it.
    #[track_caller]
    pub fn spawn<F, Fut>(&self, name: impl Into<Arc<str>>, mut make: F) -> Spawned
    where
        F: FnMut() -> Fut + Send + 'static,
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        self.spawn_task(name.into(), false, move |_| {
            let future = make();
            Box::pin(async move { future.await.into_result() })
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
    pub fn spawn_with_token<F, Fut>(&self, name: impl Into<Arc<str>>, mut make: F) -> Spawned
    where
        F: FnMut(tokio_util::sync::CancellationToken) -> Fut + Send + 'static,
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        self.spawn_task(name.into(), true, move |cx| {
            // First: if `make` panics, that is no failed start, after which nobody would try again.
            cx.ready();
            let future = make(cx.cancellation_token());
            Box::pin(async move { future.await.into_result() })
        })
    }

    /// `is_told`: it hears of the order to stop, and may finish.
    #[track_caller]
    fn spawn_task(
        &self,
        name: Arc<str>,
        is_told: bool,
        make: impl FnMut(TaskContext) -> TaskFuture + Send + 'static,
    ) -> Spawned {
        let (told, end) = oneshot::channel();
        let address = Arc::new(Address {
            path: OnceLock::new(),
        });
        let ending = Ending::new(told, self.path().clone(), name.clone());
        let backoff = Backoff::exponential(FIRST_DELAY, LONGEST_DELAY);
        let mut child = kind::child(name, is_told, make, ending, address.clone())
            .restart(Restart::Transient)
            .backoff(backoff);
        let extras = child.spec.extras_mut();
        (extras.leaves, extras.stands_alone) = (true, true);
        // If the supervisor has ended, the message is dropped, and the child with it: its handle hears of that.
        let _ = self.cell.post(Message::Spawn(Box::new(child)));
        Spawned {
            end,
            address,
            tree: self.clone(),
        }
    }
}

/// Where a spawned child is, once its supervisor has come round to it.
#[derive(Debug)]
pub(crate) struct Address {
    pub(crate) path: OnceLock<Arc<str>>,
}

/// A child that was [spawned](Tree::spawn); the equivalent of a task's `JoinHandle`. As a future it
/// resolves when the child has exited permanently, however often it was restarted before, with its
/// last exit reason. Dropping it changes nothing.
#[derive(Debug)]
pub struct Spawned {
    end: oneshot::Receiver<ExitReason>,
    address: Arc<Address>,
    tree: Tree,
}

impl Spawned {
    /// Stops the child, without waiting for it. It is not restarted.
    pub fn abort(&self) {
        // Behind the order to start it, if that still waits.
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
        // Whoever would tell it has gone with the runtime.
        end.map(|end| end.unwrap_or(ExitReason::Killed))
    }
}
