//! The command line.

use std::ffi::OsString;
use std::path::PathBuf;

use lexopt::{Arg, Parser, ValueExt};

use crate::account::Transfer;
use crate::money::{self, Money};
use crate::moving::{Audience, random};

pub(crate) struct Arguments {
    pub(crate) data: PathBuf,
    pub(crate) order: Order,
}

pub(crate) enum Order {
    Help,
    Open(String, Money),
    Pay(Transfer),
    List,
    Run(Audience),
    Kill(u32),
}

pub(crate) fn help() -> String {
    format!(
        "A small bank. Its process can be killed at any moment: no transfer is lost, and none happens twice.

{} COMMAND

  kill                 transfers money, kills the process, checks the books, again and again
  run                  transfers money until you kill the process yourself

  open anna 100        opens an account with some money in it
  pay anna ben 12.50   pays; with --id ID it happens once, however often you repeat it
  list                 shows all accounts, and the sum

  --data DIRECTORY     where the bank keeps its books (default: bank-data)
  --times N            how often `kill` does it (default: 20)",
        crate::command()
    )
}

pub(crate) fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Arguments, String> {
    let mut parser = Parser::from_iter(arguments);
    let mut words = Vec::new();
    let mut data = PathBuf::from("bank-data");
    let mut id = None;
    let mut times = None;
    let mut audience = Audience::Person;
    while let Some(argument) = parser.next().map_err(text)? {
        match argument {
            Arg::Long("data") => data = parser.value().map_err(text)?.into(),
            Arg::Long("id") => id = Some(parser.value().and_then(ValueExt::string).map_err(text)?),
            Arg::Long("times") => {
                times = Some(parser.value().and_then(|n| n.parse()).map_err(text)?)
            }
            Arg::Long("ids") => audience = Audience::Program,
            Arg::Long("help") | Arg::Short('h') => words = vec!["help".into()],
            Arg::Value(word) => words.push(word.string().map_err(text)?),
            _ => return Err(argument.unexpected().to_string()),
        }
    }

    // Options can follow the command, so the words are interpreted last.
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let order = order(&words, id, times, audience)?;
    Ok(Arguments { data, order })
}

/// Combines the positional arguments with the options that their command uses.
fn order(
    words: &[&str],
    id: Option<String>,
    times: Option<u32>,
    audience: Audience,
) -> Result<Order, String> {
    let order = match *words {
        [] | ["help"] => Order::Help,
        ["list"] => Order::List,
        ["run"] => Order::Run(audience),
        ["kill"] => Order::Kill(times.unwrap_or(20)),
        ["open", name, amount] => Order::Open(money::name(name)?, amount.parse()?),
        ["pay", from, to, _] if from == to => return Err(format!("{from:?} can't pay itself")),
        ["pay", from, to, amount] => Order::Pay(Transfer {
            id: match id {
                Some(id) => money::id(&id)?,
                None => format!("{:08x}", random() as u32),
            },
            from: money::name(from)?,
            to: money::name(to)?,
            amount: amount.parse()?,
        }),
        ["open", ..] => return Err("expected `open NAME AMOUNT`".into()),
        ["pay", ..] => return Err("expected `pay FROM TO AMOUNT`".into()),
        [word, ..] => return Err(format!("{word:?} is not a command")),
    };
    Ok(order)
}

fn text(error: lexopt::Error) -> String {
    error.to_string()
}
