//! Checks that the runtime polls tasks.
//!
//! Each probe spawns an empty task, unless the previous one is still pending. The process is not
//! live if a task has waited for ten seconds. Probes thus return at once, and nothing runs between
//! them.

use std::{
    sync::{Arc, Mutex, Weak},
    time::{Duration, Instant},
};

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use super::{HealthReason, HealthReport};

/// How long an empty task may wait until it is polled.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// The sans-I/O state machine of the liveness check.
#[derive(Debug, Default)]
pub(crate) struct Liveness {
    waits: Option<Wait>,
}

#[derive(Debug)]
enum Wait {
    Since(Instant),
    /// The runtime has dropped the task.
    Void,
}

impl Liveness {
    /// Returns the report, and whether the caller must spawn a task.
    pub(crate) fn ask(&mut self, now: Instant) -> (HealthReport, bool) {
        match &self.waits {
            None => {
                self.waits = Some(Wait::Since(now));
                (HealthReport::ok(), true)
            }
            Some(Wait::Since(since)) => {
                let waited = now.saturating_duration_since(*since);
                let report = if waited >= WAIT_MAX {
                    HealthReport::down(vec![HealthReason::new(
                        "runtime",
                        Some(waited),
                        "no worker thread has polled an empty task; all are blocked or overloaded",
                    )])
                } else {
                    HealthReport::ok()
                };
                (report, false)
            }
            Some(Wait::Void) => {
                let why = HealthReason::new("runtime", None, "the tokio runtime has shut down");
                (HealthReport::down(vec![why]), false)
            }
        }
    }

    /// Records that the task was polled, or that it was dropped without being polled.
    pub(crate) fn answered(&mut self, polled: bool) {
        self.waits = if polled { None } else { Some(Wait::Void) };
    }
}

/// The driver, which spawns the empty task on a runtime.
#[derive(Debug, Default)]
pub(crate) struct Pulse(Arc<Mutex<Liveness>>);

impl Pulse {
    pub(crate) fn ask(&self, runtime: &Handle) -> HealthReport {
        let (report, spawn) = self.0.locked().ask(Instant::now());
        if spawn {
            let mut probe = Probe {
                liveness: Arc::downgrade(&self.0),
                polled: false,
            };
            task::spawn_on(runtime, async move { probe.note_polled() });
        }
        report
    }
}

/// Reports on drop whether the task was polled.
struct Probe {
    liveness: Weak<Mutex<Liveness>>,
    polled: bool,
}

impl Probe {
    fn note_polled(&mut self) {
        self.polled = true;
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        if let Some(liveness) = self.liveness.upgrade() {
            liveness.locked().answered(self.polled);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_is_live_until_a_task_has_waited_ten_seconds() {
        let begin = Instant::now();
        let mut liveness = Liveness::default();
        let mut ask = |seconds| {
            let (report, spawns) = liveness.ask(begin + Duration::from_secs(seconds));
            (report.is_ready(), spawns)
        };
        assert_eq!(
            [ask(0), ask(9), ask(10)],
            [(true, true), (true, false), (false, false)]
        );
        liveness.answered(true);
        assert!(liveness.ask(begin + Duration::from_secs(11)).0.is_ready());
        liveness.answered(false);
        assert!(!liveness.ask(begin + Duration::from_secs(12)).0.is_ready());
    }

    #[test]
    fn stopped_runtime_is_not_live() {
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        let runtime = runtime.expect("it can be made");
        let pulse = Pulse::default();
        let handle = runtime.handle().clone();
        assert!(pulse.ask(&handle).is_ready());
        drop(runtime);
        assert!(!pulse.ask(&handle).is_ready());
    }
}
