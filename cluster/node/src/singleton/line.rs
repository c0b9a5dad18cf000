//! [`Line`], the order in which the candidates hold a singleton.

use super::candidates::Participation;
use super::machine::age;
use crate::membership::NodeId;

/// A candidate that is not down.
#[derive(Clone, Debug)]
pub(super) struct Candidate {
    pub(super) id: NodeId,
    pub(super) participation: Participation,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Line {
    /// The candidate that runs the work and may keep it, or else the oldest.
    pub(super) host: Option<NodeId>,
    /// The oldest of the others.
    pub(super) heir: Option<NodeId>,
    pub(super) oldest: Option<NodeId>,
}

impl Line {
    pub(super) fn of(mut candidates: Vec<Candidate>) -> Self {
        candidates.sort_by(|one, other| age(&one.id).cmp(&age(&other.id)));

        // Of two holders, the younger stops. A holder also makes way for an older candidate that does
        // not publish its candidacies, because that one may be running the work.
        let decisive = |candidate: &&Candidate| candidate.participation != Participation::Waiting;
        let holder = candidates.iter().find(decisive);
        let holder = holder.filter(|candidate| candidate.participation == Participation::Running);

        let mut ids = candidates.iter().map(|candidate| candidate.id.clone());
        let oldest = ids.clone().next();
        let host = holder.map(|holder| holder.id.clone()).or(oldest.clone());
        let heir = ids.find(|id| Some(id) != host.as_ref());
        Self { host, heir, oldest }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::{BootUid, NodeName};

    #[test]
    fn holder_stays_first_unless_an_older_one_runs_or_may_run() {
        // Each letter is a candidate, oldest first: `w`aiting, `r`unning, or `u`nknown.
        let cases = [
            ("www", 0, 1),
            ("wwr", 2, 0),
            ("wrr", 1, 0),
            ("wru", 1, 0),
            ("uwr", 0, 1),
            ("wur", 0, 1),
        ];
        let id = |boot: u64| NodeId {
            name: NodeName::new(&format!("n{boot}")).unwrap(),
            boot: BootUid(boot),
        };
        for (letters, host, heir) in cases {
            let candidates = (0..).zip(letters.chars()).map(|(boot, letter)| Candidate {
                id: id(boot),
                participation: match letter {
                    'w' => Participation::Waiting,
                    'r' => Participation::Running,
                    _ => Participation::Unknown,
                },
            });
            let line = Line::of(candidates.collect());
            assert_eq!(
                [line.host, line.heir],
                [host, heir].map(id).map(Some),
                "{letters}"
            );
        }
    }
}
