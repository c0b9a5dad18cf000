//! The two entity types of the node: an event-sourced list and a state-stored register.

use serde::{Deserialize, Serialize};
use treewarden::cluster::remote::RemoteMessage;
use treewarden::persistence::actor::{
    CodecError, Effects, EventSourced, StateEffects, StateStored, Stored,
};
use treewarden::prelude::*;
use treewarden_tests::blackbox::{Call, Outcome};

/// The message of both entity types.
#[derive(Serialize, Deserialize)]
pub(crate) struct Message {
    pub(crate) call: Call,
    pub(crate) padding: usize,
    pub(crate) reply: Reply<Outcome>,
}

impl RemoteMessage for Message {
    const NAME: &'static str = "blackbox/call";
    const VERSION: u32 = 1;
}

/// A value that is stored with trailing zero bytes.
#[derive(Clone, Default)]
pub(crate) struct Padded {
    pub(crate) value: u64,
    pub(crate) padding: usize,
}

impl Padded {
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![0; 8 + self.padding];
        bytes[..8].copy_from_slice(&self.value.to_be_bytes());
        bytes
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Result<Self, CodecError> {
        let (value, padding) = bytes.split_first_chunk().ok_or("the value is truncated")?;
        if padding != vec![0; padding.len()] {
            return Err("the padding is damaged".into());
        }
        Ok(Self {
            value: u64::from_be_bytes(*value),
            padding: padding.len(),
        })
    }
}

impl Stored for Padded {
    fn format(&self) -> (&'static str, u32) {
        ("padded", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend_from_slice(&self.to_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Self::from_bytes(bytes)
    }
}

/// The state of a list.
#[derive(Clone, Default)]
pub(crate) struct Items(Vec<u64>);

impl Stored for Items {
    fn format(&self) -> (&'static str, u32) {
        ("items", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        Ok(serde_json::to_writer(into, &self.0)?)
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(serde_json::from_slice(bytes)?))
    }
}

pub(crate) struct List;

impl EventSourced for List {
    type Msg = Message;
    type Event = Padded;
    type State = Items;
    type Error = Failure;

    fn apply(items: &mut Items, event: &Padded) {
        items.0.push(event.value);
    }

    async fn handle(
        &mut self,
        message: Message,
        items: &Items,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match message.call {
            Call::Read => cx.reply(message.reply, Outcome::List(items.0.clone())),
            Call::Append(value) => {
                let padding = message.padding;
                cx.persist(Padded { value, padding });
                cx.reply_with(message.reply, |items| Outcome::Appended(items.0.len()));
            }
            Call::Swap { .. } => return Err(Failure::msg("a list cannot be swapped")),
        }
        Ok(())
    }
}

pub(crate) struct Register;

impl StateStored for Register {
    type Msg = Message;
    type State = Padded;
    type Error = Failure;

    async fn handle(
        &mut self,
        message: Message,
        state: &Padded,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        match message.call {
            Call::Swap { from, to: value } if from == state.value => {
                cx.persist(Padded { value, padding: 0 });
                cx.reply(message.reply, Outcome::Swapped);
            }
            Call::Read | Call::Swap { .. } => cx.reply(message.reply, Outcome::Value(state.value)),
            Call::Append(_) => return Err(Failure::msg("a register cannot be appended to")),
        }
        Ok(())
    }
}
