//! Two processes of one name: which of them goes on.
//!
//! Of one name only the greatest boot counts, and boots come from wall clocks. So a later process has the greater one, unless a clock was wrong:
//! then the others remember a boot that is greater than that of the process which has just begun. What a process does that hears of a greater
//! boot of its own name:
//!
//! | the greater one | this process is new | it was a member already |
//! |---|---|---|
//! | is unreachable or down | goes on above it | goes on above it |
//! | is said to work, at this process's own address | goes on above it: two cannot listen there | is replaced |
//! | is said to work, elsewhere | stays out until it is gone | is replaced |
//!
//! A process that is replaced does not come back: the later one may be stopped for a moment, and is the one that is wanted.

use std::net::SocketAddr;
use std::time::Duration;

use super::{Life, Machine};
use crate::swim::claim::{DownReason, Update};
use crate::swim::event::Event;
use crate::swim::health::LocalHealth;
use crate::swim::identity::{BootUid, NodeId};
use crate::swim::timers::Timer;

/// So far above a remembered boot the next one lies at most, by chance: two processes that both go on above it are to differ.
const DISTANCE_MAX: usize = 1 << 12;

impl Machine {
    /// Returns the greatest known boot with this member's name, including its own. A
    /// [`rejoin`](Self::rejoin) needs a greater one.
    pub fn boot_seen(&self) -> BootUid {
        match &self.life {
            Life::Downed(downed) => self.id.boot.max(downed.boot_seen),
            _ => self.id.boot,
        }
    }

    /// Returns whether another process with the same name has prevented this one from ever joining.
    ///
    /// This member joins automatically when it learns that the other process is gone. If the
    /// cluster no longer mentions that process, it needs a [`rejoin`](Self::rejoin).
    pub fn is_kept_out(&self) -> bool {
        matches!(&self.life, Life::Downed(downed) if downed.reason == DownReason::Replaced)
            && !self.was_member
    }

    /// Others speak of a greater boot of this machine's name.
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

    /// Goes on under a boot above one that is gone; false if there is none.
    fn go_on_above(&mut self, gone: &NodeId) -> bool {
        let distance = 1 + self.rng.below(DISTANCE_MAX) as u64;
        let Some(boot) = gone.boot.0.checked_add(distance) else {
            return false;
        };
        let electorate = match &self.life {
            Life::Downed(downed) => downed.electorate,
            _ => self.live_count() + self.unreachable_count(),
        };
        let speaker = self.speaker.filter(|_| self.conversation.is_none());
        self.events
            .push_back(Event::PredecessorAhead { id: gone.clone() });
        let through = speaker.map(|(addr, _)| addr);
        self.begin_boot(BootUid(boot), electorate, through);
        self.notices.begin_boot(&self.id);
        true
    }

    /// A process of this name with a greater boot takes its place. `lives`: as far as is known, it still does.
    pub(super) fn be_replaced(&mut self, successor: &NodeId, lives: bool) {
        if !matches!(self.life, Life::Downed(_)) {
            self.go_down(DownReason::Replaced, successor.name.clone());
        }
        let now = self.now;
        if let Life::Downed(downed) = &mut self.life {
            downed.boot_seen = downed.boot_seen.max(successor.boot);
            downed.other_lived_at = lives.then_some(now);
        }
    }

    /// A new life under another boot. What was known of others is forgotten but for their addresses: through these it is learnt anew, first of
    /// all `through` this one.
    pub(super) fn begin_boot(
        &mut self,
        boot: BootUid,
        electorate: usize,
        through: Option<SocketAddr>,
    ) {
        self.electorate = electorate;
        self.keep_addresses();
        self.forget_everybody();
        self.id.boot = boot;
        self.incarnation = 0;
        self.was_member = false;
        self.life = Life::Up;
        // What it held against itself came from being cut off; it would be slow to find others dead for the best part of a minute.
        self.health = LocalHealth::new(self.config.health_max, self.config.lifeguard.local_health);
        self.events.push_back(Event::Rejoined {
            id: self.id.clone(),
        });
        self.timers.set(
            Timer::Probe,
            self.now + self.rng.duration_below(self.config.probe_interval),
        );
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
