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

        // Of two holders, the younger stops.
        let is_running = |candidate: &&Candidate| candidate.participation == Participation::Running;
        let holder = candidates.iter().find(is_running);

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
    fn holder_stays_first_unless_an_older_one_runs() {
        // Each letter is a candidate, oldest first: `w`aiting or `r`unning.
        let cases = [("www", 0, 1), ("wwr", 2, 0), ("wrr", 1, 0)];
        let id = |boot: u64| NodeId {
            name: NodeName::new(&format!("n{boot}")).unwrap(),
            boot: BootUid(boot),
        };
        for (letters, host, heir) in cases {
            let candidates = (0..).zip(letters.chars()).map(|(boot, letter)| Candidate {
                id: id(boot),
                participation: match letter {
                    'w' => Participation::Waiting,
                    _ => Participation::Running,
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
