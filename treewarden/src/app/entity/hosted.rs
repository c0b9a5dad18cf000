//! [`Hosted`]: runs a [`DurableEntity`] as a persistent entity.

use std::sync::Arc;

use bytes::Bytes;
use treewarden_entities::{Entity, Kind};
use treewarden_persistence::actor::{Effects, EventSourced, PersistentOptions, cbor};
use treewarden_runtime::Failure;

use super::DurableEntity;
use super::context::{Context, Identity};
use super::request::{Request, Response};
use crate::app::deployment::StoreOf;
use crate::app::shared::Shared;

/// The encoding of `()`.
const NO_REPLY: Bytes = Bytes::from_static(&[0xf6]);

struct Hosted<E: DurableEntity> {
    identity: Arc<Identity<E>>,
}

/// Returns the entity type that hosts `E`.
pub(in crate::app) fn kind<E: DurableEntity>(
    shared: Arc<Shared>,
    store_of: StoreOf,
) -> Kind<impl Entity<Key = String, Msg = Request>> {
    let options = PersistentOptions::with_model(E::MODEL).snapshots(E::snapshots());
    let stores = move |shard, token| store_of(shard, token);
    Kind::persistent_in(E::NAME, stores, options, move |key: String, _| {
        std::future::ready(Hosted::<E>::new(shared.clone(), key))
    })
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
        Ok(Self { identity })
    }
}

impl<E: DurableEntity> EventSourced for Hosted<E> {
    type Msg = Request;
    type Event = E::Event;
    type State = E;
    type Error = Failure;

    fn apply(state: &mut E, event: &E::Event) {
        state.apply(event);
    }

    fn apply_owned(state: &mut E, event: E::Event) {
        state.apply_owned(event);
    }

    async fn handle(
        &mut self,
        request: Request,
        state: &E,
        effects: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        let command = match cbor::decode(&request.command) {
            Ok(command) => command,
            Err(error) => {
                let cause = format!("failed to decode a command of {}: {error}", E::NAME);
                effects.reply(request.reply, Response::UnknownCommand(cause));
                return Ok(());
            }
        };
        let mut cx = Context::new(self.identity.clone());
        state.handle(command, &mut cx).await?;
        if let Some(cause) = cx.rejection {
            effects.reply(request.reply, Response::Rejected(cause));
            return Ok(());
        }
        for event in cx.events {
            effects.persist(event);
        }
        let reply = cx.reply.map_or(NO_REPLY, Bytes::from);
        effects.reply(request.reply, Response::Handled(reply));
        Ok(())
    }

    fn label(_: &Request) -> &'static str {
        std::any::type_name::<E::Command>()
    }
}
