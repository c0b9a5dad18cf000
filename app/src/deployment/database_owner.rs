//! Identifies a cluster to its database, and lets the nodes agree on a promoted standby.

use std::sync::Arc;
use std::time::Duration;

use ring::hmac;
use tokio::time::sleep;
use treewarden_base::random::fresh_seed;
use treewarden_cluster::NodeConfig;
use treewarden_cluster::node::Key;
use treewarden_consensus::{Consensus, ConsensusError};
use treewarden_runtime::Failure;
use treewarden_supervisor::Child;

use super::database_monitor::{CHECK_EVERY, CHILD, DatabaseMonitor};

const RAFT_RETRY: Duration = Duration::from_millis(100);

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
    ) -> Child {
        Child::future(CHILD, move || {
            self.clone()
                .run_on_node(membership.clone(), consensus.clone())
        })
    }

    async fn run_on_node(self: Arc<Self>, membership: Membership, consensus: Consensus) {
        let membership = &membership;
        let consensus = &consensus;
        // The Raft store reports its own problems.
        let id = loop {
            match self.cluster_id(consensus).await {
                Ok(id) => break id,
                Err(_) => sleep(RAFT_RETRY).await,
            }
        };
        self.service
            .identify(id, membership.key_fingerprints.clone());
        tokio::join!(
            self.keep_checking(CHECK_EVERY),
            self.accept_promotions(membership, consensus)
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

    /// Accepts a promoted standby once a majority of the voters uses it. A single node that was
    /// given the address of a clone therefore keeps refusing its outdated stores.
    async fn accept_promotions(&self, membership: &Membership, consensus: &Consensus) {
        let mut accepted = None;
        loop {
            if let Some(timeline) = self.service.status().timeline
                && accepted != Some(timeline)
            {
                match self.vote(timeline, membership, consensus).await {
                    Ok(has_majority) => accepted = has_majority.then_some(timeline),
                    Err(error) => {
                        tracing::debug!(target: "treewarden::app", %error, "failed to compare the database with that of other nodes")
                    }
                }
            }
            sleep(CHECK_EVERY).await;
        }
    }

    async fn vote(
        &self,
        timeline: u64,
        membership: &Membership,
        consensus: &Consensus,
    ) -> Result<bool, Failure> {
        let value = timeline.to_string().into_bytes();
        let mut votes = 0;
        for voter in &membership.voters {
            let key = format!("app-database/{}/timeline/{voter}", self.app);
            if consensus
                .get(&key)
                .await?
                .is_some_and(|entry| entry.value == value)
            {
                votes += 1;
            } else if *voter == membership.node {
                consensus.put(&key, value.clone()).await?;
                votes += 1;
            }
        }
        let has_majority = 2 * votes > membership.voters.len();
        if has_majority {
            self.service.accept_promotion().await?;
        }
        Ok(has_majority)
    }
}
