//! The ledger: a read model that sums the events of all accounts.

use std::collections::BTreeMap;

use tokio::sync::watch;
use treewarden::persistence::follow::{Cursor, Followed, Projection};
use treewarden::prelude::*;

use crate::account::Event;
use crate::money::Money;

/// The totals of all events.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    pub(crate) balances: BTreeMap<String, Money>,
    /// The sum of the opening balances.
    pub(crate) deposits: Money,
    /// The amount that was sent and is not received yet.
    pub(crate) on_the_way: Money,
}

impl Ledger {
    /// Returns all money in the bank. It must equal the sum of the opening balances.
    pub(crate) fn sum(&self) -> Money {
        self.balances.values().copied().sum::<Money>() + self.on_the_way
    }

    fn apply(&mut self, account: &str, event: &Event) {
        let balance = self.balances.entry(account.to_owned()).or_default();
        match event {
            Event::Opened(amount) => {
                *balance = *balance + *amount;
                self.deposits = self.deposits + *amount;
            }
            Event::Sent(transfer) => {
                *balance = *balance - transfer.amount;
                self.on_the_way = self.on_the_way + transfer.amount;
            }
            Event::Received(transfer) => {
                *balance = *balance + transfer.amount;
                self.on_the_way = self.on_the_way - transfer.amount;
            }
        }
    }
}

/// The read model that keeps the shared ledger up to date.
pub(crate) struct Bookkeeper {
    ledger: watch::Sender<Ledger>,
}

impl Bookkeeper {
    /// Clears the ledger, because each incarnation starts from the first event.
    pub(crate) fn new(ledger: watch::Sender<Ledger>) -> Self {
        ledger.send_replace(Ledger::default());
        Self { ledger }
    }
}

impl Projection for Bookkeeper {
    type Event = Event;
    type Error = Failure;

    // The ledger is in memory, so there is no cursor to keep.
    async fn handle(&mut self, events: Vec<Followed<Event>>, _: &Cursor) -> Result<(), Failure> {
        self.ledger.send_modify(|ledger| {
            for Followed { journal, event, .. } in &events {
                let account = journal
                    .strip_prefix(crate::bank::ACCOUNTS)
                    .unwrap_or(journal);
                ledger.apply(account, event);
            }
        });
        Ok(())
    }
}
