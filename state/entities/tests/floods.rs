//! The effect of a flood for one key on other keys.

use tokio::time::timeout;
use treewarden_runtime::{AskError, MessageContext, TellError};
use treewarden_testkit::LogCapture;

use crate::common::{Msg, SECOND, puppets};

#[tokio::test(start_paused = true)]
async fn flood_fills_only_the_queue_of_its_own_entity() {
    let puppets = puppets(|kind| kind.hosts(1).queue(10)).await;
    let release = puppets.hold(1).await;
    for number in 0..10 {
        puppets.note(1, number).await;
    }
    // After this round trip, the host has queued all earlier messages.
    puppets.count(2).await;
    let refused = puppets.entities.try_tell(&1, Msg::Note(10));
    assert!(matches!(refused, Err(TellError::Full(Msg::Note(10)))));
    let waits = timeout(SECOND, puppets.entities.tell(&1, Msg::Note(10))).await;
    assert!(waits.is_err(), "there is no room");
    let asks = puppets.entities.ask(&1, Msg::Count).timeout(SECOND);
    assert_eq!(asks.await, Err(AskError::Expired));
    assert_eq!(puppets.count(2).await, 1, "others are served");
    release.notify_one();
    assert_eq!(puppets.count(1).await, 11, "what was accepted was handled");
    assert_eq!(puppets.figure("entities_queued_messages"), 0.0);
}

#[tokio::test(start_paused = true)]
async fn tell_sends_at_once_while_the_queue_of_another_entity_is_full() {
    let puppets = puppets(|kind| kind.hosts(1).queue(1)).await;
    let _never = puppets.hold(1).await;
    puppets.note(1, 0).await;
    puppets.count(2).await;
    puppets.log.take();

    drop(puppets.entities.tell(&2, Msg::Note(1)));
    let context = MessageContext::new();
    drop(puppets.entities.tell_with(&2, Msg::Note(2), context));
    puppets.count(2).await;
    assert_eq!(puppets.log.take(), ["2 notes 1", "2 notes 2"]);
}

#[tokio::test]
async fn key_that_floods_its_host_with_slow_work_takes_turns() {
    let puppets = puppets(|kind| kind.hosts(1)).await;
    for number in 0..600 {
        // The host does not run during this loop, so all these messages precede the other key's.
        let told = puppets.entities.try_tell(&1, Msg::Compute(number));
        told.expect("there is room");
    }
    puppets.note(2, 0).await;
    assert_eq!(puppets.count(1).await, 600, "all were handled");
    let noted = puppets.log.take();
    let before = noted.iter().position(|line| line == "2 notes 0").unwrap();
    assert!(before < 100, "it waited for {before} others");
    let noted = noted.iter().filter(|line| line.starts_with("1 notes"));
    let expected = (0..600).map(|number| format!("1 notes {number}"));
    assert!(noted.eq(&expected.collect::<Vec<_>>()), "in order");
}

#[tokio::test(start_paused = true)]
async fn entity_on_a_slow_host_stops_without_a_further_message() {
    let puppets = puppets(|kind| kind.hosts(1)).await;
    for number in 0..20 {
        let told = puppets.entities.tell(&1, Msg::Compute(number)).await;
        told.unwrap();
    }
    puppets.entities.tell(&1, Msg::Stop).await.unwrap();
    tokio::time::sleep(SECOND).await;
    assert_eq!(puppets.log.take().last().unwrap(), "1 ends: stopped");
}

#[tokio::test(start_paused = true)]
async fn waiting_senders_are_admitted_one_by_one() {
    let puppets = puppets(|kind| kind.queue(1)).await;
    let release = puppets.hold(1).await;
    puppets.note(1, 0).await;
    puppets.count(2).await;
    let senders: Vec<_> = (1..50)
        .map(|number| {
            let entities = puppets.entities.clone();
            tokio::spawn(async move { entities.tell(&1, Msg::Note(number)).await.is_ok() })
        })
        .collect();
    tokio::task::yield_now().await;
    release.notify_one();
    for sender in senders {
        assert!(sender.await.unwrap());
    }
    assert_eq!(puppets.count(1).await, 51);
}

#[tokio::test(start_paused = true)]
async fn entities_waiting_for_each_others_capacity_do_not_deadlock() {
    let puppets = puppets(|kind| kind.queue(1)).await;
    let held = [puppets.hold(1).await, puppets.hold(2).await];
    let tell = |key, other| {
        let entities = puppets.entities.clone();
        let others = puppets.entities.clone();
        tokio::spawn(async move {
            let tell = |reply| Msg::TellOther(others, other, 5, reply);
            entities.ask(&key, tell).await
        })
    };
    let telling = [tell(1, 2), tell(2, 1)];
    tokio::task::yield_now().await;
    held.iter().for_each(|held| held.notify_one());
    let mut taken = 0;
    for telling in telling {
        taken += telling.await.unwrap().expect("it goes on");
    }
    assert!((2..10).contains(&taken), "{taken}");
}

#[tokio::test(start_paused = true)]
async fn cycle_of_asks_does_not_deadlock() {
    let log = LogCapture::start(tracing::Level::WARN);
    let puppets = puppets(|kind| kind).await;
    let held = [puppets.hold(1).await, puppets.hold(2).await];
    let ask = |key, other| {
        let entities = puppets.entities.clone();
        let others = puppets.entities.clone();
        tokio::spawn(async move {
            let ask = |reply| Msg::AskOther(others, other, reply);
            entities.ask(&key, ask).await.expect("it goes on")
        })
    };
    let asking = [ask(1, 2), ask(2, 1)];
    tokio::task::yield_now().await;
    held.iter().for_each(|held| held.notify_one());
    let mut answers = Vec::new();
    for asking in asking {
        answers.push(asking.await.unwrap());
    }
    answers.sort_by_key(Result::is_ok);
    assert_eq!(answers, [Err(AskError::Timeout), Ok(2)]);
    let logged = format!("{log:?}");
    assert!(logged.contains("in a cycle"), "{logged}");
}

#[tokio::test(start_paused = true)]
async fn entities_beyond_the_waiting_limit_run_later_without_loss() {
    let puppets = puppets(|kind| kind.hosts(1).waiting_max(2)).await;
    let held = [puppets.hold(1).await, puppets.hold(2).await];
    for key in 3..100 {
        puppets.note(key, 0).await;
    }
    let asking = puppets.entities.ask(&3, Msg::Count).timeout(SECOND);
    assert_eq!(asking.await, Err(AskError::Timeout));
    held[0].notify_one();
    for key in 3..100 {
        assert_eq!(puppets.count(key).await, 1);
    }
}
