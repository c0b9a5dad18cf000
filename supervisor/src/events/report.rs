//! The events of a tree, and the report of a shutdown. [`tree_log`](super::tree_log) records them.

use std::collections::{HashMap, HashSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::plural::counted;
use treewarden_runtime::{ExitReason, Suspect};

use super::repeats::without_numbers;
use crate::machine::{Exceeded, Mark, Report};

/// The number of children of one name that a report's text lists for each kind of problem.
const NAMESAKES_MAX: usize = 3;

/// The number of entries of a report that are copied in one poll.
const SLICE: usize = 1024;

/// A lifecycle event of a child in a tree.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TreeEvent {
    /// The path of the child, for example `/app/pipeline/parser`.
    pub path: Arc<str>,
    /// What happened.
    pub report: Report<ExitReason>,
    /// The message that the child was handling, if it exited inside a handler.
    pub suspect: Option<Suspect>,
}

impl fmt::Display for TreeEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ", self.path)?;
        WithoutPath(self).fmt(f)
    }
}

/// The text of an event that follows its path.
pub(crate) struct WithoutPath<'a>(pub(crate) &'a TreeEvent);

impl fmt::Display for WithoutPath<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let WithoutPath(event) = self;
        let label = event.suspect.as_ref().map(|suspect| suspect.label);
        match &event.report {
            Report::Started { generation, .. } => write!(f, "started, incarnation {generation}"),
            Report::Ignored { .. } => f.write_str("declined to start"),
            Report::StartFailed { reason, .. } => {
                write!(f, "failed to start: {}", WithLocation(reason))
            }
            Report::Exited { reason, .. } => {
                f.write_str("exited: ")?;
                write_reason(f, reason, label)
            }

            Report::Restarting { after, .. } if after.is_zero() => f.write_str("restarts"),
            Report::Restarting {
                after,
                failures_in_a_row,
                ..
            } => {
                let failures = counted((*failures_in_a_row).into(), "failure", "failures");
                write!(f, "restarts after {after:?}, {failures} in a row")
            }
            Report::Waiting { need, .. } => write!(f, "is restarted when {need} is available"),
            Report::WaitOver { need, .. } => write!(f, "restarts: {need} is available"),
            Report::Renewing { due, .. } => write!(f, "is recycled: {due}"),

            Report::Stopped { .. } => f.write_str("stopped"),
            Report::StoppedBadly { reason, .. } => {
                f.write_str("was stopped, but exited abnormally: ")?;
                write_reason(f, reason, label)
            }
            Report::Unfinished { .. } => f.write_str(
                "did not finish its work: its stop has left messages, results of tasks or queued jobs",
            ),

            Report::Stalled {
                waited,
                starting: true,
                ..
            } => write!(f, "did not start within {waited:?}; killed"),
            Report::Stalled { waited, .. } => write!(f, "did not stop within {waited:?}; killed"),
            Report::Hung {
                abandoned: true, ..
            } => f.write_str("was killed and did not end; left behind"),
            Report::Hung { .. } => {
                f.write_str("was killed and did not end yet; it blocks its thread")
            }
            Report::Overran { overrun, .. } => write!(f, "{overrun}"),

            Report::LimitExceeded { exceeded, .. } => {
                write!(f, "was restarted too often: {exceeded}")
            }
            Report::Escalated { limit, reason, .. } => f.write_str(&escalation(limit, reason)),
            Report::AutoShutdown { .. } => {
                f.write_str("was significant and ended; its supervisor ends with it")
            }
        }
    }
}

/// An exit reason that is displayed with its source location, if known.
struct WithLocation<'a>(&'a ExitReason);

impl fmt::Display for WithLocation<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_reason(f, self.0, None)
    }
}

/// Formats an exit reason, with its source location and the message that caused it, if known.
fn write_reason(
    f: &mut fmt::Formatter<'_>,
    reason: &ExitReason,
    label: Option<&str>,
) -> fmt::Result {
    write!(f, "{reason}")?;
    if let ExitReason::Failed(failure) = reason
        && let Some(location) = failure.user_location()
    {
        write!(f, " (at {location})")?;
    }
    if let Some(label) = label {
        write!(f, "; it was handling {label}")?;
    }
    Ok(())
}

/// Formats an escalation. `limit` describes the exceeded limit.
pub(crate) fn escalation(limit: &dyn fmt::Display, reason: &ExitReason) -> String {
    let hint = if reason.is_orderly() {
        // This is a common mistake, so add a hint.
        "; a permanent child is restarted also when it is done, see Restart::Transient"
    } else {
        ""
    };
    let reason = WithLocation(reason);
    format!("was restarted too often: {limit}; its supervisor gives up; last: {reason}{hint}")
}

/// A child that did not stop in time.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Stall {
    /// Its path.
    pub path: Arc<str>,
    /// How long the supervisor waited before killing the child.
    pub waited: Duration,
    /// The label of the message that the child was handling when it was killed, if any.
    pub handling: Option<&'static str>,
    /// The exit reason after the kill, or `None` if the child did not exit and was abandoned.
    pub reason: Option<ExitReason>,
}

/// The result of a tree's shutdown.
///
/// It covers the shutdown itself, the phases of its [plan](crate::ShutdownPlan), and the stop of a
/// subtree whose exit has ended the tree. Earlier problems appear only in the log and the events.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ShutdownReport {
    /// Why the tree ended. `Shutdown`, unless it had already exited for another reason.
    pub reason: ExitReason,
    /// How long the shutdown took.
    pub took: Duration,
    /// The children that did not stop in time, in the order in which their deadlines expired.
    pub stalled: Vec<Stall>,
    /// The children that exited with an unexpected reason during the shutdown, with that reason.
    /// The report's text also names the message that a child was handling.
    pub ended_badly: Vec<(Arc<str>, ExitReason)>,
    /// The children that made a supervisor give up, each with the exceeded limit. They explain an
    /// exit of the tree that was not requested. A child in a subtree precedes that subtree.
    pub gave_up: Vec<(Arc<str>, Exceeded)>,
    /// The [spawned](crate::Tree::spawn) futures that were dropped before they had completed. One
    /// that should have completed is also in [`stalled`](Self::stalled) or
    /// [`unfinished`](Self::unfinished). The others do not make the report unclean.
    pub dropped: Vec<Arc<str>>,
    /// The children whose accepted work may be lost, apart from the stalled ones. Each left messages
    /// in its mailbox or its stash, results of its tasks or jobs of a work queue, was waiting for its
    /// restart, was not started, or was dropped because of a failure or a kill.
    pub unfinished: Vec<Arc<str>>,
    /// Whether the supervisor itself gave up. With `Escalation::Shutdown`, `reason` is orderly.
    pub(crate) has_given_up: bool,
    /// The messages of the children in `ended_badly` that exited inside a handler, in that order.
    pub(crate) handling: Vec<Handling>,
}

/// The message that a child in [`ShutdownReport::ended_badly`] was handling.
#[derive(Clone, Debug)]
pub(crate) struct Handling {
    /// The position of the exit in that list, where one child can have several.
    pub(crate) position: usize,
    pub(crate) path: Arc<str>,
    pub(crate) label: &'static str,
}

impl ShutdownReport {
    /// Creates the report of an exit that has no recorded shutdown.
    pub(crate) fn empty(reason: ExitReason) -> Self {
        ShutdownReport {
            reason,
            took: Duration::ZERO,
            stalled: Vec::new(),
            ended_badly: Vec::new(),
            gave_up: Vec::new(),
            dropped: Vec::new(),
            unfinished: Vec::new(),
            has_given_up: false,
            handling: Vec::new(),
        }
    }

    /// Returns a copy. It yields in between, because a report may name a million children.
    pub(crate) async fn clone_in_slices(&self) -> Self {
        ShutdownReport {
            reason: self.reason.clone(),
            took: self.took,
            stalled: to_vec_in_slices(&self.stalled).await,
            ended_badly: to_vec_in_slices(&self.ended_badly).await,
            gave_up: to_vec_in_slices(&self.gave_up).await,
            dropped: to_vec_in_slices(&self.dropped).await,
            unfinished: to_vec_in_slices(&self.unfinished).await,
            has_given_up: self.has_given_up,
            handling: to_vec_in_slices(&self.handling).await,
        }
    }

    /// Returns whether all children finished their accepted work, and stopped in time and with the
    /// expected reason. Whether the tree was asked to stop is in [`reason`](Self::reason).
    #[must_use]
    pub fn is_clean(&self) -> bool {
        self.stalled.is_empty() && self.ended_badly.is_empty() && self.unfinished.is_empty()
    }

    /// Returns whether the supervisor has given up, crashed or was killed.
    pub(crate) fn is_failure(&self) -> bool {
        !self.reason.is_orderly() || self.has_given_up
    }

    /// Returns the label of the message for an entry of `ended_badly`. It compares the path too,
    /// because the program may have changed that list.
    fn label_of(&self, position: usize, path: &str) -> Option<&'static str> {
        let found = self
            .handling
            .binary_search_by_key(&position, |handling| handling.position);
        let handling = &self.handling[found.ok()?];
        (*handling.path == *path).then_some(handling.label)
    }
}

async fn to_vec_in_slices<T: Clone>(entries: &[T]) -> Vec<T> {
    let mut copy = Vec::with_capacity(entries.len());
    for slice in entries.chunks(SLICE) {
        if !copy.is_empty() {
            tokio::task::yield_now().await;
        }
        copy.extend_from_slice(slice);
    }
    copy
}

impl fmt::Display for ShutdownReport {
    /// Writes a line for each problem, and summarizes many children of one name.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ended ({}) after {:?}", self.reason, self.took)?;

        let mut namesakes = Namesakes::default();
        for stall in self
            .stalled
            .iter()
            .filter(|stall| namesakes.admit(&stall.path))
        {
            write!(f, "\n{} did not stop within {:?}", stall.path, stall.waited)?;
            if let Some(handling) = stall.handling {
                write!(f, "; it was handling {handling}")?;
            }
            match &stall.reason {
                Some(reason) => write!(f, "; {reason}")?,
                None => write!(f, "; it blocks its thread, and was left behind")?,
            }
        }
        namesakes.summarize(f, "did not stop in time")?;

        for (position, (path, reason)) in self
            .ended_badly
            .iter()
            .enumerate()
            .filter(|(_, (path, _))| namesakes.admit(path))
        {
            write!(f, "\n{path} exited abnormally: ")?;
            write_reason(f, reason, self.label_of(position, path))?;
        }
        namesakes.summarize(f, "exited abnormally")?;

        for (path, exceeded) in self
            .gave_up
            .iter()
            .filter(|(path, _)| namesakes.admit(path))
        {
            write!(f, "\n{path} was restarted too often: {exceeded}")?;
        }
        namesakes.summarize(f, "restarted too often")?;

        let dropped: HashSet<_> = self.dropped.iter().collect();
        for path in self.unfinished.iter().filter(|path| namesakes.admit(path)) {
            if dropped.contains(path) {
                write!(f, "\n{path} was dropped without its shutdown time")?;
            } else {
                write!(f, "\n{path} did not finish its work")?;
            }
        }
        namesakes.summarize(f, "did not finish")?;

        // Each child is named only once.
        let stalled = self.stalled.iter().map(|stall| &stall.path);
        let named: HashSet<_> = stalled.chain(&self.unfinished).collect();
        for path in &self.dropped {
            if !named.contains(path) && namesakes.admit(path) {
                write!(f, "\n{path} was dropped")?;
            }
        }
        namesakes.summarize(f, "dropped")
    }
}

/// Counts the children of each name in one section of a report.
#[derive(Default)]
struct Namesakes {
    counts: HashMap<String, usize>,
    /// The names with omitted children, in the order of the report.
    frequent: Vec<String>,
}

impl Namesakes {
    /// Counts a child, and returns whether it gets a line.
    fn admit(&mut self, path: &str) -> bool {
        let name = without_numbers(path);
        let count = self.counts.entry(name.clone()).or_default();
        *count += 1;
        if *count == NAMESAKES_MAX + 1 {
            self.frequent.push(name);
        }
        *count <= NAMESAKES_MAX
    }

    /// Writes the numbers of the omitted children, and begins the next section.
    fn summarize(&mut self, f: &mut fmt::Formatter<'_>, what: &str) -> fmt::Result {
        let section = std::mem::take(self);
        for name in &section.frequent {
            let omitted = section.counts[name] - NAMESAKES_MAX;
            write!(f, "\n{name}: {omitted} more {what}")?;
        }
        Ok(())
    }
}

pub(crate) fn state_of(mark: Mark) -> treewarden_runtime::AddressState {
    match mark {
        Mark::Restarting => treewarden_runtime::AddressState::Restarting,
        Mark::Stopped => treewarden_runtime::AddressState::Stopped,
    }
}
