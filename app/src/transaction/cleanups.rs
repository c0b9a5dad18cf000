//! Lets the activities that a deleting command starts outlive their entity.

use super::Effect;
use crate::protocol::{ActivityTimer, REQUEST, Record, Started, declared_name, envelope, internal};

/// Turns the activities of a command into [cleanups](ActivityTimer::is_cleanup) if it deletes its
/// entity, except for those that it cancels.
pub(super) fn with_cleanups(mut effects: Vec<Effect>) -> Vec<Effect> {
    if !effects.iter().any(|it| matches!(it, Effect::CancelTimers)) {
        return effects;
    }
    for at in 0..effects.len() {
        if let [
            Effect::Deliver(_, queued),
            Effect::Timer(timer, _),
            later @ ..,
        ] = &mut effects[at..]
            && let Some(activity) = ActivityTimer::parse(timer)
            && activity.function != REQUEST
            && !later
                .iter()
                .any(|it| matches!(it, Effect::CancelActivities(name) if name == activity.name))
        {
            let name = &internal(activity.name);
            *timer = ActivityTimer { name, ..activity }.to_string();
            let record = envelope(queued).expect("this command has encoded it");
            let mut started =
                Started::of_envelope(&record).expect("an activity precedes its timer");
            started.timer.clone_from(timer);
            *queued = started.queued_with(record.key, record.order, record.queued_ms);
        }
    }
    effects
}

pub(super) fn outlives_deletion(timer: &str) -> bool {
    declared_name(timer).is_some() || ActivityTimer::parse(timer).is_some_and(|it| it.is_cleanup())
}
