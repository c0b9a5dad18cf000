//! Reports the exits of local actors to monitors on other nodes.

use std::sync::Arc;

use treewarden_base::task::erased;
use treewarden_runtime::{ExitReason, Monitor, MonitorEvent};

use super::{Answering, InboundLink};
use crate::{
    error::LinkError,
    frame::{Frame, WireExit},
};

/// The exit kind for a name that is not exposed.
pub(crate) const UNKNOWN_TARGET: &str = "unknown_target";

impl InboundLink<'_> {
    pub(super) fn monitor(&mut self, number: u64, target: &str) -> Result<(), LinkError> {
        let Some(subject) = self.exposures.find(target) else {
            self.refuse_monitor(number, UNKNOWN_TARGET, "");
            return Ok(());
        };
        if self.monitors.len() >= self.config.channels_max {
            self.report_limit("monitors");
            let text = "the actor cannot be monitored, because its node has reached channels_max";
            self.refuse_monitor(number, "failed", text);
            return Ok(());
        }

        let watching = watch(subject.monitor(), number, self.answering.clone());
        let handle = self.tasks.spawn(erased(watching));
        match self.monitors.insert(number, handle) {
            None => Ok(()),
            Some(_) => Err(LinkError::Rules("it used the number of a monitor twice")),
        }
    }

    /// Ends a monitor with its first and only event.
    fn refuse_monitor(&self, number: u64, kind: &str, text: &str) {
        let exit = WireExit {
            incarnation: None,
            restart_follows: false,
            missed: 0,
            kind,
            text,
        };
        self.answering.send(&Frame::Down { number, exit });
    }
}

/// The maximum length of an exit's description on the wire, in bytes.
const EXIT_TEXT_BYTES_MAX: usize = 512;

/// Forwards a monitor's events. While the link's queue is full, the monitor merges exits.
async fn watch(mut monitor: Monitor, number: u64, answering: Arc<Answering>) {
    while let Some(event) = monitor.next().await {
        answering.pipe.capacity().await;

        let (incarnation, restart_follows, missed) = match &event {
            MonitorEvent::Down {
                incarnation,
                restart_follows,
                missed,
                ..
            } => (Some(*incarnation), *restart_follows, *missed),
            // A frame without an incarnation tells the other node that the address is gone, and
            // that this is the last event.
            MonitorEvent::Gone { missed, .. } => (None, false, *missed),
            // A kind of event that this version has no frame for.
            _ => continue,
        };

        let reason = event.reason();
        let text = exit_text(reason);
        answering.send(&Frame::Down {
            number,
            exit: WireExit {
                incarnation,
                restart_follows,
                missed,
                kind: reason.kind(),
                text: &text,
            },
        });
    }
}

/// Describes the failure, without repeating the kind of the exit.
fn exit_text(reason: &ExitReason) -> String {
    let mut text = match reason {
        ExitReason::Failed(failure) | ExitReason::Escalated(failure) => format!("{failure:#}"),
        ExitReason::Panicked(panic) => panic.to_string(),
        _ => String::new(),
    };
    let mut end = text.len().min(EXIT_TEXT_BYTES_MAX);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text.truncate(end);
    text
}
