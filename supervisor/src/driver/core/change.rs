//! Applies new settings and child specifications to a running supervisor.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::atomic::Ordering;

use tokio::sync::{OwnedMutexGuard, oneshot};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{AddressState, ExitReason, Failure};

use super::{ChildEntry, Core};
use crate::driver::{ChildSite, SupervisorCell};
use crate::error::{SiblingError, SupervisorError};
use crate::machine::{AdminError, Changed, ChildKey, ChildSpec, Status, Strategy, ids_in};
use crate::spec::Child;
use crate::spec::Supervisor;
use crate::spec::tuning::Equal;

/// The source of a change.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChangedBy {
    Program,
    /// A resize, which keeps the existing children as they are, and then starts the new ones.
    Resize,
}

/// A change that waits for its turn.
pub(crate) struct PendingChange {
    pub(crate) supervisor: Supervisor,
    pub(crate) by: ChangedBy,
    pub(crate) reply: oneshot::Sender<Result<Changed, SupervisorError>>,
    /// Keeps the next caller from reading the specification until this change is done.
    pub(crate) _turn: OwnedMutexGuard<()>,
}

/// Returns the error for a list with a child that could not be started as specified.
fn refusal(failure: Failure) -> SupervisorError {
    AdminError::StartFailed(ExitReason::Failed(failure))
}

impl Core {
    /// Queues a change like a call. Dropping it fails the call with `ShuttingDown`.
    pub(super) fn queue_change(&mut self, change: PendingChange) {
        if self.machine.stop_cause().is_some() {
            return;
        }
        if !self.machine.is_idle() && !self.is_dynamic() {
            let ids = change.supervisor.children.iter().map(Child::id);
            self.requested_ids.extend(ids.cloned());
        }
        self.changes.push_back(change);
        self.machine.queue_change(self.now());
    }

    /// Applies the pending changes whose turn has come.
    pub(super) fn make_changes(&mut self, cell: &SupervisorCell) {
        loop {
            // From the drain on, the supervisor drops the factories of the children that will not
            // start again. A change could list such a child.
            if self.machine.stop_cause().is_some() {
                self.changes.clear();
            }
            if !self.machine.awaits_change() || self.has_commands_left {
                return;
            }

            let change = self.changes.pop_front();
            let outcome = change.map(|change| {
                (
                    self.change(cell, change.supervisor, change.by),
                    change.reply,
                )
            });
            self.machine.end_change(self.now());
            self.execute_commands(cell);
            if let Some((changed, reply)) = outcome {
                // The change stands even if the caller has stopped waiting.
                let _ = reply.send(changed);
            }
        }
    }

    /// Applies the settings and children of `supervisor`. New children are added but not started.
    /// After an error, the settings and the children are unchanged.
    fn change(
        &mut self,
        cell: &SupervisorCell,
        mut supervisor: Supervisor,
        by: ChangedBy,
    ) -> Result<Changed, SupervisorError> {
        // The external configuration overrides the new values too. `false` means that the
        // supervisor is not new, so its configured number of workers is not applied again.
        if let Some(tune) = cell.log.tune() {
            tune.supervisor(&cell.path, &mut supervisor, false);
        }
        let Supervisor {
            flags,
            children,
            equal,
            ..
        } = supervisor;
        let specs: Vec<_> = children.iter().map(|child| child.spec.clone()).collect();

        // Build all new children before changing anything, because building can fail.
        let mut made = HashMap::new();
        // The new list of a dynamic supervisor applies only when that supervisor restarts.
        if self.machine.flags().strategy != Strategy::Dynamic {
            if by == ChangedBy::Program {
                self.check_kinds(&specs)?;
                self.check_start_order(&specs)?;
            }
            for child in &children {
                if self.machine.child_by_id(&child.spec.id).is_none() {
                    let entry = ChildEntry::build(cell, child, &ChildSite::new(cell, None));
                    made.insert(child.spec.id.clone(), entry.map_err(refusal)?);
                }
            }
        }

        let reconfigured = specs
            .iter()
            .filter_map(|spec| Some((self.running_with_other_terms(spec)?, spec)));
        let reconfigured: Vec<_> = reconfigured.collect();
        let changed = self.machine.change(flags, &specs);
        let mut changed = changed.map_err(AdminError::Invalid)?;
        let abandons_hung = self.machine.flags().abandon_hung;
        cell.abandons_hung.store(abandons_hung, Ordering::Relaxed);
        *cell.strategy.locked() = self.machine.flags().strategy;

        for (key, spec) in reconfigured {
            self.with(key, |entry| entry.reconfigure(spec));
        }

        // `Machine::change` has validated the list, and has updated the existing children.
        for child in &children {
            if let Some(entry) = made.remove(&child.spec.id)
                && let Ok(key) = self.machine.add(child.spec.clone(), entry)
            {
                self.machine.set_specified(key, !child.spec.leaves());
                self.assign_key(key);

                // No start is scheduled, so callers must not wait for one.
                if by == ChangedBy::Program {
                    self.with(key, |entry| entry.mark(AddressState::Stopped));
                }
            }
        }

        // From now on, a restart of the supervisor itself uses these children.
        let keys = self.keys_of(&children);
        if self.is_dynamic() {
            self.match_listed(&specs, &keys, &mut changed);
        }
        let order: Vec<_> = keys.iter().flatten().copied().collect();
        self.machine.reorder(&order);
        self.initial = children.into_iter().zip(keys).collect();
        self.initial.retain(|(child, _)| !child.spec.leaves());
        self.unreleased.clear();
        self.keep_factory(cell, equal);
        for key in self.initial.iter().filter_map(|(_, key)| *key) {
            self.machine.set_specified(key, true);
        }
        self.machine.apply_change(self.now());

        // The new settings may have raised `children_max`, so servers check for a free slot again.
        self.announce_vacancy();
        Ok(changed)
    }

    /// Rejects a specification for an existing child that would keep running as something else.
    fn check_kinds(&self, specs: &[ChildSpec]) -> Result<(), SupervisorError> {
        for spec in specs {
            let key = self.machine.child_by_id(&spec.id);
            let Some((key, child)) = key.zip(key.and_then(|key| self.machine.child(key))) else {
                continue;
            };

            let control = child.handle().kind.spawned();
            if control.is_some_and(|control| control.has_handle) {
                return Err(AdminError::AlreadyStarted(key));
            }
            if child.spec().role != spec.role {
                let id = &spec.id;
                return Err(refusal(Failure::msg(format!(
                    "child {id:?} cannot change between a worker and a supervisor; delete it first"
                ))));
            }
        }
        Ok(())
    }

    /// Rejects a list in which a child would start before a sibling that it uses. Unlisted children
    /// start last.
    fn check_start_order(&self, specs: &[ChildSpec]) -> Result<(), SupervisorError> {
        let listed: HashSet<_> = specs.iter().map(|spec| &*spec.id).collect();
        let is_sibling = |id| listed.contains(id) || self.machine.child_by_id(id).is_some();

        let mut reached = HashSet::new();
        for spec in specs {
            // The path that a subtree uses may lead back into it.
            reached.insert(&*spec.id);

            // An existing child keeps its factory, and therefore its dependencies.
            let key = self.machine.child_by_id(&spec.id);
            let present = key.and_then(|key| self.machine.child(key));
            for name in present.map_or(spec, |child| child.spec()).uses() {
                if ids_in(name).any(is_sibling) && !ids_in(name).any(|id| reached.contains(id)) {
                    let error = SiblingError::StartsLater { name: name.clone() };
                    let text = format!("child {:?}: {error}", spec.id);
                    return Err(refusal(Failure::with_text(error, text)));
                }
            }
        }
        Ok(())
    }

    /// Corrects the outcome for a dynamic supervisor, whose machine finds no child by its ID.
    fn match_listed(&self, specs: &[ChildSpec], keys: &[Option<ChildKey>], outcome: &mut Changed) {
        outcome.missing.clear();
        for (spec, key) in specs.iter().zip(keys) {
            match key.and_then(|key| self.machine.child(key)) {
                Some(_) => outcome.changed.push(spec.id.clone()),
                None => outcome.missing.push(spec.id.clone()),
            }
        }
    }

    /// Returns the running child whose restart type or shutdown `spec` would change.
    fn running_with_other_terms(&self, spec: &ChildSpec) -> Option<ChildKey> {
        let key = self.machine.child_by_id(&spec.id)?;
        let child = self.machine.child(key)?;
        let differs =
            child.spec().restart != spec.restart || child.spec().shutdown != spec.shutdown;
        (differs && matches!(child.status(), Status::Starting | Status::Running)).then_some(key)
    }

    /// Prepares a restart of the supervisor: added children are removed, and removed ones return.
    pub(super) fn restore_specification(&mut self, cell: &SupervisorCell) {
        // The removal comes first, because an added child may have the ID of one that returns.
        let keep: Vec<_> = self.initial.iter().filter_map(|(_, key)| *key).collect();
        self.machine.renew(&keep);
        self.execute_removals();
        self.listed.clear();

        for index in 0..self.initial.len() {
            let (child, key) = self.initial[index].clone();
            self.initial[index].1 = match key.filter(|key| self.machine.child(*key).is_some()) {
                Some(key) => {
                    self.machine.respecify(key, &child.spec);
                    self.list(&child.spec.id, key);
                    Some(key)
                }
                None => self.add(cell, &child, None).inspect_err(|error| {
                    tracing::error!(path = %cell.path, %error, "the supervisor restarts without one of its children");
                }).ok(),
            };
            if let Some((removed, restored)) = key.zip(self.initial[index].1) {
                self.machine.pass_hold(removed, restored);
            }
        }
        let order: Vec<_> = self.initial.iter().filter_map(|(_, key)| *key).collect();
        self.machine.reorder(&order);
    }

    /// Keeps the factory of a pool for its resizes. A root has no handle that could resize it.
    pub(crate) fn keep_factory(&mut self, cell: &SupervisorCell, factory: Option<Equal>) {
        let Some(factory) = factory else { return };
        self.size_in_code = Some(factory.size_in_code);
        if !cell.is_root() {
            self.factory = Some(factory);
        }
    }

    /// Returns the number of workers or partitions in the specification, including removed ones.
    pub(crate) fn member_count(&self) -> usize {
        let initial = self.initial.iter().map(|(child, _)| child);
        let children = initial.chain(self.unreleased.values());
        children.filter_map(Child::number).count()
    }

    /// Returns the numbers of the workers or partitions that have been added but never started.
    pub(crate) fn unstarted_members(&self) -> Vec<usize> {
        let is_unstarted = |key| {
            self.machine
                .child(key)
                .is_some_and(|child| child.generation() == 0)
        };
        let unstarted = self
            .initial
            .iter()
            .filter(|(_, key)| key.is_some_and(is_unstarted));
        unstarted.filter_map(|(child, _)| child.number()).collect()
    }

    /// Returns the current size of a pool, if `changed` has the same size in the code as before.
    pub(crate) fn size_to_keep(&self, changed: &Supervisor) -> Option<usize> {
        let before = self.size_in_code?;
        let is_same = changed.equal.as_ref()?.size_in_code == before;
        let size = is_same.then(|| self.member_count());
        size.filter(|size| *size > 0)
    }

    /// Returns the current specification of a pool. It omits the workers that were removed, so that
    /// the factory builds their replacements.
    pub(crate) fn pool_specification(&self, cell: &SupervisorCell) -> Supervisor {
        let is_present =
            |key: &Option<ChildKey>| key.is_some_and(|key| self.machine.child(key).is_some());
        let kept = self
            .initial
            .iter()
            .filter(|(child, key)| child.number().is_none() || is_present(key));
        Supervisor {
            id: cell.path.clone(),
            flags: self.machine.flags().clone(),
            children: kept.map(|(child, _)| child.clone()).collect(),
            equal: self.factory.clone(),
            drains_by_default: cell.drains_by_default,
            tune: None,
        }
    }

    /// Returns the present child for each child of a new list.
    fn keys_of(&self, children: &[Child]) -> Vec<Option<ChildKey>> {
        if !self.is_dynamic() {
            let key_of = |child: &Child| self.machine.child_by_id(&child.spec.id);
            return children.iter().map(key_of).collect();
        }

        // Dynamic children may share an ID, so those of the previous list are matched in order.
        let mut listed: HashMap<_, VecDeque<_>> = HashMap::new();
        for (child, key) in &self.initial {
            listed.entry(&child.spec.id).or_default().extend(*key);
        }
        let key_of = |child: &Child| listed.get_mut(&child.spec.id)?.pop_front();
        children.iter().map(key_of).collect()
    }
}
