//! Notices: small application messages that are piggybacked on gossip.
//!
//! Each member that has a notice sends it `2 * ceil(retransmit_factor * max(1, log10(n + 1)))`
//! times. That is twice as often as an update, because anti-entropy does not repair lost notices.
//! Notices use the space that updates leave in any packet, so they never delay membership updates.
//! Gossip rounds continue while a notice is queued.
//!
//! Delivery is best effort and unordered. A member that is cut off while a notice spreads, or that
//! joins later, never receives it. A boot receives each notice at most once, unless a copy is in
//! flight for longer than [`tombstone_for`](crate::swim::Config::tombstone_for).

use std::sync::Arc;
use std::time::Duration;

use super::{Life, Machine};
use crate::swim::CommandError;
use crate::swim::notice::{NOTICE_BYTES_MAX, NOTICE_NAME_BYTES_MAX, Notice, NoticeError};
use crate::swim::notices::{Arrival, GaveWay};
use crate::swim::table::Group;
use crate::swim::wire::PacketWriter;

/// A lower bound on the encoded size of a notice.
const NOTICE_BYTES_LEAST: usize = 15;
/// A packet counts as full after this many notices did not fit.
const MISFITS_MAX: usize = 3;

impl Machine {
    /// Broadcasts a notice to all other members, and returns its number.
    ///
    /// The notice is sent immediately if no gossip was sent recently, and otherwise in the next
    /// round. It stays queued while there are no other members. It replaces a queued notice with
    /// the same name, unless the name is empty. A member does not receive its own notices.
    ///
    /// # Errors
    ///
    /// Returns [`CommandError::NotUp`] if this member is down, and [`CommandError::Notice`] if a
    /// limit is exceeded. Nothing is posted then.
    pub fn post(&mut self, now: Duration, name: &str, payload: &[u8]) -> Result<u64, CommandError> {
        self.observe(now);
        if !matches!(self.life, Life::Up) {
            return Err(CommandError::NotUp);
        }
        if name.len() > NOTICE_NAME_BYTES_MAX {
            let bytes = name.len();
            return Err(NoticeError::NameTooLong { bytes }.into());
        }
        if payload.len() > NOTICE_BYTES_MAX {
            let bytes = payload.len();
            return Err(NoticeError::PayloadTooLarge { bytes }.into());
        }
        let name: Arc<str> = name.into();
        if !self.notices.has_room(&self.id, &name) {
            return Err(NoticeError::TooManyWaiting.into());
        }
        let (number, gave_way) = self.notices.post(&self.id, name, payload.into());
        self.stats.notices_posted += 1;
        self.count(gave_way);
        self.arm_gossip();
        Ok(number)
    }

    /// Returns the next notice that has arrived. If notices are not polled, the oldest are dropped
    /// and counted.
    pub fn poll_notice(&mut self) -> Option<Notice> {
        self.notices.take()
    }

    /// Handles a notice from another member, and forwards it if it is new.
    pub(super) fn hear(&mut self, notice: &Notice) {
        if notice.origin.name == self.id.name {
            return; // The notice is from this boot, or from an earlier one with this name.
        }
        let (arrival, gave_way) = self.notices.arrive(self.now, notice);
        self.count(gave_way);
        let counter = match arrival {
            Arrival::New => &mut self.stats.notices_arrived,
            Arrival::Repeated => &mut self.stats.notices_repeated,
            Arrival::Superseded => &mut self.stats.notices_superseded,
            Arrival::NoRoom => &mut self.stats.notices_refused,
        };
        *counter += 1;
        if arrival == Arrival::New {
            self.arm_gossip();
        }
    }

    fn count(&mut self, gave_way: GaveWay) {
        self.stats.notices_replaced += gave_way.replaced;
        self.stats.notices_cut_short += gave_way.cut_short;
        self.stats.notices_unread += gave_way.unread;
    }

    /// Drops the queued notices, because this boot is no longer part of the cluster.
    pub(super) fn drop_notices(&mut self) {
        self.stats.notices_cut_short += self.notices.clear_waiting();
    }

    pub(super) fn forget_silent_origins(&mut self) {
        if let Some(before) = self.now.checked_sub(self.config.tombstone_for) {
            self.notices.forget_silent(before);
        }
    }

    pub(super) fn fill_with_notices(&mut self, packet: &mut PacketWriter) {
        if self.notices.is_empty() || !packet.has_notices() {
            return;
        }
        let allowed = self.config.notice_transmits(self.live_count());
        let mut misfits = 0;
        for (rank, notice) in self.notices.first(packet.room() / NOTICE_BYTES_LEAST) {
            if packet.push_notice(&notice) {
                self.notices.sent(rank, allowed);
            } else {
                misfits += 1;
            }
            if misfits == MISFITS_MAX {
                break;
            }
        }
    }

    /// Returns whether a notice is queued, and a live member could receive it.
    pub(super) fn has_notices_to_send(&self) -> bool {
        !self.notices.is_empty() && !self.table.group(Group::Live).is_empty()
    }
}

impl From<NoticeError> for CommandError {
    fn from(error: NoticeError) -> Self {
        Self::Notice(error)
    }
}
