//! A supervisor as others see it: its place in the tree, what can be sent to it, and what it looks like.

use std::any::Any;
use std::borrow::Cow;
use std::future::Future;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Weak};

use tokio::runtime::Handle;
use tokio::sync::{oneshot, watch};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::host::{HostHandle, Life, Observer};
use treewarden_runtime::{Action, ExitReason, Root, RootAttachment, Setup, System, TotalsByGroup};

use crate::child::Found;
use crate::core::{ChildEntry, Core, End, Message};
use crate::error::{CallError, StartError};
use crate::inbox::Inbox;
use crate::machine::{
    AdminError, Answer, ChildKey, Exceeded, Machine, Report, Request, Restart, Strategy,
};
use crate::occurrence;
use crate::report::{ShutdownReport, TreeEvent};
use crate::siblings::ChildSite;
use crate::supervisor::Supervisor;
use crate::tree::Tree;
use crate::tree_log::TreeLog;
use crate::tuning::tuned;
use crate::turns::FairMutex;

/// What becomes of a supervisor.
#[derive(Clone, Debug)]
pub(crate) enum State {
    Starting,
    Running,
    Ended(End),
}

/// A supervisor.
pub(crate) struct SupervisorCell {
    pub(crate) path: Arc<str>,
    pub(crate) system: System,
    pub(crate) log: TreeLog,
    /// Of the supervisor's tasks, and of its children unless they say otherwise.
    pub(crate) runtime: Handle,
    pub(crate) core: FairMutex<Core>,
    pub(crate) inbox: Inbox,
    /// For the reports of its children.
    pub(crate) myself: Weak<SupervisorCell>,
    strategy: Strategy,
    state: watch::Sender<State>,
    /// Who supervises this supervisor; nobody, if it is a root.
    parent: Option<Arc<dyn Observer>>,
    /// The same, for children that use others.
    pub(crate) above: Weak<SupervisorCell>,
    /// The incarnation as the parent counts.
    incarnation: AtomicU64,
    /// For roots, while they run.
    attachment: Mutex<Option<RootAttachment>>,
    /// How often handlers of children took too long. Told by the watchdog, which does not wait for the lock of the core.
    pub(crate) overruns: AtomicU64,
}

impl SupervisorCell {
    /// Makes the supervisor and everything below it, and starts nothing.
    pub(crate) fn build(
        supervisor: &Supervisor,
        path: Arc<str>,
        system: System,
        log: TreeLog,
        parent: Option<(Arc<dyn Observer>, &ChildSite<'_>)>,
    ) -> Result<Arc<SupervisorCell>, StartError> {
        let supervisor = tuned(log.tune(), &path, supervisor);
        // Jitter only has to differ between supervisors, and from process to process.
        let seed = path.bytes().fold(0xCBF2_9CE4_8422_2325, |hash: u64, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01B3)
        });
        let seed = seed ^ system.seed();
        let (parent, place) = parent.unzip();
        let above = place.map(ChildSite::supervisor).unwrap_or_default();
        let cell = Arc::new_cyclic(|myself| SupervisorCell {
            path,
            system,
            log,
            runtime: Handle::current(),
            core: FairMutex::new(Core::new(Machine::new(supervisor.flags.clone(), seed))),
            inbox: Inbox::default(),
            myself: myself.clone(),
            strategy: supervisor.flags.strategy,
            state: watch::Sender::new(State::Starting),
            parent,
            above,
            incarnation: AtomicU64::new(0),
            attachment: Mutex::new(None),
            overruns: AtomicU64::new(0),
        });
        let view = place.and_then(|place| place.view.as_ref());
        let added = cell
            .core
            .locked()
            .add_initial(&cell, &supervisor.children, view);
        if let Err(error) = added {
            cell.core.locked().retire();
            return Err(error);
        }
        if cell.is_root() {
            cell.set_own_restart(Restart::Temporary);
        }
        Ok(cell)
    }

    pub(crate) fn path_of(&self, id: &str) -> Arc<str> {
        format!("{}/{id}", self.path).into()
    }

    pub(crate) fn is_dynamic(&self) -> bool {
        self.strategy == Strategy::Dynamic
    }

    pub(crate) fn is_root(&self) -> bool {
        self.parent.is_none()
    }

    /// Starts this supervisor as a root.
    pub(crate) fn start_as_root(self: &Arc<Self>) {
        let weak: Weak<dyn Root> = self.myself.clone();
        *self.attachment.locked() = Some(self.system.attach_root(weak));
        self.system
            .emit_event(|| occurrence::tree_starting(&self.path));
        crate::shell::spawn(self.clone());
        if self.system.is_closed() {
            self.order_shutdown();
        }
    }

    /// Starts this supervisor as a child.
    pub(crate) fn start_as_child(self: &Arc<Self>, incarnation: u64) {
        self.incarnation.store(incarnation, Ordering::Relaxed);
        crate::shell::spawn(self.clone());
    }

    pub(crate) fn set_state(&self, state: State) {
        self.state.send_replace(state);
    }

    /// All children have started.
    pub(crate) fn announce_start(&self) {
        self.set_state(State::Running);
        if self.is_root() {
            self.system
                .emit_event(|| occurrence::tree_started(&self.path));
        }
        if let Some(parent) = &self.parent {
            parent.on_life(Life::Started {
                incarnation: self.incarnation.load(Ordering::Relaxed),
            });
        }
    }

    /// No child runs any more.
    pub(crate) fn announce_end(&self, end: End) {
        *self.attachment.locked() = None;
        let reason = end.reason.clone();
        self.log.end_shutdown(&self.path);
        self.set_state(State::Ended(end));
        if self.is_root() {
            self.system
                .emit_event(|| occurrence::tree_ended(&self.path, &reason));
        }
        if let Some(parent) = &self.parent {
            // Before `Started` this counts as a failed start.
            let incarnation = self.incarnation.load(Ordering::Relaxed);
            parent.on_life(Life::Exited {
                incarnation,
                reason,
                suspect: None,
            });
        }
    }

    pub(crate) fn record(&self, event: TreeEvent, exceeded: Option<Exceeded>) {
        if self.is_root()
            && matches!(
                event.report,
                Report::LimitExceeded { .. } | Report::AutoShutdown { .. }
            )
        {
            self.log.begin_shutdown(&self.path);
        }
        self.log.record_with(event, exceeded);
    }

    // What can be sent to it.

    pub(crate) fn order_shutdown(&self) {
        self.inbox.send(Message::Shutdown);
    }

    pub(crate) fn order_kill(&self) {
        self.inbox.send(Message::Kill);
    }

    /// What follows its end, as its supervisor says.
    pub(crate) fn set_own_restart(&self, restart: Restart) {
        self.core.locked().set_own_restart(self, restart);
    }

    /// Sends something that nobody waits for. False: the supervisor has ended, and it was dropped.
    pub(crate) fn post(&self, message: Message) -> bool {
        // Under the lock, as for those who wait. What is dropped is dropped without it.
        let core = self.core.locked();
        if core.is_running() {
            self.inbox.send(message);
            return true;
        }
        drop(core);
        false
    }

    pub(crate) async fn call(&self, request: Request<ChildEntry>) -> Result<Answer, CallError> {
        self.ask(|reply| Message::Call { request, reply }).await
    }

    pub(crate) async fn ask(
        &self,
        message: impl FnOnce(oneshot::Sender<Result<Answer, CallError>>) -> Message,
    ) -> Result<Answer, CallError> {
        self.ask_for(message).await
    }

    pub(crate) async fn ask_for<T>(
        &self,
        message: impl FnOnce(oneshot::Sender<Result<T, CallError>>) -> Message,
    ) -> Result<T, CallError> {
        let (reply, answer) = oneshot::channel();
        let message = message(reply);
        let left = match message {
            Message::StartChild { .. } => crate::shell::try_handle_inline(self, message),
            // Whoever was just sent something begins with it before an order to end overtakes it, if it can.
            _ => Some(message),
        };
        if let Some(message) = left {
            // Under the lock, so that no call slips into the inbox of a supervisor that has just ended.
            let core = self.core.locked();
            if !core.is_running() {
                return Err(AdminError::ShuttingDown);
            }
            self.inbox.send(message);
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
            Ok(State::Ended(End { reason, .. })) => Err(StartError::Interrupted {
                path: self.path.clone(),
                reason: reason.clone(),
            }),
            // The cell holds the sender, so there is no error.
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// Starting, running or ended.
    pub(crate) fn state(&self) -> &'static str {
        match &*self.state.borrow() {
            State::Starting => "starting",
            State::Running => "running",
            State::Ended(_) => "ended",
        }
    }

    fn has_ended(&self) -> bool {
        matches!(&*self.state.borrow(), State::Ended(_))
    }

    /// Resolves with the exit reason when the supervisor has ended (an incarnation of it, if it is no root).
    pub(crate) async fn ended(&self) -> ExitReason {
        let mut states = self.state.subscribe();
        loop {
            if let State::Ended(end) = &*states.borrow_and_update() {
                return end.reason.clone();
            }
            // The cell holds the sender, so there is no error.
            let _ = states.changed().await;
        }
    }

    pub(crate) async fn shut_down(&self) -> ShutdownReport {
        if !self.has_ended() {
            self.log.begin_shutdown(&self.path);
            if self.is_root() {
                self.system
                    .emit_event(|| occurrence::tree_stopping(&self.path));
            }
        }
        let _reader = self.log.await_report(&self.path, self.is_root());
        self.order_shutdown();
        let reason = self.ended().await;
        self.log.shutdown_report(&self.path, reason)
    }

    // What it looks like.

    pub(crate) fn find_below(self: &Arc<Self>, path_below: &str) -> Option<Found> {
        if path_below.is_empty() {
            return Some(Found::other(
                Box::new(Tree { cell: self.clone() }),
                "a supervisor",
            ));
        }
        let (id, rest) = path_below.split_once('/').unwrap_or((path_below, ""));
        self.core.locked().find(id)?.kind.find(rest)
    }

    /// Calls `with` for the child at this path, if its supervisor runs.
    fn with_child<T>(
        self: &Arc<Self>,
        path: &str,
        with: impl FnOnce(&mut ChildEntry) -> T,
    ) -> Option<T> {
        let below = path.strip_prefix(&*self.path)?.strip_prefix('/')?;
        let (parent, id) = below.rsplit_once('/').unwrap_or(("", below));
        let parent = self.find_below(parent)?.downcast::<Tree>().ok()?;
        let mut core = parent.cell.core.locked();
        let key = core.key_of(id)?;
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

    /// Gives an order to all children of a supervisor that does not run.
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

impl Root for SupervisorCell {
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
        let below = path.strip_prefix(&*self.path)?.strip_prefix('/')?;
        self.find_below(below).map(Found::into_parts)
    }

    fn actions(self: Arc<Self>, path: &str) -> Vec<Action> {
        let below = path.strip_prefix(&*self.path);
        match below.and_then(|below| below.strip_prefix('/')) {
            Some(below) => self.actions_below(below),
            None => Vec::new(),
        }
    }

    fn host(self: Arc<Self>, path: &str) -> Option<HostHandle> {
        self.with_child(path, |entry| entry.kind.host())?
    }

    fn kill(self: Arc<Self>, path: &str) -> bool {
        // As when it ends by itself: its supervisor has ordered nothing, so it counts as a failure.
        self.with_child(path, |entry| entry.kind.kill()).is_some()
    }

    fn shutdown(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async move {
            let report = self.shut_down().await;
            if !report.is_clean() {
                tracing::warn!(path = %self.path, "{report}");
            }
        })
    }
}
