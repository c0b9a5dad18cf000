//! Where the events of a tree go: to those who subscribe, to the log, to whoever hears of the whole system, and into the reports of
//! shutdowns. It is what all supervisors of a tree share, so it also has their settings from outside of the program.

use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::sync::broadcast;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{ExitReason, Suspect, System};

use crate::machine::{Exceeded, Report};
use crate::occurrence;
use crate::report::{ShutdownReport, Stall, TreeEvent, escalation};
use crate::tuning::Tune;

/// How many events a subscriber can be behind before it misses some.
const FEED_CAPACITY: usize = 1024;

/// The events of one tree, shared by all its supervisors.
#[derive(Clone)]
pub(crate) struct TreeLog(Arc<Inner>);

struct Inner {
    system: System,
    /// Settings from outside of the program.
    tune: Option<Arc<dyn Tune>>,
    /// Made at the first subscription: without one an event costs a look.
    feed: OnceLock<broadcast::Sender<TreeEvent>>,
    /// The shutdowns that somebody wants a report of, by the path of the supervisor.
    shutdowns: Mutex<HashMap<Arc<str>, ShutdownRecord>>,
}

/// The shutdown of a tree or subtree, as far as it has come.
struct ShutdownRecord {
    /// How many wait for the report.
    readers: usize,
    since: Instant,
    /// How long it took, when it is over.
    took: Option<Duration>,
    stalled: Vec<Stall>,
    ended_badly: Vec<(Arc<str>, ExitReason)>,
    gave_up: Vec<(Arc<str>, Exceeded)>,
}

impl ShutdownRecord {
    fn note(&mut self, event: &TreeEvent) {
        match &event.report {
            Report::Stalled { waited, .. } => self.stalled.push(Stall {
                path: event.path.clone(),
                waited: *waited,
                handling: None,
                reason: None,
            }),
            Report::StoppedBadly { reason, .. } => {
                let had_stalled = self.end_stall(&event.path, reason, event.suspect.as_ref());
                let ended_badly = (!had_stalled).then(|| (event.path.clone(), reason.clone()));
                self.ended_badly.extend(ended_badly);
            }
            Report::LimitExceeded { exceeded, .. } => {
                self.gave_up.push((event.path.clone(), *exceeded));
            }
            _ => {}
        }
    }

    /// A child has ended. False if it was not given up as stalled before.
    fn end_stall(
        &mut self,
        path: &Arc<str>,
        reason: &ExitReason,
        suspect: Option<&Suspect>,
    ) -> bool {
        let is_it = |stall: &&mut Stall| stall.path == *path && stall.reason.is_none();
        let Some(stall) = self.stalled.iter_mut().rev().find(is_it) else {
            return false;
        };
        stall.reason = Some(reason.clone());
        stall.handling = suspect.map(|suspect| suspect.label);
        true
    }
}

impl TreeLog {
    pub(crate) fn new(system: System, tune: Option<Arc<dyn Tune>>) -> Self {
        Self(Arc::new(Inner {
            system,
            tune,
            feed: OnceLock::new(),
            shutdowns: Mutex::default(),
        }))
    }

    /// What changes the specifications of the tree, if anything does.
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
        self.record_with(event, None);
    }

    /// `exceeded`: why a supervisor gives up, for the line that says so.
    pub(crate) fn record_with(&self, event: TreeEvent, exceeded: Option<Exceeded>) {
        // The error in it is the user's, and the supervisor is not to end with that.
        if catch_unwind(AssertUnwindSafe(|| log(&event, exceeded))).is_err() {
            tracing::error!(path = %event.path, "its failure cannot be shown: the `Display` of the error panicked");
        }
        if self.0.system.has_event_sink()
            && let Some(occurrence) = occurrence::of_event(&event, exceeded)
        {
            self.0.system.emit_event(|| occurrence);
        }
        self.note_trouble(&event);
        if let Some(feed) = self.0.feed.get() {
            // Fails only if nobody listens.
            let _ = feed.send(event);
        }
    }

    /// The supervisor at this path has been told to end, or ends by itself: what goes wrong below it from now on
    /// belongs into the report of its shutdown.
    pub(crate) fn begin_shutdown(&self, path: &Arc<str>) {
        let mut shutdowns = self.0.shutdowns.locked();
        let is_over = |record: &ShutdownRecord| record.took.is_some();
        if shutdowns.get(path).is_none_or(is_over) {
            let record = ShutdownRecord {
                readers: 0,
                since: Instant::now(),
                took: None,
                stalled: Vec::new(),
                ended_badly: Vec::new(),
                gave_up: Vec::new(),
            };
            shutdowns.insert(path.clone(), record);
        }
    }

    /// The supervisor at this path has ended.
    pub(crate) fn end_shutdown(&self, path: &Arc<str>) {
        if let Some(record) = self.0.shutdowns.locked().get_mut(path) {
            record.took.get_or_insert_with(|| record.since.elapsed());
        }
    }

    /// Somebody waits for the report of this shutdown. That of a root is kept as long as its log.
    pub(crate) fn await_report(&self, path: &Arc<str>, is_root: bool) -> ReportReader {
        if let Some(record) = self.0.shutdowns.locked().get_mut(path) {
            record.readers += 1;
        }
        ReportReader {
            log: self.clone(),
            path: path.clone(),
            is_root,
        }
    }

    fn note_trouble(&self, event: &TreeEvent) {
        // Most events are no trouble, and take no lock.
        if let Report::Stalled {
            starting: false, ..
        }
        | Report::StoppedBadly { .. }
        | Report::LimitExceeded { .. } = event.report
        {
            self.for_each_shutdown_above(&event.path, |record| record.note(event));
        }
    }

    /// A child that had been given up as stalled has ended in order all the same: it was about to when its time was over.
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

    /// The shutdowns under way of all supervisors above this child.
    fn for_each_shutdown_above(&self, path: &str, mut change: impl FnMut(&mut ShutdownRecord)) {
        let mut shutdowns = self.0.shutdowns.locked();
        for (end, _) in path.match_indices('/') {
            if let Some(record) = shutdowns.get_mut(&path[..end])
                && record.took.is_none()
            {
                change(record);
            }
        }
    }

    pub(crate) fn shutdown_report(&self, path: &Arc<str>, reason: ExitReason) -> ShutdownReport {
        let shutdowns = self.0.shutdowns.locked();
        let record = shutdowns.get(path);
        ShutdownReport {
            reason,
            took: record.and_then(|record| record.took).unwrap_or_default(),
            stalled: record
                .map(|record| record.stalled.clone())
                .unwrap_or_default(),
            ended_badly: record
                .map(|record| record.ended_badly.clone())
                .unwrap_or_default(),
            gave_up: record
                .map(|record| record.gave_up.clone())
                .unwrap_or_default(),
        }
    }
}

/// Keeps the report of a subtree while somebody waits for it: a service may start and end any number of them.
pub(crate) struct ReportReader {
    log: TreeLog,
    path: Arc<str>,
    is_root: bool,
}

impl Drop for ReportReader {
    fn drop(&mut self) {
        let mut shutdowns = self.log.0.shutdowns.locked();
        if let Some(record) = shutdowns.get_mut(&self.path) {
            record.readers = record.readers.saturating_sub(1);
            if record.readers == 0 && !self.is_root {
                shutdowns.remove(&self.path);
            }
        }
    }
}

/// One line for each event, with the path as a field; its level says whether anybody needs to look.
fn log(event: &TreeEvent, exceeded: Option<Exceeded>) {
    let path = &*event.path;
    match &event.report {
        // Whoever has read of a crash at this level reads that it is over as well.
        Report::Started { generation, .. } if *generation > 1 => tracing::info!(path, "{event}"),
        Report::Started { .. } | Report::Ignored { .. } | Report::Stopped { .. } => {
            tracing::debug!(path, "{event}")
        }
        Report::Waiting { .. } => tracing::warn!(path, "{event}"),
        Report::Renewing { .. }
        | Report::Restarting { .. }
        | Report::WaitOver { .. }
        | Report::AutoShutdown { .. } => {
            tracing::info!(path, "{event}")
        }
        Report::Exited { reason, .. } if reason.is_orderly() => tracing::info!(path, "{event}"),
        Report::Exited { reason, .. } => {
            tracing::warn!(path, reason = reason.kind(), "{event}")
        }
        Report::StartFailed { .. } | Report::StoppedBadly { .. } | Report::Stalled { .. } => {
            tracing::warn!(path, "{event}")
        }
        // The watchdog has written it: it does so even if this supervisor is stuck as well.
        Report::Overran { .. } => {}
        // The line of the escalation says it.
        Report::LimitExceeded { .. } => {}
        Report::Escalated { limit, reason, .. } => {
            let line = match &exceeded {
                Some(exceeded) => escalation(exceeded, reason),
                None => escalation(limit, reason),
            };
            tracing::error!(path, "{path} {line}");
        }
        Report::Hung { .. } => tracing::error!(path, "{event}"),
    }
}

#[cfg(test)]
mod tests {
    use treewarden_runtime::System;

    use super::*;
    use crate::{Child, Restart, Supervisor};

    #[tokio::test(start_paused = true)]
    async fn the_report_of_a_subtree_is_not_kept_when_everybody_has_it() {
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
