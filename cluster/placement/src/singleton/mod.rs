//! A cluster singleton as a supervised child. Its tree runs on one member at a time.

mod actor;
mod presence;
mod reception;
mod seat;
mod tree_presence;

use std::{
    convert::Infallible,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
};

use tokio::sync::watch;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::{
    Node,
    groups::ClusterGroups,
    singleton::{SingletonCommand, SingletonConfig, SingletonElection, Term},
};
use treewarden_runtime::{
    ExitReason, Failure, LookupError, MetricFamily, Setup, System, SystemEvent,
};
use treewarden_supervisor::{Child, Shutdown, ShutdownReport, Supervisor, TaskContext, Tree, keys};

pub use self::actor::Singleton;
use self::{
    seat::{Invitation, Occupant},
    tree_presence::TreePresence,
};
pub use crate::handover::{Handoff, Origin, Start};
use crate::succession::Succession;

/// Returns a child that runs a supervision tree while this node is the holder of a singleton. For one
/// actor that other nodes call, use [`Singleton`].
///
/// The nodes that run this child are the singleton's candidates. See
/// [`cluster::singleton`](treewarden_cluster::singleton) for the election and its guarantees.
///
/// `make` builds the tree for each term. The tree is a separate root beside the tree of this child.
/// If it exits on its own, this child fails with the same reason and is restarted by its
/// supervisor. That ends the term, and the oldest candidate begins the next one. If this node is the
/// oldest, the others wait for the restart for as long as the margin. A restarted child waits until
/// its previous tree has exited.
///
/// If the tree runs nowhere for 10 seconds beyond the margin, the health check `singleton/NAME` is
/// degraded on each node whose start fails or hangs. This child fails to start if this node already
/// runs a singleton with its name, unless it is exclusive, or if the node's metadata leaves no room
/// for another singleton.
///
/// An actor of the tree can [register](ClusterGroups::register) a cluster-wide name when it starts.
/// That succeeds even if the entry of its predecessor is still visible.
///
/// Like a supervisor, this child has no shutdown timeout, so each child of the tree gets its own. The
/// tree stops when this child stops, also in a [shutdown of the system](System::shutdown).
///
/// When the singleton moves, the tree is shut down gracefully before the election is told that the
/// work has stopped. If this node has lost its majority or its lease, whatever still runs is killed
/// [before another node may start](SingletonElection::lapsed) the singleton.
///
/// ```no_run
/// # use std::{sync::Arc, time::Duration};
/// # use treewarden_cluster::{Node, singleton::SingletonConfig};
/// # use treewarden_placement::singleton;
/// # use treewarden_runtime::{Failure, System};
/// # use treewarden_supervisor::{Child, Supervisor};
/// # async fn run(system: System, node: Arc<Node>) -> Result<(), Failure> {
/// let scheduler = singleton::child("scheduler", node, SingletonConfig::new(Duration::from_secs(3)), |term| {
///     println!("in office for epoch {}", term.epoch);
///     Supervisor::one_for_one("scheduler").child(Child::future("tick", || async { /* ... */ }))
/// });
/// let tree = Supervisor::one_for_one("app").child(scheduler).start(&system).await?;
/// # Ok(())
/// # }
/// ```
pub fn child(
    name: impl Into<Arc<str>>,
    node: Arc<Node>,
    config: SingletonConfig,
    make: impl Fn(Term) -> Supervisor + Send + Sync + 'static,
) -> Child {
    let name = name.into();
    let presence = TreePresence::new(&node, &name, &config);
    let owner = Owner::Program(Arc::new(presence));
    tree_child(name, node, config, owner, make)
}

/// Set when a holder must stop at once, because it has lost its majority or its lease. The next
/// holder does not wait for it then.
#[derive(Default)]
struct Deposed(watch::Sender<bool>);

impl Deposed {
    fn set(&self) {
        self.0.send_replace(true);
    }

    fn is_set(&self) -> bool {
        *self.0.borrow()
    }

    async fn until_set(&self) {
        let _ = self.0.subscribe().wait_for(|is_set| *is_set).await;
    }
}

/// The kind of supervisor that restarts a candidate.
#[derive(Clone)]
enum Owner {
    /// A supervisor of the program. If the tree exits on its own, the node remains a candidate
    /// for the margin, in which its child can be restarted.
    Program(Arc<TreePresence>),
    /// The supervisor of a [`Singleton`], which also runs its checks. If the tree exits on its own,
    /// the next candidate starts at once.
    Singleton(Arc<dyn Occupant>),
}

impl Owner {
    fn presence(&self) -> Option<&TreePresence> {
        match self {
            Self::Program(presence) => Some(presence),
            Self::Singleton(_) => None,
        }
    }

    fn seat(&self) -> Option<&dyn Occupant> {
        match self {
            Self::Program(_) => None,
            Self::Singleton(seat) => Some(&**seat),
        }
    }

    async fn next_invitation(&self) -> (&dyn Occupant, Invitation) {
        match self.seat() {
            Some(seat) => (seat, seat.next_invitation().await),
            None => std::future::pending().await,
        }
    }

    async fn until_passed_over(&self) {
        if let Some(seat) = self.seat() {
            seat.until_passed_over().await;
        }
    }

    /// Shuts the tree down, after the handover of a [`Singleton`].
    async fn close(&self, tree: Option<Tree>, deposed: &Deposed) -> Option<ShutdownReport> {
        if let Some(seat) = self.seat() {
            seat.hand_over(tree.clone(), deposed).await;
        }
        Some(tree?.shutdown().await)
    }

    fn end_start(&self) {
        if let Some(presence) = self.presence() {
            presence.end_start();
        }
    }
}

fn tree_child(
    name: Arc<str>,
    node: Arc<Node>,
    config: SingletonConfig,
    owner: Owner,
    make: impl Fn(Term) -> Supervisor + Send + Sync + 'static,
) -> Child {
    let make = Arc::new(make);
    let last_tree = LastTree::default();
    Child::task(name.clone(), move |cx| {
        let name = name.clone();
        let node = node.clone();
        let config = config.clone();
        let owner = owner.clone();
        let make = make.clone();
        let last_tree = last_tree.clone();
        async move {
            // A duplicate must fail before it publishes a candidacy.
            let _declaration = owner.presence().map(TreePresence::declare).transpose()?;

            let election = node.singleton_of_tree(&name, config)?;
            let succession = Succession::follow(&node, &election, &cx);
            serve(
                cx,
                election,
                succession,
                node.groups(),
                &owner,
                make,
                last_tree,
            )
            .await
        }
    })
    .shutdown(Shutdown::SUPERVISOR)
}

/// A guard for a tree that a task runs. Dropping it kills the tree, unless it was shut down.
#[doc(hidden)]
#[derive(Debug)]
pub struct TreeGuard(Option<Tree>);

impl TreeGuard {
    /// Creates a guard for this tree.
    pub fn new(tree: Tree) -> Self {
        Self(Some(tree))
    }

    /// Shuts the tree down gracefully. Returns `None` if the guard no longer has a tree.
    pub async fn close(&mut self) -> Option<ShutdownReport> {
        let report = match &self.0 {
            Some(tree) => Some(tree.shutdown().await),
            None => None,
        };
        self.0 = None;
        report
    }

    /// Kills the tree, and waits until it has exited.
    async fn kill(&mut self) {
        if let Some(tree) = self.0.take() {
            tree.kill();
            tree.wait().await;
        }
    }

    /// Resolves when the tree has completed its start, and never if that fails.
    async fn started(&self) {
        // A supervisor handles requests only after its start.
        match &self.0 {
            Some(tree) if tree.count_children().await.is_ok() => {}
            _ => std::future::pending().await,
        }
    }

    /// Resolves when the tree has exited.
    pub async fn ended(&self) -> ExitReason {
        match &self.0 {
            Some(tree) => tree.wait().await,
            None => std::future::pending().await,
        }
    }
}

impl Drop for TreeGuard {
    fn drop(&mut self) {
        if let Some(tree) = &self.0 {
            tree.kill();
        }
    }
}

/// The newest tree that a child has started, shared by the child's incarnations.
///
/// A killed child cannot wait for its tree, so the next incarnation does. Otherwise the old and the
/// new tree would overlap, and compete for ports and names.
#[derive(Clone, Default)]
pub(crate) struct LastTree(Arc<Mutex<Option<Tree>>>);

impl LastTree {
    pub(crate) fn set(&self, tree: &Tree) {
        let previous = self.0.locked().replace(tree.clone());
        drop(previous);
    }

    /// Returns a function that tells whether a path leads into another root than this tree.
    fn foreign_paths(&self) -> Box<dyn Fn(&str) -> bool + Send + Sync> {
        let last_tree = self.clone();
        Box::new(move |path| {
            let tree = last_tree.0.locked().clone();
            tree.is_some_and(|tree| {
                // The system comes first, so that a child that is just being added is not foreign.
                tree.system().find(path).is_some()
                    && matches!(tree.actor::<()>(path), Err(LookupError::NotFound { .. }))
            })
        })
    }

    pub(crate) async fn ended(&self) {
        let tree = self.0.locked().clone();
        if let Some(tree) = tree {
            tree.wait().await;
        }
    }
}

/// Follows the election: launches a tree for each term of this node, and stops it when the term
/// ends. Fails if the tree exits on its own.
async fn serve(
    cx: TaskContext,
    mut election: SingletonElection,
    succession: Succession,
    groups: ClusterGroups,
    owner: &Owner,
    make: Arc<impl Fn(Term) -> Supervisor>,
    last_tree: LastTree,
) -> Result<(), Failure> {
    // If the previous incarnation was killed, its tree may still be running, and must not overlap
    // with a new one.
    tokio::select! {
        biased;
        () = last_tree.ended() => cx.ready(),
        () = cx.cancelled() => return Ok(()),
    }

    let system = cx.system().clone();
    let mut tree = TreeGuard(None);

    // While this guard exists, the tree's actors can register a name whose entry from the previous
    // holder is still visible.
    let mut name_precedence = None;
    let held = Held::show(&system, &election, owner);
    loop {
        let is_start_pending = owner.presence().is_some_and(TreePresence::is_start_pending);
        tokio::select! {
            command = election.next() => match command {
                Some(SingletonCommand::Begin(term)) => {
                    tracing::info!(singleton = election.name(), epoch = term.epoch, "this node now runs the singleton");
                    held.set(true);
                    if let Some(presence) = owner.presence() {
                        presence.begin_start(&cx);
                    }

                    election.release();
                    let supervisor = make(term);

                    // The mark comes first, because an actor may register as soon as it is launched.
                    let launched = LastTree::default();
                    let is_foreign = launched.foreign_paths();
                    name_precedence = Some(groups.mark_singleton_tree(&supervisor.root_path(), is_foreign));

                    // A deposed holder that drained would overlap with its successor.
                    let supervisor = supervisor.without_default_drain();

                    // Do not wait for the start, because a stop may arrive before it completes.
                    let running = tree.0.insert(supervisor.launch_owned(&system)?);
                    launched.set(running);
                    last_tree.set(running);
                }
                Some(SingletonCommand::Stop) => {
                    drop(name_precedence.take());
                    owner.end_start();
                    stop(&mut tree, &mut election, owner, Told::ToStop).await;
                    held.set(false);
                    election.stopped();
                }
                // The node has stopped, and with it the election. The enclosing tree may have other
                // work, so do not exit.
                None => {
                    cx.cancelled().await;
                    break;
                }
            },
            () = tree.started(), if is_start_pending => owner.end_start(),
            reason = tree.ended() => {
                tree.0 = None;
                held.set(false);
                election.stopped();

                if let Some(seat) = owner.seat() {
                    seat.note_failure();
                    election.resign();
                }
                return Err(Failure::msg(format!("the tree of the singleton ended: {reason}")));
            }

            // An heir stays a candidate, because it may be the last node that can handle its tells.
            () = cx.cancelled(), if !election.is_reserved() => break,
            (seat, invitation) = owner.next_invitation() => {
                let accepts = tree.0.is_none() && !cx.is_cancelled() && election.reserve();
                seat.answer(invitation, accepts);
            }
            () = owner.until_passed_over(), if election.is_reserved() => election.release(),
        }
    }

    owner.end_start();
    succession.step_down();
    if tree.0.is_some() {
        stop(&mut tree, &mut election, owner, Told::Nothing).await;
    }

    // The work has stopped, so the next candidate can start at once. Dropping the election would
    // make it wait for the margin.
    held.set(false);
    election.resign();
    Ok(())
}

/// Publishes whether this node runs the singleton as a metric and as events, and the required role as
/// a setup. Dropping it ends the term, and removes the metric and the setup.
struct Held {
    is_held: Arc<AtomicBool>,
    system: System,
    path: Arc<str>,
    owner: Owner,
}

impl Held {
    fn show(system: &System, election: &SingletonElection, owner: &Owner) -> Self {
        let held = Arc::new(AtomicBool::new(false));
        let weak = Arc::downgrade(&held);
        let name = election.name().to_owned();
        let path = format!("singleton/{name}");
        let setup = Setup::new(keys::singleton::KIND, path.clone()).with(
            keys::singleton::ROLE,
            election.role().unwrap_or_default().to_owned(),
        );
        let singleton = weak.clone();
        system.setups().add(move || {
            singleton.upgrade()?;
            Some(vec![setup.clone()])
        });
        system.metrics().add(move || {
            let is_held = weak.upgrade()?.load(Ordering::Relaxed);
            let help = "Whether this node runs a singleton.";
            let labels = [(keys::singleton_held::NAME, name.clone().into())];
            let family = MetricFamily::gauge(keys::singleton_held::METRIC, help);
            Some(vec![family.sample(labels, is_held.into())])
        });
        Self {
            is_held: held,
            system: system.clone(),
            path: path.into(),
            owner: owner.clone(),
        }
    }

    fn set(&self, is_held: bool) {
        if self.is_held.swap(is_held, Ordering::Relaxed) == is_held {
            return;
        }
        if let Some(seat) = self.owner.seat() {
            seat.set_in_term(is_held);
        }
        self.system.emit_event(|| {
            let path = self.path.clone();
            if is_held {
                SystemEvent::new(path, "singleton.here", "this node now runs the singleton")
            } else {
                SystemEvent::new(
                    path,
                    "singleton.gone",
                    "this node no longer runs the singleton",
                )
            }
        });
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        self.set(false);
    }
}

/// The last command of the election.
#[derive(PartialEq)]
enum Told {
    Nothing,
    ToStop,
}

/// Shuts the tree down gracefully, but kills it once another member may start the singleton.
async fn stop(tree: &mut TreeGuard, election: &mut SingletonElection, owner: &Owner, told: Told) {
    let deposed = Deposed::default();
    let mut closing = Box::pin(owner.close(tree.0.clone(), &deposed));

    // The election continues, because the node can lose its majority or its lease in the handover.
    if told == Told::Nothing {
        tokio::select! {
            biased;
            report = &mut closing => {
                tree.0 = None;
                return log_stop(election, report);
            }
            _stop = election.next() => {}
        }
    }

    // A deposed holder does not work off its mailbox, because its successor does not wait for it.
    let election = &*election;
    let follow_election = async {
        if election.is_handing_over() {
            election.deposed().await;
        }
        deposed.set();
        std::future::pending::<Infallible>().await
    };

    let report = tokio::select! {
        biased;
        never = follow_election => match never {},
        report = closing => report,
        () = election.lapsed() => {
            let singleton = election.name();
            if election.is_exclusive() {
                tracing::error!(singleton, "the singleton did not stop before its lease expired, and is killed; give it a longer ttl");
            } else {
                tracing::warn!(singleton, "the singleton is killed, because this node has lost its majority and another may start it");
            }
            tree.kill().await;
            None
        }
    };
    tree.0 = None;
    log_stop(election, report);
}

fn log_stop(election: &SingletonElection, report: Option<ShutdownReport>) {
    tracing::info!(
        singleton = election.name(),
        ?report,
        "this node no longer runs the singleton"
    );
}
