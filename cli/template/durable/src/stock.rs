//! The stock of one item.

use serde::{Deserialize, Serialize};
use treewarden::app::Stored;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "stock", version = 1)]
pub struct Stock {
    count: u64,
}

#[treewarden::entity(name = "stock", key = String, repeatable)]
impl Stock {
    /// Adds items, and returns the new count once it is stored.
    pub fn add(&mut self, quantity: u32) -> u64 {
        self.count += u64::from(quantity);
        self.count
    }

    /// Takes the items of an order if there are enough, and returns whether it has.
    pub fn take(&mut self, quantity: u32) -> bool {
        let rest = self.count.checked_sub(quantity.into());
        self.count = rest.unwrap_or(self.count);
        rest.is_some()
    }

    /// Returns the count. A `&self` method stores nothing.
    pub fn count(&self) -> u64 {
        self.count
    }
}
