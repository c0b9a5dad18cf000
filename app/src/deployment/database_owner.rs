//! Identifies a cluster to its database, and lets the nodes agree on which copy of it they use.

use std::sync::Arc;
use std::time::Duration;

use ring::hmac;
use tokio::time::sleep;
use treewarden_base::random::fresh_seed;
use treewarden_cluster::node::Key;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusError};
use treewarden_runtime::Failure;
use treewarden_supervisor::Child;

use super::database_monitor::{CHECK_EVERY, CHILD, DatabaseMonitor};

const RAFT_RETRY: Duration = Duration::from_millis(100);
const UNCOMPARED: &str = "this node has not yet compared its database with that of the voters";
const ON_A_COPY: &str = "running voters use another copy of this database; give all nodes the same \
                         database_url";

/// The timelines of the voters, compared with that of this node.
#[derive(Default)]
struct Votes {
    same: usize,
    /// The number of other running voters with the same timeline, and with another one.
    running_with: usize,
    running_against: usize,
}

/// What the monitor needs of a node's configuration.
#[derive(Clone)]
pub(super) struct Membership {
    node: String,
    voters: Vec<String>,
    key_fingerprints: Vec<String>,
}

impl Membership {
    pub(super) fn of(node: &NodeConfig) -> Self {
        let voters = node
            .consensus_settings()
            .map(|settings| settings.voters().to_vec());
        Self {
            node: node.name().into(),
            voters: voters.unwrap_or_default(),
            key_fingerprints: node.cluster_identity().1.map(fingerprint).collect(),
        }
    }
}

/// Identifies a key without revealing it.
fn fingerprint(key: &Key) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, &key.to_bytes());
    let tag = hmac::sign(&key, b"treewarden database owner");
    let first = tag.as_ref().first_chunk().expect("the tag has 32 bytes");
    format!("{:032x}", u128::from_be_bytes(*first))
}

impl DatabaseMonitor {
    /// Returns the child for a node of a cluster.
    pub(super) fn node_child(
        self: Arc<Self>,
        membership: Membership,
        consensus: Consensus,
        node: Arc<Node>,
    ) -> Child {
        Child::future(CHILD, move || {
            self.clone()
                .run_on_node(membership.clone(), consensus.clone(), node.clone())
        })
    }

    async fn run_on_node(
        self: Arc<Self>,
        membership: Membership,
        consensus: Consensus,
        node: Arc<Node>,
    ) {
        let membership = &membership;
        let consensus = &consensus;
        // The Raft store reports its own problems.
        let id = loop {
            match self.cluster_id(consensus).await {
                Ok(id) => break id,
                Err(_) => sleep(RAFT_RETRY).await,
            }
        };
        self.service.hold_stores(Some(UNCOMPARED));
        self.service
            .identify(id, membership.key_fingerprints.clone());
        tokio::join!(
            self.keep_checking(CHECK_EVERY),
            self.compare_timelines(membership, consensus, &node)
        );
    }

    /// Returns the random ID that tells this cluster from another one with the same name.
    async fn cluster_id(&self, consensus: &Consensus) -> Result<String, ConsensusError> {
        let key = format!("app-database/{}/id", self.app);
        if let Some(entry) = consensus.get(&key).await? {
            return Ok(String::from_utf8_lossy(&entry.value).into());
        }
        let id = format!("{:016x}", fresh_seed());
        consensus.put_if(&key, id.clone(), None).await?;
        Ok(id)
    }

    /// Keeps a node that has started on a copy of the database from using it, because a fresh copy
    /// has valid fencing tokens. Accepts a promoted standby once a majority of the voters uses it.
    async fn compare_timelines(&self, membership: &Membership, consensus: &Consensus, node: &Node) {
        let mut accepted = None;
        let mut is_held = true;
        loop {
            if let Some(timeline) = self.service.status().timeline
                && accepted != Some(timeline)
            {
                let comparing = async {
                    let votes = self.vote(timeline, membership, consensus, node).await?;
                    let has_majority = 2 * votes.same > membership.voters.len();
                    if has_majority {
                        self.service.accept_promotion().await?;
                        accepted = Some(timeline);
                    }
                    is_held &= !has_majority && votes.running_against > votes.running_with;
                    self.service.hold_stores(is_held.then_some(ON_A_COPY));
                    Ok::<_, Failure>(())
                };
                if let Err(error) = comparing.await {
                    tracing::debug!(target: "treewarden::app", %error, "failed to compare the database with that of other nodes");
                }
            }
            sleep(if is_held { RAFT_RETRY } else { CHECK_EVERY }).await;
        }
    }

    async fn vote(
        &self,
        timeline: u64,
        membership: &Membership,
        consensus: &Consensus,
        node: &Node,
    ) -> Result<Votes, ConsensusError> {
        let value = timeline.to_string().into_bytes();
        let mut votes = Votes::default();
        for voter in &membership.voters {
            let key = format!("app-database/{}/timeline/{voter}", self.app);
            let is_same = consensus.get(&key).await?.map(|entry| entry.value == value);
            let is_own = *voter == membership.node;
            if is_own && is_same != Some(true) {
                consensus.put(&key, value.clone()).await?;
            }
            votes.same += usize::from(is_own || is_same == Some(true));
            if node
                .member(voter)
                .is_some_and(|member| member.state.is_reachable())
            {
                votes.running_with += usize::from(is_same == Some(true));
                votes.running_against += usize::from(is_same == Some(false));
            }
        }
        Ok(votes)
    }
}
