//! [`TreePresence`], which gives a [`child`](super::child) the checks of a [`Presence`].
//!
//! That child is a single task, so it has no sibling that could outlast its restarts. A detached task
//! maintains the health check instead, for as long as the child's specification exists.

use std::{
    convert::Infallible,
    sync::{
        Arc, Mutex, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use tokio::sync::oneshot;
use treewarden_base::{sync::MutexExt, task};
use treewarden_cluster::{
    Node,
    internal::Participation,
    membership::{Candidacy, MemberInfo},
    singleton::SingletonConfig,
};
use treewarden_runtime::Failure;
use treewarden_supervisor::TaskContext;

use super::presence::Presence;

/// The state that the incarnations of one child share.
pub(super) struct TreePresence {
    presence: Presence,
    is_exclusive: bool,
    pending_start: Arc<Mutex<Option<PendingStart>>>,
    /// Dropping it ends the task.
    reporter: OnceLock<oneshot::Sender<Infallible>>,
}

/// A start of the newest tree that is unfinished or has failed.
struct PendingStart {
    is_child_stopped: Arc<AtomicBool>,
}

impl TreePresence {
    pub(super) fn new(node: &Arc<Node>, name: &Arc<str>, config: &SingletonConfig) -> Self {
        Self {
            presence: Presence {
                node: node.clone(),
                name: name.clone(),
                config: config.clone(),
                starts: Arc::default(),
            },
            is_exclusive: config.is_exclusive(),
            pending_start: Arc::default(),
            reporter: OnceLock::new(),
        }
    }

    /// Reserves the name on this node, unless a lease keeps two children with that name apart.
    pub(super) fn declare(&self) -> Result<Option<Arc<()>>, Failure> {
        let declaration = (!self.is_exclusive).then(|| self.presence.declare());
        declaration.transpose()
    }

    /// Records that the tree of a term begins to start.
    pub(super) fn begin_start(&self, cx: &TaskContext) {
        let is_child_stopped = cx.stopped_flag();
        *self.pending_start.locked() = Some(PendingStart { is_child_stopped });
        self.reporter.get_or_init(|| self.spawn_reporter());
        self.presence.starts.notify_one();
    }

    /// Records that the tree has started, or is no longer meant to run on this node.
    pub(super) fn end_start(&self) {
        *self.pending_start.locked() = None;
    }

    pub(super) fn is_start_pending(&self) -> bool {
        self.pending_start.locked().is_some()
    }

    fn spawn_reporter(&self) -> oneshot::Sender<Infallible> {
        let (reporter, dropped) = oneshot::channel();
        let presence = self.presence.clone();
        let pending_start = self.pending_start.clone();

        task::detach(async move {
            let reason = "the tree of the singleton does not start";
            let is_given_up = |start: &PendingStart| start.is_child_stopped.load(Ordering::Relaxed);
            let is_settled = || {
                let has_ended = pending_start.locked().as_ref().is_none_or(is_given_up);
                has_ended || runs_elsewhere(&presence)
            };
            tokio::select! {
                biased;
                _ = dropped => {}
                never = presence.report_failing_starts(reason, &is_settled) => match never {},
            }
        });
        reporter
    }
}

/// Returns whether another node is the holder, and so reports its own tree.
fn runs_elsewhere(presence: &Presence) -> bool {
    let singleton = Candidacy::hash(&presence.name);
    let runs = |member: &MemberInfo| {
        Participation::of(&member.record, singleton) == Participation::Running
    };
    let members = presence.node.members();
    let mut reachable = members.iter().filter(|member| member.state.is_reachable());
    reachable.any(runs)
}
