//! The destinations of recent datagrams, by sequence number.
//!
//! A host with several addresses may receive at one and respond from another, as its operating
//! system chooses. A challenge echoes the sequence number of the datagram that it responds to,
//! which identifies the address that the challenge is valid for.

use std::collections::VecDeque;
use std::net::SocketAddr;

/// The number of remembered datagrams. A challenge for an older one may be rejected, and the next
/// challenge then succeeds.
const REMEMBERED: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Sent(VecDeque<(u64, SocketAddr)>);

impl Sent {
    /// Records a destination. `sequence` must increase with each call.
    pub(super) fn note(&mut self, sequence: u64, to: SocketAddr) {
        if self.0.len() == REMEMBERED {
            self.0.pop_front();
        }
        self.0.push_back((sequence, to));
    }

    pub(super) fn whither(&self, sequence: u64) -> Option<SocketAddr> {
        let found = self
            .0
            .binary_search_by_key(&sequence, |(number, _)| *number);
        found.ok().map(|index| self.0[index].1)
    }
}
