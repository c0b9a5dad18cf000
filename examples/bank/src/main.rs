//! A small bank in one process, with its data in one directory. Kill it at any moment: no transfer
//! is lost, and none happens twice.
//!
//! `cargo run -p treewarden-bank -- kill` kills it repeatedly and checks the books. Run it without
//! arguments to list the other commands.
//!
//! The modules are:
//!
//! - `account`: a persistent actor with events, state, and an outbox for messages to other accounts
//! - `ledger`: a read model that follows the events of all accounts
//! - `bank`: the tree that runs them
//! - `moving`, `killing`: a process under load, and one that kills it and checks the books
//! - `arguments`, `money`: parsing of the command line
#![forbid(unsafe_code)]

mod account;
mod arguments;
mod bank;
mod killing;
mod ledger;
mod money;
mod moving;

use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;

use treewarden::prelude::*;

use crate::account::{Refusal, Transfer};
use crate::arguments::{Arguments, Order};
use crate::bank::Bank;
use crate::money::Money;

#[tokio::main]
async fn main() -> ExitCode {
    let Arguments { data, order } = match arguments::parse(std::env::args_os()) {
        Ok(arguments) => arguments,
        Err(error) => {
            eprintln!("bank: {error}\nTry `{} help`.", command());
            return ExitCode::from(2);
        }
    };
    let done = match order {
        Order::Help => writeln!(io::stdout(), "{}", arguments::help()).map_err(Into::into),
        Order::Run(audience) => moving::run(&data, audience).await,
        Order::Kill(times) => killing::run(&data, times).await,
        Order::Open(name, amount) => open(&data, &name, amount).await,
        Order::Pay(transfer) => pay(&data, transfer).await,
        Order::List => list(&data).await,
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("bank: {error}");
            // The exit code distinguishes an invalid request from a failure.
            ExitCode::from(match error.downcast_ref::<Refusal>() {
                Some(_) => 2,
                None => 1,
            })
        }
    }
}

async fn open(data: &Path, name: &str, amount: Money) -> Result<(), Failure> {
    let bank = Bank::open(data).await?;
    bank.open_account(name, amount).await?;
    println!("{name} has {amount}.");
    bank.close().await
}

async fn pay(data: &Path, transfer: Transfer) -> Result<(), Failure> {
    let bank = Bank::open(data).await?;
    let left = bank.pay(transfer.clone()).await?;
    let Transfer {
        id,
        from,
        to,
        amount,
    } = transfer;
    println!("{from} has paid {amount} to {to}, and has {left} left.");
    println!("It happens once, also if you repeat it with --id '{id}'");
    bank.close().await
}

async fn list(data: &Path) -> Result<(), Failure> {
    let bank = Bank::open(data).await?;
    let ledger = bank.settled().await;
    let width = ledger.balances.keys().map(|name| name.chars().count());
    let width = width.max().unwrap_or_default().max(12);
    for (name, balance) in &ledger.balances {
        println!("{name:<width$} {balance:>16}");
    }
    if ledger.on_the_way != Money::default() {
        println!("{:<width$} {:>16}", "(on the way)", ledger.on_the_way);
    }
    let is_right = if ledger.sum() == ledger.deposits {
        "as much as was paid in"
    } else {
        "NOT what was paid in"
    };
    println!("{:<width$} {:>16}  {is_right}", "", ledger.sum());
    bank.close().await
}

/// Returns the command that started this program, for hints that a user can copy.
fn command() -> String {
    match std::env::var_os("CARGO") {
        Some(_) => "cargo run -p treewarden-bank --".into(),
        None => std::env::args().next().unwrap_or_else(|| "bank".into()),
    }
}
