//! The delivery of messages to entities.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use tokio::time::{Instant, sleep};
use treewarden_runtime::{AskError, DeadLetterReason, MessageContext, Receipt, TellError};

use crate::common::{Log, Msg, SECOND, kind, puppets};

#[tokio::test(start_paused = true)]
async fn an_entity_starts_with_its_first_message_and_is_found_by_its_key() {
    let puppets = puppets(|kind| kind).await;
    assert_eq!(puppets.figure("entities_awake"), 0.0);
    puppets.note(1, 10).await;
    assert_eq!((puppets.count(1).await, puppets.count(2).await), (1, 0));
    assert_eq!(puppets.log.lines(), ["1 starts", "1 notes 10", "2 starts"]);
    assert_eq!(puppets.figure("entities_awake"), 2.0);
}

#[tokio::test]
async fn sender_order_holds_even_if_messages_are_queued() {
    let puppets = puppets(|kind| kind.queue(8)).await;
    let release = puppets.hold(1).await;
    puppets.log.take();
    let entities = puppets.entities.clone();
    let sender = tokio::spawn(async move {
        for number in 0..3000 {
            entities.tell(&1, Msg::Note(number)).await.unwrap();
        }
    });
    tokio::task::yield_now().await;
    release.notify_one();
    sender.await.unwrap();
    puppets.count(1).await;
    let expected = (0..3000).map(|number| format!("1 notes {number}"));
    let lines = puppets.log.take();
    assert_eq!(lines[0], "1 goes on");
    assert!(lines[1..].iter().eq(&expected.collect::<Vec<_>>()));
}

#[tokio::test(start_paused = true)]
async fn waiting_handler_delays_only_its_own_entity() {
    let puppets = puppets(|kind| kind.hosts(1)).await;
    let release = puppets.hold(1).await;
    puppets.note(1, 7).await;
    assert_eq!(puppets.count(2).await, 0, "the other one answers");
    let seen = puppets.log.lines();
    assert_eq!(seen, ["1 starts", "1 waits", "2 starts"]);
    release.notify_one();
    assert_eq!(puppets.count(1).await, 2);
    let seen = puppets.log.lines();
    assert_eq!(seen[3..], ["1 goes on", "1 notes 7"]);
}

#[tokio::test(start_paused = true)]
async fn entities_of_one_host_can_ask_each_other_and_none_can_ask_itself() {
    let puppets = puppets(|kind| kind.hosts(1)).await;
    puppets.note(2, 0).await;
    let ask = |other| {
        let entities = puppets.entities.clone();
        puppets
            .entities
            .ask(&1, move |reply| Msg::AskOther(entities, other, reply))
    };
    assert_eq!(ask(2).await, Ok(Ok(1)));
    assert_eq!(ask(1).await, Ok(Err(AskError::SelfAsk)));
}

#[tokio::test(start_paused = true)]
async fn a_message_that_expires_in_the_queue_of_its_entity_is_not_handled() {
    let puppets = puppets(|kind| kind).await;
    let release = puppets.hold(1).await;
    let asking = puppets.entities.ask(&1, Msg::Count).timeout(SECOND);
    assert_eq!(asking.await, Err(AskError::Timeout));
    sleep(SECOND).await;
    release.notify_one();
    assert_eq!(puppets.count(1).await, 1, "only the one that waited");
    let expired = puppets
        .system
        .dead_letters()
        .count(DeadLetterReason::Expired);
    assert_eq!(expired, 1);
}

#[tokio::test(start_paused = true)]
async fn receipt_is_reported_only_after_the_message_is_handled() {
    let puppets = puppets(|kind| kind).await;
    let release = puppets.hold(1).await;
    let handled = Arc::new(AtomicU32::new(0));
    let failed = Arc::new(AtomicU32::new(0));
    for msg in [Msg::Note(1), Msg::Fail] {
        let handled = handled.clone();
        let failed = failed.clone();
        let receipt = Receipt::new(move |was_handled| {
            let count = if was_handled { &handled } else { &failed };
            count.fetch_add(1, Ordering::SeqCst);
        });
        let context = MessageContext::new().with_receipt(receipt);
        puppets.entities.tell_with(&1, msg, context).await.unwrap();
    }
    let told = || {
        (
            handled.load(Ordering::SeqCst),
            failed.load(Ordering::SeqCst),
        )
    };
    puppets.count(2).await;
    assert_eq!(told(), (0, 0), "they wait");
    release.notify_one();
    puppets.count(1).await;
    assert_eq!(told(), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn ask_in_a_handler_outlasts_the_deadline_of_its_message() {
    let puppets = puppets(|kind| kind).await;
    let _held = puppets.hold(2).await;
    let entities = puppets.entities.clone();
    let began = Instant::now();
    let (answered, answer) = tokio::sync::oneshot::channel();
    let reply = treewarden_runtime::Reply::from_fn(|answer| {
        let _ = answered.send(answer);
    });
    let context = MessageContext::new().with_deadline(began + SECOND);
    let message = Msg::AskOther(entities, 2, reply);
    puppets
        .entities
        .tell_with(&1, message, context)
        .await
        .unwrap();
    assert_eq!(answer.await.unwrap(), Ok(Err(AskError::Timeout)));
    assert!((600 * SECOND..601 * SECOND).contains(&began.elapsed()));
}

#[tokio::test(start_paused = true)]
async fn timers_fire_on_time_and_end_with_their_entity() {
    let puppets = puppets(|kind| kind).await;
    let tell = async |msg| puppets.entities.tell(&1, msg).await.unwrap();
    tell(Msg::SendAfter(3 * SECOND, 3)).await;
    tell(Msg::SendEvery(2 * SECOND, 2)).await;
    tell(Msg::CancelTimers).await;
    sleep(5 * SECOND).await;
    let lines = puppets.log.take();
    assert_eq!(lines, ["1 starts", "1 notes 2", "1 notes 3", "1 notes 2"]);
    tell(Msg::SendAfter(SECOND, 9)).await;
    tell(Msg::Stop).await;
    sleep(10 * SECOND).await;
    assert_eq!(puppets.log.take(), ["1 ends: stopped"]);
}

#[tokio::test(start_paused = true)]
async fn unstashed_messages_run_in_order_before_queued_ones() {
    let puppets = puppets(|kind| kind).await;
    let tell = async |msg| puppets.entities.tell(&1, msg).await.unwrap();
    tell(Msg::Stash(1)).await;
    tell(Msg::Stash(2)).await;
    let release = puppets.hold(1).await;
    tell(Msg::Unstash).await;
    tell(Msg::Note(3)).await;
    puppets.log.take();
    release.notify_one();
    puppets.count(1).await;
    let expected = ["1 goes on", "1 unstashed 1", "1 unstashed 2", "1 notes 3"];
    assert_eq!(puppets.log.take(), expected);
}

#[tokio::test(start_paused = true)]
async fn entity_can_be_used_as_a_recipient() {
    let puppets = puppets(|kind| kind).await;
    let recipient = puppets.entities.recipient::<u32>(&1);
    recipient.tell(5).await.unwrap();
    recipient.try_tell(6).unwrap();
    assert_eq!(puppets.count(1).await, 2);
    assert_eq!(puppets.log.lines()[1..], ["1 notes 5", "1 notes 6"]);
    assert_eq!(&*recipient.path(), "/app/puppets/1");
}

#[tokio::test(start_paused = true)]
async fn stopped_entity_is_activated_by_the_next_message() {
    let puppets = puppets(|kind| kind).await;
    let release = puppets.hold(1).await;
    puppets.entities.tell(&1, Msg::Stop).await.unwrap();
    puppets.note(1, 5).await;
    release.notify_one();
    assert_eq!(puppets.count(1).await, 1);
    let lines = puppets.log.take();
    assert_eq!(lines[3..], ["1 ends: stopped", "1 starts", "1 notes 5"]);
}

#[tokio::test(start_paused = true)]
async fn message_is_returned_while_the_tree_is_not_running() {
    let (entities, child) = kind(&Log::default(), 0).child();
    let told = entities.tell(&1, Msg::Note(1)).await;
    assert!(matches!(told, Err(TellError::Stopped(Msg::Note(1)))));
    assert_eq!(entities.ask(&1, Msg::Count).await, Err(AskError::Dead));
    let puppets = crate::common::start(Log::default(), entities, child).await;
    assert_eq!(puppets.count(1).await, 0);
    puppets.tree.shutdown().await;
    let told = puppets.entities.try_tell(&1, Msg::Note(1));
    assert!(matches!(
        told,
        Err(TellError::Stopped(_) | TellError::Gone(_))
    ));
}

#[tokio::test(start_paused = true)]
async fn shutdown_lets_entities_finish_their_accepted_messages() {
    let puppets = puppets(|kind| kind).await;
    let release = puppets.hold(1).await;
    puppets.note(1, 8).await;
    puppets.note(2, 9).await;
    let tree = puppets.tree.clone();
    let stopping = tokio::spawn(async move { tree.shutdown().await });
    sleep(SECOND).await;
    release.notify_one();
    assert!(stopping.await.unwrap().is_clean());
    let lines = puppets.log.take();
    assert_eq!(lines.iter().filter(|line| *line == "1 notes 8").count(), 1);
    assert_eq!(lines.last().map(|line| &**line), Some("1 ends: shutdown"));
    assert!(lines.contains(&"2 ends: shutdown".to_owned()));
    assert_eq!(puppets.system.dead_letters().total(), 0);
}
