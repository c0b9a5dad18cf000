//! Distributes the events of a tree to subscribers, the log, the system's event sink and shutdown
//! reports. All supervisors of a tree share this state, so it also holds their configuration
//! overrides.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::Duration;

use tokio::sync::broadcast;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::{Owner, QueueStatus, contain, log_drop_panic};
use treewarden_runtime::{ExitReason, Panic, Suspect, System};

use super::occurrence;
use super::repeats::{Repeats, is_numbered};
use super::report::{Handling, ShutdownReport, Stall, TreeEvent, escalation};
use crate::machine::{Exceeded, Report};
use crate::spec::tuning::Tune;

/// The runbook names this target, so it does not follow the path of the module.
const LOG_TARGET: &str = "treewarden_supervisor::tree_log";

/// The number of events by which a subscriber can lag before it misses some.
const FEED_CAPACITY: usize = 1024;

/// The events of one tree, shared by all its supervisors.
#[derive(Clone)]
pub(crate) struct TreeLog(Arc<Inner>);

struct Inner {
    system: System,
    /// Overrides from the external configuration.
    tune: Option<Arc<dyn Tune>>,
    /// Created at the first subscription. Until then, an event costs only one check.
    feed: OnceLock<broadcast::Sender<TreeEvent>>,
    /// The shutdowns that need a report, by supervisor path.
    shutdowns: Mutex<HashMap<Arc<str>, ShutdownRecord>>,
    repeats: Repeats,
}

/// The record of a running shutdown of a tree or subtree.
#[derive(Default)]
struct ShutdownRecord {
    /// When the supervisor began to stop. The phases of a plan come before that.
    since: Option<Instant>,
    stalled: Vec<Stall>,
    /// The children in `stalled` that have not exited yet, each with its position there. A hash
    /// table would hold up the supervisor whenever it grows.
    overdue: BTreeMap<Arc<str>, usize>,
    ended_badly: Vec<(Arc<str>, ExitReason)>,
    handling: Vec<Handling>,
    gave_up: Vec<(Arc<str>, Exceeded)>,
    dropped: Vec<Arc<str>>,
    unfinished: Vec<Arc<str>>,
    /// The children that have dropped a job or the result of a task. They may be listed above too.
    lossy: BTreeSet<Arc<str>>,
    /// The work queues of the stopped children by their address, each with one of its workers.
    work_queues: HashMap<usize, (Arc<QueueStatus>, Arc<str>)>,
    has_given_up: bool,
}

impl ShutdownRecord {
    /// Completes `unfinished`. The work queues are read only now, because a child that stops later may
    /// take their jobs, or add some.
    fn add_losses(&mut self) {
        let mut lossy = std::mem::take(&mut self.lossy);
        let queues = self.work_queues.values();
        let unattended = queues.filter(|(queue, _)| queue.is_unattended());
        lossy.extend(unattended.map(|(_, worker)| worker.clone()));
        if lossy.is_empty() {
            return;
        }

        let stalled = self.stalled.iter().map(|stall| &stall.path);
        for named in stalled.chain(&self.unfinished) {
            lossy.remove(named);
        }
        self.unfinished.extend(lossy);
    }

    fn note(&mut self, event: &TreeEvent) {
        match &event.report {
            // Intake that was killed at its deadline can miss a second one before it has exited.
            Report::Stalled { .. } | Report::Hung { .. }
                if self.overdue.contains_key(&event.path) => {}
            Report::Stalled { waited, .. } => self.begin_stall(&event.path, *waited),
            // An abandoned child was killed at once, or before the shutdown.
            Report::Hung { .. } => self.begin_stall(&event.path, Duration::ZERO),
            Report::StoppedBadly { reason, .. } => {
                let had_stalled = self.end_stall(&event.path, reason, event.suspect.as_ref());
                if !had_stalled {
                    self.note_bad_exit(event, reason);
                }
            }
            Report::LimitExceeded { exceeded, .. } => {
                self.gave_up.push((event.path.clone(), *exceeded));
            }
            _ => {}
        }
    }

    fn note_bad_exit(&mut self, event: &TreeEvent, reason: &ExitReason) {
        if let Some(suspect) = &event.suspect {
            self.handling.push(Handling {
                position: self.ended_badly.len(),
                path: event.path.clone(),
                label: suspect.label,
            });
        }
        self.ended_badly.push((event.path.clone(), reason.clone()));
    }

    fn begin_stall(&mut self, path: &Arc<str>, waited: Duration) {
        self.overdue.insert(path.clone(), self.stalled.len());
        self.stalled.push(Stall {
            path: path.clone(),
            waited,
            handling: None,
            reason: None,
        });
    }

    /// Records the exit of a stalled child. Returns `false` if the child was not recorded as
    /// stalled.
    fn end_stall(
        &mut self,
        path: &Arc<str>,
        reason: &ExitReason,
        suspect: Option<&Suspect>,
    ) -> bool {
        let Some(position) = self.overdue.remove(path) else {
            return false;
        };
        let stall = &mut self.stalled[position];
        stall.reason = Some(reason.clone());
        stall.handling = suspect.map(|suspect| suspect.label);
        true
    }
}

/// What the supervisor knows about an event, beyond its report.
#[derive(Clone, Copy, Default)]
pub(crate) struct Circumstances {
    /// The values of the limit, if the event is an escalation.
    pub(crate) exceeded: Option<Exceeded>,
    /// Whether the child is restarted even after an orderly exit.
    pub(crate) is_permanent: bool,
}

impl TreeLog {
    pub(crate) fn new(system: System, tune: Option<Arc<dyn Tune>>) -> Self {
        Self(Arc::new(Inner {
            system,
            tune,
            feed: OnceLock::new(),
            shutdowns: Mutex::default(),
            repeats: Repeats::default(),
        }))
    }

    /// Returns the configuration overrides of the tree, if any.
    pub(crate) fn tune(&self) -> Option<&Arc<dyn Tune>> {
        self.0.tune.as_ref()
    }

    pub(crate) fn subscribe(&self) -> broadcast::Receiver<TreeEvent> {
        self.0
            .feed
            .get_or_init(|| broadcast::channel(FEED_CAPACITY).0)
            .subscribe()
    }

    pub(crate) fn record(&self, event: TreeEvent) {
        self.record_with(event, Circumstances::default());
    }

    pub(crate) fn record_with(&self, event: TreeEvent, circumstances: Circumstances) {
        // Formatting the user's error may panic, which must not crash the supervisor.
        let logged = contain(|| {
            if self.admit_to_log(&event) {
                log(&event, circumstances);
            }
        });
        if logged.is_err() {
            tracing::error!(target: LOG_TARGET, path = %event.path, "its failure cannot be shown: the `Display` of the error panicked");
        }
        if self.0.system.has_event_sink()
            && let Some(occurrence) = occurrence::of_event(&event, circumstances.exceeded)
        {
            self.0.system.emit_event(|| occurrence);
        }
        self.note_trouble(&event);
        if let Some(feed) = self.0.feed.get() {
            // This fails only if there are no subscribers.
            let _ = feed.send(event);
        }
    }

    pub(crate) fn repeats(&self) -> &Repeats {
        &self.0.repeats
    }

    /// Counts a warning about a numbered child, and returns whether the event is logged.
    fn admit_to_log(&self, event: &TreeEvent) -> bool {
        let what = match &event.report {
            Report::Exited { reason, .. } | Report::StoppedBadly { reason, .. } => match reason {
                // Ordinary errors, such as resets, must not hide a panic.
                ExitReason::Panicked(_) => "panicked",
                reason if reason.is_orderly() => return true,
                _ => "exited abnormally",
            },
            Report::StartFailed {
                reason: ExitReason::Panicked(_),
                ..
            } => "panicked",
            Report::StartFailed { .. } => "failed to start",
            Report::Waiting { .. } => "waited for a dependency",
            Report::Stalled { .. } => "exceeded its time",
            Report::Hung { .. } => "hung",
            Report::Unfinished { .. } => "did not finish its work",
            _ => return true,
        };
        !is_numbered(&event.path) || self.repeats().admit(&event.path, what)
    }

    /// Starts recording the shutdown of the supervisor at this path, whether or not it was
    /// requested. Later problems in its subtree go into the report.
    pub(crate) fn begin_shutdown(&self, path: &Arc<str>) {
        self.begin_record(path, None);
        if let Some(record) = self.0.shutdowns.locked().get_mut(path) {
            record.since.get_or_insert_with(Instant::now);
        }
    }

    /// Starts collecting problems for a shutdown that is about to begin, unless that has been done.
    /// `cause` is the report of the subtree whose exit ends this supervisor.
    pub(crate) fn begin_record(&self, path: &Arc<str>, cause: Option<&ShutdownReport>) {
        let mut shutdowns = self.0.shutdowns.locked();
        if !shutdowns.contains_key(path) {
            let mut record = ShutdownRecord::default();
            if let Some(cause) = cause {
                record.stalled.clone_from(&cause.stalled);
                record.ended_badly.clone_from(&cause.ended_badly);
                record.handling.clone_from(&cause.handling);
                record.gave_up.clone_from(&cause.gave_up);
                record.dropped.clone_from(&cause.dropped);
                record.unfinished.clone_from(&cause.unfinished);
            }
            shutdowns.insert(path.clone(), record);
        }
    }

    /// Drops the record of a shutdown that will not begin. Returns `false` if it has begun.
    pub(crate) fn cancel_record(&self, path: &str) -> bool {
        let mut shutdowns = self.0.shutdowns.locked();
        let record = shutdowns.get(path);
        let has_begun = record.is_some_and(|record| record.since.is_some());
        if !has_begun {
            shutdowns.remove(path);
        }
        !has_begun
    }

    /// Records that the supervisor at this path stops because it gives up.
    pub(crate) fn note_giving_up(&self, path: &str) {
        if let Some(record) = self.0.shutdowns.locked().get_mut(path) {
            record.has_given_up = true;
        }
    }

    /// Removes the record of a supervisor that has exited, and returns it as a report.
    pub(crate) fn end_shutdown(&self, path: &str, reason: ExitReason) -> Option<ShutdownReport> {
        let mut record = self.0.shutdowns.locked().remove(path)?;
        record.add_losses();
        let took = record.since.map(|since| since.elapsed());
        Some(ShutdownReport {
            reason,
            took: took.unwrap_or_default(),
            stalled: record.stalled,
            ended_badly: record.ended_badly,
            gave_up: record.gave_up,
            dropped: record.dropped,
            unfinished: record.unfinished,
            has_given_up: record.has_given_up,
            handling: record.handling,
        })
    }

    fn note_trouble(&self, event: &TreeEvent) {
        // Most events are irrelevant to a report, and take no lock.
        if let Report::Stalled {
            starting: false, ..
        }
        | Report::Hung {
            abandoned: true, ..
        }
        | Report::StoppedBadly { .. }
        | Report::LimitExceeded { .. } = event.report
        {
            self.for_each_shutdown_above(&event.path, |record| record.note(event));
        }
    }

    /// Records that a stalled child stopped gracefully after all, just as its deadline expired.
    pub(crate) fn stopped_late(
        &self,
        path: &Arc<str>,
        reason: &ExitReason,
        suspect: Option<&Suspect>,
    ) {
        self.for_each_shutdown_above(path, |record| {
            record.end_stall(path, reason, suspect);
        });
    }

    /// Records that a spawned future was dropped before it had completed.
    pub(crate) fn note_dropped(&self, path: &Arc<str>) {
        self.for_each_shutdown_above(path, |record| record.dropped.push(path.clone()));
    }

    /// Records that a child did not get its shutdown time. Returns `false` if no shutdown reports that.
    pub(crate) fn note_unfinished(&self, path: &Arc<str>) -> bool {
        self.for_each_shutdown_above(path, |record| record.unfinished.push(path.clone()))
    }

    /// Records that a child has dropped accepted work. Returns `false` if no shutdown reports that.
    pub(crate) fn note_loss(&self, path: &Arc<str>) -> bool {
        self.for_each_shutdown_above(path, |record| {
            record.lossy.insert(path.clone());
        })
    }

    /// Records the work queues of a child that has stopped. Returns `false` if no shutdown does.
    pub(crate) fn note_work_queues(&self, path: &Arc<str>, queues: &[Arc<QueueStatus>]) -> bool {
        self.for_each_shutdown_above(path, |record| {
            for queue in queues {
                let entry = (queue.clone(), path.clone());
                record.work_queues.insert(Arc::as_ptr(queue).addr(), entry);
            }
        })
    }

    /// Returns the owner of the user's values in the child at this path.
    pub(crate) fn blame(&self, path: &Arc<str>) -> Blame {
        Blame {
            log: Arc::downgrade(&self.0),
            path: path.clone(),
        }
    }

    /// Applies `change` to the running shutdown of each ancestor of this child. Returns whether there
    /// is any.
    fn for_each_shutdown_above(
        &self,
        path: &str,
        mut change: impl FnMut(&mut ShutdownRecord),
    ) -> bool {
        let mut shutdowns = self.0.shutdowns.locked();
        let mut is_recorded = false;
        for (end, _) in path.match_indices('/') {
            if let Some(record) = shutdowns.get_mut(&path[..end]) {
                change(record);
                is_recorded = true;
            }
        }
        is_recorded
    }
}

/// Reports the panic of a dropped value against a child, in the log and in shutdown reports.
#[derive(Clone)]
pub(crate) struct Blame {
    /// Weak, because a specification may outlive the trees that were built from it.
    log: Weak<Inner>,
    path: Arc<str>,
}

impl Owner for Blame {
    fn blame(&self, panic: Panic) {
        log_drop_panic(&self.path, &panic);
        if let Some(log) = self.log.upgrade() {
            let ended = (self.path.clone(), ExitReason::Panicked(panic));
            TreeLog(log).for_each_shutdown_above(&self.path, |record| {
                record.ended_badly.push(ended.clone());
            });
        }
    }
}

/// Logs one line for the event, with the path as a field. The level reflects its severity.
fn log(event: &TreeEvent, circumstances: Circumstances) {
    let path = &*event.path;
    match &event.report {
        // A crash is visible at this level, so the recovery must be too.
        Report::Started { generation, .. } if *generation > 1 => {
            tracing::info!(target: LOG_TARGET, path, "{event}")
        }
        Report::Started { .. } | Report::Ignored { .. } | Report::Stopped { .. } => {
            tracing::debug!(target: LOG_TARGET, path, "{event}")
        }

        Report::Renewing { .. }
        | Report::Restarting { .. }
        | Report::WaitOver { .. }
        | Report::AutoShutdown { .. } => {
            tracing::info!(target: LOG_TARGET, path, "{event}")
        }

        // A server has a numbered child for each job or connection, whose end is as routine as its
        // start. The exit of a permanent child is the cause of a restart, which is logged too.
        Report::Exited { reason, .. } if reason.is_orderly() => {
            if is_numbered(path) && !circumstances.is_permanent {
                tracing::debug!(target: LOG_TARGET, path, "{event}")
            } else {
                tracing::info!(target: LOG_TARGET, path, "{event}")
            }
        }

        // These are only warnings, because the supervisor can still handle them.
        Report::Exited { reason, .. } => {
            tracing::warn!(target: LOG_TARGET, path, reason = reason.kind(), "{event}")
        }
        Report::Waiting { .. }
        | Report::StartFailed { .. }
        | Report::StoppedBadly { .. }
        | Report::Unfinished { .. }
        | Report::Stalled { .. } => {
            tracing::warn!(target: LOG_TARGET, path, "{event}")
        }

        // The watchdog has logged this already, which works even if this supervisor is stuck too.
        Report::Overran { .. } => {}
        // The log line of the escalation includes this.
        Report::LimitExceeded { .. } => {}

        // These are errors, because this supervisor has no remedy left.
        Report::Escalated { limit, reason, .. } => {
            let line = match &circumstances.exceeded {
                Some(exceeded) => escalation(exceeded, reason),
                None => escalation(limit, reason),
            };
            tracing::error!(target: LOG_TARGET, path, "{path} {line}");
        }
        Report::Hung { .. } => tracing::error!(target: LOG_TARGET, path, "{event}"),
    }
}

#[cfg(test)]
mod tests {
    use treewarden_runtime::System;

    use super::*;
    use crate::{Child, Restart, Supervisor};

    #[tokio::test(start_paused = true)]
    async fn record_of_a_subtree_is_dropped_at_its_exit() {
        let tree = Supervisor::one_for_one("app").child(Supervisor::dynamic("sessions"));
        let tree = tree.start(&System::new("test")).await.expect("it starts");
        let sessions = tree.supervisor("sessions").expect("it is there");
        for _ in 0..10 {
            let session = Child::from(Supervisor::one_for_one("session"));
            let session = sessions.start_child(session.restart(Restart::Temporary));
            let session = session.await.expect("it starts");
            let session = tree.supervisor(session.path()).expect("it runs");
            let reports = tokio::join!(session.shutdown(), session.shutdown());
            assert!(reports.0.is_clean() && reports.1.is_clean());
        }
        assert_eq!(tree.cell.log.0.shutdowns.locked().len(), 0);
    }
}
