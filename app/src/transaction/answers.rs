//! The side of an entity that waits for answers: its requests and its bulk operations.

use treewarden_persistence::actor::cbor;
use treewarden_persistence::outbox::plumbing::now_ms;

use super::timers::{TimerChanges, conclude};
use super::{Admission, Effect, Handled, Recorder};
use crate::protocol::{
    ActivityStage, ActivityTimer, Answer, Answered, Batch, BulkProgress, Gathered, NO_REPLY,
    Outcome, Part, Record, Refusal, ReturnAddress, Saved, Timer, done, internal, text_of,
};
use crate::tables::Messaging;

impl From<Answer> for Effect {
    fn from(answer: Answer) -> Self {
        Self::Send {
            command: answer.command(),
            receiver: answer.to.entity,
        }
    }
}

fn progress_of<P: Record + Default>(timer: &Timer) -> Result<P, Refusal> {
    let saved = timer.activity.as_ref().and_then(|it| it.progress.as_ref());
    let progress = saved.map_or_else(|| Ok(P::default()), |it| cbor::decode(&it.value));
    progress.map_err(|error| {
        Refusal::unknown_command(format!("failed to decode the {}: {error}", P::NAME))
    })
}

fn with_progress(mut timer: Timer, progress: &impl Record) -> Option<Timer> {
    timer.activity.as_mut()?.progress = Some(Saved {
        step: 0,
        value: progress.encode().into(),
        at_ms: Some(now_ms()),
    });
    Some(timer)
}

impl Recorder {
    /// Adds an answer to the timer that waits for it, unless that has ended.
    pub(super) async fn take_answer(
        &mut self,
        Answer { to, result }: Answer,
        changes: &mut TimerChanges,
    ) -> Result<(), Refusal> {
        let name = internal(&to.timer);
        let Some((parsed, timer)) =
            ActivityTimer::parse(&name).zip(self.timer(&to.entity, &name).await?)
        else {
            return Ok(());
        };
        let (stage, outcome) = match (to.part, result) {
            (Part::Bulk(number), result) => {
                let mut progress: BulkProgress = progress_of(&timer)?;
                let count = match result {
                    Answered::Replied(_) | Answered::TooLarge(_) => &mut progress.counts.handled,
                    Answered::Declined => &mut progress.counts.declined,
                    Answered::Skipped => &mut progress.counts.skipped,
                    Answered::Discarded => &mut progress.counts.discarded,
                };
                *count += u64::from(progress.unanswered.remove(&number));
                changes.insert(name, with_progress(timer, &progress));
                return Ok(());
            }
            (Part::Whole, Answered::Replied(reply)) => (ActivityStage::Done, done(&reply)),
            (Part::Item { index, count }, Answered::Replied(reply)) => {
                let mut gathered: Gathered = progress_of(&timer)?;
                gathered.0.resize(count, None);
                gathered.0[index] = Some(reply);
                let Some(outcome) = gathered.outcome() else {
                    changes.insert(name, with_progress(timer, &gathered));
                    return Ok(());
                };
                (ActivityStage::Done, outcome)
            }
            (_, Answered::TooLarge(limit)) => {
                let error =
                    format!("the command has taken effect, but its reply exceeds {limit} bytes");
                (
                    ActivityStage::Failed,
                    Outcome::Failed(error).encoded().into(),
                )
            }
            _ => (
                ActivityStage::Cancelled,
                Outcome::Cancelled.encoded().into(),
            ),
        };
        conclude(changes, parsed, timer, stage, &outcome);
        Ok(())
    }

    /// Commits the next messages of a bulk operation together with its cursor.
    pub(super) async fn admit_batch(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        activity: ActivityTimer<'_>,
        timer: Timer,
        batch: Batch,
    ) -> Result<Admission, Refusal> {
        let mut progress: BulkProgress = progress_of(&timer)?;
        let is_paused = self
            .state
            .holds
            .read(|it| it.is_paused(entity) || it.stored.paused.contains(&*activity.queue()));
        if is_paused || batch.keys.is_empty() || batch.sent != progress.sent {
            return Ok(Admission::Repeated(progress.encode().into()));
        }
        let (name, mut effects) = (activity.to_string(), Vec::new());
        for key in batch.keys {
            let address = ReturnAddress {
                entity: entity.into(),
                timer: text_of(&name).unwrap_or_default().into(),
                part: Part::Bulk(progress.sent),
            };
            effects.push(Effect::Send {
                receiver: format!("{}/{key}", batch.entity_type),
                command: address.wrap(&batch.command),
            });
            progress.unanswered.insert(progress.sent);
            (progress.sent, progress.last_key) = (progress.sent + 1, Some(key));
        }
        effects.push(Effect::Timer(name, with_progress(timer, &progress)));
        self.note_progress(messaging, activity);
        let handled = Handled {
            command: &batch.command,
            names: &[],
            reply: &NO_REPLY,
            trace: None,
        };
        let writes = self
            .record(messaging, entity, None, handled, effects)
            .await?;
        Ok(Admission::Recorded(writes))
    }
}
