//! [`Hosted`]: runs a [`DurableEntity`] as a persistent entity.

use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::OptionFuture;
use treewarden_entities::internal::AnyPersistent;
use treewarden_persistence::actor::{
    Effects, EventSourced, Model, Persistent, PersistentOptions, Stored, cbor,
};
use treewarden_persistence::outbox::plumbing::store_of;
use treewarden_persistence::{Expected, NewEvent};
use treewarden_runtime::Failure;

use super::Blueprint;
use super::history::{deleted_history, entry_of, entry_of_report};
use super::incarnation::{
    Abort, Incarnation, Incoming, LastFailure, invalid_key, read_origin, undecodable,
};
use crate::entity::{Context, DurableEntity, Identity};
use crate::node::Shared;
use crate::protocol::command_history::HistoryEntry;
use crate::protocol::{
    Causes, DELETE, NO_REPLY, Names, Origin, Record, Refusal, Request, Retrier, ReturnAddress,
    Trace, recode, split_activity,
};
use crate::supervision::{Command, Running, Source};
use crate::tables::publish;
use crate::transaction::{Admission, Commit, Concluded, Effect, Handled, Writes};

struct Hosted<E: DurableEntity> {
    identity: Arc<Identity<E>>,
    incarnation: Incarnation,
}

/// Returns the entity type that hosts `E`.
pub(crate) fn blueprint<E: DurableEntity>(shared: Arc<Shared>, has_history: bool) -> Blueprint {
    let options = Arc::new(PersistentOptions::with_model(E::MODEL).snapshots(E::snapshots()));
    Blueprint {
        name: E::NAME,
        create: Box::new(move |key, journal| {
            let mut hosted = Hosted::<E>::new(shared.clone(), key);
            hosted.incarnation.history = has_history.then(Box::default);
            Ok(AnyPersistent::new(Persistent::new(
                hosted,
                journal,
                options.clone(),
            )))
        }),
        normalize_key: normalize_key::<E>,
    }
}

/// Accepts each form that the key type parses, also within the quotes of the JSON output.
fn normalize_key<E: DurableEntity>(input: &str) -> Option<String> {
    let parse = |text: &str| text.parse::<E::Key>().ok();
    let key = parse(input).or_else(|| parse(input.strip_prefix('"')?.strip_suffix('"')?));
    key.map(|key| key.to_string())
}

/// Returns a command, or `None` for a deletion, and its names if it has an idempotency key.
fn decode<E: DurableEntity>(
    command: &Bytes,
    origin: Option<&Origin>,
) -> Result<(Option<E::Command>, Names), Refusal> {
    if *command == DELETE {
        return Ok((None, Names::new()));
    }

    // A message or a timer can wait for a release that knows all its fields. A call cannot, and a
    // refusal would fail it during each rolling deploy that adds a field.
    let decoded: Result<E::Command, _> = match Source::of(origin) {
        Source::Call => cbor::decode_checked(command, E::NAME, &[]),
        Source::Message | Source::Timer => cbor::internal::decode_whole(command, E::NAME),
    };
    let decoded = decoded.map_err(|error| undecodable(E::NAME, &error))?;
    let names = match origin {
        Some(Origin::Call { .. }) => cbor::internal::names(&decoded),
        _ => Names::new(),
    };
    Ok((Some(decoded), names))
}

/// Runs the handler under supervision, and returns the trace for its effects.
///
/// The handler leaves its events and effects in `cx`, and nothing is stored yet. `decoded` is
/// `None` for a deletion. Supervision keeps `encoded`, to name a running or failed command.
async fn dispatch<E: DurableEntity>(
    entity: &Arc<Identity<E>>,
    state: &E,
    decoded: Option<E::Command>,
    encoded: &Bytes,
    origin: Option<&Origin>,
    retrier: Option<Retrier>,
    cx: &mut Context<E>,
) -> Result<Option<Trace>, Refusal> {
    let command = Command {
        entity: entity.clone(),
        encoded: encoded.clone(),
        source: Source::of(origin),
    };

    // The block ends the handler's borrows of `cx` and `trace`.
    let mut trace = None;
    {
        let handler = pin!(async {
            match decoded {
                Some(decoded) => state.handle(decoded, cx).await?,
                // A deletion is not one of the entity's commands, so it has no decoded value.
                None => cx.delete(),
            }

            // The trace comes from the context of the handler that is being polled, so it is taken
            // within this future. It is needed only if an effect, an answer or an entry of the
            // history carries it.
            if !cx.draft.effects.is_empty() || cx.draft.needs_trace {
                trace = Trace::of_handler(origin.and_then(Origin::trace));
            }
            Ok(())
        });

        // The start is refused if the app is stopping. The run ends with a refusal if the handler
        // fails or is cancelled.
        Running::start(&entity.shared, command, retrier, handler)?.await?;
    }

    // `Draft::finish` rolls back everything else. The events are typed, so they are not in the
    // draft.
    if cx.draft.rolls_back {
        cx.events.clear();
    }
    Ok(trace)
}

impl<E: DurableEntity> Hosted<E> {
    fn new(shared: Arc<Shared>, key_text: String) -> Self {
        let identity = Arc::new(Identity {
            shared,
            key: key_text.parse().ok(),
            key_text,
        });
        Self {
            identity,
            incarnation: Incarnation::default(),
        }
    }

    /// Takes a request through its steps, and returns its reply.
    ///
    /// The writes are only added to `effects`, which commits them afterwards. The *origin* of a
    /// request identifies it for deduplication, and the *asker* is an entity that awaits the reply
    /// as a message.
    async fn respond(
        &mut self,
        mut request: Incoming,
        state: &E,
        effects: &mut Effects<'_, Self>,
    ) -> Result<Bytes, Abort> {
        let mut asker = ReturnAddress::take(&mut request.command);
        let entity = &*self.identity;
        let steps = &mut self.incarnation;
        let command = &request.command;
        let caller = split_activity(&request.headers);
        let headers = caller
            .as_ref()
            .map_or(&request.headers, |(_, headers)| headers);
        let (mut origin, retrier) = read_origin(entity, headers)?;

        // Deduplication comes first: a request that has taken effect must get its stored reply,
        // even if a later check would now refuse it.
        if let Some(origin) = &origin {
            let admitting = steps.admit(
                entity,
                &|| store_of(effects),
                origin,
                command,
                recode::<E::Command>,
            );
            match admitting.await? {
                Admission::New => {}
                Admission::Repeated(reply) => return Ok(reply),
                Admission::Copied(reply, writes) => {
                    write(writes, effects);
                    return Ok(reply);
                }
                // No handler runs for such a request, for example the report of an activity. It
                // gets an entry in the history only if an operator has ended the activity.
                Admission::Recorded(writes) => {
                    let mut entry = steps
                        .history
                        .as_ref()
                        .and_then(|_| entry_of_report(command, origin));
                    let preparing = steps.prepare_entry(
                        entity,
                        &|| store_of(effects),
                        None,
                        entry.as_deref_mut(),
                    );
                    OptionFuture::from(preparing).await.transpose()?;
                    write(writes, effects);
                    write_entry(steps, entry, effects);
                    return Ok(NO_REPLY);
                }
            }
        }

        // An activity that has ended must no longer change entities, so its calls are refused.
        if let Some((activity, _)) = caller {
            let checking = steps.check_caller(entity, &|| store_of(effects), activity);
            checking.await?;
        }

        // A message that completes a request is replaced by the command that awaits the outcome.
        let concluding = steps.conclude(entity, &|| store_of(effects), command, &mut origin);
        let concluded = OptionFuture::from(concluding).await.transpose()?.flatten();
        let to_run = concluded.as_ref().map_or(command, |ended| &ended.command);

        // A message that needs no handler still has its origin recorded, like any other.
        let bypassing = steps.bypass(entity, &|| store_of(effects), to_run, &mut asker);
        if let Some(effect) = OptionFuture::from(bypassing).await.transpose()?.flatten() {
            let handled = Handled {
                command,
                names: &[],
                reply: &NO_REPLY,
                trace: None,
                causes: Causes::default(),
            };
            let recording =
                steps.record(entity, &|| store_of(effects), origin, handled, vec![effect]);
            write(recording.await?, effects);
            return Ok(NO_REPLY);
        }

        // An entity whose key does not parse can only be deleted.
        if entity.key.is_none() && *command != DELETE {
            return Err(invalid_key(entity).into());
        }

        // This refuses a command for an unreadable entity, and an attempt that has joined a failed
        // one.
        steps.check_failure(&request)?;
        let (decoded, names) = decode::<E>(to_run, origin.as_ref())?;

        let mut cx = Context::new(self.identity.clone());

        // The answer and the entry of the history are added after the handler, and also carry its
        // trace.
        cx.draft.needs_trace = asker.is_some() || steps.history.is_some();
        steps.prepare(entity, &mut cx.draft, origin.as_ref(), to_run);
        let handling = dispatch(
            &self.identity,
            state,
            decoded,
            to_run,
            origin.as_ref(),
            retrier,
            &mut cx,
        );
        let handled = handling.await;
        steps.keep_transients(&mut cx.draft, handled.is_ok());

        // `fail` remembers the refusal, so that the attempts that have joined this one get it too,
        // without another run of the handler.
        let trace = match handled {
            Ok(trace) => trace,
            Err(refusal) => return Err(steps.fail(request, origin.is_some(), refusal)),
        };

        // A plain call that changes nothing can safely run again, so it needs no write. Any other
        // origin is recorded even then, so that a repeat cannot take effect later.
        let must_write =
            origin.as_ref().is_some_and(Origin::is_always_recorded) || !cx.events.is_empty();
        let reply = match steps.finish(entity, &mut cx.draft, must_write) {
            Ok(reply) => reply,
            Err(refusal) => return Err(steps.fail(request, origin.is_some(), refusal)),
        };

        // Only a command that commits anyway gets an entry in the history.
        let has_effects = !cx.events.is_empty() || !cx.draft.effects.is_empty();

        // A deletion gets none, because it deletes the history too.
        let mut entry = None;
        if steps.history.is_some() && (must_write || has_effects) && !cx.draft.deletes {
            entry = Some(Box::new(HistoryEntry {
                trace,
                is_rolled_back: cx.draft.rolls_back,
                has_no_effects: !has_effects,
                ..entry_of(to_run, origin.as_ref(), concluded.as_ref())
            }));
            let preparing = steps.prepare_entry(
                entity,
                &|| store_of(effects),
                origin.as_ref(),
                entry.as_deref_mut(),
            );
            OptionFuture::from(preparing).await.transpose()?;

            // A late message that a deleted entity ignores must not start a new history.
            let is_first = steps
                .history
                .as_ref()
                .is_some_and(|history| history.is_empty());
            entry.take_if(|_| is_first && !has_effects);
        }

        if let Some(Concluded { timer, .. }) = concluded {
            // It precedes the handler's effects, so that `cancel_activity` no longer finds it.
            cx.draft.effects.insert(0, Effect::Timer(timer, None));
        }
        if let Some(asker) = asker {
            let answer = asker.answer(&reply, cx.draft.rolls_back);
            answer.check(entity.shared.get())?;
            cx.draft.effects.push(answer.into());
        }

        // The origin, the effects and the events share one transaction, so a repeated request finds
        // all of them or none.
        if (must_write && origin.is_some()) || !cx.draft.effects.is_empty() {
            let handled = Handled {
                command,
                names: &names,
                reply: &reply,
                trace,
                causes: std::mem::take(&mut cx.draft.causes),
            };
            let wanted = std::mem::take(&mut cx.draft.effects);
            let recording = steps.record(entity, &|| store_of(effects), origin, handled, wanted);
            write(recording.await?, effects);
        }
        write_entry(steps, entry, effects);
        self.persist(cx, effects);
        Ok(reply)
    }

    /// Adds the entity's own changes to the transaction.
    fn persist(&mut self, cx: Context<E>, effects: &mut Effects<'_, Self>) {
        if let Some(state) = cx.transient {
            effects.apply_transient(state);
        }
        if !cx.draft.broadcasts.is_empty() {
            let entity = cx.identity.clone();
            let store = store_of(effects);
            let items = cx.draft.broadcasts;
            effects.then(move || publish(&*entity, &store, items));
        }
        if cx.draft.deletes || !cx.events.is_empty() {
            self.incarnation.exists = Some(!cx.draft.deletes);
            let commit = Commit::new(cx.identity, cx.draft.deletes, store_of(effects));
            effects.then(move || commit.finish());
        }
        for event in cx.events {
            effects.persist(event);
        }
        if cx.draft.deletes {
            effects.delete();
            let writer = self.incarnation.history.as_deref_mut();
            if let Some(history) = deleted_history(writer, &*self.identity, &store_of(effects)) {
                effects.delete_beside(&history);
            }
            self.incarnation.note_deleted(&*self.identity);
        }
    }
}

fn write<A: EventSourced>(writes: Writes, effects: &mut Effects<'_, A>) {
    for (journal, name, payload) in &writes.records {
        effects.persist_beside(journal, Expected::Any, NewEvent::new(name, 1, payload));
    }
    effects.then(writes.on_durable());
}

fn write_entry<A: EventSourced>(
    steps: &mut Incarnation,
    entry: Option<Box<HistoryEntry>>,
    effects: &mut Effects<'_, A>,
) {
    if let Some((history, entry)) = steps.history.as_mut().zip(entry) {
        history.append(&entry, &mut |event| {
            effects.append_and_trim(
                event.journal,
                HistoryEntry::NAME,
                event.payload,
                event.deletes_to,
            );
        });
    }
}

impl<E: DurableEntity> EventSourced for Hosted<E> {
    type Msg = Request;
    type Event = E::Event;
    type State = E;
    type Error = Failure;

    // A state keeps the fields that it declares as transient.
    const APPLIES_DECODED: bool =
        !(matches!(E::MODEL, Model::StateStored) && E::Event::HAS_SKIPPED_FIELDS);

    fn apply(state: &mut E, event: &E::Event) {
        state.apply(event);
    }

    fn apply_owned(state: &mut E, event: E::Event) {
        state.apply_owned(event);
    }

    fn start_unreadable(&mut self, failure: Failure) -> Result<(), Failure> {
        let failure = LastFailure::unreadable(&*self.identity, &failure);
        self.incarnation.failure = Some(Box::new(failure));
        Ok(())
    }

    async fn handle(
        &mut self,
        request: Request,
        state: &E,
        effects: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        let Request {
            command,
            headers,
            reply,
            has_joined,
        } = request;
        let request = Incoming {
            command,
            headers,
            has_joined,
        };

        // A refusal concerns only this request. A failed store fails the entity, because only its
        // next incarnation gets the reopened store.
        let response = match self.respond(request, state, effects).await {
            Ok(reply) => Ok(reply),
            Err(Abort::Refuse(refusal)) => Err(refusal),
            Err(Abort::StoreFailed) => return Err(Failure::msg("the store has failed")),
        };

        // An entity that has been unreadable for a while recovers again, in case its data was
        // repaired. The error ends this incarnation and discards `effects`, so only a refusal can
        // take this path. A request that needs no state, such as the report of an activity,
        // succeeds and has writes.
        let failure = self.incarnation.failure.as_deref();
        if response.is_err() && failure.is_some_and(LastFailure::is_outdated) {
            reply.send(response);
            return Err(Failure::msg(
                "the entity is unreadable; its recovery is repeated",
            ));
        }

        // Even a repeated reply waits until the entity's earlier writes are durable.
        effects.reply(reply, response);
        Ok(())
    }
}
