//! Chaos experiments: a steady state, the faults to inject, and the expected outcome.
//!
//! Experiments are read from TOML files; [Chaos testing](https://github.com/treewarden/treewarden/blob/main/docs/operations/chaos.md) has an example.
//!
//! An experiment starts only once the steady state holds, and stops as soon as it is violated. The
//! runner renews the faults every second, so they expire if it dies.
//!
#![doc = include_str!("files.md")]

mod condition;
mod file;
mod history;
mod kept;
mod machine;
mod markdown;
mod report;
mod run;
mod service;

use std::time::Duration;

pub use file::FileError;
pub use kept::register_reports;
pub use report::{Conclusion, FaultReport, MeasureReport, Moment, Report, Spread};
pub use run::{Preview, RunError};

use crate::{
    order::{Fault, Order},
    window::Window,
};
use condition::Condition;

/// A chaos experiment: a steady state, the faults to inject, and the expected outcome.
#[derive(Clone, Debug)]
pub struct Experiment {
    name: String,
    seed: u64,
    window: Option<Window>,
    nodes: Vec<Endpoint>,
    /// How long the steady state must hold before the faults, and (`after`) once it is restored.
    before: Duration,
    after: Duration,
    steady: Vec<Steady>,
    faults: Vec<Planned>,
    aborts: Vec<Condition>,
    /// The event kinds that must occur for the faults to count as effective.
    events: Vec<String>,
    well_again_within: Duration,
    day: Option<GameDay>,
}

/// The script that turns an experiment into an exercise for operators.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct GameDay {
    /// The scenario that the participants get at the start.
    story: String,
    /// The roles of the participants.
    roles: Vec<String>,
    /// The hints, each with its delay after the first fault.
    hints: Vec<(Duration, String)>,
    /// The explanation that is revealed at the end.
    solution: String,
}

/// A node, and the address of its dashboard.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Endpoint {
    name: String,
    addr: String,
}

/// A steady-state condition.
#[derive(Clone, Debug)]
struct Steady {
    condition: Condition,
    /// How long the condition may be violated continuously.
    grace: Duration,
}

/// A scheduled fault.
#[derive(Clone, Debug)]
struct Planned {
    /// The offset from the start of the fault phase.
    at: Duration,
    order: Order,
    on: On,
}

/// The nodes on which a fault is injected.
#[derive(Clone, Debug, PartialEq, Eq)]
enum On {
    /// One node, which the seed selects.
    Any,
    All,
    These(Vec<usize>),
}

impl Experiment {
    /// Returns the experiment's name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Sets the seed, which selects the affected children and nodes.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = seed;
        self
    }

    /// Overrides the dashboard addresses of nodes. An address without a name applies to the node at
    /// the same position.
    ///
    /// # Errors
    ///
    /// Fails if there is no such node. The message lists the experiment's nodes.
    pub fn at<N: Into<String>>(
        mut self,
        addrs: impl IntoIterator<Item = (Option<String>, N)>,
    ) -> Result<Self, String> {
        for (number, (name, addr)) in addrs.into_iter().enumerate() {
            let addr = addr.into();
            let at = match &name {
                Some(name) => self.nodes.iter().position(|node| node.name == *name),
                None => Some(number),
            };
            match at.and_then(|at| self.nodes.get_mut(at)) {
                Some(node) => node.addr = addr,
                None => {
                    let names: Vec<_> = self.nodes.iter().map(|node| &*node.name).collect();
                    let wanted = name.unwrap_or_else(|| format!("number {}", number + 1));
                    return Err(format!(
                        "the experiment has no node {wanted}; it has {}",
                        names.join(", ")
                    ));
                }
            }
        }
        Ok(self)
    }

    /// Divides all durations by `times`, down to 100 ms, for a trial or for CI. Bounds and rates do
    /// not change.
    #[must_use]
    pub fn faster(mut self, times: u32) -> Self {
        let shorten = |time: &mut Duration| {
            if !time.is_zero() {
                *time = (*time / times.max(1)).max(Duration::from_millis(100));
            }
        };
        for time in [&mut self.before, &mut self.after] {
            shorten(time);
        }
        for (at, _) in self.day.iter_mut().flat_map(|day| &mut day.hints) {
            shorten(at);
        }
        for planned in &mut self.faults {
            shorten(&mut planned.at);
            shorten(&mut planned.order.lasts);
            if let Fault::Crash {
                every: Some(every), ..
            } = &mut planned.order.fault
            {
                shorten(every);
            }
        }
        self
    }

    /// Returns the indexes of the nodes on which a fault is injected.
    fn nodes_of(&self, fault: usize) -> Vec<usize> {
        match &self.faults[fault].on {
            On::All => (0..self.nodes.len()).collect(),
            On::These(nodes) => nodes.clone(),
            On::Any => {
                let random = treewarden_base::random::mix(self.seed ^ fault as u64);
                vec![treewarden_base::random::below(random, self.nodes.len())]
            }
        }
    }

    /// Returns the order for a fault, with the ID and the seed of this run.
    fn order_of(&self, fault: usize, run: &str) -> Order {
        let mut order = self.faults[fault].order.clone().of_run(run);
        if order.seed == 0 {
            order.seed = self.seed.wrapping_add(fault as u64);
        }
        order
    }
}
