//! The stock of one item.

use serde::{Deserialize, Serialize};
use treewarden::app::Stored;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "stock", version = 1)]
pub(crate) struct Stock {
    available: u64,
}

#[treewarden::entity(name = "stock", key = String)]
impl Stock {
    pub(crate) fn add(&mut self, quantity: u32) {
        self.available += u64::from(quantity);
    }

    pub(crate) fn reserve(&mut self, quantity: u32) -> bool {
        let rest = self.available.checked_sub(quantity.into());
        self.available = rest.unwrap_or(self.available);
        rest.is_some()
    }

    pub(crate) fn available(&self) -> u64 {
        self.available
    }
}
