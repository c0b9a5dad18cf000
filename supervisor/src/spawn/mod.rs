//! [`Tree::spawn`]: runs a future as a child, as concisely as `tokio::spawn`.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the public methods, and the [`Spawned`] handle |
//! | `outcome` | the permitted output types |
//! | `kind` | the child kind, which reports its exit to the handle |
//! | `once` | the task of a one-shot future |
//! | `server` | the accept loop of a server |
//! | `serving` | the listener and the connections of a server, as its supervisor stops them |
//!
//! It is meant for existing programs, so a spawned child must not stop anything that a tokio task
//! would not. It is restarted alone, without a limit and with growing delays. When it completes, it
//! is removed from the tree.

mod kind;
mod once;
mod outcome;
#[cfg(feature = "server")]
mod server;
#[cfg_attr(
    not(feature = "server"),
    allow(dead_code, reason = "no child is a server")
)]
mod serving;

use std::borrow::Cow;
use std::future::Future;
use std::panic::Location;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::FutureExt;
use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{ExitReason, Failure};

use self::kind::{Ending, Recipe, SpawnedKind, Stops};
pub(crate) use self::once::{OneShot, as_source};
pub use self::outcome::Outcome;
#[cfg(feature = "server")]
pub use self::server::Listener;
pub(crate) use self::serving::{Connections, Serving};
use crate::child::{TaskContext, TaskFuture};
use crate::driver::control::{Control, GRACE, Requests};
use crate::driver::core::Message;
use crate::machine::{Backoff, Restart, Shutdown};
use crate::spec::Child;
use crate::tree::Tree;

/// The delays between restarts of a child that keeps failing.
const FIRST_DELAY: Duration = Duration::from_millis(100);
const LONGEST_DELAY: Duration = Duration::from_secs(30);
/// It outlasts the grace period, so that dropping an endless loop counts as a clean stop.
const AFTER_GRACE: Shutdown = Shutdown::Timeout(GRACE.saturating_add(Duration::from_secs(1)));

impl Recipe {
    #[track_caller]
    fn new<Fut: Future<Output: Outcome> + Send + 'static>(
        stops: Stops,
        mut make: impl FnMut(TaskContext) -> Fut + Send + 'static,
    ) -> Self {
        let make = move |cx| -> TaskFuture { Box::pin(make(cx).map(Outcome::into_result)) };
        Recipe {
            make: Arc::new(Mutex::new(make)),
            stops,
            serving: None,
            spawned_at: Location::caller(),
        }
    }
}

impl Child {
    /// Creates a child from the closure that [`Tree::spawn`] takes, with the same backoff.
    ///
    /// Use it for a loop that must start in order with its siblings, restart together with them, or
    /// return after a restart of its supervisor. For any other loop, use [`Tree::spawn`].
    ///
    /// It counts as started immediately, and is not restarted after it has returned `Ok`. Its
    /// failures follow the supervisor's strategy and count toward its restart intensity.
    ///
    /// Set [`shutdown`](Self::shutdown) to choose whether the supervisor waits for the future or
    /// drops it. It has the same meaning and the same default as [`Spawned::shutdown`].
    ///
    /// ```
    /// # use treewarden_supervisor::{Child, Shutdown};
    /// # async fn refresh_prices() {}
    /// let prices = Child::spawned("prices", refresh_prices).shutdown(Shutdown::BrutalKill);
    /// ```
    #[track_caller]
    pub fn spawned<F, Fut>(id: impl Into<Arc<str>>, mut make: F) -> Self
    where
        F: FnMut() -> Fut + Send + 'static, // to capture handles, use `cloning`
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        Self::listed(id.into(), Recipe::new(Stops::Unaware, move |_| make()))
    }

    /// Like [`spawned`](Self::spawned), for the closure that [`Tree::spawn_with_token`] takes
    /// (feature `cancellation`).
    #[cfg(feature = "cancellation")]
    #[track_caller]
    pub fn spawned_with_token<F, Fut>(id: impl Into<Arc<str>>, mut make: F) -> Self
    where
        F: FnMut(tokio_util::sync::CancellationToken) -> Fut + Send + 'static, // or use `cloning`
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        let make = move |cx: TaskContext| make(cx.cancellation_token());
        Self::listed(id.into(), Recipe::new(Stops::ByToken, make))
    }

    #[track_caller]
    fn listed(id: Arc<str>, recipe: Recipe) -> Self {
        let stops = recipe.stops;
        let child = Self::placed(id, move |context, site| {
            let kind = SpawnedKind::build(context, site, recipe.clone(), Arc::default(), None);
            Ok(kind)
        });
        child.supervised_as_spawned(stops)
    }

    fn supervised_as_spawned(mut self, stops: Stops) -> Self {
        if stops == Stops::Unaware {
            self.spec.shutdown = AFTER_GRACE;
        }
        let extras = self.spec.extras_mut();
        extras.is_spawned = true;
        extras.ignores_stop = stops == Stops::Unaware;
        self.restart(Restart::Transient)
            .backoff(Backoff::exponential(FIRST_DELAY, LONGEST_DELAY))
    }
}

impl Tree {
    /// Runs a future as a child, and restarts it when it fails. This is the usual way to supervise
    /// a loop.
    ///
    /// It replaces `tokio::spawn`, and likewise returns immediately. The future starts as soon as
    /// the supervisor is not starting or stopping another child. `make` creates a new future for
    /// each restart.
    ///
    /// ```
    /// # use std::io;
    /// # use std::sync::{Arc, atomic::{AtomicU32, Ordering}};
    /// # use treewarden_runtime::{Failure, System};
    /// # use treewarden_supervisor::{Shutdown, Supervisor};
    /// async fn sweep(attempts: Arc<AtomicU32>) -> io::Result<()> {
    ///     match attempts.fetch_add(1, Ordering::SeqCst) {
    ///         0 | 1 => Err(io::Error::other("the database is unavailable")),
    ///         _ => Ok(()),
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// let tree = Supervisor::dynamic("app").start(&System::new("shop")).await?;
    /// let attempts = Arc::new(AtomicU32::new(0));
    /// let shared = attempts.clone();
    ///
    /// // before: tokio::spawn(sweep(shared.clone()));
    /// let sweeper = tree
    ///     .spawn("sweeper", move || sweep(shared.clone()))
    ///     .shutdown(Shutdown::BrutalKill);
    ///
    /// // The future is restarted after each of its two failures.
    /// assert!(sweeper.await.is_orderly());
    /// assert_eq!(attempts.load(Ordering::SeqCst), 3);
    /// # tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// - **When it panics or returns an error**, it is started again: after 100 ms, then after
    ///   delays that double up to 30 s, for as long as it fails. No sibling is restarted, and the
    ///   supervisor does not give up. For other rules there is [`start_child`](Tree::start_child).
    /// - **When it returns**, it is done and leaves the tree.
    /// - **When the tree shuts down**, it is waited for or dropped, as [`Spawned::shutdown`] sets.
    ///   See also `spawn_with_token` (feature `cancellation`).
    ///
    /// Several children may have the same name. A dynamic supervisor numbers all its children, and
    /// any other supervisor numbers the later ones.
    ///
    /// A future that is spawned before step 3 of a [shutdown](Self::shutdown) still starts, even
    /// if the supervisor is busy with another child. Nothing is started from step 3 on, if the
    /// supervisor stops before its own start is complete, or if it is
    /// [full](crate::Supervisor::children_max). Both the log and [`Spawned`] report that. If the
    /// future has a [shutdown time](Spawned::shutdown), the report of the shutdown is not clean.
    /// For a job that a child's cleanup leaves behind, use [`spawn_once`](Self::spawn_once).
    #[track_caller]
    pub fn spawn<F, Fut>(&self, name: impl Into<Arc<str>>, mut make: F) -> Spawned
    where
        F: FnMut() -> Fut + Send + 'static, // to capture handles, use `cloning`
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        self.spawn_task(name.into(), Recipe::new(Stops::Unaware, move |_| make()))
    }

    /// Spawns a future that takes a [`CancellationToken`](tokio_util::sync::CancellationToken)
    /// (feature `cancellation`). Use it instead of [`spawn`](Self::spawn) for a loop that must learn
    /// of the shutdown in order to clean up.
    ///
    /// When the tree stops, the token is cancelled, and the future has five seconds to return, or
    /// the time that [`Spawned::shutdown`] sets. Then it is dropped, and the report of the shutdown
    /// names it. A group restart also cancels the token, and starts the future again even if it then
    /// returns `Ok`.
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
        F: FnMut(tokio_util::sync::CancellationToken) -> Fut + Send + 'static, // or use `cloning`
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        let make = move |cx: TaskContext| make(cx.cancellation_token());
        self.spawn_task(name.into(), Recipe::new(Stops::ByToken, make))
    }

    /// Runs a future once, as a child that is never restarted. Use it for a job. For a loop, use
    /// [`spawn`](Self::spawn), and for the connections of a listener, `serve` (feature `server`).
    ///
    /// It starts immediately, and costs little more than `tokio::spawn` into a `JoinSet`.
    ///
    /// ```
    /// use std::time::Duration;
    /// use treewarden_supervisor::Shutdown;
    /// # use treewarden_runtime::System;
    /// # use treewarden_supervisor::Supervisor;
    /// # async fn serve(_: u8) -> std::io::Result<()> { Ok(()) }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// # let socket = 0;
    ///
    /// let tree = Supervisor::dynamic("server").start(&System::new("shop")).await?;
    /// tree.spawn_once("connection", serve(socket))
    ///     .shutdown(Shutdown::Timeout(Duration::from_secs(30)));
    /// assert!(tree.shutdown().await.is_clean());
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// - **While it runs**, [`inspect`](Self::inspect) and [`read`](Self::read) list it as
    ///   `name#number`, and [`count_children`](Self::count_children) counts it. It has no key, so
    ///   [`which_children`](Self::which_children) omits it.
    /// - **When it returns**, nothing is logged. An error or a panic is logged and counted like
    ///   that of any child, and has no other effect.
    /// - **When the tree shuts down**, it has five seconds to return, or the time that
    ///   [`Spawned::shutdown`] sets. It drains after the intake has stopped, and before the other
    ///   children do; see [`shutdown`](Self::shutdown). A future that is spawned during the
    ///   shutdown still runs, and has the same time. The other children wait for it until the
    ///   latest deadline of the futures that were already running. If one of those has spawned it,
    ///   they wait until its own deadline. If futures without a timeout keep arriving, the shutdown
    ///   proceeds after it has waited eight times for all that were running.
    /// - **When its supervisor restarts a group, gives up, is killed, or is stopped because of a
    ///   failure above it**, it is dropped at once. During a shutdown or its plan, only a kill takes
    ///   its time away.
    ///
    /// If the supervisor has exited or is [full](crate::Supervisor::children_max), the future is
    /// dropped, and both the log and [`Spawned`] report that.
    #[track_caller]
    pub fn spawn_once<Fut>(&self, name: impl Into<Cow<'static, str>>, future: Fut) -> Spawned
    where
        Fut: Future<Output: Outcome> + Send + 'static,
    {
        let future = Box::pin(future.map(Outcome::into_result));
        let shared = once::spawn(&self.cell, name.into(), future, Location::caller());
        Spawned(Handle::Once(shared))
    }

    /// Asks the supervisor to add and start a restartable child, and returns its handle without
    /// waiting.
    #[track_caller]
    fn spawn_task(&self, name: Arc<str>, recipe: Recipe) -> Spawned {
        let (told, end) = oneshot::channel();
        let control = Arc::new(Control::of_handle());
        let ending = Ending {
            told: Some(told),
            log: self.cell.log.clone(),
            supervisor: self.path().clone(),
            name: name.clone(),
            job: recipe.serving.is_none().then(|| control.clone()),
        };
        let stops = recipe.stops;
        // The child belongs to one supervisor, which builds it once.
        let parts = Mutex::new(Some((recipe, control.clone(), ending)));
        let child = Child::placed(name, move |context, site| {
            let (recipe, control, ending) = parts
                .locked()
                .take()
                .ok_or_else(|| Failure::msg("a spawned child is made once"))?;
            let kind = SpawnedKind::build(context, site, recipe, control, Some(ending));
            Ok(kind)
        });
        let mut child = child.supervised_as_spawned(stops);

        // A permanent exit removes the child, which frees its name. Its failures restart no
        // sibling, and do not count toward the supervisor's intensity.
        let extras = child.spec.extras_mut();
        extras.leaves = true;
        extras.stands_alone = true;

        if let Some(tune) = self.cell.log.tune() {
            tune.child(&self.cell.path_of(child.id()), &mut child);
            control.requests.locked().is_shutdown_configured = child.spec.has_own_deadline();
        }
        control.requests.locked().has_time_by_default = child.spec.has_time_to_finish();

        // If the supervisor has exited, the message and the child are dropped, and the handle
        // reports that.
        self.cell.submit(Message::Spawn(Box::new(child)));
        Spawned(Handle::Restarted {
            end,
            control,
            tree: self.clone(),
        })
    }

    /// Changes the requests for a spawned child, and notifies the supervisor.
    fn request(&self, control: &Arc<Control>, change: impl FnOnce(&mut Requests)) {
        change(&mut control.requests.locked());
        // A supervisor that has exited has no child to change.
        let _ = self.cell.post(Message::Requested(control.clone()));
    }
}

/// The handle of a [spawned](Tree::spawn) child, equivalent to a task's `JoinHandle`.
///
/// As a future, it resolves with the last exit reason when the child has exited permanently, after
/// any number of restarts. Dropping the handle has no effect on the child.
#[derive(Debug)]
pub struct Spawned(Handle);

#[derive(Debug)]
enum Handle {
    Restarted {
        end: oneshot::Receiver<ExitReason>,
        control: Arc<Control>,
        tree: Tree,
    },
    Once(Arc<OneShot>),
}

impl Spawned {
    /// Sets whether the supervisor waits for the future when it stops it.
    ///
    /// | Setting | The future |
    /// |---|---|
    /// | [`Shutdown::Timeout`] | runs until it returns, for at most this time |
    /// | [`Shutdown::Infinity`] | runs until it returns |
    /// | [`Shutdown::BrutalKill`] | is dropped at once |
    ///
    /// The setting does not ask the future to return. Cancel your own token before the shutdown, or
    /// use `spawn_with_token`. The [report](crate::ShutdownReport) names each dropped future, and
    /// is not clean if one has exceeded its timeout.
    ///
    /// A restart, recycling, a supervisor that gives up and [`abort`](Self::abort) do not wait for
    /// a future without the tree's token, because nothing has asked it to return. Such a future
    /// also has its time at a failure during a shutdown or its [plan](crate::ShutdownPlan), and if
    /// `Tree::cancel_on_stop` lets the tree cancel your own token.
    ///
    /// # Default
    ///
    /// A future with the tree's token and a [one-shot](Tree::spawn_once) future have five seconds.
    /// All other futures share one period of five seconds at the shutdown of the tree. Those that
    /// have not returned by then are dropped, with a warning.
    pub fn shutdown(self, shutdown: Shutdown) -> Self {
        match &self.0 {
            Handle::Restarted { control, tree, .. } => {
                tree.request(control, |requests| {
                    if !requests.is_shutdown_configured {
                        requests.shutdown = Some(shutdown);
                    }
                });
                control.report_early_drop(&tree.cell.log);
            }
            Handle::Once(shared) => shared.set_shutdown(shutdown),
        }
        self
    }

    /// Declares that this loop brings in new work, so that it is stopped first; see
    /// [`Child::intake`]. It has no effect on a one-shot future.
    pub fn intake(self) -> Self {
        if let Handle::Restarted { control, tree, .. } = &self.0 {
            tree.request(control, |requests| requests.is_intake = true);
        }
        self
    }

    /// Stops the child, without waiting for it. It is not restarted. A running child is stopped at
    /// once, even while its supervisor starts or stops a sibling.
    ///
    /// The connections of a server have their shutdown time, for which the handle does not wait.
    pub fn abort(&self) {
        match &self.0 {
            Handle::Restarted { control, tree, .. } => {
                tree.request(control, |requests| requests.is_aborted = true);
                control.aborted.notify_one();
            }
            Handle::Once(shared) => shared.cut(ExitReason::Shutdown),
        }
    }

    /// Returns whether the child has exited permanently.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        match &self.0 {
            Handle::Restarted { end, .. } => !end.is_empty() || end.is_terminated(),
            Handle::Once(shared) => shared.is_finished(),
        }
    }
}

impl Future for Spawned {
    type Output = ExitReason;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<ExitReason> {
        match &mut self.0 {
            // An error means that the sender was dropped with the runtime.
            Handle::Restarted { end, .. } => end
                .poll_unpin(cx)
                .map(|end| end.unwrap_or(ExitReason::Killed)),
            Handle::Once(shared) => shared.poll_exit(cx),
        }
    }
}
