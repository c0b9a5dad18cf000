//! [`ShardingConfig`], and the rules for names.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::lease::Lease;
use treewarden_consensus::Consensus;

use crate::allocator::Limits;
use crate::authority::{Authority, StoredKey};

/// Shorter sessions would expire whenever a machine is busy.
const SESSION_MIN: Duration = Duration::from_millis(500);
/// Longer timeouts are cut to one year, so that a deadline cannot overflow.
const TIMEOUT_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// The configuration of a [`Sharding`](crate::Sharding): its lease provider and its timeouts. Use
/// the same configuration on all nodes.
#[derive(Clone, Debug)]
pub struct ShardingConfig {
    pub(crate) name: String,
    /// The key of the assignment. If it is `None`, the nodes keep the assignment in memory.
    pub(crate) assignment: Option<StoredKey>,
    pub(crate) leases: Arc<dyn Lease>,
    pub(crate) session: Duration,
    pub(crate) hand_over: Duration,
    pub(crate) delivery_timeout: Duration,
    pub(crate) moves_max: usize,
    pub(crate) calm: Duration,
    pub(crate) version: String,
}

impl ShardingConfig {
    /// Creates a configuration that keeps the sessions and the assignment in the cluster's Raft
    /// store.
    ///
    /// `name` identifies a set of entity types that run on the same nodes. Use a separate sharding
    /// with another name for entity types that run on other nodes.
    pub fn new(name: impl Into<String>, consensus: &Consensus) -> Self {
        Self::by_authority(name.into(), Arc::new(consensus.clone()))
    }

    /// Like [`new`](Self::new), with any authority. Not part of the public API.
    #[doc(hidden)]
    pub fn by_authority(name: String, authority: Arc<dyn Authority>) -> Self {
        let assignment = StoredKey {
            authority: authority.clone(),
            key: format!("sharding/{name}"),
        };
        Self {
            assignment: Some(assignment),
            ..Self::by_leases(name, authority.leases())
        }
    }

    /// Creates a configuration that takes sessions from another lease provider, such as the
    /// PostgreSQL or etcd provider of `treewarden-leases`.
    ///
    /// The nodes keep the assignment in memory. If all of them stop at the same time, the ranges
    /// are assigned again from scratch. The names of the leases start with `sharding/NAME/`, so
    /// clusters that share a provider need different names.
    ///
    /// A node that has not [joined](treewarden_cluster::Node::joined) coordinates only after no
    /// other node has done so for a whole session. Give every node seeds, because a node without
    /// them would assign the ranges of a running cluster again.
    pub fn by_leases(name: impl Into<String>, leases: Arc<dyn Lease>) -> Self {
        Self {
            name: name.into(),
            assignment: None,
            leases,
            session: Duration::from_millis(2800),
            hand_over: Duration::from_secs(2),
            delivery_timeout: Duration::from_secs(10),
            moves_max: 32,
            calm: Duration::from_secs(2),
            version: String::new(),
        }
    }

    /// Sets how long a node keeps its ranges without renewing its session. This is also how long
    /// the keys of a lost node are unavailable. The default is 2.8 seconds, and the minimum is 0.5
    /// seconds.
    ///
    /// Choose a time that is longer than the outages of the lease provider. The default outlasts an
    /// election of the Raft store with its default [`Timing`](treewarden_consensus::Timing). Consul
    /// grants no less than 10 seconds.
    #[must_use]
    pub fn session(mut self, ttl: Duration) -> Self {
        self.session = ttl.clamp(SESSION_MIN, TIMEOUT_MAX);
        self
    }

    /// Sets how long running handlers may take when their range moves. Slower handlers are
    /// cancelled. The default is 2 seconds.
    ///
    /// An entity with a full queue counts as stalled if it makes no progress for this time, or for
    /// 1 second if that is longer. Messages from other nodes that exceed its buffer are then
    /// refused.
    #[must_use]
    pub fn hand_over_within(mut self, limit: Duration) -> Self {
        self.hand_over = limit.min(TIMEOUT_MAX);
        self
    }

    /// Sets how long a message waits for its range to become available before it is returned to the
    /// sender. The default is 10 seconds.
    ///
    /// It is also how long messages from other nodes are buffered for an entity that has a full
    /// queue and makes no progress.
    #[must_use]
    pub fn delivery_timeout(mut self, timeout: Duration) -> Self {
        self.delivery_timeout = timeout.min(TIMEOUT_MAX);
        self
    }

    /// Sets how many of the 256 ranges can move at a time during a drain or rebalancing. The
    /// default is 32, and the minimum is 1.
    ///
    /// Moves start two at a time, which callers hardly notice. The number doubles every second
    /// until it reaches this limit.
    #[must_use]
    pub fn moves_max(mut self, moves: usize) -> Self {
        self.moves_max = moves.max(1);
        self
    }

    /// Sets how long the membership must be stable before ranges are rebalanced. The default is 2
    /// seconds.
    ///
    /// A node that gave up its ranges because of a broken link gets none for ten times as long
    /// after the link has healed, but for at most a minute. A node that has lost its session with
    /// its ranges must first respond promptly for twice as long. That time doubles with each further
    /// loss within five minutes, up to a minute.
    #[must_use]
    pub fn balance_after(mut self, calm: Duration) -> Self {
        self.calm = calm;
        self
    }

    /// Sets the version of the application. While nodes have different versions, nothing is
    /// rebalanced, and ranges that must move go to the version that was started last.
    #[must_use]
    pub fn version(mut self, version: impl Into<String>) -> Self {
        self.version = version.into();
        self
    }

    pub(crate) fn raft(&self) -> Option<&Consensus> {
        self.assignment.as_ref()?.authority.raft()
    }

    /// Returns whether the authority is a database, whose outage ends the sessions of all nodes.
    pub(crate) fn is_on_database(&self) -> bool {
        self.assignment.is_some() && self.raft().is_none()
    }

    pub(crate) fn limits(&self) -> Limits {
        Limits {
            moves_max: self.moves_max,
            step_max: 2 * self.hand_over + Duration::from_secs(1),
            calm: self.calm,
        }
    }

    /// Checks the name, which becomes part of the names of leases, keys and exposed actors.
    pub(crate) fn check(&self) -> Result<(), NameError> {
        check_name("sharding", &self.name)
    }
}

/// The longest name of a sharding or an entity type, in bytes.
pub(crate) const NAME_BYTES_MAX: usize = 64;

pub(crate) fn check_name(what: &'static str, name: &str) -> Result<(), NameError> {
    let is_good = (1..=NAME_BYTES_MAX).contains(&name.len())
        && !name.chars().any(|c| c.is_control() || c == '/');
    if is_good {
        Ok(())
    } else {
        Err(NameError(NameProblem::Invalid {
            what,
            name: name.chars().take(NAME_BYTES_MAX).collect(),
        }))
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
