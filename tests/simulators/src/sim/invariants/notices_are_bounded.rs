//! The number of queued notices is bounded, and each is sent a bounded number of times.
//!
//! Source: SWIM, section 4.1, as for updates. Notices are sent twice as often, because anti-entropy
//! does not repair them.

use super::{Invariant, Step};

/// The documented limit on queued notices.
const WAITING_MAX: usize = 512;

#[derive(Debug, Default)]
pub(super) struct NoticesAreBounded;

impl Invariant for NoticesAreBounded {
    fn name(&self) -> &'static str {
        "notices_are_bounded"
    }

    fn check(&mut self, step: &Step<'_>) -> Result<(), String> {
        let (waiting, sent) = step.machine.notices_waiting();
        let allowed = step.machine.config().notice_transmits(step.rows.len() + 1);
        if waiting > WAITING_MAX {
            return Err(format!("{waiting} wait"));
        }
        if sent > allowed {
            return Err(format!("sent {sent} times, of at most {allowed}"));
        }
        Ok(())
    }
}
