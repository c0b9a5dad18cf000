//! Reports actors that wait for each other's replies. It uses edge chasing, like the algorithm of
//! Chandy, Misra and Haas.
//!
//! An ask must stay cheap, so it is registered only once its actor seems to be stuck. The detection
//! has no task or timer, because the sweep of [idle actors](crate::actor::idle) already finds the actors
//! that take no messages.
//!
//! 1. An actor that asks puts its target on the idle list, which the target would join anyway.
//! 2. If the target takes no message between two sweeps, the sweep *probes* it: the target is
//!    polled once while [`scope::is_probed`] is set.
//! 3. Each ask that is pending in that poll registers itself, and probes its own target.
//! 4. The registration that closes a cycle logs it. Snapshots show the cycle until one ask ends.
//!
//! No ask is failed, because a timeout or another branch of a `select!` may still end the wait.

use std::{
    collections::{HashMap, HashSet},
    fmt,
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

use crate::{message::scope, monitoring::snapshot::TreeSnapshot, system::System};

/// An ask passes on at most one probe in this time. Otherwise a probe would circle forever.
const PROBE_PAUSE: Duration = Duration::from_secs(1);

/// The names of an ask's types. They describe its message without any cost to the ask.
#[derive(Clone, Copy)]
pub(crate) struct Question {
    /// The type of the message.
    pub(crate) message: &'static str,
    /// The type of the function that has built the message, which is often an enum variant.
    pub(crate) constructor: &'static str,
}

impl fmt::Display for Question {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.constructor.split_once("::{{closure}}") {
            Some((function, _)) => write!(f, "{} in {function}", self.message),
            None => f.write_str(self.constructor.trim_end_matches("::{{constructor}}")),
        }
    }
}

/// An ask for which an actor waits.
pub(crate) struct PendingAsk {
    /// The address of the target's cell.
    pub(crate) target: usize,
    pub(crate) target_path: Arc<str>,
    pub(crate) question: Question,
}

/// The registered asks of one system, by the address of the asker's cell.
#[derive(Default)]
pub(crate) struct PendingAsks(Mutex<HashMap<usize, Vec<Arc<PendingAsk>>>>);

impl PendingAsks {
    /// Returns the node that a snapshot shows below an actor, if that actor is part of a cycle.
    pub(crate) fn inspect(&self, actor: usize) -> Option<TreeSnapshot> {
        let asks = self.0.locked().get(&actor)?.clone();
        let cycle = asks.iter().find_map(|ask| self.cycle_from(actor, ask))?;
        let path = format!("{}/deadlock", cycle.last()?.target_path);
        Some(TreeSnapshot::new(path, "cycle of asks", describe(&cycle)))
    }

    /// Returns a sequence of asks that begins with `first` and leads back to its `asker`.
    fn cycle_from(&self, asker: usize, first: &Arc<PendingAsk>) -> Option<Vec<Arc<PendingAsk>>> {
        let asks = self.0.locked();
        let mut visited = HashSet::from([first.target]);
        let mut path = vec![first.clone()];

        while let Some(last) = path.last() {
            if last.target == asker {
                return Some(path);
            }
            let mut onward = asks.get(&last.target).into_iter().flatten();
            match onward.find(|ask| visited.insert(ask.target)) {
                Some(next) => path.push(next.clone()),
                None => drop(path.pop()),
            }
        }
        None
    }
}

fn describe(cycle: &[Arc<PendingAsk>]) -> String {
    let mut steps = Vec::new();
    // Each asker is the target of the previous ask.
    let previous = cycle.last().into_iter().chain(cycle);
    for (previous, ask) in previous.zip(cycle) {
        let asker = &previous.target_path;
        steps.push(format!(
            "{asker} asks {} ({})",
            ask.target_path, ask.question
        ));
    }
    steps.join(", ")
}

/// Keeps an ask registered until it is dropped.
pub(crate) struct Registration {
    system: System,
    asker: usize,
    ask: Arc<PendingAsk>,
    probed_at: Option<Instant>,
}

impl Registration {
    /// Registers an ask of the actor that is being polled, and logs the cycle that it closes.
    pub(crate) fn new(system: &System, ask: PendingAsk) -> Box<Self> {
        let asker = scope::current();
        let ask = Arc::new(ask);
        let asks = &system.deadlock_detector().asks;
        asks.0.locked().entry(asker).or_default().push(ask.clone());

        if let Some(cycle) = asks.cycle_from(asker, &ask) {
            tracing::warn!(
                "deadlock: {}. Each of these actors waits for a reply from the next one. Let one \
                 of them use `tell` or ask in `Context::pipe`, or give its ask a timeout",
                describe(&cycle)
            );
        }

        Box::new(Registration {
            system: system.clone(),
            asker,
            ask,
            probed_at: None,
        })
    }

    /// Records a probe, and returns whether the ask must pass it on to its target.
    pub(crate) fn accept_probe(&mut self) -> bool {
        let is_new = self.probed_at.is_none_or(|at| at.elapsed() >= PROBE_PAUSE);
        if is_new {
            self.probed_at = Some(Instant::now());
        }
        is_new
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        let mut asks = self.system.deadlock_detector().asks.0.locked();
        if let Some(of_asker) = asks.get_mut(&self.asker) {
            of_asker.retain(|ask| !Arc::ptr_eq(ask, &self.ask));
            if of_asker.is_empty() {
                asks.remove(&self.asker);
            }
        }
    }
}
