//! The metrics and the health check. The node that watches the table reports its content.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Failure, HealthProblem, MetricFamily};

use crate::base::{add_check, add_metrics};
use crate::node::Shared;

/// Shorter failures and delays are part of a failover.
const FAILING_AFTER: Duration = Duration::from_secs(3);
const LATE_AFTER_SECONDS: f64 = 30.0;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Task {
    Script,
    Register,
    Poll,
    Lane(u16),
}

/// The result of the last poll.
#[derive(Default)]
pub(super) struct Polled {
    pub(super) dead_letters: i64,
    pub(super) oldest_seconds: f64,
}

struct Failing {
    task: Task,
    since: Instant,
    error: String,
}

#[derive(Default)]
pub(super) struct Monitor {
    pub(super) received: AtomicU64,
    polled: Mutex<Polled>,
    failing: Mutex<Vec<Failing>>,
}

/// Removes the reports of the watcher when it moves to another node.
pub(super) struct Watching<'a>(&'a Monitor);

impl Drop for Watching<'_> {
    fn drop(&mut self) {
        self.0.set(Polled::default());
        let mut failing = self.0.failing.locked();
        failing.retain(|failing| matches!(failing.task, Task::Script | Task::Register));
    }
}

pub(super) fn register(shared: &Shared) -> Arc<Monitor> {
    let monitor = Arc::<Monitor>::default();
    let app = shared.name.clone();
    add_metrics(&shared.system, &monitor, move |monitor| {
        monitor.metrics(&app)
    });
    let path = format!("app/{}/sql-inbox", shared.name);
    add_check(&shared.system, &monitor, move |monitor| {
        monitor.problems(&path)
    });
    monitor
}

impl Monitor {
    pub(super) fn watching(&self) -> Watching<'_> {
        Watching(self)
    }

    pub(super) fn set(&self, polled: Polled) {
        *self.polled.locked() = polled;
    }

    pub(super) fn is_failing(&self) -> bool {
        !self.failing.locked().is_empty()
    }

    /// Records the outcome of a task's latest attempt, and logs the first of several failures.
    pub(super) fn note(&self, task: Task, error: Option<&Failure>) {
        let mut failing = self.failing.locked();
        let Some(error) = error.map(|error| format!("{error:#}")) else {
            return failing.retain(|failing| failing.task != task);
        };
        if failing.is_empty() {
            tracing::warn!(target: "treewarden::app", error, "the SQL inbox is failing; retrying");
        }
        if let Some(known) = failing.iter_mut().find(|failing| failing.task == task) {
            known.error = error;
        } else {
            let since = Instant::now();
            failing.push(Failing { task, since, error });
        }
    }

    fn problems(&self, path: &str) -> Vec<HealthProblem> {
        let problem = |reason: &'static str, detail: &str| {
            HealthProblem::degraded(path.to_owned(), reason).with_detail(detail)
        };
        let mut problems = Vec::new();

        let failing = self.failing.locked();
        let first = failing.first();
        if let Some(first) = first.filter(|first| first.since.elapsed() >= FAILING_AFTER) {
            problems.push(problem("the SQL inbox is failing", &first.error));
        }

        let polled = self.polled.locked();
        if polled.oldest_seconds >= LATE_AFTER_SECONDS {
            let detail = "their receivers are slow or stuck; list the queue `messages`";
            problems.push(problem("messages from SQL are late", detail));
        }
        if polled.dead_letters > 0 {
            let detail = "the table inbox_dead has the causes; send them again, or delete them";
            problems.push(problem("the SQL inbox has dead letters", detail));
        }
        problems
    }

    fn metrics(&self, app: &str) -> Vec<MetricFamily> {
        let polled = self.polled.locked();
        let families = [
            (
                MetricFamily::counter(
                    "app_sql_inbox_received_total",
                    "Messages that were moved from the table to a queue.",
                ),
                self.received.load(Ordering::Relaxed) as f64,
            ),
            (
                MetricFamily::gauge(
                    "app_sql_inbox_oldest_seconds",
                    "The age of the oldest message in the table that is due.",
                ),
                polled.oldest_seconds,
            ),
            (
                MetricFamily::gauge(
                    "app_sql_inbox_dead_letters",
                    "Messages from SQL that are not valid commands.",
                ),
                polled.dead_letters as f64,
            ),
        ];

        let sample = |(family, value): (MetricFamily, f64)| {
            family.sample([("app", app.to_owned().into())], value)
        };
        families.map(sample).into()
    }
}
