//! Gossip damping for members that are repeatedly suspected and then recover.
//!
//! A member that hangs for seconds at a time, or whose connection flaps, causes three updates per
//! cycle: suspect, unreachable and alive. A few such members cause most of a cluster's gossip. From
//! the third cycle on, a member counts as *flapping*. Updates about it are sent a third as often,
//! and stop early when other members already have them. They are piggybacked on packets that are
//! sent anyway, or wait for a gossip round at a tenth of the usual rate.
//!
//! A member that misses the suspicion receives the verdict, and starts its own timeout then. A
//! member that misses the recovery learns of it through anti-entropy. The flapping member refutes
//! as usual. The first detection of its failure is not delayed, nor are updates about other
//! members.

use std::time::Duration;

use super::Machine;
use crate::swim::broadcasts::Subject;
use crate::swim::claim::{DownReason, State};
use crate::swim::table::RowIndex;

/// The number of recoveries after which a member counts as flapping.
const RETURNS: u8 = 2;
/// The number of probe intervals without a suspicion after which the recovery count is reset.
const CALM_INTERVALS: u32 = 60;
/// The factor by which the gossip interval grows while only low-priority updates are queued.
const UNHURRIED_ROUNDS: u32 = 10;
/// The minimum number of times that each member sends an update about a flapping member.
const TRANSMITS_LEAST: u32 = 2;

impl Machine {
    /// Updates a member's recovery count before its state changes. A graceful leave resets it.
    pub(super) fn note_return(&mut self, slot: RowIndex, after: State) {
        let calm = self.config.probe_interval * CALM_INTERVALS;
        let now = self.now;
        let Some(member) = self.table.get_mut(slot) else {
            return;
        };
        let lasted = now.saturating_sub(member.since.into());
        match (member.state(), after) {
            (State::Down(DownReason::Left), _) => member.returns = 0,
            (State::Alive, _) if lasted >= calm => member.returns = 0,
            (State::Alive, _) => {}
            (_, State::Alive) => member.returns = member.returns.saturating_add(1),
            _ => {}
        }
    }

    pub(super) fn is_flapping(&self, slot: RowIndex) -> bool {
        let member = self.table.get(slot);
        member.is_some_and(|member| member.returns >= RETURNS)
    }

    /// Queues a low-priority update that a flapping member is suspect, unreachable or alive.
    pub(super) fn tell_of_flapping(&mut self, slot: RowIndex) {
        let allowed = self.config.retransmits(self.live_count());
        self.broadcasts.add_unhurried(
            Subject::Member(slot),
            allowed.saturating_sub((allowed / 3).max(TRANSMITS_LEAST)),
        );
        self.arm_gossip();
    }

    /// Returns the delay between the previous gossip round and the next.
    pub(super) fn gossip_pause(&self) -> Duration {
        let unhurried = self.broadcasts.all_unhurried() && !self.has_notices_to_send();
        self.config.gossip_interval * if unhurried { UNHURRIED_ROUNDS } else { 1 }
    }
}
