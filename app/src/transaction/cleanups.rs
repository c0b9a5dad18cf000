//! Lets the activities that a deleting command starts outlive their entity, and also the bulk
//! operation that has sent that command.

use treewarden_persistence::actor::{CodecError, cbor};

use super::{Effect, Recorder, unavailable};
use crate::protocol::{
    ActivityTimer, Answer, BulkProgress, Part, REQUEST, Record, Refusal, Started, declared_name,
    envelope, internal,
};
use crate::tables::{Messaging, payload};

/// Turns the activities of a command into [cleanups](ActivityTimer::is_cleanup) if it deletes its
/// entity, except for those that it cancels.
///
/// A cleanup keeps running after the deletion, and no handler receives its outcome.
pub(super) fn with_cleanups(mut effects: Vec<Effect>) -> Vec<Effect> {
    let deletes_entity = effects
        .iter()
        .any(|effect| matches!(effect, Effect::CancelTimers));
    if !deletes_entity {
        return effects;
    }

    // An activity is two adjacent effects: its record, and then its timer. A request has no such
    // record, so a `Deliver` before its timer is unrelated to it.
    for at in 0..effects.len() {
        if let [
            Effect::Deliver(_, queued),
            Effect::Timer(timer, _),
            later @ ..,
        ] = &mut effects[at..]
            && let Some(activity) = ActivityTimer::parse(timer)
            && activity.function != REQUEST
            && !later.iter().any(
                |effect| matches!(effect, Effect::CancelActivities(name) if name == activity.name),
            )
        {
            // The internal form of its name is what marks an activity as a cleanup.
            let name = &internal(activity.name);
            *timer = ActivityTimer { name, ..activity }.to_string();

            // The record contains the name of its timer, so it must be encoded again.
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
    declared_name(timer).is_some()
        || ActivityTimer::parse(timer).is_some_and(|timer| timer.is_cleanup())
}

/// Returns the timer of the entity's own bulk operation, if a command of that deletes the entity.
fn deleting_operation(entity: &str, effects: &[Effect]) -> Option<String> {
    effects
        .iter()
        .find(|effect| matches!(effect, Effect::CancelTimers))?;
    effects.iter().find_map(|effect| match effect {
        Effect::Send { receiver, command } if receiver == entity => {
            let to = Answer::of_command(command)?.to;
            matches!(to.part, Part::Bulk(_)).then(|| internal(&to.timer))
        }
        _ => None,
    })
}

impl Recorder {
    /// If a bulk operation deletes its own entity, which ends it, this starts a successor at its
    /// cursor. As an activity of the deleting command, the successor becomes a cleanup.
    pub(crate) async fn continue_bulk(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        effects: &mut Vec<Effect>,
    ) -> Result<(), Refusal> {
        let Some(name) = deleting_operation(entity, effects) else {
            return Ok(());
        };
        // An operation that is already a cleanup outlives the deletion, and needs no successor.
        let Some(activity) = ActivityTimer::parse(&name).filter(|timer| !timer.is_cleanup()) else {
            return Ok(());
        };

        // An operation that this command cancels, or that has already ended, is not continued.
        let is_cancelled = effects.iter().any(
            |effect| matches!(effect, Effect::CancelActivities(name) if name == activity.name),
        );
        let Some(mut timer) = self.timer(entity, &name).await?.filter(|_| !is_cancelled) else {
            return Ok(());
        };

        // The timer has the cursor, but only the queued record has the operation's input.
        let queue = self.state.added_queue(messaging, &activity.queue());
        queue.catch_up().await.map_err(unavailable)?;
        // Without that record, the operation has ended.
        let Some(id) = queue.with(|queue, _| queue.id_of_key(activity.key)) else {
            return Ok(());
        };
        let Some(queued) = payload(&queue, id).await.map_err(unavailable)? else {
            return Ok(());
        };

        let undecodable = |error: CodecError| {
            Refusal::unknown_command(format!("failed to decode a bulk operation: {error}"))
        };
        let awaited = timer.activity.as_mut();
        if let Some(saved) = awaited.and_then(|awaited| awaited.progress.as_mut()) {
            let mut progress: BulkProgress = cbor::decode(&saved.value).map_err(undecodable)?;
            // These commands still run, but their answers go to the earlier timer.
            progress.unanswered.clear();
            saved.value = progress.encode().into();
        }

        // The successor needs a different key, because the deletion ends the original activity.
        let record = envelope(&queued).map_err(undecodable)?;
        let mut started = Started::of_envelope(&record).map_err(undecodable)?;
        let key = !activity.key;
        started.timer = ActivityTimer { key, ..activity }.to_string();

        // `with_cleanups` recognizes the successor only if its timer directly follows its record.
        effects.push(Effect::Deliver(
            activity.queue(),
            started.queued_with(key, record.order, record.queued_ms),
        ));
        effects.push(Effect::Timer(started.timer, Some(timer)));
        Ok(())
    }
}
