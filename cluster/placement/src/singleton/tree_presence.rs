//! [`TreePresence`], which gives a [`child`](super::child) the checks of a [`Presence`].
//!
//! That child is a single task, so it has no sibling that could outlast its restarts. A detached task
//! maintains the health check instead, for as long as the child's specification exists.

use std::{
    convert::Infallible,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use tokio::sync::oneshot;
use treewarden_base::task;
use treewarden_cluster::{
    Node,
    membership::{Candidacy, MemberInfo},
    singleton::SingletonOptions,
};
use treewarden_runtime::Failure;

use super::presence::Presence;

/// The state that the incarnations of one child share.
pub(super) struct TreePresence {
    presence: Presence,
    is_exclusive: bool,
    /// Whether the start of the newest tree is unfinished or has failed.
    is_start_pending: Arc<AtomicBool>,
    /// Dropping it ends the task.
    reporter: OnceLock<oneshot::Sender<Infallible>>,
}

impl TreePresence {
    pub(super) fn new(node: &Arc<Node>, name: &Arc<str>, options: &SingletonOptions) -> Self {
        Self {
            presence: Presence {
                node: node.clone(),
                name: name.clone(),
                config: options.config().clone(),
                starts: Arc::default(),
            },
            is_exclusive: options.is_exclusive(),
            is_start_pending: Arc::default(),
            reporter: OnceLock::new(),
        }
    }

    /// Reserves the name on this node, unless a lease keeps two children with that name apart.
    pub(super) fn declare(&self) -> Result<Option<Arc<()>>, Failure> {
        let declaration = (!self.is_exclusive).then(|| self.presence.declare());
        declaration.transpose()
    }

    /// Records that the tree of a term begins to start.
    pub(super) fn begin_start(&self) {
        self.is_start_pending.store(true, Ordering::Relaxed);
        self.reporter.get_or_init(|| self.spawn_reporter());
        self.presence.starts.notify_one();
    }

    /// Records that the tree has started, or is no longer meant to run on this node.
    pub(super) fn end_start(&self) {
        self.is_start_pending.store(false, Ordering::Relaxed);
    }

    pub(super) fn is_start_pending(&self) -> bool {
        self.is_start_pending.load(Ordering::Relaxed)
    }

    fn spawn_reporter(&self) -> oneshot::Sender<Infallible> {
        let (reporter, dropped) = oneshot::channel();
        let presence = self.presence.clone();
        let is_start_pending = self.is_start_pending.clone();

        task::detach(async move {
            let reason = "the tree of the singleton does not start";
            let is_settled =
                || !is_start_pending.load(Ordering::Relaxed) || may_run_elsewhere(&presence);
            tokio::select! {
                biased;
                _ = dropped => {}
                never = presence.report_failing_starts(reason, &is_settled) => match never {},
            }
        });
        reporter
    }
}

/// Returns whether another node is the holder, and so reports its own tree. A node that does not
/// publish its candidacies may be.
fn may_run_elsewhere(presence: &Presence) -> bool {
    let singleton = Candidacy::hash(&presence.name);
    let may_run = |member: &MemberInfo| match Candidacy::all_of(&member.record) {
        Some(mut all) => all.any(|one| one.singleton == singleton && one.is_running),
        None => member.record.metadata.stream_addr.is_some(),
    };
    let members = presence.node.members();
    let mut reachable = members.iter().filter(|member| member.state.is_reachable());
    reachable.any(may_run)
}
