//! Tells the removal of a node how many replicas that node still has.

use std::sync::Arc;

use treewarden_consensus::removal::{Remaining, Removal};

use crate::planner::{Candidate, Standing};
use crate::shared::Shared;
use crate::table::{self, Assignment};

pub(crate) async fn inspect(shared: Arc<Shared>, removal: Removal) -> Remaining {
    let nodes = crate::service::candidates(shared.clone()).await;
    let config = &shared.config;
    // The local copy of the table may be behind, or empty.
    let entries = config.consensus.list(&table::prefix(&config.name)).await;
    let mut count = 0;
    for entry in entries.map_err(|error| error.to_string())? {
        if let Some(volume) = table::volume_of(&config.name, &entry.key) {
            let assignment = Assignment::decode(&entry.value).map_err(|error| error.to_string())?;
            count += usize::from(must_move((volume, &assignment), &nodes, &removal)?);
        }
    }
    let delay = if nodes.iter().any(|node| node.node == removal.old) {
        String::new()
    } else {
        format!(
            " (once the node has been silent for {:?})",
            config.replace_after
        )
    };
    Ok((count > 0).then(|| format!("replicas to move: {count}{delay}")))
}

/// Returns whether a volume still has a replica on the old node, or why that replica cannot move.
///
/// `nodes` are the nodes that respond.
fn must_move(
    (volume, assignment): (u16, &Assignment),
    nodes: &[Candidate],
    removal: &Removal,
) -> Result<bool, String> {
    let old = &removal.old;
    // A node with a new disk keeps its name and gets a new ID. It stays as a candidate, and only
    // the replica with its earlier ID must move.
    let staying = || {
        nodes
            .iter()
            .filter(|node| node.node != *old || removal.is_new_disk())
    };
    // A leaving replica still counts, because it runs until its replacement has all data.
    let mut replicas = assignment.replicas.iter().chain(&assignment.leaving);
    if !replicas.any(|(id, node)| node == old && !staying().any(|node| node.id == *id)) {
        return Ok(false);
    }

    // Only a leader with a majority can commit the membership change.
    if !nodes.iter().any(|node| node.leads.contains(&volume)) {
        return Err(format!(
            "volume {volume} has no leader with a majority; start its other nodes, or restore a \
             backup if they are lost"
        ));
    }

    // No free node is needed if the replica is already leaving, or its node has a new disk.
    let is_planned = !assignment.replicas.values().any(|node| node == old) || removal.is_new_disk();
    let is_free = |candidate: &Candidate| {
        candidate.standing == Standing::Active
            && !assignment
                .replicas
                .values()
                .any(|node| *node == candidate.node)
    };
    if is_planned || staying().any(is_free) {
        Ok(true)
    } else {
        Err(format!(
            "no node can take the replica of volume {volume} from {old}; add or uncordon a node"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::Stage;

    fn node(id: u64, name: &str) -> Candidate {
        Candidate {
            id,
            node: name.into(),
            zone: String::new(),
            standing: Standing::Active,
            leads: (name == "a").then_some(0).into_iter().collect(),
        }
    }

    #[test]
    fn replica_counts_until_it_has_left_and_needs_a_leader_and_a_target() {
        let mut assignment = Assignment {
            group: 7,
            count: None,
            replicas: [(1, "a".into()), (2, "b".into()), (3, "c".into())].into(),
            leaving: [].into(),
            stage: Stage::Settled,
        };
        let nodes = [node(1, "a"), node(2, "b"), node(4, "d")];
        let removal = Removal {
            old: "c".into(),
            new: None,
        };
        let check = |assignment: &Assignment, nodes| must_move((0, assignment), nodes, &removal);
        assert_eq!(check(&assignment, &nodes), Ok(true));
        assert!(
            check(&assignment, &nodes[..2])
                .unwrap_err()
                .contains("add or uncordon")
        );
        assert!(
            check(&assignment, &nodes[1..])
                .unwrap_err()
                .contains("no leader")
        );

        let leaving = assignment.replicas.remove(&3).unwrap();
        assignment.leaving.insert(3, leaving);
        assignment.replicas.insert(4, "d".into());
        assert_eq!(check(&assignment, &nodes), Ok(true));
        assert_eq!(check(&assignment.settled(), &nodes), Ok(false));
    }
}
