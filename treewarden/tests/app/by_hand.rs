//! An entity that uses no macro, and what its calls return.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{App, CallError, Context, DurableEntity, Entities, EntityRef, Stored};
use treewarden::persistence::actor::CodecError;
use treewarden::runtime::{AskError, Failure};
use treewarden::testkit::TestCluster;

#[derive(Default)]
pub(super) struct Counter {
    total: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Command {
    Add(u64),
    Total,
    AddAndFail(u64),
    Greet,
    Hang,
    #[serde(skip_deserializing)]
    OfTheNextVersion,
    #[serde(skip_serializing)]
    Unencodable,
}

pub(super) struct Added(u64);

impl Stored for Added {
    fn format(&self) -> (&'static str, u32) {
        ("added", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend(self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}

struct Greeting(&'static str);

impl DurableEntity for Counter {
    const NAME: &'static str = "counters";
    type Key = u64;
    type Command = Command;
    type Event = Added;
    type Client = EntityRef<Self>;

    fn apply(&mut self, event: &Added) {
        self.total += event.0;
    }

    async fn handle(&self, command: Command, cx: &mut Context<Self>) -> Result<(), Failure> {
        match command {
            Command::Add(n) => {
                cx.persist(Added(n));
                cx.reply(&(self.total + n));
            }
            Command::AddAndFail(n) => {
                cx.persist(Added(n));
                return Err(Failure::msg("as the test asked"));
            }
            Command::Greet => {
                let text = format!("{} {}", cx.resource::<Greeting>().0, cx.key());
                cx.reply(&text);
            }
            Command::Hang => std::future::pending().await,
            _ => cx.reply(&self.total),
        }
        Ok(())
    }
}

pub(super) fn build(app: &mut App) -> Result<Entities<Counter>, Failure> {
    app.provide(Greeting("hello"));
    Ok(app.entities()?)
}

pub(super) async fn add(counters: &Entities<Counter>, key: u64, n: u64) -> Result<u64, CallError> {
    counters.of(key).call(Command::Add(n)).await
}

/// Reads a total, and retries while its range moves.
pub(super) async fn total(counters: &Entities<Counter>, key: u64) -> u64 {
    treewarden_test_support::soon(async {
        loop {
            match counters.of(key).call(Command::Total).await {
                Ok(total) => return total,
                Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
            }
        }
    })
    .await
}

#[tokio::test]
async fn handler_gets_its_key_and_the_resources_of_the_app() {
    let app = TestCluster::start(1, build).await.unwrap();
    let greeting = app.node(0).of(7).call::<String>(Command::Greet).await;
    assert_eq!(greeting.unwrap(), "hello 7");
}

#[tokio::test]
async fn failed_command_stores_nothing() {
    let app = TestCluster::start(1, build).await.unwrap();
    add(app.node(0), 1, 5).await.unwrap();
    let failed = app.node(0).of(1).call::<()>(Command::AddAndFail(9)).await;
    assert_eq!(failed, Err(AskError::CrashedWhileHandling.into()));
    assert_eq!(total(app.node(0), 1).await, 5);
}

#[tokio::test]
async fn commands_are_serialized_in_a_single_process_too() {
    let app = TestCluster::start(1, build).await.unwrap();
    let counter = app.node(0).of(1);

    let unknown = counter.call::<u64>(Command::OfTheNextVersion).await;
    let unknown = unknown.unwrap_err();
    assert!(
        unknown.to_string().contains("OfTheNextVersion"),
        "{unknown}"
    );
    assert!(unknown.is_safe_to_retry());

    let unencodable = counter.call::<u64>(Command::Unencodable).await;
    assert!(!unencodable.unwrap_err().is_safe_to_retry());

    let misread = counter.call::<String>(Command::Add(1)).await;
    assert!(matches!(misread, Err(CallError::BadReply(_))));
    assert_eq!(total(app.node(0), 1).await, 1);
}

#[tokio::test]
async fn call_without_a_deadline_ends_after_the_apps_timeout() {
    let app = treewarden::testkit::TestClusterBuilder::new(1)
        .configure(|config| config.call_timeout(Duration::from_millis(50)));
    let app = app.start(build).await.unwrap();
    let hung = app.node(0).of(1).call::<()>(Command::Hang).await;
    assert_eq!(hung, Err(AskError::Timeout.into()));
}
