//! The schedules that an app declares.
//!
//! The owner of a range has each entity set the timers that are missing or out of date. The timer
//! of a schedule that is no longer declared ends when it is due, so a release that owns the range
//! only briefly does not remove it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use tokio::time::sleep;
use treewarden_base::backoff::grown;
use treewarden_persistence::Store;
use treewarden_runtime::{Failure, MetricFamily};

use super::Cron;
use crate::config::check_name;
use crate::entity::{NO_REPLY, ask_once, deadline};
use crate::messaging::session::{Origin, stored_timer};
use crate::messaging::timer_names::{internal, text_of};
use crate::ranges::Range;
use crate::shared::Shared;
use crate::{App, AppError};

/// The start of the names of their timers.
const DECLARED: &str = "$schedule/";
/// The first pause after an error, and the time between checks.
const PAUSE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(60));
/// This many failures take longer than a failover.
const UNLOGGED_MAX: u32 = 8;

/// Returns the name of the app's schedule that a timer stands for.
pub(crate) fn declared_name(timer: &str) -> Option<&str> {
    text_of(timer)?.strip_prefix(DECLARED)
}

pub(crate) struct Declared {
    entity_type: &'static str,
    key: String,
    pub(crate) cron: Cron,
    pub(crate) command: Bytes,
}

/// The declared schedules by the names of their timers, and the counts of all schedules.
#[derive(Default)]
pub(crate) struct Schedules {
    declared: BTreeMap<String, Declared>,
    pub(crate) runs: Arc<AtomicU64>,
    pub(crate) overlaps: Arc<AtomicU64>,
    pub(crate) late_runs: Arc<AtomicU64>,
}

impl Schedules {
    pub(crate) fn declare(
        &mut self,
        name: &str,
        cron: Cron,
        entity_type: &'static str,
        call: Result<(String, Bytes), String>,
    ) -> Result<(), AppError> {
        check_name("schedule", name)?;
        let invalid =
            |cause| AppError::Invalid(format!("failed to add the schedule {name:?}: {cause}"));
        let ((key, command), timer) =
            (call.map_err(invalid)?, internal(&[DECLARED, name].concat()));
        if self.declared.contains_key(&timer) {
            return Err(invalid(
                "the app already has a schedule with this name".into(),
            ));
        }
        self.declared.insert(
            timer,
            Declared {
                entity_type,
                key,
                cron,
                command,
            },
        );
        Ok(())
    }

    /// Returns the declaration of a timer of the entity `type/key`.
    pub(crate) fn declared(&self, entity: &str, timer: &str) -> Option<&Declared> {
        self.declared.get(timer).filter(|it| it.entity() == entity)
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

impl Declared {
    fn entity(&self) -> String {
        [self.entity_type, "/", &self.key].concat()
    }

    async fn keep(&self, timer: &str, shared: &Shared, store: &Store) {
        let mut failures = 0;
        loop {
            let Err(error) = self.check(timer, shared, store).await else {
                failures = 0;
                sleep(PAUSE.1).await;
                continue;
            };
            failures += 1;
            if failures > UNLOGGED_MAX {
                tracing::warn!(target: "treewarden::app", schedule = declared_name(timer), %error, "failed to set a schedule; retrying");
            }
            sleep(grown(PAUSE.0, PAUSE.1, 2.0, failures)).await;
        }
    }

    async fn check(&self, timer: &str, shared: &Shared, store: &Store) -> Result<(), Failure> {
        let state = shared.messaging().range(Range::of(&self.key), store);
        state.timers.catch_up().await?;
        let stored = stored_timer(&state.timers, &self.entity(), timer).await?;
        if stored
            .is_some_and(|it| it.cron.as_deref() == Some(&self.cron) && it.command == self.command)
        {
            return Ok(());
        }
        let (origin, deadline) = (
            Origin::Declared {
                timer: timer.into(),
            },
            deadline(shared.call_timeout),
        );
        let response = ask_once(
            shared,
            self.entity_type,
            &self.key,
            NO_REPLY,
            &origin,
            deadline,
        )
        .await?;
        response
            .map(drop)
            .map_err(|refusal| Failure::msg(refusal.cause))
    }
}

pub(crate) fn install(app: &mut App, schedules: &Schedules) {
    if schedules.declared.is_empty() {
        return;
    }
    let shared = app.shared.clone();
    app.deployment
        .for_each_store("schedules", move |ranges, store| {
            let shared = shared.clone();
            async move {
                let mut keeping = Vec::new();
                for (timer, declared) in &shared.messaging().schedules.declared {
                    if ranges.iter().any(|range| range == Range::of(&declared.key)) {
                        keeping.push(declared.keep(timer, &shared, &store));
                    }
                }
                join_all(keeping).await;
                std::future::pending().await
            }
        });
}
