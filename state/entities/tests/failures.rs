//! The effects of an entity's failure on that entity and on others.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::lease::Token;
use treewarden_entities::ShardId;
use treewarden_runtime::{AskError, DeadLetterReason, TellError};
use treewarden_testkit::LogCapture;

use crate::common::{Log, Msg, SECOND, kind, puppets, start};
use crate::shards::Others;

#[tokio::test(start_paused = true)]
async fn panic_stops_only_one_entity_and_the_next_message_restarts_it() {
    let log = LogCapture::start(tracing::Level::WARN);
    let puppets = puppets(|kind| kind.hosts(1)).await;
    puppets.note(1, 0).await;
    puppets.note(2, 0).await;
    let asking = puppets.entities.ask(&1, |reply| Msg::Panic(Some(reply)));
    assert_eq!(asking.await, Err(AskError::CrashedWhileHandling));
    assert_eq!((puppets.count(1).await, puppets.count(2).await), (0, 1));
    assert_eq!(puppets.figure("entities_failed_total"), 1.0);
    let logged = format!("{log:?}");
    assert!(logged.contains("/app/puppets/1"), "{logged}");
    assert!(
        logged.contains("as told") && logged.contains("Panic"),
        "{logged}"
    );
}

#[tokio::test(start_paused = true)]
async fn failed_entity_gets_its_end_reason_and_keeps_its_queue() {
    let puppets = puppets(|kind| kind).await;
    let release = puppets.hold(1).await;
    puppets.entities.tell(&1, Msg::Fail).await.unwrap();
    puppets.note(1, 4).await;
    release.notify_one();
    assert_eq!(puppets.count(1).await, 1);
    let lines = puppets.log.take();
    assert_eq!(lines[3..], ["1 ends: failed", "1 starts", "1 notes 4"]);
}

#[tokio::test(start_paused = true)]
async fn entity_over_its_failure_limit_rejects_messages_for_a_while() {
    let puppets = puppets(|kind| kind.hosts(1).failures_max(2, 10 * SECOND)).await;
    let release = puppets.hold(1).await;
    for _ in 0..3 {
        puppets.entities.tell(&1, Msg::Fail).await.unwrap();
    }
    puppets.note(1, 0).await;
    release.notify_one();
    assert_eq!(puppets.count(2).await, 0);
    let stopped = puppets
        .system
        .dead_letters()
        .count(DeadLetterReason::Stopped);
    assert_eq!(stopped, 1, "what was behind the third failure");
    let told = puppets.entities.tell(&1, Msg::Note(1)).await;
    assert!(matches!(told, Err(TellError::Stopped(Msg::Note(1)))));
    assert_eq!(
        puppets.entities.ask(&1, Msg::Count).await,
        Err(AskError::Dead)
    );
    assert_eq!(puppets.figure("entities_down"), 1.0);
    sleep(11 * SECOND).await;
    assert_eq!(puppets.count(1).await, 0, "it is given another chance");
    assert_eq!(puppets.figure("entities_down"), 0.0);
}

#[tokio::test(start_paused = true)]
async fn failed_start_is_retried_while_messages_wait() {
    let log = Log::default();
    let (entities, child) = kind(&log, 2).child();
    let puppets = start(log, entities, child).await;
    puppets.note(1, 6).await;
    sleep(Duration::from_millis(50)).await;
    assert_eq!(puppets.log.lines(), ["1 starts"]);
    assert_eq!(puppets.count(1).await, 1);
    let expected = ["1 starts", "1 starts", "1 starts", "1 notes 6"];
    assert_eq!(puppets.log.lines(), expected);
}

#[tokio::test(start_paused = true)]
async fn entity_that_is_down_forever_does_not_affect_its_host() {
    let puppets = puppets(|kind| kind.hosts(1).failures_max(0, Duration::MAX)).await;
    puppets.note(2, 0).await;
    puppets.entities.tell(&1, Msg::Fail).await.unwrap();
    sleep(Duration::from_secs(60)).await;
    assert_eq!(puppets.count(2).await, 1, "it has kept its state");
    let told = puppets.entities.tell(&1, Msg::Note(1)).await;
    assert!(matches!(told, Err(TellError::Stopped(_))));
}

#[tokio::test(start_paused = true)]
async fn entity_whose_start_was_retried_leaves_no_entry_behind() {
    let log = Log::default();
    let puppets = kind(&log, 1).idle_after(SECOND);
    let (entities, child) = puppets.child_with(Arc::new(Others::default()));
    let puppets = start(log, entities, child).await;
    let shards = puppets.entities.shards();
    let shard = ShardId::of(&1u32);
    shards.open(shard, Token(7)).await.unwrap();
    assert_eq!(puppets.count(1).await, 0);

    sleep(120 * SECOND).await;
    let closed = shards.close(shard, Instant::now() + SECOND).await;
    assert_eq!(closed.entities, 0);
}
