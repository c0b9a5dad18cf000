//! An interactive bank. Each account is a persistent entity, so its balance survives any crash.
//!
//! Run `cargo run -p treewarden-entities --features persistence --example accounts`, and type
//! `help`. Kill the process with `kill -9`, start it again, and check the balances.

use std::io::{self, BufRead, Write};
use std::time::{Duration, Instant};

use treewarden_entities::{Entities, Entity, EntityContext, Kind};
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, Stored};
use treewarden_persistence::{Store, storage::Files};
use treewarden_runtime::{Failure, Reply, System};
use treewarden_supervisor::Supervisor;

const HELP: &str = "\
pay NAME CENTS   pays something in; CENTS can be negative
balance NAME     what is in the account
crash NAME       has its handler panic: the next message finds the account as it was
find NAME        where it lives, and whether it is awake; it sleeps after ten seconds without a message
crowd COUNT      so many visitors, who have no journal, are told something each
figures          all figures
quit             ends in order
";

struct Account;

enum Msg {
    Pay(i64, Reply<i64>),
    Balance(Reply<i64>),
    Crash,
}

struct Paid(i64);

impl Stored for Paid {
    fn format(&self) -> (&'static str, u32) {
        ("paid", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend(self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(i64::from_le_bytes(bytes.try_into()?)))
    }
}

impl EventSourced for Account {
    type Msg = Msg;
    type Event = Paid;
    type State = i64;
    type Error = Failure;

    fn apply(balance: &mut i64, event: &Paid) {
        *balance = balance.saturating_add(event.0);
    }

    async fn handle(
        &mut self,
        msg: Msg,
        balance: &i64,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Pay(cents, reply) => {
                cx.persist(Paid(cents));
                cx.reply_with(reply, |balance| *balance); // when the event is durable
            }
            Msg::Balance(reply) => cx.reply(reply, *balance),
            Msg::Crash => panic!("crash requested"),
        }
        Ok(())
    }
}

/// Counts its visits in memory, so the count is lost at passivation.
#[derive(Default)]
struct Visitor(u64);

impl Entity for Visitor {
    type Key = u64;
    type Msg = Reply<u64>;
    type Error = Failure;

    async fn handle(
        &mut self,
        reply: Reply<u64>,
        _: &mut EntityContext<Self>,
    ) -> Result<(), Failure> {
        self.0 += 1;
        reply.send(self.0);
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let store = Store::open(Files::at("accounts-data")).await?;
    let kind = Kind::persistent("accounts", &store, |_name: String, _| async { Ok(Account) });
    let (accounts, child) = kind.idle_after(Duration::from_secs(10)).child();
    let (visitors, crowd) = Kind::new("visitors", |_: &u64| Visitor::default()).child();
    // The handles reject messages until their children run in a tree.
    let system = System::new("bank");
    let tree = Supervisor::one_for_one("bank")
        .child(child)
        .child(crowd)
        .start(&system)
        .await?;

    println!("Accounts are kept in accounts-data. Type help.");
    for line in io::stdin().lock().lines() {
        let line = line?;
        let words: Vec<&str> = line.split_whitespace().collect();
        let answer = match words[..] {
            [] => continue,
            ["quit"] => break,
            ["figures"] => Ok(figures(&system)),
            ["crowd", count] => match count.parse() {
                Ok(count) => gather(&visitors, count).await,
                Err(_) => Ok(format!("{count} is not a number")),
            },
            _ => answer(&accounts, &words).await,
        };
        match answer {
            Ok(answer) => println!("{answer}"),
            Err(failure) => println!("{failure}"),
        }
        io::stdout().flush()?;
    }
    // The tree stops first, because the accounts need the store to finish their writes.
    tree.shutdown().await;
    store.close().await?;
    Ok(())
}

async fn answer(accounts: &Entities<String, Msg>, words: &[&str]) -> Result<String, Failure> {
    let limit = Duration::from_secs(5);
    Ok(match *words {
        ["pay", name, cents] => {
            let Ok(cents) = cents.parse() else {
                return Ok(format!("CENTS must be a whole number, not {cents:?}"));
            };
            let pay = |reply| Msg::Pay(cents, reply);
            let balance = accounts.ask(&name.into(), pay).timeout(limit).await?;
            format!("{name} has {balance}")
        }
        ["balance", name] => {
            let balance = accounts.ask(&name.into(), Msg::Balance).timeout(limit);
            format!("{name} has {}", balance.await?)
        }
        ["crash", name] => {
            accounts.tell(&name.into(), Msg::Crash).await?;
            "done".into()
        }
        ["find", name] => accounts.locate(&name.into()).await.to_string(),
        _ => HELP.trim_end().into(),
    })
}

async fn gather(visitors: &Entities<u64, Reply<u64>>, count: u64) -> Result<String, Failure> {
    let begun = Instant::now();
    for number in 0..count {
        visitors.tell(&number, Reply::from_fn(drop)).await?;
    }
    // Messages are ordered per key, so other hosts may still be busy.
    let visits = visitors.ask(&0, |reply| reply).await?;
    let time = begun.elapsed();
    Ok(format!(
        "sent {count} messages in {time:.1?}; the first visitor has {visits} visits"
    ))
}

fn figures(system: &System) -> String {
    let mut lines = Vec::new();
    for family in system.metrics().read() {
        for sample in family.samples {
            let labels: Vec<String> = sample
                .labels
                .iter()
                .map(|(name, value)| format!("{name}={value}"))
                .collect();
            lines.push(format!(
                "{} {} {}",
                family.name,
                labels.join(" "),
                sample.value
            ));
        }
    }
    lines.join("\n")
}
