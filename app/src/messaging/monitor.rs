//! The metrics, the health check and the operator's actions. They cover the ranges of this node.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::{DONE, count_dead, now_ms, numbers};
use treewarden_persistence::outbox::{DeadLetter, Outbox};
use treewarden_runtime::{Action, Failure, HealthProblem, MetricFamily, System};

use super::Messaging;
use super::courier::append;
use super::ledger::{Kind, Ledger};
use super::range::RangeState;
use super::table::Followed;

/// The number of entries in a list, and of dead letters that are read at a time.
const PAGE: usize = 100;
/// The input that selects everything.
const ALL: &str = "all";

/// The sums of one queue over all ranges.
#[derive(Default)]
struct Totals {
    pending: usize,
    stuck: usize,
    dead: usize,
    oldest_ms: Option<u64>,
    example: Option<String>,
}

pub(super) fn register(system: &System, app: &str, messaging: &Arc<Messaging>) {
    let monitor = || {
        let (weak, app) = (Arc::downgrade(messaging), Arc::<str>::from(app));
        move || Some((weak.upgrade()?, app.clone()))
    };
    let read = monitor();
    let metrics = move || read().map(|(messaging, app)| metrics(&messaging, &app));
    system.metrics().add(metrics);
    let read = monitor();
    let problems = move || read().map(|(messaging, app)| problems(&messaging, &app));
    system.health().add(problems);
    let read = monitor();
    let actions = move || read().map(|(messaging, app)| actions(&messaging, &app));
    system.actions().add(actions);
}

fn totals(messaging: &Messaging) -> BTreeMap<String, Totals> {
    let mut queues = BTreeMap::<String, Totals>::new();
    for ledger in messaging.served().flat_map(|state| state.ledgers()) {
        ledger.with(|ledger, _| {
            let name = ledger.kind.name();
            if !queues.contains_key(name) {
                queues.insert(name.into(), Totals::default());
            }
            let totals = queues.get_mut(name).expect("it was inserted");
            totals.pending += ledger.queue.len();
            totals.stuck += ledger.stuck_count();
            totals.dead += ledger.dead_letters;
            let oldest = totals.oldest_ms.into_iter().chain(ledger.oldest_ms());
            totals.oldest_ms = oldest.min();
            if totals.example.is_none() && ledger.stuck_count() > 0 {
                let first = ledger.stuck().next();
                totals.example = first.map(|(id, error)| format!("{}: {error}", ledger.target(id)));
            }
        });
    }
    queues
}

fn metrics(messaging: &Messaging, app: &str) -> Vec<MetricFamily> {
    let mut families = vec![
        MetricFamily::gauge(
            "app_queue_pending",
            "Undelivered messages, or pending timers.",
        ),
        MetricFamily::gauge(
            "app_queue_oldest_seconds",
            "The age of the oldest undelivered message, or the delay of the most overdue timer.",
        ),
        MetricFamily::gauge("app_queue_stuck", "Messages or timers that keep failing."),
        MetricFamily::gauge(
            "app_queue_dead_letters",
            "Dead letters that wait for an operator.",
        ),
    ];
    let (app, now_ms) = (("app", app.to_owned().into()), now_ms());
    for (queue, totals) in totals(messaging) {
        let age_ms = totals.oldest_ms.map_or(0, |it| now_ms.saturating_sub(it));
        let [pending, stuck, dead] = [totals.pending, totals.stuck, totals.dead].map(|n| n as f64);
        let values = [pending, age_ms as f64 / 1000.0, stuck, dead];
        for (family, value) in families.iter_mut().zip(values) {
            family.push([Clone::clone(&app), ("queue", queue.clone().into())], value);
        }
    }
    let keys = MetricFamily::gauge("app_idempotency_keys", "Idempotency keys that are kept.");
    families.push(keys.sample([app], messaging.keys.load(Ordering::Relaxed) as f64));
    families
}

fn problems(messaging: &Messaging, app: &str) -> Vec<HealthProblem> {
    let mut problems = Vec::new();
    let mut add = |part: &str, reason: String, detail: &str| {
        let problem = HealthProblem::degraded(format!("app/{app}/{part}"), reason);
        problems.push(problem.with_detail(detail));
    };
    for (queue, totals) in totals(messaging) {
        let (stuck, dead) = (totals.stuck, totals.dead);
        if let Some(example) = totals.example {
            let detail = format!("{example}; use the actions list, retry and discard");
            add(
                &queue,
                format!("deliveries that keep failing: {stuck}"),
                &detail,
            );
        }
        if dead > 0 {
            let detail = "use the actions list, retry and discard";
            add(&queue, format!("dead letters: {dead}"), detail);
        }
    }
    let mut states = messaging.served();
    let failed = states.find_map(|state| state.problems.locked().values().next().cloned());
    if let Some(error) = failed {
        add("messaging", "a journal cannot be processed".into(), &error);
    }
    if messaging.keys.load(Ordering::Relaxed) >= messaging.keys_max {
        let detail = "raise idempotency_keys_max, or lower idempotency_retention";
        add(
            "idempotency",
            "calls with new keys are refused".into(),
            detail,
        );
    }
    problems
}

fn actions(messaging: &Arc<Messaging>, app: &str) -> Vec<Action> {
    let mut actions = Vec::new();
    for (name, totals) in totals(messaging) {
        if totals.stuck + totals.dead == 0 {
            continue;
        }
        let path: Arc<str> = format!("app/{app}/{name}").into();
        let queue = Queue {
            messaging: messaging.clone(),
            name,
        };
        let (listed, retried) = (queue.clone(), queue.clone());
        let lists = "Lists the deliveries on this node that keep failing, and the dead letters.";
        let retries = "Retries the failed deliveries and the dead letters on this node now.";
        let discards = "Permanently deletes a listed delivery on this node. The ones behind it \
                        continue. An attempt that is in flight may still take effect.";
        let discard =
            move |order: treewarden_runtime::ActionOrder| queue.clone().discard(order.value);
        actions.extend([
            Action::new(path.clone(), "list", lists, move |_| listed.clone().list()),
            Action::new(path.clone(), "retry", retries, move |_| {
                retried.clone().retry()
            }),
            Action::new(path, "discard", discards, discard)
                .input("an ID from the list, or all", ""),
        ]);
    }
    actions
}

/// One queue in all ranges of this node.
#[derive(Clone)]
struct Queue {
    messaging: Arc<Messaging>,
    name: String,
}

/// A queue in one range.
struct Part {
    state: Arc<RangeState>,
    ledger: Arc<Followed<Ledger>>,
    /// The journals of an outbox.
    outbox: Option<Outbox<()>>,
}

impl Part {
    async fn dead_letters(&self, at_most: usize) -> Result<Vec<DeadLetter>, Failure> {
        match &self.outbox {
            Some(outbox) => Ok(outbox.dead_letters(at_most).await?),
            None => Ok(Vec::new()),
        }
    }

    /// Resends or deletes the dead letters that `wanted` selects, and returns their number.
    async fn take_dead(&self, resend: bool, wanted: &str) -> Result<usize, Failure> {
        let Some(outbox) = &self.outbox else {
            return Ok(0);
        };
        let mut taken = 0;
        // The count bounds the loop, because a resent letter can die again at once.
        let count = count_dead(outbox).await?;
        while taken < count {
            let mut letters = self.dead_letters(PAGE.min(count - taken)).await?;
            letters.retain(|letter| wanted == ALL || letter.key.to_string() == wanted);
            if letters.is_empty() {
                break;
            }
            let now = match resend {
                true => outbox.send_again(&letters).await?,
                false => outbox.discard(&letters).await?,
            };
            self.ledger
                .with(|ledger, _| ledger.dead_letters = ledger.dead_letters.saturating_sub(now));
            self.ledger.wake();
            taken += now;
        }
        Ok(taken)
    }
}

impl Queue {
    fn parts(&self) -> Vec<Part> {
        let mut parts = Vec::new();
        for state in self.messaging.served() {
            for ledger in state.ledgers() {
                let kind = ledger.with(|ledger, _| ledger.kind.clone());
                if kind.name() == self.name {
                    parts.push(Part {
                        outbox: matches!(kind, Kind::Outbox(_)).then(|| state.journals_of(&kind)),
                        state: state.clone(),
                        ledger,
                    });
                }
            }
        }
        parts
    }

    async fn list(self) -> Result<String, Failure> {
        let (mut lines, mut total) = (Vec::new(), 0);
        for part in self.parts() {
            part.ledger.with(|ledger, _| {
                total += ledger.stuck_count() + ledger.dead_letters;
                for (id, error) in ledger.stuck().take(PAGE - lines.len()) {
                    let (target, attempts) = (ledger.target(id), ledger.queue.attempts(id));
                    let range = part.state.range;
                    lines.push(format!(
                        "{range}:{id} {target}, attempts: {attempts}: {error:?}"
                    ));
                }
            });
            for dead in part.dead_letters(PAGE - lines.len()).await? {
                let (key, attempts, error) = (dead.key, dead.attempts, dead.reason);
                lines.push(format!(
                    "{key} dead letter, attempts: {attempts}: {error:?}"
                ));
            }
        }
        let mut text = format!("listed: {} of {}", lines.len(), total.max(lines.len()));
        for line in lines {
            write!(text, "\n{line}")?;
        }
        Ok(text)
    }

    async fn retry(self) -> Result<String, Failure> {
        let mut count = 0;
        for part in self.parts() {
            let now = tokio::time::Instant::now().into_std();
            count += part.ledger.with(|ledger, _| ledger.retry_now(now));
            part.ledger.wake();
            count += part.take_dead(true, ALL).await?;
        }
        Ok(format!("retried: {count}"))
    }

    async fn discard(self, wanted: String) -> Result<String, Failure> {
        let (wanted, mut count) = (wanted.trim(), 0);
        for part in self.parts() {
            let range = part.state.range;
            let done: Vec<Vec<u8>> = part.ledger.with(|ledger, _| {
                let stuck = ledger.stuck().map(|(id, _)| id);
                let stuck = stuck.filter(|id| wanted == ALL || format!("{range}:{id}") == wanted);
                stuck.map(|id| numbers(&[id])).collect()
            });
            for done in done.chunks(4096) {
                append(&part.ledger.journal, DONE, done).await?;
                part.ledger.wake();
            }
            count += done.len() + part.take_dead(false, wanted).await?;
        }
        if count == 0 && wanted != ALL {
            return Err(Failure::msg(format!(
                "failed to discard {wanted:?}: this node's list has no such ID; enter an ID from \
                 the action list, or {ALL}"
            )));
        }
        tracing::warn!(
            target: "treewarden::app",
            queue = self.name,
            wanted,
            count,
            "an operator has discarded deliveries"
        );
        Ok(format!("discarded: {count}"))
    }
}
