//! An order, which asks the stock for its items with a durable message.

use serde::{Deserialize, Serialize};
use treewarden::app::{Context, Stored};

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
}

// With `rollback_on_err`, a method that returns `Err` stores no change and sends no message.
#[treewarden::entity(name = "orders", key = u64, rollback_on_err, repeatable)]
impl Order {
    /// Places the order, unless it has been placed before.
    ///
    /// The message is stored with the new state, and takes effect exactly once, even after a crash.
    pub fn place(&mut self, cx: &mut Context<Self>, item: String, quantity: u32) {
        if *self == Self::NotPlaced {
            *self = Self::Pending;
            cx.send(cx.of::<Stock>(item).take(*cx.key(), quantity));
        }
    }

    /// Records the stock's decision.
    pub fn settle(&mut self, is_in_stock: bool) {
        *self = if is_in_stock {
            Self::Accepted
        } else {
            Self::OutOfStock
        };
    }

    /// Returns the order's state.
    pub fn get(&self) -> Order {
        self.clone()
    }
}
