//! [`Incarnation`]: the steps of a command that do not depend on the entity's type.
//!
//! Each step is a plain function or returns a boxed future, so no program compiles it again.

use std::future::ready;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::time::Instant;
use treewarden_persistence::Store;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_runtime::{Failure, Severity, SystemEvent};

use super::history::HistoryWriter;
use crate::entity::{Draft, IndexChecks, Transients};
use crate::node::AnyEntity;
use crate::protocol::command_history::HistoryEntry;
use crate::protocol::{
    ActivityStage, ActivityTimer, Answer, Answered, Causes, DELETE, Lineage, Origin, Part, Recode,
    Refusal, Retrier, ReturnAddress, decode_origin, identity,
};
use crate::supervision::{Supervision, UNREADABLE_FOR};
use crate::transaction::{Admission, Concluded, Effect, Handled, Recorder, Writes};

/// A request without its reply.
pub(super) struct Incoming {
    pub(super) command: Bytes,
    pub(super) headers: Bytes,
    pub(super) has_joined: bool,
}

/// The reason why a command ends early.
pub(super) enum Abort {
    Refuse(Refusal),
    /// It fails the entity, because its next incarnation gets the reopened store.
    StoreFailed,
}

impl From<Refusal> for Abort {
    fn from(refusal: Refusal) -> Self {
        Self::Refuse(refusal)
    }
}

pub(super) fn undecodable(entity_type: &str, error: &CodecError) -> Refusal {
    Refusal::unknown_command(format!(
        "failed to decode a command of {entity_type}: {error}"
    ))
}

/// Returns the origin of a request and the work that may repeat it, or refuses a call whose deadline
/// has passed.
pub(super) fn read_origin(
    entity: &dyn AnyEntity,
    headers: &[u8],
) -> Result<(Option<Origin>, Option<Retrier>), Refusal> {
    let decoded = decode_origin(headers);
    let mut origin = decoded.map_err(|error| undecodable(entity.entity_type(), &error))?;
    let deadline_ms = origin.as_mut().and_then(Origin::take_deadline_ms);
    if deadline_ms.is_some_and(|deadline_ms| deadline_ms < now_ms()) {
        return Err(Refusal::late());
    }

    let retrier = origin.as_ref().and_then(|it| it.retrier(entity.key()));
    origin.take_if(|origin| matches!(origin, Origin::Attempt(attempt) if attempt.is_single));
    Ok((origin, retrier))
}

/// Refuses a command for an entity whose key does not parse.
pub(super) fn invalid_key(entity: &dyn AnyEntity) -> Refusal {
    Refusal::unreadable(format!(
        "{:?} is not a valid key of {}, so the entity can only be deleted; the key type's FromStr \
         must accept what its Display writes",
        entity.key(),
        entity.entity_type()
    ))
}

fn abort(recorder: &Recorder, refusal: Refusal) -> Abort {
    if recorder.state.store.has_failed() {
        Abort::StoreFailed
    } else {
        Abort::Refuse(refusal)
    }
}

/// The state of an entity from its recovery until it stops.
#[derive(Default)]
pub(super) struct Incarnation {
    /// It starts with the first message, timer, delivery, call ID or idempotency key.
    recorder: Option<Recorder>,
    pub(super) failure: Option<Box<LastFailure>>,
    transients: Option<Box<Transients>>,
    /// Whether the entity is stored, if this incarnation has written or deleted it.
    pub(super) exists: Option<bool>,
    /// It is set if the entity's type keeps a history of commands.
    pub(super) history: Option<Box<HistoryWriter>>,
}

impl Incarnation {
    fn recorder(&mut self, entity: &dyn AnyEntity, store: &dyn Fn() -> Store) -> &mut Recorder {
        let start = || Recorder::new(entity.shared().get(), entity.key(), &store());
        self.recorder.get_or_insert_with(start)
    }

    /// Decides whether the handler of a request with an origin runs.
    pub(super) fn admit<'a>(
        &'a mut self,
        entity: &'a dyn AnyEntity,
        store: &dyn Fn() -> Store,
        origin: &'a Origin,
        command: &'a [u8],
        recode: Recode,
    ) -> BoxFuture<'a, Result<Admission, Abort>> {
        let recorder = self.recorder(entity, store);
        // Most requests are plain calls, which need a much smaller future.
        if let Origin::Attempt(attempt) = origin {
            return Box::pin(async move {
                let admitted = recorder.admit_attempt(attempt.id).await;
                admitted.map_err(|refusal| abort(recorder, refusal))
            });
        }
        Box::pin(async move {
            let shared = entity.shared();
            let address = entity.address();
            let admitting = recorder.admit(shared.get(), &address, origin, command, recode);
            let admission = admitting
                .await
                .map_err(|refusal| abort(recorder, refusal))?;
            if let Admission::Recorded(_) | Admission::Copied(..) = admission {
                shared.write_gate.check(entity.key())?;
            }
            Ok(admission)
        })
    }

    /// Refuses the call of an activity that has ended.
    pub(super) fn check_caller<'a>(
        &'a mut self,
        entity: &'a dyn AnyEntity,
        store: &dyn Fn() -> Store,
        activity: u128,
    ) -> BoxFuture<'a, Result<(), Abort>> {
        let recorder = self.recorder(entity, store);
        Box::pin(async move {
            let checked = recorder.check_caller(&entity.address(), activity).await;
            checked.map_err(|refusal| abort(recorder, refusal))
        })
    }

    /// Returns the outcome of a request, if the message is its last answer. The origin then becomes
    /// that of the outcome, which starts a new lineage like the outcome of an activity.
    pub(super) fn conclude<'a>(
        &'a mut self,
        entity: &'a dyn AnyEntity,
        store: &dyn Fn() -> Store,
        command: &[u8],
        origin: &'a mut Option<Origin>,
    ) -> Option<BoxFuture<'a, Result<Option<Concluded>, Abort>>> {
        let Some(Origin::Message(sent) | Origin::Pipelined(sent, _)) = origin else {
            return None;
        };
        let answer = Answer::of_command(command)?;
        if matches!(answer.to.part, Part::Bulk(_)) {
            return None;
        }
        let recorder = self.recorder(entity, store);
        Some(Box::pin(async move {
            let decoders = entity.shared().get();
            let concluded = recorder.conclude_request(*answer, decoders).await;
            let concluded = concluded.map_err(|refusal| abort(recorder, refusal))?;
            sent.cause = concluded.as_ref().map(|concluded| concluded.cause);
            sent.lineage = Lineage::default();
            Ok(concluded)
        }))
    }

    /// Returns the only effect of a message that needs no handler: any other answer, or the command of
    /// a bulk operation for an entity that is no longer selected.
    ///
    /// The handler runs if there is no future, or if the future returns `None`. A skipped command
    /// takes `asker`, which gets the answer that it was skipped.
    pub(super) fn bypass<'a>(
        &self,
        entity: &'a dyn AnyEntity,
        store: &dyn Fn() -> Store,
        command: &[u8],
        asker: &'a mut Option<Box<ReturnAddress>>,
    ) -> Option<BoxFuture<'a, Result<Option<Effect>, Refusal>>> {
        if let Some(answer) = Answer::of_command(command) {
            return Some(Box::pin(async { Ok(Some(Effect::TakeAnswer(answer))) }));
        }

        if !matches!(asker.as_ref()?.part, Part::Bulk(_)) {
            return None;
        }

        // The entity may have been deleted, or have left the index range, since it was selected.
        let exists = self.exists;
        let journal = store().journal(entity.address());
        Some(Box::pin(async move {
            let last = journal
                .load()
                .await
                .map_err(|error| Refusal::overload(error.to_string()))?;

            // The journal does not show pending writes yet, so a write or a deletion by this
            // incarnation takes precedence.
            let mut is_selected = exists.unwrap_or(last > 0);

            let within = asker.as_mut().and_then(|asker| asker.within.take());
            if let Some(range) = within.filter(|_| is_selected) {
                let checks = entity.shared().get::<IndexChecks>();
                let checking =
                    checks.is_in_range(journal.store().clone(), entity.key().clone(), range);
                is_selected = checking.await.map_err(|error| {
                    Refusal::overload(format!("failed to check the selection: {error:#}"))
                })?;
            }

            let skipped = asker.take_if(|_| !is_selected);
            let result = Answered::Skipped;
            Ok(skipped.map(|to| Answer { to: *to, result }.into()))
        }))
    }

    /// Refuses a request if the entity is unreadable, or if it has joined an attempt that has
    /// failed.
    pub(super) fn check_failure(&mut self, request: &Incoming) -> Result<(), Refusal> {
        let joined = request.has_joined.then_some(&*request.headers);
        let failure = self.failure.as_ref();
        if let Some(refusal) = failure.and_then(|failure| failure.refusal(&request.command, joined))
        {
            return Err(refusal);
        }
        self.failure.take_if(|failure| !failure.is_unreadable());
        Ok(())
    }

    pub(super) fn prepare(
        &mut self,
        entity: &dyn AnyEntity,
        draft: &mut Draft,
        origin: Option<&Origin>,
        command: &Bytes,
    ) {
        if let Some(origin) = origin {
            let names = [&entity.shared().name, entity.entity_type(), entity.key()];
            draft.causes = Causes::of(origin, names, command);
        }
        draft.transients = self.transients.take();
        draft.due_ms = origin.and_then(Origin::due_ms);
    }

    /// Takes the transient values back. A handler that has used them and has not returned may have
    /// left them half changed, so they are dropped with it.
    pub(super) fn keep_transients(&mut self, draft: &mut Draft, has_returned: bool) {
        self.transients = draft
            .transients
            .take()
            .filter(|_| has_returned || !draft.has_used_transients);
    }

    /// Notes that a handler has not returned, or was rejected. It cannot have changed the state, so
    /// the entity continues without a recovery.
    pub(super) fn fail(&mut self, request: Incoming, has_origin: bool, refusal: Refusal) -> Abort {
        if has_origin && self.failure.is_none() {
            let headers = request.headers;
            let refusal = refusal.clone();
            self.failure = Some(Box::new(LastFailure::Failed { headers, refusal }));
        }
        Abort::Refuse(refusal)
    }

    /// Checks the effects of a handler that has returned, and returns its reply. `writes` is
    /// whether the command has events, or an origin that must be recorded.
    pub(super) fn finish(
        &mut self,
        entity: &dyn AnyEntity,
        draft: &mut Draft,
        writes: bool,
    ) -> Result<Bytes, Refusal> {
        let reply = draft.finish()?;
        if (writes || !draft.effects.is_empty()) && !draft.deletes {
            entity.shared().write_gate.check(entity.key())?;
        }
        Ok(reply)
    }

    /// Reads what an entry of the history needs: the end of its journal, and the error and the
    /// steps of a failed activity. Most commands need neither.
    ///
    /// Returns `None` if there is nothing to read, so that such a command allocates no future.
    pub(super) fn prepare_entry<'a>(
        &'a mut self,
        entity: &'a dyn AnyEntity,
        store: &dyn Fn() -> Store,
        origin: Option<&'a Origin>,
        entry: Option<&'a mut HistoryEntry>,
    ) -> Option<BoxFuture<'a, Result<(), Abort>>> {
        let entry = entry?;
        let history = self.history.as_mut()?;

        // The timer that delivers the failure of an activity also stores its error and its steps.
        let failure_timer = match origin {
            Some(Origin::Timer {
                name, is_result, ..
            }) => ActivityTimer::parse(name)
                .filter(|activity| activity.outcome(*is_result) != ActivityStage::Done)
                .map(|activity| (name, activity)),
            _ => None,
        };
        if history.is_loaded() && failure_timer.is_none() {
            return None;
        }

        let store = store();
        let recorder = self.recorder.as_mut();
        Some(Box::pin(async move {
            if let Some(((name, activity), recorder)) = failure_timer.zip(recorder) {
                let timer = recorder.timer(&entity.address(), name).await;
                let timer = timer.map_err(|refusal| abort(recorder, refusal))?;
                let timer = timer.unwrap_or_default();
                let messaging = entity.shared().get();
                let steps = recorder.final_steps(messaging, activity, &timer).await;
                entry.error = timer.outcome_error();
                entry.finished_steps = steps.succeeded();
                entry.failed_steps = steps.failed();
            }
            if history.is_loaded() {
                return Ok(());
            }
            match history.load(entity, &store).await {
                Ok(()) => Ok(()),
                // Only a new incarnation gets the reopened store. Any other error refuses just this
                // command, which can be retried.
                Err(_) if store.has_failed() => Err(Abort::StoreFailed),
                Err(error) => Err(Refusal::overload(error.to_string()).into()),
            }
        }))
    }

    /// Returns the records that commit with the events of a command.
    pub(super) fn record<'a>(
        &'a mut self,
        entity: &'a dyn AnyEntity,
        store: &dyn Fn() -> Store,
        origin: Option<Origin>,
        handled: Handled<'a>,
        mut effects: Vec<Effect>,
    ) -> BoxFuture<'a, Result<Writes, Abort>> {
        let recorder = self.recorder(entity, store);
        let messaging = entity.shared().get();
        // A plain call does not pay for the large future below.
        if let Some(Origin::Attempt(attempt)) = &origin
            && effects.is_empty()
        {
            let writes = recorder.record_attempt(messaging, attempt.id, handled.reply);
            return Box::pin(ready(Ok(writes)));
        }
        Box::pin(async move {
            let address = entity.address();
            let continuing = recorder.continue_bulk(messaging, &address, &mut effects);
            continuing.await.map_err(|error| abort(recorder, error))?;
            let recording = recorder.record(messaging, &address, origin, handled, effects);
            recording.await.map_err(|refusal| abort(recorder, refusal))
        })
    }

    pub(super) fn note_deleted(&mut self, entity: &dyn AnyEntity) {
        self.transients = None;
        if self.failure.take().is_some() {
            let types = &entity.shared().get::<Supervision>().types;
            types[entity.entity_type()].note_deleted(entity.key());
        }
    }
}

pub(super) enum LastFailure {
    /// The recovery has failed, so the state is not the stored one. Only a deletion may run.
    Unreadable { cause: String, since: Instant },
    /// The last handler has failed, or was cancelled or rejected. The attempts that have joined it do
    /// not run.
    Failed { headers: Bytes, refusal: Refusal },
}

impl LastFailure {
    /// Reports an entity whose recovery has failed.
    pub(super) fn unreadable(entity: &dyn AnyEntity, failure: &Failure) -> Self {
        let shared = entity.shared();
        let entity_type = entity.entity_type();
        let key = entity.key();
        let cause = format!("{failure:#}");
        tracing::warn!(
            target: "treewarden::app",
            entity = format_args!("{entity_type}/{key}"), error = cause,
            "failed to recover an entity; it refuses all commands except its deletion"
        );
        let supervision = shared.get::<Supervision>();
        let entity_type = &supervision.types[entity_type];
        shared.system.emit_event(|| {
            let path = entity_type.requests.path_of(key);
            SystemEvent::new(path, "entity.failed", &*cause)
                .severity(Severity::Warn)
                .reason("failed")
        });
        entity_type.note_unreadable(key, &cause);
        supervision.note_activity();
        Self::Unreadable {
            cause,
            since: Instant::now(),
        }
    }

    pub(super) fn is_unreadable(&self) -> bool {
        matches!(self, Self::Unreadable { .. })
    }

    /// Returns whether the entity should try to recover again, in case its data was repaired.
    pub(super) fn is_outdated(&self) -> bool {
        matches!(self, Self::Unreadable { since, .. } if since.elapsed() >= UNREADABLE_FOR)
    }

    /// Returns the reason why a request must not run. `joined` has its headers if it has joined an
    /// earlier attempt.
    pub(super) fn refusal(&self, command: &Bytes, joined: Option<&[u8]>) -> Option<Refusal> {
        match self {
            Self::Unreadable { cause, .. } => {
                (*command != DELETE).then(|| Refusal::unreadable(cause.clone()))
            }
            Self::Failed { headers, refusal } => {
                (identity(joined?) == identity(headers)).then(|| refusal.clone())
            }
        }
    }
}
