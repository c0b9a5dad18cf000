//! A graceful shutdown with messages in flight.

use std::{
    pin::pin,
    sync::Arc,
    task::{Context, Waker},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use tokio::{
    sync::Semaphore,
    time::{sleep, timeout},
};
use tracing::Level;
use treewarden_remote::{
    Awaiting, LinkConfig, LinkCount, RemoteAskError, RemoteMessage, RemoteTellError,
};
use treewarden_runtime::{AskError, Reply};
use treewarden_testkit::LogCapture;

use super::memory::Network;
use super::support::*;

const BACKLOG: u64 = 1500;

/// Returns a recorder that handles no note until the gate gets permits.
fn blocked_recorder() -> (Recorder, Arc<Semaphore>) {
    let gate = Arc::new(Semaphore::new(0));
    let recorder = Recorder {
        gate: Some(gate.clone()),
        ..Recorder::default()
    };
    (recorder, gate)
}

#[tokio::test]
async fn shutdown_delivers_a_backlog_that_ends_with_a_large_message() {
    let world = World::default();
    let spec = Spec {
        config: Default::default(),
        ..Spec::default()
    };
    let a = Node::start_with(&world, id("a", 1), spec).await;
    let b = Node::start(&world, "b").await;
    let (recorder, gate) = blocked_recorder();
    let local = b.expose("busy", recorder);
    let busy = a.remote(&b, "busy");

    for number in 0..BACKLOG {
        soon(busy.tell(Msg::Note(number))).await.unwrap();
    }
    soon(busy.tell(Msg::Text("x".repeat(500_000))))
        .await
        .unwrap();

    let meanwhile = async {
        let late = busy.tell(Msg::Note(0)).await;
        assert!(matches!(late, Err(RemoteTellError::ShutDown(_))));
        until(|| local.queue_depth() > 1000).await;
        gate.add_permits(Semaphore::MAX_PERMITS);
    };
    soon(async { tokio::join!(biased; a.links.shutdown(), meanwhile) }).await;

    let expected = Vec::from_iter((0..BACKLOG).chain([500_000]));
    assert_eq!(soon(local.ask(Msg::Noted)).await, Ok(expected));
}

#[tokio::test]
async fn backlog_that_outlasts_the_shutdown_is_reported_and_queued() {
    let log = LogCapture::start(Level::WARN);
    let (a, b, _) = pair().await;
    let local = b.expose("busy", blocked_recorder().0);
    let busy = a.remote(&b, "busy");
    for number in 0..BACKLOG {
        soon(busy.tell(Msg::Note(number))).await.unwrap();
    }

    soon(a.links.shutdown()).await;
    until(|| local.queue_depth() as u64 == BACKLOG - 1).await;

    let log = format!("{:?}", log.take());
    assert!(
        log.contains("may not have reached their mailboxes"),
        "{log}"
    );
    assert!(log.contains("busy (test/msg)"), "{log}");
    assert_eq!(b.count(LinkCount::MessagesDiscarded), 0);
}

#[tokio::test]
async fn only_asks_that_a_leaving_node_has_not_read_are_safe_to_retry() {
    let limit = std::time::Duration::from_secs(600);
    let (_a, b, r) = pair().await;
    let read = r.ask(Msg::Hold).timeout(limit);
    let unread = async {
        until(|| b.links.counters().asks_in_hand() == 1).await;
        b.links.close();
        r.ask(Msg::Hold).timeout(limit).await
    };

    let (read, unread) = soon(async { tokio::join!(read, unread) }).await;
    assert_eq!(read, Err(AskError::Disconnected.into()));
    assert_eq!(unread, Err(RemoteAskError::NodeDown));
    assert_eq!(soon(r.ask(Msg::Noted)).await, Err(RemoteAskError::NodeDown));
}

#[tokio::test]
async fn cancelled_shutdown_still_closes_the_links() {
    let (_a, b, r) = pair().await;
    let cancelling = async {
        until(|| b.links.counters().asks_in_hand() == 1).await;
        let polled = pin!(b.links.shutdown()).poll(&mut Context::from_waker(Waker::noop()));
        assert!(polled.is_pending());
    };

    let (held, ()) = tokio::join!(soon(r.ask(Msg::Hold)), cancelling);
    assert_eq!(held, Err(AskError::Disconnected.into()));
}

#[tokio::test]
async fn each_concurrent_shutdown_waits_until_the_links_are_closed() {
    let (_a, b, r) = pair().await;
    soon(r.ask(Msg::Noted)).await.unwrap();
    let shut_down = async || {
        soon(b.links.shutdown()).await;
        b.links.incoming()
    };
    assert_eq!(tokio::join!(shut_down(), shut_down()), (0, 0));
}

/// A message of a protocol of the library, for which a leave does not wait.
#[derive(Serialize, Deserialize)]
struct Internal;

impl RemoteMessage for Internal {
    const NAME: &'static str = "treewarden/test";
    const VERSION: u32 = 1;
}

#[tokio::test]
async fn confirmation_includes_a_sender_that_waits_to_open_its_channel() {
    let world = World::default();
    let mut spec = Spec::default();
    spec.config.queue_bytes_max = 1;
    let a = Node::start_with(&world, id("a", 1), spec).await;
    let b = Node::start(&world, "b").await;
    let local = b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");

    // The first message fills the queue of the link.
    a.links.remote(&b.id, "other").try_tell(Internal).unwrap();
    let waiting = r.tell(Msg::Note(1));
    let links = a.links.weak().upgrade().unwrap();
    soon(links.deliver_accepted(&b.id, None, Awaiting::Arrival)).await;

    assert_eq!(soon(local.ask(Msg::Noted)).await, Ok(vec![1]));
    soon(waiting).await.unwrap();
}

#[tokio::test]
async fn open_channel_to_a_leaving_node_accepts_no_tell() {
    let (a, b, r) = pair().await;
    soon(r.tell(Msg::Note(1))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1]));

    let leave = a.links.weak().upgrade().unwrap().expect_leave(&b.id);
    let refused = r.tell(Msg::Note(2)).await;
    assert!(matches!(refused, Err(RemoteTellError::NodeDown(_))));

    drop(leave);
    soon(r.tell(Msg::Note(3))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1, 3]));
}

#[tokio::test(start_paused = true)]
async fn confirmation_waits_for_a_reply_on_a_channel_closed_earlier() {
    let network = Network::new();
    let a = network.start("a", LinkConfig::default());
    let b = network.start("b", LinkConfig::default());
    let local = b.expose("r", Recorder::default());
    let links = a.links.weak().upgrade().unwrap();

    // The channel is closed and has no reference, while the actor still holds the reply.
    let hold = Msg::Hold(Reply::from_fn(drop));
    a.remote(&b, "r").tell(hold).await.unwrap();
    links.deliver_accepted(&b.id, None, Awaiting::Arrival).await;

    let is_confirmed = async |names: Option<&[String]>| {
        let confirmed = links.deliver_accepted(&b.id, names, Awaiting::Replies);
        timeout(Duration::from_secs(5), confirmed).await.is_ok()
    };
    assert!(!is_confirmed(None).await);
    assert!(!is_confirmed(Some(&["r".into()])).await);
    assert!(is_confirmed(Some(&["other".into()])).await);

    local.tell(Msg::Stop).await.unwrap();
    assert!(is_confirmed(None).await);
}

#[tokio::test(start_paused = true)]
async fn steady_large_messages_do_not_postpone_a_confirmation() {
    let network = Network::new();
    let a = network.start("a", LinkConfig::default());
    let b = network.start("b", LinkConfig::default());
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    let sending =
        tokio::spawn(async move { while r.tell(Msg::Text("x".repeat(200_000))).await.is_ok() {} });
    sleep(Duration::from_millis(500)).await;

    let links = a.links.weak().upgrade().unwrap();
    let confirmed = links.deliver_accepted(&b.id, None, Awaiting::Arrival);
    timeout(Duration::from_secs(5), confirmed).await.unwrap();
    assert!(!sending.is_finished());
}
