//! An entity's side of its cron schedules.

use bytes::Bytes;
use treewarden_persistence::outbox::plumbing::now_ms;

use super::timers::TimerChanges;
use super::{Admission, Recorder, Writes, unavailable};
use crate::protocol::{
    ActivityStage, ActivityTimer, CORRECTION_MS, NO_REPLY, Refusal, Tick, Timer, declared_name,
};
use crate::tables::{Messaging, Row, decode_timer};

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
        let timer = &*tick.name;
        let now_ms = now_ms();
        let mut writes = Writes::default();

        // A schedule is set by a handler, or declared by the app. `app_schedule` is its name if
        // some release has declared it, and `declared` is its definition if this release does.
        let app_schedule = declared_name(timer);
        let declared = messaging.declared.schedules.declared(entity, timer);

        // The timer may have been set by a release that declared the schedule differently.
        let is_outdated = declared
            .is_some_and(|declared| declared.cron != tick.cron || declared.command != command);
        if is_outdated {
            return self.admit_declared(messaging, entity, timer).await;
        }
        if app_schedule.is_some() && declared.is_none() {
            tracing::warn!(target: "treewarden::app", schedule = app_schedule, entity, "removing a schedule that this release does not declare");
            return self.set_timer(messaging, entity, timer, None, writes).await;
        }

        if (tick.valid_from_ms..tick.due_ms).contains(&now_ms) {
            // The clock has gone back during the delivery. A new timer waits without failing.
            let same = self.timer(entity, timer).await?;
            return self.set_timer(messaging, entity, timer, same, writes).await;
        }

        // Runs must not overlap: a due run is skipped while an earlier run's activity is pending.
        if now_ms >= tick.due_ms {
            let name = app_schedule.unwrap_or(timer);
            // A run is recognized by an activity with the name of the schedule. That activity
            // counts until its outcome is handled, unless it has been cancelled.
            let is_earlier_run = |earlier: &&str| {
                ActivityTimer::parse(earlier).is_some_and(|activity| {
                    activity.name == name && activity.stage != ActivityStage::Cancelled
                })
            };
            let earlier = self.timer_names(entity, |names| {
                names.into_iter().find(is_earlier_run).map(String::from)
            });
            let Some(earlier) = earlier.await? else {
                // This is the only case in which the handler runs.
                return Ok(Admission::New);
            };
            self.state
                .overlaps(|overlaps| *overlaps.entry((entity.into(), earlier)).or_default() += 1);
            writes.count(&messaging.declared.schedules.overlaps);
        }

        // Either the run was skipped, or the clock is before `valid_from_ms`, which means that the
        // due time came from a wrong clock. In both cases, the next run is computed from now.
        let next = tick
            .cron
            .next_run(now_ms, Bytes::copy_from_slice(command))?;
        self.set_timer(messaging, entity, timer, Some(next), writes)
            .await
    }

    /// Gives a schedule the run that is due, if it replaces one with the same times.
    pub(super) async fn keep_due_run(
        &mut self,
        entity: &str,
        name: &str,
        schedule: &mut Timer,
        changes: &TimerChanges,
    ) -> Result<(), Refusal> {
        let before = match changes.get(name) {
            Some(changed) => changed.clone(),
            None => self.any_timer(entity, name).await?,
        };
        if let Some(before) = before.filter(|before| before.cron == schedule.cron)
            && before.at_ms <= schedule.at_ms
        {
            schedule.at_ms = before.at_ms;
            schedule.cause = before.cause;
        }
        Ok(())
    }

    /// Like [`timer`](Self::timer), for one that may be on disk.
    async fn any_timer(&mut self, entity: &str, name: &str) -> Result<Option<Timer>, Refusal> {
        if !self
            .timer_names(entity, |names| names.contains(name))
            .await?
        {
            return Ok(None);
        }
        let state = self.state.clone();
        let steady = state.disk_timers.steady().await.map_err(unavailable)?;
        if let Some(timer) = self.timer(entity, name).await? {
            return Ok(Some(timer));
        }
        let rows = state.disk_timers.rows_of(&steady, entity).await;
        let is_wanted =
            |row: &Row| *row.name.1 == *name && state.timers.with(|queue, _| row.is_live(queue));
        let Some(row) = rows.map_err(unavailable)?.into_iter().find(is_wanted) else {
            return Ok(None);
        };
        let record = state.disk_timers.record(&row).await.map_err(unavailable)?;
        record
            .map(|record| decode_timer(&record).map_err(unavailable))
            .transpose()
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
            timer.cause = stored.cause;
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
