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
//!
//! A name belongs in the last crate on which both its writer and its reader depend. This module has
//! the names of the runtime and of cluster nodes. `treewarden_supervisor::keys` and
//! `treewarden_operate::keys` add those of higher crates.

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

/// The metric of the other members of the cluster.
pub mod members {
    pub const METRIC: &str = "members";
    /// The label whose values are in [`member_state`](super::member_state).
    pub const STATE: &str = "state";
}

/// The metric of when this node's certificate expires.
pub mod certificate_expiry {
    pub const METRIC: &str = "certificate_not_after_seconds";
}
