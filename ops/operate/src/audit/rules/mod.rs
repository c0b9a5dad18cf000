//! All rules of the audit, each with a section of its name in `docs/RUNBOOK.md`.
//!
//! | file | rules about |
//! |---|---|
//! | `tree` | children of trees, and workers that stand in for each other |
//! | `calls` | who waits for whom |
//! | `cluster` | where work runs, who votes, and what is left when a node is lost |
//! | `backups` | data that is to survive its disk |
//! | `deployment` | probes, and the time to end |
//! | `practice` | what people have tried before they need it |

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

use super::{Picture, Risk};
use crate::alerts::runbook_url;

/// Whom it is about, and why.
pub(super) type Found = Vec<(String, String)>;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// What the audit looks for.
#[non_exhaustive]
pub struct Rule {
    /// The name, and that of its section in the runbook.
    pub name: &'static str,
    /// How much is at stake.
    pub risk: Risk,
    /// What will happen.
    pub then: &'static str,
    /// What to do.
    pub remedy: &'static str,
    pub(super) find: fn(&Picture) -> Found,
}

impl Rule {
    /// Its section of the runbook.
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

/// All rules, the worst first.
#[must_use]
pub fn rules() -> &'static [Rule] {
    RULES
}

const RULES: &[Rule] = &[
    Rule {
        name: "CrashesEndAll",
        risk: Risk::High,
        then: "One message that crashes it each time ends the whole tree, also what is well.",
        remedy: "Give it a backoff, put it below a supervisor of its own, or raise the intensity of those above it.",
        find: tree::crashes_end_all,
    },
    Rule {
        name: "NoBound",
        risk: Risk::High,
        then: "When more arrives than it handles, memory runs out, and the process is killed with all that waits.",
        remedy: "Give it a bounded mailbox, with the overflow policy that fits its senders.",
        find: tree::no_bound,
    },
    Rule {
        name: "NoDeadline",
        risk: Risk::High,
        then: "When what it calls hangs, the caller hangs as well, and then those who wait for it.",
        remedy: "Give the call a timeout, shorter than that of whoever waits for the caller.",
        find: calls::no_deadline,
    },
    Rule {
        name: "RetriesMultiply",
        risk: Risk::High,
        then: "When the last one has trouble, it gets many times its usual load, and does not recover.",
        remedy: "Retry in one place, the outermost, or let all layers share one budget.",
        find: calls::retries_multiply,
    },
    Rule {
        name: "OneNode",
        risk: Risk::High,
        then: "When that node is lost, or restarted for an upgrade, nobody in the cluster does this work.",
        remedy: "Run it on at least two nodes.",
        find: cluster::one_node,
    },
    Rule {
        name: "NoSuccessor",
        risk: Risk::High,
        then: "When its node is lost, its work stands still until somebody starts the node again.",
        remedy: "Give a second node the role, or start one that has it.",
        find: cluster::no_successor,
    },
    Rule {
        name: "VotersTogether",
        risk: Risk::High,
        then: "When that host or zone is lost, nobody agrees on anything any more: no leases, no map.",
        remedy: "Put the voters on different hosts, and in three zones if there are as many.",
        find: cluster::voters_together,
    },
    Rule {
        name: "FewVoters",
        risk: Risk::High,
        then: "With one voter, or two, the loss of a single one stops all. With an even number one more has to agree, and no more may be lost.",
        remedy: "Have three voters, or five.",
        find: cluster::few_voters,
    },
    Rule {
        name: "BackupUnproven",
        risk: Risk::High,
        then: "Whether it can be restored will be known when it has to be.",
        remedy: "Run `treewarden store drill` on the newest backup, each week.",
        find: backups::unproven,
    },
    Rule {
        name: "BackupOld",
        risk: Risk::High,
        then: "All that is younger than the newest backup is lost with the disk.",
        remedy: "Look why the job that makes backups does not run, and watch its exit code.",
        find: backups::old,
    },
    Rule {
        name: "StrictLiveness",
        risk: Risk::High,
        then: "When all nodes are busy, they are killed one after the other instead of being left alone, and the rest gets their load.",
        remedy: "Ask /livez whether it lives, and give it several times as long as /readyz.",
        find: deployment::strict_liveness,
    },
    Rule {
        name: "NoHeadroom",
        risk: Risk::High,
        then: "When a node is lost, or restarted for an upgrade, the others get more than they can do, and may follow it.",
        remedy: "Add a node, or have each do less: more is refused, or each request costs less.",
        find: cluster::no_headroom,
    },
    Rule {
        name: "OpenDashboard",
        risk: Risk::Medium,
        then: "Every client that can reach this address can read actor names and error messages, which may contain user data.",
        remedy: "Set Listen::token and Listen::require_token, or keep the dashboard on loopback.",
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
        then: "If that day is missed, no two of these nodes make a new link any more, and nothing is left to go on with.",
        remedy: "Renew some of them now; `treewarden certs` has each end on a day of its own.",
        find: cluster::certificates_together,
    },
    Rule {
        name: "CertificateEnds",
        risk: Risk::Medium,
        then: "After that no new link with this node is made; it looks well until the next restart.",
        remedy: "Issue a new certificate, and restart the node.",
        find: cluster::certificate_ends,
    },
    Rule {
        name: "OneZone",
        risk: Risk::Medium,
        then: "When that zone is lost, nobody in the cluster does this work.",
        remedy: "Run some of it in another zone.",
        find: cluster::one_zone,
    },
    Rule {
        name: "ShortGrace",
        risk: Risk::Medium,
        then: "At each release it is cut off in the middle of its work.",
        remedy: "Raise terminationGracePeriodSeconds above all that the end of the process takes, or give the child less time.",
        find: deployment::short_grace,
    },
    Rule {
        name: "OneSeed",
        risk: Risk::Medium,
        then: "When that seed is away while this node starts, the node finds nobody, and stays alone.",
        remedy: "Name two seeds or more, or one name that stands for all nodes.",
        find: cluster::one_seed,
    },
    Rule {
        name: "OneWorker",
        risk: Risk::Medium,
        then: "While it restarts, or is busy with one slow message, nobody takes the others.",
        remedy: "Have at least two workers.",
        find: tree::one_worker,
    },
    Rule {
        name: "WaitsTooLong",
        risk: Risk::Medium,
        then: "It works on for somebody who has given up, most of all when there is too much to do.",
        remedy: "Give the inner call less time than the outer one.",
        find: calls::waits_too_long,
    },
    Rule {
        name: "NoBudget",
        risk: Risk::Low,
        then: "When a handler waits for something that never comes, or blocks its thread, nothing crashes, and nobody notices.",
        remedy: "Give the child a handler_budget.",
        find: tree::no_budget,
    },
    Rule {
        name: "NoStartTimeout",
        risk: Risk::Low,
        then: "When its start hangs, its supervisor starts and restarts nothing else.",
        remedy: "Give the child a start_timeout.",
        find: tree::no_start_timeout,
    },
    Rule {
        name: "NoGameDay",
        risk: Risk::Low,
        then: "Whoever is woken does for the first time what an outage needs, and it lasts for as long as that takes.",
        remedy: "Hold a game day, and keep its report there: `treewarden chaos run FILE --report REPORT.json`.",
        find: practice::no_game_day,
    },
];

/// How long ago it was, if it ever was.
fn age(picture: &Picture, at: Option<SystemTime>) -> Option<Duration> {
    // What is of the future is new.
    at.map(|at| picture.now.duration_since(at).unwrap_or_default())
}

/// For people: `90 s`, `5 min`, `3 days`.
fn in_words(time: Duration) -> String {
    match time.as_secs() {
        0 => format!("{} ms", time.as_millis()),
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ ..7200 => format!("{} min", seconds / 60),
        seconds @ ..172_800 => format!("{} h", seconds / 3600),
        seconds => format!("{} days", seconds / 86_400),
    }
}
