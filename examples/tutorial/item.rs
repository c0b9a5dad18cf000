//! A durable entity that counts the units of one product.

use serde::{Deserialize, Serialize};
use treewarden::persistence::actor::{CodecError, Effects, EventSourced, Stored};
use treewarden::prelude::*;

pub(crate) struct Item;

#[derive(Serialize, Deserialize)]
pub(crate) enum ItemMsg {
    Add(u32, Reply<u64>),
    Take(u32, Reply<Option<u64>>),
    Count(Reply<u64>),
}

#[derive(Serialize, Deserialize)]
pub(crate) enum ItemEvent {
    Added(u32),
    Taken(u32),
}

impl EventSourced for Item {
    type Msg = ItemMsg;
    type Event = ItemEvent;
    type State = u64;
    type Error = Failure;

    fn apply(stock: &mut u64, event: &ItemEvent) {
        match *event {
            ItemEvent::Added(units) => *stock += u64::from(units),
            ItemEvent::Taken(units) => *stock -= u64::from(units),
        }
    }

    async fn handle(
        &mut self,
        msg: ItemMsg,
        stock: &u64,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            ItemMsg::Add(units, reply) => {
                cx.persist(ItemEvent::Added(units));
                cx.reply_with(reply, |stock| *stock);
            }
            ItemMsg::Take(units, reply) if u64::from(units) <= *stock => {
                cx.persist(ItemEvent::Taken(units));
                cx.reply_with(reply, |stock| Some(*stock));
            }
            ItemMsg::Take(_, reply) => cx.reply(reply, None),
            ItemMsg::Count(reply) => cx.reply(reply, *stock),
        }
        Ok(())
    }
}

impl Stored for ItemEvent {
    fn format(&self) -> (&'static str, u32) {
        ("item-event", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        Ok(serde_json::to_writer(into, self)?)
    }

    fn decode(name: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        match (name, version) {
            ("item-event", 1) => Ok(serde_json::from_slice(bytes)?),
            _ => Err(format!("unknown event {name}, version {version}").into()),
        }
    }
}
