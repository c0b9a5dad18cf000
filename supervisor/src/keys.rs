//! Internal API: the names under which supervisors and supervised components report to audits,
//! health checks, alerts and the dashboard.
//!
//! These components and `treewarden-operate`, which reads the names, do not depend on each other.
//! This crate is the last one that they share. [`treewarden_runtime::keys`] has the rules.

pub use treewarden_runtime::keys::*;

/// A child of a tree, or several children with the same specification.
pub mod child {
    pub const KIND: &str = "child";
    /// Text: the type of the child, such as `actor`.
    pub const WHAT: &str = "what";
    /// Count: how many consecutive crashes stop the whole tree.
    pub const CRASHES: &str = "crashes";
    /// Count: the capacity of the mailbox.
    pub const CAPACITY: &str = "capacity";
    /// Flag: the mailbox has no limit.
    pub const UNBOUNDED: &str = "unbounded";
    /// Flag: the child has a handler budget, or has no handlers.
    pub const BUDGET: &str = "budget";
    /// Time: how long the child may take to start.
    pub const START_TIMEOUT: &str = "start_timeout";
    /// Time: how long the child may take to stop before it is killed.
    pub const STOP_TIME: &str = "stop_time";
}

/// A supervisor.
pub mod supervisor {
    pub const KIND: &str = "supervisor";
    /// Count: the number of children.
    pub const CHILDREN: &str = "children";
    /// Flag: the children are interchangeable.
    pub const EQUAL: &str = "equal";
}

/// A cluster singleton.
pub mod singleton {
    pub const KIND: &str = "singleton";
    /// Text: the role that a member needs to run it, or an empty string.
    pub const ROLE: &str = "role";
}

/// The metric of whether this node runs a singleton.
pub mod singleton_held {
    pub const METRIC: &str = "singleton_held";
    /// The label that names the singleton.
    pub const NAME: &str = "name";
}

/// The metrics of an entity type.
pub mod entities {
    pub const AWAKE: &str = "entities_awake";
    pub const QUEUED_MESSAGES: &str = "entities_queued_messages";
    pub const DOWN: &str = "entities_down";
    pub const HANDLED: &str = "entities_handled_total";
    pub const FAILED: &str = "entities_failed_total";
    pub const ASK_MEDIAN_SECONDS: &str = "entities_ask_median_seconds";
    pub const ASK_P99_SECONDS: &str = "entities_ask_p99_seconds";
    pub const REMINDERS: &str = "entities_reminders";
    pub const REMINDERS_DEAD: &str = "entities_reminders_dead";
    /// The label that names the entity type.
    pub const TYPE: &str = "kind";
}

/// The backups of a store or a service.
pub mod backup {
    pub const KIND: &str = "backup";
    /// Text: where they are stored.
    pub const PLACE: &str = "place";
    /// Moment: when the newest backup was taken.
    pub const NEWEST: &str = "newest";
    /// Moment: when a restore was last tested.
    pub const DRILLED: &str = "drilled";
}

/// The metric of whether a backup is overdue.
pub mod backup_overdue {
    pub const METRIC: &str = "backup_overdue";
}

/// The metrics of a store.
pub mod store {
    pub const WRITABLE: &str = "store_writable";
    pub const DAMAGED_FILES: &str = "store_damaged_files";
    /// The label that names the store.
    pub const NAME: &str = "store";
}

/// The [`ProtectionSnapshot`](treewarden_runtime::protection::ProtectionSnapshot) of a read model.
pub mod projection {
    pub const KIND: &str = "projection";
    /// Gauge: the existing events that it has not processed.
    pub const EXISTING: &str = "existing";
    /// Gauge: the appends that it has not processed.
    pub const APPENDS: &str = "appends";
    /// Gauge: the age of the oldest event that it is processing.
    pub const AGE_SECONDS: &str = "age_s";
}

/// The metrics of this node's voter in the Raft store.
pub mod consensus {
    pub const VOTING: &str = "consensus_voting";
    pub const DAMAGED: &str = "consensus_damaged";
}

/// The metric of shard ranges without an owner.
pub mod ranges_unowned {
    pub const METRIC: &str = "sharding_ranges_unowned";
    /// The label that names the sharding.
    pub const SHARDING: &str = "sharding";
}

/// The metric of shard ranges that have been moving or without an owner for too long.
///
/// It has the label [`ranges_unowned::SHARDING`].
pub mod ranges_stuck {
    pub const METRIC: &str = "sharding_ranges_stuck";
}

/// The metric of volumes that lack a replica or a leader.
pub mod volumes_degraded {
    pub const METRIC: &str = "volumes_degraded";
    /// The label that names the set of volumes.
    pub const VOLUMES: &str = "volumes";
}

/// The metrics and the event of damage to this node's replicas of volumes.
pub mod volume_damage {
    pub const BLOCKS_AWAITING_REPAIR: &str = "volumes_blocks_awaiting_repair";
    pub const BLOCKS_DAMAGED: &str = "volumes_blocks_damaged_total";
    pub const LOGS_DAMAGED: &str = "volumes_logs_damaged_total";
    /// The kind of the event for a damaged log.
    pub const LOG_DAMAGED_EVENT: &str = "volume.log_damaged";
}

/// The metric of the replication lag to other regions.
pub mod regions_lag {
    pub const METRIC: &str = "regions_lag_seconds";
    /// The label that names the other region.
    pub const TO: &str = "to";
    /// A longer lag is a problem.
    pub const LATE_SECONDS: f64 = 60.0;
}
