//! An entity's side of its cron schedules.

use bytes::Bytes;
use treewarden_persistence::outbox::plumbing::now_ms;

use super::{Admission, Recorder, Writes};
use crate::protocol::{
    ActivityStage, ActivityTimer, CORRECTION_MS, NO_REPLY, Refusal, Tick, Timer, declared_name,
};
use crate::tables::Messaging;

impl Tick {
    /// Counts this run, and returns the timer of the next one.
    pub(crate) fn finish(
        &self,
        messaging: &Messaging,
        command: &Bytes,
        now_ms: u64,
        writes: &mut Writes,
    ) -> Result<Timer, Refusal> {
        let after = |ms| self.cron.next_run(ms, command.clone());
        writes.count(&messaging.declared.schedules.runs);
        let next = after(self.due_ms)?;
        if next.at_ms > Some(now_ms) {
            return Ok(next);
        }
        writes.count(&messaging.declared.schedules.late_runs);
        after(now_ms)
    }
}

impl Recorder {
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
        let declared = messaging.declared.schedules.declared(entity, timer);
        if declared.is_some_and(|it| it.cron != tick.cron || it.command != command) {
            return self.admit_declared(messaging, entity, timer).await;
        }
        if of_app.is_some() && declared.is_none() {
            tracing::warn!(target: "treewarden::app", schedule = of_app, entity, "removing a schedule that this release does not declare");
            return self.set_timer(messaging, entity, timer, None, writes).await;
        }
        if (tick.valid_from_ms..tick.due_ms).contains(&now_ms) {
            // The clock has gone back during the delivery. A new timer waits without failing.
            let same = self.timer(entity, timer).await?;
            return self.set_timer(messaging, entity, timer, same, writes).await;
        }
        if now_ms >= tick.due_ms {
            let name = of_app.unwrap_or(timer);
            let is_earlier_run = |it: &str| {
                ActivityTimer::parse(it)
                    .is_some_and(|it| it.name == name && it.stage != ActivityStage::Cancelled)
            };
            if !self
                .timer_names(entity, |names| names.into_iter().any(is_earlier_run))
                .await?
            {
                return Ok(Admission::New);
            }
            writes.count(&messaging.declared.schedules.overlaps);
        }
        let next = tick
            .cron
            .next_run(now_ms, Bytes::copy_from_slice(command))?;
        self.set_timer(messaging, entity, timer, Some(next), writes)
            .await
    }

    /// Sets the timer of a schedule that this node's app declares.
    pub(super) async fn admit_declared(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        name: &str,
    ) -> Result<Admission, Refusal> {
        let Some(declared) = messaging.declared.schedules.declared(entity, name) else {
            return Ok(Admission::Repeated(NO_REPLY));
        };
        let mut timer = declared.cron.next_run(now_ms(), declared.command.clone())?;
        let latest = declared
            .cron
            .next_run(now_ms() + CORRECTION_MS, Bytes::new())?;
        // A run that is overdue still takes place, and one that has taken place is not repeated.
        if let Some(stored) = self.timer(entity, name).await?
            && stored.at_ms <= latest.at_ms
            && (stored.cron == timer.cron || stored.at_ms <= Some(now_ms()))
        {
            timer.at_ms = stored.at_ms;
        }
        self.set_timer(messaging, entity, name, Some(timer), Writes::default())
            .await
    }

    async fn set_timer(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        name: &str,
        timer: Option<Timer>,
        mut writes: Writes,
    ) -> Result<Admission, Refusal> {
        let changes = [(name.into(), timer)].into();
        self.record_timers(messaging, entity, changes, now_ms(), &mut writes)
            .await?;
        Ok(Admission::Recorded(writes))
    }
}
