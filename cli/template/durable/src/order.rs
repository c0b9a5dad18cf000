//! An order, which asks the stock for its items and then books their shipment.

use serde::{Deserialize, Serialize};
use treewarden::app::{ActivityContext, ActivityError, Context, Outcome, Stored};

use crate::stock::Stock;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
#[serde(rename_all = "snake_case")]
pub enum Order {
    #[default]
    NotPlaced,
    Pending,
    Accepted,
    OutOfStock,
    ShippingFailed,
}

/// Stands in for the client of an outside system.
#[derive(Default)]
pub struct Carrier {
    pub is_down: bool,
}

/// An activity: it runs outside the order, and is retried after errors and crashes.
pub async fn ship(cx: ActivityContext, order: u64) -> Result<(), ActivityError> {
    if cx.resource::<Carrier>().is_down {
        return Err("the carrier does not respond".into());
    }
    // Every attempt has the same key, so the carrier can ignore a repeated request.
    eprintln!("shipping order {order} as {}", cx.idempotency_key());
    Ok(())
}

// A method that returns `Err` stores no change and sends no message.
#[treewarden::entity(name = "orders", key = u64, repeatable)]
impl Order {
    /// Places the order, unless it has been placed before.
    ///
    /// The request is stored with the new state, and takes effect exactly once, even after a crash.
    pub fn place(&mut self, cx: &mut Context<Self>, item: String, quantity: u32) {
        if *self == Self::NotPlaced {
            *self = Self::Pending;
            cx.request(cx.of::<Stock>(item).take(quantity), OrderClient::taken);
        }
    }

    /// Receives the stock's reply.
    pub fn taken(&mut self, cx: &mut Context<Self>, outcome: Outcome<bool>) {
        if outcome == Outcome::Done(true) {
            cx.activity("ship", ship, *cx.key(), OrderClient::shipped);
        } else {
            *self = Self::OutOfStock;
        }
    }

    /// Receives the one outcome of the activity.
    pub fn shipped(&mut self, outcome: Outcome<()>) {
        *self = match outcome {
            Outcome::Done(()) => Self::Accepted,
            _ => Self::ShippingFailed,
        };
    }

    /// Lets an operator book a new shipment, after checking that the carrier has none.
    pub fn ship_again(&mut self, cx: &mut Context<Self>) -> Result<(), String> {
        if *self != Self::ShippingFailed {
            return Err(format!("the order is {self:?}"));
        }
        *self = Self::Pending;
        cx.activity("ship", ship, *cx.key(), OrderClient::shipped);
        Ok(())
    }

    /// Returns the order's state.
    pub fn get(&self) -> Order {
        self.clone()
    }
}
