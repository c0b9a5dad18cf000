//! Keeps the timers of the app's schedules in place.
//!
//! The owner of a range has each entity set the timers that are missing or out of date. The timer
//! of a schedule that is no longer declared ends when it is due, so a release that owns the range
//! only briefly does not remove it.

use std::time::Duration;

use tokio::time::sleep;
use treewarden_base::backoff::grown;
use treewarden_base::join::join_all;
use treewarden_persistence::Store;
use treewarden_runtime::Failure;

use crate::client::ask_or_fail;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::{NO_REPLY, Origin, declared_name};
use crate::tables::{Declared, Messaging, Schedules, stored_timer};

/// The first pause after an error.
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(100);
/// The time between checks, which is also the longest pause after an error.
const CHECK_EVERY: Duration = Duration::from_secs(60);
/// This many failures take longer than a failover.
const UNLOGGED_MAX: u32 = 8;

impl Declared {
    async fn maintain(&self, timer: &str, shared: &Shared, store: &Store) {
        let mut failures = 0;
        loop {
            let Err(error) = self.check(timer, shared, store).await else {
                failures = 0;
                sleep(CHECK_EVERY).await;
                continue;
            };
            failures += 1;
            if failures > UNLOGGED_MAX {
                tracing::warn!(target: "treewarden::app", schedule = declared_name(timer), %error, "failed to set a schedule; retrying");
            }
            sleep(grown(RETRY_PAUSE_MIN, CHECK_EVERY, 2.0, failures)).await;
        }
    }

    async fn check(&self, timer: &str, shared: &Shared, store: &Store) -> Result<(), Failure> {
        let state = shared.get::<Messaging>().range(self.range, store);
        state.timers.catch_up().await?;
        let stored = stored_timer(&state.timers, &self.entity, timer).await?;
        if stored.is_some_and(|timer| {
            timer.cron.as_deref() == Some(&self.cron) && timer.command == self.command
        }) {
            return Ok(());
        }
        let origin = Origin::Declared {
            timer: timer.into(),
        };
        ask_or_fail(shared, &self.entity, NO_REPLY, &origin).await
    }
}

pub(super) fn install(wiring: &mut Wiring, schedules: &Schedules) {
    if schedules.declared.is_empty() {
        return;
    }
    let shared = wiring.shared.clone();
    wiring
        .deployment
        .for_each_store("schedules", move |ranges, store| {
            let shared = shared.clone();
            async move {
                let mut timers = Vec::new();
                for (timer, declared) in &shared.get::<Messaging>().declared.schedules.declared {
                    if ranges.iter().any(|range| range == declared.range) {
                        timers.push(declared.maintain(timer, &shared, &store));
                    }
                }
                join_all(timers).await;
                std::future::pending().await
            }
        });
}
