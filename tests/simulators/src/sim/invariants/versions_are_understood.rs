//! Every packet has a version that its recipient supports. The recipient is the known member at the
//! address, or the sender of the packet being answered. If neither is known, the packet has the
//! first version.
//!
//! Source: the machine's guarantees for clusters with two protocol versions.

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
            let at_address = step
                .rows
                .iter()
                .filter(|row| row.record.addr == transmit.to);
            let asked = step.received.map(|packet| &packet.header.from);
            let meant = at_address.map(|row| &row.id).chain(asked);
            let reads = |id| step.truth.reads.get(id).copied().unwrap_or(VERSION_MIN);
            if !meant.map(reads).any(|newest| newest >= version) {
                return Err(format!("version {version} to {}", transmit.to));
            }
        }
        Ok(())
    }
}
