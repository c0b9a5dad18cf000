//! How the nodes of a cluster record, learn and raise the format level.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_cluster::membership::{DownReason, Metadata, State};
use treewarden_consensus::VoterState;
use treewarden_persistence::Store;
use treewarden_runtime::Failure;
use treewarden_supervisor::Child;

use super::peers::Peers;
use crate::base::{Formats, NEWEST, OLDEST};

/// The metadata value with the highest level that a node reads.
const READS: &str = "treewarden.formats";
const RETRY_AFTER: Duration = Duration::from_millis(50);
/// How often a node checks for an upgrade, until it has the newest level.
const CHECK_EVERY: Duration = Duration::from_secs(2);

const SILENT: &str = "does not respond";
const OUTDATED: &str = "runs no app, or does not read the newest formats";

impl Peers {
    /// Returns the child without which the node takes no ranges.
    pub(super) fn format_level_child(self: Arc<Self>) -> Child {
        self.sharding
            .wait_for_format_level(self.formats.subscribe());
        Child::future("$format-level", move || self.clone().follow_level())
    }

    async fn follow_level(self: Arc<Self>) {
        // A node that does not learn the level takes no ranges, as a refused release must not.
        self.announce_level().await;
        self.until_types_are_admitted().await;

        loop {
            self.announce_level().await;
            match self.check_level().await {
                Ok(level) => {
                    if level == NEWEST {
                        return std::future::pending().await;
                    }
                    drop(timeout(CHECK_EVERY, self.formats.above(level)).await);
                }
                // The Raft store reports its own problems.
                Err(_) if self.formats.level().is_none() => sleep(RETRY_AFTER).await,
                Err(_) => sleep(CHECK_EVERY).await,
            }
        }
    }

    async fn announce_level(&self) {
        let agent = self.node.agent();
        let add = |metadata: &mut Metadata| {
            metadata.values.insert(READS.into(), NEWEST.to_string());
        };
        if !agent.metadata().values.contains_key(READS)
            && let Err(error) = agent.change_metadata(add).await
        {
            // An upgrade is then refused with this node's name.
            tracing::debug!(target: "treewarden::app", %error, "failed to announce the format level");
        }
    }

    /// Returns the level that the Raft store has.
    async fn check_level(&self) -> Result<u32, Failure> {
        loop {
            let known = self.formats.level().unwrap_or(OLDEST);
            match self.sharding.format_level().await? {
                // This node has found upgraded data, for example in a backup.
                Some(level) if level < known => self.sharding.upgrade_formats(known).await?,
                Some(level) => {
                    self.formats.learn(level);
                    return Ok(level);
                }
                // Only the first proposal of any node counts, so the loop reads the level again.
                None => self.sharding.propose_formats(self.first_level()).await?,
            }
        }
    }

    /// Returns the level for a Raft store that has none.
    fn first_level(&self) -> u32 {
        // A service whose database has stores is not new, even if its Raft store is. Its level
        // rises to that of the stores when they are opened.
        if self.has_data {
            OLDEST
        } else {
            self.formats.initial()
        }
    }

    /// Returns the voters and members that may not read the newest level, with the reasons.
    fn obstacles(&self, voters: Vec<String>) -> BTreeMap<String, &'static str> {
        let mut obstacles = BTreeMap::from_iter(voters.into_iter().map(|voter| (voter, SILENT)));
        let members = self.node.members();
        let own = self.node.agent().metadata();
        let others = members.iter().map(|member| {
            (
                member.id.name.to_string(),
                member.state,
                &member.record.metadata,
            )
        });
        for (name, state, metadata) in
            others.chain([(self.node.id().name.to_string(), State::Alive, &own)])
        {
            let reads = announced_level(metadata) >= Some(NEWEST);
            match state {
                State::Alive if reads => obstacles.remove(&name),
                State::Alive => obstacles.insert(name, OUTDATED),
                // A node that was cut off can rejoin without a restart.
                State::Down(reason) if reason == DownReason::Left || reads => None,
                // A replica is down only when its row in the database has expired.
                State::Down(_) if self.authority.raft().is_none() => None,
                _ => obstacles.insert(name, SILENT),
            };
        }
        obstacles
    }

    /// Raises the level, or returns a description of the nodes that prevent that.
    pub(super) async fn upgrade_formats(
        &self,
        ignored: &[&str],
    ) -> Result<Option<String>, Failure> {
        let voters = match self.authority.raft() {
            Some(raft) => raft.report().await?.voters,
            None => Vec::new(),
        };
        let mut obstacles = self.obstacles(voters.iter().map(|voter| voter.node.clone()).collect());
        let missing = voters
            .into_iter()
            .filter(|voter| matches!(voter.state, VoterState::Missing { .. }));
        obstacles.extend(missing.map(|voter| (voter.node, SILENT)));
        obstacles.retain(|node, _| !ignored.contains(&node.as_str()));
        if obstacles.is_empty() {
            self.sharding.upgrade_formats(NEWEST).await?;
            self.formats.learn(NEWEST);
        }
        Ok(describe(&obstacles))
    }
}

fn announced_level(metadata: &Metadata) -> Option<u32> {
    metadata.values.get(READS)?.parse().ok()
}

fn describe(obstacles: &BTreeMap<String, &str>) -> Option<String> {
    let each = obstacles
        .iter()
        .map(|(node, why)| format!("the node {node} {why}"));
    each.reduce(|all, next| format!("{all}; {next}"))
}

/// Learns the level from a store of this node, and records it there once it is raised.
pub(super) async fn copy_level(formats: Formats, store: Store) -> Result<(), Failure> {
    loop {
        let known = formats.level().unwrap_or(OLDEST);
        formats.read(&store, false).await?;
        formats.above(known).await;
    }
}
