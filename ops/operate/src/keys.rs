//! Internal API: the names under which this crate, chaos experiments and apps report to audits,
//! health checks, alerts and the dashboard. [`treewarden_runtime::keys`] has the rules.

pub use treewarden_supervisor::keys::*;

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
    /// Flag: other machines can reach it without TLS.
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
    /// The event for an activity that has failed or timed out, and is not retried.
    pub const ACTIVITY_FAILED_EVENT: &str = "activity.failed";
}

/// The metric of queries to the indexes of views.
pub mod index_queries {
    pub const METRIC: &str = "app_index_queries_total";
    /// The label that names the view.
    pub const VIEW: &str = "view";
    /// The label that names the index.
    pub const INDEX: &str = "index";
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
