//! Checks eviction in every order of steps, for unbounded time, by a breadth-first search.
//!
//! The owner of a range runs the real [`Machine`], and its lease has the real value. The database
//! and two other replicas are models. The owner starts as the coordinator. It can pause anywhere,
//! its requests and their replies can be late or lost, its clock drifts, and callers always reach
//! it. The database can fail over once.

use std::collections::{BTreeSet, HashSet, VecDeque};
use std::time::Duration;

use treewarden_base::lease::{LeaseError, Token};
use treewarden_persistence::storage::cluster_table::{evictable_part, lease_value};

use super::{Change, Machine, Next};

const TICK: Duration = Duration::from_millis(100);
/// The lengths of the session and of the coordinator's lease, and the promised time, in ticks.
const SESSION: u32 = 8;
const TERM: u32 = 6;
const PROMISED: u32 = 3;
/// The owner's clock always shows this time. A tick moves its memories into the past instead,
/// which keeps the number of states finite.
const NOW: Duration = Duration::from_millis(800);
const TOKEN: Token = Token(7);

/// The real rules, or one careless change to them.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Rules {
    Real,
    WithoutTheSetting,
    TrustsRefusedPort,
    EvictsWithoutConsent,
    CountsFromReply,
    CommitsRenew,
    IgnoresExtension,
    WithoutRowLock,
    NeedsConfirmationNow,
    RepeatsCallsAtOnce,
    IgnoresTimeline,
    KeepsCoordinator,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Flaw {
    StaleRead,
    OverlappingCalls,
    EvictsHealthyOwner,
    Starves,
    SlowFailover,
}

#[derive(Clone, Copy, PartialEq)]
enum World {
    /// Everything can fail.
    Hostile,
    /// Only the owner's port is wrong.
    Firewall,
    /// Each renewal takes longer than it confirms.
    SlowDatabase,
    /// The owner is dead, and time ends when the failover should have finished.
    Crash,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Renewal {
    Sent,
    Granted,
    Refused,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Read {
    started: Duration,
    /// Whether the next owner had acknowledged a write before this read started.
    is_stale: bool,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Owner {
    machine: Machine,
    renewal: Option<Renewal>,
    read: Option<Read>,
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct State {
    /// It is `None` once the owner has died or closed its ranges.
    owner: Option<Owner>,
    /// The ticks that the database has left of each lease.
    session: u32,
    term: u32,
    eviction: u32,
    has_failed_over: bool,
    /// Whether the standby lacks renewals. If the session then expires, reads can be stale with any
    /// rules, which the book states.
    lacks_renewals: bool,
    /// Whether a request has seen the silence without a lock.
    has_seen_silence: bool,
    /// Set when the range has moved: the ticks until its next owner makes outside calls.
    next_owner_waits: Option<u32>,
}

struct Search {
    rules: Rules,
    world: World,
    /// How far the owner's clock advances in a tick.
    owner_tick: Duration,
    evictable_part: Duration,
    seen: HashSet<State>,
    queue: VecDeque<State>,
    flaws: BTreeSet<Flaw>,
    has_replied: bool,
    has_moved: bool,
}

impl Search {
    /// Explores the states that `world` can reach, from an owner that has just acquired its
    /// session. The owner's clock advances by `owner_tick_ms` in each tick, so 100 means no drift.
    fn run(rules: Rules, world: World, owner_tick_ms: u64) -> Self {
        let ttl = TICK * SESSION;
        let value = lease_value("a", ttl, rules != Rules::WithoutTheSetting);
        let mut machine = Machine::new(ttl);
        machine.wait_for_slow_renewals();
        if !matches!(
            rules,
            Rules::WithoutTheSetting | Rules::EvictsWithoutConsent
        ) {
            machine.allow_eviction();
        }
        // The first request is granted at `NOW`. With a slow database it has taken so long that it
        // confirms no read, like each later renewal.
        let latency = if world == World::SlowDatabase {
            PROMISED
        } else {
            0
        };
        machine.next(NOW - TICK * latency);
        machine.answered(NOW, Some(Ok(TOKEN)));

        let owner = Owner {
            machine,
            renewal: None,
            read: None,
        };
        let start = State {
            owner: (world != World::Crash).then_some(owner),
            session: SESSION,
            term: TERM,
            ..State::default()
        };
        let mut search = Self {
            rules,
            world,
            owner_tick: Duration::from_millis(owner_tick_ms),
            evictable_part: evictable_part(&value).unwrap(),
            seen: HashSet::new(),
            queue: VecDeque::from([start]),
            flaws: BTreeSet::new(),
            has_replied: false,
            has_moved: false,
        };

        // One flaw decides the hostile world. The others are judged by whether a move or a reply is
        // reachable at all, so they are explored completely.
        while (world != World::Hostile || search.flaws.is_empty())
            && let Some(state) = search.queue.pop_front()
        {
            search.tick(&state);
            search.peers(&state);
            if let Some(owner) = &state.owner {
                search.renewals(&state, owner);
                search.reads(&state, owner);
            }
            if world == World::Hostile {
                search.faults(&state);
            }
        }
        search
    }

    fn step(&mut self, state: &State, change: impl FnOnce(&mut State)) {
        let mut next = state.clone();
        change(&mut next);
        next.owner.take_if(|owner| owner.machine.lapses_at() <= NOW);
        if self.seen.insert(next.clone()) {
            self.queue.push_back(next);
        }
    }

    fn owner_step(&mut self, state: &State, change: impl FnOnce(&mut Owner)) {
        self.step(state, |next| change(next.owner.as_mut().unwrap()));
    }

    /// Lets one tick pass, unless the assumptions of the world forbid it.
    fn tick(&mut self, state: &State) {
        let is_due = |owner: &Owner| owner.machine.ask_at <= NOW;
        let is_time_stopped = match self.world {
            // This excludes the known limit that `State::lacks_renewals` describes.
            World::Hostile => state.lacks_renewals && state.session == 1,
            // A healthy owner completes each renewal as soon as it is due.
            World::Firewall => state.owner.as_ref().is_some_and(is_due),
            // The range must have moved within the promised time.
            World::Crash => state.session <= SESSION - PROMISED,
            World::SlowDatabase => false,
        };
        if is_time_stopped {
            return;
        }

        let owner_tick = self.owner_tick;
        self.step(state, |next| {
            let leases = [&mut next.session, &mut next.term, &mut next.eviction];
            for left in leases.into_iter().chain(&mut next.next_owner_waits) {
                *left = left.saturating_sub(1);
            }

            if let Some(Owner { machine, read, .. }) = &mut next.owner {
                let since = machine.has.as_mut().map(|(_, since)| since);
                let started = read.as_mut().map(|read| &mut read.started);
                for time in [Some(&mut machine.asked_at), since, started]
                    .into_iter()
                    .flatten()
                {
                    *time = time.saturating_sub(owner_tick);
                }
                // It does not matter for how long a request has been due.
                machine.ask_at = (machine.ask_at - owner_tick).max(NOW);
            }
        });
    }

    fn renewals(&mut self, state: &State, owner: &Owner) {
        let is_extended =
            !owner.machine.asked_extension.is_zero() && self.rules != Rules::IgnoresExtension;
        let is_early = NOW - owner.machine.asked_at < TICK * PROMISED;
        match owner.renewal {
            None => {
                // In the hostile world, any renewal may have an extension.
                for ticks in 0..=u32::from(self.world == World::Hostile) {
                    self.owner_step(state, |owner| {
                        if let Next::Ask(_) = owner.machine.next(NOW) {
                            owner.machine.extend(TICK * ticks);
                            owner.renewal = Some(Renewal::Sent);
                        }
                    });
                }
            }
            Some(Renewal::Sent) if state.session == 0 || state.has_failed_over => {
                self.owner_step(state, |owner| owner.renewal = Some(Renewal::Refused));
            }
            Some(Renewal::Sent) => self.step(state, |next| {
                next.session = next.session.max(SESSION + u32::from(is_extended));
                next.term = if next.term > 0 { TERM } else { 0 };
                next.owner.as_mut().unwrap().renewal = Some(Renewal::Granted);
            }),
            Some(Renewal::Granted) if self.world == World::SlowDatabase && is_early => {}
            Some(Renewal::Granted) => self.answer(state, Some(Ok(TOKEN))),
            Some(Renewal::Refused) => self.answer(state, Some(Err(LeaseError::Held))),
        }

        if self.rules == Rules::CommitsRenew && state.next_owner_waits.is_none() {
            self.owner_step(state, |owner| owner.machine.has = Some((TOKEN, NOW)));
        }
    }

    fn answer(&mut self, state: &State, answer: Option<Result<Token, LeaseError>>) {
        let counts_from_reply = self.rules == Rules::CountsFromReply;
        self.step(state, |next| {
            let owner = next.owner.as_mut().unwrap();
            if counts_from_reply {
                owner.machine.asked_at = NOW;
            }
            let change = owner.machine.answered(NOW, answer);

            // The next request overwrites these times, so states that differ only in them are equal.
            owner.machine.asked_at = Duration::ZERO;
            owner.machine.asked_extension = Duration::ZERO;
            owner.machine.ask_at = owner.machine.ask_at.max(NOW);
            owner.renewal = None;
            next.owner.take_if(|_| change == Change::Ended);
        });
    }

    fn reads(&mut self, state: &State, owner: &Owner) {
        let Some(read) = owner.read else {
            let is_stale = state.next_owner_waits.is_some();
            let read = Read {
                started: NOW,
                is_stale,
            };
            return self.owner_step(state, |owner| owner.read = Some(read));
        };

        let time = match self.rules {
            Rules::NeedsConfirmationNow => NOW,
            _ => read.started,
        };
        if owner
            .machine
            .confirmed_until()
            .is_none_or(|until| time < until)
        {
            self.has_replied = true;
            self.flaws.extend(read.is_stale.then_some(Flaw::StaleRead));
            self.owner_step(state, |owner| owner.read = None);
        }
    }

    /// Takes the steps of the other replicas: they evict the owner, and then move its range.
    ///
    /// A peer can ask for the eviction at any time, because a closed link proves nothing.
    fn peers(&mut self, state: &State) {
        let rules = self.rules;
        // The owner is silent if it has not renewed for so long that only the evictable part of its
        // lease is left.
        let is_silent = TICK * state.session <= self.evictable_part;
        if is_silent && rules == Rules::WithoutRowLock {
            self.step(state, |next| next.has_seen_silence = true);
        }

        // The real rules evict only a silent owner, and never after a failover. The other operands
        // of each `||` model careless variants that drop one of these rules.
        if state.session > 0
            && (is_silent || state.has_seen_silence || rules == Rules::TrustsRefusedPort)
            && (!state.has_failed_over || rules == Rules::IgnoresTimeline)
        {
            self.step(state, |next| {
                // The eviction lasts for the rest of the session, and also ends the coordinator's
                // lease.
                next.eviction = std::mem::take(&mut next.session);
                if rules != Rules::KeepsCoordinator {
                    next.term = 0;
                }
            });
        }

        // A deposed coordinator that still runs can move the range too, and it can move again.
        if state.session == 0 && (state.term == 0 || state.owner.is_some()) {
            self.has_moved = true;
            // The next owner delays outside calls until the session would have expired.
            let waits = rules != Rules::RepeatsCallsAtOnce;
            let ticks = if waits { state.eviction } else { 0 };
            self.step(state, |next| next.next_owner_waits = Some(ticks));
        }
        if state.next_owner_waits == Some(0) && state.owner.is_some() {
            self.flaws.insert(Flaw::OverlappingCalls);
        }
    }

    /// Takes the steps that only the hostile world has: a lost request or reply, and a failover of
    /// the database.
    fn faults(&mut self, state: &State) {
        if state
            .owner
            .as_ref()
            .is_some_and(|owner| owner.renewal.is_some())
        {
            // `None` is a timeout. The database may or may not have granted the renewal.
            self.answer(state, None);
        }

        if state.has_failed_over {
            return;
        }
        // In this failover, the standby has all changes.
        self.step(state, |next| next.has_failed_over = true);

        // A standby that lacks the eviction also lacks the move, and the next owner's writes.
        let session = state.session.max(state.eviction);
        for lost_ticks in [0, PROMISED]
            .into_iter()
            .filter(|lost_ticks| *lost_ticks < session)
        {
            self.step(state, |next| {
                next.has_failed_over = true;
                next.lacks_renewals = lost_ticks > 0;
                next.session = session - lost_ticks;
                next.eviction = 0;
                next.next_owner_waits = None;
            });
        }
    }
}

/// Returns the first flaw in each world.
fn flaws(rules: Rules, owner_tick_ms: u64) -> Vec<Flaw> {
    let search = |world| Search::run(rules, world, owner_tick_ms);
    let hostile = search(World::Hostile);
    println!("{rules:?}, {owner_tick_ms}: {} states", hostile.seen.len());

    let mut flaws = Vec::from_iter(hostile.flaws);
    flaws.extend(
        search(World::Firewall)
            .has_moved
            .then_some(Flaw::EvictsHealthyOwner),
    );
    flaws.extend((!search(World::SlowDatabase).has_replied).then_some(Flaw::Starves));
    flaws.extend((!search(World::Crash).has_moved).then_some(Flaw::SlowFailover));
    flaws
}

#[test]
fn eviction_has_no_flaw_while_clocks_drift_by_two_percent() {
    for owner_tick_ms in [98, 100, 102] {
        assert_eq!(flaws(Rules::Real, owner_tick_ms), []);
    }
    assert_eq!(flaws(Rules::Real, 95), [Flaw::StaleRead]);
}

#[test]
fn search_finds_each_careless_variant() {
    for (rules, expected) in [
        (Rules::WithoutTheSetting, &[Flaw::SlowFailover][..]),
        (
            Rules::TrustsRefusedPort,
            &[Flaw::StaleRead, Flaw::EvictsHealthyOwner],
        ),
        (Rules::EvictsWithoutConsent, &[Flaw::StaleRead]),
        (Rules::CountsFromReply, &[Flaw::StaleRead]),
        (Rules::CommitsRenew, &[Flaw::StaleRead]),
        (Rules::IgnoresExtension, &[Flaw::StaleRead]),
        (Rules::WithoutRowLock, &[Flaw::StaleRead]),
        (Rules::NeedsConfirmationNow, &[Flaw::Starves]),
        (Rules::RepeatsCallsAtOnce, &[Flaw::OverlappingCalls]),
        (Rules::IgnoresTimeline, &[Flaw::StaleRead]),
        (Rules::KeepsCoordinator, &[Flaw::SlowFailover]),
    ] {
        assert_eq!(flaws(rules, 100), expected, "{rules:?}");
    }
}
