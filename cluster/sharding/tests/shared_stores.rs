//! Several entity types share the store of each range.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use treewarden_base::lease::Token;
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entities, Entity, EntityContext, Kind};
use treewarden_persistence::actor::PersistentOptions;
use treewarden_persistence::{Expected, NewEvent};
use treewarden_runtime::{Failure, Reply};
use treewarden_sharding::{RANGES, Sharding, ShardingConfig, Stores, range_of};
use treewarden_supervisor::{Supervisor, Tree};

use crate::lab::{Lab, SAFETY_NET, healthy, problem, soon, start_node, until};
use crate::ledger::{Ledger, LedgerMsg, Written};
use crate::missing_stores::{Disks, Raft};

const KEY: u64 = 7;

struct Part<T> {
    node: Arc<Node>,
    sharding: Sharding,
    kinds: T,
    tree: Tree,
}

impl<T> Part<T> {
    async fn start(
        config: &ShardingConfig,
        name: &'static str,
        seed: Option<&Node>,
        add: impl FnOnce(&Sharding) -> T,
    ) -> Self {
        let node = start_node(name, seed).await;
        let config = config.clone().hand_over_within(SAFETY_NET);
        let sharding = Sharding::new(node.clone(), config).unwrap();
        let kinds = add(&sharding);
        let tree = Supervisor::one_for_one("app").child(sharding.child());
        let tree = tree.start(node.system()).await.unwrap();
        until(async || sharding.report().has_session.then_some(())).await;
        Self {
            node,
            sharding,
            kinds,
            tree,
        }
    }

    async fn stop(self) {
        soon(self.tree.shutdown()).await;
    }
}

type Ledgers = Entities<u64, LedgerMsg>;

fn stores_on(disks: &Disks) -> Stores {
    let disks = disks.clone();
    Stores::new(move |range| disks.get(range).storage())
}

fn ledgers(sharding: &Sharding, kind: &str, stores: &Stores) -> Ledgers {
    let make = |_: u64, _| async { Ok(Ledger("")) };
    let kind = Kind::persistent_in(kind, stores.by_shard(), PersistentOptions::new(), make);
    sharding.kind_with_stores(kind, stores).unwrap()
}

/// Starts a node with one `Stores` for each group of entity types.
async fn start(
    config: &ShardingConfig,
    groups: &[(&[&'static str], &Disks)],
) -> Part<BTreeMap<&'static str, Ledgers>> {
    let add = |sharding: &Sharding| {
        let mut all = BTreeMap::new();
        for (kinds, disks) in groups {
            let stores = stores_on(disks);
            all.extend(
                kinds
                    .iter()
                    .map(|kind| (*kind, ledgers(sharding, kind, &stores))),
            );
        }
        all
    };
    Part::start(config, "a", None, add).await
}

async fn write(ledgers: &Ledgers, number: u64) -> Vec<u64> {
    let told = ledgers.tell(&KEY, LedgerMsg::Write(number));
    soon(told).await.unwrap();
    soon(ledgers.ask(&KEY, LedgerMsg::Read)).await.unwrap().1
}

/// Checks that the node is not ready because of `cause`, and that it serves no entity of `kind`.
async fn refuses(part: &Part<BTreeMap<&str, Ledgers>>, kind: &str, cause: &str) {
    tokio::select! {
        problem = problem(&part.node, cause) => assert!(problem.blocks_readiness),
        Ok(read) = part.kinds[kind].ask(&KEY, LedgerMsg::Read) => panic!("it has read {read:?}"),
    }
}

fn by_leases() -> ShardingConfig {
    let config = Lab::calm().config(&Arc::default());
    config.balance_after(100 * SAFETY_NET).moves_max(RANGES)
}

/// Appends an event to its own journal, after the test has released it.
struct Writer(Stores, Arc<[Notify; 2]>);

#[derive(Serialize, Deserialize)]
struct Append(Reply<Result<u64, String>>);

impl RemoteMessage for Append {
    const NAME: &'static str = "test/append";
    const VERSION: u32 = 1;
}

impl Entity for Writer {
    type Key = u64;
    type Msg = Append;
    type Error = Failure;

    async fn handle(&mut self, msg: Append, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        let kind = cx.entities().kind().clone();
        let journal = self.0.journal_of(&kind, cx.key(), cx.token()).await?;
        self.1[0].notify_one();
        self.1[1].notified().await;
        let events = [NewEvent::new("appended", 1, b"")];
        let appended = journal.append(Expected::Any, &events).await;
        let appended = appended.map_err(|error| error.to_string());
        msg.0.send(appended.map(|_| journal.last_sequence()));
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_moves_only_after_all_its_types_and_work_have_stopped() {
    let config = by_leases();
    let disks = Disks::new();
    let range = range_of(&KEY);
    let gate: Arc<[Notify; 2]> = Arc::default();
    let log: Arc<Mutex<Vec<String>>> = Arc::default();
    let add = |node: &'static str| {
        let stores = stores_on(&disks);
        let gate = gate.clone();
        let log = log.clone();
        move |sharding: &Sharding| {
            stores.for_each_range_gracefully("noting", move |own, store, leaving| {
                let log = log.clone();
                async move {
                    if own == range {
                        log.lock().unwrap().push(format!("{node} starts"));
                        leaving.started().await;
                        let events = [NewEvent::new("left", 1, b"")];
                        store
                            .journal("$notes")
                            .append(Expected::Any, &events)
                            .await?;
                        log.lock().unwrap().push(format!("{node} ends"));
                    }
                    Ok(())
                }
            });
            let quick = ledgers(sharding, "ledgers", &stores);
            let own = stores.clone();
            let slow = Kind::new("writers", move |_| Writer(own.clone(), gate.clone()));
            (quick, sharding.kind_with_stores(slow, &stores).unwrap())
        }
    };
    let a = Part::start(&config, "a", None, add("a")).await;
    assert_eq!(write(&a.kinds.0, 0).await, [0]);
    let b = Part::start(&config, "b", Some(&a.node), add("b")).await;
    let writers = a.kinds.1.clone();
    let appending = tokio::spawn(async move { writers.ask(&KEY, Append).await });
    soon(gate[0].notified()).await;

    let sharding = a.sharding.clone();
    let draining = tokio::spawn(async move {
        // A drain returns at once while this node does not know its successor.
        while sharding.drain(SAFETY_NET).await > 0 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
    // Only the range with the running handler is left, and its other type has stopped.
    until(async || {
        let report = b.sharding.report();
        let opened = ["writers", "ledgers"].map(|name| report.kinds[name].ranges);
        (opened == [RANGES - 1; 2] && a.sharding.report().kinds["ledgers"].ranges == 0)
            .then_some(())
    })
    .await;
    gate[1].notify_one();
    assert_eq!(soon(appending).await.unwrap(), Ok(Ok(1)));
    soon(draining).await.unwrap();

    assert_eq!(write(&a.kinds.0, 1).await, [0, 1]);
    gate[1].notify_one();
    assert_eq!(soon(a.kinds.1.ask(&KEY, Append)).await, Ok(Ok(2)));
    until(async || (log.lock().unwrap().len() >= 3).then_some(())).await;
    assert_eq!(*log.lock().unwrap(), ["a starts", "a ends", "b starts"]);
    a.stop().await;
    b.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_store_is_refused_once_after_types_were_added_and_removed() {
    let raft = Raft::start().await;
    let disks = Disks::new();
    let a = start(&raft.config, &[(&["old"], &disks)]).await;
    assert_eq!(write(&a.kinds["old"], 0).await, [0]);
    a.stop().await;
    let a = start(&raft.config, &[(&["new", "old"], &disks)]).await;
    assert_eq!(write(&a.kinds["old"], 1).await, [0, 1]);
    assert_eq!(write(&a.kinds["new"], 5).await, [5]);
    a.stop().await;
    let keys = raft.consensus.list("sharding-stores/test/").await.unwrap();
    assert_eq!(keys.len(), 1, "one range has a store");

    let a = start(&raft.config, &[(&["newest", "new"], &Disks::new())]).await;
    refuses(&a, "new", "ranges that it owns").await;
    assert_eq!(a.node.system().health().read().len(), 1);
    let metrics = a.node.system().metrics().read();
    let samples = metrics.iter().flat_map(|family| &family.samples);
    let labels = samples.flat_map(|sample| &sample.labels);
    let mut stores = labels.filter(|label| label.0 == "store").peekable();
    assert!(stores.peek().is_some() && stores.all(|label| label.1 == "test/newest"));
    a.stop().await;
    raft.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn merging_or_splitting_stores_is_refused_until_the_loss_is_accepted() {
    let raft = Raft::start().await;
    for config in [raft.config.clone(), by_leases()] {
        let first = Disks::new();
        let second = Disks::new();
        let separate: [(&[_], _); 2] = [(&["ledgers"], &first), (&["carts"], &second)];
        let a = start(&config, &separate).await;
        assert_eq!(write(&a.kinds["ledgers"], 0).await, [0]);
        assert_eq!(write(&a.kinds["carts"], 5).await, [5]);
        a.stop().await;

        let a = start(&config, &[(&["carts", "ledgers"], &first)]).await;
        refuses(&a, "carts", "were stored separately").await;
        a.sharding.accept_store_loss("carts", 0).await.unwrap();
        healthy(&a.node).await;
        assert_eq!(write(&a.kinds["ledgers"], 1).await, [0, 1]);
        a.stop().await;

        let a = start(&config, &separate).await;
        refuses(&a, "carts", "were stored together").await;
        a.stop().await;
    }
    raft.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn per_type_data_of_an_earlier_release_opens_only_with_per_type_stores() {
    // That release leaves an assignment, and no layout.
    let raft = Raft::start().await;
    let a = start(&raft.config, &[(&["ledgers"], &Disks::new())]).await;
    until(async || (a.sharding.report().unowned == 0).then_some(())).await;
    a.stop().await;
    raft.consensus.delete("sharding-stores/test").await.unwrap();

    for (config, has_raft) in [(raft.config.clone(), true), (by_leases(), false)] {
        let first = Disks::new();
        let second = Disks::new();
        for (kind, disks) in [("ledgers", &first), ("carts", &second)] {
            let store = disks.write_unrecorded_as(kind, KEY, 5).await;
            store.close().await.unwrap();
        }
        let unused = Disks::new();
        for disks in [&first].into_iter().chain(has_raft.then_some(&unused)) {
            let a = start(&config, &[(&["ledgers", "carts"], disks)]).await;
            refuses(&a, "carts", "an earlier release has run").await;
            a.stop().await;
        }
        let a = start(&config, &[(&["ledgers"], &first), (&["carts"], &second)]).await;
        assert_eq!(write(&a.kinds["carts"], 1).await, [0, 1]);
        assert_eq!(write(&a.kinds["ledgers"], 2).await, [0, 2]);
        a.stop().await;

        let groups: [(&[_], _); 2] = [(&["new", "ledgers"], &first), (&["carts"], &second)];
        let a = start(&config, &groups).await;
        assert_eq!(write(&a.kinds["new"], 3).await, [3]);
        a.stop().await;
    }
    raft.stop().await;
}

#[tokio::test]
async fn journal_names_that_could_collide_are_refused() {
    let config = by_leases();
    let disks = Disks::new();
    let start = async |kinds: &[&str]| {
        let stores = stores_on(&disks);
        let add = |sharding: &Sharding| {
            for kind in kinds {
                let own = stores.clone();
                let kind = Kind::new(*kind, move |_| Writer(own.clone(), Arc::default()));
                sharding.kind_with_stores(kind, &stores).unwrap();
            }
            ledgers(sharding, "ledgers", &stores)
        };
        let part = Part::start(&config, "a", None, add).await;
        soon(part.kinds.ask(&KEY, LedgerMsg::Read)).await.unwrap();
        (Token(part.sharding.locate(&KEY).token), part, stores)
    };
    let (token, a, stores) = start(&["first"]).await;
    let journal = stores.journal(&KEY, token).await.unwrap();
    let events = [NewEvent::new("appended", 1, b"")];
    journal.append(Expected::Any, &events).await.unwrap();
    let error = stores.journal(&"ledgers/7".to_owned(), token).await;
    assert!(error.unwrap_err().to_string().contains("can collide"));
    a.stop().await;

    let (token, a, stores) = start(&["second", "first"]).await;
    let error = stores.journal(&KEY, token).await.unwrap_err();
    assert!(error.to_string().contains("can collide"), "{error}");
    let error = stores.journal_of("first", &KEY, token).await.unwrap_err();
    assert!(error.to_string().contains("keep that name"), "{error}");
    let journal = stores.journal_of("second", &KEY, token).await.unwrap();
    assert_eq!(&**journal.name(), "second/7");
    a.stop().await;
}

impl From<Written> for LedgerMsg {
    fn from(written: Written) -> Self {
        Self::Write(written.0)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn types_that_share_stores_have_separate_reminders() {
    let stores = stores_on(&Disks::new());
    let add = |sharding: &Sharding| {
        ["first", "second"].map(|kind| {
            let ledgers = ledgers(sharding, kind, &stores);
            let reminders = sharding.reminders::<_, _, Written>(&ledgers, &stores);
            (ledgers, reminders)
        })
    };
    let a = Part::start(&by_leases(), "a", None, add).await;
    for (number, (_, reminders)) in (0..).zip(&a.kinds) {
        let set = reminders.set(&KEY, "same", Duration::ZERO, Written(number));
        set.await.unwrap();
    }
    for (number, (ledgers, _)) in (0..).zip(&a.kinds) {
        let read = async || ledgers.ask(&KEY, LedgerMsg::Read).await.unwrap().1;
        let numbers = until(async || Some(read().await).filter(|all| !all.is_empty())).await;
        assert_eq!(numbers, [number]);
    }
    a.stop().await;
}
