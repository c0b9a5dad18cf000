//! [`Balancer`]: target selection and ejection, shared by all routers regardless of target type.
//!
//! A router only keeps the list of its targets; see [`Routes`]. All other logic is here, in `send`
//! and in `gather`.

use std::{
    cell::OnceCell,
    ops::Range,
    sync::{
        Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use tokio::time::Instant;
use treewarden_base::{random::fresh_seed, sync::MutexExt};

use super::{
    census::Census,
    ejection::{Ejection, Evidence},
    policy::{Candidates, Draw, PeakEwma, Routing, choose},
    target::{AskTerms, Measured, Outcome, Target},
    targets::Targets,
};
use crate::base::hash::mix;

/// The time that a request's deadline must leave a target, for a timeout to count against it.
const FAIR_TIME_MIN: Duration = Duration::from_millis(100);

/// A router, which provides its targets and its balancer.
pub trait Routes: Send + Sync {
    /// The type of the targets.
    type Target: Target;
    /// The error of an ask through this router.
    type AskError: Send;

    /// Returns the balancer that selects targets.
    fn balancer(&self) -> &Balancer;
    /// Returns all current targets, including ineligible ones.
    fn targets(&self) -> Targets<Self::Target>;
    /// Converts a target's ask error. `None` means that this target, or every target, was
    /// ineligible.
    fn ask_error(error: Option<<Self::Target as Target>::AskError>) -> Self::AskError;
    /// Called when a target has been ejected for repeated failures, so that the router can log it.
    fn ejected(&self, target: &Self::Target);
}

/// The targets that a router uses. It moves to the next tier only if no target is in the one before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tier {
    /// The targets that are available and not ejected.
    Eligible,
    /// Also those that are ejected for their failures.
    Failing,
    /// Also those that wait for a restart after a failure. It is only for a single message that no
    /// other target can take.
    Restarting,
}

impl Tier {
    /// Returns the first tier that has a target, or else [`Failing`](Self::Failing).
    pub(super) fn of<T: Target>(targets: &Targets<T>) -> Self {
        Self::first(|tier| targets.iter().any(|target| tier.admits(target)))
    }

    /// Like [`of`](Self::of), but without the target that is asking, which cannot answer itself.
    pub(super) fn for_ask<T: Target>(targets: &Targets<T>) -> Self {
        let others = || targets.iter().filter(|target| !target.is_current());
        Self::first(|tier| others().any(|target| tier.admits(target)))
    }

    fn first(has_target: impl Fn(&Self) -> bool) -> Self {
        if has_target(&Self::Eligible) {
            Self::Eligible
        } else {
            Self::Failing
        }
    }

    #[inline]
    pub(super) fn admits<T: Target>(self, target: &T) -> bool {
        let takes_messages =
            target.is_available() || (self == Self::Restarting && target.has_open_mailbox());
        takes_messages
            && match self {
                Self::Eligible => !target.measured().is_ejected(),
                Self::Failing | Self::Restarting => !target.measured().is_ejected_by_hand(),
            }
    }
}

/// Selects among the targets of one router, and ejects those that fail.
#[derive(Debug)]
pub struct Balancer {
    routing: Routing,
    ejection: Option<Ejection>,
    pub(super) stays_near: bool,
    /// Counts choices; random numbers are hashes of it and the seed.
    turn: AtomicU64,
    seed: u64,
    /// Held while a target is ejected, readmitted, inserted or removed. It is locked before a
    /// target's health.
    ejecting: Mutex<Census>,
}

impl Balancer {
    /// Creates a balancer. Without a `seed`, each balancer makes different random choices.
    #[must_use]
    pub fn new(routing: Routing, ejection: Option<Ejection>, seed: Option<u64>) -> Self {
        Self {
            routing,
            ejection,
            stays_near: false,
            turn: AtomicU64::new(0),
            seed: seed.unwrap_or_else(fresh_seed),
            ejecting: Mutex::default(),
        }
    }

    /// Gives messages without a key to targets that are [near](Target::is_near) while one of them
    /// can take them.
    #[must_use]
    pub fn stay_near(mut self, stays_near: bool) -> Self {
        self.stays_near = stays_near;
        self
    }

    /// Returns the routing policy.
    pub fn routing(&self) -> Routing {
        self.routing
    }

    /// Returns a target's expected reply time, if latencies are measured and it has an estimate.
    pub fn latency(&self, measured: &Measured) -> Option<Duration> {
        let nanos = measured.latency(Instant::now(), self.decay()?)?;
        Some(Duration::from_nanos(nanos as u64))
    }

    /// Ejects a target for `length` or, with `None`, until it is [readmitted](Self::readmit).
    pub fn eject(&self, measured: &Measured, length: Option<Duration>) {
        let mut census = self.ejecting.locked();
        measured.health(|health| health.eject_by_hand(Instant::now(), length));
        census.record(measured);
    }

    /// Ends the ejection of a target, and forgets its failures.
    pub fn readmit(&self, measured: &Measured) {
        let mut census = self.ejecting.locked();
        measured.health(|health| health.readmit());
        census.record(measured);
    }

    /// Inserts a target into the router's list, at an `index` up to the length of that list.
    pub fn insert<T: Target + Clone>(&self, targets: &mut Targets<T>, index: usize, target: T) {
        self.ejecting.locked().insert(targets, index, target);
    }

    /// Removes the target at `index`, which must exist, from the router's list.
    pub fn remove<T: Target + Clone>(&self, targets: &mut Targets<T>, index: usize) -> T {
        self.ejecting.locked().remove(targets, index)
    }

    /// Returns whether the target is available and not ejected.
    pub fn is_eligible<T: Target>(&self, target: &T) -> bool {
        Tier::Eligible.admits(target)
    }

    /// Returns the deadline of an ask, if that is too near to say anything about its target.
    pub(super) fn impatient_deadline(&self, terms: &AskTerms) -> Option<Instant> {
        self.ejection?;
        let of_request = match &terms.context {
            Some(context) => context.deadline(),
            None => treewarden_base::deadline::current().map(Instant::from_std),
        };
        let deadline = terms.deadline.into_iter().chain(of_request).min()?;
        let time_left = deadline.saturating_duration_since(Instant::now());
        let is_short = Some(deadline) == of_request && time_left < FAIR_TIME_MIN;
        (is_short || time_left.is_zero()).then_some(deadline)
    }

    /// Returns the decay time of latency estimates, if latencies are measured.
    pub(super) fn decay(&self) -> Option<Duration> {
        match self.routing {
            Routing::PowerOfTwo(PeakEwma { decay }) => Some(decay),
            Routing::RoundRobin | Routing::LeastLoaded | Routing::Rendezvous => None,
        }
    }

    /// Selects the target of an ask, which is never the one that is asking.
    pub(super) fn choose_for_ask<T: Target>(
        &self,
        key: Option<u64>,
        targets: &Targets<T>,
    ) -> Option<usize> {
        let is_asking = |_, target: &T| target.is_current();
        self.choose(key, targets, Tier::for_ask, Tier::Restarting, is_asking)
    }

    /// Selects the next target, skipping those for which `is_excepted` returns `true`. If none is
    /// eligible, it selects from the tier that `fallback` returns, and then from `last_resort`
    /// if that is wider.
    pub(super) fn choose<T: Target>(
        &self,
        key: Option<u64>,
        targets: &Targets<T>,
        fallback: impl FnOnce(&Targets<T>) -> Tier,
        last_resort: Tier,
        is_excepted: impl Fn(usize, &T) -> bool,
    ) -> Option<usize> {
        // Relaxed: only the addition has to be atomic.
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        let draw = Draw {
            turn: turn as usize,
            random: mix(self.seed ^ mix(turn)),
            key,
        };

        let mut candidates = TargetCandidates {
            targets,
            is_excepted,
            tier: Tier::Eligible,
            near_alone: self.stays_near && key.is_none(),
            decay: self.decay(),
            now: OnceCell::new(),
        };

        // A router that stays near uses the other targets only if no near one is eligible.
        if candidates.near_alone {
            if let Some(near) = choose(self.routing, draw, &candidates) {
                return Some(near);
            }
            candidates.near_alone = false;
        }

        // Each tier uses the same draw, so that a round robin advances once for each message.
        choose(self.routing, draw, &candidates)
            .or_else(|| {
                candidates.tier = fallback(targets);
                choose(self.routing, draw, &candidates)
            })
            .or_else(|| {
                candidates.tier = Some(last_resort).filter(|tier| *tier > candidates.tier)?;
                choose(self.routing, draw, &candidates)
            })
    }
}

/// Updates a target's health with the outcome of an ask.
pub fn note<R: Routes>(router: &R, target: &R::Target, outcome: Outcome) {
    let measured = target.measured();
    match outcome {
        Outcome::Answered if measured.has_history() => {
            measured.health(|health| health.answered(Instant::now()));
        }
        Outcome::Failed => note_failure(router, target, Evidence::Observed),
        Outcome::Answered | Outcome::NotToBlame | Outcome::Dropped => {}
    }
}

/// Updates a target's health with the caller's judgment of an answer or of a tell.
pub fn report<R: Routes>(router: &R, target: &R::Target, went_well: bool) {
    let measured = target.measured();
    if !went_well {
        note_failure(router, target, Evidence::Reported);
    } else if measured.has_history() {
        measured.health(|health| health.succeeded(Instant::now()));
    }
}

fn note_failure<R: Routes>(router: &R, target: &R::Target, evidence: Evidence) {
    let Balancer {
        ejection: Some(ejection),
        ejecting,
        ..
    } = router.balancer()
    else {
        return;
    };
    let measured = target.measured();
    let targets = router.targets();
    let mut census = ejecting.locked();
    census.follow(&targets);

    let now = Instant::now();
    let has_room = || ejection.has_room(census.ejected(now), targets.len());
    let is_ejected = measured.health(|health| match evidence {
        Evidence::Observed => health.failed(now, ejection, has_room),
        Evidence::Reported => health.reported(now, ejection, has_room),
    });
    if is_ejected {
        census.record(measured);
        drop(census);
        router.ejected(target);
    }
}

/// Returns the load of a target. An ask in flight is usually also queued or being handled, so this
/// takes the maximum.
pub(super) fn load(in_flight: usize, queued: usize, is_handling: bool) -> usize {
    in_flight.max(queued + usize::from(is_handling))
}

#[inline(never)]
fn load_of<T: Target>(target: &T) -> usize {
    let queued = target.queued().unwrap_or(0);
    load(target.measured().in_flight(), queued, target.is_handling())
}

/// The targets as the policy sees them.
struct TargetCandidates<'a, T, E> {
    targets: &'a Targets<T>,
    is_excepted: E,
    tier: Tier,
    near_alone: bool,
    decay: Option<Duration>,
    /// Read lazily, at most once.
    now: OnceCell<Instant>,
}

impl<T: Target, E: Fn(usize, &T) -> bool> Candidates for TargetCandidates<'_, T, E> {
    fn count(&self) -> usize {
        self.targets.len()
    }

    fn is_eligible(&self, index: usize) -> bool {
        let target = &self.targets[index];
        (!self.near_alone || target.is_near())
            && self.tier.admits(target)
            && !(self.is_excepted)(index, target)
    }

    fn tie_breaker(&self, index: usize) -> u64 {
        self.targets[index].tie_breaker()
    }

    fn outstanding(&self, index: usize) -> usize {
        load_of(&self.targets[index])
    }

    fn mixed_identities_from(&self, index: usize) -> &[u64] {
        self.targets.mixed_identities_from(index)
    }

    fn first_below(&self, range: Range<usize>, outstanding: usize) -> Option<usize> {
        // The load is at least the number of asks, which is much cheaper to read than a mailbox.
        self.targets.position(range, |target| {
            target.measured().in_flight() < outstanding && load_of(target) < outstanding
        })
    }

    fn latency(&self, index: usize) -> Option<f64> {
        let now = *self.now.get_or_init(Instant::now);
        self.targets[index].measured().latency(now, self.decay?)
    }
}
