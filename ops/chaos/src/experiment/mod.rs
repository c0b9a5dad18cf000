//! Experiments as files: what is normal, what is broken, and what is expected. `docs/operations/chaos.md` has all fields.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | what an experiment says |
//! | `file` | the same from a file, with a complaint at its line and field |
//! | `condition` | a figure with a bound |
//! | `machine` | what follows what, and the verdict: pure |
//! | `service` | the pages of the nodes |
//! | `run` | the shell: looks each second, and does what the machine says |
//! | `report`, `markdown` | what is handed round afterwards |
//! | `kept` | what a service says of reports that are kept |
//!
//! Rules. It begins only if all is well, and stops at once if it is not. Whoever runs it says each second that it is there: its faults end without it.

mod condition;
mod file;
mod kept;
mod machine;
mod markdown;
mod report;
mod run;
mod service;

use std::time::Duration;

pub use file::FileError;
pub use kept::show_reports;
pub use report::{Conclusion, FaultReport, MeasureReport, Moment, Report, Spread};
pub use run::RunError;

use crate::{
    order::{Fault, Order},
    window::Window,
};
use condition::Condition;

/// An experiment: what is normal, what is broken, and what is expected.
#[derive(Clone, Debug)]
pub struct Experiment {
    name: String,
    seed: u64,
    window: Option<Window>,
    nodes: Vec<Endpoint>,
    /// How long all has to be well before it begins, and after it was well again.
    before: Duration,
    after: Duration,
    steady: Vec<Steady>,
    faults: Vec<Planned>,
    aborts: Vec<Condition>,
    /// Kinds of events without which the faults were not felt.
    events: Vec<String>,
    well_again_within: Duration,
    day: Option<GameDay>,
}

/// What turns an experiment into an exercise for people.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct GameDay {
    /// What everybody is told in the beginning.
    story: String,
    /// Who does what.
    roles: Vec<String>,
    /// What is told when people are stuck, and how long after the first fault.
    hints: Vec<(Duration, String)>,
    /// What it was, told in the end.
    solution: String,
}

/// Where the page of a node is.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Endpoint {
    name: String,
    addr: String,
}

/// What is normal.
#[derive(Clone, Debug)]
struct Steady {
    condition: Condition,
    /// How long it may be otherwise at a time.
    grace: Duration,
}

/// A fault, and when it begins.
#[derive(Clone, Debug)]
struct Planned {
    /// Since the first could have begun.
    at: Duration,
    order: Order,
    on: On,
}

/// On which nodes a fault begins.
#[derive(Clone, Debug, PartialEq, Eq)]
enum On {
    /// One, which follows from the seed.
    Any,
    All,
    These(Vec<usize>),
}

impl Experiment {
    /// What it is called.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The same with another seed: other children and nodes may be hit.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = seed;
        self
    }

    /// The same at other addresses: of the nodes of these names, or of the first ones if they have none.
    ///
    /// # Errors
    ///
    /// There is no such node; the error names those that there are.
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

    /// The same, so many times as short: to try it, or in CI. Bounds and rates stay as they are.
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

    /// The nodes on which a fault begins.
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

    /// The order of a fault, with the seed of this run.
    fn order_of(&self, fault: usize, run: &str) -> Order {
        let mut order = self.faults[fault].order.clone().of_run(run);
        if order.seed == 0 {
            order.seed = self.seed.wrapping_add(fault as u64);
        }
        order
    }
}
