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
    internal::Participation,
    membership::{Candidacy, MemberInfo, NodeId},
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
        let provider = name.to_owned();
        let role = role.map(str::to_owned);

        // The node owns this function.
        let weak = Arc::downgrade(node);
        let for_hint = is_stopping.clone();
        let is_deserted = move || {
            weak.upgrade().is_some_and(|node| {
                let steps_down = for_hint.load(Ordering::Relaxed)
                    || is_stopped.load(Ordering::Relaxed)
                    || node.is_leaving();
                steps_down && candidates(&node, &provider, role.as_ref()).is_empty()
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

/// Returns another member, if it is reachable and has not restarted.
pub(crate) fn reachable_member(node: &Node, id: &NodeId) -> Option<MemberInfo> {
    let member = node.member(id.name.as_str());
    member.filter(|member| member.id == *id && member.state.is_reachable())
}

pub(crate) fn has_role(member: &MemberInfo, role: Option<&String>) -> bool {
    role.is_none_or(|role| member.record.metadata.roles.contains(role))
}

/// Returns the other members that can take over the singleton `name`, oldest first.
pub(crate) fn candidates(node: &Node, name: &str, role: Option<&String>) -> Vec<NodeId> {
    let singleton = Candidacy::hash(name);
    let is_candidate = |member: &MemberInfo| {
        Participation::of(&member.record, singleton) != Participation::Absent
            && member.state.is_reachable()
            && has_role(member, role)
    };

    let members = node.members().into_iter().filter(is_candidate);
    let mut candidates = Vec::from_iter(members.map(|member| member.id));
    candidates.sort_by_key(|id| id.boot);
    candidates
}

/// Waits until none of the [`candidates`] is one that `is_wanted` accepts, or this node has no links.
pub(crate) async fn until_no_candidate(
    node: &Node,
    name: &str,
    role: Option<&String>,
    is_wanted: &(dyn Fn(&NodeId) -> bool + Sync),
) {
    let mut events = node.events();
    while !node.agent().metadata().is_cut_off()
        && candidates(node, name, role).iter().any(is_wanted)
        && events.next().await.is_some()
    {
        events.skip_waiting();
    }
}
