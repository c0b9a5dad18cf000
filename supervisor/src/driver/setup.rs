//! Describes the configuration of a tree for audits.
//!
//! It is read on demand and in slices, like the [metrics](crate::driver::reading). Children with
//! identical settings are reported once. For a dynamic supervisor, one slice represents all
//! children.
//!
//! - A `child` has `what` (its kind), `crashes` (the number of consecutive crashes that end the
//!   whole tree, if any), its mailbox's `capacity` or `unbounded`, `budget` (whether its handlers
//!   are monitored), `start_timeout`, and `stop_time` (after which it is killed).
//! - A `supervisor` has `children` and `equal` (whether they are interchangeable).

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use treewarden_runtime::{NodeReading, Setup, group_of};

use super::SupervisorCell;
use super::core::ChildEntry;
use super::reading::SLICE;
use crate::keys;
use crate::machine::{
    Backoff, ChildRole, ChildSpec, Crashes, Escalation, Flags, Restart, Shutdown, Strategy,
};

/// A supervisor and its ancestors, which determine what happens when it gives up.
struct Above<'a> {
    flags: Flags,
    /// The backoff with which its parent restarts it, or `None` for the root.
    backoff: Option<Arc<Backoff>>,
    above: Option<&'a Above<'a>>,
    /// Whether its parent restarts it after it gives up.
    escalates: bool,
}

impl Above<'_> {
    /// Returns how many crashes of a child of this supervisor end the whole tree.
    fn endures(&self, spec: &ChildSpec) -> Option<u64> {
        if spec.restart == Restart::Temporary || spec.stands_alone() {
            return None;
        }
        let mut crashes = Crashes::ONE;
        let mut backoff = spec.backoff.as_deref();
        let mut supervisor = self;
        loop {
            crashes = crashes.until_given_up(supervisor.flags.intensity, backoff)?;
            let Some(above) = supervisor.above else {
                return Some(crashes.count);
            };
            if !supervisor.escalates {
                return None;
            }
            backoff = supervisor.backoff.as_deref();
            supervisor = above;
        }
    }
}

/// The data about a child that is copied while the core is locked.
struct Seen {
    node: NodeReading,
    spec: ChildSpec,
    is_watched: bool,
    supervisor: Option<Arc<SupervisorCell>>,
}

impl Seen {
    fn of(entry: &ChildEntry, spec: &ChildSpec) -> Self {
        let mut node = NodeReading::new(entry.path().clone(), entry.kind.kind(), "");
        entry.kind.figures(&mut node);
        Seen {
            node,
            spec: spec.clone(),
            is_watched: entry.is_watched,
            supervisor: match spec.role {
                ChildRole::Supervisor => entry.supervisor(),
                ChildRole::Worker => None,
            },
        }
    }

    fn setup(&self, above: &Above<'_>) -> Setup {
        let is_actor = self.node.kind == "actor";
        let stop_time = match self.spec.shutdown {
            Shutdown::BrutalKill => Some(Duration::ZERO),
            Shutdown::Timeout(time) => Some(time),
            Shutdown::Infinity => None,
        };
        let setup = Setup::new(keys::child::KIND, &*group_of(&self.node.path))
            .with(keys::child::WHAT, self.node.kind.to_string())
            .with(keys::child::BUDGET, self.is_watched || !is_actor)
            .with(
                keys::child::UNBOUNDED,
                is_actor && self.node.capacity.is_none(),
            )
            .with_some(keys::child::CRASHES, above.endures(&self.spec))
            .with_some(keys::child::START_TIMEOUT, self.spec.start_timeout)
            .with_some(keys::child::STOP_TIME, stop_time);
        setup.with_some(
            keys::child::CAPACITY,
            self.node.capacity.map(|most| most as u64),
        )
    }
}

impl SupervisorCell {
    /// Returns the setups of the tree whose root is this supervisor.
    pub(crate) fn setups_of_tree(&self) -> Vec<Setup> {
        let mut found = Found::default();
        found.look(self, None, None);
        found.setups
    }

    fn look_at_children(&self) -> (Flags, Vec<Seen>) {
        let mut seen = Vec::new();
        let mut from = 0;
        loop {
            let core = self.core.locked_fairly();
            let flags = core.machine.flags();
            let children = core.machine.children_in_slots(from..from + SLICE);
            seen.extend(children.map(|(_, child)| Seen::of(child.handle(), child.spec())));
            from += SLICE;
            let is_enough = flags.strategy == Strategy::Dynamic && !seen.is_empty();
            if is_enough || core.machine.slot_count() <= from {
                let flags = Flags {
                    intensity: core.machine.intensity(),
                    ..flags.clone()
                };
                return (flags, seen);
            }
        }
    }
}

#[derive(Default)]
struct Found {
    setups: Vec<Setup>,
    known: HashSet<Setup>,
}

impl Found {
    fn add(&mut self, setup: Setup) {
        if self.known.insert(setup.clone()) {
            self.setups.push(setup);
        }
    }

    fn look(&mut self, cell: &SupervisorCell, spec: Option<&ChildSpec>, above: Option<&Above<'_>>) {
        let (flags, children) = cell.look_at_children();
        let restart = spec.map_or(Restart::Permanent, |spec| spec.restart);
        let here = Above {
            backoff: spec.and_then(|spec| spec.backoff.clone()),
            above,
            escalates: match restart {
                Restart::Permanent => true,
                Restart::Transient => flags.escalation == Escalation::Escalated,
                Restart::Temporary => false,
            },
            flags,
        };
        let supervisor = Setup::new(keys::supervisor::KIND, &*group_of(&cell.path))
            .with(keys::supervisor::CHILDREN, children.len() as u64)
            .with(keys::supervisor::EQUAL, here.flags.stop_together);
        self.add(supervisor);
        for child in &children {
            match &child.supervisor {
                Some(supervisor) => self.look(supervisor, Some(&child.spec), Some(&here)),
                None => self.add(child.setup(&here)),
            }
        }
    }
}
