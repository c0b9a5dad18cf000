//! Faults at work, each where it acts.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | what all have in common, and which order is done by whom |
//! | `crash` | children that end |
//! | `messages` | what happens to messages before they are handled |
//! | `breaker` | breakers that let nothing pass |
//! | `links` | what nodes send each other |
//! | `clock` | a time of day that is wrong |
//! | `disk` | stores that are slow, full or broken |
//! | `load` | processor time, memory and worker threads that nobody else has |
//! | `own` | what a program itself knows how to break |
//! | `process` | a process that stands still, or is gone |
//!
//! Rules. [`plan`] looks and changes nothing; [`Plan::start`] acts. An [`Effect`] ends when it is dropped: on any thread, at once, and also while the
//! runtime is blocked. So it never waits for a task.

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

/// A fault at work. Its drop ends it.
pub(crate) trait Effect: Send {
    /// Does what is due, and says when it wants to be called again.
    fn turn(&mut self, now: Instant) -> Option<Instant> {
        let _ = now;
        None
    }
}

/// Nothing that would have to be ended.
struct Done;

impl Effect for Done {}

/// Counts how often a fault had an effect. An experiment without effects is inconclusive.
#[derive(Clone, Debug, Default)]
pub(crate) struct Felt {
    own: Arc<AtomicU64>,
    /// Of all faults of its kind.
    of_kind: Arc<AtomicU64>,
}

impl Felt {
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

type Start = Box<dyn FnOnce(Felt) -> Result<Box<dyn Effect>, String> + Send>;

/// What an order would do now.
pub(crate) struct Plan {
    /// Whom it hits, as in events: the path of a child if it is one alone, a pattern, `node`, `breaker/card provider`.
    pub(crate) path: Arc<str>,
    /// The same in words.
    pub(crate) text: String,
    start: Start,
}

impl Plan {
    fn new(
        path: impl Into<Arc<str>>,
        text: impl Into<String>,
        start: impl FnOnce(Felt) -> Result<Box<dyn Effect>, String> + Send + 'static,
    ) -> Self {
        Self {
            path: path.into(),
            text: text.into(),
            start: Box::new(start),
        }
    }

    /// Does it. The error says what to do about it; nothing is left then.
    pub(crate) fn start(self, felt: Felt) -> Result<Box<dyn Effect>, String> {
        (self.start)(felt)
    }
}

/// What this order would do, or why it can't be done.
pub(crate) fn plan(shared: &Arc<Shared>, system: &System, order: &Order) -> Result<Plan, String> {
    match &order.fault {
        Fault::Crash { children, every } => {
            let crashes = crash::Crashes::new(shared, order, children.clone(), *every);
            crash::plan(system, crashes)
        }
        Fault::Messages {
            children,
            which,
            harm,
        } => {
            let paths = targets(shared, system, order, children)?;
            let fault = messages::MessageFault::new(which.clone(), *harm, order.seed);
            messages::plan(shared, system, children, paths, fault)
        }
        Fault::Link { member, way, harm } => shared.links.plan(member, *way, *harm),
        Fault::Disk { name, harm } => shared.disks.plan(name, *harm),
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

/// The children that are hit.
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

/// One path if it is one alone, otherwise the pattern that they have in common.
fn common_path(children: &Children, paths: &[Arc<str>]) -> Arc<str> {
    match paths {
        [path] => path.clone(),
        _ => children.pattern.to_string().into(),
    }
}

/// So many paths are told by name.
const TOLD_MAX: usize = 8;

fn in_words(paths: &[Arc<str>]) -> String {
    let told: Vec<&str> = paths.iter().take(TOLD_MAX).map(|path| &**path).collect();
    match paths.len().saturating_sub(TOLD_MAX) {
        0 => told.join(", "),
        more => format!("{} and {more} more", told.join(", ")),
    }
}
