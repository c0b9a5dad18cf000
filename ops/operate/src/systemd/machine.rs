//! Decides which notifications to send to systemd. It has no I/O and no clock.

use crate::HealthReport;

#[derive(Clone, Debug)]
pub(super) struct Notifier {
    has_watchdog: bool,
    was_ready: bool,
    is_stopping: bool,
    status: String,
}

impl Notifier {
    pub(super) fn new(has_watchdog: bool) -> Self {
        Self {
            has_watchdog,
            was_ready: false,
            is_stopping: false,
            status: String::new(),
        }
    }

    /// Returns the datagram for the current health, which is empty if there is nothing to send.
    pub(super) fn update(&mut self, ready: &HealthReport, is_live: bool) -> String {
        let mut datagram = String::new();
        // The protocol cannot take readiness back, so later changes appear only in the status.
        if ready.is_ready() && !self.was_ready && !self.is_stopping {
            self.was_ready = true;
            datagram += "READY=1\n";
        }
        if self.has_watchdog && is_live {
            datagram += "WATCHDOG=1\n";
        }
        let status = status(ready);
        if status != self.status && !self.is_stopping {
            datagram += &format!("STATUS={status}\n");
            self.status = status;
        }
        datagram
    }

    /// Returns the datagram that announces the shutdown, or an empty one if it was already sent.
    pub(super) fn stop(&mut self) -> &'static str {
        if std::mem::replace(&mut self.is_stopping, true) {
            ""
        } else {
            "STOPPING=1\nSTATUS=stopping\n"
        }
    }
}

/// Returns one short line. A line feed in a reason would start another assignment.
fn status(ready: &HealthReport) -> String {
    let mut status = match (ready.is_ready(), ready.why.is_empty()) {
        (true, true) => "ready",
        (true, false) => "degraded",
        (false, _) => "not ready",
    }
    .to_owned();
    for why in &ready.why {
        status += &format!("; {}: {}", why.path, why.text);
    }
    status
        .replace(char::is_control, " ")
        .chars()
        .take(500)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::health::HealthReason;

    #[test]
    fn ready_is_sent_once_and_the_watchdog_only_while_live() {
        let mut notifier = Notifier::new(true);
        let ok = HealthReport::ok();
        let down = HealthReport::down(vec![HealthReason::new("disk", None, "full\nREADY=1")]);
        assert_eq!(
            notifier.update(&down, true),
            "WATCHDOG=1\nSTATUS=not ready; disk: full READY=1\n"
        );
        assert_eq!(
            notifier.update(&ok, true),
            "READY=1\nWATCHDOG=1\nSTATUS=ready\n"
        );
        assert_eq!(notifier.update(&ok, false), "");
        assert!(notifier.stop().starts_with("STOPPING=1\n"));
        assert_eq!(notifier.stop(), "");
        assert_eq!(notifier.update(&down, true), "WATCHDOG=1\n");
    }

    #[test]
    fn service_that_stops_during_its_start_never_becomes_ready() {
        let mut notifier = Notifier::new(false);
        notifier.stop();
        assert_eq!(notifier.update(&HealthReport::ok(), true), "");
    }
}
