//! Anti-entropy, which repairs lost gossip.
//!
//! Every packet carries a fingerprint of its sender's view. If two fingerprints differ after
//! updates have had time to spread, one member starts an exchange. It sends a digest for each of 64
//! buckets of names, and receives the rows of the buckets that differ. It then sends back its own
//! rows of the buckets that still differ.
//!
//! The digests have a fixed size. Rows are sent in a bounded number of packets, starting at a
//! random offset, so that repeated exchanges transfer a table of any size.

use std::net::SocketAddr;
use std::time::Duration;

use super::gossip::Extras;
use super::{Life, Machine};
use crate::swim::claim::Update;
use crate::swim::table::{RowIndex, bucket_of, row_digest};
use crate::swim::wire::{BUCKETS, Body, PacketWriter};

/// The number of gossip rounds that the view must be unchanged before a difference counts.
const SETTLE_ROUNDS: u32 = 3;
/// The number of sync intervals after which a constantly changing view is compared anyway.
const OVERDUE_INTERVALS: u32 = 5;

#[derive(Debug)]
pub(super) struct AntiEntropy {
    /// Whether no exchange has completed yet. The first exchange does not wait for a stable view.
    fresh: bool,
    next_at: Duration,
    started_at: Duration,
    view_changed_at: Duration,
    changes: u64,
    changes_at_request: u64,
}

impl Default for AntiEntropy {
    fn default() -> Self {
        Self {
            fresh: true,
            next_at: Duration::ZERO,
            started_at: Duration::ZERO,
            view_changed_at: Duration::ZERO,
            changes: 0,
            changes_at_request: 0,
        }
    }
}

impl AntiEntropy {
    pub(super) fn is_fresh(&self) -> bool {
        self.fresh
    }

    pub(super) fn view_changed(&mut self, now: Duration) {
        self.view_changed_at = now;
        self.changes += 1;
    }
}

impl Machine {
    /// Returns the fingerprint of each bucket of the view, including this member's own row.
    pub(super) fn buckets(&self) -> [u64; BUCKETS] {
        let mut buckets = *self.table.buckets();
        if matches!(self.life, Life::Up) {
            buckets[bucket_of(&self.id.name)] ^=
                row_digest(&self.id, self.incarnation, false, self.record.version);
        }
        buckets
    }

    /// Compares a member's fingerprint with the local one. Starts an exchange if they differ and
    /// one is due.
    pub(super) fn compare_digests(&mut self, slot: RowIndex, digest: u32) {
        // A leaving member is not part of its own fingerprint, and has no use for a repaired view.
        if !matches!(self.life, Life::Up) {
            return;
        }

        // A header carries only the low 32 bits of the fingerprint.
        let agrees = digest == self.digest() as u32;
        self.was_member |= agrees; // Equal views mean that the peer knows this boot.
        let now = self.now;

        // The partition policy counts a member for this side only after such an agreement, so it is
        // recorded even if no exchange is due.
        if agrees && let Some(member) = self.table.get_mut(slot) {
            member.agreed_at = Some(now.into());
            self.review_former_view(Some(slot));
        }

        if now < self.sync.next_at {
            return;
        }

        // Equal views make the first exchange unnecessary.
        if agrees {
            self.sync.fresh = false;
            return;
        }

        // Views differ while gossip is spreading, which needs no repair. A view that never settles
        // is still synchronized when that is overdue.
        let settled =
            self.sync.view_changed_at + self.config.gossip_interval * SETTLE_ROUNDS <= self.now;
        let overdue =
            self.sync.started_at + self.config.sync_interval * OVERDUE_INTERVALS <= self.now;

        // `fresh` means that no exchange has completed yet. The first one does not wait for a
        // stable view.
        if !(settled || overdue || self.sync.fresh) {
            return;
        }

        if let Some(addr) = self
            .table
            .get(slot)
            .filter(|member| member.state().is_reachable())
            .map(|member| member.record.addr)
        {
            // If the packet came over a TCP stream, the request is addressed so that it uses that
            // stream.
            let talking = self.conversation.as_ref().map(|talk| talk.with);
            self.request_sync(talking.unwrap_or(addr));
        }
    }

    fn request_sync(&mut self, to: SocketAddr) {
        // The request may be lost, so a member that has not synced yet retries sooner.
        let interval = if self.sync.fresh {
            self.config.probe_timeout
        } else {
            self.config.sync_interval
        };
        self.sync.next_at = self.now + interval;
        self.sync.started_at = self.now;
        self.sync.changes_at_request = self.sync.changes;
        self.stats.syncs_started += 1;
        let buckets = Box::new(self.buckets().map(|digest| digest as u32));
        self.send(
            to,
            None,
            &Body::SyncRequest { buckets },
            Extras {
                own_record: self.sync.fresh,
                ..Extras::default()
            },
        );
    }

    pub(super) fn answer_sync(&mut self, to: SocketAddr, theirs: &[u32; BUCKETS]) {
        let ours = self.buckets().map(|digest| digest as u32);
        let differs: [bool; BUCKETS] = std::array::from_fn(|bucket| ours[bucket] != theirs[bucket]);
        let differing = (0..BUCKETS).fold(0u64, |bits, bucket| {
            bits | u64::from(differs[bucket]) << bucket
        });
        let digests = (0..BUCKETS)
            .filter(|bucket| differs[*bucket])
            .map(|bucket| ours[bucket])
            .collect();
        let all_sent = self.send_rows(to, &differs);
        self.send(
            to,
            None,
            &Body::SyncReply {
                differing,
                digests,
                more: !all_sent,
            },
            Extras::default(),
        );
    }

    pub(super) fn finish_sync(
        &mut self,
        to: SocketAddr,
        differing: u64,
        digests: &[u32],
        more: bool,
    ) {
        if !matches!(self.life, Life::Up) {
            return;
        }
        if more && self.sync.changes != self.sync.changes_at_request {
            self.request_sync(to);
            return;
        }
        self.sync.fresh &= more;
        let ours = self.buckets().map(|digest| digest as u32);
        let mut theirs = digests.iter();
        let differs: [bool; BUCKETS] = std::array::from_fn(|bucket| {
            differing & 1 << bucket != 0
                && theirs.next().is_some_and(|digest| *digest != ours[bucket])
        });
        if differs.contains(&true) {
            self.send_rows(to, &differs);
        }
    }

    /// Sends the rows of the `wanted` buckets, in at most `sync_packets_max` packets. Returns
    /// whether all rows were sent.
    ///
    /// Each row includes its record, because the receiver cannot add an unknown member without it.
    fn send_rows(&mut self, to: SocketAddr, wanted: &[bool; BUCKETS]) -> bool {
        let mut rows: Vec<Update> = self
            .table
            .iter()
            .filter(|(_, member)| wanted[bucket_of(&member.id.name)])
            .map(|(_, member)| member.update(true))
            .collect();
        if wanted[bucket_of(&self.id.name)] {
            rows.push(self.own_update(true));
        }
        if rows.is_empty() {
            return true;
        }

        // The rows may not all fit. A random start gives each of them a chance in the next
        // exchange.
        let start = self.rng.below(rows.len());
        rows.rotate_left(start);

        // This responds to a packet from `to`, so `version_for` needs no row to find the version.
        // `false` means that the receiver is not asked for its record.
        let header = self.header(self.version_for(to, None), false);
        let new_packet = || PacketWriter::new(&header, &Body::Gossip, self.config.packet_bytes_max);
        let mut packets = Vec::new();
        let mut packet = new_packet();
        let mut sent = 0;
        for row in &rows {
            if !packet.push(row) {
                packets.push(std::mem::replace(&mut packet, new_packet()));
                if packets.len() == self.config.sync_packets_max {
                    break;
                }

                // `PACKET_BYTES_MIN` leaves an empty packet enough space for the largest record.
                packet.push(row);
            }
            sent += 1;
        }
        if packet.updates() > 0 {
            packets.push(packet);
        }

        for packet in packets {
            self.transmit(to, packet);
        }
        sent == rows.len()
    }
}
