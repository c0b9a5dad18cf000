//! Supervisors as children: a subtree. Its addresses outlive its incarnations.

use std::borrow::Cow;
use std::sync::Arc;

use treewarden_runtime::host::RestartGroup;
use treewarden_runtime::{AddressState, Failure};

use crate::driver::ChildSite;
use crate::driver::SupervisorCell;
use crate::spec::Supervisor;
use crate::spec::{ChildContext, ChildKind, Found};

pub(super) struct SupervisorKind {
    cell: Arc<SupervisorCell>,
}

impl SupervisorKind {
    pub(super) fn build(
        supervisor: &Supervisor,
        child: ChildContext,
        place: &ChildSite<'_>,
    ) -> Result<Box<dyn ChildKind>, Failure> {
        let ChildContext {
            system,
            path,
            observer,
            log,
            options,
        } = child;
        let parent = Some((observer, place));
        let cell =
            SupervisorCell::build(supervisor, path, system, log, options.dispatcher, parent)?;
        Ok(Box::new(SupervisorKind { cell }))
    }
}

impl ChildKind for SupervisorKind {
    fn kind(&self) -> Cow<'static, str> {
        self.cell.kind()
    }

    fn start(&mut self, incarnation: u64) {
        self.cell.start_as_child(incarnation);
    }

    fn stop(&mut self) {
        self.cell.order_shutdown();
    }

    fn kill(&mut self) {
        self.cell.order_kill();
    }

    /// Applies the state to every address in the subtree.
    fn mark(&mut self, state: AddressState) {
        self.cell.for_each_child(|entry| entry.mark(state));
    }

    fn join_restart_group(&mut self, group: RestartGroup) {
        self.cell.core.locked().join_outer_group(group);
        self.cell
            .for_each_child(|entry| entry.kind.join_restart_group(group));
    }

    fn discard_queue(&mut self) {
        self.cell.for_each_child(|entry| entry.kind.discard_queue());
    }

    fn release(&mut self) {
        self.cell.core.locked().release_specifications();
        self.cell.for_each_child(|entry| entry.kind.release());
    }

    fn retire(&mut self) {
        self.cell.core.locked().retire();
        self.cell.end_if_never_started();
    }

    fn find(&self, path_below: &str) -> Option<Found> {
        self.cell.find_below(path_below)
    }
}
