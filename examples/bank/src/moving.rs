//! Moves money between the accounts until the process exits or is killed.

use std::hash::{BuildHasher, RandomState};
use std::io::{self, Write};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use treewarden::prelude::*;

use crate::account::{Refusal, Transfer};
use crate::bank::Bank;
use crate::money::Money;

/// The number of transfers in flight.
const PAYERS: usize = 8;

/// The reader of the output.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Audience {
    /// A person, who gets instructions and a count every second.
    Person,
    /// The program that kills this one, which gets the ID of each acknowledged transfer.
    Program,
}

/// Makes random transfers with `PAYERS` concurrent tasks. Returns only if one of the tasks fails.
pub(crate) async fn run(directory: &Path, audience: Audience) -> Result<(), Failure> {
    let bank = Arc::new(Bank::open(directory).await?);
    let accounts: Arc<[String]> = bank.with_accounts().await?.balances.into_keys().collect();

    let answered = Arc::new(AtomicU64::new(0));
    let mut payers = tokio::task::JoinSet::new();
    for _ in 0..PAYERS {
        let bank = bank.clone();
        let accounts = accounts.clone();
        let answered = answered.clone();
        payers.spawn(pay(bank, accounts, move |transfer| {
            answered.fetch_add(1, Ordering::Relaxed);
            match audience {
                Audience::Person => Ok(()),
                // The ID is printed only once the transfer is durable, so it must survive a kill.
                Audience::Program => writeln!(io::stdout().lock(), "{}", transfer.id),
            }
        }));
    }

    if audience == Audience::Person {
        print_instructions(directory, accounts.len());
        payers.spawn(count(answered));
    }

    // The tasks run until they fail, so the first result is the reason to exit.
    match payers.join_next().await {
        Some(ended) => ended?,
        None => Ok(()),
    }
}

fn print_instructions(directory: &Path, accounts: usize) {
    let bank = crate::command();
    let data = directory.display();
    println!(
        "Money moves between {accounts} accounts. Kill this process whenever you like, from another terminal:\n\n    \
         kill -9 {}\n\nThen see what is there:\n\n    {bank} --data '{data}' list\n",
        std::process::id(),
    );
}

/// Pays random amounts, one at a time.
async fn pay(
    bank: Arc<Bank>,
    accounts: Arc<[String]>,
    answered: impl Fn(&Transfer) -> io::Result<()>,
) -> Result<(), Failure> {
    // The IDs of this payer are unique.
    let series = random();
    for number in 0.. {
        let bits = random() as usize;
        let from = bits % accounts.len();
        let to = (from + 1 + (bits >> 16) % (accounts.len() - 1)) % accounts.len();
        let transfer = Transfer {
            id: format!("{series:016x}-{number}"),
            from: accounts[from].clone(),
            to: accounts[to].clone(),
            amount: Money(1 + (bits >> 32) as i64 % 5000),
        };
        match bank.pay(transfer.clone()).await {
            Ok(_) => answered(&transfer)?,
            Err(error) if error.downcast_ref::<Refusal>().is_some() => {} // too little money
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

async fn count(answered: Arc<AtomicU64>) -> Result<(), Failure> {
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let answered = answered.load(Ordering::Relaxed);
        print!("\r{answered} transfers acknowledged ");
        io::stdout().flush()?;
    }
}

/// Returns a different seed on each call.
pub(crate) fn random() -> u64 {
    RandomState::new().hash_one(0)
}
