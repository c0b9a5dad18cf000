//! Keeps ranges away from a node that has lost its session, until it has been stable. Sans-I/O.
//!
//! Each loss delays calls for a failover, so a node that is slow or keeps crashing must not get its
//! ranges back at once. Only the loss of a session that this term has seen counts. An outage of the
//! authority ends the term too, so it puts no node on probation.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::allocator::{Availability, Member};
use crate::table::Owner;

const LENGTH_MAX: Duration = Duration::from_secs(60);
/// A loss after this much time without one gets the shortest probation again.
const FORGET_AFTER: Duration = Duration::from_secs(300);

#[derive(Debug)]
pub(super) struct Probation {
    /// The length after a first loss. It doubles with each further one.
    shortest: Duration,
    /// Whether a node that has not restarted is excused for its first loss. A failover of a
    /// database ends all sessions, and the coordinator may be the last to notice.
    excuses_first: bool,
    sessions: BTreeMap<Owner, Seen>,
    /// The latest loss of each machine.
    losses: BTreeMap<String, Loss>,
}

#[derive(Debug)]
struct Seen {
    /// What identifies the node across its restarts.
    machine: String,
    /// The time since which the session has responded in every round.
    stable_since: Duration,
}

#[derive(Debug)]
struct Loss {
    owner: Owner,
    at: Duration,
    /// The number of earlier losses.
    relapses: u32,
}

impl Probation {
    pub(super) fn new(shortest: Duration, excuses_first: bool) -> Self {
        Self {
            shortest,
            excuses_first,
            sessions: BTreeMap::new(),
            losses: BTreeMap::new(),
        }
    }

    /// Records that a session has responded in this round, or has been silent.
    pub(super) fn observe(
        &mut self,
        now: Duration,
        owner: &Owner,
        is_silent: bool,
        machine: impl FnOnce() -> String,
    ) {
        match self.sessions.get_mut(owner) {
            Some(seen) if is_silent => seen.stable_since = now,
            Some(_) => {}
            None => {
                let seen = Seen {
                    machine: machine(),
                    stable_since: now,
                };
                self.sessions.insert(owner.clone(), seen);
            }
        }
    }

    /// Records that a session has ended while it had ranges.
    pub(super) fn lost(&mut self, now: Duration, owner: &Owner) {
        let Some(seen) = self.sessions.remove(owner) else {
            return;
        };
        let previous = self.losses.get(&seen.machine);
        let loss = Loss {
            owner: owner.clone(),
            at: now,
            relapses: previous.map_or(0, |loss| loss.relapses + 1),
        };
        self.losses.insert(seen.machine, loss);
    }

    /// Forgets old losses, and the sessions for which `is_needed` is false.
    pub(super) fn forget(&mut self, now: Duration, is_needed: impl Fn(&Owner) -> bool) {
        self.sessions.retain(|owner, _| is_needed(owner));
        self.losses.retain(|_, loss| now - loss.at < FORGET_AFTER);
    }

    /// Cordons the members on probation, unless no other member takes ranges.
    pub(super) fn apply(&self, now: Duration, members: &mut [Member]) {
        let is_stable = |member: &Member| !self.covers(now, &member.owner);
        let mut taking = members.iter().filter(|member| member.takes_ranges());
        if !taking.any(is_stable) {
            return;
        }
        for member in members {
            if member.takes_ranges() && !is_stable(member) {
                member.availability = Availability::Cordoned;
            }
        }
    }

    fn covers(&self, now: Duration, owner: &Owner) -> bool {
        let Some(seen) = self.sessions.get(owner) else {
            return false;
        };
        let Some(loss) = self.losses.get(&seen.machine) else {
            return false;
        };
        let is_excused = self.excuses_first && loss.relapses == 0 && loss.owner.node == owner.node;
        // Several replicas can share a machine. One that started earlier is not the successor.
        let is_successor = owner.session > loss.owner.session;
        let length = self.shortest.saturating_mul(1 << loss.relapses.min(16));
        is_successor && !is_excused && now - seen.stable_since < length.min(LENGTH_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::tests::owner;

    fn secs(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    /// Observes the sessions, and returns whether the first one takes ranges.
    fn takes(probation: &mut Probation, now: u64, sessions: &[(&str, u64)]) -> bool {
        let mut members = Vec::new();
        for &(name, session) in sessions {
            let owner = owner(name, session);
            probation.observe(secs(now), &owner, false, || name.to_owned());
            members.push(Member::active(owner));
        }
        probation.apply(secs(now), &mut members);
        members[0].takes_ranges()
    }

    #[test]
    fn probation_doubles_with_each_loss_until_they_are_forgotten() {
        let mut probation = Probation::new(secs(4), false);
        let mut now = 0;
        assert!(takes(&mut probation, now, &[("a", 1), ("b", 1)]));
        for (session, length) in (2..).zip([4, 8, 16, 32, 60, 60]) {
            probation.lost(secs(now), &owner("a", session - 1));
            let sessions = [("a", session), ("b", 1)];
            let waited = (now..).position(|now| takes(&mut probation, now, &sessions));
            assert_eq!(waited, Some(length));
            now += length as u64;
        }
        probation.forget(secs(now) + FORGET_AFTER, |_| true);
        assert!(probation.losses.is_empty());
    }

    #[test]
    fn silence_restarts_the_probation_which_needs_a_stable_node() {
        let mut probation = Probation::new(secs(4), false);
        takes(&mut probation, 0, &[("a", 1)]);
        probation.lost(secs(0), &owner("a", 1));
        assert!(takes(&mut probation, 0, &[("a", 2)]));
        probation.observe(secs(3), &owner("a", 2), true, String::new);
        assert!(!takes(&mut probation, 6, &[("a", 2), ("b", 1)]));
        assert!(takes(&mut probation, 7, &[("a", 2), ("b", 1)]));
    }

    #[test]
    fn loss_before_this_term_does_not_count() {
        let mut probation = Probation::new(secs(4), false);
        probation.lost(secs(0), &owner("a", 1));
        assert!(takes(&mut probation, 0, &[("a", 2), ("b", 1)]));
    }
}
