//! A durable entity that counts the units of one product.

use serde::{Deserialize, Serialize};
use treewarden::app::{Context, Stored};

#[derive(Default)]
pub(crate) struct Item {
    units: u64,
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "item", version = 1)]
pub(crate) enum ItemEvent {
    Added(u32),
    Taken(u32),
}

#[treewarden::entity(name = "items", key = String, event = ItemEvent)]
impl Item {
    fn apply(&mut self, event: &ItemEvent) {
        match *event {
            ItemEvent::Added(units) => self.units += u64::from(units),
            ItemEvent::Taken(units) => self.units -= u64::from(units),
        }
    }

    /// Adds units, and returns the new stock.
    pub(crate) fn add(&self, cx: &mut Context<Self>, units: u32) -> u64 {
        cx.persist(ItemEvent::Added(units));
        self.units + u64::from(units)
    }

    /// Removes units. Returns the remaining units, or `None` if there are too few.
    pub(crate) fn take(&self, cx: &mut Context<Self>, units: u32) -> Option<u64> {
        let left = self.units.checked_sub(units.into())?;
        cx.persist(ItemEvent::Taken(units));
        Some(left)
    }

    pub(crate) fn count(&self) -> u64 {
        self.units
    }
}
