//! The side of an entity that waits for answers: its requests and its bulk operations.
//!
//! Like an activity, each of them is an internal timer. The timer stores the progress, and the
//! command that receives the outcome.

use bytes::Bytes;
use treewarden_persistence::actor::cbor;
use treewarden_persistence::outbox::plumbing::now_ms;

use super::timers::{TimerChanges, conclude};
use super::{Admission, Effect, Handled, Recorder};
use crate::protocol::{
    ActivityStage, ActivityTimer, Answer, Answered, Batch, BulkProgress, CauseId, Causes, Decoders,
    Gathered, NO_REPLY, Outcome, PAYLOAD_BYTES_MAX, Part, Record, Refusal, ReturnAddress, Saved,
    Timer, done, internal, text_of,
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
    let saved = timer
        .activity
        .as_ref()
        .and_then(|activity| activity.progress.as_ref());
    let progress = saved.map_or_else(
        || Ok(P::default()),
        |progress| cbor::decode(&progress.value),
    );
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

/// What an answer does to the timer that waits for it.
enum Taken {
    Progress(Option<Timer>),
    Outcome(Timer, ActivityStage, Vec<u8>),
}

/// Applies one answer to the timer that awaits it, and returns the new progress or the outcome.
///
/// `part` is the place of the answer: the only one of a request (`Whole`), one of a request to many
/// entities (`Item`), or one of a bulk operation (`Bulk`). An answer to a bulk operation is only
/// counted, and never produces an outcome.
fn take(timer: Timer, part: Part, result: Answered) -> Result<Taken, Refusal> {
    let failed = |error| {
        (
            ActivityStage::Failed,
            Outcome::Failed(error).encoded().into(),
        )
    };

    let (stage, outcome) = match (part, result) {
        (Part::Bulk(number), result) => {
            let mut progress: BulkProgress = progress_of(&timer)?;
            let count = match result {
                Answered::Replied(_) | Answered::TooLarge(_) => &mut progress.counts.handled,
                Answered::Declined => &mut progress.counts.declined,
                Answered::Skipped => &mut progress.counts.skipped,
                Answered::Discarded => &mut progress.counts.discarded,
            };

            // A repeated answer is no longer in `unanswered`, so it is not counted twice.
            *count += u64::from(progress.unanswered.remove(&number));
            return Ok(Taken::Progress(with_progress(timer, &progress)));
        }
        (Part::Whole, Answered::Replied(reply)) => (ActivityStage::Done, done(&reply)),
        (Part::Item { index, count }, Answered::Replied(reply)) => {
            let mut gathered: Gathered = progress_of(&timer)?;
            gathered.0.resize(count, None);
            gathered.0[index] = Some(reply);

            let bytes: usize = gathered.0.iter().flatten().map(Bytes::len).sum();
            if bytes > PAYLOAD_BYTES_MAX {
                failed(format!(
                    "the commands take effect, but their replies exceed {PAYLOAD_BYTES_MAX} bytes"
                ))
            } else if let Some(outcome) = gathered.outcome() {
                (ActivityStage::Done, outcome)
            } else {
                return Ok(Taken::Progress(with_progress(timer, &gathered)));
            }
        }
        (_, Answered::TooLarge(limit)) => failed(format!(
            "the command has taken effect, but its reply exceeds {limit} bytes"
        )),
        // The command was declined, skipped or discarded, so its reply will never come. One such
        // item cancels the whole request.
        _ => (
            ActivityStage::Cancelled,
            Outcome::Cancelled.encoded().into(),
        ),
    };

    Ok(Taken::Outcome(timer, stage, outcome))
}

/// A request that has its last answer.
pub(crate) struct Concluded {
    /// The command with the outcome.
    pub(crate) command: Bytes,
    pub(crate) cause: CauseId,
    /// The name of the timer, which must end with that command.
    pub(crate) timer: String,
    pub(crate) stage: ActivityStage,
    /// The error in the outcome, if it is a failure.
    pub(crate) error: Option<String>,
}

impl Recorder {
    /// Returns the command to run in place of an answer, if that answer ends a request.
    ///
    /// As a timer, the command could be overtaken by the messages that follow the answer.
    ///
    /// It changes nothing. After `None`, the caller passes the answer to `take_answer`, which
    /// stores it as progress, or ignores it if the request has already ended.
    pub(crate) async fn conclude_request(
        &mut self,
        answer: Answer,
        decoders: &Decoders,
    ) -> Result<Option<Concluded>, Refusal> {
        let to = &answer.to;
        // A return address has the name of the timer without the padding of an internal name.
        let name = internal(&to.timer);
        let key = ActivityTimer::parse(&name).map(|parsed| parsed.key);
        let Some((key, timer)) = key.zip(self.timer(&to.entity, &name).await?) else {
            return Ok(None);
        };

        // A reply that this release cannot decode is refused, so its message waits for a release
        // that can. A single reply is decoded with its command, but an item would first be stored,
        // so it is checked here. `then` is the awaiting command, which a stored request can lack.
        let is_checked_item = matches!(to.part, Part::Item { .. }) && to.then.is_some();
        if is_checked_item {
            answer.check(decoders)?;
        }
        let Taken::Outcome(timer, mut stage, outcome) = take(timer, to.part, answer.result)? else {
            return Ok(None);
        };

        // If each reply has fit but all together do not, a release has changed their type midway.
        let mut timer = timer.with_outcome(&outcome);
        if is_checked_item
            && let Some(decode) = decoders.of(&to.entity)
            && let Err(error) = decode(&timer.command)
        {
            let error = format!("the commands take effect, but their reply type changed: {error}");
            timer = timer.with_outcome(&Outcome::Failed(error).encoded());
            stage = ActivityStage::Failed;
        }

        let has_failed = stage == ActivityStage::Failed;
        Ok(Some(Concluded {
            stage,
            error: has_failed.then(|| timer.outcome_error()).flatten(),
            command: timer.command,
            cause: CauseId::of_outcome(key, stage),
            timer: name,
        }))
    }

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
        match take(timer, to.part, result)? {
            Taken::Progress(timer) => drop(changes.insert(name, timer)),
            Taken::Outcome(timer, stage, outcome) => {
                conclude(changes, parsed, timer, stage, &outcome)
            }
        }
        Ok(())
    }

    /// Commits the next messages of a bulk operation together with its cursor, which is the number
    /// of commands that it has sent.
    ///
    /// If the batch is empty or out of date, or if the entity or the operation is paused, it writes
    /// nothing and replies with the current progress.
    pub(super) async fn admit_batch(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        activity: ActivityTimer<'_>,
        timer: Timer,
        batch: Batch,
    ) -> Result<Admission, Refusal> {
        let mut progress: BulkProgress = progress_of(&timer)?;
        let is_paused = self.state.holds.read(|holds| {
            holds.is_paused(entity) || holds.stored.paused.contains(&*activity.queue())
        });

        // A batch that starts at another cursor is out of date. The reply has the current cursor.
        let is_stale = batch.sent != progress.sent;
        if is_paused || batch.keys.is_empty() || is_stale {
            // `Repeated` replies without writing, also if the batch is not a repeat.
            return Ok(Admission::Repeated(progress.encode().into()));
        }

        let name = activity.to_string();
        let mut effects = Vec::new();
        for key in batch.keys {
            let address = ReturnAddress {
                entity: entity.into(),
                timer: text_of(&name).unwrap_or_default().into(),
                part: Part::Bulk(progress.sent),
                within: batch.within.clone(),
                then: None,
            };
            effects.push(Effect::Send {
                receiver: format!("{}/{key}", batch.entity_type),
                command: address.wrap(&batch.command),
            });
            progress.unanswered.insert(progress.sent);
            progress.sent += 1;
            progress.last_key = Some(key);
        }

        progress.horizon = batch.horizon;
        effects.push(Effect::Timer(name, with_progress(timer, &progress)));
        self.note_progress(messaging, activity);

        let handled = Handled {
            command: &batch.command,
            names: &[],
            reply: &NO_REPLY,
            trace: None,
            // The operation sends at most one command to each entity, in whichever batch.
            causes: Causes::new(Some(CauseId::of_key(activity.key))),
        };
        // There is no origin to record, because the cursor already prevents a repetition.
        let writes = self
            .record(messaging, entity, None, handled, effects)
            .await?;
        Ok(Admission::Recorded(writes))
    }
}
