//! Reports a singleton that has had no holder for a long time, in the log and in the health checks.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{HealthProblem, System};

use super::config::SingletonConfig;

/// How long a vacancy may exceed the singleton's own waiting periods before it is reported.
const GRACE: Duration = Duration::from_secs(10);

const REASON: &str = "no member runs the singleton";

/// Dropping this value removes its health check.
pub(super) struct Vacancy {
    name: Arc<str>,
    tolerated: Duration,
    /// When the current vacancy is reported. It is `None` while there is a holder.
    report_at: Option<Duration>,
    /// The cause of the vacancy, once it has been reported.
    reported: Arc<Mutex<Option<String>>>,
}

impl Vacancy {
    pub(super) fn new(system: &System, name: &str, config: &SingletonConfig) -> Self {
        let reported = Arc::new(Mutex::new(None::<String>));
        let weak = Arc::downgrade(&reported);
        let component = format!("singleton/{name}");
        system.health().add(move || {
            let cause = weak.upgrade()?.locked().clone();
            let problem = |cause| HealthProblem::degraded(&component, REASON).with_detail(cause);
            Some(Vec::from_iter(cause.map(problem)))
        });

        Self {
            name: name.into(),
            tolerated: config.margin.max(config.settling).saturating_add(GRACE),
            report_at: None,
            reported,
        }
    }

    /// Records why the singleton has no holder, or `None` if it has one.
    pub(super) fn observe(&mut self, now: Duration, cause: Option<String>) {
        let Some(cause) = cause else {
            self.report_at = None;
            *self.reported.locked() = None;
            return;
        };

        let report_at = *self
            .report_at
            .get_or_insert(now.saturating_add(self.tolerated));
        if now >= report_at && self.reported.locked().replace(cause.clone()).is_none() {
            tracing::warn!(singleton = &*self.name, cause, "{REASON}");
        }
    }

    /// Returns when to call [`observe`](Self::observe) again if nothing changes.
    pub(super) fn poll_timeout(&self) -> Option<Duration> {
        self.report_at.filter(|_| self.reported.locked().is_none())
    }
}
