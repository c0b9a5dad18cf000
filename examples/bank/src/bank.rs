//! The bank: a store, and the supervision tree that uses it.

use std::path::Path;
use std::time::Duration;

use tokio::sync::watch;
use treewarden::persistence::Store;
use treewarden::persistence::actor::PersistentOptions;
use treewarden::persistence::follow::{Follow, ProjectionChild};
use treewarden::persistence::outbox::{NotDelivered, Outbox};
use treewarden::persistence::storage::Files;
use treewarden::prelude::*;

use crate::account::{Account, Msg, Refusal, Transfer};
use crate::ledger::{Bookkeeper, Ledger};
use crate::money::Money;

/// The prefix of every account's journal.
pub(crate) const ACCOUNTS: &str = "account/";

/// The opening balance of the accounts that a new bank creates: 1000.00.
const FIRST_DEPOSIT: Money = Money(100_000);

pub(crate) struct Bank {
    pub(crate) store: Store,
    tree: Tree,
    transfers: Outbox<Transfer>,
    ledger: watch::Receiver<Ledger>,
}

impl Bank {
    /// Opens the bank in a directory, and resumes the transfers that were in flight.
    pub(crate) async fn open(directory: &Path) -> Result<Self, Failure> {
        let store = Store::open(Files::at(directory)).await?;
        let transfers = Outbox::new(&store, "transfers");
        let ledger = watch::Sender::new(Ledger::default());

        // Each account has a journal, so the journals tell which accounts exist.
        let names = store.journals(ACCOUNTS);
        let names = names.iter().filter_map(|name| name.strip_prefix(ACCOUNTS));
        let accounts = names.map(|name| account(&store, name, &transfers));
        let accounts = Supervisor::one_for_one("accounts").children(accounts);

        let system = System::new("bank");
        // The sender delivers each transfer in the outbox at least once, and the receiving account
        // ignores repeats. It looks the account up each time, because accounts can be opened later.
        let lookup = system.clone();
        let sender = transfers.sender("transfers", move |delivery| {
            let lookup = lookup.clone();
            async move {
                let transfer: Transfer = delivery.message;
                let path = format!("/bank/accounts/{}", transfer.to);
                let account: ActorRef<Msg> = lookup.actor(&path)?;
                account.ask(|reply| Msg::Receive(transfer, reply)).await?;
                Ok::<_, NotDelivered>(())
            }
        });

        // The bookkeeper sums the events of all accounts into the ledger.
        let watching = ledger.subscribe();
        let follow = Follow::journals(ACCOUNTS);
        let bookkeeper = Child::projection("ledger", &store, follow, move || {
            Bookkeeper::new(ledger.clone())
        });

        // Children start in order, so the accounts run before the sender resumes its deliveries.
        let tree = Supervisor::one_for_one("bank")
            .child(accounts)
            .child(sender)
            .child(bookkeeper)
            .start(&system)
            .await?;
        Ok(Self {
            store,
            tree,
            transfers,
            ledger: watching,
        })
    }

    /// Opens an account with some money in it.
    pub(crate) async fn open_account(&self, name: &str, amount: Money) -> Result<(), Failure> {
        if self.account(name).is_err() {
            let accounts = self.tree.supervisor("accounts")?;
            let account = account(&self.store, name, &self.transfers);
            accounts.start_child(account).await?;
        }
        self.account(name)?
            .ask(|reply| Msg::Open(amount, reply))
            .await??;
        Ok(())
    }

    /// Returns the ledger, after creating sample accounts if the bank has too few.
    pub(crate) async fn with_accounts(&self) -> Result<Ledger, Failure> {
        let there = self.settled().await.balances;
        let mut new = vec!["anna", "ben", "carla", "dev", "eva"];
        new.retain(|name| there.len() < 2 && !there.contains_key(*name));
        for name in &new {
            self.open_account(name, FIRST_DEPOSIT).await?;
        }
        // The read model applies their events a moment later.
        let all = there.len() + new.len();
        let mut ledger = self.ledger.clone();
        let ledger = ledger.wait_for(|ledger| ledger.balances.len() >= all);
        Ok(ledger.await?.clone())
    }

    /// Makes a transfer and returns the payer's balance. The transfer is durable when this returns,
    /// and a retry with the same ID does not repeat it.
    pub(crate) async fn pay(&self, transfer: Transfer) -> Result<Money, Failure> {
        self.account(&transfer.to)?;
        let from = self.account(&transfer.from)?;
        Ok(from.ask(|reply| Msg::Pay(transfer, reply)).await??)
    }

    fn account(&self, name: &str) -> Result<ActorRef<Msg>, Refusal> {
        let found = self.tree.actor(&format!("accounts/{name}"));
        found.map_err(|_| Refusal::Unknown(name.into()))
    }

    /// Returns the ledger once no transfer is in flight, or after 10 seconds.
    pub(crate) async fn settled(&self) -> Ledger {
        let mut ledger = self.ledger.clone();
        let settled = ledger.wait_for(|ledger| ledger.on_the_way == Money::default());
        let _ = tokio::time::timeout(Duration::from_secs(10), settled).await;
        self.ledger.borrow().clone()
    }

    pub(crate) async fn close(self) -> Result<(), Failure> {
        self.tree.shutdown().await;
        Ok(self.store.close().await?)
    }
}

fn account(store: &Store, name: &str, transfers: &Outbox<Transfer>) -> Child {
    let journal = store.journal(format!("{ACCOUNTS}{name}"));
    let transfers = transfers.clone();
    PersistentOptions::new().child(name, &journal, move |_| {
        let transfers = transfers.clone();
        async { Ok(Account { transfers }) }
    })
}
