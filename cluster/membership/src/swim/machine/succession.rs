//! Resolves conflicts between two processes with the same name.
//!
//! Only the greatest boot of a name counts, and boots are derived from wall clocks. A later process
//! therefore has the greater boot, unless a clock was wrong. In that case, other members remember a
//! boot that is greater than the new process's. A process that learns of a greater boot with its
//! own name reacts as follows:
//!
//! - If the greater boot is unreachable or down, the process continues under a boot above it.
//! - If the greater boot is reachable and the process was already a member, the process is
//!   replaced, even if the partition policy has declared it down before.
//! - If the greater boot is reachable at a new process's own address, that process continues under
//!   a boot above it, because two processes cannot listen on one address.
//! - If the greater boot is reachable elsewhere, a new process stays out until that boot is gone.
//!
//! A leaving process ignores the greater boot, and completes its leave.
//!
//! A replaced process does not return. Its successor is the intended one, and may only be paused.

use std::net::SocketAddr;
use std::time::Duration;

use super::{Life, Machine};
use crate::swim::claim::{DownReason, Update};
use crate::swim::event::Event;
use crate::swim::health::LocalHealth;
use crate::swim::identity::{BootUid, NodeId};
use crate::swim::timers::Timer;

/// The maximum random distance between a remembered boot and the new one. The randomness keeps two
/// processes from choosing the same boot.
const DISTANCE_MAX: usize = 1 << 12;

impl Machine {
    /// Returns the greatest known boot with this member's name, including its own. A
    /// [`rejoin`](Self::rejoin) needs a greater one.
    pub(crate) fn boot_seen(&self) -> BootUid {
        match &self.life {
            Life::Downed(downed) => self.id.boot.max(downed.boot_seen),
            _ => self.id.boot,
        }
    }

    /// Returns whether another process with the same name has prevented this one from ever joining.
    ///
    /// This member joins automatically when it learns that the other process is gone. If the
    /// cluster no longer mentions that process, it needs a [`rejoin`](Self::rejoin).
    pub(crate) fn is_kept_out(&self) -> bool {
        matches!(&self.life, Life::Downed(downed) if downed.reason == DownReason::Replaced)
            && !self.was_member
    }

    /// Handles an update about a greater boot with this member's name.
    pub(super) fn hear_of_greater_boot(&mut self, update: &Update) {
        let greater = NodeId {
            name: update.name.clone(),
            boot: update.boot,
        };
        let own_address = self.record.addr;
        let is_here = update.record.as_ref().map(|record| record.addr) == Some(own_address);
        let is_gone = !update.claim.state().is_reachable() || is_here && !self.was_member;
        let may_go_on = match self.life {
            Life::Up => true,
            Life::Downed(_) => self.is_kept_out(),
            Life::Leaving | Life::Left => false,
        };
        if !(is_gone && may_go_on && self.go_on_above(&greater)) {
            self.be_replaced(&greater, !is_gone);
        }
    }

    /// Switches to a boot above `gone`. Returns `false` if the boot number would overflow.
    fn go_on_above(&mut self, gone: &NodeId) -> bool {
        let distance = 1 + self.rng.below(DISTANCE_MAX) as u64;
        let Some(boot) = gone.boot.0.checked_add(distance) else {
            return false;
        };
        let speaker = self.speaker.filter(|_| self.conversation.is_none());
        self.events
            .push_back(Event::PredecessorAhead { id: gone.clone() });
        let through = speaker.map(|(addr, _)| addr);
        self.begin_boot(BootUid(boot), through);
        self.notices.begin_boot(&self.id);
        true
    }

    /// Yields to a process with this name and a greater boot. `lives` is whether that process is
    /// believed to be running.
    pub(super) fn be_replaced(&mut self, successor: &NodeId, lives: bool) {
        if !matches!(self.life, Life::Downed(_)) {
            self.go_down(DownReason::Replaced, successor.name.clone());
        }
        let now = self.now;
        if let Life::Downed(downed) = &mut self.life {
            downed.boot_seen = downed.boot_seen.max(successor.boot);
            downed.other_lived_at = lives.then_some(now);
        }

        // A member that the policy has declared down would rejoin as soon as its successor is
        // unreachable, and would replace it.
        if lives && self.was_member {
            self.overrule_policy(DownReason::Replaced, &successor.name);
        }
    }

    /// Starts a new boot. The member table is discarded, and rebuilt by contacting its addresses,
    /// starting with `through`.
    ///
    /// [`is_in_touch`](Self::is_in_touch) requires a majority of the last view's size until the new
    /// view can be trusted.
    pub(super) fn begin_boot(&mut self, boot: BootUid, through: Option<SocketAddr>) {
        self.former_view = self.last_view();

        // The addresses are read from the table, so they are saved before it is discarded.
        self.keep_addresses();
        self.forget_everybody();

        self.id.boot = boot;
        self.incarnation = 0;
        self.was_member = false;
        self.life = Life::Up;
        // The poor local health came from being cut off. Keeping it would slow down failure
        // detection for most of a minute.
        self.health = LocalHealth::new(self.config.health_max, self.config.lifeguard.local_health);
        self.events.push_back(Event::Rejoined {
            id: self.id.clone(),
        });

        // `forget_everybody` has cleared all timers. The random offset keeps members that rejoin
        // together from probing at the same time.
        self.timers.set(
            Timer::Probe,
            self.now + self.rng.duration_below(self.config.probe_interval),
        );

        // If a member is known to respond, the new boot contacts only that one at first.
        let contact_after = match through {
            Some(_) => self.config.contact_interval,
            None => Duration::ZERO,
        };
        self.timers.set(Timer::Contact, self.now + contact_after);
        if let Some(addr) = through {
            self.introduce_to(addr, None);
        }
    }
}
