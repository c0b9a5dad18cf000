//! A suspension keeps an entity stopped, so that its stored data can be deleted.

use std::pin::pin;

use tokio::time::{sleep, timeout};
use treewarden_entities::internal::Suspension;

use crate::common::{Log, Msg, SECOND, kind, puppets, start};

#[tokio::test(start_paused = true)]
async fn entity_stops_after_its_handler_and_its_messages_wait() {
    let puppets = puppets(|kind| kind).await;
    let release = puppets.hold(1).await;
    puppets.note(1, 7).await;
    let mut suspending = pin!(Suspension::start(&puppets.entities, &1));
    assert!(timeout(SECOND, &mut suspending).await.is_err());
    release.notify_one();
    let suspension = suspending.await.unwrap();
    puppets.note(1, 8).await;
    puppets.entities.activate(&1).await;
    sleep(SECOND).await;
    let before = ["1 starts", "1 waits", "1 goes on", "1 ends: stopped"];
    assert_eq!(puppets.log.take(), before);

    assert!(suspension.end().await);
    assert_eq!(puppets.count(1).await, 2);
    assert_eq!(puppets.log.take(), ["1 starts", "1 notes 7", "1 notes 8"]);
}

#[tokio::test(start_paused = true)]
async fn second_suspension_waits_until_the_first_is_dropped() {
    let puppets = puppets(|kind| kind).await;
    let first = Suspension::start(&puppets.entities, &1).await.unwrap();
    let abandoned = timeout(SECOND, Suspension::start(&puppets.entities, &1));
    assert!(abandoned.await.is_err());
    let counting = puppets.entities.ask(&1, Msg::Count).timeout(SECOND);
    assert!(counting.await.is_err(), "the first is still in effect");

    drop(first);
    drop(Suspension::start(&puppets.entities, &1).await.unwrap());
    assert_eq!(puppets.count(1).await, 0);
}

#[tokio::test(start_paused = true)]
async fn entity_that_is_down_is_available_at_once_after_a_suspension() {
    let log = Log::default();
    let (entities, child) = kind(&log, 0).failures_max(1, 3600 * SECOND).child();
    let puppets = start(log, entities, child).await;
    while puppets.entities.tell(&1, Msg::Fail).await.is_ok() {
        sleep(SECOND).await;
    }
    let suspension = Suspension::start(&puppets.entities, &1).await.unwrap();
    assert!(suspension.end().await);
    assert_eq!(puppets.count(1).await, 0);
}
