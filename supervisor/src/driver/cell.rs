//! The shared state of a supervisor: its position in the tree, its inbox, and lookups below it.

use std::any::Any;
use std::borrow::Cow;
use std::future::Future;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, Weak};

use tokio::runtime::Handle;
use tokio::sync::{Semaphore, oneshot, watch};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::host::{HostHandle, Life, Observer};
use treewarden_runtime::plumbing::contain;
use treewarden_runtime::{
    Action, Dispatcher, ExitReason, Failure, HealthProblem, Setup, System, TotalsByGroup,
    plumbing::{Root, RootAttachment},
};

use super::ChildSite;
use super::control::GracePeriod;
use super::core::one_shots::Orders;
use super::core::{ChildEntry, Core, End, Message};
use super::inbox::Inbox;
use super::stopped::Incomplete;
use super::turns::FairMutex;
use crate::error::{StartError, SupervisorError};
use crate::events::occurrence;
use crate::events::report::ShutdownReport;
use crate::events::tree_log::TreeLog;
use crate::machine::{AdminError, Answer, ChildKey, Machine, Request, Restart, Strategy};
use crate::spec::tuning::tuned;
use crate::spec::{Child, Found, Supervisor};
use crate::tree::Tree;

/// The runbook names this target, so it does not follow the path of the module.
const LOG_TARGET: &str = "treewarden_supervisor::cell";

/// The lifecycle state of a supervisor.
#[derive(Clone, Debug)]
enum State {
    Starting,
    Running,
    Ended(End),
}

/// The exit of one incarnation. A quick restart must not replace it before a waiter has seen it, so
/// each incarnation has its own.
#[derive(Default)]
struct Exit {
    end: watch::Sender<Option<End>>,
}

impl Exit {
    fn is_published(&self) -> bool {
        self.end.borrow().is_some()
    }

    /// Wakes the callers that wait for the exit, even if one of their wakers panics.
    fn publish(&self, end: End) {
        let _ = contain(|| self.end.send_replace(Some(end)));
    }

    /// Resolves when the incarnation has exited.
    fn wait(&self) -> impl Future<Output = End> + use<> {
        let mut ends = self.end.subscribe();
        async move {
            // The sender is replaced only after the exit, so there is no error.
            let end = ends.wait_for(Option::is_some).await.ok();
            let end = end.and_then(|end| end.clone());
            end.unwrap_or(End::of(ExitReason::Killed))
        }
    }
}

/// A handle that holds the addresses of a pool's workers, or of partitions.
pub(crate) trait PoolHandle: Any + Send + Sync {
    /// Takes over the new addresses of the removed children that a restart has restored.
    fn follow_restart(&self);
}

/// The state of a supervisor, shared between its task and its handles.
pub(crate) struct SupervisorCell {
    pub(crate) path: Arc<str>,
    pub(crate) system: System,
    pub(crate) log: TreeLog,
    /// All supervisors of a tree share this list.
    pub(super) incomplete: Arc<Incomplete>,
    /// The runtime of the supervisor's own tasks. It ignores `dispatcher`, so that children which
    /// block their runtime cannot delay their deadlines.
    pub(crate) runtime: Handle,
    /// The dispatcher of the children that have none of their own.
    pub(crate) dispatcher: Dispatcher,
    /// Whether the actors without a `drain` setting handle their queues in a final stop.
    pub(crate) drains_by_default: bool,
    /// The runtime of `dispatcher`, on which the one-shot futures run.
    pub(crate) work_runtime: Handle,
    pub(crate) core: FairMutex<Core>,
    pub(crate) inbox: Inbox,
    pub(crate) one_shot_orders: Orders,
    /// The reference through which children report to this supervisor.
    pub(crate) myself: Weak<SupervisorCell>,
    /// A copy of the setting, which snapshots read without locking the core.
    strategy: Strategy,
    state: watch::Sender<State>,
    /// Its lock keeps a shutdown from beginning a new record while the exit completes the old one.
    exit: Mutex<Exit>,
    /// The parent's observer, or `None` for a root.
    parent: Option<Arc<dyn Observer>>,
    /// The parent's cell, through which children resolve the actors that they use.
    pub(crate) above: Weak<SupervisorCell>,
    /// The incarnation number that the parent assigned.
    incarnation: AtomicU64,
    /// The latest number in the path of a dynamic or spawned child.
    last_number: AtomicU64,
    /// The registration with the system. It is set only while a root is running.
    attachment: Mutex<Option<RootAttachment>>,
    /// Whether this is a root that a child of another tree runs and stops.
    is_owned_by_child: AtomicBool,
    /// The number of handler budget overruns among the children. It is atomic because the watchdog
    /// increments it without locking the core.
    pub(crate) overruns: AtomicU64,
    /// Set once the program shuts this incarnation down, or has learned that it ends.
    pub(crate) grace: Mutex<Option<Arc<GracePeriod>>>,
    /// Why the parent stops this incarnation, which sees an ordinary shutdown.
    parents_cause: Mutex<StopCause>,
    /// The children whose restart a shutdown has cancelled, and that its report does not name yet.
    pub(crate) cancelled_restarts: Mutex<Vec<Arc<str>>>,
    /// The number of shutdown plans that are running on this supervisor.
    plans: AtomicUsize,
    /// Whether no incarnation can follow this one.
    pub(crate) is_last: AtomicBool,
    /// Each of these cancels a token of the program when it is dropped.
    pub(crate) token_guards: Mutex<Vec<Box<dyn Send>>>,
    /// A copy of the setting, which descendants read without locking the core.
    pub(crate) abandons_hung: AtomicBool,
    /// The handles of this pool or these partitions, all of which follow a resize.
    pub(crate) pool_handles: Mutex<Vec<Weak<dyn PoolHandle>>>,
    /// Serializes those resizes.
    pub(crate) resize_turn: tokio::sync::Mutex<()>,
    /// Its one permit lets a child be recycled.
    pub(crate) recycling_turn: Arc<Semaphore>,
    /// Queues the servers that wait for a free slot, so that none of them starves.
    #[cfg(feature = "server")]
    pub(crate) vacancy_turn: tokio::sync::Mutex<()>,
}

/// Why a child is stopped. Only after a request has a future without a token been asked to return.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum StopCause {
    Request,
    /// A failure that the program does not know of.
    Failure,
    /// The child or an ancestor is recycled, or is restarted by an operator.
    Replacement,
}

/// The party that stops a root in a shutdown of the system.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RootOwner {
    System,
    /// A child of another tree, as part of its own stop.
    Child,
}

impl SupervisorCell {
    /// Builds the supervisor and all its descendants without starting them.
    ///
    /// `parent` is `None` for a root. Otherwise it has the observer that receives this supervisor's
    /// start and exit, and this supervisor's position among the parent's children.
    pub(crate) fn build(
        supervisor: &Supervisor,
        path: Arc<str>,
        system: System,
        log: TreeLog,
        dispatcher: Dispatcher,
        parent: Option<(Arc<dyn Observer>, &ChildSite<'_>)>,
    ) -> Result<Arc<SupervisorCell>, StartError> {
        if parent.is_some() && supervisor.tune.is_some() {
            tracing::warn!(target: LOG_TARGET, %path, "the configuration of {path} is ignored; call `configured` on the root of the tree");
        }
        let supervisor = tuned(log.tune(), &path, supervisor);

        // The jitter seed only has to differ between supervisors and between processes.
        let seed = path.bytes().fold(0xCBF2_9CE4_8422_2325, |hash: u64, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01B3)
        });
        let seed = seed ^ system.seed();

        let work_runtime = system
            .runtime(&dispatcher)
            .map_err(|error| StartError::Impossible {
                path: path.clone(),
                failure: Failure::passed_on(error),
            })?;
        let (parent, place) = parent.unzip();
        let above = place.map(ChildSite::supervisor).unwrap_or_default();
        let incomplete = match above.upgrade() {
            Some(above) => above.incomplete.clone(),
            None => Incomplete::new(),
        };
        let drains_by_default = supervisor.drains_by_default
            && above.upgrade().is_none_or(|above| above.drains_by_default);
        let cell = Arc::new_cyclic(|myself| SupervisorCell {
            path,
            system,
            log,
            incomplete,
            runtime: Handle::current(),
            dispatcher,
            drains_by_default,
            work_runtime,
            core: FairMutex::new(Core::new(Machine::new(supervisor.flags.clone(), seed))),
            inbox: Inbox::default(),
            one_shot_orders: Orders::default(),
            myself: myself.clone(),
            strategy: supervisor.flags.strategy,
            state: watch::Sender::new(State::Starting),
            exit: Mutex::default(),
            is_last: AtomicBool::new(parent.is_none()),
            token_guards: Mutex::default(),
            parent,
            above,
            incarnation: AtomicU64::new(0),
            last_number: AtomicU64::new(0),
            attachment: Mutex::new(None),
            is_owned_by_child: AtomicBool::new(false),
            overruns: AtomicU64::new(0),
            grace: Mutex::default(),
            parents_cause: Mutex::new(StopCause::Request),
            cancelled_restarts: Mutex::default(),
            plans: AtomicUsize::new(0),
            abandons_hung: AtomicBool::new(supervisor.flags.abandon_hung),
            pool_handles: Mutex::default(),
            resize_turn: tokio::sync::Mutex::default(),
            recycling_turn: Arc::new(Semaphore::new(1)),
            #[cfg(feature = "server")]
            vacancy_turn: tokio::sync::Mutex::default(),
        });
        let factory = supervisor.equal.clone();
        cell.core.locked().keep_factory(&cell, factory);

        // The children need the cell. If one cannot be built, the addresses of the others are
        // closed.
        let view = place.and_then(|place| place.view.as_ref());
        let added = cell
            .core
            .locked()
            .add_initial(&cell, &supervisor.children, view);
        if let Err(error) = added {
            cell.core.locked().retire();
            return Err(error);
        }

        // Nothing restarts a root, so callers must not wait for its children once it has exited.
        if cell.is_root() {
            cell.set_own_restart(Restart::Temporary);
        }
        Ok(cell)
    }

    pub(crate) fn path_of(&self, id: &str) -> Arc<str> {
        [&*self.path, "/", id].concat().into()
    }

    /// Returns a new number for the path of a child, from 1 upward.
    pub(crate) fn next_number(&self) -> u64 {
        self.last_number.fetch_add(1, Ordering::Relaxed) + 1
    }

    /// Builds a child that a call adds, with its configured overrides. This is a large part of a
    /// start, so the caller does it, without the lock.
    pub(crate) fn build_added(&self, child: &mut Child) -> Result<ChildEntry, SupervisorError> {
        if self.has_ended() {
            return Err(AdminError::ShuttingDown);
        }
        if let Some(tune) = self.log.tune() {
            tune.child(&self.path_of(&child.spec.id), child);
        }

        // The caller may be on another runtime or on a plain thread.
        let _runtime = self.runtime.enter();
        ChildEntry::build(self, child, &ChildSite::new(self, None))
            .map_err(|failure| AdminError::StartFailed(ExitReason::Failed(failure)))
    }

    /// Converts the path of a descendant to one that is relative to this supervisor.
    pub(crate) fn path_below<'p>(&self, path: &'p str) -> Option<&'p str> {
        path.strip_prefix(&*self.path)?.strip_prefix('/')
    }

    pub(crate) fn is_dynamic(&self) -> bool {
        self.strategy == Strategy::Dynamic
    }

    pub(crate) fn is_root(&self) -> bool {
        self.parent.is_none()
    }

    /// Starts this supervisor as a root.
    pub(crate) fn start_as_root(self: &Arc<Self>, owner: RootOwner) {
        // This comes first, because a shutdown of the system can find the root once it is attached.
        let is_owned_by_child = owner == RootOwner::Child;
        self.is_owned_by_child
            .store(is_owned_by_child, Ordering::Relaxed);

        let weak: Weak<dyn Root> = self.myself.clone();
        *self.attachment.locked() = Some(self.system.attach_root(weak));
        self.system
            .emit_event(|| occurrence::tree_starting(&self.path));
        crate::driver::shell::spawn(self.clone(), 0);
        if self.system.is_closed() && !is_owned_by_child {
            self.order_shutdown();
        }
    }

    /// Starts this supervisor as a child.
    pub(crate) fn start_as_child(self: &Arc<Self>, incarnation: u64) {
        crate::driver::shell::spawn(self.clone(), incarnation);
    }

    /// Sets the number under which this supervisor reports to its parent. From the first call on,
    /// `shut_down` waits for an exit.
    pub(super) fn set_incarnation(&self, incarnation: u64) {
        self.incarnation.store(incarnation, Ordering::Release);
    }

    /// Records that a new incarnation has begun.
    pub(crate) fn set_starting(&self) {
        let mut exit = self.exit.locked();
        if exit.is_published() {
            *exit = Exit::default();
        }
        self.set_state(State::Starting);
    }

    fn set_state(&self, state: State) {
        // The state is set even if the waker of a caller panics.
        let _ = contain(|| self.state.send_replace(state));
    }

    /// Reports that all children have started.
    pub(crate) fn announce_start(&self) {
        if self.is_root() {
            // The event precedes the return of `start`.
            self.system
                .emit_event(|| occurrence::tree_started(&self.path));
        }
        self.set_state(State::Running);
        if let Some(parent) = &self.parent {
            parent.on_life(Life::Started {
                incarnation: self.incarnation.load(Ordering::Relaxed),
            });
        }
    }

    /// Reports that the supervisor has exited. No child is running at this point.
    pub(crate) fn announce_end(&self, mut end: End) {
        *self.attachment.locked() = None;
        self.incomplete.remove(self);
        if matches!(*self.state.borrow(), State::Starting) {
            let interrupted = || self.interruption(&end.reason);
            end.start_error.get_or_insert_with(interrupted);
        }

        let reason = end.reason.clone();
        self.cancel_tokens();
        if self.is_root() {
            // The exit must be announced even if a log subscriber panics.
            let _ = contain(|| self.log.repeats().summarize());
            let describe = || occurrence::tree_ended(&self.path, &reason);
            let _ = contain(|| self.system.emit_event(describe));
        }

        // The parent must know of the exit before a waiter does, whose next call may go to the
        // parent. The lock keeps a restart from beginning until the exit is published.
        let exit = self.exit.locked();
        let report = self.log.end_shutdown(&self.path, reason.clone());
        end.report = report.map(Arc::new);
        self.set_state(State::Ended(end.clone()));
        if let Some(parent) = &self.parent {
            // Before `Started` this counts as a failed start.
            let incarnation = self.incarnation.load(Ordering::Relaxed);
            parent.on_life(Life::Exited {
                incarnation,
                reason,
                suspect: None,
            });
        }
        exit.publish(end);
    }

    /// Releases the callers that wait for the exit of a subtree which is removed before its start.
    /// It takes no shutdown record, because a rejected duplicate has the path of a running subtree.
    pub(crate) fn end_if_never_started(&self) {
        if self.incarnation.load(Ordering::Relaxed) == 0 {
            let end = End::of(ExitReason::Shutdown);
            let exit = self.exit.locked();
            self.set_state(State::Ended(end.clone()));
            exit.publish(end);
        }
    }

    /// Records that a shutdown plan has begun. Its phases count as part of the shutdown, so a child
    /// that stalls in one of them is in the report.
    pub(crate) fn begin_plan(&self) {
        let exit = self.exit.locked();
        self.plans.fetch_add(1, Ordering::Relaxed);
        self.begin_grace_period();
        if !exit.is_published() {
            self.log.begin_record(&self.path, None);
        }
    }

    /// Reverts `begin_plan`, unless the supervisor has begun to stop or another plan is running.
    pub(crate) fn end_plan(&self) {
        let is_stopping = self.core.locked().machine.stop_cause().is_some();
        let _exit = self.exit.locked();
        let is_last = self.plans.fetch_sub(1, Ordering::Relaxed) == 1;
        if is_last && !is_stopping && self.log.cancel_record(&self.path) {
            *self.grace.locked() = None;
        }
    }

    /// Starts the report of a shutdown that the exit of this child has caused. If the child is a
    /// subtree, the problems of its own shutdown are part of that report.
    pub(crate) fn begin_shutdown_after(&self, child: &ChildEntry) {
        let cause = child.supervisor().and_then(|subtree| subtree.last_report());
        self.log.begin_record(&self.path, cause.as_deref());
        self.log.begin_shutdown(&self.path);
    }

    /// Returns the report of a subtree, until it starts again.
    fn last_report(&self) -> Option<Arc<ShutdownReport>> {
        match &*self.state.borrow() {
            State::Ended(end) => end.report.clone(),
            State::Starting | State::Running => None,
        }
    }

    /// Makes the system unready because this supervisor has crashed, until it is restarted. A root
    /// is never restarted.
    pub(crate) fn fail_health(&self) {
        let problem = HealthProblem::not_ready(&*self.path, "the supervisor has crashed");
        let subtree = (!self.is_root()).then(|| self.myself.clone());
        self.system.health().add(move || {
            let is_down = match &subtree {
                Some(subtree) => subtree.upgrade()?.has_ended(),
                None => true,
            };
            is_down.then(|| vec![problem.clone()])
        });
    }

    /// Returns this supervisor and its ancestors.
    pub(crate) fn lineage(self: Arc<Self>) -> impl Iterator<Item = Arc<Self>> {
        std::iter::successors(Some(self), |cell| cell.above.upgrade())
    }

    /// Records that the program has begun to shut this supervisor down.
    pub(crate) fn begin_grace_period(&self) {
        self.grace.locked().get_or_insert_default();
    }

    /// Gives the shutdown that follows a plan a whole grace period, which a step may have used up.
    pub(crate) fn restart_grace_period(&self) {
        if let Some(period) = &mut *self.grace.locked() {
            *period = Arc::default();
        }
    }

    /// Returns the grace period of the outermost shutdown that includes this supervisor, if any.
    pub(crate) fn grace_period(&self) -> Option<Arc<GracePeriod>> {
        let lineage = self.myself.upgrade()?.lineage();
        lineage
            .filter_map(|cell| cell.grace.locked().clone())
            .last()
    }

    /// Cancels the program's tokens. Its futures have then been asked to return, so they get their
    /// time even after a failure.
    pub(crate) fn cancel_tokens(&self) {
        let guards = std::mem::take(&mut *self.token_guards.locked());
        if !guards.is_empty() {
            self.begin_grace_period();
        }
    }

    // Commands and requests.

    pub(crate) fn parents_cause(&self) -> StopCause {
        *self.parents_cause.locked()
    }

    pub(crate) fn set_parents_cause(&self, cause: StopCause) {
        *self.parents_cause.locked() = cause;
    }

    pub(crate) fn order_shutdown(&self) {
        self.inbox.send(Message::Shutdown);
    }

    pub(crate) fn order_kill(&self) {
        self.inbox.send(Message::Kill);
    }

    /// Sets the restart policy that the parent applies to this supervisor.
    pub(crate) fn set_own_restart(&self, restart: Restart) {
        self.core.locked().set_own_restart(self, restart);
    }

    /// Sends a message that has no reply. Drops it and returns `false` if the supervisor has
    /// exited.
    pub(crate) fn post(&self, message: Message) -> bool {
        self.inbox.send_if_open(message)
    }

    /// Like [`post`](Self::post), but handles the message in the caller's task if the supervisor is
    /// free.
    pub(crate) fn submit(&self, message: Message) -> bool {
        crate::driver::shell::try_handle_inline(self, message).is_none_or(|left| self.post(left))
    }

    pub(crate) async fn call(
        &self,
        request: Request<ChildEntry>,
    ) -> Result<Answer, SupervisorError> {
        let (reply, answer) = oneshot::channel();
        let message = Message::Call { request, reply };
        let is_accepted = match message {
            Message::Call {
                request: Request::StartChild { .. },
                ..
            } => self.submit(message),
            // Other requests go through the inbox. This gives a child a chance to begin a message
            // that was just sent to it before a stop command overtakes that message.
            _ => self.post(message),
        };
        if !is_accepted {
            return Err(AdminError::ShuttingDown);
        }
        answer.await.unwrap_or(Err(AdminError::ShuttingDown))
    }

    /// Resolves when the supervisor has started, or failed to.
    pub(crate) async fn started(&self) -> Result<(), StartError> {
        let mut states = self.state.subscribe();
        let state = states
            .wait_for(|state| !matches!(state, State::Starting))
            .await;
        match state.as_deref() {
            Ok(State::Ended(End {
                start_error: Some(error),
                ..
            })) => Err(error.clone()),
            Ok(State::Ended(End { reason, .. })) if !reason.is_orderly() => {
                Err(self.interruption(reason))
            }
            // A supervisor may have completed its work before this caller is polled. The cell holds
            // the sender, so there is no error.
            Ok(_) | Err(_) => Ok(()),
        }
    }

    fn interruption(&self, reason: &ExitReason) -> StartError {
        StartError::Interrupted {
            path: self.path.clone(),
            reason: reason.clone(),
        }
    }

    /// Returns the name of the lifecycle state.
    pub(crate) fn state(&self) -> &'static str {
        match &*self.state.borrow() {
            State::Starting => "starting",
            State::Running => "running",
            State::Ended(_) => "ended",
        }
    }

    pub(crate) fn has_ended(&self) -> bool {
        matches!(&*self.state.borrow(), State::Ended(_))
    }

    /// Waits for the supervisor to exit. For a supervisor that is not a root, this is the exit of
    /// one incarnation.
    ///
    /// The wait begins with the call, not with the first poll.
    pub(crate) fn ended(&self) -> impl Future<Output = End> + use<> {
        self.exit.locked().wait()
    }

    pub(crate) async fn shut_down(&self) -> ShutdownReport {
        // A subtree that has never started has nothing to stop, and may never report an exit.
        if self.incarnation.load(Ordering::Acquire) == 0 && !self.is_root() {
            return ShutdownReport::empty(ExitReason::Shutdown);
        }

        if self.is_root() && !self.has_ended() {
            self.system
                .emit_event(|| occurrence::tree_stopping(&self.path));
        }

        let ended = {
            let exit = self.exit.locked();
            if !exit.is_published() {
                self.log.begin_shutdown(&self.path);
                self.begin_grace_period();
                self.order_shutdown();
            }
            exit.wait()
        };
        ended.await.into_report().await
    }

    // Lookups and inspection.

    pub(crate) fn find_below(self: &Arc<Self>, path_below: &str) -> Option<Found> {
        if path_below.is_empty() {
            return Some(Found::other(
                Box::new(Tree { cell: self.clone() }),
                "a supervisor",
            ));
        }
        let core = self.core.locked();
        splits(path_below).find_map(|(name, rest)| core.find(name)?.kind.find(rest))
    }

    /// Returns the supervisor and the key of the child at this relative path.
    pub(crate) fn locate(self: &Arc<Self>, path_below: &str) -> Option<(Arc<Self>, ChildKey)> {
        let core = self.core.locked();
        splits(path_below).find_map(|(name, rest)| match rest {
            "" => Some((self.clone(), core.key_of(name)?)),
            rest => core.find(name)?.supervisor()?.locate(rest),
        })
    }

    /// Returns whether the nearest child with this path, here or below an ancestor, is running.
    pub(crate) fn sees_running(self: &Arc<Self>, path: &str) -> bool {
        let mut level = self.clone();
        loop {
            if let Some((parent, key)) = level.locate(path) {
                return parent.core.locked().machine.is_running(key);
            }
            match level.above.upgrade() {
                Some(above) => level = above,
                None => return false,
            }
        }
    }

    /// Calls `with` on the child at this path, if that child's supervisor is running.
    fn with_child<T>(
        self: &Arc<Self>,
        path: &str,
        with: impl FnOnce(&mut ChildEntry) -> T,
    ) -> Option<T> {
        let (parent, key) = self.locate(self.path_below(path)?)?;
        let mut core = parent.core.locked();
        core.machine.handle_mut(key).map(with)
    }

    pub(crate) fn find_child(&self, key: ChildKey) -> Option<Found> {
        self.core
            .locked()
            .machine
            .child(key)?
            .handle()
            .kind
            .find("")
    }

    pub(crate) fn path_of_child(&self, key: ChildKey) -> Option<Arc<str>> {
        self.core
            .locked()
            .machine
            .child(key)
            .map(|child| child.handle().path().clone())
    }

    /// Applies `order` to every child of a supervisor that is not running.
    pub(crate) fn for_each_child(&self, order: impl Fn(&mut ChildEntry)) {
        let mut core = self.core.locked();
        let keys: Vec<_> = core
            .machine
            .children_in_start_order()
            .map(|(key, _)| key)
            .collect();
        for key in keys {
            if let Some(entry) = core.machine.handle_mut(key) {
                order(entry);
            }
        }
    }

    pub(crate) fn kind(&self) -> Cow<'static, str> {
        match self.strategy {
            Strategy::OneForOne => "supervisor (one_for_one)".into(),
            Strategy::OneForAll => "supervisor (one_for_all)".into(),
            Strategy::RestForOne => "supervisor (rest_for_one)".into(),
            Strategy::Dynamic => "supervisor (dynamic)".into(),
        }
    }
}

/// Returns each way to split a relative path into a child's name and the rest, shortest name first.
/// There are several, because an ID may contain a slash.
pub(super) fn splits(path: &str) -> impl Iterator<Item = (&str, &str)> {
    let slashes = path.match_indices('/');
    let splits = slashes.map(|(at, _)| (&path[..at], &path[at + 1..]));
    splits.chain([(path, "")])
}

impl Root for SupervisorCell {
    fn is_owned_by_child(&self) -> bool {
        self.is_owned_by_child.load(Ordering::Relaxed)
    }

    fn setups(self: Arc<Self>) -> Vec<Setup> {
        self.setups_of_tree()
    }

    fn totals(self: Arc<Self>) -> TotalsByGroup {
        self.removed_totals()
    }

    fn found_at(&self) -> Option<Arc<str>> {
        Some(self.path.clone())
    }

    fn find(self: Arc<Self>, path: &str) -> Option<(Box<dyn Any + Send>, &'static str)> {
        self.find_below(self.path_below(path)?)
            .map(Found::into_parts)
    }

    fn actions(self: Arc<Self>, path: &str) -> Vec<Action> {
        match self.path_below(path) {
            Some(below) => self.actions_below(below),
            None => Vec::new(),
        }
    }

    fn host(self: Arc<Self>, path: &str) -> Option<HostHandle> {
        self.with_child(path, |entry| entry.kind.host())?
    }

    fn kill(self: Arc<Self>, path: &str) -> bool {
        // The supervisor did not request this kill, so the exit counts as a failure.
        self.with_child(path, |entry| entry.kind.kill()).is_some()
    }

    fn shutdown(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async move {
            let report = self.shut_down().await;
            if !report.is_clean() {
                let report = occurrence::in_words(|| report.to_string());
                tracing::warn!(target: LOG_TARGET, path = %self.path, "{report}");
            }
        })
    }
}
