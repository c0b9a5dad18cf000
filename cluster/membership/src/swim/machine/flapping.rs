//! Members that are accused and come back, again and again.
//!
//! One that hangs for seconds at a time, or whose connection flaps, is news three times over each time: suspect, unreachable, alive. In a cluster
//! with some of them that is most of what is sent. From the third time on such a member is *flapping*: what is news of it is told a third as often, stops
//! being told where all know, and waits for packets that are sent anyway, or for one round of gossip in the place of ten. Who misses that it is accused
//! hears the verdict, and gives it its time then; who misses that it is back hears it by anti-entropy. It refutes by itself as ever. The first who finds
//! it dead does so no later, and the news of members that are not flapping wait for nothing.

use std::time::Duration;

use super::Machine;
use crate::swim::broadcasts::Subject;
use crate::swim::claim::{DownReason, State};
use crate::swim::table::RowIndex;

/// Who has come back so often is flapping.
const RETURNS: u8 = 2;
/// Who is left in peace for so many probe intervals begins anew.
const CALM_INTERVALS: u32 = 60;
/// Where nothing else is to be told, rounds of gossip are so many times as far apart.
const UNHURRIED_ROUNDS: u32 = 10;
/// Each member tells what is news of a flapping one at least so often.
const TRANSMITS_LEAST: u32 = 2;

impl Machine {
    /// The state of a member is about to change. Whoever leaves in order has not been accused.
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

    /// Queues the news that a flapping member is accused again, lost, or back.
    pub(super) fn tell_of_flapping(&mut self, slot: RowIndex) {
        let allowed = self.config.retransmits(self.live_count());
        self.broadcasts.add_unhurried(
            Subject::Member(slot),
            allowed.saturating_sub((allowed / 3).max(TRANSMITS_LEAST)),
        );
        self.arm_gossip();
    }

    /// After which time the next round of gossip is due.
    pub(super) fn gossip_pause(&self) -> Duration {
        let unhurried = self.broadcasts.all_unhurried() && !self.has_notices_to_send();
        self.config.gossip_interval * if unhurried { UNHURRIED_ROUNDS } else { 1 }
    }
}
