//! One packet or timer causes only a bounded number of packets.
//!
//! Source: SWIM, section 3.1. The load per member and period is constant, so there is no
//! amplification.

use super::{Invariant, Step};

/// The maximum number of packets for a step without a received packet: indirect probes, gossip and
/// nacks together.
const OTHERS_MAX: usize = 64;

#[derive(Debug, Default)]
pub(super) struct AnswersAreBounded;

impl Invariant for AnswersAreBounded {
    fn name(&self) -> &'static str {
        "answers_are_bounded"
    }

    fn check(&mut self, step: &Step<'_>) -> Result<(), String> {
        let allowed = match step.received {
            Some(_) => step.machine.config().sync_packets_max + 4,
            None => OTHERS_MAX,
        };
        match step.sent.len() {
            sent if sent > allowed => Err(format!("{sent} packets at once, of at most {allowed}")),
            _ => Ok(()),
        }
    }
}
