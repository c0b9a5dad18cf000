//! Changes settings and child specifications at run time without disturbing running children (OTP:
//! `supervisor:code_change/3`).
//!
//! A child whose ID is in the new list gets the new specification, which applies from its next
//! exit. A new child is added but not started. A child that is not in the list is unchanged. The
//! start order follows the list, and unlisted children come last in their previous order.

use std::collections::HashSet;
use std::sync::Arc;

use super::{ChildKey, ChildSpec, Flags, Machine, Reason, SpecError, Status, Strategy};

/// The outcome of a change: which children were updated, which are new, and which were kept.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Changed {
    /// Children that have a new specification now.
    pub changed: Vec<Arc<str>>,
    /// IDs in the list that no child had yet. They must be added, and then ordered with
    /// `Machine::reorder`.
    pub missing: Vec<Arc<str>>,
    /// Children that are not in the list, and are unchanged.
    pub kept: Vec<Arc<str>>,
}

impl<H, R: Reason> Machine<H, R> {
    /// Applies new settings and child specifications. Call it only while the supervisor is idle, so
    /// that a restart in progress finishes under the old rules.
    ///
    /// The restart log is kept, and the new limit applies to it from the next restart.
    ///
    /// # Errors
    ///
    /// Fails if a specification is invalid. Nothing is changed in that case.
    pub fn change(&mut self, flags: Flags, specs: &[ChildSpec]) -> Result<Changed, SpecError> {
        let is_dynamic = |flags: &Flags| flags.strategy == Strategy::Dynamic;

        // The table of children is created with or without an index of IDs, depending on whether
        // the supervisor is dynamic.
        if is_dynamic(&flags) != is_dynamic(&self.flags) {
            return Err(SpecError::DynamicForEver);
        }

        // A child may depend only on siblings that start before it. Dynamic children have no order.
        let mut earlier = HashSet::<&str>::with_capacity(specs.len());
        for spec in specs {
            spec.check(flags.auto_shutdown)?;
            spec.check_needs(|id| !is_dynamic(&flags) && earlier.contains(id))?;
            if !earlier.insert(&spec.id) && !is_dynamic(&flags) {
                return Err(SpecError::DuplicateId {
                    id: spec.id.clone(),
                });
            }
        }

        // Unlisted children must also be valid under the new settings. Their dependencies need no
        // check: no listed child waits for them, and they keep their order.
        let kept: Vec<_> = self
            .children
            .iter_in_start_order()
            .map(|(_, child)| &child.spec)
            .filter(|spec| !earlier.contains(&*spec.id))
            .cloned()
            .collect();
        for spec in &kept {
            spec.check(flags.auto_shutdown)?;
        }

        let mut outcome = Changed {
            kept: kept.iter().map(|spec| spec.id.clone()).collect(),
            ..Changed::default()
        };
        let all: Vec<_> = self
            .children
            .iter_in_start_order()
            .map(|(key, _)| key)
            .collect();
        // An unlisted child stays, but the supervisor's next incarnation does not start it.
        for key in all {
            self.children.set_specified(key, false);
        }
        self.flags = flags;
        for spec in specs {
            match self.children.by_id(&spec.id) {
                Some(key) => {
                    self.respecify(key, spec);
                    self.children.set_specified(key, !spec.leaves());
                    // A child supervisor must know the restart type for its next exit. If it is
                    // stopping, it has already received the type that applies to this stop.
                    if !self.is_asked_to_exit(key) {
                        self.tell_own_restart(key, spec.restart);
                    }
                    outcome.changed.push(spec.id.clone());
                }
                None => outcome.missing.push(spec.id.clone()),
            }
        }
        Ok(outcome)
    }

    /// Returns whether a stop, a drain or a renewal is ending the child's incarnation.
    fn is_asked_to_exit(&self, key: ChildKey) -> bool {
        self.children.get(key).is_some_and(|child| {
            child.status() == Status::Stopping
                || self.is_finished_with(key)
                || self.is_asked_to_renew(key, child.generation)
        })
    }

    /// Replaces a child's specification, and keeps what the supervisor has learned about the child.
    pub(crate) fn respecify(&mut self, key: ChildKey, spec: &ChildSpec) {
        let mut spec = spec.clone();
        let learned = self
            .children
            .get(key)
            .and_then(|child| child.spec.extras.as_ref());
        if learned.is_some_and(|extras| extras.has_spawned_work) {
            spec.extras_mut().has_spawned_work = true;
        }

        // The child keeps its factory, and therefore its dependencies.
        let uses = learned.map_or(&[][..], |extras| &extras.uses);
        if spec.uses() != uses {
            spec.extras_mut().uses = uses.to_vec();
        }
        self.children.set_spec(key, spec);
    }

    /// Sets whether the supervisor's next incarnation starts this child.
    pub(crate) fn set_specified(&mut self, key: ChildKey, is_specified: bool) {
        self.children.set_specified(key, is_specified);
    }

    /// Puts the children in this start order. Unlisted children follow in their previous order.
    pub fn reorder(&mut self, order: &[ChildKey]) {
        self.children.reorder(order);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::machine::{AutoShutdown, Command, Event, ExitClass, Intensity, Restart, Shutdown};

    impl Reason for &'static str {
        fn class(&self) -> ExitClass {
            match *self {
                "normal" => ExitClass::Normal,
                _ => ExitClass::Failure,
            }
        }
    }

    type TestMachine = Machine<(), &'static str>;

    /// Returns a machine whose children are all running.
    fn running(ids: &[&str]) -> TestMachine {
        let mut machine = TestMachine::new(Flags::new(Strategy::OneForOne), 0);
        for id in ids {
            machine.add(ChildSpec::worker(*id), ()).unwrap();
        }
        machine.handle(Event::Begin, Duration::ZERO);
        while let Some(command) = machine.poll_command() {
            if let Command::Start { child, generation } = command {
                machine.handle(Event::Started { child, generation }, Duration::ZERO);
            }
        }
        machine
    }

    fn ids(machine: &TestMachine) -> String {
        let ids = machine.children_in_start_order();
        ids.map(|(_, child)| &*child.spec.id)
            .collect::<Vec<_>>()
            .join(" ")
    }

    /// Exits the child normally, and returns whether the machine restarts it.
    fn starts_again(machine: &mut TestMachine, id: &str) -> bool {
        let child = machine.child_by_id(id).unwrap();
        let generation = machine.child(child).unwrap().generation();
        let ended = Event::Exited {
            child,
            generation,
            reason: "normal",
        };
        machine.handle(ended, Duration::from_secs(1));
        let mut starts = false;
        while let Some(command) = machine.poll_command() {
            starts |= matches!(command, Command::Start { .. });
        }
        starts
    }

    #[test]
    fn new_spec_applies_from_the_next_exit() {
        let mut machine = running(&["a", "b"]);
        let specs = [ChildSpec {
            restart: Restart::Transient,
            shutdown: Shutdown::BrutalKill,
            ..ChildSpec::worker("b")
        }];
        let outcome = machine.change(Flags::new(Strategy::OneForOne), &specs);
        let names = |ids: &[&str]| ids.iter().map(|id| Arc::from(*id)).collect();
        let expected = Changed {
            changed: names(&["b"]),
            missing: Vec::new(),
            kept: names(&["a"]),
        };
        assert_eq!(outcome, Ok(expected));
        assert!(machine.poll_command().is_none(), "nothing is done");
        let running =
            |(_, child): (_, &super::super::Child<_, _>)| child.status() == Status::Running;
        assert!(machine.children_in_start_order().all(running));
        assert!(starts_again(&mut machine, "a"), "it is permanent still");
        assert!(!starts_again(&mut machine, "b"), "it is transient now");
    }

    #[test]
    fn unlisted_children_are_ordered_last() {
        let mut machine = running(&["a", "b", "c", "d"]);
        let specs = ["d", "x", "b"].map(ChildSpec::worker);
        let outcome = machine
            .change(Flags::new(Strategy::RestForOne), &specs)
            .unwrap();
        assert_eq!(outcome.missing, [Arc::from("x")]);
        machine.add(specs[1].clone(), ()).unwrap();
        let order: Vec<_> = specs
            .iter()
            .filter_map(|spec| machine.child_by_id(&spec.id))
            .collect();
        machine.reorder(&order);
        assert_eq!(ids(&machine), "d x b a c");
        let x = machine.child_by_id("x").unwrap();
        assert_eq!(machine.child(x).unwrap().status(), Status::Stopped);
    }

    #[test]
    fn earlier_restarts_count_against_the_new_limit() {
        let mut machine = running(&["a"]);
        let limit = |limit| Flags {
            intensity: Intensity {
                limit,
                ..Intensity::default()
            },
            ..Flags::new(Strategy::OneForOne)
        };
        machine.change(limit(2), &[]).unwrap();
        for _ in 0..2 {
            assert!(starts_again(&mut machine, "a"));
            let a = machine.child_by_id("a").unwrap();
            let generation = machine.child(a).unwrap().generation();
            machine.handle(
                Event::Started {
                    child: a,
                    generation,
                },
                Duration::from_secs(1),
            );
        }
        machine.change(limit(1), &[]).unwrap();
        assert!(!starts_again(&mut machine, "a"), "it was two already");
    }

    #[test]
    fn invalid_change_has_no_effect() {
        let one = |spec: ChildSpec| vec![spec];
        let significant = ChildSpec {
            significant: true,
            restart: Restart::Transient,
            ..ChildSpec::worker("a")
        };
        let flags = Flags::new(Strategy::OneForAll);
        for (flags, specs) in [
            (Flags::new(Strategy::Dynamic), vec![]),
            (flags.clone(), one(significant.clone())),
            (flags, vec![ChildSpec::worker("a"), ChildSpec::worker("a")]),
        ] {
            let mut machine = running(&["a", "b"]);
            assert!(machine.change(flags, &specs).is_err());
            assert_eq!(machine.flags().strategy, Strategy::OneForOne);
            assert_eq!(ids(&machine), "a b");
        }
        // An unlisted child would become invalid under the new settings.
        let mut machine = running(&["a", "b"]);
        let any = Flags {
            auto_shutdown: AutoShutdown::AnySignificant,
            ..Flags::new(Strategy::OneForOne)
        };
        machine.change(any, &[significant]).unwrap();
        let never = Flags::new(Strategy::OneForOne);
        assert!(machine.change(never, &[ChildSpec::worker("b")]).is_err());
    }
}
