//! A node of a large cluster closes the links that it does not use.

use std::{sync::Arc, time::Duration};

use tokio::{sync::Semaphore, time::sleep};
use treewarden_remote::{Lane, LinkCount};
use treewarden_runtime::{Mailbox, SpawnOptions};

use super::support::*;

/// Starts two nodes. The first closes a link after about 30 ms, and the second has the actor "r".
async fn closing_pair() -> (Node, Node) {
    let world = World::closing_unused_links();
    let mut spec = Spec::default();
    spec.config.ping_interval = Duration::from_millis(1);
    let a = Node::start_with(&world, id("a", 1), spec).await;
    let b = Node::start(&world, "b").await;
    b.expose("r", Recorder::default());
    (a, b)
}

/// Waits while a link on another lane closes three times, and checks that one link remains.
async fn outlast_unused_links(a: &Node, b: &Node) {
    for _ in 0..3 {
        let other = a.remote(b, "r").on(Lane::Bulk);
        soon(other.ask(Msg::Noted)).await.unwrap();
        until(|| b.links.incoming() < 2).await;
    }
    soon(a.remote(b, "r").on(Lane::Bulk).ask(Msg::Noted))
        .await
        .unwrap();
    assert_eq!(b.links.incoming(), 2);
}

#[tokio::test]
async fn messages_arrive_in_order_at_any_moment_of_the_closing() {
    let (a, b) = closing_pair().await;
    let recorder = a.remote(&b, "r");
    for millis in 0..50 {
        soon(recorder.tell(Msg::Note(millis))).await.unwrap();
        sleep(Duration::from_millis(millis)).await;
    }
    until(|| b.links.incoming() == 0).await;
    let notes = soon(recorder.ask(Msg::Noted)).await.unwrap();
    assert_eq!(notes, (0..50).collect::<Vec<_>>());
    assert_eq!([a, b].map(|node| node.count(LinkCount::LinksLost)), [0, 0]);
}

#[tokio::test]
async fn link_stays_open_until_its_backlog_is_delivered() {
    let (a, b) = closing_pair().await;
    let gate = Arc::new(Semaphore::new(0));
    let recorder = Recorder {
        gate: Some(gate.clone()),
        ..Recorder::default()
    };
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let actor = b.system.spawn_with(options, recorder).unwrap();
    b.links.expose("slow", &actor).unwrap();
    let slow = a.remote(&b, "slow");
    for number in 0..6 {
        soon(slow.tell(Msg::Note(number))).await.unwrap();
    }
    outlast_unused_links(&a, &b).await;
    gate.add_permits(6);
    until(|| b.links.incoming() == 0).await;
    assert_eq!(
        soon(slow.ask(Msg::Noted)).await.unwrap(),
        (0..6).collect::<Vec<_>>()
    );
}

#[tokio::test]
async fn pending_ask_keeps_its_link_open() {
    let (a, b) = closing_pair().await;
    let recorder = a.remote(&b, "r");
    let held = recorder.ask(Msg::Hold).timeout(Duration::from_secs(600));
    tokio::select! {
        biased;
        result = held.into_future() => panic!("the ask has ended: {result:?}"),
        () = outlast_unused_links(&a, &b) => {}
    }
    until(|| b.links.incoming() == 0).await;
}

#[tokio::test]
async fn monitor_keeps_its_link_open() {
    let (a, b) = closing_pair().await;
    let monitor = a.remote(&b, "r").monitor();
    outlast_unused_links(&a, &b).await;
    drop(monitor);
    until(|| b.links.incoming() == 0).await;
}
