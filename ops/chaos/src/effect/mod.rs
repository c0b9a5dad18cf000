//! The implementations of the faults. This module dispatches each order to one of them:
//!
//! - `crash` crashes children.
//! - `messages` affects messages before they are handled.
//! - `breaker` forces circuit breakers open.
//! - `links` impairs the traffic between nodes.
//! - `clock` offsets the wall clock.
//! - `disk` makes stores slow, full or broken.
//! - `load` exhausts CPU time, memory or worker threads.
//! - `own` runs the program's custom faults.
//! - `process` pauses or kills the process.
//!
//! [`plan`] has no side effects, and [`Plan::start`] injects the fault. Dropping an [`Effect`] ends
//! the fault immediately. The drop must work on any thread and while the runtime is blocked, so it
//! never waits for a task.

mod breaker;
mod clock;
mod crash;
pub(crate) mod disk;
pub(crate) mod links;
mod load;
pub(crate) mod messages;
pub(crate) mod own;
mod process;

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Instant,
};

use treewarden_runtime::System;

use crate::{
    keeper::Shared,
    order::{Children, Fault, Order},
    targets::{Candidate, CandidateState, Wanted, choose},
};

/// An active fault. Dropping it ends the fault.
pub(crate) trait Effect: Send {
    /// Does any periodic work that is due, and returns when to call this method again.
    fn turn(&mut self, now: Instant) -> Option<Instant> {
        let _ = now;
        None
    }
}

/// An effect that needs no cleanup.
struct Done;

impl Effect for Done {}

/// Counts how often a fault had an effect. An experiment without effects is inconclusive.
#[derive(Clone, Debug, Default)]
pub(crate) struct EffectCounter {
    own: Arc<AtomicU64>,
    /// The counter that all faults of this kind share.
    of_kind: Arc<AtomicU64>,
}

impl EffectCounter {
    pub(crate) fn of_kind(of_kind: Arc<AtomicU64>) -> Self {
        Self {
            own: Arc::default(),
            of_kind,
        }
    }

    pub(crate) fn note(&self) {
        self.add(1);
    }

    fn add(&self, times: u64) {
        self.own.fetch_add(times, Ordering::Relaxed);
        self.of_kind.fetch_add(times, Ordering::Relaxed);
    }

    pub(crate) fn count(&self) -> u64 {
        self.own.load(Ordering::Relaxed)
    }
}

type Start = Box<dyn FnOnce(EffectCounter) -> Result<Box<dyn Effect>, String> + Send>;

/// A fault that has been validated, and is ready to start.
pub(crate) struct Plan {
    /// The target, as it appears in events: the path of a single child, a pattern, `node` or
    /// `breaker/card provider`.
    pub(crate) path: Arc<str>,
    /// A description of the effect, for operators.
    pub(crate) text: String,
    start: Start,
}

impl Plan {
    fn new(
        path: impl Into<Arc<str>>,
        text: impl Into<String>,
        start: impl FnOnce(EffectCounter) -> Result<Box<dyn Effect>, String> + Send + 'static,
    ) -> Self {
        Self {
            path: path.into(),
            text: text.into(),
            start: Box::new(start),
        }
    }

    /// Injects the fault. An error includes the remedy, and leaves no effect behind.
    pub(crate) fn start(self, counter: EffectCounter) -> Result<Box<dyn Effect>, String> {
        (self.start)(counter)
    }
}

/// Returns the plan for an order, or the reason why the fault cannot be injected.
pub(crate) fn plan(shared: &Arc<Shared>, system: &System, order: &Order) -> Result<Plan, String> {
    match &order.fault {
        Fault::Crash { children, every } => {
            // A crash can repeat, so it keeps the pattern and selects its own targets.
            let crashes = crash::Crashes::new(shared, order, children.clone(), *every);
            crash::plan(system, crashes)
        }
        Fault::Messages {
            children,
            which,
            effect,
        } => {
            let paths = targets(shared, system, order, children)?;
            let fault = messages::MessageFault::new(which.clone(), *effect, order.seed);
            messages::plan(shared, system, children, paths, fault)
        }
        Fault::Link {
            member,
            way,
            effect,
        } => shared.links.plan(member, *way, *effect),
        Fault::Disk { name, effect } => shared.disks.plan(name, *effect),
        Fault::Own { name } => shared.own.plan(name),
        Fault::Breaker { name } => breaker::plan(shared, system, name),
        Fault::Clock { by, is_ahead } => Ok(clock::plan(*by, *is_ahead)),
        Fault::Cpu { threads } => Ok(load::cpu(*threads)),
        Fault::Memory { mebibytes } => load::memory(*mebibytes),
        Fault::Workers { threads } => Ok(load::workers(*threads, shared.runtime.clone())),
        Fault::Pause => process::pause(system, order),
        Fault::Kill => process::kill(system, order),
    }
}

/// Selects the children that the fault affects.
fn targets(
    shared: &Shared,
    system: &System,
    order: &Order,
    children: &Children,
) -> Result<Vec<Arc<str>>, String> {
    let wanted = Wanted {
        share: children.share,
        may_hit_last: order.may_hit_last,
        seed: order.seed,
    };
    let candidates = candidates(shared, system, children);
    choose(candidates, wanted, shared.settings.share_max)
        .map_err(|error| format!("{}: {error}", children.pattern))
}

fn candidates(shared: &Shared, system: &System, children: &Children) -> Vec<Candidate> {
    let nodes = system.read().flat_map(|slice| slice.nodes);
    let fitting = nodes.filter(|node| children.pattern.matches(&node.path));
    let candidate = |node: treewarden_runtime::NodeReading| Candidate {
        state: match &*node.state {
            _ if shared.messages.are_hit(&node.path) => CandidateState::Broken,
            "running" => CandidateState::Healthy,
            _ => CandidateState::Away,
        },
        path: node.path,
    };
    fitting.map(candidate).collect()
}

/// Returns the path if there is only one, and otherwise the pattern that selected the paths.
fn common_path(children: &Children, paths: &[Arc<str>]) -> Arc<str> {
    match paths {
        [path] => path.clone(),
        _ => children.pattern.to_string().into(),
    }
}

/// The maximum number of paths that a description lists.
const TOLD_MAX: usize = 8;

fn in_words(paths: &[Arc<str>]) -> String {
    let told: Vec<&str> = paths.iter().take(TOLD_MAX).map(|path| &**path).collect();
    match paths.len().saturating_sub(TOLD_MAX) {
        0 => told.join(", "),
        more => format!("{} and {more} more", told.join(", ")),
    }
}
