//! Converts the events of trees into [system events](treewarden_runtime::System::emit_event).

use std::fmt::Write;
use std::sync::Arc;

use treewarden_runtime::plumbing::contain;
use treewarden_runtime::{ExitReason, Severity, SystemEvent, keys};

use super::report::{TreeEvent, WithoutPath, escalation};
use crate::machine::{Exceeded, Report};

/// The capacity that holds the text of a routine start or exit, so that it is allocated once.
const ROUTINE_TEXT_BYTES: usize = 32;

/// Converts a tree event. Returns `None` if another event covers it.
///
/// `exceeded` has the configured values of the limit if the event is an escalation.
pub(crate) fn of_event(event: &TreeEvent, exceeded: Option<Exceeded>) -> Option<SystemEvent> {
    // An incarnation of 0 means that the report names none.
    let (kind, severity, reason, incarnation) = match &event.report {
        Report::Started { generation, .. } => {
            // A first start is routine. A later one follows an exit, so it has a higher severity.
            let severity = match generation {
                1 => Severity::Debug,
                _ => Severity::Info,
            };
            (keys::event::CHILD_STARTED, severity, None, *generation)
        }
        Report::Ignored { generation, .. } => (
            keys::event::CHILD_IGNORED,
            Severity::Debug,
            None,
            *generation,
        ),
        Report::StartFailed {
            generation, reason, ..
        } => (
            keys::event::CHILD_START_FAILED,
            Severity::Warn,
            Some(reason),
            *generation,
        ),
        Report::Exited {
            generation, reason, ..
        } => {
            let severity = if reason.is_orderly() {
                Severity::Info
            } else {
                Severity::Warn
            };
            (
                keys::event::CHILD_EXITED,
                severity,
                Some(reason),
                *generation,
            )
        }
        Report::Restarting { .. } => (keys::event::CHILD_RESTARTING, Severity::Info, None, 0),
        Report::Waiting { .. } => ("child.waiting", Severity::Warn, None, 0),
        Report::WaitOver { .. } => (keys::event::CHILD_RESTARTING, Severity::Info, None, 0),
        Report::Renewing { generation, .. } => {
            ("child.renewing", Severity::Info, None, *generation)
        }
        Report::Stopped { generation, .. } => (
            keys::event::CHILD_STOPPED,
            Severity::Debug,
            None,
            *generation,
        ),
        Report::StoppedBadly {
            generation, reason, ..
        } => (
            keys::event::CHILD_STOPPED_BADLY,
            Severity::Warn,
            Some(reason),
            *generation,
        ),
        Report::Unfinished { .. } => ("child.unfinished", Severity::Warn, None, 0),
        Report::Stalled { generation, .. } => (
            keys::event::CHILD_STALLED,
            Severity::Warn,
            None,
            *generation,
        ),
        Report::Hung { generation, .. } => {
            (keys::event::CHILD_HUNG, Severity::Error, None, *generation)
        }
        Report::Overran { generation, .. } => (
            keys::event::CHILD_OVERRAN,
            Severity::Warn,
            None,
            *generation,
        ),
        // `Escalated` follows, and its text includes the limit.
        Report::LimitExceeded { .. } => return None,
        Report::Escalated { reason, .. } => (
            keys::event::CHILD_ESCALATED,
            Severity::Error,
            Some(reason),
            0,
        ),
        Report::AutoShutdown { .. } => ("child.auto_shutdown", Severity::Info, None, 0),
    };

    // The path has its own field, so the text leaves it out.
    let text = in_words(|| match (&event.report, &exceeded) {
        (Report::Escalated { reason, .. }, Some(exceeded)) => escalation(exceeded, reason),
        _ => {
            let mut text = String::with_capacity(ROUTINE_TEXT_BYTES);
            // Only the `Display` of a user's error can fail, and the text up to there is still useful.
            let _ = write!(text, "{}", WithoutPath(event));
            text
        }
    });

    let mut occurrence = SystemEvent::new(event.path.clone(), kind, text)
        .severity(severity)
        .reason(reason.map_or("", ExitReason::kind));
    occurrence.incarnation = incarnation;
    if let Some(suspect) = &event.suspect {
        occurrence.handling = Some(suspect.label);
        occurrence.context = suspect.context.clone();
    }
    Some(occurrence)
}

/// A tree is being started.
pub(crate) fn tree_starting(path: &Arc<str>) -> SystemEvent {
    SystemEvent::new(
        path.clone(),
        keys::event::TREE_STARTING,
        "its children are being started",
    )
    .severity(Severity::Debug)
}

/// All children of a tree have started.
pub(crate) fn tree_started(path: &Arc<str>) -> SystemEvent {
    SystemEvent::new(
        path.clone(),
        keys::event::TREE_STARTED,
        "all its children run",
    )
}

/// A tree was asked to shut down.
pub(crate) fn tree_stopping(path: &Arc<str>) -> SystemEvent {
    SystemEvent::new(
        path.clone(),
        keys::event::TREE_STOPPING,
        "the tree is shutting down",
    )
    .severity(Severity::Debug)
}

/// A tree has ended.
pub(crate) fn tree_ended(path: &Arc<str>, reason: &ExitReason) -> SystemEvent {
    let severity = if reason.is_orderly() {
        Severity::Info
    } else {
        Severity::Error
    };
    let text = in_words(|| format!("the tree has ended: {reason}"));
    SystemEvent::new(path.clone(), keys::event::TREE_ENDED, text)
        .severity(severity)
        .reason(reason.kind())
}

/// Calls `describe` and catches panics, because it formats a user's error.
pub(crate) fn in_words(describe: impl FnOnce() -> String) -> String {
    let text = contain(describe);
    text.unwrap_or_else(|_| {
        "its failure cannot be shown: the `Display` of the error panicked".into()
    })
}
