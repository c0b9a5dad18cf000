//! Every later version can continue with the data of outboxes, timers, followers and actors: a
//! pending message, a dead letter, a timer and a snapshot.
//!
//! `TREEWARDEN_GOLDEN=DIR` writes such a store to that directory. Use it when one of their formats
//! gets a new version.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::time::sleep;
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentOptions, Stored};
use treewarden_persistence::follow::{Cursor, Follow};
use treewarden_persistence::outbox::{Delivery, NotDelivered, Outbox, Outgoing};
use treewarden_persistence::storage::Files;
use treewarden_persistence::timers::{Due, Fired, Timers};
use treewarden_persistence::{Store, StoreOptions};
use treewarden_resilience::IdempotencyKey;
use treewarden_runtime::{ActorRef, Failure, Reply, System};
use treewarden_supervisor::{Child, Supervisor, Tree};
use treewarden_test_support::temp_dir;

const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/parts-1");
const KEY: IdempotencyKey = IdempotencyKey::new(7);

/// Serves as an event, a message and a state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Number(u64);

impl Stored for Number {
    fn format(&self) -> (&'static str, u32) {
        ("number", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend_from_slice(&self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}

/// Sums numbers, queues each in an outbox, and records the timers that fire.
struct Clerk {
    outbox: Outbox<Number>,
    timers: Timers<Msg>,
    fired: Arc<Mutex<Vec<Fired>>>,
}

enum Msg {
    Add(u64, Reply<()>),
    Sum(Reply<u64>),
    Due(Due),
}

impl EventSourced for Clerk {
    type Msg = Msg;
    type Event = Number;
    type State = Number;
    type Error = Failure;

    fn apply(sum: &mut Number, event: &Number) {
        sum.0 += event.0;
    }

    async fn handle(
        &mut self,
        msg: Msg,
        sum: &Number,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Add(number, reply) => {
                cx.persist(Number(number));
                let message = Outgoing::new(Number(number)).in_order("anna").key(KEY);
                cx.deliver(&self.outbox, message)?;
                cx.timer(&mut self.timers, "unpaid", Duration::from_secs(3600))?;
                cx.reply(reply, ());
            }
            Msg::Sum(reply) => cx.reply(reply, sum.0),
            Msg::Due(due) => {
                let fired = cx.due(&mut self.timers, due);
                self.fired.lock().expect("no panic").extend(fired);
            }
        }
        Ok(())
    }
}

/// The fired timers and the deliveries that the tree has seen.
#[derive(Clone, Default)]
struct Heard {
    fired: Arc<Mutex<Vec<Fired>>>,
    delivered: Arc<Mutex<Vec<Delivery<Number>>>>,
}

async fn open(directory: &Path) -> Store {
    let files = Files::at(directory).file_length(64 << 10);
    StoreOptions::new().open(files).await.expect("it opens")
}

async fn start(store: &Store, clock: fn() -> SystemTime, heard: &Heard) -> (Tree, ActorRef<Msg>) {
    let of_clerk = store.clone();
    let fired = heard.fired.clone();
    let options = PersistentOptions::new();
    let clerk = options.child("clerk", &store.journal("clerk"), move |init| {
        let store = of_clerk.clone();
        let fired = fired.clone();
        async move {
            let timers = Timers::load_by(clock, &store, "clerk", init.myself(), Msg::Due);
            Ok(Clerk {
                outbox: Outbox::new(&store, "payments"),
                timers: timers.await?,
                fired,
            })
        }
    });
    let tree = Supervisor::one_for_one("app").child(clerk);
    let tree = tree.start(&System::new("test")).await.expect("it starts");
    let clerk = tree.actor("clerk").expect("it is there");
    (tree, clerk)
}

/// Delivers the pending messages until `is_over` returns `true`.
async fn deliver(
    store: &Store,
    deliver: impl Fn(Delivery<Number>) -> Result<(), NotDelivered> + Send + Sync + 'static,
    is_over: impl AsyncFn(&Outbox<Number>) -> bool,
) {
    let outbox = Outbox::<Number>::new(store, "payments");
    let sender: Child = outbox.sender("sender", move |delivery| {
        let delivered = deliver(delivery);
        async move { delivered }
    });
    let tree = Supervisor::one_for_one("sending").child(sender);
    let tree = tree.start(&System::new("test")).await.expect("it starts");
    while !is_over(&outbox).await {
        sleep(Duration::from_millis(5)).await;
    }
    tree.shutdown().await;
}

async fn write(directory: &Path) {
    /// A clock in the past, so that the timers are due when the files are read.
    fn long_ago() -> SystemTime {
        UNIX_EPOCH + Duration::from_secs(1_500_000_000)
    }
    let store = open(directory).await;
    Outbox::<Number>::new(&store, "payments")
        .send(Number(2))
        .await
        .expect("it is queued");
    let refuse = |_| Err(NotDelivered::permanent("no such account"));
    deliver(&store, refuse, async |outbox| {
        !outbox.dead_letters(1).await.expect("it reads").is_empty()
    })
    .await;
    let (tree, clerk) = start(&store, long_ago, &Heard::default()).await;
    let adding = clerk.ask(|reply| Msg::Add(40, reply));
    adding.await.expect("an answer");
    tree.shutdown().await;
    let mut follower = Follow::all()
        .named("search")
        .open(&store, Cursor::start())
        .expect("a start");
    while !follower.page().await.expect("it reads").is_last() {}
    store.close().await.expect("it closes");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pending_work_in_a_store_of_version_1_is_resumed() {
    if let Some(directory) = std::env::var_os("TREEWARDEN_GOLDEN") {
        return write(Path::new(&directory)).await;
    }
    let directory = temp_dir();
    std::fs::create_dir_all(directory.path()).expect("a directory");
    for entry in std::fs::read_dir(GOLDEN).expect("golden files").flatten() {
        let copy = directory.path().join(entry.file_name());
        std::fs::copy(entry.path(), copy).expect("a copy");
    }
    let store = open(directory.path()).await;

    let outbox = Outbox::<Number>::new(&store, "payments");
    let dead = outbox.dead_letters(10).await.expect("it reads");
    assert_eq!(dead.len(), 1);
    assert_eq!(dead[0].message::<Number>().expect("it reads"), Number(2));
    assert_eq!(dead[0].reason, "no such account");

    let heard = Heard::default();
    let delivered = heard.delivered.clone();
    let take = move |delivery| {
        delivered.lock().expect("no panic").push(delivery);
        Ok(())
    };
    let delivered = heard.delivered.clone();
    let is_over = async |_: &_| !delivered.lock().expect("no panic").is_empty();
    deliver(&store, take, is_over).await;
    let delivery = heard.delivered.lock().expect("no panic").remove(0);
    assert_eq!((delivery.message, delivery.key), (Number(40), KEY));
    assert_eq!(delivery.order.as_deref(), Some("anna"));

    let (tree, clerk) = start(&store, SystemTime::now, &heard).await;
    assert_eq!(clerk.ask(Msg::Sum).await, Ok(40));
    while heard.fired.lock().expect("no panic").is_empty() {
        sleep(Duration::from_millis(5)).await;
    }
    assert_eq!(&*heard.fired.lock().expect("no panic")[0].name, "unpaid");
    tree.shutdown().await;

    let followers = store.followers();
    assert_eq!(followers.len(), 1);
    assert_eq!(&*followers[0].follower, "search");
    store.close().await.expect("it closes");
}
