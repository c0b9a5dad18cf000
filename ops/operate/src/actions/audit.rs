//! The audit log of actions that were refused.

use std::{
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Severity, System, SystemEvent};

/// The log target of operator actions. [`Logs`](crate::logs::Logs) writes it at any level.
pub(crate) const AUDIT: &str = "treewarden_operate::actions";
/// A client without the token must not be able to flood the log.
const LOG_EVERY: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub(crate) struct Refusals {
    system: System,
    /// The number of refusals, and when the last one was logged.
    state: Arc<Mutex<(u64, Option<Instant>)>>,
}

impl Refusals {
    pub(crate) fn new(system: &System) -> Self {
        Self {
            system: system.clone(),
            state: Arc::default(),
        }
    }

    pub(crate) fn record(&self, reason: &str) {
        let event = SystemEvent::new("actions", "action.refused", reason);
        self.system.emit_event(|| event.severity(Severity::Warn));
        let (total, logged_at) = &mut *self.state.locked();
        *total += 1;
        if logged_at.is_none_or(|at| at.elapsed() >= LOG_EVERY) {
            *logged_at = Some(Instant::now());
            tracing::warn!(target: AUDIT, total, reason, "refused an operator action");
        }
    }
}
