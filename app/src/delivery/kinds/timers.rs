//! Timers and schedules: commands from an entity to itself, at a later time.

use std::time::Duration;

use treewarden_persistence::actor::CodecError;

use super::{Attempting, Described, Work};
use crate::base::is_endless;
use crate::delivery::attempt::{Attempt, EntityRequest};
use crate::delivery::census::needed_command;
use crate::delivery::endings::may_fire;
use crate::delivery::replies::has_stored_replies;
use crate::node::Shared;
use crate::protocol::inspection::Listed;
use crate::protocol::{
    ActivityTimer, Attempted, Cause, CauseId, Envelope, Origin, REQUEST, Record, Tick, TimerSet,
    command_name, declared_name, envelope, failure,
};
use crate::scheduler::{Policy, Timers};
use crate::supervision::has_type_of;
use crate::tables::RangeState;

pub(super) struct TimerWork;

impl Work for TimerWork {
    fn policy(&self) -> Box<dyn Policy> {
        Box::<Timers>::default()
    }

    fn attempt(&self, attempt: Attempt, state: &RangeState) -> Attempting {
        // The future cannot borrow `state`, so the activity's queue is looked up first. The timer
        // of `Context::request` is named like that of an activity, with the function `REQUEST`, but
        // has no queue.
        let request = request(&attempt);
        let activity = request
            .as_ref()
            .ok()
            .and_then(activity_of)
            .filter(|activity| activity.function != REQUEST);
        let queues = activity.map(|activity| {
            let queue = state.added_queue(attempt.shared.get(), &activity.queue());
            (queue, state.timers.clone())
        });

        Box::pin(async move {
            let request = match request {
                // This release does not have the type of the schedule's entity. `Delivered` ends
                // the timer without setting the next one, which removes the schedule.
                Ok(request) if is_orphaned(&attempt.shared, &request) => {
                    return Attempted::Delivered;
                }
                Ok(request) => request,
                Err(error) => return failure(Cause::Certain, error),
            };

            if let Some(((queue, timers), timer)) = queues.zip(activity_of(&request)) {
                match Box::pin(may_fire(&attempt, &queue, &timers, &request.entity, timer)).await {
                    Ok(true) => {}
                    // The timer was replaced, so this record must end without firing.
                    Ok(false) => return Attempted::Delivered,
                    Err(error) => return failure(Cause::Transient, error),
                }
            }

            // A request must not time out while its replies are already stored.
            if activity_of(&request).is_some_and(|timer| timer.function == REQUEST)
                && Box::pin(has_stored_replies(&attempt.shared, &attempt.queued)).await
            {
                let cause = "the request has its replies, which wait for their delivery";
                return failure(Cause::Waiting, cause);
            }

            attempt.send(request).await
        })
    }

    fn describe(&self, record: &Envelope<'_>, listed: &mut Listed) -> Described {
        let timer = TimerSet::of_envelope(record)?;
        listed.name = command_name(&timer.command()).into();
        listed.timer = Some(ActivityTimer::shown(&timer.name));
        listed.timer_name = Some(timer.name.to_string());
        listed.period_ms = timer.period_ms;
        listed.is_never_due = timer.activity.is_some()
            && is_endless(Duration::from_millis(timer.delay_ms.unwrap_or(0)));
        listed.schedule = timer
            .schedule
            .as_ref()
            .map(|schedule| schedule.cron.to_string());
        listed.set_trace(timer.trace);
        listed.payload = needed_command(&timer);
        Ok(Some(timer.command()))
    }
}

fn activity_of(request: &EntityRequest) -> Option<ActivityTimer<'_>> {
    match &request.origin {
        Origin::Timer { name, .. } => ActivityTimer::parse(name),
        _ => None,
    }
}

/// Decodes the record of a timer into the request that fires it.
fn request(attempt: &Attempt) -> Result<EntityRequest, CodecError> {
    let record = envelope(&attempt.queued)?;
    let id = attempt.begin.id;
    let timeline = attempt.timeline;
    let timer = TimerSet::of_envelope(&record)?;

    // The record of a timer has its due time in this field.
    let due_ms = record.queued_ms;
    let command = timer.command();
    let name = timer.name;
    let trace = timer.trace;

    // An absolute time and a sequence number can be the same in two apps, so only a relative timer
    // derives its cause from its record.
    let of_record = CauseId::of_timer(attempt.holds.range, id, due_ms);
    let cause = timer.cause.or((!timer.is_absolute).then_some(of_record));

    let origin = match timer.schedule {
        Some(schedule) => Origin::Tick(Box::new(Tick {
            name,
            id,
            due_ms,
            valid_from_ms: schedule.valid_from_ms(),
            cron: schedule.cron,
            timeline,
            trace,
            cause,
        })),
        None => Origin::Timer {
            name,
            id,
            due_ms,
            period_ms: timer.period_ms,
            // Only an activity that fires its timer early, with its result, sets this.
            is_result: false,
            timeline,
            trace,
            cause,
        },
    };

    Ok(EntityRequest {
        entity: timer.entity,
        command,
        origin,
    })
}

/// Returns whether this is a schedule that the app has declared before, and whose
/// entity cannot remove it.
fn is_orphaned(shared: &Shared, EntityRequest { entity, origin, .. }: &EntityRequest) -> bool {
    let is_of_app = matches!(origin, Origin::Tick(tick) if declared_name(&tick.name).is_some());
    let is_orphaned = is_of_app && !has_type_of(shared, entity);
    if is_orphaned {
        tracing::warn!(target: "treewarden::app", entity, "removing a schedule that this release does not declare");
    }
    is_orphaned
}
