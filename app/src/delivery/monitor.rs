//! The metrics and the health check. They cover the ranges of this node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_operate::keys;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_runtime::{HealthProblem, MetricFamily};

use crate::base::{add_check, add_metrics};
use crate::entity::Functions;
use crate::node::Shared;
use crate::protocol::{ActivityTimer, QueueKind};
use crate::tables::Messaging;

/// A schedule is reported once it has skipped this many runs for one activity.
const OVERLAPS_REPORTED: u32 = 3;

/// The sums of one queue over all ranges.
#[derive(Default)]
struct Totals {
    pending: usize,
    stuck: usize,
    dead: usize,
    oldest_ms: Option<u64>,
    example: Option<String>,
}

pub(super) fn register(shared: &Shared, messaging: &Arc<Messaging>, functions: Arc<Functions>) {
    let system = &shared.system;
    let app = shared.name.clone();
    add_metrics(system, messaging, move |shared| {
        metrics(shared, &functions, &app)
    });
    let app = shared.name.clone();
    add_check(system, messaging, move |shared| problems(shared, &app));
}

/// Returns the names of the queues, including outboxes that this release does not have.
pub(crate) fn queue_names(messaging: &Messaging) -> BTreeSet<String> {
    let fixed = [QueueKind::Messages, QueueKind::Timers].map(|kind| kind.queue(""));
    let known = fixed.iter().chain(messaging.declared.queues.keys());
    known
        .map(|name| name.to_string())
        .chain(totals(messaging).into_keys())
        .collect()
}

/// Describes the holds of all ranges.
#[derive(Default)]
struct Held {
    paused: BTreeSet<String>,
    quarantined: Vec<String>,
    waiting: Vec<String>,
}

fn held(messaging: &Messaging) -> Held {
    let mut held = Held::default();
    for state in messaging.served() {
        state.holds.read(|holds| {
            held.paused.extend(holds.stored.paused.iter().cloned());
            let quarantined = holds.suspects().filter(|suspect| suspect.is_quarantined());
            held.quarantined
                .extend(quarantined.map(|suspect| suspect.subject.to_string()));
            held.waiting.extend(
                holds
                    .waiting()
                    .map(|(subject, why)| format!("{subject}: {why}")),
            );
        });
    }
    held
}

fn timers_on_disk(messaging: &Messaging) -> usize {
    messaging
        .served()
        .map(|state| state.disk_timers.count())
        .sum()
}

/// Returns the sums of each queue over the ranges of this node, by the name of the queue.
fn totals(messaging: &Messaging) -> BTreeMap<String, Totals> {
    let mut queues = BTreeMap::<String, Totals>::new();
    for queue in messaging.served().flat_map(|state| state.queues()) {
        queue.with(|queue, _| {
            let name = &*queue.name;

            // Unlike `entry`, this allocates the name only for the first range that has the queue.
            if !queues.contains_key(name) {
                queues.insert(name.into(), Totals::default());
            }
            let totals = queues.get_mut(name).expect("it was inserted");

            totals.pending += queue.records.len();
            totals.stuck += queue.stuck_count();
            totals.dead += queue.dead_letters;
            let oldest = totals.oldest_ms.into_iter().chain(queue.oldest_ms());
            totals.oldest_ms = oldest.min();
            if totals.example.is_none() && queue.stuck_count() > 0 {
                let first = queue.stuck().next();
                totals.example = first.map(|(id, error)| format!("{}: {error}", queue.target(id)));
            }
        });
    }

    // The scheduler of timers counts only those in memory.
    if let Some(timers) = queues.get_mut(&*QueueKind::Timers.queue("")) {
        for state in messaging.served() {
            let unreadable = state.disk_timers.unreadable();
            timers.pending += state.disk_timers.count();

            // A timer that cannot be read cannot fire, so it counts as stuck.
            timers.stuck += unreadable.len();
            let oldest = [timers.oldest_ms, state.disk_timers.oldest_ms()];
            timers.oldest_ms = oldest.into_iter().flatten().min();
            let first = unreadable.into_iter().next().map(|timer| timer.1);
            timers.example = timers.example.take().or(first);
        }
    }
    queues
}

/// Returns the metrics of each queue, of activities and schedules, and of the whole app.
fn metrics(messaging: &Messaging, functions: &Functions, app: &str) -> Vec<MetricFamily> {
    let mut families = vec![
        MetricFamily::gauge(
            keys::app_queue::PENDING,
            "Undelivered messages, or pending timers.",
        ),
        MetricFamily::gauge(
            keys::app_queue::OLDEST_SECONDS,
            "The age of the oldest undelivered message, or the delay of the most overdue timer.",
        ),
        MetricFamily::gauge(
            keys::app_queue::STUCK,
            "Messages or timers that keep failing.",
        ),
        MetricFamily::gauge(
            keys::app_queue::DEAD_LETTERS,
            "Dead letters that wait for an operator.",
        ),
    ];

    let of_activities = functions.metrics(app);
    let of_schedules = messaging.declared.schedules.metrics(app);
    let app_label = (keys::app_queue::APP, app.to_owned().into());
    let now_ms = now_ms();

    // The values are in the order of `families`.
    for (queue, totals) in totals(messaging) {
        let age_ms = totals
            .oldest_ms
            .map_or(0, |oldest_ms| now_ms.saturating_sub(oldest_ms));
        let [pending, stuck, dead] = [totals.pending, totals.stuck, totals.dead].map(|n| n as f64);
        let values = [pending, age_ms as f64 / 1000.0, stuck, dead];
        for (family, value) in families.iter_mut().zip(values) {
            family.push(
                [
                    Clone::clone(&app_label),
                    (keys::app_queue::QUEUE, queue.clone().into()),
                ],
                value,
            );
        }
    }

    families.extend(of_activities.into_iter().chain(of_schedules));
    let held = held(messaging);
    let backlog = &messaging.backlog;
    let gauges = [
        (
            MetricFamily::gauge("app_timers_on_disk", "Pending timers that take no memory."),
            timers_on_disk(messaging),
        ),
        (
            MetricFamily::gauge(
                "app_deliveries_paused",
                "Entities, entity types and outboxes that are paused.",
            ),
            held.paused.len(),
        ),
        (
            MetricFamily::gauge(
                keys::app_quarantined::METRIC,
                "Work that kept killing its process, and no longer runs.",
            ),
            held.quarantined.len(),
        ),
        (
            MetricFamily::gauge(
                "app_suspects_waiting",
                "Work that may have killed a process, and waits for its turn.",
            ),
            held.waiting.len(),
        ),
        (
            MetricFamily::gauge(
                "app_runaway_loops",
                "Large loops of messages that multiply.",
            ),
            backlog.runaways().len(),
        ),
    ];
    families.extend(gauges.map(|(family, count)| family.sample([app_label.clone()], count as f64)));

    let refused = MetricFamily::counter(
        "app_backlog_refusals_total",
        "Commands that were refused because they send to a full backlog.",
    );
    families.push(refused.sample([app_label.clone()], backlog.refusals() as f64));
    let keys = MetricFamily::gauge("app_idempotency_keys", "Idempotency keys that are kept.");
    families.push(keys.sample([app_label], messaging.keys.load(Ordering::Relaxed) as f64));
    families
}

/// The health problems of one app.
struct Problems<'a> {
    app: &'a str,
    found: Vec<HealthProblem>,
}

fn problems(messaging: &Messaging, app: &str) -> Vec<HealthProblem> {
    let mut problems = Problems {
        app,
        found: Vec::new(),
    };
    problems.check_queues(messaging);
    problems.check_schedules(messaging);
    problems.check_holds(messaging);
    problems.check_backlog(messaging);
    problems.check_tables(messaging);
    problems.found
}

impl Problems<'_> {
    /// Adds a problem. `listed` is the part whose action `list` shows the affected work.
    fn add(&mut self, part: &str, reason: &str, detail: &str, listed: Option<&str>) {
        let app = self.app;
        let problem = HealthProblem::degraded(format!("app/{app}/{part}"), reason.to_owned());
        let problem = problem.with_detail(detail);
        self.found.push(match listed {
            Some(listed) => problem.with_action(format!("app/{app}/{listed}"), "list"),
            None => problem,
        });
    }

    fn check_queues(&mut self, messaging: &Messaging) {
        for (queue, totals) in totals(messaging) {
            let stuck = totals.stuck;
            let dead = totals.dead;
            if let Some(example) = totals.example {
                let detail = format!("{example}; use the actions list, retry and discard");
                let reason = format!("deliveries that keep failing: {stuck}");
                self.add(&queue, &reason, &detail, Some(&queue));
            }
            if dead > 0 {
                let detail = "use the actions list, retry and discard";
                let reason = format!("dead letters: {dead}");
                self.add(&queue, &reason, detail, Some(&queue));
            }
        }
    }

    fn check_schedules(&mut self, messaging: &Messaging) {
        let app = self.app;
        let overlapping = messaging
            .served()
            .flat_map(|state| state.overlaps(|overlaps| overlaps.clone()));
        let overlapping: Vec<_> = overlapping
            .filter(|overlap| overlap.1 >= OVERLAPS_REPORTED)
            .collect();

        if let Some(((entity, timer), count)) = overlapping.iter().max_by_key(|overlap| overlap.1)
            && let Some(activity) = ActivityTimer::parse(timer)
        {
            let name = activity.name;
            let queue = activity.queue();
            let detail = format!(
                "{name:?} of {entity:?} has skipped {count} runs, because its activity has not \
                 ended; use the action list on app/{app}/{queue}"
            );
            self.add(
                "schedules",
                &format!("schedules that skip their runs: {}", overlapping.len()),
                &detail,
                Some(&queue),
            );
        }
    }

    fn check_holds(&mut self, messaging: &Messaging) {
        let held = held(messaging);
        if let Some(first) = held.paused.first() {
            let detail = format!("{first:?}; use the actions list and resume");
            let reason = format!("paused by an operator: {}", held.paused.len());
            self.add("deliveries", &reason, &detail, Some("deliveries"));
        }

        if let Some(first) = held.quarantined.first() {
            let detail = format!("{first}; deploy a fix, and use the actions list and release");
            let reason = format!(
                "work that keeps killing its process: {}",
                held.quarantined.len()
            );
            self.add("quarantine", &reason, &detail, Some("quarantine"));
        }

        if let Some(first) = held.waiting.first() {
            let reason = format!("suspects of a crash that wait: {}", held.waiting.len());
            self.add("quarantine", &reason, first, None);
        }
    }

    fn check_backlog(&mut self, messaging: &Messaging) {
        for (id, count, entity) in messaging.backlog.runaways() {
            let detail = format!(
                "{count} are pending, for example at {entity:?}; to end the loop, discard \
                 loop:{id:08x}"
            );
            self.add("messages", "messages keep multiplying", &detail, None);
        }

        if let Some(receiver) = messaging.backlog.last_refused(Instant::now().into_std()) {
            let detail = format!(
                "for example to {receiver:?}; repair the slow receiver, or raise backlog_max"
            );
            self.add(
                "backlog",
                "commands that send to a full backlog are refused",
                &detail,
                None,
            );
        }
    }

    fn check_tables(&mut self, messaging: &Messaging) {
        let mut states = messaging.served();
        let failed = states.find_map(|state| state.problems.locked().values().next().cloned());
        if let Some(error) = failed {
            self.add("messaging", "a journal cannot be processed", &error, None);
        }

        if messaging.keys.load(Ordering::Relaxed) >= messaging.keys_max {
            let detail = "raise idempotency_keys_max, or lower idempotency_retention";
            self.add(
                "idempotency",
                "calls with new keys are refused",
                detail,
                None,
            );
        }
    }
}
