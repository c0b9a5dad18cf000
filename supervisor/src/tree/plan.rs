//! Shutdown in sequential phases, each with a deadline: for example, stop taking work, drain, then
//! close resources.
//!
//! A tree stops in reverse start order, which is enough if it contains everything that must stop. A
//! service often needs more before its tree stops: a listener must stop accepting, a load balancer
//! must notice, and a queue must drain. A plan orders these steps. A step that misses its deadline
//! is abandoned and named in the report, and the next phase begins.

use std::collections::HashMap;
use std::fmt;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use tokio::time::{Instant, timeout_at};
use treewarden_base::duration::capped;
use treewarden_runtime::plumbing::{Contained, contain};

use super::Tree;
use crate::driver::SupervisorCell;
use crate::error::SupervisorError;
use crate::events::report::ShutdownReport;
use crate::machine::{ChildKey, Exclusion};
use crate::spawn::Serving;

/// The runbook names this target, so it does not follow the path of the module.
const LOG_TARGET: &str = "treewarden_supervisor::plan";

type Action = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The order in which a service shuts down, in phases. The steps of one phase run concurrently.
///
/// ```
/// use std::time::Duration;
/// use treewarden_runtime::System;
/// use treewarden_supervisor::{Child, ShutdownPlan, Supervisor};
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let forever = || async { std::future::pending::<()>().await };
/// let tree = Supervisor::one_for_one("app")
///     .child(Child::future("database", forever))
///     .child(Child::future("http", forever))
///     .start(&System::new("demo"))
///     .await?;
///
/// let report = ShutdownPlan::new()
///     .phase("stop taking work", Duration::from_secs(1))
///     .child("http")
///     .phase("drain", Duration::from_secs(10))
///     .action("let the load balancer notice", async { tokio::time::sleep(Duration::from_secs(5)).await })
///     .run(&tree)
///     .await;
/// assert!(report.is_clean(), "{report}");
/// # Ok(())
/// # }
/// ```
#[must_use = "a plan does nothing until it is run"]
#[derive(Default)]
pub struct ShutdownPlan {
    phases: Vec<Phase>,
}

struct Phase {
    name: Arc<str>,
    deadline: Duration,
    steps: Vec<(Arc<str>, Step)>,
}

enum Step {
    Action(Action),
    Child,
}

/// A child that existed when the plan began.
struct Known {
    supervisor: Arc<SupervisorCell>,
    /// The connections of a server may outlive it.
    server: Option<Arc<Serving>>,
}

impl Known {
    fn find(tree: &Tree, path: &str) -> Option<Self> {
        let (supervisor, key) = tree.cell.locate(tree.below(path))?;
        Some(Known::of(supervisor, key))
    }

    fn of(supervisor: Arc<SupervisorCell>, key: ChildKey) -> Self {
        let server = supervisor.core.locked().serving(key);
        Known { supervisor, server }
    }

    /// Drains the connections that the child has left behind.
    async fn drain(&self) {
        let Some(server) = &self.server else { return };
        let cell = &self.supervisor;
        let connections = cell.core.locked().stop_connections(cell, server);
        connections.drained().await;
    }
}

impl ShutdownPlan {
    /// Creates a plan that only shuts down the tree. That is always the last step.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a phase, to which the following steps belong. Steps that are unfinished after
    /// `deadline` are abandoned.
    pub fn phase(mut self, name: impl Into<Arc<str>>, deadline: Duration) -> Self {
        self.phases.push(Phase {
            name: name.into(),
            deadline,
            steps: Vec::new(),
        });
        self
    }

    /// Adds an action to the current phase. It is dropped at the phase's deadline. If it panics, it
    /// counts as unfinished and the plan continues.
    ///
    /// An action that is added before the first phase runs in a separate, unnamed phase without a
    /// deadline.
    pub fn action(
        self,
        name: impl Into<Arc<str>>,
        action: impl Future<Output = ()> + Send + 'static,
    ) -> Self {
        self.step(name.into(), Step::Action(Box::pin(action)))
    }

    /// Stops a child in the current phase, according to its specification. The child is named by
    /// its path of IDs.
    ///
    /// By the end of the phase the stop has been requested, even if the child has not exited; the
    /// shutdown of the tree waits for it. A child that is not running counts as stopped. An unknown
    /// child is [reported](PhaseReport::not_found). The step waits for the child's exit even if its
    /// supervisor is already shutting down.
    ///
    /// Siblings in one phase are all asked at once, but their supervisor starts the shutdown
    /// timeout of each only when the previous one has exited. While the plan runs, a restart of the
    /// child's group or supervisor does not start the child again. A group that waits for the
    /// child's backoff restarts without it.
    ///
    /// The step of a server lasts until its connections have ended. In a plan that runs on the root,
    /// a step also closes the listener of a server, or those of a subtree. They stay closed even if
    /// the plan is dropped. Other one-shot futures drain only when their supervisor stops.
    pub fn child(self, path: impl Into<Arc<str>>) -> Self {
        self.step(path.into(), Step::Child)
    }

    fn step(mut self, name: Arc<str>, step: Step) -> Self {
        if self.phases.is_empty() {
            self = self.phase("", Duration::MAX);
        }
        if let Some(phase) = self.phases.last_mut() {
            phase.steps.push((name, step));
        }
        self
    }

    /// Runs the phases, and then shuts down the tree with the deadlines of its children.
    ///
    /// The phases run even if the tree has already exited, because their actions may affect other
    /// things.
    ///
    /// This method is not cancel safe. Dropping the future cancels the current actions and skips
    /// the rest. The tree then keeps running, without the children that the plan has stopped.
    pub async fn run(self, tree: &Tree) -> PlanReport {
        let _running = Running::on(&tree.cell);
        let owner = Arc::new(());
        let exclusion = Exclusion::While(Arc::downgrade(&owner));

        // A child may exit and be removed before its step, for example because of an earlier one.
        let steps = self.phases.iter().flat_map(|phase| &phase.steps);
        let children = steps.filter(|(_, step)| matches!(step, Step::Child));
        let known = children.filter_map(|(name, _)| Some((name.clone(), Known::find(tree, name)?)));
        let known: HashMap<_, _> = known.collect();

        let mut phases = Vec::new();
        for phase in self.phases {
            phases.push(phase.run(tree, &exclusion, &known).await);
        }
        tree.cell.restart_grace_period();

        // The parent may restart a subtree at once, and that incarnation has all its children.
        let _owner = tree.cell.is_root().then_some(owner);
        PlanReport {
            phases,
            tree: tree.shutdown().await,
        }
    }
}

/// Tells a supervisor that a plan is running, until it is dropped.
struct Running<'c>(&'c SupervisorCell);

impl<'c> Running<'c> {
    fn on(cell: &'c SupervisorCell) -> Self {
        cell.begin_plan();
        Running(cell)
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.end_plan();
    }
}

impl Phase {
    /// Runs the steps concurrently, until all have finished or the deadline has passed. The
    /// remaining steps are dropped on return. `known` has the children that existed when the plan
    /// began.
    async fn run(
        self,
        tree: &Tree,
        exclusion: &Exclusion,
        known: &HashMap<Arc<str>, Known>,
    ) -> PhaseReport {
        let began = Instant::now();
        let deadline = began + capped(self.deadline);

        let names = self.steps.iter().map(|(name, _)| Some(name.clone()));
        let mut unfinished: Vec<_> = names.collect();
        let mut steps: FuturesUnordered<_> = self
            .steps
            .into_iter()
            .enumerate()
            .map(|(position, (name, step))| async move {
                let outcome = match step {
                    Step::Action(action) => run_action(Contained::new(action, name.clone())).await,
                    Step::Child => stop_child(tree, &name, exclusion, known.get(&name)).await,
                };
                (position, name, outcome)
            })
            .collect();

        // A step counts as unfinished until it has returned, so one that panics stays on that list.
        let mut not_found = Vec::new();
        while let Ok(Some((position, name, outcome))) = timeout_at(deadline, steps.next()).await {
            if outcome == Outcome::Panicked {
                tracing::error!(target: LOG_TARGET, phase = %self.name, action = %name, "an action of the shutdown panicked");
                continue;
            }

            unfinished[position] = None;
            if outcome == Outcome::NotFound {
                not_found.push(name);
            }
        }

        let report = PhaseReport {
            name: self.name,
            took: began.elapsed(),
            unfinished: unfinished.into_iter().flatten().collect(),
            not_found,
        };
        if !report.unfinished.is_empty() {
            tracing::warn!(target: LOG_TARGET, phase = %report.name, unfinished = ?report.unfinished, "a phase of the shutdown did not complete; the next one begins");
        }
        report
    }
}

/// The outcome of a step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Done,
    Panicked,
    /// The tree has no such child, so nothing was stopped.
    NotFound,
}

/// Runs an action, which may panic when it is polled or dropped.
async fn run_action(mut action: Contained<Action, Arc<str>>) -> Outcome {
    poll_fn(|cx| match contain(|| action.as_mut().poll(cx)) {
        Ok(polled) => polled.map(|()| Outcome::Done),
        Err(_) => Poll::Ready(Outcome::Panicked),
    })
    .await
}

async fn stop_child(
    tree: &Tree,
    path: &str,
    exclusion: &Exclusion,
    known: Option<&Known>,
) -> Outcome {
    let stopped = match (tree.cell.locate(tree.below(path)), path.rsplit_once('/')) {
        (Some((cell, key)), _) => {
            cell.core.locked().machine.exclude(key, exclusion.clone());
            // After the plan of a subtree, its parent may start the servers again.
            if tree.cell.is_root() {
                cell.core.locked().release_listeners(key);
            }
            terminate_and_wait(cell, key).await
        }

        (None, _) if known.is_some() || tree.cell.has_ended() => {
            if let Some(known) = known {
                known.drain().await;
            }
            Ok(())
        }

        // The call shows whether the child is missing because its supervisor has exited.
        (None, None) => tree.terminate_child(path).await,
        (None, Some((parent, id))) => match tree.supervisor(parent) {
            Ok(parent) => parent.terminate_child(id).await,
            Err(_) => Err(SupervisorError::NotFound),
        },
    };
    match stopped {
        // A supervisor that is shutting down has no such child any more.
        Ok(()) | Err(SupervisorError::ShuttingDown) => Outcome::Done,
        Err(error) => {
            tracing::warn!(target: LOG_TARGET, path, %error, "a child that the shutdown plan names was not stopped");
            Outcome::NotFound
        }
    }
}

/// Stops an excluded child, and waits for its exit and its connections.
async fn terminate_and_wait(
    cell: Arc<SupervisorCell>,
    key: ChildKey,
) -> Result<(), SupervisorError> {
    let child = Known::of(cell.clone(), key);
    let supervisor_ended = cell.ended();
    let stopped = Tree { cell }.terminate_child(key).await;
    if !matches!(stopped, Err(SupervisorError::ShuttingDown)) {
        return stopped;
    }

    // A supervisor that is shutting down rejects the call, but stops the child anyway. The
    // exclusion outlasts its restart. The next phase must still wait, because it may stop what the
    // child uses.
    let exited = child.supervisor.core.locked().exit_of(key);
    exited.await;
    tokio::select! {
        biased;
        () = child.drain() => {}
        // The supervisor may have abandoned a hung connection.
        _ = supervisor_ended => {}
    }
    Ok(())
}

impl fmt::Debug for ShutdownPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut list = f.debug_list();
        for phase in &self.phases {
            let steps: Vec<_> = phase.steps.iter().map(|(name, _)| name).collect();
            list.entry(&(&phase.name, phase.deadline, steps));
        }
        list.finish()
    }
}

/// The result of a shutdown plan.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct PlanReport {
    /// The phases, in their order.
    pub phases: Vec<PhaseReport>,
    /// The shutdown of the tree.
    pub tree: ShutdownReport,
}

/// The result of one phase.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PhaseReport {
    /// The name of the phase.
    pub name: Arc<str>,
    /// How long it took.
    pub took: Duration,
    /// The steps that missed the deadline or panicked, in the order of the plan.
    pub unfinished: Vec<Arc<str>>,
    /// The children that were not found, because of a typo or because the plan or the tree has
    /// changed. This includes a temporary child that had exited before the plan began.
    pub not_found: Vec<Arc<str>>,
}

impl PlanReport {
    /// Returns whether every child was found and every step finished in time.
    #[must_use]
    pub fn is_clean(&self) -> bool {
        let is_clean =
            |phase: &PhaseReport| phase.unfinished.is_empty() && phase.not_found.is_empty();
        self.tree.is_clean() && self.phases.iter().all(is_clean)
    }
}

impl fmt::Display for PlanReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for phase in &self.phases {
            write!(f, "{}: {:?}", phase.name, phase.took)?;
            if !phase.unfinished.is_empty() {
                write!(f, "; not done: {}", phase.unfinished.join(", "))?;
            }
            if !phase.not_found.is_empty() {
                write!(f, "; not found: {}", phase.not_found.join(", "))?;
            }
            writeln!(f)?;
        }
        self.tree.fmt(f)
    }
}
