//! An update about a member is sent a bounded number of times, and has at most one queue entry.
//!
//! Source: SWIM, section 4.1: each update is piggybacked at most lambda log n times.

use super::{Invariant, Step};

#[derive(Debug, Default)]
pub(super) struct RetransmitsAreBounded;

impl Invariant for RetransmitsAreBounded {
    fn name(&self) -> &'static str {
        "retransmits_are_bounded"
    }

    fn check(&mut self, step: &Step<'_>) -> Result<(), String> {
        let (waiting, transmits) = step.machine.broadcasts_waiting();
        // The machine's bound depends on the live members. An update queued when there were more of
        // them may exceed the current bound, so count all rows.
        let allowed = step.machine.config().retransmits(step.rows.len() + 1);
        if transmits > allowed {
            return Err(format!("sent {transmits} times, of at most {allowed}"));
        }
        if waiting > step.rows.len() + 1 {
            return Err(format!(
                "{waiting} entries for {} members",
                step.rows.len() + 1
            ));
        }
        Ok(())
    }
}
