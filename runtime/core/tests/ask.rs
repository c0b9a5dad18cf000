//! The outcomes of an ask.

use std::{sync::Arc, time::Duration};

use crate::common::{Msg, Puppet, soon, system};
use futures_util::poll;
use tokio::{sync::Notify, time::Instant};
use treewarden_runtime::{
    AskError, DeadLetterReason, Mailbox, MessageContext, Overflow, Reply, Router, Routing,
    SpawnOptions,
};

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn ask_is_handled_after_the_callers_earlier_messages() {
    let actor = system().spawn(Puppet::default());
    actor.tell(Msg::Add(2)).await.unwrap();
    actor.tell(Msg::Add(3)).await.unwrap();
    assert_eq!(soon(actor.ask(Msg::Total)).await, Ok(5));
    assert_eq!(actor.ask(Msg::Total).timeout(SECOND).await, Ok(5));
}

#[tokio::test(start_paused = true)]
async fn handler_outcome_determines_the_ask_error() {
    type Question = fn(Reply<u64>) -> Msg;
    let cases: [(&str, Question, AskError); 4] = [
        ("drops the reply", Msg::Ignore, AskError::NoReply),
        (
            "drops the reply and fails",
            Msg::IgnoreAndFail,
            AskError::CrashedWhileHandling,
        ),
        ("panics", Msg::AskedToPanic, AskError::CrashedWhileHandling),
        (
            "is killed",
            |reply| Msg::AskedToWait(Arc::default(), reply),
            AskError::CrashedWhileHandling,
        ),
    ];
    for (what, question, expected) in cases {
        let actor = system().spawn(Puppet::default());
        let ask = actor.ask(question);
        tokio::pin!(ask);
        assert!(poll!(&mut ask).is_pending());
        tokio::task::yield_now().await;
        if what == "is killed" {
            actor.kill();
        }
        assert_eq!(soon(ask).await, Err(expected), "a handler that {what}");
    }
}

#[tokio::test(start_paused = true)]
async fn queued_ask_fails_as_dead_when_the_actor_is_killed() {
    let actor = system().spawn(Puppet::default());
    actor
        .tell(Msg::Wait(Arc::new(Notify::new())))
        .await
        .unwrap();
    let ask = actor.ask(Msg::Total);
    tokio::pin!(ask);
    assert!(poll!(&mut ask).is_pending());
    actor.kill();
    assert_eq!(soon(ask).await, Err(AskError::Dead));
    assert!(AskError::Dead.is_safe_to_retry());
    assert_eq!(actor.ask(Msg::Total).await, Err(AskError::Dead));
}

#[tokio::test(start_paused = true)]
async fn ask_times_out_and_its_request_expires_in_the_queue() {
    let system = system();
    let actor = system.spawn(Puppet::default());
    let release = Arc::new(Notify::new());
    actor.tell(Msg::Wait(release.clone())).await.unwrap();
    let began = tokio::time::Instant::now();
    assert_eq!(
        actor.ask(Msg::Total).timeout(SECOND).await,
        Err(AskError::Timeout)
    );
    assert_eq!(began.elapsed(), SECOND);
    release.notify_one();
    assert_eq!(soon(actor.ask(Msg::Total)).await, Ok(0));
    assert_eq!(system.dead_letters().count(DeadLetterReason::Expired), 1);
}

#[tokio::test(start_paused = true)]
async fn ask_not_queued_by_its_deadline_is_withdrawn() {
    let system = system();
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let actor = system.spawn_with(options, Puppet::default()).unwrap();
    let release = Arc::new(Notify::new());
    actor.tell(Msg::Wait(release.clone())).await.unwrap();
    tokio::task::yield_now().await;
    actor.tell(Msg::Add(1)).await.unwrap();
    assert_eq!(
        actor.ask(Msg::Total).timeout(SECOND).await,
        Err(AskError::Expired)
    );
    release.notify_one();
    assert_eq!(soon(actor.ask(Msg::Total)).await, Ok(1));
    assert_eq!(system.dead_letters().total(), 0);
}

#[tokio::test(start_paused = true)]
async fn full_refusing_or_dropping_mailbox_refuses_an_ask() {
    for overflow in [Overflow::Refuse, Overflow::DropNewest] {
        let options = SpawnOptions::new().mailbox(Mailbox::bounded(1).overflow(overflow));
        let actor = system().spawn_with(options, Puppet::default()).unwrap();
        actor.tell(Msg::Wait(Arc::default())).await.unwrap();
        tokio::task::yield_now().await;
        actor.tell(Msg::Add(1)).await.unwrap();
        assert_eq!(
            soon(actor.ask(Msg::Total)).await,
            Err(AskError::Refused),
            "{overflow:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn dropped_ask_is_handled_and_its_reply_is_a_dead_letter() {
    let system = system();
    let actor = system.spawn(Puppet::default());
    {
        let ask = actor.ask(Msg::Total);
        tokio::pin!(ask);
        assert!(poll!(&mut ask).is_pending());
    }
    assert_eq!(soon(actor.ask(Msg::Total)).await, Ok(0));
    assert_eq!(
        system
            .dead_letters()
            .count(DeadLetterReason::ReplyDiscarded),
        1
    );
}

#[tokio::test(start_paused = true)]
async fn timed_out_request_counts_as_one_dead_letter() {
    let system = system();
    let actor = system.spawn(Puppet::default());
    let release = Arc::new(Notify::new());
    actor.tell(Msg::Wait(release.clone())).await.unwrap();
    let late = actor.ask(Msg::Total).timeout(Duration::from_millis(10));
    assert_eq!(soon(late).await, Err(AskError::Timeout));
    release.notify_one();
    assert_eq!(soon(actor.ask(Msg::Total)).await, Ok(0));
    let dead_letters = system.dead_letters();
    assert_eq!(dead_letters.count(DeadLetterReason::Expired), 1);
    assert_eq!(dead_letters.count(DeadLetterReason::ReplyDiscarded), 0);
}

#[tokio::test(start_paused = true)]
async fn an_ask_to_oneself_is_refused_at_once() {
    let actor = system().spawn(Puppet::default());
    let answer = soon(actor.ask(Msg::SelfAsk)).await.unwrap();
    assert_eq!(answer, "Err(SelfAsk)");
    // An ask from outside the actor's handler is not a self-ask.
    assert_eq!(soon(actor.ask(Msg::Total)).await, Ok(0));
}

#[tokio::test(start_paused = true)]
async fn a_reply_can_be_answered_later_from_anywhere() {
    let answer = Arc::new(std::sync::Mutex::new(None));
    let place = answer.clone();
    let reply = Reply::from_fn(move |result| *place.lock().unwrap() = Some(result));
    tokio::spawn(async move { reply.send(9) }).await.unwrap();
    assert_eq!(*answer.lock().unwrap(), Some(Ok(9)));
}

#[tokio::test(start_paused = true)]
async fn forwarded_ask_fails_when_the_last_handler_crashes() {
    // Forwards a reply, as an actor does that relays another actor's answer.
    fn passed_on(asked: Reply<u64>) -> Reply<u64> {
        Reply::from_fn(move |answer| {
            if let Ok(answer) = answer {
                asked.send(answer);
            }
        })
    }

    type Question = fn(Reply<u64>) -> Msg;
    let questions: [Question; 2] = [
        |reply| Msg::AskedToWait(Arc::default(), reply),
        Msg::IgnoreAndFail,
    ];
    for question in questions {
        let other = system().spawn(Puppet::default());
        let (told, heard) = tokio::sync::oneshot::channel();
        let asked = Reply::from_fn(move |answer| {
            let _ = told.send(answer);
        });
        let reply = passed_on(passed_on(asked));
        other.tell(question(reply)).await.unwrap();
        tokio::task::yield_now().await;
        other.kill();
        let answer = soon(heard).await.unwrap();
        assert_eq!(answer, Err(AskError::CrashedWhileHandling));
    }
}

#[tokio::test(start_paused = true)]
async fn earlier_of_the_timeout_and_the_contexts_deadline_applies() {
    for (timeout, deadline) in [(SECOND, 9 * SECOND), (9 * SECOND, SECOND)] {
        for route in ["context first", "timeout first", "router"] {
            let actor = system().spawn(Puppet::default());
            let router = Router::new(Routing::RoundRobin);
            router.add(actor.clone());
            let began = Instant::now();
            let context = MessageContext::new().with_deadline(began + deadline);
            let hang = |reply| Msg::AskedToWait(Arc::default(), reply);

            let has_failed = match route {
                "context first" => actor
                    .ask(hang)
                    .context(context)
                    .timeout(timeout)
                    .await
                    .is_err(),
                "timeout first" => actor
                    .ask(hang)
                    .timeout(timeout)
                    .context(context)
                    .await
                    .is_err(),
                _ => router
                    .ask(hang)
                    .context(context)
                    .timeout(timeout)
                    .await
                    .is_err(),
            };
            assert!(has_failed);
            assert_eq!(began.elapsed(), SECOND, "{route}, timeout {timeout:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn loops_of_calls_that_never_wait_yield_to_other_tasks() {
    let system = system();
    let ended = system.spawn(Puppet::default());
    ended.kill();
    ended.closed().await;
    let empty = Router::<Msg>::new(Routing::RoundRobin);
    let topic = system.topic::<u64>("news").unwrap();

    let calls = [
        "ask",
        "ask with a timeout",
        "routed ask",
        "routed tell",
        "broadcast",
        "publish",
    ];
    for call in calls {
        let other = tokio::spawn(async {});
        for _ in 0..1000 {
            match call {
                "ask" => assert_eq!(ended.ask(Msg::Total).await, Err(AskError::Dead)),
                "ask with a timeout" => {
                    let answer = ended.ask(Msg::Total).timeout(Duration::ZERO).await;
                    assert_eq!(answer, Err(AskError::Dead));
                }
                "routed ask" => assert!(empty.ask(Msg::Total).await.is_err()),
                "routed tell" => assert!(empty.tell(Msg::Stop).await.is_err()),
                "broadcast" => {
                    let router = Router::new(Routing::RoundRobin);
                    assert_eq!(router.broadcast(()).await.told, 0);
                }
                _ => assert_eq!(topic.publish(1).await.delivered, 0),
            }
        }
        assert!(other.is_finished(), "{call}");
    }
}

#[tokio::test(start_paused = true)]
async fn ask_past_its_deadline_times_out_and_displaces_nothing() {
    let mailboxes = [
        Mailbox::bounded(2).overflow(Overflow::DropOldest),
        Mailbox::bounded(2).fair_by(|msg: &Msg| matches!(msg, Msg::Add(_))),
        Mailbox::default(),
    ];
    for mailbox in mailboxes {
        let system = system();
        let options = SpawnOptions::new().mailbox(mailbox);
        let actor = system.spawn_with(options, Puppet::default()).unwrap();
        let past = Instant::now();
        tokio::time::sleep(SECOND).await;
        actor.try_tell(Msg::Add(1)).unwrap();
        actor.try_tell(Msg::Add(1)).unwrap();

        let own = actor.ask(Msg::Total).deadline(past).await;
        let late = MessageContext::new().with_deadline(past);
        let inherited = late.scope(actor.ask(Msg::Total)).await;
        assert_eq!([own, inherited], [Err(AskError::Timeout); 2]);

        tokio::time::sleep(SECOND).await;
        assert_eq!(actor.ask(Msg::Total).await, Ok(2));
        assert_eq!(system.dead_letters().count(DeadLetterReason::Expired), 2);
        assert_eq!(system.dead_letters().total(), 2);
    }
}
