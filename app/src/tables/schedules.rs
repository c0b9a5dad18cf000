//! The schedules that an app declares, and the counts of all schedules.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use treewarden_runtime::MetricFamily;

use crate::base::{AppError, Range, check_name};
use crate::protocol::{Cron, PAYLOAD_BYTES_MAX, declared_timer};

pub(crate) struct Declared {
    /// The entity as `type/key`.
    pub(crate) entity: String,
    pub(crate) range: Range,
    pub(crate) cron: Cron,
    pub(crate) command: Bytes,
}

/// The declared schedules by the names of their timers, and the counts of all schedules.
#[derive(Default)]
pub(crate) struct Schedules {
    pub(crate) declared: BTreeMap<String, Declared>,
    pub(crate) runs: Arc<AtomicU64>,
    pub(crate) overlaps: Arc<AtomicU64>,
    pub(crate) late_runs: Arc<AtomicU64>,
}

impl Schedules {
    /// Adds a schedule, or fails with the reason why its command cannot be stored.
    pub(crate) fn declare(
        &mut self,
        name: &str,
        declared: Result<Declared, String>,
    ) -> Result<(), AppError> {
        check_name("schedule", name)?;
        let invalid =
            |cause| AppError::Invalid(format!("failed to add the schedule {name:?}: {cause}"));
        let declared = declared.map_err(invalid)?;
        let timer = declared_timer(name);
        if declared.command.len() > PAYLOAD_BYTES_MAX {
            let bytes = declared.command.len();
            return Err(invalid(format!(
                "its command has {bytes} bytes; the limit is {PAYLOAD_BYTES_MAX}"
            )));
        }
        if self.declared.contains_key(&timer) {
            return Err(invalid(
                "the app already has a schedule with this name".into(),
            ));
        }
        self.declared.insert(timer, declared);
        Ok(())
    }

    /// Returns the declaration of a timer of the entity `type/key`.
    pub(crate) fn declared(&self, entity: &str, timer: &str) -> Option<&Declared> {
        self.declared
            .get(timer)
            .filter(|schedule| schedule.entity == entity)
    }

    pub(crate) fn metrics(&self, app: &str) -> [MetricFamily; 3] {
        [
            (
                "app_schedule_runs_total",
                "Runs of cron schedules.",
                &self.runs,
            ),
            (
                "app_schedule_overlaps_total",
                "Runs that were skipped, because an earlier run's activity had not ended.",
                &self.overlaps,
            ),
            (
                "app_schedule_late_runs_total",
                "Runs that were so late that the following ones were skipped.",
                &self.late_runs,
            ),
        ]
        .map(|(name, help, count)| {
            MetricFamily::counter(name, help).sample(
                [("app", app.to_owned().into())],
                count.load(Ordering::Relaxed) as f64,
            )
        })
    }
}
