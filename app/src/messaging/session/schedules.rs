//! An entity's side of its cron schedules.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::outbox::plumbing::now_ms;

use super::{Admission, Session, Timer, Writes};
use crate::entity::{NO_REPLY, Refusal};
use crate::messaging::activities::records::{Stage, TimerName};
use crate::messaging::schedules::{CORRECTION_MS, Cron, declared_name};
use crate::messaging::{Messaging, Trace};

/// A run of the schedule whose timer has this name and ID.
#[derive(Serialize, Deserialize)]
pub(crate) struct Tick {
    pub(crate) name: String,
    pub(crate) id: u64,
    pub(crate) due_ms: u64,
    pub(crate) cron: Cron,
    /// Before this time, the timer is from a wrong clock.
    pub(crate) valid_from_ms: u64,
    pub(crate) timeline: Option<u64>,
    pub(crate) trace: Option<Trace>,
}

impl Tick {
    /// Counts this run, and returns the timer of the next one.
    pub(super) fn finish(
        &self,
        messaging: &Messaging,
        command: &Bytes,
        now_ms: u64,
        writes: &mut Writes,
    ) -> Result<Timer, Refusal> {
        let after = |ms| {
            self.cron
                .timer(ms, command.clone())
                .map_err(Refusal::rejected)
        };
        writes
            .marks
            .push(Box::new(messaging.schedules.runs.clone()));
        let next = after(self.due_ms)?;
        if next.at_ms > Some(now_ms) {
            return Ok(next);
        }
        writes
            .marks
            .push(Box::new(messaging.schedules.late_runs.clone()));
        after(now_ms)
    }
}

impl Session {
    /// Decides whether the handler of a pending schedule runs, or only its timer changes.
    pub(super) async fn admit_tick(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        tick: &Tick,
        command: &[u8],
    ) -> Result<Admission, Refusal> {
        let (timer, now_ms, mut writes) = (&*tick.name, now_ms(), Writes::default());
        let of_app = declared_name(timer);
        let declared = messaging.schedules.declared(entity, timer);
        if declared.is_some_and(|it| it.cron != tick.cron || it.command != command) {
            return self.admit_declared(messaging, entity, timer).await;
        }
        if of_app.is_some() && declared.is_none() {
            tracing::warn!(target: "treewarden::app", schedule = of_app, entity, "removing a schedule that this release does not declare");
            return self
                .set_timer(messaging, (entity, timer), None, writes)
                .await;
        }
        if (tick.valid_from_ms..tick.due_ms).contains(&now_ms) {
            // The clock has gone back during the delivery. A new timer waits without failing.
            let same = self.timer(entity, timer).await?;
            return self
                .set_timer(messaging, (entity, timer), same, writes)
                .await;
        }
        if now_ms >= tick.due_ms {
            let name = of_app.unwrap_or(timer);
            let is_earlier_run = |it: &str| {
                TimerName::parse(it)
                    .is_some_and(|it| it.name == name && it.stage != Stage::Cancelled)
            };
            if !self
                .timer_names(entity, |names| names.into_iter().any(is_earlier_run))
                .await?
            {
                return Ok(Admission::New);
            }
            writes
                .marks
                .push(Box::new(messaging.schedules.overlaps.clone()));
        }
        let next = tick
            .cron
            .timer(now_ms, Bytes::copy_from_slice(command))
            .map_err(Refusal::rejected)?;
        self.set_timer(messaging, (entity, timer), Some(next), writes)
            .await
    }

    /// Sets the timer of a schedule that this node's app declares.
    pub(super) async fn admit_declared(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        name: &str,
    ) -> Result<Admission, Refusal> {
        let Some(declared) = messaging.schedules.declared(entity, name) else {
            return Ok(Admission::Repeated(NO_REPLY));
        };
        let mut timer = declared
            .cron
            .timer(now_ms(), declared.command.clone())
            .map_err(Refusal::rejected)?;
        let latest = declared
            .cron
            .timer(now_ms() + CORRECTION_MS, Bytes::new())
            .map_err(Refusal::rejected)?;
        // A run that is overdue still takes place, and one that has taken place is not repeated.
        if let Some(stored) = self.timer(entity, name).await?
            && stored.at_ms <= latest.at_ms
            && (stored.cron == timer.cron || stored.at_ms <= Some(now_ms()))
        {
            timer.at_ms = stored.at_ms;
        }
        self.set_timer(messaging, (entity, name), Some(timer), Writes::default())
            .await
    }

    async fn set_timer(
        &mut self,
        messaging: &Messaging,
        (entity, name): (&str, &str),
        timer: Option<Timer>,
        mut writes: Writes,
    ) -> Result<Admission, Refusal> {
        let changes = [(name.into(), timer)].into();
        self.record_timers(messaging, entity, changes, now_ms(), &mut writes)
            .await?;
        Ok(Admission::Recorded(writes))
    }
}
