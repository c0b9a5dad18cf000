//! An account, written as a persistent actor. It changes only its own balance.

use std::collections::{HashMap, HashSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use treewarden::persistence::actor::{CodecError, Effects, EventSourced, Stored};
use treewarden::persistence::outbox::Outbox;
use treewarden::prelude::*;

use crate::money::Money;

/// A transfer from one account to another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Transfer {
    /// The idempotency key, which the payer chooses. Requests with the same ID are one transfer.
    pub(crate) id: String,
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) amount: Money,
}

/// The events of an account.
pub(crate) enum Event {
    Opened(Money),
    Sent(Transfer),
    Received(Transfer),
}

#[derive(Default)]
pub(crate) struct State {
    /// `None` before the account was opened.
    balance: Option<Money>,
    // A real bank would remove an ID once the request can no longer be retried.
    sent: HashMap<String, Transfer>,
    received: HashSet<(String, String)>,
}

pub(crate) enum Msg {
    Open(Money, Reply<Result<Money, Refusal>>),
    Pay(Transfer, Reply<Result<Money, Refusal>>),
    Receive(Transfer, Reply<()>),
}

pub(crate) struct Account {
    /// The amount that was sent and is not received yet.
    pub(crate) transfers: Outbox<Transfer>,
}

impl EventSourced for Account {
    type Msg = Msg;
    type Event = Event;
    type State = State;
    type Error = Failure;

    fn apply(state: &mut State, event: &Event) {
        let balance = state.balance.get_or_insert_default();
        match event {
            Event::Opened(amount) => *balance = *amount,
            Event::Sent(transfer) => {
                *balance = *balance - transfer.amount;
                state.sent.insert(transfer.id.clone(), transfer.clone());
            }
            Event::Received(transfer) => {
                *balance = *balance + transfer.amount;
                state.received.insert(key(transfer));
            }
        }
    }

    async fn handle(
        &mut self,
        msg: Msg,
        state: &State,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Open(amount, reply) => match state.balance {
                Some(_) => cx.reply(reply, Err(Refusal::Exists)),
                None => {
                    cx.persist(Event::Opened(amount));
                    cx.reply(reply, Ok(amount));
                }
            },
            Msg::Pay(transfer, reply) => self.pay(transfer, reply, state, cx)?,
            Msg::Receive(transfer, reply) => {
                // The outbox delivers at least once, so the receiver deduplicates.
                if !state.received.contains(&key(&transfer)) {
                    cx.persist(Event::Received(transfer));
                }
                cx.reply(reply, ());
            }
        }
        Ok(())
    }
}

impl Account {
    /// Sends a transfer, unless the account rejects it or has already sent it.
    fn pay(
        &self,
        transfer: Transfer,
        reply: Reply<Result<Money, Refusal>>,
        state: &State,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match state.decide(&transfer) {
            Err(refusal) => cx.reply(reply, Err(refusal)),
            Ok(Decision::DoneBefore(balance)) => cx.reply(reply, Ok(balance)),
            Ok(Decision::Pay) => {
                // The event and the message commit atomically, so a crash loses no money.
                cx.deliver(&self.transfers, transfer.clone())?;
                cx.persist(Event::Sent(transfer));
                cx.reply_with(reply, |state| Ok(state.balance.unwrap_or_default()));
            }
        }
        Ok(())
    }
}

enum Decision {
    Pay,
    /// Replies with the current balance.
    DoneBefore(Money),
}

impl State {
    fn decide(&self, transfer: &Transfer) -> Result<Decision, Refusal> {
        let balance = self.balance;
        let balance = balance.ok_or_else(|| Refusal::Unknown(transfer.from.clone()))?;
        match self.sent.get(&transfer.id) {
            Some(before) if before == transfer => Ok(Decision::DoneBefore(balance)),
            Some(before) => Err(Refusal::IdUsed(before.clone())),
            None if balance < transfer.amount => Err(Refusal::TooLittle(balance)),
            None => Ok(Decision::Pay),
        }
    }
}

fn key(transfer: &Transfer) -> (String, String) {
    (transfer.from.clone(), transfer.id.clone())
}

/// The reason why an account rejected a request.
#[derive(Debug)]
pub(crate) enum Refusal {
    Exists,
    Unknown(String),
    TooLittle(Money),
    IdUsed(Transfer),
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Exists => f.write_str("the account already exists"),
            Self::Unknown(name) => write!(f, "there is no account {name:?}; `list` shows all"),
            Self::TooLittle(balance) => write!(f, "the account has only {balance}"),
            Self::IdUsed(Transfer { id, to, amount, .. }) => write!(
                f,
                "the id {id:?} belongs to another transfer, of {amount} to {to:?}; choose another one"
            ),
        }
    }
}

impl std::error::Error for Refusal {}

// These names and versions are stored, so they must stay readable. The Rust types and variants can
// be renamed.
impl Stored for Event {
    fn format(&self) -> (&'static str, u32) {
        match self {
            Self::Opened(_) => ("opened", 1),
            Self::Sent(_) => ("sent", 1),
            Self::Received(_) => ("received", 1),
        }
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        match self {
            Self::Opened(amount) => serde_json::to_writer(into, amount)?,
            Self::Sent(transfer) | Self::Received(transfer) => {
                serde_json::to_writer(into, transfer)?
            }
        }
        Ok(())
    }

    fn decode(name: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(match (name, version) {
            ("opened", 1) => Self::Opened(serde_json::from_slice(bytes)?),
            ("sent", 1) => Self::Sent(serde_json::from_slice(bytes)?),
            ("received", 1) => Self::Received(serde_json::from_slice(bytes)?),
            _ => return Err("a later version of the bank has written it".into()),
        })
    }
}

impl Stored for Transfer {
    fn format(&self) -> (&'static str, u32) {
        ("transfer", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        Ok(serde_json::to_writer(into, self)?)
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(serde_json::from_slice(bytes)?)
    }
}
