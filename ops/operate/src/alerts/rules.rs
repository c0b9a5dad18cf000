//! The built-in alert rules.
//!
//! A rule pages if users are or will soon be affected and an operator can act; otherwise it opens a
//! ticket. A range covers at least four scrapes of 15 s. Each rule has a section in the runbook.

use std::time::Duration;

use super::{Expr, Fold, Operator, expr::series};
use crate::keys;

/// The urgency of an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    /// Wake the on-call engineer.
    Page,
    /// Handle it on the next working day.
    Ticket,
}

impl Severity {
    /// Returns the value of the `severity` label.
    #[must_use]
    pub fn kind(self) -> &'static str {
        match self {
            Self::Page => "page",
            Self::Ticket => "ticket",
        }
    }
}

/// The data that a rule needs. Each variant includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Needs {
    /// The metrics of one node.
    Node,
    /// The metrics of all nodes.
    Cluster,
    /// Days of history, or the knowledge that a node cannot be scraped.
    Prometheus,
}

/// An alert rule.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Rule {
    /// The name of the alert and of its runbook section.
    pub name: &'static str,
    /// The urgency of the alert.
    pub severity: Severity,
    /// The condition. The alert fires for each series that it returns.
    pub expr: Expr,
    /// How long the condition must hold before the alert fires (`for` in Prometheus).
    pub lasts: Duration,
    /// How long the alert keeps firing after the condition has ended (`keep_firing_for`).
    pub stays: Duration,
    /// A one-sentence description for the on-call engineer.
    pub summary: &'static str,
    /// The data that the rule needs.
    pub needs: Needs,
}

const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3600);
const DAY: Duration = Duration::from_secs(24 * 3600);

/// Returns an expression for the fraction of requests with one of `outcomes`, by service.
fn failed(outcomes: &[&'static str], range: Duration) -> Expr {
    let bad = series("requests_total")
        .with("outcome", outcomes)
        .rate(range);
    let all = series("requests_total").rate(range);
    let by = |expr: Expr| expr.by(Fold::Sum, &["service"]);
    by(bad).pair(Operator::DividedBy, by(all))
}

/// More than the fraction `part` of the requests failed over both ranges. At `0.001`, the error
/// budget lasts exactly 30 days.
fn burns(long: Duration, short: Duration, part: f64) -> Expr {
    let fast = |range| failed(&["error", "refused"], range).above(part);
    fast(long).and(fast(short))
}

fn rule(
    name: &'static str,
    severity: Severity,
    lasts: Duration,
    expr: Expr,
    summary: &'static str,
) -> Rule {
    Rule {
        name,
        severity,
        expr,
        lasts,
        stays: Duration::ZERO,
        summary,
        needs: Needs::Node,
    }
}

impl Rule {
    fn stays(mut self, stays: Duration) -> Self {
        self.stays = stays;
        self
    }

    fn needs(mut self, needs: Needs) -> Self {
        self.needs = needs;
        self
    }
}

/// Returns all built-in rules, the most urgent first.
#[must_use]
pub fn rules() -> Vec<Rule> {
    use Severity::{Page, Ticket};
    let is = |name, label, value| series(name).with(label, &[value]).last();
    let members = |state| is(keys::members::METRIC, keys::members::STATE, state);
    let request_rate = series("requests_total")
        .rate(MINUTE)
        .by(Fold::Sum, &["service"]);
    let overload_reasons = [
        "dropped_newest",
        "dropped_oldest",
        "expired",
        "over_share",
        "shed",
    ];

    vec![
        rule(
            "ErrorRate",
            Page,
            5 * MINUTE,
            // Without the second condition, one failed request at night would page.
            failed(&["error"], MINUTE)
                .above(0.05)
                .and(request_rate.above(1.0)),
            "More than 5% of the requests to a service are failing.",
        )
        .stays(5 * MINUTE),
        rule(
            "BurnFast",
            Page,
            2 * MINUTE,
            // A month has 720 hours, so using 2% of its budget in one hour takes 14.4 times the
            // allowed error ratio of 0.1%. The short range makes the condition end soon after the
            // errors do.
            burns(HOUR, 5 * MINUTE, 0.0144),
            "A service used 2% of its monthly error budget (99.9% SLO) in the last hour.",
        )
        .needs(Needs::Prometheus),
        rule(
            "BurnSlow",
            Page,
            15 * MINUTE,
            burns(6 * HOUR, 30 * MINUTE, 0.006),
            "A service used 5% of its monthly error budget (99.9% SLO) in the last six hours.",
        )
        .needs(Needs::Prometheus),
        rule(
            "NodeGone",
            Page,
            2 * MINUTE,
            is("up", "job", "treewarden").pair(Operator::Equals, 0.0),
            "Prometheus cannot scrape a node.",
        )
        .needs(Needs::Prometheus),
        rule(
            "FewReady",
            Page,
            MINUTE,
            series("ready")
                .last()
                .by(Fold::Sum, &[])
                .pair(
                    Operator::DividedBy,
                    series("ready").last().by(Fold::Count, &[]),
                )
                .below(0.6),
            "Fewer than 60% of the nodes are ready.",
        )
        .needs(Needs::Cluster),
        rule(
            "GaveUp",
            Page,
            Duration::ZERO,
            series("escalations_total").increase(5 * MINUTE).above(0.0),
            "A supervisor exceeded its restart intensity and stopped.",
        ),
        rule(
            "Stuck",
            Page,
            5 * MINUTE,
            series("queued").last().above(0.0).and(
                series("handled_total")
                    .rate(5 * MINUTE)
                    .pair(Operator::Equals, 0.0),
            ),
            "A group of actors has queued messages but is not handling any.",
        ),
        rule(
            "CriticalLost",
            Page,
            2 * MINUTE,
            series("dead_letters_total")
                .with("class", &["critical"])
                .with("reason", &overload_reasons)
                .rate(5 * MINUTE)
                .by(Fold::Sum, &["reason"])
                .above(0.0),
            "Critical messages are being dropped because of overload.",
        ),
        rule(
            "ThreadsHeld",
            Page,
            MINUTE,
            // Four is half of the default `hung_max`, at which the watchdog stops abandoning
            // handlers.
            series("handlers_hung").last().pair(Operator::AtLeast, 4.0),
            "At least four abandoned handlers are still blocking threads.",
        ),
        rule(
            "RuntimeLag",
            Page,
            3 * MINUTE,
            series("runtime_lag_seconds").last().above(0.1),
            "Tasks wait more than 100 ms to run because worker threads are blocked or overloaded.",
        ),
        rule(
            "Unreachable",
            Page,
            2 * MINUTE,
            members(keys::member_state::UNREACHABLE)
                .by(Fold::Max, &[])
                .above(0.0),
            "A cluster member is unreachable.",
        ),
        rule(
            "ViewsDiffer",
            Page,
            2 * MINUTE,
            members(keys::member_state::ALIVE).by(Fold::Max, &[]).pair(
                Operator::Differs,
                members(keys::member_state::ALIVE).by(Fold::Min, &[]),
            ),
            "Nodes disagree on the number of live members; the cluster may be partitioned.",
        )
        .needs(Needs::Cluster),
        rule(
            "MessagesMisdirected",
            Page,
            5 * MINUTE,
            series(keys::link_events::METRIC)
                .with(keys::link_events::EVENT, &[keys::link_events::MISDIRECTED])
                .rate(MINUTE)
                .above(2.0),
            "A node keeps receiving messages for which it has no recipient.",
        ),
        rule(
            "RouterEmpty",
            Page,
            2 * MINUTE,
            is(
                keys::router_workers::METRIC,
                keys::router_workers::STATE,
                keys::router_workers::READY,
            )
            .pair(Operator::Equals, 0.0),
            "A router has no ready workers and is returning messages to their senders.",
        ),
        rule(
            "SingletonCount",
            Page,
            2 * MINUTE,
            series(keys::singleton_held::METRIC)
                .last()
                .by(Fold::Sum, &[keys::singleton_held::NAME])
                .pair(Operator::Differs, 1.0),
            "A cluster singleton is running on no node or on more than one.",
        )
        .needs(Needs::Cluster),
        rule(
            "NotVoting",
            Page,
            2 * MINUTE,
            series(keys::consensus::VOTING)
                .last()
                .pair(Operator::Equals, 0.0),
            "A Raft voter has no quorum or cannot participate.",
        ),
        rule(
            "VoterDamaged",
            Ticket,
            MINUTE,
            series(keys::consensus::DAMAGED).last().above(0.0),
            "A Raft voter found damaged files and is being replaced, or was within the last hour.",
        ),
        rule(
            "DiskSpaceLow",
            Ticket,
            5 * MINUTE,
            series(keys::disk::FREE_BYTES)
                .last()
                .pair(Operator::DividedBy, series(keys::disk::SIZE_BYTES).last())
                .below(0.15),
            "The disk of a data directory has less than 15% free space.",
        ),
        rule(
            "DiskNotWriting",
            Page,
            MINUTE,
            series(keys::disk::WRITABLE)
                .last()
                .pair(Operator::Equals, 0.0),
            "The disk of a data directory is full, hangs or returns errors.",
        ),
        rule(
            "StoreNotWriting",
            Page,
            MINUTE,
            series(keys::store::WRITABLE)
                .last()
                .pair(Operator::Equals, 0.0),
            "A store rejects all appends: its disk is full or failed, or another process opened it.",
        ),
        rule(
            "StoreDamaged",
            Page,
            MINUTE,
            series(keys::store::DAMAGED_FILES).last().above(0.0),
            "A store has a corrupt file.",
        ),
        rule(
            "DatabaseUnavailable",
            Page,
            MINUTE,
            series(keys::app_database::AVAILABLE)
                .last()
                .pair(Operator::Equals, 0.0),
            "An app cannot use its PostgreSQL schema.",
        ),
        rule(
            "DatabaseRolledBack",
            Page,
            MINUTE,
            series(keys::app_database::ROLLED_BACK).last().above(0.0),
            "PostgreSQL has lost acknowledged commits of an app within the last hour.",
        ),
        rule(
            "DatabaseReplaced",
            Ticket,
            MINUTE,
            series(keys::app_database::REPLACED).last().above(0.0),
            "The database of an app has failed over or was restored within the last hour.",
        ),
        rule(
            "BackupOverdue",
            Ticket,
            15 * MINUTE,
            series(keys::backup_overdue::METRIC).last().above(0.0),
            "A service has no recent backup.",
        ),
        rule(
            "RangesStuck",
            Page,
            2 * MINUTE,
            series(keys::ranges_stuck::METRIC).last().above(0.0),
            "Shard ranges are stuck, so the entities in them are unavailable.",
        ),
        rule(
            "ReadModelFailing",
            Page,
            5 * MINUTE,
            series("projection_failing").last().above(0.0),
            "A read model is failing or stalled, so its queries return stale data.",
        ),
        rule(
            "ReadModelBehind",
            Ticket,
            10 * MINUTE,
            series("projection_age_s").last().above(300.0),
            "A read model is more than five minutes behind, so its queries return stale data.",
        ),
        rule(
            "HandlerHung",
            Ticket,
            MINUTE,
            series(keys::app_entities::HANDLERS_HUNG).last().above(0.0),
            "The handler of a durable entity has not returned, and blocks its key.",
        ),
        rule(
            "EntitiesUnreadable",
            Ticket,
            MINUTE,
            series(keys::app_entities::UNREADABLE).last().above(0.0),
            "Durable entities refuse their commands because their stored data cannot be read.",
        ),
        rule(
            "DeliveriesLate",
            Page,
            5 * MINUTE,
            series(keys::app_queue::OLDEST_SECONDS).last().above(300.0),
            "A durable message, timer or outbox message is more than five minutes late.",
        ),
        rule(
            "DeliveriesFailing",
            Ticket,
            MINUTE,
            series(keys::app_queue::STUCK).last().above(0.0),
            "Durable messages, timers or outbox messages keep failing.",
        ),
        rule(
            "ActivitiesFailed",
            Ticket,
            Duration::ZERO,
            series(keys::app_queue::ACTIVITY_OUTCOMES)
                .with(keys::app_queue::OUTCOME, &["failed", "timed_out"])
                .increase(10 * MINUTE)
                .above(0.0),
            "Activities have given up, and their entities have received a failure or a timeout.",
        ),
        rule(
            "WorkQuarantined",
            Page,
            MINUTE,
            series(keys::app_quarantined::METRIC).last().above(0.0),
            "Work that kept killing its process is quarantined, and waits for an operator.",
        ),
        rule(
            "OutboxDeadLetters",
            Ticket,
            MINUTE,
            series(keys::app_queue::DEAD_LETTERS).last().above(0.0),
            "An outbox has given up on messages, which wait for an operator.",
        ),
        rule(
            "Degraded",
            Ticket,
            30 * MINUTE,
            is("health_problems", "status", "degraded").above(0.0),
            "A health check has reported a problem for half an hour while its node stayed ready.",
        ),
        rule(
            "CopyMissing",
            Page,
            10 * MINUTE,
            series(keys::volumes_degraded::METRIC).last().above(0.0),
            "A volume is under-replicated and has not been repaired automatically.",
        ),
        rule(
            "ReplicaNotRepaired",
            Page,
            10 * MINUTE,
            series(keys::volume_damage::BLOCKS_AWAITING_REPAIR)
                .last()
                .above(0.0),
            "A volume replica has damaged blocks that have not been repaired automatically.",
        ),
        // Not an increase: damage that is found at start-up is counted before the first scrape.
        rule(
            "ReplicaDamaged",
            Ticket,
            MINUTE,
            series(keys::volume_damage::BLOCKS_DAMAGED)
                .last()
                .above(0.0),
            "A node has found corrupt or missing blocks in its volume replicas.",
        ),
        rule(
            "VolumeLogDamaged",
            Ticket,
            MINUTE,
            series(keys::volume_damage::LOGS_DAMAGED).last().above(0.0),
            "A node has discarded its volume replicas because their Raft log was damaged.",
        ),
        rule(
            "RegionBehind",
            Page,
            5 * MINUTE,
            series(keys::regions_lag::METRIC)
                .last()
                .above(keys::regions_lag::LATE_SECONDS),
            "Replication to another region is more than a minute behind.",
        ),
        rule(
            "Slow",
            Ticket,
            10 * MINUTE,
            series("request_seconds_bucket")
                .rate(5 * MINUTE)
                .by(Fold::Sum, &["service", "le"])
                .quantile(0.99)
                .above(1.0),
            "The 99th percentile of request latency is above one second.",
        ),
        rule(
            "CrashLoop",
            Ticket,
            5 * MINUTE,
            series("restarts_total").increase(10 * MINUTE).above(5.0),
            "The children of a group were restarted more than five times in ten minutes.",
        ),
        rule(
            "QueueFull",
            Ticket,
            5 * MINUTE,
            series("queue_fullness_ratio").last().above(0.9),
            "A mailbox is more than 90% full.",
        ),
        rule(
            "BreakerOpen",
            Ticket,
            5 * MINUTE,
            // The state 2 means open.
            series("breaker_state").last().pair(Operator::Equals, 2.0),
            "A circuit breaker is open, so calls to its dependency fail immediately.",
        ),
        rule(
            "CertificateEnds",
            Ticket,
            HOUR,
            series(keys::certificate_expiry::METRIC)
                .last()
                .pair(Operator::Minus, Expr::Time)
                .below(14.0 * DAY.as_secs_f64()),
            "A node certificate expires within two weeks.",
        ),
        rule(
            "FaultLeft",
            Ticket,
            15 * MINUTE,
            // A single fault expires after at most ten minutes.
            series("faults_active")
                .last()
                .by(Fold::Max, &["fault"])
                .above(0.0),
            "Injected faults have been active for longer than a single fault can last.",
        ),
        rule(
            "BurnLong",
            Ticket,
            HOUR,
            burns(3 * DAY, 6 * HOUR, 0.001),
            "A service used 10% of its monthly error budget (99.9% SLO) in the last three days.",
        )
        .needs(Needs::Prometheus),
    ]
}
