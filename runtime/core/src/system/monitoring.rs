//! The events and the configuration that a system reports.

use std::sync::Arc;

use super::System;
use crate::monitoring::{
    event::{EventSink, SystemEvent},
    setup::Setup,
};

impl System {
    /// Installs the sink that `make` returns, unless the system already has one. Returns the
    /// installed sink, which is never replaced.
    pub fn event_sink_or(&self, make: impl FnOnce() -> Arc<dyn EventSink>) -> &Arc<dyn EventSink> {
        self.event_sink().get_or_init(make)
    }

    /// Returns whether the system has an event sink.
    pub fn has_event_sink(&self) -> bool {
        self.event_sink().get().is_some()
    }

    /// Emits an event. `describe` is called only if the system has an event sink.
    ///
    /// ```
    /// use treewarden_runtime::{SystemEvent, System};
    ///
    /// let system = System::new("shop");
    /// system.emit_event(|| SystemEvent::new("deploy", "deploy.done", "version 3.2"));
    /// ```
    pub fn emit_event(&self, describe: impl FnOnce() -> SystemEvent) {
        if let Some(sink) = self.event_sink().get() {
            let event = describe();
            if let Err(panic) = crate::failure::panics::contain(|| sink.record(event)) {
                tracing::error!(%panic, "the event sink panicked; the event is lost");
            }
        }
    }

    /// Returns the configuration of all trees and nodes, and whatever was [added](Self::setups).
    /// Children with the same configuration are listed once. With many children this can take a few
    /// milliseconds, but it does not block them.
    pub fn read_setups(&self) -> Vec<Setup> {
        let mut setups = self.setups_of_roots();
        setups.extend(self.setups().read());
        setups
    }
}
