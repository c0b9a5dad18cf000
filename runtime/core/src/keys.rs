//! Internal API: the names under which components report to audits, health checks, alerts and the
//! dashboard.
//!
//! A lookup of an unknown name finds nothing, so a misspelled literal would silently disable a
//! check. Writers and readers both use these constants, which makes it a compiler error instead.
//!
//! Each kind of [`Setup`](crate::Setup) has a module with its `KIND` and its settings. The comment
//! on a setting starts with its variant of [`Setting`](crate::Setting). The other modules have the
//! metrics, labels and kinds of events that one crate reports and another reads. Applications use
//! the same names as strings, so the values must not change.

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

/// A call from one component to another.
pub mod call {
    pub const KIND: &str = "call";
    /// Text: the callee.
    pub const TO: &str = "to";
    /// Time: the timeout for all attempts together.
    pub const TIMEOUT: &str = "timeout";
    /// Count: the number of attempts, including the first.
    pub const ATTEMPTS: &str = "attempts";
    /// Flag: a budget limits the retries.
    pub const BUDGET: &str = "budget";
}

/// This node. It also has the settings of a `member`.
pub mod node {
    pub const KIND: &str = "node";
    /// Count: the number of fixed seed addresses.
    pub const SEEDS: &str = "seeds";
    /// Flag: the node resolves further seeds.
    pub const LOOKS_UP: &str = "looks_up";
}

/// Another member of the cluster that is not down.
pub mod member {
    pub const KIND: &str = "member";
    /// Text: the node name.
    pub const NAME: &str = "name";
    /// Text: the IP address.
    pub const HOST: &str = "host";
    /// Text: the zone, or an empty string.
    pub const ZONE: &str = "zone";
    /// List: the roles.
    pub const ROLES: &str = "roles";
    /// Moment: when the certificate of its links expires.
    pub const CERTIFICATE_ENDS: &str = "certificate_ends";
}

/// The voters of the Raft store.
pub mod voters {
    pub const KIND: &str = "voters";
    /// List: their node names.
    pub const NAMES: &str = "names";
}

/// The actors that are registered under one name in the cluster.
pub mod group {
    pub const KIND: &str = "group";
    /// List: the node of each actor.
    pub const NODES: &str = "nodes";
}

/// A cluster singleton.
pub mod singleton {
    pub const KIND: &str = "singleton";
    /// Text: the role that a member needs to run it, or an empty string.
    pub const ROLE: &str = "role";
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

/// The load of a component.
pub mod load {
    pub const KIND: &str = "load";
    /// Count: the peak utilization.
    pub const PERCENT: &str = "percent";
}

/// The reports of chaos experiments.
pub mod reports {
    pub const KIND: &str = "reports";
    /// Text: where they are stored.
    pub const PLACE: &str = "place";
    /// Moment: when the last game day was held.
    pub const GAME_DAY: &str = "game_day";
}

/// The dashboard.
pub mod dashboard {
    pub const KIND: &str = "dashboard";
    /// Text: the address that it listens on.
    pub const ADDRESS: &str = "address";
    /// Flag: other machines can read it without a token.
    pub const PUBLIC: &str = "public";
}

/// The configuration of the orchestrator that runs this process.
pub mod deployment {
    pub const KIND: &str = "deployment";
    /// Time: the grace period in which the process must exit.
    pub const GRACE: &str = "grace";
    /// Time: how long the liveness probe may fail before the process is killed.
    pub const KILLED_AFTER: &str = "killed_after";
    /// Time: how long the readiness probe may fail before requests stop.
    pub const LEFT_ALONE_AFTER: &str = "left_alone_after";
    /// Flag: the process is killed when it is not ready.
    pub const KILLED_UNREADY: &str = "killed_unready";
}

/// The metric of a router's workers, by state.
pub mod router_workers {
    pub const METRIC: &str = "router_workers";
    /// The label that names the router.
    pub const ROUTER: &str = "router";
    /// The label for the state of the workers.
    pub const STATE: &str = "state";
    /// The state of workers that receive messages.
    pub const READY: &str = "ready";
}

/// The metric of events on links to other nodes.
pub mod link_events {
    pub const METRIC: &str = "link_events_total";
    /// The label that names the event.
    pub const EVENT: &str = "kind";
    /// The label value for messages that have no recipient on this node.
    pub const MISDIRECTED: &str = "messages_misdirected";
}

/// The metric of volumes that lack a replica or a leader.
pub mod volumes_degraded {
    pub const METRIC: &str = "volumes_degraded";
    /// The label that names the set of volumes.
    pub const VOLUMES: &str = "volumes";
}

/// The metric of shard ranges without an owner.
pub mod ranges_unowned {
    pub const METRIC: &str = "sharding_ranges_unowned";
    /// The label that names the sharding.
    pub const SHARDING: &str = "sharding";
}

/// The kinds of [`SystemEvent`](crate::SystemEvent) that health checks match.
pub mod event {
    pub const CHILD_STARTED: &str = "child.started";
    pub const CHILD_IGNORED: &str = "child.ignored";
    pub const CHILD_START_FAILED: &str = "child.start_failed";
    pub const CHILD_EXITED: &str = "child.exited";
    pub const CHILD_RESTARTING: &str = "child.restarting";
    pub const CHILD_STOPPED: &str = "child.stopped";
    pub const CHILD_STOPPED_BADLY: &str = "child.stopped_badly";
    pub const CHILD_STALLED: &str = "child.stalled";
    pub const CHILD_HUNG: &str = "child.hung";
    pub const CHILD_OVERRAN: &str = "child.overran";
    pub const CHILD_ESCALATED: &str = "child.escalated";

    pub const TREE_STARTING: &str = "tree.starting";
    pub const TREE_STARTED: &str = "tree.started";
    pub const TREE_STOPPING: &str = "tree.stopping";
    pub const TREE_ENDED: &str = "tree.ended";

    pub const MEMBER_UNREACHABLE: &str = "member.unreachable";
    pub const MEMBER_DOWN: &str = "member.down";
    pub const SELF_DOWN: &str = "self.down";
    pub const PARTITION_UNDECIDED: &str = "partition.undecided";
    pub const NODE_CORDONED: &str = "node.cordoned";
    pub const NODE_UNCORDONED: &str = "node.uncordoned";
    pub const NODE_RETIRES: &str = "node.retires";

    pub const VOLUME_LOG_DAMAGED: &str = "volume.log_damaged";
}

/// The values of [`ExitReason::kind`](crate::ExitReason::kind) that health checks match in events.
pub mod exit_reason {
    pub const NORMAL: &str = "normal";
    pub const SHUTDOWN: &str = "shutdown";
    pub const ESCALATED: &str = "escalated";
}

/// The states of a member, in snapshots and in the metric of members.
pub mod member_state {
    pub const ALIVE: &str = "alive";
    pub const SUSPECT: &str = "suspect";
    pub const UNREACHABLE: &str = "unreachable";
    pub const DOWN: &str = "down";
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

/// The metrics that an app adds for an entity type.
///
/// They have the label [`entities::TYPE`].
pub mod app_entities {
    pub const HANDLERS_FAILED: &str = "app_handlers_failed_total";
    pub const HANDLERS_HUNG: &str = "app_handlers_hung";
    pub const UNREADABLE: &str = "app_entities_unreadable";
    pub const TRANSIENT_STATES: &str = "app_transient_states";
    pub const SUBSCRIPTIONS: &str = "app_subscriptions";
    pub const SUBSCRIPTIONS_INTERRUPTED: &str = "app_subscriptions_interrupted";
}

/// The metrics of an app's queues of messages, timers and activities.
pub mod app_queue {
    pub const PENDING: &str = "app_queue_pending";
    pub const OLDEST_SECONDS: &str = "app_queue_oldest_seconds";
    pub const STUCK: &str = "app_queue_stuck";
    pub const DEAD_LETTERS: &str = "app_queue_dead_letters";
    pub const ACTIVITY_RUNNING: &str = "app_activity_running";
    pub const ACTIVITY_OUTCOMES: &str = "app_activity_outcomes_total";
    /// The label that names the app.
    pub const APP: &str = "app";
    /// The label that names the queue.
    pub const QUEUE: &str = "queue";
    /// The label for the outcome of an activity.
    pub const OUTCOME: &str = "outcome";
}

/// The metric of queries to the indexes of views.
pub mod index_queries {
    pub const METRIC: &str = "app_index_queries_total";
    /// The label that names the view.
    pub const VIEW: &str = "view";
    /// The label that names the index.
    pub const INDEX: &str = "index";
}

/// The [`ProtectionSnapshot`](crate::protection::ProtectionSnapshot) of a read model.
pub mod projection {
    pub const KIND: &str = "projection";
    /// Gauge: the existing events that it has not processed.
    pub const EXISTING: &str = "existing";
    /// Gauge: the appends that it has not processed.
    pub const APPENDS: &str = "appends";
    /// Gauge: the age of the oldest event that it is processing.
    pub const AGE_SECONDS: &str = "age_s";
}

/// The metric of shard ranges that have been moving or without an owner for too long.
///
/// It has the label [`ranges_unowned::SHARDING`].
pub mod ranges_stuck {
    pub const METRIC: &str = "sharding_ranges_stuck";
}

/// The metric of the other members of the cluster.
pub mod members {
    pub const METRIC: &str = "members";
    /// The label whose values are in [`member_state`](super::member_state).
    pub const STATE: &str = "state";
}

/// The metric of whether this node runs a singleton.
pub mod singleton_held {
    pub const METRIC: &str = "singleton_held";
    /// The label that names the singleton.
    pub const NAME: &str = "name";
}

/// The metric of when this node's certificate expires.
pub mod certificate_expiry {
    pub const METRIC: &str = "certificate_not_after_seconds";
}

/// The metrics of this node's voter in the Raft store.
pub mod consensus {
    pub const VOTING: &str = "consensus_voting";
    pub const DAMAGED: &str = "consensus_damaged";
}

/// The metrics of damage to this node's replicas of volumes.
pub mod volume_damage {
    pub const BLOCKS_AWAITING_REPAIR: &str = "volumes_blocks_awaiting_repair";
    pub const BLOCKS_DAMAGED: &str = "volumes_blocks_damaged_total";
    pub const LOGS_DAMAGED: &str = "volumes_logs_damaged_total";
}

/// The metric of the replication lag to other regions.
pub mod regions_lag {
    pub const METRIC: &str = "regions_lag_seconds";
}

/// The metrics of a store.
pub mod store {
    pub const WRITABLE: &str = "store_writable";
    pub const DAMAGED_FILES: &str = "store_damaged_files";
}

/// The metric of whether a backup is overdue.
pub mod backup_overdue {
    pub const METRIC: &str = "backup_overdue";
}

/// The metrics of the disk of an app's data directory.
pub mod disk {
    pub const WRITABLE: &str = "disk_writable";
    pub const FREE_BYTES: &str = "disk_free_bytes";
    pub const SIZE_BYTES: &str = "disk_size_bytes";
}

/// The metrics of an app's PostgreSQL database.
pub mod app_database {
    pub const AVAILABLE: &str = "app_database_available";
    pub const REPLACED: &str = "app_database_replaced";
    pub const ROLLED_BACK: &str = "app_database_rolled_back";
}

/// The metric of work that an app has quarantined.
pub mod app_quarantined {
    pub const METRIC: &str = "app_quarantined";
}
