//! The leader's timers for lease expiry (sans-I/O).
//!
//! Only the leader times leases, and only within its own term. A new leader gives each lease its
//! full TTL again, so renewals need no log entry. An expiry does need one.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::time::Duration;

use treewarden_base::env::HashMap;
use treewarden_base::lease::Token;

use super::Timing;
use crate::state::State;

/// The time after which an expiry that has not been applied is proposed again.
const EXPIRY_RETRY: Duration = Duration::from_secs(1);

/// A Raft term and the ID of its leader.
pub(super) type LeaderTerm = (u64, u64);

#[derive(Debug, Default)]
pub(super) struct LeaseTimers {
    leader_term: LeaderTerm,
    /// Whether that term may still be the current one.
    is_current: bool,
    leases: HashMap<String, Timer>,
    /// When to check each lease. The lease may have been renewed in the meantime.
    checks: BinaryHeap<Reverse<(Duration, String)>>,
}

#[derive(Debug)]
struct Timer {
    until: Duration,
    /// The time of the next check. Other entries for this lease in `checks` are obsolete.
    check: Duration,
    /// Whether the expiry has been proposed. A renewal then needs a log entry.
    is_ending: bool,
}

/// The result of a renewal.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Renewal {
    Renewed(Token),
    /// Another owner holds the lease.
    Held {
        owner: String,
        token: Token,
    },
    /// The request needs a log entry, because the lease is free, is expiring or gets a longer TTL.
    Propose,
}

/// A lease whose TTL has passed.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Overdue {
    pub(super) name: String,
    pub(super) touched: u64,
}

impl LeaseTimers {
    pub(super) fn leader_term(&self) -> LeaderTerm {
        self.leader_term
    }

    /// Starts the timers of all leases with their full TTL, if `leader_term` is newer than the last
    /// one.
    pub(super) fn begin(
        &mut self,
        leader_term: LeaderTerm,
        now: Duration,
        state: &State,
        timing: &Timing,
    ) {
        if leader_term <= self.leader_term {
            return;
        }
        self.leader_term = leader_term;
        self.is_current = true;
        self.leases.clear();
        self.checks.clear();
        for (name, lease) in state.leases() {
            self.start_timer(name, now + timing.store_ttl(lease.ttl));
        }
    }

    /// Discards the timers if `leader_term`, which belongs to a leader or a candidate, is newer
    /// than theirs.
    pub(super) fn observe_term(&mut self, leader_term: LeaderTerm) {
        if leader_term > self.leader_term && self.is_current {
            self.is_current = false;
            self.leases = HashMap::default();
            self.checks = BinaryHeap::new();
        }
    }

    /// Restarts the timer of a lease that a command has granted or extended.
    pub(super) fn granted(&mut self, name: &str, ttl: Duration, now: Duration, timing: &Timing) {
        if self.is_current {
            self.start_timer(name, now + timing.store_ttl(ttl));
        }
    }

    /// Removes the timer of a lease that a command has ended.
    pub(super) fn ended(&mut self, name: &str) {
        self.leases.remove(name);
    }

    fn start_timer(&mut self, name: &str, until: Duration) {
        if let Some(timer) = self.leases.get_mut(name) {
            timer.until = until;
            timer.is_ending = false;
            if timer.check <= until {
                return;
            }
            timer.check = until;
        } else {
            let timer = Timer {
                until,
                check: until,
                is_ending: false,
            };
            self.leases.insert(name.to_owned(), timer);
        }
        self.checks.push(Reverse((until, name.to_owned())));
    }

    /// Handles a request for a held lease that arrived at `received`. The caller must have
    /// confirmed the leadership since then.
    pub(super) fn renew(
        &mut self,
        state: &State,
        (name, owner, ttl): (&str, &str, Duration),
        received: Duration,
        timing: &Timing,
    ) -> Renewal {
        let (Some(lease), Some(timer)) = (state.lease(name), self.leases.get_mut(name)) else {
            return Renewal::Propose;
        };
        if lease.owner != owner {
            return Renewal::Held {
                owner: lease.owner.clone(),
                token: lease.token,
            };
        }
        if timer.is_ending || lease.ttl < ttl {
            return Renewal::Propose;
        }
        timer.until = timer.until.max(received + timing.store_ttl(ttl));
        Renewal::Renewed(lease.token)
    }

    /// Returns the leases whose TTL has passed, and marks them as expiring.
    pub(super) fn overdue(&mut self, now: Duration, state: &State) -> Vec<Overdue> {
        let mut overdue = Vec::new();
        while self
            .checks
            .peek()
            .is_some_and(|Reverse((at, _))| *at <= now)
        {
            let Some(Reverse((at, name))) = self.checks.pop() else {
                break;
            };

            // A check is obsolete if its lease has ended, or if another check has replaced it.
            let (Some(timer), Some(lease)) = (self.leases.get_mut(&name), state.lease(&name))
            else {
                continue;
            };
            if timer.check != at {
                continue;
            }

            // A renewal extends the timer without moving its check.
            if timer.until > now {
                timer.check = timer.until;
                self.checks.push(Reverse((timer.until, name)));
                continue;
            }

            // The proposal may fail, so the lease is checked again until its expiry is applied.
            // From now on, a renewal needs a log entry, which orders it with the expiry.
            timer.is_ending = true;
            timer.check = now + EXPIRY_RETRY;
            self.checks.push(Reverse((timer.check, name.clone())));
            overdue.push(Overdue {
                name,
                touched: lease.touched,
            });
        }
        overdue
    }

    /// Returns the time of the next check.
    pub(super) fn next(&self) -> Option<Duration> {
        self.checks.peek().map(|Reverse((at, _))| *at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::Command;

    const TTL: Duration = Duration::from_secs(10);

    fn seconds(seconds: f64) -> Duration {
        Duration::from_secs_f64(seconds)
    }

    fn granted(name: &str) -> State {
        let mut state = State::default();
        let grant = Command::Grant {
            name: name.into(),
            owner: "a".into(),
            ttl: TTL,
        };
        state.apply(1, &grant);
        state
    }

    fn ends(timers: &mut LeaseTimers, state: &State, at: f64) -> bool {
        !timers.overdue(seconds(at), state).is_empty()
    }

    #[test]
    fn a_new_leader_gives_every_lease_its_full_time() {
        let state = granted("x");
        let timing = Timing::default();
        let mut timers = LeaseTimers::default();
        timers.begin((1, 1), seconds(0.0), &state, &timing);
        assert!(!ends(&mut timers, &state, 10.9));
        timers.observe_term((2, 1));
        timers.begin((2, 1), seconds(20.0), &state, &timing);
        // A late notification of an earlier term has no effect.
        timers.begin((1, 1), seconds(0.0), &state, &timing);
        assert!(!ends(&mut timers, &state, 30.9));
        assert!(ends(&mut timers, &state, 31.0));
    }

    #[test]
    fn lease_lasts_from_its_last_renewal_until_it_starts_expiring() {
        let state = granted("x");
        let timing = Timing::default();
        let token = state.lease("x").unwrap().token;
        let mut timers = LeaseTimers::default();
        timers.begin((1, 1), seconds(0.0), &state, &timing);
        let renew = |timers: &mut LeaseTimers, owner, ttl, at| {
            timers.renew(&state, ("x", owner, ttl), seconds(at), &timing)
        };
        assert_eq!(renew(&mut timers, "a", TTL, 5.0), Renewal::Renewed(token));
        // A request that was received earlier, but is handled later.
        assert_eq!(renew(&mut timers, "a", TTL, 4.0), Renewal::Renewed(token));
        let owner = "a".into();
        assert_eq!(
            renew(&mut timers, "b", TTL, 5.0),
            Renewal::Held { owner, token }
        );
        assert_eq!(renew(&mut timers, "a", TTL * 2, 5.0), Renewal::Propose);
        assert!(!ends(&mut timers, &state, 15.9));
        assert!(ends(&mut timers, &state, 16.0));
        assert_eq!(renew(&mut timers, "a", TTL, 16.0), Renewal::Propose);
        // The expiry is proposed again only if the first proposal was lost.
        assert!(!ends(&mut timers, &state, 16.5));
        assert!(ends(&mut timers, &state, 17.0));
    }

    #[test]
    fn renewals_and_grants_leave_no_stale_timers() {
        let state = granted("x");
        let timing = Timing::default();
        let mut timers = LeaseTimers::default();
        timers.begin((1, 1), seconds(0.0), &state, &timing);
        for at in 0..1000 {
            timers.granted("x", TTL, seconds(f64::from(at)), &timing);
            timers.overdue(seconds(f64::from(at)), &state);
        }
        assert_eq!(timers.checks.len(), 1);
        timers.observe_term((1, 2));
        timers.granted("x", TTL, seconds(0.0), &timing);
        assert_eq!((timers.next(), timers.leases.len()), (None, 0));
    }
}
