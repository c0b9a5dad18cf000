//! One process: its membership, its election, and what their drivers do.

use std::net::SocketAddr;
use std::time::Duration;

use treewarden_cluster::agent::Preset;
use treewarden_cluster::membership::{
    BootUid, Config, DownReason, Event, Identity, Machine, Metadata, NodeId, NodeName, State,
};
use treewarden_cluster::partition::KeepMajority;
use treewarden_cluster::singleton::{self, SingletonCommand, SingletonConfig, Voter};

/// The interval between two contact checks.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// How long a busy holder runs after its contact has ended, until it is killed.
const STOPPING_TIME: Duration = Duration::from_micros(187_500);

pub(super) struct Process {
    pub(super) addr: SocketAddr,
    pub(super) membership: Machine,
    election: singleton::Machine,
    pub(super) has_joined: bool,
    /// Until when the work runs, unless a check extends that.
    works_until: Duration,
    pub(super) check_at: Duration,
    pub(super) look_up_at: Duration,
}

fn boot_at(now: Duration, addr: SocketAddr) -> BootUid {
    BootUid(now.as_micros() as u64 * 1000 + u64::from(addr.port()))
}

impl Process {
    pub(super) fn start(now: Duration, addr: SocketAddr) -> Self {
        let id = NodeId {
            name: NodeName::new(&format!("n{}", addr.port())).unwrap(),
            boot: boot_at(now, addr),
        };
        let seed = id.boot.0;
        let identity = Identity {
            id,
            addr,
            metadata: Metadata::default(),
        };
        let policy = Box::new(KeepMajority::new(Preset::Lan.stable_after()));
        Self {
            addr,
            membership: Machine::new(now, Config::lan(), identity, policy, seed).unwrap(),
            election: singleton::Machine::new(SingletonConfig::default()),
            has_joined: false,
            works_until: Duration::ZERO,
            check_at: now,
            look_up_at: now,
        }
    }

    pub(super) fn holds(&self, now: Duration) -> bool {
        self.election.is_working() || self.works_until > now
    }

    /// Hands the work over, and starts to leave.
    pub(super) fn leave(&mut self, now: Duration) -> bool {
        self.election.leave();
        self.election.revoke();
        self.election.stopped();
        self.works_until = now;
        self.membership.leave(now).is_ok()
    }

    /// Reacts to an event of the membership.
    pub(super) fn handle(&mut self, now: Duration, event: &Event) {
        self.check_at = now;
        let may_rejoin = self.membership.state() == State::Down(DownReason::Policy);
        if matches!(event, Event::RejoinPossible) && may_rejoin {
            let boot = boot_at(now, self.addr);
            self.membership.rejoin(now, boot).unwrap();
        }
    }

    /// Checks the contact if this member is the oldest or the next one, and runs the election.
    pub(super) fn check(&mut self, now: Duration) {
        let me = self.membership.id().clone();
        let state = self.membership.state();
        let has_members = state == State::Alive && self.membership.live_count() >= 2;
        self.has_joined |= has_members && self.membership.has_quorum_of_seeds();

        let mut elders = Vec::new();
        let mut has_met_a_member = false;
        for member in self.membership.members() {
            has_met_a_member = true;
            if member.id.boot < me.boot {
                elders.push(Voter {
                    id: member.id,
                    state: member.state,
                });
            }
        }

        let place = elders.iter().filter(|elder| !elder.state.is_down()).count();
        let contact = self.election.config().contact;
        let left = match place {
            0 | 1 => self.membership.contact_left(now, contact),
            _ => Some(contact),
        };
        let in_touch = self.has_joined && has_met_a_member && left.is_some();

        let command = self
            .election
            .observe(now, 0, (&me, state), (true, in_touch), &elders);
        if command == Some(SingletonCommand::Stop) {
            self.election.stopped();

            // An older member waits for the end of a handover, but not for a holder without contact.
            if in_touch {
                self.works_until = now;
            }
        }
        if let Some(left) = left.filter(|_| self.election.is_working()) {
            self.works_until = now + left + STOPPING_TIME;
        }

        let pause = left.map_or(CHECK_INTERVAL, |left| left.min(CHECK_INTERVAL));
        self.check_at = now + pause.max(Duration::from_millis(1));
        if let Some(due) = self.election.poll_timeout() {
            self.check_at = self.check_at.min(due);
        }
    }
}
