//! An entity's changes to its timers, including those that stand for activities.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use treewarden_persistence::outbox::plumbing::{DONE, QUEUED, now_ms, numbers};

use super::{Admission, Recorder, Writes, load, unavailable};
use crate::protocol::{
    ACTIVITY_HAS_ENDED, ActivityStage, ActivityTimer, Awaited, Ended, NO_REPLY, Outcome, REQUEST,
    Recode, Record, Refusal, Report, Steps, Subject, Timer, TimerEnded, is_internal,
};
use crate::scheduler::running_activity;
use crate::tables::{Messaging, stored_timer};

const TIMERS_MAX: usize = 1000;
/// What storing a delay adds to it on average. It must not add up when a timer is stored again.
const ROUNDING: Duration = Duration::from_micros(1500);
/// The notes that a history has in place of unfinished steps. The parenthesis sorts before the usual
/// names, so a shortened list keeps them.
const MOVED_STEP: &str = "(unknown: an attempt was in flight on the previous owner)";
const UNKNOWN_STEP: &str = "(unknown: an attempt may have run before a restart or a move)";

/// The timers that a command sets or cancels, by name.
pub(crate) type TimerChanges = BTreeMap<String, Option<Timer>>;

/// Replaces an activity's timer with one that delivers `outcome` at once.
pub(super) fn conclude(
    changes: &mut TimerChanges,
    name: ActivityTimer<'_>,
    timer: Timer,
    stage: ActivityStage,
    outcome: &[u8],
) {
    let steps = timer.steps().filter(|_| stage != ActivityStage::Done);
    let timer = Timer {
        delay: Duration::ZERO,
        ..timer
            .with_outcome(outcome)
            .with_steps(steps.unwrap_or_default())
    };
    changes.insert(name.to_string(), None);
    changes.insert(ActivityTimer { stage, ..name }.to_string(), Some(timer));
}

/// Counts the outcome of a cleanup, which has no entity to handle it.
fn note_cleanup(
    messaging: &Messaging,
    entity: &str,
    ended: ActivityTimer<'_>,
    writes: &mut Writes,
) {
    if ended.stage != ActivityStage::Done {
        tracing::warn!(
            target: "treewarden::app",
            activity = ended.function, entity, outcome = ended.stage.name(),
            "the cleanup of a deleted entity has not finished"
        );
    }
    if let Some(count) = messaging.outcome_count(&ended.to_string(), false) {
        writes.count(count);
    }
}

impl Recorder {
    /// Calls `view` with the names of the pending timers, as this entity's writes will leave them.
    ///
    /// The names come from the queue in memory, from the rows of the timers on disk, and from the
    /// *marks*, which are this entity's writes that the queue has not read yet.
    pub(crate) async fn timer_names<R>(
        &mut self,
        entity: &str,
        view: impl FnOnce(BTreeSet<&str>) -> R,
    ) -> Result<R, Refusal> {
        load(&self.state.timers, &mut self.has_timers).await?;

        // No timer moves between the queue and the disk while `steady` is held, so none is missed.
        // Its value is the revision, which each move changes. The cached rows are valid only for
        // the revision at which they were listed.
        let disk_timers = &self.state.disk_timers;
        let steady = disk_timers.steady().await.map_err(unavailable)?;
        if disk_timers.needs_no_read() {
            self.rows = None;
        } else if self.rows.as_ref().is_none_or(|rows| rows.0 != *steady) {
            let rows = Box::pin(disk_timers.rows_of(&steady, entity)).await;
            self.rows = Some(Box::new((*steady, rows.map_err(unavailable)?)));
        }

        Ok(self.state.timers.view(self.writer, |queue, marks| {
            let mut pending: BTreeSet<&str> = queue.timers().timers_of(entity).collect();
            let rows = self.rows.iter().flat_map(|rows| &rows.1);
            // The row of a cancelled or replaced timer stays on disk for a while.
            pending.extend(
                rows.filter(|row| row.is_live(queue))
                    .map(|row| &*row.name.1),
            );

            // Marks are newer than both the queue and the rows, so they are applied last.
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
    pub(crate) async fn timer(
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

    /// Returns the stored steps of an activity that is ending. Its unfinished steps count as failed.
    /// If only an earlier owner knows those, a note takes their place.
    pub(crate) async fn final_steps(
        &self,
        messaging: &Messaging,
        activity: ActivityTimer<'_>,
        timer: &Timer,
    ) -> Steps {
        let mut steps = timer.steps().unwrap_or_default();
        // The timer of an outcome already has all steps. A request has no queue, and `added_queue`
        // would create one.
        if activity.stage != ActivityStage::Running || activity.function == REQUEST {
            return steps;
        }

        // A new owner may not have read these yet. An error must not keep the activity from ending.
        let name = activity.queue();
        let queue = self.state.added_queue(messaging, &name);
        let holds = &self.state.holds;
        let is_readable = queue.catch_up().await.is_ok() && holds.load().await.is_ok();

        let open = match queue.with(|queue, _| queue.id_of_key(activity.key)) {
            _ if !is_readable => None,
            Some(id) if holds.read(|holds| holds.awaits_call(&name, id)) => {
                Some(vec![MOVED_STEP.into()])
            }
            Some(id) => queue.with(|queue, _| queue.open_steps(id)),
            // Its start is not durable yet, so it has had no attempt.
            None => Some(Vec::new()),
        };
        for name in open.unwrap_or_else(|| vec![UNKNOWN_STEP.into()]) {
            steps.finished.entry(name).or_insert(Err(String::new()));
        }
        steps
    }

    /// Makes all activities with the name `wanted` end with `Outcome::Cancelled`. That also
    /// replaces another outcome that the entity has not handled yet.
    pub(super) async fn cancel_activities(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        wanted: &str,
        changes: &mut TimerChanges,
    ) -> Result<(), Refusal> {
        let is_wanted = |timer: &&str| {
            ActivityTimer::parse(timer).is_some_and(|activity| {
                activity.name == wanted && activity.stage != ActivityStage::Cancelled
            })
        };

        // This includes activities that the same command has started, which are only in `changes`.
        let timers = self.timer_names(entity, |pending| {
            let all = pending
                .into_iter()
                .chain(changes.keys().map(|name| &**name));
            all.filter(is_wanted)
                .map(String::from)
                .collect::<BTreeSet<_>>()
        });

        for name in timers.await? {
            let timer = match changes.get(&name) {
                Some(changed) => changed.clone(),
                None => self.timer(entity, &name).await?,
            };
            // The timer is `None` if this command has already ended it.
            if let Some((parsed, timer)) = ActivityTimer::parse(&name).zip(timer) {
                let steps = self.final_steps(messaging, parsed, &timer).await;
                conclude(
                    changes,
                    parsed,
                    timer.with_steps(steps),
                    ActivityStage::Cancelled,
                    &Outcome::Cancelled.encoded(),
                );
            }
        }
        Ok(())
    }

    /// Stores the progress or the outcome of an activity, unless it has ended.
    ///
    /// `name` is the timer that stands for the activity while it runs. Its delay is the total
    /// timeout, and its command receives the outcome. `recode` checks that this release can decode
    /// a command.
    pub(super) async fn admit_report(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        name: &str,
        report: &[u8],
        recode: Recode,
    ) -> Result<Admission, Refusal> {
        let report = Report::decode(Report::NAME, 1, report);
        let report = report.map_err(|error| Refusal::unknown_command(error.to_string()))?;
        let Some((parsed, mut timer)) =
            ActivityTimer::parse(name).zip(self.timer(entity, name).await?)
        else {
            // `Completed` comes from an operator, who must learn that the result was not accepted.
            // Any other report is late or repeated, and is only acknowledged.
            return match report {
                Report::Completed { .. } => Err(Refusal::rejected("it has already ended".into())),
                _ => Ok(Admission::Repeated(NO_REPLY)),
            };
        };

        let ends_unfinished = match &report {
            Report::Outcome(stage, _) => *stage != ActivityStage::Done,
            report => matches!(report, Report::Discarded { .. }),
        };
        if ends_unfinished {
            let steps = Box::pin(self.final_steps(messaging, parsed, &timer)).await;
            timer = timer.with_steps(steps);
        }

        let mut changes = TimerChanges::new();
        let mut writes = Writes::default();
        let mut end = |timer: Timer, stage, outcome: Bytes| -> Result<(), Refusal> {
            // The entity of a cleanup was deleted, so no handler receives the outcome.
            if parsed.is_cleanup() {
                let ended = ActivityTimer { stage, ..parsed };
                note_cleanup(messaging, entity, ended, &mut writes);
                changes.insert(name.into(), None);
                return Ok(());
            }

            // The command and the result can be from two releases. If they do not fit, no release
            // might ever decode the stored timer.
            if stage == ActivityStage::Done {
                recode(&timer.clone().with_outcome(&outcome).command).map_err(Refusal::unfit)?;
            }
            conclude(&mut changes, parsed, timer, stage, &outcome);
            Ok(())
        };

        match report {
            Report::Outcome(stage, outcome) => end(timer, stage, outcome)?,
            Report::Completed { outcome, .. } => end(timer, ActivityStage::Done, outcome)?,
            Report::Discarded { .. } => {
                let outcome = Outcome::Cancelled.encoded();
                end(timer, ActivityStage::Cancelled, outcome)?;
            }
            Report::Answer(answer) => self.take_answer(answer, &mut changes).await?,
            Report::Batch(batch) => {
                return Box::pin(self.admit_batch(messaging, entity, parsed, timer, batch)).await;
            }
            Report::Extend(delay) => {
                changes.insert(name.into(), Some(timer.with_timeout(Some(delay))));
            }
            Report::Suspend => {
                changes.insert(name.into(), Some(timer.with_timeout(None)));
            }
            Report::Progress(saved) => {
                // A late report of an earlier step must not replace newer progress.
                if let Some(Awaited { progress, .. }) = &mut timer.activity
                    && progress
                        .as_ref()
                        .is_none_or(|progress| progress.step <= saved.step)
                {
                    // Saving the same value again must not clear the activity's failures.
                    let has_advanced = progress
                        .as_ref()
                        .is_none_or(|progress| progress.value != saved.value);
                    if has_advanced {
                        self.note_progress(messaging, parsed);
                    }
                    *progress = Some(saved);

                    // Storing a timer lengthens its delay slightly. Without this correction, each
                    // progress report would postpone the activity's timeout.
                    timer.delay = timer.delay.saturating_sub(ROUNDING);
                    changes.insert(name.into(), Some(timer));
                }
            }
        }

        self.record_timers(messaging, entity, changes, now_ms(), &mut writes)
            .await?;
        Ok(Admission::Recorded(writes))
    }

    /// Clears the failures and the crashes of an activity.
    pub(super) fn note_progress(&self, messaging: &Messaging, activity: ActivityTimer<'_>) {
        let name = activity.queue();
        let now = tokio::time::Instant::now().into_std();
        let queue = self.state.added_queue(messaging, &name);
        if queue.with(|pending, _| {
            pending
                .id_of_key(activity.key)
                .is_some_and(|id| pending.note_progress(id, now))
        }) {
            queue.wake();
        }
        self.state
            .holds
            .read(|holds| holds.note_progress(&Subject::delivery(&name, activity.key)));
    }

    /// Refuses the call of an activity that the entity no longer has.
    pub(crate) async fn check_caller(&mut self, entity: &str, key: u128) -> Result<(), Refusal> {
        let is_caller = |timer: &str| {
            ActivityTimer::parse(timer).is_some_and(|activity| {
                activity.key == key
                    && activity.stage == ActivityStage::Running
                    && !activity.is_cleanup()
            })
        };
        if self
            .timer_names(entity, |names| names.into_iter().any(is_caller))
            .await?
        {
            Ok(())
        } else {
            Err(Refusal::rejected(ACTIVITY_HAS_ENDED.into()))
        }
    }

    /// Adds the records for `changes` to `writes`, and ends each running activity whose timer is
    /// removed.
    ///
    /// It fails if the entity would have more than `TIMERS_MAX` timers.
    pub(super) async fn record_timers(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        mut changes: TimerChanges,
        now_ms: u64,
        writes: &mut Writes,
    ) -> Result<(), Refusal> {
        let has_activity = changes
            .keys()
            .any(|name| ActivityTimer::parse(name).is_some());
        let is_compact = has_activity && self.use_level_3(messaging, writes);

        // An activity's queued record and its running attempt end with its timer. At format level
        // 3, the woken queue detects that the timer is gone. Earlier levels also write `Ended`.
        let ended = changes.iter().filter(|(_, timer)| timer.is_none());
        for activity in ended.filter_map(|(name, _)| running_activity(name)) {
            let queue = self.state.added_queue(messaging, &activity.queue());
            if is_compact {
                writes.wake(&queue, self.writer, None);
            } else {
                let ended = Ended {
                    tag: activity.key as u64,
                };
                writes.add(&queue, self.writer, None, Ended::NAME, ended.encode());
            }
        }

        // Cancelling a timer that is not pending needs no record. `were_pending` gets one entry for
        // each change that remains, in the same order.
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
            let mark = Some((name.clone(), timer.clone().map(Box::new)));

            // A timer on disk can only be ended by its name. An internal timer is always in memory,
            // so at format level 3 the shorter `done` event with its ID suffices.
            let ends_by_id = is_compact && timer.is_none() && is_internal(&name);
            let id = ends_by_id.then(|| self.id_of(entity, &name)).flatten();
            let entity = entity.into();
            let (event, record) = match (timer, id) {
                (None, Some(id)) => (DONE, numbers(&[id])),
                (None, None) => (TimerEnded::NAME, TimerEnded { entity, name }.encode()),
                (Some(timer), _) => (
                    QUEUED,
                    timer.queued(entity, name, replaces, now_ms, is_compact),
                ),
            };
            writes.add(&self.state.timers, self.writer, mark, event, record);
        }
        Ok(())
    }

    /// Returns the ID of a timer in memory, unless a write of this entity is about to change it.
    fn id_of(&self, entity: &str, name: &str) -> Option<u64> {
        self.state.timers.view(self.writer, |queue, marks| {
            let is_changing = marks.flatten().any(|(changed, _)| changed == name);
            queue.timers().timer(entity, name).filter(|_| !is_changing)
        })
    }
}
