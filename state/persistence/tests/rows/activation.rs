//! When the recovery of an actor waits for the writer.

use std::time::Duration;

use treewarden_persistence::actor::{Effects, EventSourced, PersistentOptions};
use treewarden_persistence::backup::service::internal::pause;
use treewarden_runtime::{Failure, Reply, System};
use treewarden_test_support::{soon, until};

use super::fixture::memory::Database;
use super::fixture::open;

struct Counter;

impl EventSourced for Counter {
    /// Adds an event, or returns their number.
    type Msg = Option<Reply<u64>>;
    type Event = ();
    type State = u64;
    type Error = Failure;

    fn apply(count: &mut u64, (): &()) {
        *count += 1;
    }

    async fn handle(
        &mut self,
        msg: Self::Msg,
        count: &u64,
        effects: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Some(reply) => effects.reply(reply, *count),
            None => effects.persist(()),
        }
        Ok(())
    }
}

#[tokio::test]
async fn recovery_waits_only_for_the_writes_of_a_killed_actor() {
    let store = open(&Database::default()).await;
    let system = System::new("test");
    let spawn = || system.spawn(PersistentOptions::new().actor(Counter, &store.journal("counter")));
    let paused = pause(&store).await;
    let first = spawn();
    assert_eq!(soon(first.ask(Some)).await.unwrap(), 0);
    first.tell(None).await.unwrap();
    until("the event is queued", || store.stats().queued_bytes > 0).await;
    first.kill();
    first.closed().await;

    let second = spawn();
    let mut asking = std::pin::pin!(async { second.ask(Some).await });
    let early = tokio::time::timeout(Duration::from_millis(20), &mut asking).await;
    assert!(early.is_err());
    drop(paused);
    assert_eq!(soon(asking).await.unwrap(), 1);

    second.stop();
    second.closed().await;
    let _paused = pause(&store).await;
    assert_eq!(soon(spawn().ask(Some)).await.unwrap(), 1);
}
