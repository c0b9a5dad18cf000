//! All audit rules. Each has a section with its name in [Runbook](https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md).

mod backups;
mod calls;
mod cluster;
mod deployment;
mod practice;
mod tree;

use std::{
    fmt,
    time::{Duration, SystemTime},
};

use super::{Inventory, Risk};
use crate::alerts::runbook_url;

/// The violations of a rule, each as the component's path and the reason.
pub(super) type Found = Vec<(String, String)>;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// An audit rule.
#[non_exhaustive]
pub struct Rule {
    /// The name of the rule and of its runbook section.
    pub name: &'static str,
    /// The severity of its findings.
    pub risk: Risk,
    /// The consequence of a violation.
    pub then: &'static str,
    /// How to fix a violation.
    pub remedy: &'static str,
    pub(super) find: fn(&Inventory) -> Found,
}

impl Rule {
    /// Returns the URL of the rule's runbook section.
    #[must_use]
    pub fn runbook(&self) -> String {
        runbook_url(self.name)
    }
}

impl fmt::Debug for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Rule({}, {})", self.name, self.risk.kind())
    }
}

/// Returns all audit rules, the most serious first.
#[must_use]
pub fn rules() -> &'static [Rule] {
    RULES
}

const RULES: &[Rule] = &[
    Rule {
        name: "CrashesEndAll",
        risk: Risk::High,
        then: "One message that crashes it repeatedly stops the whole tree, including its healthy children.",
        remedy: "Give it a backoff, put it under its own supervisor, or raise the intensity of the supervisors above it.",
        find: tree::crashes_end_all,
    },
    Rule {
        name: "NoBound",
        risk: Risk::High,
        then: "If messages arrive faster than it handles them, the process runs out of memory and all queued messages are lost.",
        remedy: "Give it a bounded mailbox with an overflow policy that suits its senders.",
        find: tree::no_bound,
    },
    Rule {
        name: "NoDeadline",
        risk: Risk::High,
        then: "If the callee hangs, the caller hangs too, and so do its own callers.",
        remedy: "Give the call a timeout that is shorter than that of the caller's own callers.",
        find: calls::no_deadline,
    },
    Rule {
        name: "RetriesMultiply",
        risk: Risk::High,
        then: "If the last callee starts to fail, it receives many times its usual load and cannot recover.",
        remedy: "Retry only in the outermost layer, or share one retry budget among all layers.",
        find: calls::retries_multiply,
    },
    Rule {
        name: "OneNode",
        risk: Risk::High,
        then: "If that node fails or restarts for an upgrade, no node does this work.",
        remedy: "Run it on at least two nodes.",
        find: cluster::one_node,
    },
    Rule {
        name: "NoSuccessor",
        risk: Risk::High,
        then: "If its node fails, the singleton does not run until that node is restarted.",
        remedy: "Give the role to a second node, or start a node that has it.",
        find: cluster::no_successor,
    },
    Rule {
        name: "VotersTogether",
        risk: Risk::High,
        then: "If that host or zone fails, the Raft store loses its quorum, and leases and the key-value map stop working.",
        remedy: "Put the voters on different hosts, and in three zones if possible.",
        find: cluster::voters_together,
    },
    Rule {
        name: "FewVoters",
        risk: Risk::High,
        then: "With one or two voters, losing one stops the Raft store. An even number needs a larger quorum without tolerating more failures.",
        remedy: "Use three or five voters.",
        find: cluster::few_voters,
    },
    Rule {
        name: "BackupUnproven",
        risk: Risk::High,
        then: "A backup that cannot be restored would be discovered only when it is needed.",
        remedy: "Run `treewarden backup drill`, or `treewarden store drill` for a single store, every week.",
        find: backups::unproven,
    },
    Rule {
        name: "BackupOld",
        risk: Risk::High,
        then: "If the disk fails, all data written since the newest backup is lost.",
        remedy: "Set backup_dir and backup_every, or repair the backup job and monitor its exit code.",
        find: backups::old,
    },
    Rule {
        name: "StrictLiveness",
        risk: Risk::High,
        then: "Under overload, nodes are killed one after another instead of being taken out of service, which adds load to the rest.",
        remedy: "Probe /livez for liveness, and allow it several times as long as /readyz.",
        find: deployment::strict_liveness,
    },
    Rule {
        name: "NoHeadroom",
        risk: Risk::High,
        then: "If a node fails or restarts for an upgrade, the other nodes are overloaded and may fail too.",
        remedy: "Add a node, shed more load, or make requests cheaper.",
        find: cluster::no_headroom,
    },
    Rule {
        name: "OpenDashboard",
        risk: Risk::Medium,
        then: "The dashboard's token and its data cross the network unencrypted.",
        remedy: "Set Listen::tls, or keep the dashboard on loopback.",
        find: deployment::open_dashboard,
    },
    Rule {
        name: "LowIntensity",
        risk: Risk::Medium,
        then: "A brief failure of one task stops the whole tree, and the process must be restarted.",
        remedy: "Raise the intensity of the root supervisor, for example to 10 restarts in 10 seconds, or give the task a backoff.",
        find: tree::low_intensity,
    },
    Rule {
        name: "CertificatesTogether",
        risk: Risk::Medium,
        then: "If that renewal is missed, these nodes cannot open new links, and too few nodes remain.",
        remedy: "Renew some of them now. `treewarden certs` staggers the expiry dates.",
        find: cluster::certificates_together,
    },
    Rule {
        name: "CertificateEnds",
        risk: Risk::Medium,
        then: "After it expires, new links to this node fail. The node appears healthy until its next restart.",
        remedy: "Issue a new certificate and replace the files of the node.",
        find: cluster::certificate_ends,
    },
    Rule {
        name: "OneZone",
        risk: Risk::Medium,
        then: "If that zone fails, no node does this work.",
        remedy: "Run some of these actors in another zone.",
        find: cluster::one_zone,
    },
    Rule {
        name: "ShortGrace",
        risk: Risk::Medium,
        then: "Each deployment can kill it in the middle of its work.",
        remedy: "Raise terminationGracePeriodSeconds above the total shutdown time, or shorten the child's shutdown timeout.",
        find: deployment::short_grace,
    },
    Rule {
        name: "OneSeed",
        risk: Risk::Medium,
        then: "If that seed is down when this node starts, the node cannot join the cluster.",
        remedy: "List two or more seeds, or one DNS name that resolves to all nodes.",
        find: cluster::one_seed,
    },
    Rule {
        name: "OneWorker",
        risk: Risk::Medium,
        then: "While the worker restarts or handles a slow message, all other messages wait.",
        remedy: "Use at least two workers.",
        find: tree::one_worker,
    },
    Rule {
        name: "WaitsTooLong",
        risk: Risk::Medium,
        then: "It keeps working on requests whose callers have timed out, especially under overload.",
        remedy: "Make the inner timeout shorter than the outer one.",
        find: calls::waits_too_long,
    },
    Rule {
        name: "NoBudget",
        risk: Risk::Low,
        then: "A handler that waits forever or blocks its thread does not crash, so it is neither restarted nor logged.",
        remedy: "Give the child a handler_budget.",
        find: tree::no_budget,
    },
    Rule {
        name: "NoStartTimeout",
        risk: Risk::Low,
        then: "If its start hangs, its supervisor cannot start or restart any other child.",
        remedy: "Give the child a start_timeout.",
        find: tree::no_start_timeout,
    },
    Rule {
        name: "NoGameDay",
        risk: Risk::Low,
        then: "The on-call engineer performs the recovery steps for the first time during a real outage, which prolongs it.",
        remedy: "Hold a game day, and save its report there with `treewarden chaos run FILE --report REPORT.json`.",
        find: practice::no_game_day,
    },
];

/// Returns the time since `at`, or `None` if `at` is `None`.
fn age(inventory: &Inventory, at: Option<SystemTime>) -> Option<Duration> {
    // A time in the future has an age of zero.
    at.map(|at| inventory.now.duration_since(at).unwrap_or_default())
}

/// Formats a duration for display, such as `90 s`, `5 min` or `3 days`.
fn in_words(time: Duration) -> String {
    match time.as_secs() {
        0 => format!("{} ms", time.as_millis()),
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ ..7200 => format!("{} min", seconds / 60),
        seconds @ ..172_800 => format!("{} h", seconds / 3600),
        seconds => format!("{} days", seconds / 86_400),
    }
}
