//! Lanes, and messages longer than a fragment.

use std::{
    pin::pin,
    sync::Arc,
    task::{Context, Waker},
    time::Duration,
};

use tokio::{sync::Semaphore, task::JoinSet, time::sleep};
use tracing::Level;
use treewarden_remote::{Lane, LinkConfig, LinkCount, RemoteAskError, RemoteRef, RemoteTellError};
use treewarden_testkit::LogCapture;

use super::memory::{Delays, Network};
use super::support::*;

const MIB: usize = 1024 * 1024;

#[tokio::test]
async fn large_messages_and_replies_arrive_intact_and_in_order() {
    let (_a, _b, r) = pair().await;
    soon(r.tell(Msg::Note(1))).await.unwrap();
    let sending = [
        r.tell(Msg::Text("x".repeat(5 * MIB))),
        r.tell(Msg::Note(2)),
        r.tell(Msg::Blob(vec![0; 140_000])),
        r.tell(Msg::Note(3)),
    ];
    for told in sending {
        soon(told).await.unwrap();
    }
    let expected = vec![1, 5 * MIB as u64, 2, 140_000, 3];
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(expected));

    let text: String = ('a'..='z').cycle().take(3 * MIB).collect();
    let echo = soon(r.ask(|reply| Msg::Echo(text.clone(), reply))).await;
    assert!(echo.unwrap() == text, "it came back as it went");
}

#[tokio::test]
async fn each_lane_has_its_own_link_and_order() {
    let (a, b, r) = pair().await;
    let bulk = r.on(Lane::Bulk);
    assert_eq!((r.lane(), bulk.lane()), (Lane::Data, Lane::Bulk));
    for n in 0..100 {
        soon(r.tell(Msg::Note(2 * n))).await.unwrap();
        soon(bulk.tell(Msg::Note(2 * n + 1))).await.unwrap();
    }
    soon(r.ask(Msg::Noted)).await.unwrap();
    let noted = soon(bulk.ask(Msg::Noted)).await.unwrap();
    for lane in 0..2 {
        let of_lane: Vec<_> = noted.iter().filter(|n| *n % 2 == lane).collect();
        assert_eq!(of_lane.len(), 100);
        assert!(of_lane.is_sorted());
    }
    assert_eq!(b.count(LinkCount::LinksAccepted), 2);
    let mut monitor = r.monitor();
    soon(r.ask(Msg::Noted)).await.unwrap();
    until(|| b.count(LinkCount::LinksAccepted) == 3).await;
    let on_all_lanes = Lane::ALL.map(|lane| r.on(lane));
    a.links.node_down(&b.id);
    assert!(soon(monitor.next()).await.is_some());
    for on_lane in on_all_lanes {
        let refused = soon(on_lane.tell(Msg::Note(0))).await;
        assert!(
            matches!(refused, Err(RemoteTellError::NodeDown(_))),
            "{:?}",
            on_lane.lane()
        );
    }
}

#[tokio::test]
async fn a_long_message_whose_link_is_cut_is_counted_and_the_next_arrives() {
    let world = World::default();
    let mut config = Spec::default().config;
    config.message_bytes_max = 256 * MIB;
    let spec = || Spec {
        config: config.clone(),
        ..Spec::default()
    };
    let a = Node::start_with(&world, id("a", 1), spec()).await;
    let b = Node::start_with(&world, id("b", 1), spec()).await;
    b.expose("r", Recorder::default());
    let wire = Wire::to(&b).await;
    let r = a.remote(&b, "r");
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    wire.freeze();
    // The message exceeds the socket buffers, so it cannot have been written completely.
    soon(r.tell(Msg::Text("x".repeat(64 * MIB)))).await.unwrap();
    wire.cut();
    until(|| a.count(LinkCount::MessagesUnsent) == 1).await;
    wire.mend();
    soon(async { while r.tell(Msg::Blob(vec![0; MIB])).await.is_err() {} }).await;
    let noted = soon(async {
        loop {
            if let Ok(noted) = r.ask(Msg::Noted).await {
                return noted;
            }
        }
    })
    .await;
    assert_eq!(noted, [MIB as u64]);
}

#[tokio::test]
async fn a_long_message_to_an_unknown_name_leaves_the_link_alive() {
    let (a, b, r) = pair().await;
    let nobody = a.remote(&b, "nobody");
    soon(nobody.tell(Msg::Text("x".repeat(30 * MIB))))
        .await
        .unwrap();
    until(|| a.count(LinkCount::MessagesNacked) == 1).await;
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    assert_eq!(a.count(LinkCount::LinksLost), 0);
    assert_eq!(b.count(LinkCount::MessagesMisdirected), 1);
}

const LOWER_LIMIT: usize = 150_000;

/// Like [`pair`], but the second node has a lower size limit. The first does not know that yet.
async fn unequal_pair() -> (Node, Node, RemoteRef<Msg>) {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let mut spec = Spec::default();
    spec.config.message_bytes_max = LOWER_LIMIT;
    let b = Node::start_with(&world, id("b", 1), spec).await;
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    (a, b, r)
}

#[tokio::test]
async fn queued_message_above_the_limit_of_the_receiver_fails_alone() {
    let (a, b, r) = unequal_pair().await;
    b.expose("other", Recorder::default());
    let other = a.remote(&b, "other");
    let oversized = || "x".repeat(LOWER_LIMIT + 1);

    // The link cannot open before this task yields.
    r.try_tell(Msg::Note(1)).unwrap();
    r.try_tell(Msg::Text(oversized())).unwrap();
    let after = r.tell(Msg::Text("x".repeat(140_000)));
    let asked = soon(other.ask(|reply| Msg::Echo(oversized(), reply))).await;

    let bytes_max = LOWER_LIMIT;
    assert_eq!(asked, Err(RemoteAskError::TooLarge { bytes_max }));
    soon(after).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1, 140_000]));
    assert_eq!(soon(other.ask(Msg::Noted)).await, Ok(vec![]));
    assert_eq!(a.count(LinkCount::MessagesUnsent), 2);
}

#[tokio::test]
async fn waiting_message_above_the_limit_of_the_receiver_is_returned() {
    let (a, _b, r) = unequal_pair().await;
    let oversized = || "x".repeat(LOWER_LIMIT + 1);

    // The link cannot open before this task yields, so the channel runs out of credit.
    let mut queued = 0;
    while r.try_tell(Msg::Note(0)).is_ok() {
        queued += 1;
    }
    let telling = r.tell(Msg::Text(oversized()));
    let asked = soon(r.ask(|reply| Msg::Echo(oversized(), reply))).await;

    let bytes_max = LOWER_LIMIT;
    assert_eq!(asked, Err(RemoteAskError::TooLarge { bytes_max }));
    let told = soon(telling).await;
    assert!(matches!(told, Err(RemoteTellError::TooLarge { .. })));
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![0; queued]));
    assert_eq!(a.count(LinkCount::LinksLost), 0);
}

/// Queues an ask above the limit of the receiver, and drops it before the link can open.
fn cancel_oversized_ask(target: &RemoteRef<Msg>) {
    let text = "x".repeat(LOWER_LIMIT + 1);
    let ask = pin!(async { target.ask(|reply| Msg::Echo(text, reply)).await });
    assert!(
        ask.poll(&mut Context::from_waker(Waker::noop()))
            .is_pending()
    );
}

#[tokio::test]
async fn shutdown_reports_a_tell_after_a_cancelled_oversized_ask() {
    let log = LogCapture::start(Level::WARN);
    let (a, b, _) = unequal_pair().await;
    let closed_gate = tokio::sync::Semaphore::new(0).into();
    let local = b.expose("busy", Recorder::behind(&closed_gate));
    soon(local.tell(Msg::Note(0))).await.unwrap();
    until(|| local.queue_depth() == 0).await;
    while local.try_tell(Msg::Note(0)).is_ok() {}

    let busy = a.remote(&b, "busy");
    cancel_oversized_ask(&busy);
    until(|| a.count(LinkCount::MessagesUnsent) == 1).await;
    soon(busy.tell(Msg::Note(1))).await.unwrap();
    soon(a.links.shutdown()).await;

    let log = format!("{:?}", log.take());
    assert!(log.contains("may not have reached"), "{log}");
}

#[tokio::test]
async fn cancelled_oversized_ask_leaves_no_unconfirmed_tell() {
    let log = LogCapture::start(Level::WARN);
    let (a, _b, r) = unequal_pair().await;
    cancel_oversized_ask(&r);
    until(|| a.count(LinkCount::MessagesUnsent) == 1).await;
    soon(a.links.shutdown()).await;

    let log = format!("{:?}", log.take());
    assert!(!log.contains("may not have reached"), "{log}");
}

const HOUR: Duration = Duration::from_secs(3600);

/// Returns a network on which a reply of 3 MiB takes longer than `silence_max`.
fn network_with_slow_replies() -> Network {
    Network::with(Delays {
        to_acceptor: Duration::ZERO,
        to_dialer: Duration::from_millis(500),
    })
}

fn config_for_4_mib() -> LinkConfig {
    let mut links = LinkConfig::default();
    links.message_bytes_max = 4 * MIB;
    links
}

async fn echo_3_mib(r: RemoteRef<Msg>) -> Result<usize, RemoteAskError> {
    let echo = r.ask(|reply| Msg::Echo("x".repeat(3 * MIB), reply));
    echo.timeout(HOUR).await.map(|text| text.len())
}

/// The receiver stops reading while it writes the replies, so the later requests cannot be written.
async fn check_backlog_of_replies(network: Network) {
    let a = network.start("a", config_for_4_mib());
    let b = network.start("b", config_for_4_mib());
    let _relay = network.start("relay", config_for_4_mib());
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    soon(async { while r.ask(Msg::Noted).await.is_err() {} }).await;

    let echoes: JoinSet<_> = (0..5).map(|_| echo_3_mib(r.clone())).collect();
    assert_eq!(echoes.join_all().await, vec![Ok(3 * MIB); 5]);
}

#[tokio::test(start_paused = true)]
async fn backlog_of_replies_does_not_close_the_link() {
    check_backlog_of_replies(network_with_slow_replies()).await;
}

#[tokio::test(start_paused = true)]
async fn backlog_of_replies_does_not_close_a_link_with_a_large_send_buffer() {
    // The buffer takes 32 seconds to drain, which exceeds `silence_max`.
    let network = Network::with(Delays {
        to_acceptor: Duration::ZERO,
        to_dialer: Duration::from_secs(2),
    });
    check_backlog_of_replies(network.with_send_buffer(MIB)).await;
}

#[tokio::test(start_paused = true)]
async fn backlog_of_replies_that_makes_no_progress_closes_the_link() {
    let network = Network::new();
    let mut patient = config_for_4_mib();
    patient.silence_max = HOUR;
    let a = network.start("a", patient);
    let b = network.start("b", config_for_4_mib());
    let gate = Arc::new(Semaphore::new(0));
    b.expose("r", Recorder::behind(&gate));
    let r = a.remote(&b, "r");
    soon(r.tell(Msg::Note(0))).await.unwrap();
    let _echoes: JoinSet<_> = (0..5).map(|_| echo_3_mib(r.clone())).collect();
    sleep(Duration::from_secs(10)).await;

    // The receiver reads one more ping after it has queued the replies.
    network.stall_replies();
    gate.add_permits(1);
    sleep(Duration::from_secs(900)).await;
    assert_eq!(b.links.incoming(), 1);
    sleep(Duration::from_secs(100)).await;
    assert_eq!(b.links.incoming(), 0);
}

#[tokio::test(start_paused = true)]
async fn backlog_of_replies_does_not_close_a_tunnel() {
    check_backlog_of_replies(network_with_slow_replies().through_relay("relay")).await;
}

#[tokio::test(start_paused = true)]
async fn large_reply_does_not_delay_later_requests() {
    let network = network_with_slow_replies();
    let a = network.start("a", config_for_4_mib());
    let b = network.start("b", config_for_4_mib());
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    let echo = tokio::spawn(echo_3_mib(r.clone()));

    for _ in 0..3 {
        sleep(Duration::from_secs(1)).await;
        let noted = r.ask(Msg::Noted).timeout(Duration::from_secs(5)).await;
        assert_eq!(noted, Ok(vec![]));
    }
    assert!(!echo.is_finished());
    assert_eq!(echo.await.unwrap(), Ok(3 * MIB));
}
