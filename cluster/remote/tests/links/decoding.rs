//! Links whose messages or replies take long to decode, in paused time.

use std::{
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::Waker,
    time::Duration,
};

use serde::{Deserialize, Deserializer, Serialize};
use tokio::{
    task::JoinSet,
    time::{advance, sleep},
};
use treewarden_remote::{LinkConfig, LinkCount, RemoteMessage, RemoteRef};
use treewarden_runtime::{Actor, Context, Failure, Reply};

use super::memory::{Network, settle};
use super::support::Node;

/// So many messages arrive in one read, and together they take longer than `silence_max`.
const COUNT: u64 = 4000;
const MILLIS_EACH: u32 = 4;

/// A value whose decoding takes this many milliseconds without yielding.
#[derive(Serialize, Deserialize)]
struct Costly(#[serde(deserialize_with = "spend")] u32);

fn spend<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    let millis = u32::deserialize(deserializer)?;

    // The first poll moves the clock.
    let advancing = pin!(advance(Duration::from_millis(millis.into())));
    let _ = advancing.poll(&mut std::task::Context::from_waker(Waker::noop()));
    Ok(millis)
}

#[derive(Serialize, Deserialize)]
enum Msg {
    Count(Costly),
    Hold(Reply<Costly>),
    /// Replies to all held asks, with this cost.
    Release(u32),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/costly";
    const VERSION: u32 = 1;
}

struct Counter {
    counted: Arc<AtomicU64>,
    held: Vec<Reply<Costly>>,
}

impl Actor for Counter {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Count(_) => _ = self.counted.fetch_add(1, Ordering::SeqCst),
            Msg::Hold(reply) => self.held.push(reply),
            Msg::Release(millis) => {
                for reply in self.held.drain(..) {
                    reply.send(Costly(millis));
                }
            }
        }
        Ok(())
    }
}

struct Link {
    remote: RemoteRef<Msg>,
    counted: Arc<AtomicU64>,
    nodes: [Node; 2],
}

impl Link {
    /// Returns an established link with a full window.
    async fn open() -> Self {
        let network = Network::new();
        let mut config = LinkConfig::default();
        config.ping_interval = Duration::from_millis(100);
        let a = network.start("a", config.clone());
        let b = network.start("b", config);
        let counted = Arc::<AtomicU64>::default();
        let counter = b.system.spawn(Counter {
            counted: counted.clone(),
            held: Vec::new(),
        });
        b.links.expose("counter", &counter).unwrap();

        // A sender decodes its first value of each type as a trial.
        let remote = a.links.remote(&b.id, "counter");
        assert!(remote.try_tell(Msg::Count(Costly(0))).is_ok());
        settle().await;
        counted.store(0, Ordering::SeqCst);
        Self {
            remote,
            counted,
            nodes: [a, b],
        }
    }

    /// Sends one tell for each cost, and returns how many were handled.
    async fn tell_all(&self, costs: impl Iterator<Item = u32>) -> u64 {
        for millis in costs {
            assert!(self.remote.try_tell(Msg::Count(Costly(millis))).is_ok());
        }
        sleep(Duration::from_secs(60)).await;
        self.counted.load(Ordering::SeqCst)
    }

    fn losses(&self) -> [u64; 2] {
        let nodes = self.nodes.each_ref();
        nodes.map(|node| node.count(LinkCount::LinksLost))
    }
}

#[tokio::test(start_paused = true)]
async fn slowly_decoded_tells_do_not_close_the_link() {
    let link = Link::open().await;
    let handled = link.tell_all((0..COUNT).map(|_| MILLIS_EACH)).await;
    assert_eq!((handled, link.losses()), (COUNT, [0, 0]));
}

#[tokio::test(start_paused = true)]
async fn pause_while_decoding_discards_the_buffered_frames() {
    let link = Link::open().await;
    let costs = (0..COUNT).map(|number| if number == 1000 { 11_000 } else { 0 });
    let handled = link.tell_all(costs).await;
    assert!((1000..2000).contains(&handled), "{handled}");
}

#[tokio::test(start_paused = true)]
async fn slowly_decoded_replies_do_not_close_the_link() {
    let link = Link::open().await;
    let ask = |remote: RemoteRef<Msg>| async move { remote.ask(Msg::Hold).await.is_ok() };
    let asks: JoinSet<_> = (0..COUNT).map(|_| ask(link.remote.clone())).collect();
    settle().await;

    assert!(link.remote.try_tell(Msg::Release(MILLIS_EACH)).is_ok());
    let is_answered = asks.join_all().await;
    settle().await;
    assert_eq!(link.losses(), [0, 0]);
    assert!(!is_answered.contains(&false));
}
