//! Converts the events of trees into [system events](treewarden_runtime::System::emit_event).

use std::sync::Arc;

use treewarden_runtime::plumbing::contain;
use treewarden_runtime::{ExitReason, Severity, SystemEvent};

use crate::machine::{Exceeded, Report};
use crate::report::{TreeEvent, escalation};

/// Converts a tree event. Returns `None` if another event covers it.
pub(crate) fn of_event(event: &TreeEvent, exceeded: Option<Exceeded>) -> Option<SystemEvent> {
    let (kind, severity, reason, incarnation) = match &event.report {
        Report::Started { generation, .. } => {
            let severity = match generation {
                1 => Severity::Debug,
                _ => Severity::Info,
            };
            ("child.started", severity, None, *generation)
        }
        Report::Ignored { generation, .. } => ("child.ignored", Severity::Debug, None, *generation),
        Report::StartFailed {
            generation, reason, ..
        } => (
            "child.start_failed",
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
            ("child.exited", severity, Some(reason), *generation)
        }
        Report::Restarting { .. } => ("child.restarting", Severity::Info, None, 0),
        Report::Waiting { .. } => ("child.waiting", Severity::Warn, None, 0),
        Report::WaitOver { .. } => ("child.restarting", Severity::Info, None, 0),
        Report::Renewing { generation, .. } => {
            ("child.renewing", Severity::Info, None, *generation)
        }
        Report::Stopped { generation, .. } => ("child.stopped", Severity::Debug, None, *generation),
        Report::StoppedBadly {
            generation, reason, ..
        } => (
            "child.stopped_badly",
            Severity::Warn,
            Some(reason),
            *generation,
        ),
        Report::Stalled { generation, .. } => ("child.stalled", Severity::Warn, None, *generation),
        Report::Hung { generation, .. } => ("child.hung", Severity::Error, None, *generation),
        Report::Overran { generation, .. } => ("child.overran", Severity::Warn, None, *generation),
        Report::LimitExceeded { .. } => return None,
        Report::Escalated { reason, .. } => ("child.escalated", Severity::Error, Some(reason), 0),
        Report::AutoShutdown { .. } => ("child.auto_shutdown", Severity::Info, None, 0),
    };

    // The path has its own field, so the text leaves it out.
    let text = in_words(|| match (&event.report, &exceeded) {
        (Report::Escalated { reason, .. }, Some(exceeded)) => escalation(exceeded, reason),
        _ => {
            let text = event.to_string();
            let without_path = text.strip_prefix(&*event.path);
            without_path.map_or(text.clone(), |text| text.trim_start().into())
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
        "tree.starting",
        "its children are being started",
    )
    .severity(Severity::Debug)
}

/// All children of a tree have started.
pub(crate) fn tree_started(path: &Arc<str>) -> SystemEvent {
    SystemEvent::new(path.clone(), "tree.started", "all its children run")
}

/// A tree was asked to shut down.
pub(crate) fn tree_stopping(path: &Arc<str>) -> SystemEvent {
    SystemEvent::new(path.clone(), "tree.stopping", "the tree is shutting down")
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
    SystemEvent::new(path.clone(), "tree.ended", text)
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
