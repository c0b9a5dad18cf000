use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::{Context, Waker},
    time::Duration,
};

use tokio::{sync::Semaphore, task::JoinSet};
use treewarden_remote::{LinkCount, RemoteAskError, RemoteTellError, Window};
use treewarden_runtime::{AskError, Mailbox, SpawnOptions};

use super::support::*;

/// Starts two nodes with the smallest window. The actor "slow" has a mailbox of 4 messages.
async fn slow_pair() -> (Node, Node, Arc<Semaphore>) {
    let world = World::default();
    let mut config = Spec::default().config;
    config.window = Window::INITIAL;
    let spec = || Spec {
        config: config.clone(),
        ..Spec::default()
    };
    let a = Node::start_with(&world, id("a", 1), spec()).await;
    let b = Node::start_with(&world, id("b", 1), spec()).await;
    let gate = Arc::new(Semaphore::new(0));
    let recorder = Recorder {
        gate: Some(gate.clone()),
        ..Recorder::default()
    };
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(4));
    let slow = b.system.spawn_with(options, recorder).unwrap();
    b.links.expose("slow", &slow).unwrap();
    b.expose("quick", Recorder::default());
    (a, b, gate)
}

#[tokio::test]
async fn a_slow_actor_makes_its_senders_wait_and_takes_bounded_memory() {
    let (a, b, gate) = slow_pair().await;
    let slow = a.remote(&b, "slow");
    let mut accepted = 0;
    loop {
        let told = tokio::time::timeout(Duration::from_millis(300), slow.tell(Msg::Note(accepted)));
        match told.await {
            Ok(told) => told.unwrap(),
            Err(_waits) => break,
        }
        accepted += 1;
        assert!(accepted < 1000, "nothing holds the sender back");
    }
    // The maximum is one message in the handler, four in the mailbox, and one window in transit or
    // in the backlog. The minimum is one window, however slow the machine is.
    let window = u64::from(Window::INITIAL.messages);
    assert!((window..=window + 5).contains(&accepted), "{accepted}");
    assert!(matches!(
        slow.try_tell(Msg::Note(0)),
        Err(RemoteTellError::Full(Msg::Note(0)))
    ));

    gate.add_permits(10_000);
    soon(slow.tell(Msg::Note(accepted))).await.unwrap();
    let notes = soon(slow.ask(Msg::Noted)).await.unwrap();
    assert_eq!(notes, (0..=accepted).collect::<Vec<_>>());
}

#[tokio::test]
async fn many_senders_of_a_slow_actor_share_one_window_and_the_rest_wait() {
    const SENDERS: u64 = 64;
    const EACH: u64 = 10;
    let (a, b, gate) = slow_pair().await;
    let accepted = Arc::new(AtomicU64::new(0));
    let mut senders = JoinSet::new();
    for _ in 0..SENDERS {
        let slow = a.remote(&b, "slow");
        let accepted = accepted.clone();
        senders.spawn(async move {
            for _ in 0..EACH {
                slow.tell(Msg::Blob(vec![0; 1000])).await.unwrap();
                accepted.fetch_add(1, Ordering::SeqCst);
            }
        });
    }
    let window = u64::from(Window::INITIAL.messages);
    until(|| accepted.load(Ordering::SeqCst) >= window).await;
    // These round trips over the same link give all senders time to make progress.
    let quick = a.remote(&b, "quick");
    for _ in 0..200 {
        assert_eq!(soon(quick.ask(Msg::Noted)).await, Ok(vec![]));
    }
    // One in the handler, four in the mailbox, and one window for all of them together.
    let accepted = accepted.load(Ordering::SeqCst);
    assert!((window..=window + 5).contains(&accepted), "{accepted}");
    gate.add_permits(10_000);
    soon(senders.join_all()).await;
    let slow = a.remote(&b, "slow");
    let notes = soon(slow.ask(Msg::Noted)).await.unwrap();
    assert_eq!(notes.len() as u64, SENDERS * EACH);
}

#[tokio::test]
async fn short_lived_references_share_credit_and_order() {
    let (a, b, gate) = slow_pair().await;
    let mut sent = Vec::new();
    for number in 0..1000 {
        if a.remote(&b, "slow").try_tell(Msg::Note(number)).is_ok() {
            sent.push(number);
        }
        tokio::task::yield_now().await;
    }
    assert!(sent.len() < 200, "{}", sent.len());
    gate.add_permits(10_000);
    let slow = a.remote(&b, "slow");
    assert_eq!(soon(slow.ask(Msg::Noted)).await, Ok(sent));
}

#[tokio::test]
async fn evicted_idle_channels_reopen_without_reordering() {
    const NAMES: u64 = 1200;
    let (a, b, _) = slow_pair().await;
    let actor = b.expose("0", Recorder::default());
    for name in 1..NAMES {
        b.links.expose(&name.to_string(), &actor).unwrap();
    }
    for number in 0..3 * NAMES {
        let r = a.remote(&b, &(number % NAMES).to_string());
        soon(r.tell(Msg::Note(number))).await.unwrap();
    }
    // An ask is ordered after all earlier tells on its channel.
    for name in 0..NAMES {
        let r = a.remote(&b, &name.to_string());
        soon(r.ask(|reply| Msg::Echo(String::new(), reply)))
            .await
            .unwrap();
    }
    let notes = soon(a.remote(&b, "0").ask(Msg::Noted)).await.unwrap();
    assert_eq!(notes.len() as u64, 3 * NAMES);
    for name in 0..NAMES {
        let of_name: Vec<_> = notes.iter().filter(|n| *n % NAMES == name).collect();
        assert!(of_name.is_sorted(), "{of_name:?}");
    }
}

#[tokio::test]
async fn large_messages_are_limited_by_byte_credit() {
    let (a, b, _gate) = slow_pair().await;
    let slow = a.remote(&b, "slow");
    let mut accepted = 0;
    while let Ok(told) = tokio::time::timeout(
        Duration::from_millis(300),
        slow.tell(Msg::Blob(vec![0; 20_000])),
    )
    .await
    {
        told.unwrap();
        accepted += 1;
        assert!(accepted < 1000, "nothing holds the sender back");
    }
    // The actor holds at most five, and 64 KiB plus one message are in transit or in the backlog.
    assert!((4..=4 + 5).contains(&accepted), "{accepted}");
}

#[tokio::test]
async fn a_slow_actor_does_not_delay_its_neighbours() {
    let (a, b, gate) = slow_pair().await;
    let slow = a.remote(&b, "slow");
    let quick = a.remote(&b, "quick");
    while slow.try_tell(Msg::Note(0)).is_ok() {}
    let waiting = slow.tell(Msg::Note(1));
    for number in 0..1000 {
        soon(quick.tell(Msg::Note(number))).await.unwrap();
    }
    let notes = soon(quick.ask(Msg::Noted)).await.unwrap();
    assert_eq!(notes.len(), 1000);
    assert_eq!(
        format!("{waiting:?}"),
        "RemoteTell(waiting)",
        "the slow one still has no room"
    );
    gate.add_permits(10_000);
    soon(waiting).await.unwrap();
}

#[tokio::test]
async fn cancelled_tell_returns_its_message_and_leaves_the_queue() {
    let (a, b, gate) = slow_pair().await;
    let slow = a.remote(&b, "slow");
    let mut sent = 0;
    while slow.try_tell(Msg::Note(0)).is_ok() {
        sent += 1;
    }
    let first = slow.tell(Msg::Note(1));
    let second = slow.tell(Msg::Note(2));
    let third = slow.tell(Msg::Note(3));
    assert!(matches!(first.cancel(), Some(Msg::Note(1))));
    drop(second);
    gate.add_permits(10_000);
    soon(third).await.unwrap();
    let notes = soon(slow.ask(Msg::Noted)).await.unwrap();
    assert_eq!(notes.len(), sent + 1);
    assert_eq!(notes.last(), Some(&3));
}

#[tokio::test]
async fn send_queue_is_bounded_before_the_link_connects() {
    let world = World::default();
    let mut config = Spec::default().config;
    config.queue_bytes_max = 10_000;
    let spec = Spec {
        config,
        ..Spec::default()
    };
    let a = Node::start_with(&world, id("a", 1), spec).await;
    let b = Node::start(&world, "b").await;
    b.expose("r", Recorder::default());
    b.expose("s", Recorder::default());
    // Nothing runs between these lines, so nothing is written.
    let r = a.remote(&b, "r");
    let s = a.remote(&b, "s");
    let mut queued = 0;
    while r.try_tell(Msg::Blob(vec![0; 1000])).is_ok() {
        queued += 1;
    }
    assert!((9..=10).contains(&queued), "{queued}");
    assert!(s.try_tell(Msg::Note(1)).is_err(), "the queue is one");
    soon(s.tell(Msg::Note(1))).await.unwrap();
    assert_eq!(soon(s.ask(Msg::Noted)).await, Ok(vec![1]));
    assert_eq!(soon(r.ask(Msg::Noted)).await.unwrap().len(), queued);
}

#[tokio::test]
async fn asks_above_the_limit_are_rejected() {
    let world = World::default();
    let mut config = Spec::default().config;
    config.asks_max = 2;
    let spec = Spec {
        config,
        ..Spec::default()
    };
    let a = Node::start_with(&world, id("a", 1), spec).await;
    let b = Node::start(&world, "b").await;
    let actor = b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    let mut first = r.ask(Msg::Hold).into_future();
    let mut second = r.ask(Msg::Hold).into_future();
    // Poll both asks once, so that they are sent.
    tokio::select! {
        biased;
        _ = &mut first => panic!("it is held"),
        _ = &mut second => panic!("it is held"),
        () = std::future::ready(()) => {}
    }
    assert_eq!(
        soon(r.ask(Msg::Noted)).await,
        Err(RemoteAskError::TooManyAsks { asks_max: 2 })
    );
    drop(second);
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    actor.stop();
    assert_eq!(soon(first).await, Err(AskError::NoReply.into()));
}

#[tokio::test]
async fn asks_that_have_waited_for_credit_stay_within_the_limit() {
    let world = World::default();
    let mut spec = Spec::default();
    spec.config.asks_max = 2;
    let a = Node::start_with(&world, id("a", 1), spec).await;
    let b = Node::start(&world, "b").await;
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    while r.try_tell(Msg::Note(0)).is_ok() {}

    // All three are polled before the link opens, and therefore wait.
    let third = async {
        tokio::select! {
            biased;
            _ = r.ask(Msg::Hold) => panic!("it is held"),
            _ = r.ask(Msg::Hold) => panic!("it is held"),
            third = r.ask(Msg::Noted) => third.map(drop),
        }
    };
    let too_many = RemoteAskError::TooManyAsks { asks_max: 2 };
    assert_eq!(soon(third).await, Err(too_many));
}

#[tokio::test]
async fn refusal_of_a_fair_mailbox_is_counted_once() {
    let (a, b, _) = pair().await;
    let recorder = Recorder {
        gate: Some(Arc::new(Semaphore::new(0))),
        ..Recorder::default()
    };
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1).fair_by(|_: &Msg| 0));
    let fair = b.system.spawn_with(options, recorder).unwrap();
    b.links.expose("fair", &fair).unwrap();
    fair.try_tell(Msg::Note(0)).unwrap();
    until(|| fair.mailbox_load().len == 0).await;
    fair.try_tell(Msg::Note(1)).unwrap();

    let remote = a.remote(&b, "fair");
    assert_eq!(
        soon(remote.ask(Msg::Noted)).await,
        Err(AskError::Refused.into())
    );
    assert_eq!(fair.mailbox_load().refused.total(), 1);

    // These share a frame.
    for number in 0..3 {
        remote.try_tell(Msg::Note(number)).unwrap();
    }
    until(|| a.count(LinkCount::MessagesNacked) == 4).await;
    assert_eq!(fair.mailbox_load().refused.total(), 4);
}

#[tokio::test]
async fn later_messages_follow_a_name_although_earlier_ones_wait() {
    const EARLIER: u64 = 10;
    let (a, b, gate) = slow_pair().await;
    let (slow, quick) = (a.remote(&b, "slow"), a.remote(&b, "quick"));
    for number in 0..EARLIER {
        soon(slow.tell(Msg::Note(number))).await.unwrap();
    }
    // The link keeps the order, so the receiver has read the tells after this round trip.
    soon(quick.ask(Msg::Noted)).await.unwrap();

    assert!(b.links.withdraw("slow"));
    b.expose("slow", Recorder::default());
    soon(slow.tell(Msg::Note(EARLIER))).await.unwrap();
    soon(quick.ask(Msg::Noted)).await.unwrap();

    // The earlier actor keeps the five tells that its handler and its mailbox have taken.
    gate.add_permits(100);
    assert_eq!(
        soon(slow.ask(Msg::Noted)).await,
        Ok((5..=EARLIER).collect())
    );
}

#[tokio::test]
async fn refusals_of_other_channels_leave_pending_asks_alone() {
    let (a, b, r) = pair().await;
    let mut held: Vec<_> = (0..1000).map(|_| r.ask(Msg::Hold).into_future()).collect();
    let mut are_pending = || {
        let mut cx = Context::from_waker(Waker::noop());
        held.iter_mut()
            .all(|ask| ask.as_mut().poll(&mut cx).is_pending())
    };
    assert!(are_pending());
    soon(r.ask(Msg::Noted)).await.unwrap();

    for number in 0..1000 {
        let missing = a.remote(&b, &format!("missing-{number}"));
        soon(missing.tell(Msg::Note(number))).await.unwrap();
    }
    let last = soon(a.remote(&b, "missing").ask(Msg::Noted)).await;
    assert!(matches!(last, Err(RemoteAskError::NotOpened(_))));
    assert!(are_pending());
}

/// A search through all waiting senders for each of them would take over ten minutes.
#[tokio::test]
async fn many_waiting_senders_can_leave_newest_first() {
    let (_a, _b, r) = pair().await;
    while r.try_tell(Msg::Note(0)).is_ok() {}

    // Nothing here yields, so the link does not open.
    let tells = Vec::from_iter((0..300_000).map(|number| r.tell(Msg::Note(number))));
    assert!(tells.into_iter().rev().all(|tell| tell.cancel().is_some()));
}
