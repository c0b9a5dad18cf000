//! Suspicion timeouts, and the partition policy's decisions about unreachable members.

use std::time::Duration;

use super::{Life, Machine};
use crate::partition::{LeaseAnswer, Peer, Unreachable, Verdict, View};
use crate::swim::claim::{Claim, DownReason, State};
use crate::swim::event::Event;
use crate::swim::table::{Group, Member, RowIndex, roster_digest};
use crate::swim::timers::{Moment, Timer};

/// The minimum delay before the policy is consulted again.
pub(super) const WAIT_LEAST: Duration = Duration::from_millis(1);
/// The maximum delay before the policy is consulted again.
const WAIT_MOST: Duration = Duration::from_secs(24 * 3600);
/// A time that exceeds every stability window, and that a policy can still calculate with.
const LONG_STABLE: Duration = Duration::from_secs(u32::MAX as u64);
/// The maximum number of silent members that are pinged at once.
pub(super) const ASKED_AT_ONCE: usize = 32;
/// In clusters up to this size, every member pings, so that a slow oldest member causes no delay.
const ASK_EACH_OTHER_BELOW: usize = 32;

/// The state of the lease that some policies need. It is reset when the unreachable set changes.
#[derive(Debug, Default)]
pub(super) struct Lease {
    /// The number of the latest request, which identifies late responses to earlier ones.
    asked: u64,
    waiting: bool,
    answer: Option<LeaseAnswer>,
}

impl Lease {
    pub(super) fn forget(&mut self) {
        self.waiting = false;
        self.answer = None;
    }
}

pub(super) fn peer(member: &Member) -> Peer {
    Peer {
        id: member.id.clone(),
        record: member.record.clone(),
    }
}

impl Machine {
    /// Handles the result of the [`Event::LeaseWanted`] with this number. A late result of an
    /// earlier request is ignored.
    pub fn handle_lease(&mut self, now: Duration, number: u64, answer: LeaseAnswer) {
        self.observe(now);
        if self.lease.waiting && self.lease.asked == number {
            self.lease.waiting = false;
            self.lease.answer = Some(answer);
            self.ask_policy();
        }
    }

    /// Marks a member as unreachable, because its suspicion was not refuted in time.
    pub(super) fn end_suspicion(&mut self, slot: RowIndex) {
        let Some(member) = self
            .table
            .get(slot)
            .filter(|member| member.state() == State::Suspect)
        else {
            return;
        };
        let claim = Claim::Unreachable {
            accuser: self.id.name.clone(),
        };
        self.apply_claim(slot, member.incarnation, claim);
    }

    /// Consults the partition policy about the unreachable members, and applies its verdict.
    pub(super) fn ask_policy(&mut self) {
        if !matches!(self.life, Life::Up) || self.table.group(Group::Unreachable).is_empty() {
            return;
        }

        let view = self.view();
        let verdict = self.correct_by_seeds(self.policy.decide(&view), &|_| true);

        // These verdicts end the boots of other members, so they must not rest on old votes.
        let needs_ballot = matches!(verdict, Verdict::DownUnreachable | Verdict::AskLease);
        if needs_ballot && !self.is_carried(verdict, &view) {
            return self.continue_ballot();
        }
        self.ballot = None;

        // Only `Ask` and `WaitFor` set the timer. After the other verdicts, the policy runs again
        // when the members or the unreachable ones change, or the result of the lease request arrives.
        match verdict {
            // The policy needs more members to confirm the current view. `call_the_roll` pings
            // those that have not, and the policy runs again after they had time to respond.
            Verdict::Ask => {
                self.call_the_roll();
                self.timers.set(
                    Timer::Policy,
                    self.now + self.health.scale(self.config.probe_timeout),
                );
            }
            Verdict::WaitFor(wait) => self
                .timers
                .set(Timer::Policy, self.now + wait.clamp(WAIT_LEAST, WAIT_MOST)),
            Verdict::DownUnreachable => {
                for slot in self.table.group(Group::Unreachable).to_vec() {
                    let Some(incarnation) = self.table.get(slot).map(|member| member.incarnation)
                    else {
                        continue;
                    };
                    let claim = Claim::Down {
                        reason: DownReason::Policy,
                        decider: self.id.name.clone(),
                    };
                    self.apply_claim(slot, incarnation, claim);
                }
            }
            Verdict::DownMyself => self.go_down(DownReason::Policy, self.id.name.clone()),
            Verdict::AskLease => self.ask_for_the_lease(&view),
            Verdict::Undecided(reason) => {
                self.events.push_back(Event::PartitionUndecided { reason })
            }
        }
    }

    /// Returns the policy's verdict for `side` in a lasting partition from `rest`, without a lease.
    pub(super) fn verdict_for(&self, side: &[Peer], rest: &[Peer]) -> Verdict {
        let lost = |peer: &Peer| Unreachable {
            peer: peer.clone(),
            refused: false,
            for_duration: LONG_STABLE,
        };
        self.policy.decide(&View {
            reachable: side.to_vec(),
            silent: Vec::new(),
            newcomers: Vec::new(),
            unreachable: rest.iter().map(lost).collect(),
            witnessed: true,
            stable_for: LONG_STABLE,
            lease: None,
        })
    }

    pub(super) fn own_peer(&self) -> Peer {
        Peer {
            id: self.id.clone(),
            record: self.record.clone(),
        }
    }

    fn ask_for_the_lease(&mut self, view: &View) {
        if self.lease.waiting {
            return;
        }
        let reachable = view.reachable.iter().map(|peer| &peer.id);
        let owner = reachable
            .min_by_key(|id| (id.boot, *id))
            .unwrap_or(&self.id);
        self.lease.waiting = true;
        self.lease.asked += 1;
        self.events.push_back(Event::LeaseWanted {
            number: self.lease.asked,
            owner: owner.clone(),
        });
    }

    /// Returns the fingerprint of the members, their reachability and their roles.
    pub(super) fn roster(&self) -> u32 {
        let own = roster_digest(&self.id, self.incarnation, false, &self.record);
        (self.table.roster() ^ own) as u32
    }

    /// Counts a member for this side if it has the same roster. The fingerprints of the whole views
    /// may never be equal while members keep changing their metadata.
    pub(super) fn compare_rosters(&mut self, slot: RowIndex, roster: u32) {
        if roster == self.roster()
            && let Some(member) = self.table.get_mut(slot)
        {
            member.agreed_at = Some(self.now.into());
        }
    }

    /// Pings some of the members that have not confirmed the view since its last change.
    ///
    /// In a large cluster, only the oldest member of a side does this, which avoids a quadratic
    /// cost. The others act on the packets that they receive anyway, or on the oldest member's
    /// verdict.
    fn call_the_roll(&mut self) {
        let live = self.table.group(Group::Live);
        let eldest = live
            .iter()
            .filter_map(|slot| self.table.get(*slot))
            .all(|member| member.id.boot >= self.id.boot);
        if !eldest && live.len() > ASK_EACH_OTHER_BELOW {
            return;
        }
        let mut silent: Vec<RowIndex> = live
            .iter()
            .copied()
            .filter(|slot| {
                self.table.get(*slot).is_some_and(|member| {
                    member.agreed_at < Some(self.unreachable_changed_at.into())
                })
            })
            .collect();
        self.rng.shuffle(&mut silent);
        silent.truncate(ASKED_AT_ONCE);
        for slot in silent {
            self.ping(slot);
        }
    }

    /// Returns when the first of the unreachable members was lost.
    ///
    /// A member that was already unreachable when it became known was lost before this process knew
    /// any of the others, so it does not determine who is a newcomer.
    pub(super) fn first_lost_at(&self) -> Option<Moment> {
        let slots = self.table.group(Group::Unreachable).iter();
        let lost = slots.filter_map(|slot| self.table.get(*slot));
        let witnessed = lost.filter(|lost| lost.was_known_otherwise());
        witnessed.map(|lost| lost.since).min()
    }

    /// Builds the input of the partition policy, which sorts the members by whether they count for
    /// this side of the partition.
    fn view(&self) -> View {
        let members = |group| {
            self.table
                .group(group)
                .iter()
                .filter_map(|slot| self.table.get(*slot))
        };

        let first_lost_at = self.first_lost_at();
        let mut view = View {
            reachable: vec![self.own_peer()],
            silent: Vec::new(),
            newcomers: Vec::new(),
            unreachable: Vec::new(),
            witnessed: members(Group::Unreachable).all(Member::was_known_otherwise),
            stable_for: self.now.saturating_sub(self.unreachable_changed_at),
            lease: self.lease.answer,
        };

        // A member counts for this side only if it has shown the same view since the last change.
        for member in members(Group::Live) {
            // A member that joined after the first loss does not vote. A process could otherwise
            // count on both sides by restarting.
            let is_newcomer = first_lost_at.is_some_and(|lost_at| member.known_since > lost_at);
            let agrees = member.agreed_at >= Some(self.unreachable_changed_at.into());
            let kind = match (is_newcomer, agrees) {
                (true, _) => &mut view.newcomers,
                (false, true) => &mut view.reachable,
                (false, false) => &mut view.silent,
            };
            kind.push(peer(member));
        }

        view.unreachable = members(Group::Unreachable)
            .map(|member| Unreachable {
                peer: peer(member),
                refused: member.refused,
                for_duration: self.now.saturating_sub(member.since.into()),
            })
            .collect();
        view
    }
}
