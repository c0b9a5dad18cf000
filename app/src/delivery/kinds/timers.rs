//! Timers and schedules: commands from an entity to itself, at a later time.

use treewarden_persistence::actor::CodecError;

use super::{Attempting, Described, Work};
use crate::delivery::attempt::{Attempt, EntityRequest};
use crate::node::Shared;
use crate::protocol::inspection::Listed;
use crate::protocol::{
    ActivityTimer, Attempted, Cause, Envelope, Origin, Record, Tick, TimerSet, command_name,
    declared_name, envelope, failure,
};
use crate::scheduler::{Policy, Timers};
use crate::supervision::has_type_of;
use crate::tables::RangeState;

pub(super) struct TimerWork;

impl Work for TimerWork {
    fn policy(&self) -> Box<dyn Policy> {
        Box::<Timers>::default()
    }

    fn attempt(&self, attempt: Attempt, _: &RangeState) -> Attempting {
        Box::pin(async move {
            match request(&attempt) {
                Ok(request) if is_orphaned(&attempt.shared, &request) => Attempted::Delivered,
                Ok(request) => attempt.send(request).await,
                Err(error) => failure(Cause::Certain, error),
            }
        })
    }

    fn describe(&self, record: &Envelope<'_>, listed: &mut Listed) -> Described {
        let timer = TimerSet::of_envelope(record)?;
        listed.name = command_name(&timer.command()).into();
        (listed.timer, listed.period_ms) =
            (Some(ActivityTimer::shown(&timer.name)), timer.period_ms);
        listed.schedule = timer.schedule.as_ref().map(|it| it.cron.to_string());
        listed.set_trace(timer.trace);
        Ok(Some(timer.command()))
    }
}

fn request(attempt: &Attempt) -> Result<EntityRequest, CodecError> {
    let (record, id, timeline) = (
        envelope(&attempt.queued)?,
        attempt.begin.id,
        attempt.timeline,
    );
    let (timer, due_ms) = (TimerSet::of_envelope(&record)?, record.queued_ms);
    let (command, name, trace) = (timer.command(), timer.name, timer.trace);
    let origin = match timer.schedule {
        Some(schedule) => Origin::Tick(Box::new(Tick {
            name,
            id,
            due_ms,
            valid_from_ms: schedule.valid_from_ms(),
            cron: schedule.cron,
            timeline,
            trace,
        })),
        None => Origin::Timer {
            name,
            id,
            due_ms,
            period_ms: timer.period_ms,
            timeline,
            trace,
        },
    };
    Ok(EntityRequest {
        entity: timer.entity,
        command,
        origin,
    })
}

/// Returns whether this is a schedule of an earlier release, whose entity cannot remove it.
fn is_orphaned(shared: &Shared, EntityRequest { entity, origin, .. }: &EntityRequest) -> bool {
    let is_of_app = matches!(origin, Origin::Tick(tick) if declared_name(&tick.name).is_some());
    let is_orphaned = is_of_app && !has_type_of(shared, entity);
    if is_orphaned {
        tracing::warn!(target: "treewarden::app", entity, "removing a schedule that this release does not declare");
    }
    is_orphaned
}
