//! Settings: [`ShardingConfig`].

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::lease::Lease;
use treewarden_consensus::Consensus;

use crate::board::Board;
use crate::planner::Pace;

/// Shorter sessions would end whenever a machine is busy.
const SESSION_LEAST: Duration = Duration::from_millis(500);

/// Who grants sessions, and how fast ranges move. The same on all nodes.
#[derive(Clone, Debug)]
pub struct ShardingConfig {
    pub(crate) name: String,
    /// `None`: the nodes keep the assignment themselves.
    pub(crate) board: Option<Board>,
    pub(crate) leases: Arc<dyn Lease>,
    pub(crate) session: Duration,
    pub(crate) hand_over: Duration,
    pub(crate) patience: Duration,
    pub(crate) moves_max: usize,
    pub(crate) calm: Duration,
    pub(crate) version: String,
}

impl ShardingConfig {
    /// With the cluster's replicated store, which has the assignment too.
    ///
    /// `name` stands for all kinds that live together. Kinds that are to live on other nodes get a name of their own.
    pub fn new(name: impl Into<String>, consensus: &Consensus) -> Self {
        let name = name.into();
        let board = Board {
            consensus: consensus.clone(),
            key: format!("sharding/{name}"),
        };
        Self {
            board: Some(board),
            ..Self::by_leases(name, consensus.leases())
        }
    }

    /// With leases of your own, such as those of `treewarden-leases` from PostgreSQL or etcd. The nodes keep the assignment in memory. If all of them end at
    /// once, ranges are given away anew.
    ///
    /// The names of the leases begin with `sharding/NAME/`, so `name` has to be another one for each cluster that shares them.
    pub fn by_leases(name: impl Into<String>, leases: Arc<dyn Lease>) -> Self {
        Self {
            name: name.into(),
            board: None,
            leases,
            session: Duration::from_millis(2800),
            hand_over: Duration::from_secs(2),
            patience: Duration::from_secs(10),
            moves_max: 32,
            calm: Duration::from_secs(2),
            version: String::new(),
        }
    }

    /// How long a node keeps what it has without being able to renew its session, and so how long its keys don't answer after it was killed. 2.8 s if nothing
    /// else is said, and at least 0.5 s.
    ///
    /// Choose it longer than whoever grants leases can be away: the default bears an election of the replicated store with its usual
    /// [`Timing`](treewarden_consensus::Timing). Consul grants no less than 10 s.
    #[must_use]
    pub fn session(mut self, ttl: Duration) -> Self {
        self.session = ttl.max(SESSION_LEAST);
        self
    }

    /// How long handlers that run may take when their range moves. Those that take longer are dropped. 2 s if nothing else is said.
    ///
    /// A flooded entity that takes nothing for so long, and at least 1 s, has stalled: messages of other nodes for which there is no room are refused.
    #[must_use]
    pub fn hand_over_within(mut self, limit: Duration) -> Self {
        self.hand_over = limit;
        self
    }

    /// How long a message waits for an owner of its key before it is handed back, and one of another node for an entity with a full queue that takes nothing.
    /// 10 s if nothing else is said.
    #[must_use]
    pub fn patience(mut self, patience: Duration) -> Self {
        self.patience = patience;
        self
    }

    /// How many of the 256 ranges move at a time when a node is drained, or the load is balanced. 32 if nothing else is said, and at least 1.
    /// It begins with two, which callers hardly notice, and doubles with each second that it takes.
    #[must_use]
    pub fn moves_max(mut self, moves: usize) -> Self {
        self.moves_max = moves.max(1);
        self
    }

    /// How long the same nodes have to be there before the load is balanced between them. 2 s if nothing else is said.
    #[must_use]
    pub fn balance_after(mut self, calm: Duration) -> Self {
        self.calm = calm;
        self
    }

    /// The version of your application. While nodes have different ones, ranges that have to move go to those with the version that came last, and nothing is
    /// balanced.
    #[must_use]
    pub fn version(mut self, version: impl Into<String>) -> Self {
        self.version = version.into();
        self
    }

    pub(crate) fn pace(&self) -> Pace {
        Pace {
            moves_max: self.moves_max,
            step_max: 2 * self.hand_over + Duration::from_secs(1),
            calm: self.calm,
        }
    }

    /// Names of leases and keys are made of it, and of targets on links.
    pub(crate) fn check(&self) -> Result<(), NameError> {
        check_name("sharding", &self.name)
    }
}

/// Longest name of a sharding, and of a kind in it, in bytes.
pub(crate) const NAME_BYTES_MAX: usize = 64;

pub(crate) fn check_name(what: &'static str, name: &str) -> Result<(), NameError> {
    let is_good = (1..=NAME_BYTES_MAX).contains(&name.len())
        && !name.chars().any(|c| c.is_control() || c == '/');
    match is_good {
        true => Ok(()),
        false => Err(NameError(NameProblem::Invalid {
            what,
            name: name.chars().take(NAME_BYTES_MAX).collect(),
        })),
    }
}

/// The error for an invalid or duplicate name of a sharding or an entity type.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(transparent)]
pub struct NameError(NameProblem);

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
enum NameProblem {
    #[error(
        "invalid {what} name {name:?}: a name has 1 to {NAME_BYTES_MAX} bytes, and no slashes or \
         control characters"
    )]
    Invalid { what: &'static str, name: String },
    #[error("an entity type named {0:?} already exists in this sharding")]
    Taken(String),
}

impl NameError {
    pub(crate) fn taken(name: String) -> Self {
        Self(NameProblem::Taken(name))
    }
}
