//! [`Hosted`]: runs a [`DurableEntity`] as a persistent entity.

use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;
use treewarden_entities::internal::AnyPersistent;
use treewarden_persistence::actor::{
    CodecError, Effects, EventSourced, Model, Persistent, PersistentOptions, Stored, cbor,
};
use treewarden_persistence::outbox::plumbing::store_of;
use treewarden_persistence::{Expected, NewEvent};
use treewarden_runtime::Failure;

use super::blueprint::Blueprint;
use super::context::{Context, Identity};
use super::request::{DELETE, NO_REPLY, Refusal, Request, Response, decode_origin};
use super::setback::Setback;
use super::{DurableEntity, Transients};
use crate::messaging::{Admission, Effect, Handled, Names, Origin, Session, Trace, Writes};
use crate::shared::Shared;
use crate::subscriptions::{Commit, Writer};
use crate::supervision::{Command, Running, Source};

struct Hosted<E: DurableEntity> {
    identity: Arc<Identity<E>>,
    /// It starts with the first message, timer, delivery or idempotency key.
    session: Option<Session>,
    setback: Option<Box<Setback>>,
    transients: Option<Box<Transients>>,
}

impl<E: DurableEntity> AsRef<str> for Identity<E> {
    fn as_ref(&self) -> &str {
        &self.key_text
    }
}

impl<E: DurableEntity> Writer for Identity<E> {
    fn shared(&self) -> &Shared {
        &self.shared
    }
}

/// Returns the entity type that hosts `E`.
pub(crate) fn blueprint<E: DurableEntity>(shared: Arc<Shared>) -> Blueprint {
    let options = Arc::new(PersistentOptions::with_model(E::MODEL).snapshots(E::snapshots()));
    Blueprint {
        name: E::NAME,
        create: Box::new(move |key, journal| {
            let hosted = Hosted::<E>::new(shared.clone(), key)?;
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

fn recode<E: DurableEntity>(command: &[u8]) -> Result<(Vec<u8>, Names), CodecError> {
    let (decoded, mut bytes) = (cbor::decode::<E::Command>(command)?, Vec::new());
    cbor::encode(&decoded, &mut bytes)?;
    Ok((bytes, cbor::internal::names(&decoded)))
}

impl<E: DurableEntity> Hosted<E> {
    fn new(shared: Arc<Shared>, key_text: String) -> Result<Self, Failure> {
        let Ok(key) = key_text.parse() else {
            return Err(Failure::permanent(format!(
                "{key_text:?} is not a valid key of {}; the key type's FromStr must accept what \
                 its Display writes",
                E::NAME
            )));
        };
        let identity = Arc::new(Identity {
            shared,
            key,
            key_text,
        });
        Ok(Self {
            identity,
            session: None,
            setback: None,
            transients: None,
        })
    }

    /// Handles a request. An error fails the entity.
    async fn respond(
        &mut self,
        (command, headers): (Bytes, Bytes),
        has_joined: bool,
        state: &E,
        effects: &mut Effects<'_, Self>,
    ) -> Result<Response, Failure> {
        let unknown = |error| {
            let cause = format!("failed to decode a command of {}: {error}", E::NAME);
            Ok(Err(Refusal::unknown_command(cause)))
        };
        let origin = match decode_origin(&headers) {
            Ok(origin) => origin,
            Err(error) => return unknown(error),
        };
        if let Some(origin) = &origin {
            match self.admit(origin, &command, effects).await {
                Ok(Admission::New) => {}
                Ok(Admission::Repeated(reply)) => return Ok(Ok(reply)),
                Ok(Admission::Recorded(writes)) => {
                    let gate = self
                        .identity
                        .shared
                        .write_gate
                        .check(&self.identity.key_text);
                    return Ok(gate.map(|()| write(writes, effects)).map(|()| NO_REPLY));
                }
                Err(refusal) => return refuse(refusal, effects),
            }
        }
        let joined = has_joined.then_some(&*headers);
        if let Some(refusal) = self
            .setback
            .as_ref()
            .and_then(|it| it.refusal(&command, joined))
        {
            return Ok(Err(refusal));
        }
        self.setback.take_if(|it| !it.is_unreadable());
        let decoded = match (command != DELETE)
            .then(|| cbor::decode_checked::<E::Command>(&command, E::NAME, &[]))
            .transpose()
        {
            Ok(decoded) => decoded,
            Err(error) => return unknown(error),
        };
        let names = match (&origin, &decoded) {
            (Some(Origin::Call { .. }), Some(decoded)) => cbor::internal::names(decoded),
            _ => Names::new(),
        };
        let mut cx = Context::new(self.identity.clone());
        // A handler that does not return may leave them half changed, so they are dropped with it.
        cx.transients = self.transients.take();
        cx.due_ms = origin.as_ref().and_then(Origin::due_ms);
        let described = Command {
            key: self.identity.clone(),
            encoded: command.clone(),
            source: Source::of(origin.as_ref()),
        };
        let mut trace = None;
        let handled = {
            let handler = pin!(async {
                match decoded {
                    Some(decoded) => state.handle(decoded, &mut cx).await?,
                    None => cx.delete(),
                }
                trace = Trace::of_effects(&cx.effects, origin.as_ref());
                Ok(())
            });
            let supervision = self.identity.shared.supervision();
            match Running::start(supervision, E::NAME, described, handler) {
                Ok(running) => running.await,
                Err(refusal) => Err(refusal),
            }
        };
        // A handler cannot change the state, so the entity continues without a recovery.
        if let Err(refusal) = handled {
            if origin.is_some() && self.setback.is_none() {
                let refusal = refusal.clone();
                self.setback = Some(Box::new(Setback::Failed { headers, refusal }));
            }
            return Ok(Err(refusal));
        }
        self.transients = cx.transients.take();
        let reply = match cx.finish() {
            Ok(reply) => reply.map_or(NO_REPLY, Bytes::from),
            Err(cause) => return Ok(Err(Refusal::rejected(cause))),
        };
        let writes = origin.is_some() || !cx.effects.is_empty() || !cx.events.is_empty();
        let Identity {
            shared, key_text, ..
        } = &*self.identity;
        if writes
            && !cx.deletes
            && let Err(refusal) = shared.write_gate.check(key_text)
        {
            return Ok(Err(refusal));
        }
        if origin.is_some() || !cx.effects.is_empty() {
            let handled = Handled {
                command: &command,
                names: &names,
                reply: &reply,
                trace,
            };
            let recording = self.record(origin, handled, cx.effects, effects);
            if let Err(refusal) = recording.await {
                return refuse(refusal, effects);
            }
        }
        if let Some(state) = cx.transient {
            effects.apply_transient(state);
        }
        if cx.deletes || !cx.events.is_empty() {
            let (writer, store) = (self.identity.clone(), store_of(effects));
            let commit = Commit::new(E::NAME, writer, cx.deletes, store);
            effects.then(move || commit.finish());
        }
        for event in cx.events {
            effects.persist(event);
        }
        if cx.deletes {
            effects.delete();
            self.transients = None;
            if self.setback.take().is_some() {
                let Identity {
                    shared, key_text, ..
                } = &*self.identity;
                shared.supervision().types[E::NAME].note_deleted(key_text);
            }
        }
        Ok(Ok(reply))
    }

    async fn admit(
        &mut self,
        origin: &Origin,
        command: &[u8],
        effects: &mut Effects<'_, Self>,
    ) -> Result<Admission, Refusal> {
        let (messaging, entity) = (self.identity.shared.messaging(), self.identity.address());
        let start = || Session::new(messaging, &self.identity.key_text, &store_of(effects));
        let session = self.session.get_or_insert_with(start);
        session
            .admit_boxed(messaging, &entity, origin, command, recode::<E>)
            .await
    }

    /// Adds the records of a command to its transaction.
    async fn record(
        &mut self,
        origin: Option<Origin>,
        handled: Handled<'_>,
        wanted: Vec<Effect>,
        effects: &mut Effects<'_, Self>,
    ) -> Result<(), Refusal> {
        let (messaging, entity) = (self.identity.shared.messaging(), self.identity.address());
        let start = || Session::new(messaging, &self.identity.key_text, &store_of(effects));
        let session = self.session.get_or_insert_with(start);
        let recording = session.record_boxed(messaging, &entity, origin, handled, wanted);
        write(recording.await?, effects);
        Ok(())
    }
}

fn write<A: EventSourced>(writes: Writes, effects: &mut Effects<'_, A>) {
    for (journal, name, payload) in &writes.records {
        effects.persist_beside(journal, Expected::Any, NewEvent::new(name, 1, payload));
    }
    effects.then(writes.on_durable());
}

/// Fails the entity if its store has failed, because its next incarnation gets the reopened store.
fn refuse<A: EventSourced>(
    refusal: Refusal,
    effects: &Effects<'_, A>,
) -> Result<Response, Failure> {
    match store_of(effects).has_failed() {
        true => Err(Failure::msg("the store has failed")),
        false => Ok(Err(refusal)),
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
        let Identity {
            shared, key_text, ..
        } = &*self.identity;
        self.setback = Some(Box::new(Setback::unreadable(
            shared,
            E::NAME,
            key_text,
            &failure,
        )));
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
        let response = self
            .respond((command, headers), has_joined, state, effects)
            .await?;
        if self.setback.as_deref().is_some_and(Setback::is_outdated) {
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
