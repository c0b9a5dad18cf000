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
    membership::{Candidacy, MemberInfo, State},
    singleton::SingletonElection,
};

/// Its effect lasts until this node has another election with the same name.
pub(crate) struct Succession {
    is_stopping: Arc<AtomicBool>,
}

impl Succession {
    pub(crate) fn follow(node: &Arc<Node>, election: &SingletonElection) -> Self {
        Self::of_name(node, election.name(), election.role())
    }

    /// Like [`follow`](Self::follow), for a node that has no election at the moment.
    pub(crate) fn of_name(node: &Arc<Node>, name: &str, role: Option<&str>) -> Self {
        let is_stopping = Arc::new(AtomicBool::new(false));
        let singleton = Candidacy::hash(name);
        let role = role.map(str::to_owned);

        // The node owns this function.
        let weak = Arc::downgrade(node);
        let for_hint = is_stopping.clone();
        let is_deserted = move || {
            let is_successor = |member| is_candidate(member, singleton, role.as_ref());
            weak.upgrade().is_some_and(|node| {
                let steps_down = for_hint.load(Ordering::Relaxed) || node.is_leaving();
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
