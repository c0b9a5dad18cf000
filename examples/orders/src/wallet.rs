//! The prepaid balance of one customer. It stands in for a payment provider.

use serde::{Deserialize, Serialize};
use treewarden::app::Stored;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "wallet", version = 1)]
pub(crate) struct Wallet {
    cents: u64,
}

#[treewarden::entity(name = "wallets", key = String)]
impl Wallet {
    pub(crate) fn deposit(&mut self, cents: u32) {
        self.cents += u64::from(cents);
    }

    pub(crate) fn charge(&mut self, cents: u64) -> bool {
        let rest = self.cents.checked_sub(cents);
        self.cents = rest.unwrap_or(self.cents);
        rest.is_some()
    }

    pub(crate) fn balance(&self) -> u64 {
        self.cents
    }
}
