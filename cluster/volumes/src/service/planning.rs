//! Runs the planner while this node holds its lease, and collects the candidates for it.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::join::join_all;
use treewarden_base::random::fresh_seed;
use treewarden_cluster::membership::NodeId;
use treewarden_consensus::disks::Triage;
use treewarden_leases::hold;

use super::{POLL, write};
use crate::message::{Greeting, Message};
use crate::planner::{Candidate, Planner};
use crate::shared::Shared;
use crate::table::{self, Assignment, Stage};

const ANSWER_MAX: Duration = Duration::from_secs(1);
/// The time between two checks whether this node can plan.
const READY_POLL: Duration = Duration::from_millis(50);
/// The TTL of the planner's lease.
const PLANNER_TTL: Duration = Duration::from_secs(5);

/// Runs the planner whenever this node holds the lease for it.
pub(super) async fn plan(shared: Arc<Shared>) {
    let config = &shared.config;
    let name = format!("volumes/{}/planner", config.name);

    // A node cannot plan until it has loaded the assignment table and opened its replicas. On a
    // disk that hangs, it would hold the lease for as long as the fault lasts.
    while shared.greeting().is_none() {
        sleep(READY_POLL).await;
    }

    loop {
        let owner = format!("{}/{:x}", shared.node.id(), fresh_seed());
        let held = hold(
            config.consensus.candidacy(),
            name.clone(),
            owner,
            PLANNER_TTL,
        )
        .await;

        // Each term starts with a new planner, so a silent node gets the full `replace_after`
        // again. The 1 is a placeholder for the number of volumes, which each round sets.
        let begun = Instant::now();
        let mut planner = Planner::new(1, config.replicas, config.replace_after);
        let mut triage = Triage::default();
        let planning = async {
            loop {
                sleep(POLL).await;
                let mut nodes = candidates(shared.clone()).await;
                // A node with a faulty disk counts as silent, so a spare node replaces it in time.
                let disks = triage.poll(&config.consensus);
                nodes.retain(|candidate| !disks.evacuates(&candidate.node));

                let known = shared.table.borrow().clone();
                // Until the number is known, only volume 0 is created, which records it.
                planner.volumes = table::volumes(config.volumes, &known).unwrap_or(1);
                let count = table::count_to_record(config.volumes, &known);
                let table = known
                    .iter()
                    .map(|(volume, (known, _))| (*volume, known.clone()));
                let table = table.collect();
                // The closure creates the ID of a new Raft group.
                let changes = planner.plan(begun.elapsed(), &nodes, &table, || fresh_seed() | 1);

                // Each write names the revision that the plan was based on, so a stale plan fails.
                for (volume, next) in changes {
                    let next = Assignment { count, ..next };
                    let revision = known.get(&volume).map(|(_, revision)| *revision);
                    let replicas = next.replicas.values();
                    match next.stage {
                        Stage::New => tracing::debug!(volume, ?replicas, "creating a volume"),
                        _ => {
                            tracing::info!(volume, ?replicas, "assigning the replicas of a volume");
                        }
                    }
                    if let Err(error) = write(&shared, volume, &next, revision).await {
                        tracing::debug!(volume, %error, "failed to write an assignment; retrying");
                    }
                }

                // Give the watch time to deliver these writes.
                sleep(POLL).await;
            }
        };

        tokio::select! {
            () = planning => {}
            // The loss of the lease cancels the planning, which never ends otherwise.
            _ = held.ended() => {}
        }
        // If the release fails, the lease expires.
        let _ = held.release().await;
    }
}

async fn greet(shared: Arc<Shared>, node: NodeId) -> (String, Option<Greeting>) {
    let remote = shared.remote_to(&node);
    let ask = remote.ask(|reply| Message::Greet { reply });
    (node.name.to_string(), ask.timeout(ANSWER_MAX).await.ok())
}

/// Returns the nodes that respond, including this one.
pub(crate) async fn candidates(shared: Arc<Shared>) -> Vec<Candidate> {
    let me = shared.node.id();
    let mut asked = Vec::new();
    for peer in shared.peers() {
        asked.push(greet(shared.clone(), peer));
    }
    let mut heard = join_all(asked).await;
    heard.push((me.name.to_string(), shared.greeting()));
    let candidate = |(node, greeting): (String, Option<Greeting>)| {
        let greeting = greeting?;
        Some(Candidate {
            id: greeting.id,
            node,
            zone: greeting.zone,
            standing: greeting.standing,
            leads: greeting.leads,
        })
    };
    heard.into_iter().filter_map(candidate).collect()
}
