//! Slow connections, backoff and changes of the route, in paused time.

use std::{sync::Arc, time::Duration};

use tokio::{sync::Semaphore, time::sleep};
use treewarden_remote::{LinkConfig, LinkCount};

use super::{
    memory::{Delays, Network, settle},
    support::*,
};

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn slow_link_with_a_large_send_buffer_stays_open() {
    // The buffer takes 16 seconds to drain, which exceeds `silence_max`.
    let delays = Delays {
        to_acceptor: SECOND,
        to_dialer: SECOND,
    };
    let (a, b) = Network::with(delays).with_send_buffer(1 << 20).pair();
    b.expose("r", Recorder::default());

    let r = a.remote(&b, "r");
    let echo = r.ask(|reply| Msg::Echo("x".repeat(4 << 20), reply));
    let echo = echo.timeout(600 * SECOND).await;
    assert_eq!(echo.map(|text| text.len()), Ok(4 << 20));
}

#[tokio::test(start_paused = true)]
async fn backoff_counts_from_the_last_failure() {
    let network = Network::new();
    let (a, b) = network.pair();
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    network.set_direct(false);
    for _ in 0..8 {
        soon(r.ask(Msg::Noted)).await.unwrap_err();
    }

    network.set_direct(true);
    sleep(60 * SECOND).await;
    assert_eq!(r.ask(Msg::Noted).timeout(SECOND).await, Ok(vec![]));
}

/// Starts three nodes, of which "a" reaches "b" through the relay.
async fn relayed(network: &Network, recorder: Recorder) -> [Node; 3] {
    let (a, b) = network.pair();
    let relay = network.start("relay", LinkConfig::default());
    b.expose("r", recorder);
    let r = a.remote(&b, "r");
    soon(async { while r.ask(Msg::Noted).await.is_err() {} }).await;
    assert_eq!(a.links.relayed().len(), 1);
    [a, b, relay]
}

#[tokio::test(start_paused = true)]
async fn return_from_a_relay_waits_for_the_backlog() {
    let network = Network::new().through_relay("relay");
    let gate = Arc::new(Semaphore::new(0));
    let [a, b, _relay] = relayed(&network, Recorder::behind(&gate)).await;
    b.expose("idle", Recorder::default());
    let r = a.remote(&b, "r");
    for number in 0..2000 {
        soon(r.tell(Msg::Note(number))).await.unwrap();
    }

    network.set_direct(true);
    sleep(60 * SECOND).await;
    assert_eq!(b.count(LinkCount::MessagesDiscarded), 0);
    assert_eq!(soon(a.remote(&b, "idle").ask(Msg::Noted)).await, Ok(vec![]));

    gate.add_permits(2000);
    sleep(60 * SECOND).await;
    assert!(a.links.relayed().is_empty());
    assert!(soon(r.ask(Msg::Noted)).await == Ok((0..2000).collect()));
}

#[tokio::test(start_paused = true)]
async fn return_from_a_relay_keeps_a_stream_of_tells_whole() {
    let network = Network::new().through_relay("relay");
    let [a, b, _relay] = relayed(&network, Recorder::default()).await;
    let r = a.remote(&b, "r");

    network.set_direct(true);
    for number in 0..3000 {
        soon(r.tell(Msg::Note(number))).await.unwrap();
        sleep(Duration::from_millis(5)).await;
    }
    settle().await;
    assert!(a.links.relayed().is_empty());
    assert!(soon(r.ask(Msg::Noted)).await == Ok((0..3000).collect()));
}
