//! [`Succession`], which ends the calls of a stopping node to a singleton or a keyed set that gets no
//! further holder.
//!
//! A handler that waited for such a call would be killed at the end of its own stop, and its
//! backlog would be lost.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use treewarden_cluster::{
    Node,
    membership::{Candidacy, MemberInfo, NodeId, State},
    singleton::SingletonElection,
};
use treewarden_supervisor::TaskContext;

/// Its effect lasts until this node has another election with the same name.
pub(crate) struct Succession {
    is_stopping: Arc<AtomicBool>,
}

impl Succession {
    /// Follows the election that the task `cx` runs. If that task is killed, or is stopped in its
    /// backoff, this node steps down without a call.
    pub(crate) fn follow(node: &Arc<Node>, election: &SingletonElection, cx: &TaskContext) -> Self {
        Self::new(node, election.name(), election.role(), cx.stopped_flag())
    }

    /// Like [`follow`](Self::follow), for a node that has no election at the moment.
    pub(crate) fn of_name(node: &Arc<Node>, name: &str, role: Option<&str>) -> Self {
        Self::new(node, name, role, Arc::default())
    }

    fn new(node: &Arc<Node>, name: &str, role: Option<&str>, is_stopped: Arc<AtomicBool>) -> Self {
        let is_stopping = Arc::new(AtomicBool::new(false));
        let singleton = Candidacy::hash(name);
        let role = role.map(str::to_owned);

        // The node owns this function.
        let weak = Arc::downgrade(node);
        let for_hint = is_stopping.clone();
        let is_deserted = move |retiring: Option<&NodeId>| {
            let is_successor = |member: MemberInfo| {
                Some(&member.id) != retiring && is_candidate(member, singleton, role.as_ref())
            };
            weak.upgrade().is_some_and(|node| {
                let steps_down = for_hint.load(Ordering::Relaxed)
                    || is_stopped.load(Ordering::Relaxed)
                    || node.is_leaving();
                steps_down && !node.members().into_iter().any(is_successor)
            })
        };
        let groups = node.groups();
        groups.hint_desertion(name, Arc::new(is_deserted));
        Self { is_stopping }
    }

    /// Records that this node no longer provides a holder.
    pub(crate) fn step_down(self) {
        self.is_stopping.store(true, Ordering::Relaxed);
    }
}

fn is_candidate(member: MemberInfo, singleton: u32, role: Option<&String>) -> bool {
    // A member that does not publish its candidacies counts as a candidate.
    let candidacies = Candidacy::all_of(&member.record);
    candidacies.is_none_or(|mut all| all.any(|one| one.singleton == singleton))
        && matches!(member.state, State::Alive | State::Suspect)
        && role.is_none_or(|role| member.record.metadata.roles.contains(role))
}
