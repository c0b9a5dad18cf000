//! The prepaid balance of one customer.

use serde::{Deserialize, Serialize};
use treewarden::app::{Context, Stored};

use crate::order::Order;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "wallet", version = 1)]
pub(crate) struct Wallet {
    cents: u64,
}

#[treewarden::entity(name = "wallets", key = String, rollback_on_err)]
impl Wallet {
    pub(crate) fn deposit(&mut self, cents: u32) {
        self.cents += u64::from(cents);
    }

    /// A durable message takes effect once, so this needs no list of the orders it has charged.
    pub(crate) fn charge(&mut self, cx: &mut Context<Self>, order: u64, cents: u64) {
        let rest = self.cents.checked_sub(cents);
        self.cents = rest.unwrap_or(self.cents);
        cx.send(cx.of::<Order>(order).charged(rest.is_some()));
    }

    pub(crate) fn balance(&self) -> u64 {
        self.cents
    }
}
