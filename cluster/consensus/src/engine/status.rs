//! The status of a voter.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::VoterId;

/// A voter's view of itself and of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Status {
    /// The ID of this voter.
    pub me: VoterId,
    /// The role of this voter.
    pub role: Role,
    /// The leader, as far as this voter knows.
    pub leader: Option<VoterId>,
    /// The latest term that this voter knows.
    pub term: u64,
    /// The voters and their names. During a change, this includes the old and the new voters.
    pub voters: BTreeMap<VoterId, String>,
    /// The members that replicate without voting. They are usually about to become voters.
    pub learners: BTreeMap<VoterId, String>,
    /// Whether a change of the voters is in progress.
    pub is_changing: bool,
    /// The number of log entries that this voter has applied.
    pub applied: u64,
    /// Set while a majority is unreachable. Nothing is granted or written in that time.
    pub no_majority: Option<NoMajority>,
    /// The disk problem that keeps this voter from working, if any.
    pub disk: Option<String>,
}

/// Details about an unreachable majority.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoMajority {
    /// How long the majority had been unreachable when the status was read.
    pub since: Duration,
    /// The voters that do not respond.
    pub waiting_for: Vec<VoterId>,
}

/// The Raft role of a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Role {
    /// The voter belongs to no store yet. It can be [initialized](super::Engine::initialize) or
    /// added to one.
    Empty,
    /// The voter replicates without voting, because it is being added or has been removed.
    Learner,
    /// The voter follows a leader.
    Follower,
    /// The voter knows no leader and is requesting votes.
    Candidate,
    /// The voter is the leader.
    Leader,
    /// The voter was closed or has failed.
    Stopped,
}
