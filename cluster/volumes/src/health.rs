//! Reports missing and damaged replicas of this node to its health checks.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{HealthProblem, System};

use crate::shared::{LocalReplicas, Shared};
use crate::table::Stage;

/// Registers the check for as long as `shared` exists.
pub(crate) fn register(system: &System, shared: &Arc<Shared>) {
    let shared = Arc::downgrade(shared);
    let check = move || shared.upgrade().map(|shared| problems(&shared));
    system.health().add(check);
}

fn problems(shared: &Shared) -> Vec<HealthProblem> {
    let not_ready = |reason: &str| HealthProblem::not_ready(shared.path(), reason);
    let local = shared.local();
    if let Some(local) = &local
        && local.is_current.load(Ordering::Acquire)
    {
        return replica_problems(shared, local);
    }
    match (&*shared.failure.locked(), local) {
        (Some(error), _) => vec![not_ready("the volumes child has failed").with_detail(error)],
        (None, Some(_)) => vec![not_ready("waiting for the replica assignments")],
        // A node that does not run the child has no replicas.
        (None, None) => Vec::new(),
    }
}

/// Returns the problems of a node that has read the assignment table.
fn replica_problems(shared: &Shared, local: &LocalReplicas) -> Vec<HealthProblem> {
    let me = shared.node.id().name;
    let mut waiting = 0;
    let mut lost = 0;
    let mut damaged = 0;
    let mut stalled = 0;
    let mut errors: Vec<String> = local.unopened.locked().values().cloned().collect();
    for volume in 0..shared.expected_volumes() {
        match shared.assignment(volume) {
            Some(known) if known.stage != Stage::New => {
                // A replica is lost if the table lists this node under an earlier ID, from before
                // it lost its disk or its log.
                lost += usize::from(known.has_lost_replica(me.as_str(), local.id));
            }
            // The volume has no assignment yet, or its Raft group has not been bootstrapped.
            _ => waiting += 1,
        }
        if let Some(present) = shared.local_replica(volume) {
            errors.extend(present.replica.stopped());
            stalled += usize::from(present.replica.has_stalled());
            damaged += present.replica.blocks().damaged();
        }
    }

    // Replicas that are missing or have failed make the node unready.
    let mut problems = Vec::new();
    let not_ready = |reason: String| HealthProblem::not_ready(shared.path(), reason);
    if waiting > 0 {
        let nodes = shared.config.replicas;
        let reason = format!("volumes that wait for {nodes} nodes before they start: {waiting}");
        problems.push(not_ready(reason));
    }
    if lost > 0 {
        let reason = format!("replicas that this node lost and that are not yet rebuilt: {lost}");
        problems.push(not_ready(reason));
    }
    if let Some(first) = errors.first() {
        let count = errors.len();
        let reason =
            format!("replicas that have failed: {count}; the node keeps trying to open them");
        problems.push(not_ready(reason).with_detail(first));
    }

    // With the remaining problems, its replicas still run, so the node is only degraded.
    if stalled > 0 {
        let reason = format!("replicas that wait for a full, slow or hanging disk: {stalled}");
        let dir = shared.config.dir.display();
        problems.push(HealthProblem::degraded(shared.path(), reason).with_detail(dir));
    }
    if damaged > 0 {
        let reason = format!("damaged blocks that await repair from other replicas: {damaged}");
        problems.push(HealthProblem::degraded(shared.path(), reason));
    }
    if let Some(damage) = local.store.damages().first() {
        let reason = "a file of the Raft log is damaged; check the disk and restart this node";
        problems.push(HealthProblem::degraded(shared.path(), reason).with_detail(damage));
    }
    problems
}
