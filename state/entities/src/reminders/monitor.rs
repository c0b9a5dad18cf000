//! The metrics, health check and operator actions of the reminders of one entity type.
//!
//! A sharded entity type has one scheduler per range. The values here are sums over all of them.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Once};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Action, ActorRef, Failure, HealthProblem, MetricFamily, Reply, System};
use treewarden_supervisor::keys;

use super::machine::Outcome;
use super::scheduler::Command;

pub(crate) struct Monitor {
    kind: Arc<str>,
    is_registered: Once,
    schedulers: Mutex<Vec<ActorRef<Command>>>,
    pending: AtomicU64,
    dead: AtomicU64,
    handled: AtomicU64,
    failed: AtomicU64,
}

/// The share of one scheduler in a [`Monitor`]. Dropping it removes that share.
pub(super) struct Registration {
    monitor: Arc<Monitor>,
    scheduler: ActorRef<Command>,
    counts: [u64; 2],
}

impl Monitor {
    pub(crate) fn new(kind: Arc<str>) -> Self {
        Self {
            kind,
            is_registered: Once::new(),
            schedulers: Mutex::default(),
            pending: AtomicU64::new(0),
            dead: AtomicU64::new(0),
            handled: AtomicU64::new(0),
            failed: AtomicU64::new(0),
        }
    }

    pub(super) fn register(
        self: &Arc<Self>,
        scheduler: ActorRef<Command>,
        counts: [u64; 2],
    ) -> Registration {
        self.is_registered
            .call_once(|| self.add_to(scheduler.system()));
        self.schedulers.locked().push(scheduler.clone());
        let mut registration = Registration {
            monitor: self.clone(),
            scheduler,
            counts: [0; 2],
        };
        registration.update(counts);
        registration
    }

    pub(super) fn count(&self, outcome: Outcome) {
        let counter = match outcome {
            Outcome::Handled => &self.handled,
            Outcome::Failed => &self.failed,
            Outcome::Withdrawn => return,
        };
        counter.fetch_add(1, Ordering::Relaxed);
    }

    fn add_to(self: &Arc<Self>, system: &System) {
        let weak = Arc::downgrade(self);
        system
            .metrics()
            .add(move || Some(weak.upgrade()?.metrics()));
        let weak = Arc::downgrade(self);
        system
            .health()
            .add(move || Some(weak.upgrade()?.problem().into_iter().collect::<Vec<_>>()));
        let weak = Arc::downgrade(self);
        system
            .actions()
            .add(move || Some(weak.upgrade()?.actions()));
    }

    fn metrics(&self) -> Vec<MetricFamily> {
        let families = [
            MetricFamily::gauge(keys::entities::REMINDERS, "Reminders that are pending."),
            MetricFamily::gauge(
                keys::entities::REMINDERS_DEAD,
                "Reminders that failed too often and wait for an operator.",
            ),
            MetricFamily::counter(
                "entities_reminders_handled_total",
                "Deliveries of reminders that succeeded.",
            ),
            MetricFamily::counter(
                "entities_reminders_failed_total",
                "Deliveries of reminders that failed.",
            ),
        ];
        let values = [&self.pending, &self.dead, &self.handled, &self.failed];
        let sample = |(family, value): (MetricFamily, &AtomicU64)| {
            let labels = [(keys::entities::TYPE, self.kind.to_string().into())];
            family.sample(labels, value.load(Ordering::Relaxed) as f64)
        };
        families.into_iter().zip(values).map(sample).collect()
    }

    fn problem(&self) -> Option<HealthProblem> {
        let dead = self.dead.load(Ordering::Relaxed);
        (dead > 0).then(|| {
            let reason = format!("reminders have failed too often; dead letters: {dead}");
            HealthProblem::degraded(self.path(), reason).with_detail(
                "the log names the entities and their errors; fix the cause, then run the action \
                 retry-dead or discard-dead",
            )
        })
    }

    fn actions(self: Arc<Self>) -> Vec<Action> {
        if self.dead.load(Ordering::Relaxed) == 0 {
            return Vec::new();
        }
        let action = |verb, effect, done: &'static str, command: fn(Reply<usize>) -> Command| {
            let monitor = self.clone();
            Action::new(self.path(), verb, effect, move |_| {
                let schedulers = monitor.schedulers.locked().clone();
                async move {
                    let mut count = 0;
                    for scheduler in schedulers {
                        count += scheduler.ask(command).await?;
                    }
                    Ok::<_, Failure>(format!("reminders {done}: {count}"))
                }
            })
        };
        let retries = "Delivers the dead reminders on this node again, each with all its attempts.";
        let discards = "Permanently deletes the dead reminders on this node.";
        vec![
            action("retry-dead", retries, "retried", Command::RetryDead),
            action("discard-dead", discards, "deleted", Command::DiscardDead).destructive(),
        ]
    }

    fn path(&self) -> String {
        format!("reminders/{}", self.kind)
    }
}

impl Registration {
    /// Publishes the scheduler's numbers of pending reminders and of dead letters.
    pub(super) fn update(&mut self, counts: [u64; 2]) {
        let gauges = [&self.monitor.pending, &self.monitor.dead];
        for ((gauge, old), new) in gauges.into_iter().zip(self.counts).zip(counts) {
            gauge.fetch_add(new.wrapping_sub(old), Ordering::Relaxed);
        }
        self.counts = counts;
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.update([0; 2]);
        let mut schedulers = self.monitor.schedulers.locked();
        schedulers.retain(|scheduler| *scheduler != self.scheduler);
    }
}
