//! [`Balancer`]: who of several targets is next, and who is left out. What all routers have in common, whatever they send to.
//!
//! A router is what keeps the list of its targets; see [`Routes`]. Everything else is here, in `send` and in `gather`.

use std::{
    cell::OnceCell,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use tokio::time::Instant;
use treewarden_base::{random::fresh_seed, sync::MutexExt};

use super::{
    ejection::Ejection,
    policy::{Candidates, Draw, PeakEwma, Routing, choose, mix},
    target::{Measured, Outcome, Target},
};

/// The targets of a router as they are now.
pub type Targets<T> = Arc<[T]>;

/// A router: it knows its targets, and how each does.
pub trait Routes: Send + Sync {
    /// What it sends to.
    type Target: Target;
    /// Why an ask through it has no answer.
    type AskError: Send;

    /// Who chooses.
    fn balancer(&self) -> &Balancer;
    /// Who there is now, eligible or not.
    fn targets(&self) -> Targets<Self::Target>;
    /// The target was asked, and this came of it; `None`: it could not be given anything, or nobody could.
    fn ask_error(error: Option<<Self::Target as Target>::AskError>) -> Self::AskError;
    /// The target was ejected just now, because it failed too often: for the log.
    fn ejected(&self, target: &Self::Target);
}

/// Chooses among the targets of one router, and leaves out those that fail.
#[derive(Debug)]
pub struct Balancer {
    routing: Routing,
    ejection: Option<Ejection>,
    pub(super) stays_near: bool,
    /// Counts choices; random numbers are hashes of it and the seed.
    turn: AtomicU64,
    seed: u64,
    /// Held while it is decided whether one more may be ejected.
    ejecting: Mutex<()>,
}

impl Balancer {
    /// Without a seed choices differ from balancer to balancer.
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

    /// Gives messages without a key to targets that are [near](Target::is_near) while one of them can take them.
    #[must_use]
    pub fn stay_near(mut self, stays_near: bool) -> Self {
        self.stays_near = stays_near;
        self
    }

    /// How it chooses.
    pub fn routing(&self) -> Routing {
        self.routing
    }

    /// How long an answer is expected to take, if latencies are measured and one is known.
    pub fn latency(&self, measured: &Measured) -> Option<Duration> {
        let nanos = measured.latency(Instant::now(), self.decay()?)?;
        Some(Duration::from_nanos(nanos as u64))
    }

    /// Leaves a target out for so long or, with `None`, until it is [readmitted](Self::readmit).
    pub fn eject(&self, measured: &Measured, length: Option<Duration>) {
        measured.health(|health| health.eject_by_hand(Instant::now(), length));
    }

    /// Ends the ejection of a target, and forgets its failures.
    pub fn readmit(&self, measured: &Measured) {
        measured.health(|health| health.readmit());
    }

    /// Whether it may be given anything.
    pub fn is_eligible<T: Target>(&self, target: &T) -> bool {
        target.is_available() && !target.measured().is_ejected()
    }

    /// How latencies fade, if they are measured.
    pub(super) fn decay(&self) -> Option<Duration> {
        match self.routing {
            Routing::PowerOfTwo(PeakEwma { decay }) => Some(decay),
            Routing::RoundRobin | Routing::LeastLoaded | Routing::Rendezvous => None,
        }
    }

    /// Who is next, those excepted of whom `is_excepted` says so.
    pub(super) fn choose<T: Target>(
        &self,
        key: Option<u64>,
        targets: &[T],
        is_excepted: impl Fn(usize) -> bool,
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
            near_alone: self.stays_near && key.is_none(),
            decay: self.decay(),
            now: OnceCell::new(),
        };
        if candidates.near_alone {
            if let Some(near) = choose(self.routing, draw, &candidates) {
                return Some(near);
            }
            candidates.near_alone = false;
        }
        choose(self.routing, draw, &candidates)
    }
}

/// What the end of an ask says of the health of its target.
pub fn note<R: Routes>(router: &R, target: &R::Target, outcome: Outcome) {
    let measured = target.measured();
    match outcome {
        Outcome::Answered if measured.has_history() => {
            measured.health(|health| health.succeeded(Instant::now()));
        }
        Outcome::Failed => note_failure(router, target),
        Outcome::Answered | Outcome::NotToBlame | Outcome::Dropped => {}
    }
}

fn note_failure<R: Routes>(router: &R, target: &R::Target) {
    let Balancer {
        ejection: Some(ejection),
        ejecting,
        ..
    } = router.balancer()
    else {
        return;
    };
    let measured = target.measured();
    let _turn = ejecting.locked();
    let is_ejected = measured.health(|health| {
        // Looks at all others, so only if this one is to be ejected. Nobody else holds two healths: there is one turn.
        let has_room = || {
            let targets = router.targets();
            let others = targets.iter().map(Target::measured);
            let others = others.filter(|other| !std::ptr::eq(*other, measured));
            let others_out = others.filter(|other| other.is_ejected()).count();
            ejection.has_room(others_out, targets.len())
        };
        health.failed(Instant::now(), ejection, has_room)
    });
    if is_ejected {
        router.ejected(target);
    }
}

/// The targets as the policy sees them.
struct TargetCandidates<'a, T, E> {
    targets: &'a [T],
    is_excepted: E,
    near_alone: bool,
    decay: Option<Duration>,
    /// Read once, and only if somebody asks.
    now: OnceCell<Instant>,
}

impl<T: Target, E: Fn(usize) -> bool> Candidates for TargetCandidates<'_, T, E> {
    fn count(&self) -> usize {
        self.targets.len()
    }

    fn is_eligible(&self, index: usize) -> bool {
        let target = &self.targets[index];
        (!self.near_alone || target.is_near())
            && target.is_available()
            && !target.measured().is_ejected()
            && !(self.is_excepted)(index)
    }

    fn identity(&self, index: usize) -> u64 {
        self.targets[index].identity()
    }

    /// What it has to do, as far as can be seen. Asks that are queued are in both numbers.
    fn outstanding(&self, index: usize) -> usize {
        let target = &self.targets[index];
        let in_flight = target.measured().in_flight();
        in_flight.max(target.queued().unwrap_or(0))
    }

    fn latency(&self, index: usize) -> Option<f64> {
        let now = *self.now.get_or_init(Instant::now);
        self.targets[index].measured().latency(now, self.decay?)
    }
}
