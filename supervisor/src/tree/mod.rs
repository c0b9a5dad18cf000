//! The handle of a running tree, and what a program or an operator does with it.

mod action;
mod plan;
mod start;
#[cfg(feature = "cancellation")]
mod token;

use std::fmt;
use std::sync::Arc;

use tokio::sync::{broadcast, oneshot};
use treewarden_runtime::{
    Actor, ActorRef, ExitReason, Inspect, LookupError, Reader, System, TreeSnapshot,
};

pub use self::plan::{PhaseReport, PlanReport, ShutdownPlan};
#[cfg(feature = "config")]
pub(crate) use self::start::build;
use crate::driver::SupervisorCell;
use crate::driver::core::ChildAddress;
use crate::error::{SupervisorError, TreeFailed};
use crate::events::report::{ShutdownReport, TreeEvent};
use crate::machine::{AdminError, Answer, ChildCounts, ChildInfo, ChildKey, Request, Target};
use crate::spec::Child;
use crate::spec::Supervisor;

/// The handle of a running supervisor: the root of a tree, or one below it.
///
/// Cheap to clone. Dropping it stops nothing, because the tree belongs to its system.
///
/// Calls wait while the supervisor starts or stops a child, as in OTP. They are cancel safe: a
/// dropped call takes effect completely or not at all.
///
#[doc = include_str!("../../docs/trees.md")]
#[derive(Clone)]
pub struct Tree {
    pub(crate) cell: Arc<SupervisorCell>,
}

impl Tree {
    /// Returns the supervisor's path, for example `/app`.
    #[must_use]
    pub fn path(&self) -> &Arc<str> {
        &self.cell.path
    }

    /// Returns the system to which the tree belongs.
    #[must_use]
    pub fn system(&self) -> &System {
        &self.cell.system
    }

    /// Finds an actor in this tree by its relative path (`counter`, or `pipeline/parser`), or by
    /// its full path as shown in logs and snapshots. The reference survives restarts of the actor
    /// and of the supervisors above it. Under a dynamic supervisor, a listed child is found by its
    /// ID, and any other child by its numbered name, such as `session#17`.
    ///
    /// # Errors
    ///
    /// Fails if there is no such child, or if it accepts another message type.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// # let child = Child::actor("counter", |_| async { Ok(Counter(0)) });
    /// let tree = Supervisor::one_for_one("app").child(child).start(&system).await?;
    /// let counter = tree.actor::<Msg>("counter")?;
    /// assert_eq!(counter, tree.actor("/app/counter")?);
    /// assert!(tree.actor::<String>("counter").is_err());
    /// # Ok(())
    /// # }
    /// ```
    pub fn actor<M: Send + 'static>(&self, path: &str) -> Result<ActorRef<M>, LookupError> {
        let found = self
            .cell
            .find_below(self.below(path))
            .ok_or_else(|| LookupError::NotFound { name: path.into() })?;
        found.into_actor(path)
    }

    /// Converts a full path to one that is relative to this supervisor.
    fn below<'p>(&self, path: &'p str) -> &'p str {
        match path.strip_prefix(&*self.cell.path) {
            Some("") => "",
            Some(below) => below.strip_prefix('/').unwrap_or(path),
            None => path,
        }
    }

    /// Finds a supervisor in this tree by its relative or full path.
    ///
    /// # Errors
    ///
    /// If there is no such child, or it is not a supervisor.
    pub fn supervisor(&self, path: &str) -> Result<Tree, LookupError> {
        let found = self
            .cell
            .find_below(self.below(path))
            .ok_or_else(|| LookupError::NotFound { name: path.into() })?;
        found.downcast().map_err(|found| LookupError::OtherType {
            name: path.into(),
            expected: "a supervisor",
            found,
        })
    }

    /// Adds a child after all others and starts it. Resolves when it has started.
    ///
    /// If siblings [use](Child::using) its ID, the child is placed before them in the start order,
    /// unless it would then precede one of its own dependencies.
    ///
    /// # Errors
    ///
    /// - Nothing was added: [`AlreadyStarted`](AdminError::AlreadyStarted),
    ///   [`AlreadyPresent`](AdminError::AlreadyPresent), [`MaxChildren`](AdminError::MaxChildren),
    ///   [`Invalid`](AdminError::Invalid), [`StartFailed`](AdminError::StartFailed).
    /// - [`Declined`](AdminError::Declined): the child was added without an instance, unless it is
    ///   temporary or dynamic.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// let tree = Supervisor::dynamic("app").start(&system).await?;
    /// let child = Child::actor("counter", |_| async { Ok(Counter(0)) });
    /// let counter = tree.start_child(child).await?.actor::<Msg>()?;
    /// assert_eq!(&*counter.path(), "/app/counter#1");
    /// # Ok(())
    /// # }
    /// ```
    pub async fn start_child(
        &self,
        child: impl Into<Child>,
    ) -> Result<ChildHandle, SupervisorError> {
        self.add(child.into()).await
    }

    /// Starts an actor that exists already as a temporary child, and returns its reference. Use it
    /// under a [dynamic](Supervisor::dynamic) supervisor, for an actor that owns a connection.
    ///
    /// The supervisor starts one child at a time, so [`Actor::started`] should not wait for the other
    /// end of the connection. To set a mailbox or a shutdown time, pass a [`Child::instance`] to
    /// [`start_child`](Self::start_child) instead.
    ///
    /// # Errors
    ///
    /// Fails like [`start_child`](Self::start_child), and drops the actor.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::Supervisor;
    /// let tree = Supervisor::dynamic("app").start(&system).await?;
    /// let counter = tree.start_actor("counter", Counter(7)).await?;
    /// assert_eq!(counter.ask(Msg::Total).await?, 7);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn start_actor<A: Actor>(
        &self,
        id: impl Into<Arc<str>>,
        actor: A,
    ) -> Result<ActorRef<A::Msg>, SupervisorError> {
        // A lookup after the start would fail for an actor that has already exited.
        let (send_reference, mut reference) = oneshot::channel();
        let child = Child::built_once::<A>(id, move |init| {
            let _ = send_reference.send(init.myself());
            actor
        });
        self.add(child).await?;
        reference.try_recv().map_err(|_| AdminError::Declined)
    }

    async fn add(&self, mut child: Child) -> Result<ChildHandle, SupervisorError> {
        let handle = self.cell.build_added(&mut child)?;
        let path = handle.path().clone();
        let address = handle.address().filter(|_| !child.options.is_custom);

        // A value in the blueprint must not outlive the child, which may exit during the call.
        drop(child.blueprint);
        let spec = Box::new(child.spec);
        match self.cell.call(Request::StartChild { spec, handle }).await? {
            Answer::Started(key) => Ok(ChildHandle {
                key,
                path,
                address,
                cell: self.cell.clone(),
            }),
            _ => Err(AdminError::Declined),
        }
    }

    /// Stops a child according to its specification, and resolves when it has exited. A pending
    /// restart is cancelled. It is not an error if the child is not running. Its specification is
    /// kept, unless the child is temporary or dynamic. For a server, the call also waits until its
    /// connections have ended or exceeded their time.
    ///
    /// Under `one_for_all` and `rest_for_one`, the next failure that restarts the child's group
    /// starts the child again, as in OTP. If the group waits for the restart of this child, the
    /// whole group stays stopped. Its spawned futures and servers stay in the tree too.
    ///
    /// # Errors
    ///
    /// [`NotFound`](AdminError::NotFound), or [`Dynamic`](AdminError::Dynamic) if a dynamic child
    /// is named by ID.
    pub async fn terminate_child(&self, child: impl Into<Target>) -> Result<(), SupervisorError> {
        self.cell
            .call(Request::TerminateChild(child.into()))
            .await
            .map(drop)
    }

    /// Starts a child that does not run, and resolves when it has started.
    ///
    /// # Errors
    ///
    /// [`Running`](AdminError::Running), [`Restarting`](AdminError::Restarting),
    /// [`NotFound`](AdminError::NotFound) or [`Dynamic`](AdminError::Dynamic). After
    /// [`StartFailed`](AdminError::StartFailed) or [`Declined`](AdminError::Declined), the child
    /// remains stopped. If it was waiting for the restart of its group, it keeps waiting.
    pub async fn restart_child(
        &self,
        child: impl Into<Target>,
    ) -> Result<ChildHandle, SupervisorError> {
        let answer = self.cell.call(Request::RestartChild(child.into())).await?;
        self.handle_of(answer)
    }

    /// Removes the specification of a child that is not running, and permanently closes its
    /// address.
    ///
    /// # Errors
    ///
    /// [`Running`](AdminError::Running), [`Restarting`](AdminError::Restarting),
    /// [`NotFound`](AdminError::NotFound) or [`Dynamic`](AdminError::Dynamic).
    pub async fn delete_child(&self, child: impl Into<Target>) -> Result<(), SupervisorError> {
        self.cell
            .call(Request::DeleteChild(child.into()))
            .await
            .map(drop)
    }

    /// Stops a child if it is running, and deletes it. A temporary child is removed by the stop
    /// itself.
    pub(crate) async fn remove_child(&self, id: &str) -> Result<(), SupervisorError> {
        match self.terminate_child(id).await {
            Ok(()) => {}
            Err(AdminError::NotFound) => return Ok(()),
            Err(error) => return Err(error),
        }
        match self.delete_child(id).await {
            Ok(()) | Err(AdminError::NotFound) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Replaces the limits of this supervisor, such as its [intensity](Supervisor::intensity), without
    /// disturbing its children. A limit that `supervisor` does not set returns to its default. The ID
    /// of `supervisor` is ignored.
    ///
    /// To change how a child is supervised, list a clone of the [`Child`] that this supervisor was
    /// specified with. Its restart type, shutdown, backoff, significance, start timeout, dependencies
    /// and queue policies apply from its next start, stop or exit. Its [recycling](Child::recycle)
    /// applies at once. Children that are not listed stay as they are.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use treewarden_runtime::{Failure, System};
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let app = Supervisor::one_for_one("app").child(Child::future("poller", std::future::pending));
    /// let tree = app.clone().start(&System::new("demo")).await?;
    /// tree.change(app.intensity(10, Duration::from_secs(5))).await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Invalid`](AdminError::Invalid) if `supervisor` has anything that cannot be applied: another
    /// strategy or order, a new child, or a child with another factory, mailbox, dispatcher, `drain`
    /// or handler budget. A child that the program has built again counts as having another factory.
    /// To replace a child, terminate and delete it, and call [`start_child`](Self::start_child).
    ///
    /// [`ShuttingDown`](AdminError::ShuttingDown) once the supervisor has begun to stop. Nothing is
    /// changed after an error.
    pub async fn change(&self, mut supervisor: Supervisor) -> Result<(), SupervisorError> {
        // The external configuration overrides the new values too.
        let cell = &*self.cell;
        if let Some(tune) = cell.log.tune() {
            let is_new = false;
            tune.supervisor(&cell.path, &mut supervisor, is_new);
        }
        cell.core.locked().change(cell, &supervisor)
    }

    /// Returns the children in start order. (OTP lists the latest first.)
    ///
    /// # Errors
    ///
    /// [`ShuttingDown`](AdminError::ShuttingDown).
    pub async fn which_children(&self) -> Result<Vec<ChildInfo>, SupervisorError> {
        match self.cell.call(Request::WhichChildren).await? {
            Answer::Children(children) => Ok(children),
            _ => Ok(Vec::new()),
        }
    }

    /// Returns the number of children of each type.
    ///
    /// # Errors
    ///
    /// [`ShuttingDown`](AdminError::ShuttingDown).
    pub async fn count_children(&self) -> Result<ChildCounts, SupervisorError> {
        match self.cell.call(Request::CountChildren).await? {
            Answer::Counts(counts) => Ok(counts),
            _ => Ok(ChildCounts::default()),
        }
    }

    fn handle_of(&self, answer: Answer) -> Result<ChildHandle, SupervisorError> {
        match answer {
            Answer::Started(key) => {
                // The child may already have been removed. Its handle then finds nothing.
                let path = self
                    .cell
                    .path_of_child(key)
                    .unwrap_or_else(|| self.cell.path.clone());
                Ok(ChildHandle {
                    key,
                    path,
                    address: None,
                    cell: self.cell.clone(),
                })
            }
            _ => Err(AdminError::Declined),
        }
    }

    /// Subscribes to the future events of the whole tree. A subscriber that lags by more than 1024
    /// events misses the oldest, and receives the number of missed events.
    #[must_use]
    pub fn events(&self) -> broadcast::Receiver<TreeEvent> {
        self.cell.log.subscribe()
    }

    /// Returns a snapshot of the tree.
    ///
    /// Its supervisors are read in slices and keep running. A child that exists throughout is
    /// included, and one that is added or removed in the meantime is included at most once.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// # let child = Child::actor("counter", |_| async { Ok(Counter(0)) });
    /// let tree = Supervisor::one_for_one("app").child(child).start(&system).await?;
    /// assert!(tree.inspect().to_string().contains("counter [actor] running"));
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn inspect(&self) -> TreeSnapshot {
        Inspect::inspect(&*self.cell)
    }

    /// Returns an incremental reader of the metrics of everything below this supervisor, for
    /// example to compute totals or to find the busiest children.
    ///
    /// ```
    /// # use treewarden_runtime::System;
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// # let forever = || async { std::future::pending::<()>().await };
    /// let tree = Supervisor::one_for_one("app")
    ///     .child(Child::future("poller", forever))
    ///     .start(&System::new("demo"))
    ///     .await?;
    ///
    /// let handled = tree.read().totals().handled; // includes removed children
    /// let longest_queues = tree.read().top(10, |cell| cell.queued);
    /// for slice in tree.read().depth_max(0) {
    ///     println!("{}: {} of its children", slice.path, slice.nodes.len());
    ///     tokio::task::yield_now().await;
    /// }
    /// # assert_eq!((handled, longest_queues.len()), (0, 1));
    /// # tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    pub fn read(&self) -> Reader {
        Reader::below(self.cell.clone())
    }

    /// Stops all children, each with its own deadline, and resolves when all have exited.
    ///
    /// 1. The [intake](Child::intake) stops, such as a server's listener.
    /// 2. The [one-shot futures](Self::spawn_once) drain, such as its connections.
    /// 3. The other children stop in reverse start order, or together under a dynamic supervisor.
    ///
    /// A start in progress continues until it is that child's turn to stop, and is then interrupted.
    /// Its [`start_timeout`](Child::start_timeout) still applies. Without one, it is interrupted
    /// after five seconds of step 3 at the latest. A child in its backoff is not started again.
    ///
    /// If this supervisor is not the root, its parent decides whether to restart it. The parent
    /// sees an unrequested exit with the reason `Shutdown`.
    ///
    /// Cancel safe: the shutdown continues if you drop the future.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// # let child = Child::actor("counter", |_| async { Ok(Counter(0)) });
    /// let tree = Supervisor::one_for_one("app").child(child).start(&system).await?;
    /// let report = tree.shutdown().await;
    /// assert!(report.is_clean(), "{report}");
    /// # Ok(())
    /// # }
    /// ```
    pub async fn shutdown(&self) -> ShutdownReport {
        let report = self.cell.shut_down().await;
        self.note_known_exit();
        report
    }

    /// Runs until `signal` resolves, and then shuts the tree down. End `main` with it, so that the
    /// program exits with a failure if its tree gives up. The output of `signal` is ignored.
    ///
    /// ```
    /// # use treewarden_runtime::{Failure, System};
    /// # use treewarden_supervisor::Supervisor;
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let ctrl_c = || async {};
    /// let tree = Supervisor::one_for_one("app").start(&System::new("demo")).await?;
    /// let report = tree.run_until(ctrl_c()).await?;
    /// assert!(report.is_clean(), "{report}");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Fails without waiting for `signal` if the tree gives up, crashes or is killed. The error's
    /// text is the report.
    pub async fn run_until(&self, signal: impl Future) -> Result<ShutdownReport, TreeFailed> {
        // A subtree may already run again when its exit is seen here.
        let end = tokio::select! {
            biased;
            end = self.cell.ended() => Some(end),
            _ = signal => None,
        };
        let report = match end {
            Some(end) => end.into_report().await,
            None => self.cell.shut_down().await,
        };
        self.note_known_exit();

        if !report.is_failure() {
            return Ok(report);
        }
        Err(TreeFailed {
            path: self.path().clone(),
            report: Box::new(report),
        })
    }

    /// Kills all children together, without running their cleanup.
    pub fn kill(&self) {
        self.note_known_exit();
        self.cell.order_kill();
    }

    /// Resolves with the exit reason when the tree has ended for any reason. Cancel safe.
    pub async fn wait(&self) -> ExitReason {
        let end = self.cell.ended().await;
        self.note_known_exit();
        end.reason
    }
}

impl fmt::Debug for Tree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Tree({})", self.cell.path)
    }
}

/// A child that was started by a call.
#[derive(Clone)]
pub struct ChildHandle {
    key: ChildKey,
    path: Arc<str>,
    /// Lets `actor` succeed without locking the supervisor.
    address: Option<ChildAddress>,
    cell: Arc<SupervisorCell>,
}

impl ChildHandle {
    /// Returns the key that identifies the child in calls: `tree.terminate_child(handle.key())`.
    #[must_use]
    pub fn key(&self) -> ChildKey {
        self.key
    }

    /// Returns the child's path, for example `/app/sessions/session#17`.
    #[must_use]
    pub fn path(&self) -> &Arc<str> {
        &self.path
    }

    /// Returns a reference to the child, if it is an actor. The reference survives restarts.
    ///
    /// # Errors
    ///
    /// Fails if the child was removed, is not an actor, or accepts another message type.
    pub fn actor<M: Send + 'static>(&self) -> Result<ActorRef<M>, LookupError> {
        if let Some(actor) = self.address.as_ref().and_then(ChildAddress::reference) {
            return Ok(actor);
        }
        let found = self
            .cell
            .find_child(self.key)
            .ok_or_else(|| LookupError::NotFound {
                name: self.path.clone(),
            })?;
        found.into_actor(&self.path)
    }
}

impl fmt::Debug for ChildHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ChildHandle({})", self.path)
    }
}

impl From<&str> for Target {
    fn from(id: &str) -> Self {
        Target::Id(id.into())
    }
}

impl From<Arc<str>> for Target {
    fn from(id: Arc<str>) -> Self {
        Target::Id(id)
    }
}

impl From<ChildKey> for Target {
    fn from(key: ChildKey) -> Self {
        Target::Key(key)
    }
}

impl From<&ChildHandle> for Target {
    fn from(child: &ChildHandle) -> Self {
        Target::Key(child.key)
    }
}
