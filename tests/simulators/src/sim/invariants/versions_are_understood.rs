//! A packet has the first version, unless its recipient has announced its versions. The recipient is
//! the known member at the address, or the sender of the packet being answered.
//!
//! Source: the negotiation of versions in the wire format.

use treewarden_cluster::membership::wire::VERSION_MIN;

use super::{Invariant, Step};

#[derive(Debug, Default)]
pub(super) struct VersionsAreUnderstood;

impl Invariant for VersionsAreUnderstood {
    fn name(&self) -> &'static str {
        "versions_are_understood"
    }

    fn check(&mut self, step: &Step<'_>) -> Result<(), String> {
        let newer = step.sent.iter().filter(|sent| sent.bytes[0] > VERSION_MIN);
        for transmit in newer {
            let version = transmit.bytes[0];
            let is_known = step.rows.iter().any(|row| row.record.addr == transmit.to);
            if !is_known && step.received.is_none() {
                return Err(format!("version {version} to {}", transmit.to));
            }
        }
        Ok(())
    }
}
