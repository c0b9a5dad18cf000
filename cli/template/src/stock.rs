//! The actor that owns the stock. It handles one message at a time, so nothing is sold twice.

use std::collections::BTreeMap;

use treewarden::prelude::*;

/// The number of units of each item.
pub type Amounts = BTreeMap<String, u32>;

/// Why nothing was sold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotSold {
    Unknown,
    SoldOut,
}

/// Returns the child. Its state survives a crash of the actor. Data that must survive the process
/// belongs in a database or a store.
pub struct Stock(Kept<Amounts>);

pub fn child() -> Child {
    let amounts = [("cup", 20), ("pot", 3), ("tea", 100)];
    let amounts = amounts.map(|(item, amount)| (item.to_owned(), amount));
    Child::keeping("stock", Amounts::from(amounts), Stock)
        // If the mailbox is full, the client gets a 503 immediately.
        .mailbox(Mailbox::bounded(1024).overflow(Overflow::Refuse))
}

#[treewarden::actor]
impl Stock {
    #[ask]
    pub fn amounts(&mut self) -> Amounts {
        self.0.clone()
    }

    /// Sells one unit, and returns how many are left.
    #[ask]
    pub fn sell(&mut self, item: String) -> Result<u32, NotSold> {
        let amount = self.0.get_mut(&item).ok_or(NotSold::Unknown)?;
        *amount = amount.checked_sub(1).ok_or(NotSold::SoldOut)?;
        Ok(*amount)
    }
}
