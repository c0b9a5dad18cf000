//! The timers, streams, tasks and other [resources](Resource) of an incarnation.

use std::{
    ptr,
    sync::{Arc, atomic::Ordering},
};

use super::{Resource, mark};
use crate::actor::{
    cell::{Core, stream_gate::StreamGate},
    tasks::Tasks,
    timer::Timers,
};

impl Core {
    /// Ends the resources of a failed incarnation ahead of its exit.
    pub(crate) fn end_resources(&self) {
        let resources = std::mem::take(&mut self.make_cold().colder().resources);
        for (_, resource) in resources {
            resource.end();
        }
    }

    /// Registers a resource that ends with the incarnation, and returns its key.
    pub(crate) fn own(&self, resource: Arc<dyn Resource>) -> usize {
        self.make_cold().colder().resources.insert(resource)
    }

    /// Unregisters `what`, which has finished. If its incarnation has ended in the meantime, the
    /// key may belong to a resource of the next incarnation, which is left in place.
    pub(crate) fn disown(&self, key: usize, what: &dyn Resource) -> Option<Arc<dyn Resource>> {
        let mut cold = self.cold()?;
        let resources = &mut cold.colder.as_mut()?.resources;
        let is_it = ptr::addr_eq(Arc::as_ptr(resources.get(key)?), what);
        is_it.then(|| resources.remove(key))
    }

    /// Returns the timers of the current incarnation. `create` runs under the lock if it has none.
    pub(crate) fn timers(&self, create: &dyn Fn() -> Arc<dyn Timers>) -> Arc<dyn Timers> {
        let mut cold = self.cold().unwrap_or_else(|| self.make_cold());
        // A handler that was abandoned while it set a timer can leave a set behind.
        let stale = cold
            .timers
            .take_if(|timers| timers.incarnation() != self.incarnation());
        let timers = cold.timers.get_or_insert_with(create).clone();
        drop(cold);

        if let Some(stale) = stale {
            stale.end();
        }
        timers
    }

    pub(crate) fn has_timers(&self) -> bool {
        let timers = self.cold().and_then(|cold| cold.timers.clone());
        timers.is_some_and(|timers| !timers.is_empty())
    }

    /// Returns the gate for a new stream. `create` runs under the lock if there is none.
    pub(crate) fn make_stream_gate(&self, create: &dyn Fn() -> Arc<StreamGate>) -> Arc<StreamGate> {
        self.marks.fetch_or(mark::HAS_STREAM, Ordering::SeqCst);
        let mut cold = self.make_cold();
        cold.colder().stream_gate.get_or_insert_with(create).clone()
    }

    pub(in crate::actor::cell) fn stream_gate(&self) -> Option<Arc<StreamGate>> {
        if !self.is_marked(mark::HAS_STREAM) {
            return None;
        }
        self.cold()?.colder.as_ref()?.stream_gate.clone()
    }

    /// Ends the streams for a drain, and returns whether all of their items have been handled.
    pub(in crate::actor::cell) fn drain_streams(&self) -> bool {
        match self.stream_gate() {
            Some(gate) => gate.drain(),
            None => true,
        }
    }

    /// Returns the task set in order to start a task, creating the set if necessary.
    pub(crate) fn tasks(&self) -> Arc<Tasks> {
        let mut cold = self.make_cold();
        let tasks = cold.colder().tasks.get_or_insert_default().clone();
        drop(cold);
        self.marks.fetch_or(mark::HAS_TASKS, Ordering::SeqCst);
        tasks
    }

    /// Stops counting the tasks of an abandoned incarnation. One of them may be scheduled on the
    /// blocked thread, where it cannot even be aborted.
    pub(in crate::actor::cell) fn forget_tasks(&self) {
        let mut cold = self.make_cold();
        if let Some(tasks) = &mut cold.colder().tasks {
            let fresh = Arc::<Tasks>::default();
            fresh.set_max(tasks.max());
            *tasks = fresh;
        }
    }

    /// Returns the task set if any task is running.
    #[inline]
    pub(crate) fn running_tasks(&self) -> Option<Arc<Tasks>> {
        if self.is_marked(mark::HAS_TASKS) {
            self.look_for_tasks()
        } else {
            None
        }
    }

    #[cold]
    fn look_for_tasks(&self) -> Option<Arc<Tasks>> {
        let tasks = self.cold()?.colder.as_ref()?.tasks.clone();
        tasks.filter(|tasks| tasks.running() > 0)
    }
}
