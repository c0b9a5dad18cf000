//! The specification of a running supervisor: changes of its limits, of its children's policies and
//! of a pool's size, and its restoration at a restart.

use std::collections::HashMap;
use std::sync::atomic::Ordering;

use super::Core;
use crate::driver::SupervisorCell;
use crate::error::SupervisorError;
use crate::machine::{AdminError, ChildKey, ChildSpec, Restart, SpecError, Status};
use crate::spec::tuning::Equal;
use crate::spec::{Child, Supervisor};

impl Core {
    /// Rejects a change once the supervisor has begun to stop, because it then drops the
    /// specifications of the children that will not start again.
    fn check_serving(&self) -> Result<(), SupervisorError> {
        if self.is_running && self.machine.stop_cause().is_none() {
            Ok(())
        } else {
            Err(AdminError::ShuttingDown)
        }
    }

    /// Applies the limits of `supervisor`, and the policies of its children. After an error, nothing
    /// has changed.
    pub(crate) fn change(
        &mut self,
        cell: &SupervisorCell,
        supervisor: &Supervisor,
    ) -> Result<(), SupervisorError> {
        self.check_serving()?;
        let changed = self.check_change(supervisor).map_err(AdminError::Invalid)?;

        self.machine.set_limits(supervisor.flags.clone());
        let abandons_hung = supervisor.flags.abandon_hung;
        cell.abandons_hung.store(abandons_hung, Ordering::Relaxed);
        for (index, spec) in changed {
            self.initial[index].0.spec = spec.clone();
            if let Some(key) = self.initial[index].1 {
                self.change_child(cell, key, spec);
            }
        }

        // The change may have raised `children_max`, so servers check for a free slot again. The
        // supervisor's task executes any commands.
        self.announce_vacancy();
        cell.inbox.wake();
        Ok(())
    }

    /// Returns the new policies of the listed children, each with its position in the specification.
    fn check_change<'s>(
        &self,
        supervisor: &'s Supervisor,
    ) -> Result<Vec<(usize, &'s ChildSpec)>, SpecError> {
        let flags = &supervisor.flags;
        if flags.strategy != self.machine.flags().strategy {
            return Err(SpecError::OtherStrategy);
        }

        // Dynamic children may share an ID, so those are matched in order.
        let mut positions: HashMap<&str, Vec<usize>> = HashMap::new();
        for (index, (child, _)) in self.initial.iter().enumerate().rev() {
            positions.entry(&child.spec.id).or_default().push(index);
        }
        let mut unmatched = positions.clone();

        let mut changed = Vec::new();
        for child in &supervisor.children {
            let id = &child.spec.id;
            let index = unmatched.get_mut(&**id).and_then(Vec::pop);
            let index = index.filter(|index| self.initial[*index].0.has_factory_of(child));
            let index = index.ok_or_else(|| SpecError::OtherChild { id: id.clone() })?;
            if let Some(setting) = self.initial[index].0.other_fixed_setting(child) {
                let id = id.clone();
                return Err(SpecError::FixedSetting { id, setting });
            }

            // The order of the list is a setting too, and is not applied.
            if changed.last().is_some_and(|(last, _)| *last > index) {
                return Err(SpecError::OtherOrder);
            }
            let is_before = |need: &str| positions.get(need).is_some_and(|at| at[0] < index);
            child.spec.check(flags.auto_shutdown)?;
            child
                .spec
                .check_needs(|id| !self.is_dynamic() && is_before(id))?;
            changed.push((index, &child.spec));
        }

        // The other children must be valid under the new limits as well.
        let is_changed = |key| {
            changed
                .iter()
                .any(|(index, _)| self.initial[*index].1 == Some(key))
        };
        for (key, child) in self.machine.children_in_start_order() {
            if let Err(error) = child.spec().check(flags.auto_shutdown)
                && !is_changed(key)
            {
                return Err(error);
            }
        }
        Ok(changed)
    }

    fn change_child(&mut self, cell: &SupervisorCell, key: ChildKey, spec: &ChildSpec) {
        let Some(child) = self.machine.child(key) else {
            return;
        };
        let before = child.spec();
        let has_other_terms = (before.restart, before.shutdown) != (spec.restart, spec.shutdown);
        let has_other_recycling = before.recycle() != spec.recycle();
        let is_up = matches!(child.status(), Status::Starting | Status::Running);
        let is_recycled = child.handle().is_being_recycled();

        // What the supervisor has learned about the child stays.
        self.machine.change_child(key, self.now(), |present| {
            let extras = present.extras.take();
            *present = spec.clone();
            if extras.is_some_and(|extras| extras.has_spawned_work) {
                present.extras_mut().has_spawned_work = true;
            }
        });

        // An incarnation that is about to end has received the terms of that end.
        if has_other_terms && is_up && !is_recycled {
            self.machine.tell_own_restart(key, spec.restart);
            self.with(key, |entry| entry.reconfigure(spec));
        }
        if has_other_recycling {
            self.review_recycling(cell, key);
        }
    }

    /// Prepares a restart of the supervisor: added children are removed, and removed ones return.
    pub(super) fn restore_specification(&mut self, cell: &SupervisorCell) {
        // The removal comes first, because an added child may have the ID of one that returns.
        self.machine.reset(&self.specified_keys());
        self.execute_removals();
        self.listed.clear();

        for index in 0..self.initial.len() {
            let (child, key) = self.initial[index].clone();
            self.initial[index].1 = match key.filter(|key| self.machine.child(*key).is_some()) {
                Some(key) => {
                    self.list(&child.spec.id, key);
                    Some(key)
                }
                None => self.add(cell, &child, None).inspect_err(|error| {
                    tracing::error!(path = %cell.path, %error, "the supervisor restarts without one of its children");
                }).ok(),
            };
            if let Some((removed, restored)) = key.zip(self.initial[index].1) {
                self.machine.pass_exclusion(removed, restored);
            }
        }
        self.restore_order();
    }

    fn specified_keys(&self) -> Vec<ChildKey> {
        self.initial.iter().filter_map(|(_, key)| *key).collect()
    }

    /// Puts the children in the order of the specification. Those that calls have added follow.
    pub(crate) fn restore_order(&mut self) {
        self.machine.reorder(&self.specified_keys());
    }

    /// Keeps the factory of a pool for its resizes. A root has no handle that could resize it.
    pub(crate) fn keep_factory(&mut self, cell: &SupervisorCell, factory: Option<Equal>) {
        self.factory = factory.filter(|_| !cell.is_root());
    }

    /// Returns the factory of a pool's workers, or of partitions.
    pub(crate) fn factory(&self) -> Option<Equal> {
        self.factory.clone()
    }

    /// Returns the number of workers or partitions in the specification, including removed ones.
    pub(crate) fn member_count(&self) -> usize {
        let initial = self.initial.iter().map(|(child, _)| child);
        let children = initial.chain(self.unreleased.values());
        children.filter_map(Child::number).count()
    }

    /// Puts a member that a resize has started into the specification, in the order of the numbers.
    pub(crate) fn list_member(
        &mut self,
        child: Child,
        key: ChildKey,
    ) -> Result<(), SupervisorError> {
        self.check_serving()?;
        self.machine.child(key).ok_or(AdminError::NotFound)?;
        self.machine.set_specified(key, true);

        let is_up_to = |other: &Child| other.number().is_some() && other.number() <= child.number();
        let last = self.initial.iter().rposition(|(other, _)| is_up_to(other));
        match last {
            Some(at) if self.initial[at].0.id() == child.id() => {
                self.initial[at] = (child, Some(key))
            }
            _ => self
                .initial
                .insert(last.map_or(0, |at| at + 1), (child, Some(key))),
        }
        Ok(())
    }

    /// Takes the members from the number `size` on out of the specification. They are restarted
    /// only after a crash, and do not return with the supervisor.
    pub(crate) fn unlist_members(&mut self, size: usize) -> Result<(), SupervisorError> {
        self.check_serving()?;
        let is_surplus = |(child, _): &mut (Child, _)| child.number() >= Some(size);
        let surplus: Vec<_> = self.initial.extract_if(.., is_surplus).collect();
        for key in surplus.iter().filter_map(|(_, key)| *key) {
            self.machine.set_specified(key, false);
            self.machine.change_child(key, self.now(), |spec| {
                spec.extras_mut().leaves = true;
                spec.significant = false;
                if spec.restart == Restart::Permanent {
                    spec.restart = Restart::Transient;
                }
            });
        }
        Ok(())
    }
}
