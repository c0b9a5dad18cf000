//! Tells the cluster about a faulty disk, and decides whether work moves off its node.
//!
//! This is an internal API that can change in any version.
//!
//! A node publishes the fault in its gossip metadata. Moving work needs writes, so it helps only
//! while most disks work. Otherwise everything stays in place, where it can still serve reads.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_cluster::Node;
use treewarden_cluster::agent::AgentCallError;
use treewarden_cluster::membership::{Metadata, State};

use super::handle::Consensus;

/// The key in a member's metadata values.
const KEY: &str = "treewarden.disk";
/// How long a fault must be known before work moves. In that time, other nodes can report a fault
/// with the same cause.
const SETTLE: Duration = Duration::from_secs(2);

/// What is wrong with the disk of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskFault {
    /// Only the reserve is left, or nothing.
    Full,
    /// A write does not finish.
    Hanging,
    /// A write returns an error.
    Failing,
    /// The disk works again, but has not done so for long.
    Recovering,
}

impl DiskFault {
    fn name(self) -> &'static str {
        match self {
            Self::Full => "full",
            Self::Hanging => "hanging",
            Self::Failing => "failing",
            Self::Recovering => "recovering",
        }
    }

    /// A name from a later release counts as [`Failing`](Self::Failing).
    fn of(metadata: &Metadata) -> Option<Self> {
        let name = metadata.values.get(KEY)?;
        let mut known = [Self::Full, Self::Hanging, Self::Recovering].into_iter();
        Some(
            known
                .find(|fault| fault.name() == name)
                .unwrap_or(Self::Failing),
        )
    }
}

/// Publishes the state of this node's disk, unless it is unchanged.
pub async fn publish(node: &Node, fault: Option<DiskFault>) -> Result<(), AgentCallError> {
    if DiskFault::of(&node.agent().metadata()) == fault {
        return Ok(());
    }
    let change = |metadata: &mut Metadata| match fault {
        Some(fault) => drop(metadata.values.insert(KEY.into(), fault.name().into())),
        None => drop(metadata.values.remove(KEY)),
    };
    node.agent().change_metadata(change).await
}

/// The state of the disk of each reachable node, by name.
pub type Disks = BTreeMap<String, Option<DiskFault>>;

/// Returns what the reachable nodes have published, including this one.
pub fn published(node: &Node) -> Disks {
    let members = node.members().into_iter();
    let reachable = members.filter(|member| matches!(member.state, State::Alive | State::Suspect));
    let others = reachable.map(|member| {
        (
            member.id.name.to_string(),
            DiskFault::of(&member.record.metadata),
        )
    });
    let own = DiskFault::of(&node.agent().metadata());
    others.chain([(node.id().name.to_string(), own)]).collect()
}

/// How the state of the disks restricts the placement of work.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Verdict {
    /// All disks work.
    #[default]
    Balance,
    /// Nothing moves only to balance the load.
    Hold,
    /// Work moves off these nodes.
    Evacuate(BTreeSet<String>),
}

impl Verdict {
    /// Returns whether work moves off the node with this name.
    pub fn evacuates(&self, node: &str) -> bool {
        matches!(self, Self::Evacuate(nodes) if nodes.contains(node))
    }
}

/// Reaches a [`Verdict`]. Each component that places work has its own, and polls it regularly.
#[derive(Debug, Default)]
pub struct Triage {
    /// The nodes that could be evacuated, and since when.
    candidates: Option<(BTreeSet<String>, Instant)>,
}

impl Triage {
    /// Returns the verdict for what the nodes have published by now.
    pub fn poll(&mut self, consensus: &Consensus) -> Verdict {
        let inner = &consensus.inner;
        self.decide(Instant::now(), &published(&inner.node), &inner.voters)
    }

    fn decide(&mut self, now: Instant, disks: &Disks, voters: &[String]) -> Verdict {
        let before = self.candidates.take();
        let faulty = disks.iter().filter(|(_, fault)| fault.is_some());
        let faulty: BTreeSet<String> = faulty.map(|(node, _)| node.clone()).collect();
        if faulty.is_empty() {
            return Verdict::Balance;
        }
        let healthy_voters = voters
            .iter()
            .filter(|voter| disks.get(*voter) == Some(&None));
        let mut faults = disks.values().flatten();
        if faults.all(|fault| *fault == DiskFault::Recovering)
            || 2 * faulty.len() >= disks.len()
            || 2 * healthy_voters.count() <= voters.len()
        {
            return Verdict::Hold;
        }
        let before = before.filter(|(nodes, _)| nodes.is_superset(&faulty));
        let since = before.map_or(now, |(_, since)| since);
        self.candidates = Some((faulty.clone(), since));
        if now - since >= SETTLE {
            Verdict::Evacuate(faulty)
        } else {
            Verdict::Hold
        }
    }
}

/// Transfers the leadership of the Raft store, if this node has it and is being evacuated.
pub async fn evacuate_voter(consensus: &Consensus, verdict: &Verdict) {
    if let Some(voter) = consensus.voter()
        && verdict.evacuates(&voter.name())
    {
        voter.engine.resign(|node| !verdict.evacuates(node)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::DiskFault::{Full, Hanging, Recovering};
    use super::*;

    /// Returns the verdicts at first and after a while. The first three nodes are the voters.
    fn verdicts(faults: &[Option<DiskFault>]) -> [Verdict; 2] {
        let names = ["a", "b", "c", "d", "e"].map(String::from);
        let disks = names.iter().cloned().zip(faults.iter().copied()).collect();
        let mut triage = Triage::default();
        let now = Instant::now();
        [now, now + SETTLE].map(|now| triage.decide(now, &disks, &names[..3]))
    }

    #[test]
    fn one_faulty_node_of_three_is_evacuated_after_a_delay() {
        assert_eq!(verdicts(&[None; 3]), [Verdict::Balance, Verdict::Balance]);
        let evacuate = Verdict::Evacuate(["b".into()].into());
        assert_eq!(
            verdicts(&[None, Some(Full), None]),
            [Verdict::Hold, evacuate]
        );
    }

    #[test]
    fn nothing_moves_unless_most_nodes_and_voters_are_healthy() {
        for faults in [
            &[Some(Hanging); 3][..],
            &[Some(Full), Some(Recovering), None],
            &[Some(Full), None],
            &[Some(Hanging), Some(Hanging), None, None, None],
        ] {
            assert_eq!(verdicts(faults)[1], Verdict::Hold, "{faults:?}");
        }
    }

    #[test]
    fn a_recovering_node_neither_gets_nor_loses_work() {
        assert_eq!(verdicts(&[Some(Recovering), None, None])[1], Verdict::Hold);
    }
}
