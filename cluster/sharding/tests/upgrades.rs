//! Rolling updates that change message versions, event versions and the set of entity types.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};
use serde::{Deserialize, Serialize};
use tokio::sync::RwLock;
use treewarden_cluster::Node;
use treewarden_cluster::remote::{LinkCount, RemoteMessage};
use treewarden_entities::{Entities, Entity, EntityContext, Kind};
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentOptions, Stored};
use treewarden_runtime::{AskError, Failure, Reply, TellError};
use treewarden_sharding::{RANGES, Sharding, ShardingConfig, Stores};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_testkit::LogCapture;

use crate::lab::{Lab, SAFETY_NET, problem, soon, start_node, until};
use crate::missing_stores::Disks;

const KEYS: u64 = 12;

#[derive(Serialize, Deserialize)]
enum V1 {
    Add(u64, Reply<u64>),
    Note(u64),
}

#[derive(Serialize, Deserialize)]
enum V2 {
    Add(u64, Reply<u64>),
    Note(u64),
    Total(Reply<u64>),
    Declared(Option<Reply<u64>>),
}

/// The bytes of its variants are valid for [`V1`], where they mean something else.
#[derive(Serialize, Deserialize)]
enum Changed {
    Add(i64, Reply<u64>),
    Note(u64),
}

impl RemoteMessage for V1 {
    const NAME: &'static str = "test/account";
    const VERSION: u32 = 1;
}

impl RemoteMessage for V2 {
    const NAME: &'static str = "test/account";
    const VERSION: u32 = 2;

    fn introduced_in(&self) -> u32 {
        match self {
            Self::Declared(_) => 2,
            _ => 1,
        }
    }
}

impl RemoteMessage for Changed {
    const NAME: &'static str = "test/account";
    const VERSION: u32 = 2;
}

#[derive(Serialize, Deserialize)]
struct Excluding(Reply<u64>);

impl RemoteMessage for Excluding {
    const NAME: &'static str = "test/account";
    const VERSION: u32 = 3;
    const COMPATIBLE_SINCE: u32 = 3;
}

/// A message that adds an amount, and may ask for the total.
trait Operation: RemoteMessage {
    fn into_parts(self) -> (u64, Option<Reply<u64>>);
}

impl Operation for V1 {
    fn into_parts(self) -> (u64, Option<Reply<u64>>) {
        match self {
            Self::Add(amount, reply) => (amount, Some(reply)),
            Self::Note(amount) => (amount, None),
        }
    }
}

impl Operation for V2 {
    fn into_parts(self) -> (u64, Option<Reply<u64>>) {
        match self {
            Self::Add(amount, reply) => (amount, Some(reply)),
            Self::Note(amount) => (amount, None),
            Self::Total(reply) => (0, Some(reply)),
            Self::Declared(reply) => (0, reply),
        }
    }
}

impl Operation for Changed {
    fn into_parts(self) -> (u64, Option<Reply<u64>>) {
        (0, None)
    }
}

impl Operation for Excluding {
    fn into_parts(self) -> (u64, Option<Reply<u64>>) {
        (0, Some(self.0))
    }
}

/// An event of a program that reads the versions up to `READS`.
struct Added<const READS: u32> {
    version: u32,
    amount: u64,
}

impl<const READS: u32> Stored for Added<READS> {
    fn format(&self) -> (&'static str, u32) {
        ("added", self.version)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        match self.version {
            1 => into.extend(self.amount.to_le_bytes()),
            _ => into.extend(self.amount.to_string().bytes()),
        }
        Ok(())
    }

    fn decode(_: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        let amount = match version {
            1 => u64::from_le_bytes(bytes.try_into()?),
            2 if READS >= 2 => std::str::from_utf8(bytes)?.parse()?,
            _ => return Err("unknown version".into()),
        };
        Ok(Self { version, amount })
    }
}

struct Account<M, const READS: u32> {
    writes: u32,
    message: std::marker::PhantomData<fn(M)>,
}

impl<M: Operation, const READS: u32> EventSourced for Account<M, READS> {
    type Msg = M;
    type Event = Added<READS>;
    type State = u64;
    type Error = Failure;

    fn apply(total: &mut u64, event: &Added<READS>) {
        *total += event.amount;
    }

    async fn handle(&mut self, msg: M, _: &u64, cx: &mut Effects<'_, Self>) -> Result<(), Failure> {
        let (amount, reply) = msg.into_parts();
        let version = self.writes;
        cx.persist(Added { version, amount });
        if let Some(reply) = reply {
            cx.reply_with(reply, |total| *total);
        }
        Ok(())
    }
}

fn accounts<M: Operation, const READS: u32>(
    (sharding, stores): (&Sharding, &Stores),
    kind: &str,
    writes: u32,
) -> Entities<u64, M> {
    let message = std::marker::PhantomData;
    let make = move |_, _| async move { Ok(Account::<M, READS> { writes, message }) };
    let kind = Kind::persistent_in(kind, stores.by_shard(), PersistentOptions::new(), make);
    sharding.kind_with_stores(kind, stores).unwrap()
}

struct Part {
    node: Arc<Node>,
    sharding: Sharding,
    tree: Tree,
}

struct Cluster {
    config: ShardingConfig,
    disks: Disks,
}

impl Cluster {
    fn new(balance_after: Duration) -> Self {
        let config = Lab::calm().config(&Arc::default()).moves_max(RANGES);
        // The next coordinator tries to get its lease several times per session.
        let config = config.session(Duration::from_secs(10));
        Self {
            config: config
                .hand_over_within(SAFETY_NET)
                .balance_after(balance_after),
            disks: Disks::new(),
        }
    }

    async fn start<T>(
        &self,
        (name, version): (&str, &str),
        seed: Option<&Part>,
        add: impl FnOnce((&Sharding, &Stores)) -> T,
    ) -> (Part, T) {
        let node = start_node(name, seed.map(|seed| &*seed.node)).await;
        let sharding = Sharding::new(node.clone(), self.config.clone().version(version)).unwrap();
        let disks = self.disks.clone();
        let kinds = add((
            &sharding,
            &Stores::new(move |range| disks.get(range).storage()),
        ));
        let tree = Supervisor::one_for_one("app").child(sharding.child());
        let tree = tree.start(node.system()).await.unwrap();
        until(async || {
            let report = sharding.report();
            (report.has_session && report.unowned == 0).then_some(())
        })
        .await;
        let part = Part {
            node,
            sharding,
            tree,
        };
        (part, kinds)
    }
}

impl Part {
    async fn drain(&self) {
        crate::lab::drain(&self.sharding).await;
    }

    async fn stop(self) {
        soon(self.tree.shutdown()).await;
        soon(self.node.retire(SAFETY_NET)).await;
    }

    fn count(&self, what: &str) -> u64 {
        let name = format!("sharding_messages_{what}_total");
        let families = self.node.system().metrics().read();
        let family = families.iter().find(|family| family.name == name).unwrap();
        family
            .samples
            .iter()
            .map(|sample| sample.value as u64)
            .sum()
    }
}

fn has_logged(log: &LogCapture, text: &str) -> bool {
    log.lines().iter().any(|line| line.message.contains(text))
}

/// Tells an entity to add 1, and then asks it to add 1 and to return its total.
type Client = Box<dyn Fn(u64) -> BoxFuture<'static, Result<u64, String>> + Send + Sync>;

/// Creates the tell and the ask that all versions know.
type Constructors<M> = (fn(u64) -> M, fn(u64, Reply<u64>) -> M);

fn client<M: Operation>(accounts: Entities<u64, M>, (note, add): Constructors<M>) -> Client {
    Box::new(move |key| {
        let accounts = accounts.clone();
        async move {
            let told = accounts.tell(&key, note(1)).await;
            told.map_err(|error| error.to_string())?;
            let total = accounts.ask(&key, |reply| add(1, reply)).await;
            total.map_err(|error| error.to_string())
        }
        .boxed()
    })
}

/// The releases of a service, in the order of the documented procedure.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Release {
    Old,
    /// Has a new message variant and a new entity type, and reads the new event version.
    Reading,
    /// Also writes the new event version.
    Writing,
}

impl Release {
    /// `writes` is the event version.
    fn add(self, to: (&Sharding, &Stores), writes: u32) -> Client {
        if self == Self::Old {
            return client(accounts::<V1, 1>(to, "accounts", 1), (V1::Note, V1::Add));
        }
        accounts::<V2, 2>(to, "added", 2);
        client(
            accounts::<V2, 2>(to, "accounts", writes),
            (V2::Note, V2::Add),
        )
    }
}

/// Replaces both nodes with each release in turn, while each key gets requests through both.
async fn roll(releases: &[Release]) {
    let cluster = Cluster::new(100 * SAFETY_NET);
    let start = async |name, release: Release, seed: Option<&Part>| {
        let writes = if release == Release::Writing { 2 } else { 1 };
        let version = format!("{release:?}");
        cluster
            .start((name, &version), seed, |to| release.add(to, writes))
            .await
    };
    let (a, of_a) = start("a", releases[0], None).await;
    let (b, of_b) = start("b", releases[0], Some(&a)).await;
    // Like a load balancer, it waits for the requests of a node before it removes that node.
    let clients = [of_a, of_b].map(|client| RwLock::new(Some(client)));
    let is_done = AtomicBool::new(false);
    let rounds = [const { AtomicU64::new(0) }; KEYS as usize];
    let load = async |key: u64| {
        let mut expected = 0;
        for client in clients
            .iter()
            .cycle()
            .take_while(|_| !is_done.load(Relaxed))
        {
            if let Some(client) = &*client.read().await {
                expected += 2;
                assert_eq!(soon(client(key)).await, Ok(expected), "key {key}");
                rounds[key as usize].fetch_add(1, Relaxed);
            }
            tokio::time::sleep(Duration::from_millis(40)).await;
        }
    };
    let each_key_is_served = async || {
        let before = rounds.each_ref().map(|count| count.load(Relaxed));
        let has_run = |(count, before): (&AtomicU64, &u64)| count.load(Relaxed) >= before + 3;
        until(async || rounds.iter().zip(&before).all(has_run).then_some(())).await;
    };
    let update = async {
        let mut next = a;
        let mut other = b;
        for release in &releases[1..] {
            for (name, client) in ["a", "b"].into_iter().zip(&clients) {
                each_key_is_served().await;
                next.drain().await;
                client.write().await.take();
                assert_eq!(
                    ["lost", "refused", "incompatible"].map(|what| next.count(what)),
                    [0; 3]
                );
                next.stop().await;
                let (part, new) = start(name, *release, Some(&other)).await;
                *client.write().await = Some(new);
                next = other;
                other = part;
            }
        }
        each_key_is_served().await;
        is_done.store(true, Relaxed);
        [next, other]
    };
    let (parts, _) = tokio::join!(update, join_all((0..KEYS).map(load)));
    join_all(parts.map(Part::stop)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_request_fails_in_an_update_and_in_the_rollback_of_its_second_step() {
    roll(&[
        Release::Old,
        Release::Reading,
        Release::Writing,
        Release::Reading,
    ])
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_request_fails_in_the_rollback_of_a_variant_and_an_entity_type() {
    roll(&[Release::Reading, Release::Old]).await;
}

#[tokio::test]
async fn a_message_that_the_owner_lacks_is_an_error_that_says_so() {
    let log = LogCapture::start(tracing::Level::WARN);
    let cluster = Cluster::new(100 * SAFETY_NET);
    let kinds = ["accounts", "changed", "excluding"];
    let add = |to: (&Sharding, &Stores)| kinds.map(|kind| accounts::<V1, 1>(to, kind, 1));
    let (old, of_old) = cluster.start(("a", "1"), None, add).await;
    let add = |to: (&Sharding, &Stores)| {
        let both = ["accounts", "added"].map(|kind| accounts::<V2, 1>(to, kind, 1));
        let changed = accounts::<Changed, 1>(to, "changed", 1);
        (both, changed, accounts::<Excluding, 1>(to, "excluding", 1))
    };
    let (new, ([both, added], changed, excluding)) =
        cluster.start(("b", "2"), Some(&old), add).await;

    let errors = [
        soon(both.ask(&7, V2::Total)).await,
        soon(both.ask(&7, |reply| V2::Declared(Some(reply)))).await,
        soon(changed.ask(&7, |reply| Changed::Add(5, reply))).await,
        soon(excluding.ask(&7, Excluding)).await,
        soon(added.ask(&7, V2::Total)).await,
    ];
    assert_eq!(errors, [Err(AskError::Incompatible); 5]);
    for told in [
        both.tell(&7, V2::Declared(None)),
        added.tell(&7, V2::Note(1)),
    ] {
        assert!(matches!(soon(told).await, Err(TellError::Stopped(_))));
    }
    assert_eq!(
        [new.count("incompatible"), old.count("incompatible")],
        [5, 2]
    );
    assert_eq!(new.node.counters().count(LinkCount::MessagesNacked), 2);
    problem(&new.node, "node a does not run this entity type").await;
    for text in [
        "another node could not decode a message",
        "failed to decode a message for an entity",
        "the message is of a newer variant",
        "COMPATIBLE_SINCE separates them",
    ] {
        assert!(has_logged(&log, text), "{text}");
    }

    // The variants that both versions have still work, and ranges move between all versions.
    soon(changed.tell(&7, Changed::Note(3))).await.unwrap();
    let total = async || of_old[1].ask(&7, |reply| V1::Add(0, reply)).await.unwrap();
    until(async || (total().await == 3).then_some(())).await;
    old.drain().await;
    assert_eq!(soon(excluding.ask(&7, Excluding)).await, Ok(0));
    assert_eq!(soon(added.ask(&7, V2::Total)).await, Ok(0));
    assert_eq!(new.node.system().health().read(), []);
    tokio::join!(old.stop(), new.stop());
}

/// Records the amounts that it gets. Its first handler waits until the range moves.
struct Recorder<M>(Arc<Mutex<BTreeSet<u64>>>, std::marker::PhantomData<fn(M)>);

impl<M: Operation> Entity for Recorder<M> {
    type Key = u64;
    type Msg = M;
    type Error = Failure;

    async fn handle(&mut self, msg: M, _: &mut EntityContext<Self>) -> Result<(), Failure> {
        let (amount, _) = msg.into_parts();
        self.0.lock().unwrap().insert(amount);
        if amount == 1 {
            std::future::pending::<()>().await;
        }
        Ok(())
    }
}

#[tokio::test]
async fn queued_messages_move_to_an_older_version_that_has_their_variant() {
    fn recorder<M: Operation>(to: &Sharding, seen: &Arc<Mutex<BTreeSet<u64>>>) -> Entities<u64, M> {
        let seen = seen.clone();
        let make = move |_: &u64| Recorder::<M>(seen.clone(), std::marker::PhantomData);
        to.kind(Kind::new("recorders", make)).unwrap()
    }
    let log = LogCapture::start(tracing::Level::WARN);
    let mut cluster = Cluster::new(100 * SAFETY_NET);
    let seen = Arc::default();
    cluster.config = cluster.config.hand_over_within(Duration::from_millis(500));
    let (new, of_new) = cluster
        .start(("a", "2"), None, |to| recorder::<V2>(to.0, &seen))
        .await;
    let (old, _) = cluster
        .start(("b", "1"), Some(&new), |to| recorder::<V1>(to.0, &seen))
        .await;
    let (sender, answer) = tokio::sync::oneshot::channel();
    let unknown = V2::Total(Reply::from_fn(|answer| sender.send(answer).unwrap()));
    for message in [V2::Note(1), unknown, V2::Declared(None), V2::Note(2)] {
        soon(of_new.tell(&7, message)).await.unwrap();
    }
    until(async || seen.lock().unwrap().contains(&1).then_some(())).await;
    new.drain().await;
    assert_eq!(soon(answer).await.unwrap(), Err(AskError::Incompatible));
    until(async || seen.lock().unwrap().contains(&2).then_some(())).await;
    assert_eq!([new.count("lost"), old.count("incompatible")], [1, 1]);
    assert!(!has_logged(&log, "opening a range without some messages"));
    tokio::join!(old.stop(), new.stop());
}
