//! An entity's changes to its timers, including those that stand for activities.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;
use treewarden_persistence::outbox::plumbing::{QUEUED, now_ms};
use treewarden_runtime::Failure;

use super::{Admission, Session, Writes, load, unavailable};
use crate::entity::{NO_REPLY, Refusal};
use crate::messaging::activities::Outcome;
use crate::messaging::activities::records::{Awaited, Ended, Report, Stage, TimerName};
use crate::messaging::ledger::{DELAY_MAX, Ledger};
use crate::messaging::listing::payload;
use crate::messaging::records::{self, Record, TimerEnded, TimerSet};
use crate::messaging::schedules::{Cron, Recurring, UNDECODABLE};
use crate::messaging::table::Followed;
use crate::messaging::{Messaging, Trace};

const TIMERS_MAX: usize = 1000;
/// What storing a delay adds to it on average. It must not add up when a timer is stored again.
const ROUNDING: Duration = Duration::from_micros(1500);

#[derive(Clone, Default)]
pub(crate) struct Timer {
    pub(crate) delay: Duration,
    /// A Unix time that replaces the delay.
    pub(crate) at_ms: Option<u64>,
    pub(crate) cron: Option<Box<Cron>>,
    pub(crate) period: Option<Duration>,
    pub(crate) command: Bytes,
    pub(crate) trace: Option<Trace>,
    pub(crate) activity: Option<Awaited>,
}

impl Timer {
    pub(crate) fn after(delay: Duration, command: Bytes) -> Self {
        Self {
            delay,
            command,
            ..Self::default()
        }
    }

    /// Returns the payload of its `queued` event.
    pub(crate) fn queued(
        mut self,
        entity: String,
        name: String,
        replaces: bool,
        now_ms: u64,
    ) -> Vec<u8> {
        // The clock is rounded down, and a timer must not fire early.
        let delay_ms = millis(self.delay) + 1;
        let schedule = self.cron.map(|cron| Recurring {
            cron: *cron,
            set_ms: now_ms,
            command: std::mem::replace(&mut self.command, UNDECODABLE),
        });
        let set = TimerSet {
            entity,
            name,
            period_ms: self.period.map(millis),
            delay_ms: self.at_ms.is_none().then_some(delay_ms),
            is_absolute: self.at_ms.is_some(),
            schedule,
            command: self.command,
            trace: self.trace,
            activity: self.activity,
            replaces,
        };
        set.queued("", self.at_ms.unwrap_or(now_ms + delay_ms))
    }
}

fn millis(duration: Duration) -> u64 {
    duration.min(DELAY_MAX).as_nanos().div_ceil(1_000_000) as u64
}

/// The timers that a command sets or cancels, by name.
pub(super) type TimerChanges = BTreeMap<String, Option<Timer>>;

/// Reads a pending timer. The delay is the remaining one for an activity, and zero otherwise.
pub(in crate::messaging) async fn stored_timer(
    timers: &Followed<Ledger>,
    entity: &str,
    name: &str,
) -> Result<Option<Timer>, Failure> {
    let find = |ledger: &mut Ledger, _| {
        ledger
            .timer(entity, name)
            .map(|id| (id, ledger.deadline(id)))
    };
    // The timer can be replaced during the read.
    while let Some((id, deadline)) = timers.with(find) {
        if let Some(queued) = payload(timers, id).await? {
            let letter = records::letter(&queued).map_err(Failure::boxed)?;
            let (set, now) = (
                TimerSet::of_letter(&letter).map_err(Failure::boxed)?,
                Instant::now().into_std(),
            );
            return Ok(Some(Timer {
                delay: deadline.unwrap_or(now).saturating_duration_since(now),
                period: set.period_ms.map(Duration::from_millis),
                command: set.command(),
                at_ms: set.is_absolute.then_some(letter.queued_ms),
                cron: set.schedule.map(|it| Box::new(it.cron)),
                trace: set.trace,
                activity: set.activity,
            }));
        }
    }
    Ok(None)
}

/// Replaces an activity's timer with one that delivers `outcome` at once.
fn conclude(
    changes: &mut TimerChanges,
    (name, timer): (TimerName<'_>, Timer),
    stage: Stage,
    outcome: &[u8],
) {
    let timer = Timer {
        delay: Duration::ZERO,
        ..timer.with_outcome(outcome)
    };
    changes.insert(name.to_string(), None);
    changes.insert(TimerName { stage, ..name }.to_string(), Some(timer));
}

impl Session {
    /// Calls `view` with the names of the pending timers, as this entity's writes will leave them.
    pub(super) async fn timer_names<R>(
        &mut self,
        entity: &str,
        view: impl FnOnce(BTreeSet<&str>) -> R,
    ) -> Result<R, Refusal> {
        load(&self.state.timers, &mut self.has_timers).await?;
        let distant = &self.state.distant;
        let steady = distant.steady().await.map_err(unavailable)?;
        if distant.count() == 0 {
            self.rows = None;
        } else if self.rows.as_ref().is_none_or(|it| it.0 != *steady) {
            let rows = Box::pin(distant.rows_of(&steady, entity)).await;
            self.rows = Some(Box::new((*steady, rows.map_err(unavailable)?)));
        }
        Ok(self.state.timers.view(self.writer, |ledger, marks| {
            let mut pending: BTreeSet<&str> = ledger.timers_of(entity).collect();
            let rows = self.rows.iter().flat_map(|it| &it.1);
            pending.extend(
                rows.filter(|row| row.is_live(ledger))
                    .map(|row| &*row.name.1),
            );
            for (name, timer) in marks.flatten() {
                match timer {
                    Some(_) => pending.insert(name),
                    None => pending.remove(&**name),
                };
            }
            view(pending)
        }))
    }

    /// Returns a pending timer in the same way. It must be internal or due, and thus in memory.
    pub(super) async fn timer(
        &mut self,
        entity: &str,
        name: &str,
    ) -> Result<Option<Timer>, Refusal> {
        // This drops the marks that are durable, whose delays are out of date.
        self.state.timers.catch_up().await.map_err(unavailable)?;
        let marked = self.state.timers.view(self.writer, |_, marks| {
            let last = marks.flatten().filter(|mark| mark.0 == name).last();
            last.map(|mark| mark.1.as_deref().cloned())
        });
        match marked {
            Some(timer) => Ok(timer),
            None => stored_timer(&self.state.timers, entity, name)
                .await
                .map_err(unavailable),
        }
    }

    pub(super) async fn cancel_activities(
        &mut self,
        entity: &str,
        wanted: &str,
        changes: &mut TimerChanges,
    ) -> Result<(), Refusal> {
        let is_wanted = |timer: &&str| {
            TimerName::parse(timer)
                .is_some_and(|it| it.name == wanted && it.stage != Stage::Cancelled)
        };
        let timers = self.timer_names(entity, |pending| {
            let all = pending.into_iter().chain(changes.keys().map(|it| &**it));
            BTreeSet::from_iter(all.filter(is_wanted).map(String::from))
        });
        for name in timers.await? {
            let timer = match changes.get(&name) {
                Some(changed) => changed.clone(),
                None => self.timer(entity, &name).await?,
            };
            if let Some(activity) = TimerName::parse(&name).zip(timer) {
                conclude(
                    changes,
                    activity,
                    Stage::Cancelled,
                    &Outcome::Cancelled.encoded(),
                );
            }
        }
        Ok(())
    }

    /// Stores the progress or the outcome of an activity, unless it has ended.
    pub(super) async fn admit_report(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        name: &str,
        report: &[u8],
    ) -> Result<Admission, Refusal> {
        let report = Report::decode(Report::NAME, 1, report);
        let report = report.map_err(|error| Refusal::unknown_command(error.to_string()))?;
        let Some((parsed, mut timer)) = TimerName::parse(name).zip(self.timer(entity, name).await?)
        else {
            return Ok(Admission::Repeated(NO_REPLY));
        };
        let (mut changes, mut writes) = (TimerChanges::new(), Writes::default());
        match report {
            Report::Outcome(stage, outcome) => {
                conclude(&mut changes, (parsed, timer), stage, &outcome)
            }
            Report::Progress(saved) => {
                if let Some(Awaited { progress, .. }) = &mut timer.activity
                    && progress.as_ref().is_none_or(|it| it.step <= saved.step)
                {
                    *progress = Some(saved);
                    timer.delay = timer.delay.saturating_sub(ROUNDING);
                    changes.insert(name.into(), Some(timer));
                }
            }
        }
        self.record_timers(messaging, entity, changes, now_ms(), &mut writes)
            .await?;
        Ok(Admission::Recorded(writes))
    }

    pub(super) async fn record_timers(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        mut changes: TimerChanges,
        now_ms: u64,
        writes: &mut Writes,
    ) -> Result<(), Refusal> {
        for (name, _) in changes.iter().filter(|(_, timer)| timer.is_none()) {
            if let Some(activity) = TimerName::parse(name).filter(|it| it.stage == Stage::Running) {
                let queue = self.state.outbox(messaging, &activity.queue());
                let ended = Ended {
                    tag: activity.key as u64,
                };
                writes.add((&queue, self.writer), None, Ended::NAME, ended.encode());
            }
        }
        let mut were_pending = Vec::new();
        let count = self.timer_names(entity, |mut pending| {
            changes.retain(|name, timer| {
                let was_pending = pending.remove(&**name);
                let is_change = was_pending || timer.is_some();
                were_pending.extend(is_change.then_some(was_pending));
                is_change
            });
            pending.len() + changes.values().flatten().count()
        });
        let count = count.await?;
        if count > TIMERS_MAX {
            return Err(Refusal::rejected(format!(
                "the entity would have {count} timers; the limit is {TIMERS_MAX}, including one \
                 for each activity"
            )));
        }
        for ((name, timer), replaces) in changes.into_iter().zip(were_pending) {
            let (mark, entity) = (
                Some((name.clone(), timer.clone().map(Box::new))),
                entity.into(),
            );
            let (event, record) = match timer {
                None => (TimerEnded::NAME, TimerEnded { entity, name }.encode()),
                Some(timer) => (QUEUED, timer.queued(entity, name, replaces, now_ms)),
            };
            writes.add((&self.state.timers, self.writer), mark, event, record);
        }
        Ok(())
    }
}
