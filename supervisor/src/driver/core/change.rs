//! Applies new settings and child specifications to a running supervisor.

use std::collections::HashMap;
use std::sync::atomic::Ordering;

use treewarden_runtime::ExitReason;

use super::Core;
use crate::driver::SupervisorCell;
use crate::error::CallError;
use crate::machine::{AdminError, Changed, Strategy};
use crate::spec::Child;
use crate::spec::Supervisor;

impl Core {
    /// Applies the pending changes, unless a child is being started or stopped.
    pub(super) fn make_changes(&mut self, cell: &SupervisorCell) {
        while self.machine.is_idle()
            && let Some((supervisor, reply)) = self.changes.pop_front()
        {
            let changed = self.change(cell, *supervisor);
            self.execute_commands(cell);
            // The change stands even if the caller has stopped waiting.
            let _ = reply.send(changed);
        }
    }

    /// Applies the settings and children of `supervisor`. New children are added but not started.
    /// After an error, the settings and the children are unchanged.
    fn change(
        &mut self,
        cell: &SupervisorCell,
        mut supervisor: Supervisor,
    ) -> Result<Changed, CallError> {
        // The external configuration overrides the new values too. `false` means that the
        // supervisor is not new, so its configured number of workers is not applied again.
        if let Some(tune) = cell.log.tune() {
            tune.supervisor(&cell.path, &mut supervisor, false);
        }
        let Supervisor {
            flags, children, ..
        } = supervisor;
        let specs: Vec<_> = children.iter().map(|child| child.spec.clone()).collect();

        // Build all new children before changing anything, because building can fail.
        let mut made = HashMap::new();
        // Dynamic children cannot be matched by ID, so their new list applies only when the
        // supervisor restarts.
        if self.machine.flags().strategy != Strategy::Dynamic {
            for child in &children {
                if self.machine.child_by_id(&child.spec.id).is_none() {
                    // `None` means that the tree is already built.
                    let entry = self.make(cell, child, None);
                    let entry = entry
                        .map_err(|failure| AdminError::StartFailed(ExitReason::Failed(failure)))?;
                    made.insert(child.spec.id.clone(), entry);
                }
            }
        }

        let changed = self.machine.change(flags, &specs);
        let changed = changed.map_err(AdminError::Invalid)?;
        let abandons_hung = self.machine.flags().abandon_hung;
        cell.abandons_hung.store(abandons_hung, Ordering::Relaxed);

        // `Machine::change` has validated the list, and has updated the existing children.
        for child in &children {
            if let Some(entry) = made.remove(&child.spec.id)
                && let Ok(key) = self.machine.add(child.spec.clone(), entry)
            {
                self.assign_key(key);
            }
        }

        let keyed = |child: Child| {
            let key = self.machine.child_by_id(&child.spec.id);
            (child, key)
        };
        // From now on, a restart of the supervisor itself uses these children.
        self.initial = children.into_iter().map(keyed).collect();
        let order: Vec<_> = self.initial.iter().filter_map(|(_, key)| *key).collect();
        self.machine.reorder(&order);

        // The new settings may have raised `children_max`, so servers check for a free slot again.
        self.announce_vacancy();
        Ok(changed)
    }
}
