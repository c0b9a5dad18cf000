//! Vote counting, shared by the policies.

use super::{Peer, View};
use crate::swim::{BootUid, NodeId};

/// The votes in a view. Newcomers do not vote. If a role is set, only members with that role vote.
#[derive(Debug)]
pub(super) struct Tally<'v> {
    /// Members that are confirmed to be on this side.
    proven: Vec<&'v NodeId>,
    /// Members that are on this side, unless they are lost but not yet detected.
    silent: Vec<&'v NodeId>,
    /// Members that are on the other side, or dead.
    lost: Vec<&'v NodeId>,
}

/// Orders members by age: a smaller boot is an older process. The name breaks ties.
type Age<'v> = (BootUid, &'v NodeId);

impl<'v> Tally<'v> {
    pub(super) fn of(view: &'v View, role: Option<&str>) -> Self {
        fn votes<'v>(peers: impl Iterator<Item = &'v Peer>, role: Option<&str>) -> Vec<&'v NodeId> {
            let has_role = |peer: &&Peer| {
                role.is_none_or(|role| peer.record.metadata.roles.iter().any(|held| held == role))
            };
            peers.filter(has_role).map(|peer| &peer.id).collect()
        }
        Self {
            proven: votes(view.reachable.iter(), role),
            silent: votes(view.silent.iter(), role),
            lost: votes(view.unreachable.iter().map(|lost| &lost.peer), role),
        }
    }

    pub(super) fn proven(&self) -> usize {
        self.proven.len()
    }

    pub(super) fn silent(&self) -> usize {
        self.silent.len()
    }

    pub(super) fn lost(&self) -> usize {
        self.lost.len()
    }

    pub(super) fn all(&self) -> usize {
        self.proven() + self.silent() + self.lost()
    }

    /// Returns the location of the oldest voting member that is not lost.
    pub(super) fn eldest_not_lost(mut self) -> Option<Location> {
        self.lost.clear();
        self.eldest()
    }

    /// Returns the location of the oldest voting member.
    pub(super) fn eldest(&self) -> Option<Location> {
        let eldest = |ids: &[&'v NodeId]| ids.iter().map(|id| -> Age<'v> { (id.boot, id) }).min();
        [
            (eldest(&self.proven), Location::Here),
            (eldest(&self.silent), Location::Silent),
            (eldest(&self.lost), Location::Lost),
        ]
        .into_iter()
        .filter_map(|(age, whereabouts)| Some((age?, whereabouts)))
        .min_by_key(|(age, _)| *age)
        .map(|(_, whereabouts)| whereabouts)
    }
}

/// The location of a member, as seen by the deciding member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Location {
    /// Confirmed to be on this side.
    Here,
    /// Unknown, because the member has not confirmed the view.
    Silent,
    /// On the other side, or dead.
    Lost,
}
