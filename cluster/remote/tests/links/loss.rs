use std::time::Duration;

use treewarden_remote::{LinkConfig, LinkCount, Location, RemoteAskError, RemoteTellError};
use treewarden_runtime::AskError;

use super::support::*;

#[tokio::test]
async fn asks_in_flight_end_when_the_link_is_cut() {
    let (a, b, r) = pair().await;
    let wire = Wire::to(&b).await;
    let asking = tokio::spawn({
        let r = r.clone();
        async move { r.ask(Msg::Hold).await }
    });
    // This ask follows the first one through the same mailbox.
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    wire.cut();
    assert_eq!(
        soon(asking).await.unwrap(),
        Err(AskError::Disconnected.into())
    );
    assert_eq!(a.count(LinkCount::LinksLost), 1);
}

#[tokio::test]
async fn a_link_that_was_lost_is_dialed_again_by_the_next_message() {
    let (a, b, r) = pair().await;
    let wire = Wire::to(&b).await;
    soon(r.tell(Msg::Note(1))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1]));
    wire.cut();
    until(|| a.count(LinkCount::LinksLost) == 1).await;
    let lost = soon(r.ask(Msg::Noted)).await;
    assert_eq!(lost, Err(AskError::Disconnected.into()));
    wire.mend();
    soon(r.tell(Msg::Note(2))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1, 2]));
}

#[tokio::test]
async fn failed_dial_counts_queued_messages_and_returns_waiting_ones() {
    let world = World::default();
    let mut spec = Spec::default();
    spec.config.connect_timeout = Duration::from_millis(50);
    let a = Node::start_with(&world, id("a", 1), spec).await;
    let nowhere = id("nowhere", 1);
    let r = a.links.remote::<Msg>(&nowhere, "r");
    let mut queued = 0;
    while r.try_tell(Msg::Note(queued)).is_ok() {
        queued += 1;
    }
    let waited = soon(r.tell(Msg::Note(queued))).await;
    assert!(
        matches!(waited, Err(RemoteTellError::Disconnected(Msg::Note(n))) if n == queued),
        "{waited:?}"
    );
    assert_eq!(a.count(LinkCount::MessagesUnsent), queued);
    assert_eq!(a.count(LinkCount::DialsFailed), 1);
}

#[tokio::test]
async fn silent_link_is_closed_by_both_sides() {
    let world = World::default();
    let impatient = || {
        let mut spec = Spec::default();
        spec.config.ping_interval = Duration::from_millis(50);
        // Long enough that a stall of a busy machine is not mistaken for silence.
        spec.config.silence_max = Duration::from_secs(3);
        spec
    };
    let a = Node::start_with(&world, id("a", 1), impatient()).await;
    let b = Node::start_with(&world, id("b", 1), impatient()).await;
    b.expose("r", Recorder::default());
    let wire = Wire::to(&b).await;
    let r = a.remote(&b, "r");
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    // Pings keep the link open while it is idle for longer than `silence_max`.
    tokio::time::sleep(Duration::from_millis(3300)).await;
    assert_eq!(a.count(LinkCount::LinksLost), 0);
    wire.freeze();
    assert_eq!(
        soon(r.ask(Msg::Noted)).await,
        Err(AskError::Disconnected.into())
    );
    until(|| b.count(LinkCount::LinksLost) == 1).await;
}

#[tokio::test]
async fn a_message_for_an_earlier_boot_never_reaches_a_later_one() {
    let (a, b, r) = pair().await;
    soon(r.tell(Msg::Note(1))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1]));
    soon(b.links.shutdown()).await;
    let later = Node::start_with(&b.world, id("b", 2), Spec::default()).await;
    later.expose("r", Recorder::default());
    // The directory still maps the earlier boot to this address.
    a.world.place(&b.id, Location::At(later.links.local_addr()));
    until(|| {
        let _ = r.try_tell(Msg::Note(2));
        later
            .links
            .counters()
            .refused(treewarden_remote::Refusal::WrongNode)
            > 0
    })
    .await;
    let to_later = a.remote(&later, "r");
    assert_eq!(soon(to_later.ask(Msg::Noted)).await, Ok(vec![]));
}

#[tokio::test]
async fn node_down_fails_pending_and_future_operations() {
    let (a, b, r) = pair().await;
    let asking = tokio::spawn({
        let r = r.clone();
        async move { r.ask(Msg::Hold).await }
    });
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    a.world.place(&b.id, Location::Down);
    a.links.node_down(&b.id);
    assert_eq!(
        soon(asking).await.unwrap(),
        Err(AskError::Disconnected.into())
    );
    assert!(matches!(
        r.try_tell(Msg::Note(1)),
        Err(RemoteTellError::NodeDown(Msg::Note(1)))
    ));
    assert_eq!(soon(r.ask(Msg::Noted)).await, Err(RemoteAskError::NodeDown));
    // A new reference knows that the node is down without a dial.
    let again = a.remote(&b, "r");
    assert_eq!(
        soon(again.ask(Msg::Noted)).await,
        Err(RemoteAskError::NodeDown)
    );
}

#[tokio::test]
async fn shutdown_flushes_the_queue_and_fails_pending_asks() {
    let (a, b, r) = pair().await;
    for number in 0..100 {
        soon(r.tell(Msg::Note(number))).await.unwrap();
    }
    let hold = tokio::spawn({
        let r = r.clone();
        async move { r.ask(Msg::Hold).await }
    });
    assert_eq!(soon(r.ask(Msg::Noted)).await.unwrap().len(), 100);
    for number in 100..110 {
        soon(r.tell(Msg::Note(number))).await.unwrap();
    }
    soon(a.links.shutdown()).await;
    assert_eq!(
        soon(hold).await.unwrap(),
        Err(AskError::Disconnected.into())
    );
    assert!(matches!(
        r.try_tell(Msg::Note(1)),
        Err(RemoteTellError::ShutDown(_))
    ));
    let local = Node::start(&a.world, "c").await;
    let r = local.remote(&b, "r");
    soon(async {
        while r.ask(Msg::Noted).await.unwrap().len() < 110 {
            tokio::task::yield_now().await;
        }
    })
    .await;
    assert_eq!(b.count(LinkCount::LinksLost), 0, "the goodbye was heard");
}

#[tokio::test]
async fn shutdown_gives_the_peer_time_to_read_the_last_frames() {
    let (a, b, r) = pair().await;
    let wire = Wire::to(&b).await;
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    wire.freeze();
    tokio::task::yield_now().await;
    for node in [a, b] {
        let begun = std::time::Instant::now();
        soon(node.links.shutdown()).await;
        assert!(begun.elapsed() >= Spec::default().config.close_timeout / 2);
    }
}

#[tokio::test]
async fn reply_after_the_end_of_its_link_is_counted() {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let b = Node::start(&world, "b").await;
    let gate = std::sync::Arc::new(tokio::sync::Semaphore::new(0));
    let recorder = Recorder {
        gate: Some(gate.clone()),
        ..Recorder::default()
    };
    b.expose("r", recorder);
    let r = a.remote(&b, "r");
    soon(r.tell(Msg::Note(1))).await.unwrap();
    let cutting = async {
        until(|| b.links.counters().asks_in_hand() == 1).await;
        a.links.break_all();
        until(|| b.links.incoming() == 0).await;
    };
    let (asked, ()) = tokio::join!(soon(r.ask(Msg::Noted)), cutting);
    assert_eq!(asked, Err(AskError::Disconnected.into()));

    gate.add_permits(1);
    until(|| b.links.counters().asks_in_hand() == 0).await;
    assert_eq!(b.count(LinkCount::RepliesUnsent), 1);
}

/// A node that has just joined can call a member before that member has had its gossip.
#[tokio::test]
async fn tell_to_a_caller_waits_until_its_address_is_known() {
    let (a, b, r) = pair().await;
    a.expose("back", Recorder::default());
    a.world.place(&a.id, Location::Unknown);
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));

    let back = b.remote(&a, "back");
    soon(back.tell(Msg::Note(1))).await.unwrap();
    tokio::time::sleep(Duration::from_millis(50)).await;
    a.world.place(&a.id, Location::At(a.links.local_addr()));
    assert_eq!(soon(back.ask(Msg::Noted)).await, Ok(vec![1]));
}

/// A third node can pass on a reference to a node that has just joined.
#[tokio::test]
async fn first_call_and_monitor_wait_until_the_address_is_known() {
    let (a, b, r) = pair().await;
    a.world.place(&b.id, Location::Unknown);
    let mut monitor = r.monitor();
    soon(r.tell(Msg::Note(1))).await.unwrap();

    tokio::time::sleep(Duration::from_millis(50)).await;
    a.world.place(&b.id, Location::At(b.links.local_addr()));
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1]));
    let event = tokio::time::timeout(Duration::ZERO, monitor.next()).await;
    assert!(event.is_err(), "{event:?}");
}

#[tokio::test(start_paused = true)]
async fn only_the_first_dial_waits_for_an_unknown_address() {
    let a = Node::start(&World::default(), "a").await;
    let r = a.links.remote::<Msg>(&id("nowhere", 1), "r");
    let connect_timeout = LinkConfig::default().connect_timeout;

    for waits in [true, false] {
        let begun = tokio::time::Instant::now();
        soon(r.ask(Msg::Noted)).await.unwrap_err();
        assert_eq!(begun.elapsed() >= connect_timeout, waits);
    }
}
