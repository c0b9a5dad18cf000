//! The stock of one item.

use serde::{Deserialize, Serialize};
use treewarden::app::{Context, Stored};

use crate::order::Order;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "stock", version = 1)]
pub(crate) struct Stock {
    available: u64,
}

#[treewarden::entity(name = "stock", key = String, rollback_on_err)]
impl Stock {
    pub(crate) fn add(&mut self, quantity: u32) {
        self.available += u64::from(quantity);
    }

    pub(crate) fn reserve(&mut self, cx: &mut Context<Self>, order: u64, quantity: u32) {
        let rest = self.available.checked_sub(quantity.into());
        self.available = rest.unwrap_or(self.available);
        cx.send(cx.of::<Order>(order).reserved(rest.is_some()));
    }

    pub(crate) fn available(&self) -> u64 {
        self.available
    }
}
