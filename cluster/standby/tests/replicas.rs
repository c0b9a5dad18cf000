//! A store that is replicated to several nodes, over real links on loopback.
#![allow(missing_docs)]

use std::io::{Seek, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_base::lease::Token;
use treewarden_cluster::Node;
use treewarden_cluster::singleton::SingletonConfig;
use treewarden_cluster::transport::Gate;
use treewarden_persistence::standby::{Source, StoreReplica};
use treewarden_persistence::storage::Files;
use treewarden_persistence::{AppendError, Expected, NewEvent, OpenError, Store, StoreOptions};
use treewarden_runtime::{Actor, Context, Failure, Reply, System};
use treewarden_standby::{Replica, Role, TakeOverError};
use treewarden_supervisor::{Child, Shutdown, Supervisor, Tree};
use treewarden_test_node as test_node;
use treewarden_test_support::lease_server::Server;
use treewarden_test_support::{DEADLINE, TempDir, soon, temp_dir, until_async, until_some};

async fn node(name: &str, seeds: &[&Arc<Node>]) -> Arc<Node> {
    node_behind(&Gate::new(), name, seeds).await
}

async fn node_behind(gate: &Gate, name: &str, seeds: &[&Arc<Node>]) -> Arc<Node> {
    let config = test_node::config(name)
        .gate(gate.clone())
        .seeds(seeds.iter().map(|seed| seed.local_addr()));
    Arc::new(test_node::start_with(name, config).await)
}

async fn append(store: &Store, number: u8) {
    let event = NewEvent::new("number", 1, std::slice::from_ref(&number));
    let appended = store.journal("numbers").append(Expected::Any, &[event]);
    soon(appended).await.unwrap();
}

async fn numbers(store: &Store) -> Vec<u8> {
    let mut replay = store.journal("numbers").replay(..);
    let mut numbers = Vec::new();
    while let Some(events) = replay.next().await.unwrap() {
        numbers.extend(events.iter().map(|event| event.payload[0]));
    }
    numbers
}

async fn follow(replica: &Replica) -> Tree {
    let supervisor = Supervisor::one_for_one("copies").child(replica.follower());
    let system = replica_system();
    supervisor.start(&system).await.unwrap()
}

/// Creates a replica that can write without a standby, so that a test can make the logs differ.
fn asynchronous(node: &Arc<Node>, directory: impl Into<PathBuf>) -> Replica {
    let options = StoreOptions::new().asynchronous_standby();
    Replica::with(node.clone(), "orders", directory, options)
}

fn replica_system() -> System {
    System::new("copies")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn manual_failover_keeps_acknowledged_writes_and_fences_the_primary() {
    let directory = temp_dir();
    let [one, two] = ["a", "b"].map(|name| directory.path().join(name));
    let a = node("a", &[]).await;
    let b = node("b", &[&a]).await;
    let options = || StoreOptions::new().standby(None);
    let first = Replica::with(a.clone(), "orders", &one, options());
    let second = Replica::with(b.clone(), "orders", &two, options());
    let _following = (follow(&first).await, follow(&second).await);

    let store = first.open(1).await.unwrap();
    for number in 0..20 {
        append(&store, number).await;
    }
    assert_eq!(first.status().await.role, Role::Writer);
    let late = second.open(1).await;
    assert!(
        matches!(late, Err(TakeOverError::Late { epoch: 1 })),
        "{late:?}"
    );

    let taken_over = second.open(2).await.unwrap();
    assert_eq!(numbers(&taken_over).await, (0..20).collect::<Vec<_>>());
    let event = NewEvent::new("number", 1, b"!");
    let refused = store.journal("numbers").append(Expected::Any, &[event]);
    let refused = soon(refused).await;
    assert!(refused.is_err(), "two write: {refused:?}");

    // The previous primary becomes a standby, and the new primary's acknowledgements wait for it.
    drop(store);
    append(&taken_over, 20).await;
    until_async("the first follows", async || {
        let status = first.status().await;
        status.role == Role::Copy && status.lag.is_some_and(|lag| lag.entries == 0)
    })
    .await;
    taken_over.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn append_waits_for_a_standby_by_default() {
    let directory = temp_dir();
    let a = node("a", &[]).await;
    let b = node("b", &[&a]).await;
    // Options that do not mention replication keep the default.
    let options = StoreOptions::new().recoveries(1);
    let first = Replica::with(a, "orders", directory.path().join("a"), options);
    let second = Replica::new(b, "orders", directory.path().join("b"));
    let _first = follow(&first).await;

    let store = first.open(1).await.unwrap();
    let event = NewEvent::new("number", 1, &[7]);
    let mut appending = Box::pin(store.journal("numbers").append(Expected::Any, &[event]));
    let early = tokio::time::timeout(Duration::from_millis(500), &mut appending).await;
    assert!(early.is_err(), "no standby has the append: {early:?}");

    let _second = follow(&second).await;
    soon(appending).await.unwrap();
    assert_eq!(numbers(&second.open(2).await.unwrap()).await, [7]);
}

/// An actor that appends numbers to a store, and returns all of them on request.
struct Ledger(Store);

enum Msg {
    Add(u8, Reply<()>),
    All(Reply<Vec<u8>>),
}

impl Actor for Ledger {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::Add(number, reply) => {
                append(&self.0, number).await;
                reply.send(());
            }
            Msg::All(reply) => reply.send(numbers(&self.0).await),
        }
        Ok(())
    }
}

fn ledger_service(store: &Store) -> Supervisor {
    let store = store.clone();
    let ledger = Child::actor("actor", move |_| {
        let store = store.clone();
        async move { Ok(Ledger(store)) }
    });
    Supervisor::one_for_one("ledger-service").child(ledger)
}

async fn service(node: &Arc<Node>, directory: &Path, config: SingletonConfig) -> Tree {
    let options = StoreOptions::new().standby(Duration::from_millis(500));
    let replica = Replica::with(node.clone(), "ledger", directory, options);
    let child = replica.child(config, |store, _| ledger_service(store));
    let app = Supervisor::one_for_one("app").child(child);
    app.start(node.system()).await.unwrap()
}

async fn ask<T: Send + 'static>(
    node: &Node,
    question: impl Fn(Reply<T>) -> Msg + Send + Unpin,
) -> T {
    until_some("the ledger replies", async || {
        let ledger = node.system().actor::<Msg>("/ledger-service/actor").ok()?;
        ledger.ask(&question).timeout(DEADLINE).await.ok()
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn service_fails_over_with_its_state_when_its_node_leaves() {
    let directory = temp_dir();
    let [one, two] = ["a", "b"].map(|name| directory.path().join(name));
    let a = node("a", &[]).await;
    let config = || SingletonConfig::new(Duration::from_secs(1));
    let first = service(&a, &one, config()).await;
    let b = node("b", &[&a]).await;
    let _second = service(&b, &two, config()).await;
    for number in 0..5 {
        ask(&a, |reply| Msg::Add(number, reply)).await;
    }
    first.shutdown().await;
    a.shutdown().await;
    ask(&b, |reply| Msg::Add(5, reply)).await;
    assert_eq!(ask(&b, Msg::All).await, [0, 1, 2, 3, 4, 5]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exclusive_service_uses_its_lease_token_and_fences_lower_ones() {
    let directory = temp_dir();
    let [one, two] = ["a", "b"].map(|name| directory.path().join(name));
    let leases = Server::new();
    let config = || SingletonConfig::new(Duration::from_secs(1)).exclusive(leases.clone());
    let a = node("a", &[]).await;
    let first = service(&a, &one, config()).await;
    let b = node("b", &[&a]).await;
    let second = service(&b, &two, config()).await;
    ask(&a, |reply| Msg::Add(0, reply)).await;
    first.shutdown().await;
    a.shutdown().await;
    ask(&b, |reply| Msg::Add(1, reply)).await;
    assert_eq!(ask(&b, Msg::All).await, [0, 1]);
    second.shutdown().await;

    let late = StoreOptions::new().token(Token(1));
    let late = late.open(Files::at(&two)).await.map(drop);
    assert!(
        matches!(late, Err(OpenError::Fenced { seen: Token(2), .. })),
        "{late:?}"
    );
}

/// Waits until a node can reach this many replicas.
async fn knows(node: &Node, replicas: usize) {
    until_async("the replicas are known", async || {
        let found = node.groups().addresses("treewarden/standby/orders");
        found.iter().filter(|found| found.is_reachable).count() == replicas
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_that_knows_a_later_primary_confirms_no_older_writes() {
    let directory = temp_dir();
    let directories = ["a", "b", "c"].map(|name| directory.path().join(name));
    let gate_a = Gate::new();
    let gate_b = Gate::new();
    let a = node_behind(&gate_a, "a", &[]).await;
    let b = node_behind(&gate_b, "b", &[&a]).await;
    let c = node("c", &[&a]).await;
    let [first, second, third] = [(&a, 0), (&b, 1), (&c, 2)].map(|(node, at)| {
        let options = StoreOptions::new().standby(None);
        Replica::with(node.clone(), "orders", &directories[at], options)
    });
    // The second replica has no files, so all its data must come from the third.
    let _following = (follow(&first).await, follow(&third).await);
    let store = first.open(1).await.unwrap();
    append(&store, 0).await;
    knows(&b, 2).await;

    gate_a.cut(b.local_addr());
    gate_b.cut(a.local_addr());
    let taken_over = second.open(2).await.unwrap();
    assert_eq!(numbers(&taken_over).await, [0]);
    let event = NewEvent::new("number", 1, b"!");
    let refused = store.journal("numbers").append(Expected::Any, &[event]);
    let refused = soon(refused).await;
    assert!(
        matches!(refused, Err(AppendError::Fenced(_))),
        "two write: {refused:?}"
    );
    let late = third.open(1).await;
    assert!(
        matches!(late, Err(TakeOverError::Late { epoch: 2 })),
        "{late:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn failover_is_refused_without_data_that_another_replica_has() {
    let directory = temp_dir();
    let [one, two] = ["a", "b"].map(|name| directory.path().join(name));
    let a = node("a", &[]).await;
    let b = node("b", &[&a]).await;
    let first = asynchronous(&a, &one);
    let second = asynchronous(&b, &two);
    let _following = follow(&first).await;
    let store = first.open(1).await.unwrap();
    append(&store, 0).await;
    knows(&b, 1).await;

    let file = one.join("log-0000000001");
    let mut file = std::fs::File::options().write(true).open(file).unwrap();
    let header = std::fs::read(one.join("log-0000000001")).unwrap();
    file.write_all(&[0; 4096]).unwrap();
    let refused = second.open(2).await.map(drop).unwrap_err();
    assert!(refused.to_string().contains("not be fetched"), "{refused}");

    file.rewind().unwrap();
    file.write_all(&header[..4096]).unwrap();
    assert_eq!(numbers(&second.open(2).await.unwrap()).await, [0]);
}

/// Starts three nodes with one replica each, none of which follows yet. `directory` also receives
/// any files that are set aside.
async fn three(directory: &TempDir) -> ([Arc<Node>; 3], [Replica; 3]) {
    let a = node("a", &[]).await;
    let b = node("b", &[&a]).await;
    let c = node("c", &[&a]).await;
    let replicas = [(&a, "a"), (&b, "b"), (&c, "c")]
        .map(|(node, name)| asynchronous(node, directory.path().join(name)));
    ([a, b, c], replicas)
}

/// Copies the whole store into a directory.
async fn copy_to(store: &Store, directory: &Path) {
    let mut copy = StoreReplica::open(Files::at(directory)).unwrap();
    while copy.position() < store.position() {
        let answer = Source::new(store).answer(&copy.ask(), Duration::ZERO).await;
        copy.take(&answer.unwrap()).unwrap();
    }
}

/// Creates diverged logs. The first replica has continued alone and has the longer log. The second
/// has taken over without knowing of that.
async fn two_writers(directory: &TempDir) -> ([Arc<Node>; 3], [Replica; 3], Store) {
    let (nodes, replicas) = three(directory).await;
    let store = replicas[0].open(1).await.unwrap();
    append(&store, 0).await;
    copy_to(&store, &directory.path().join("b")).await;
    store.close().await.unwrap();
    drop(store);
    // The number of times that the files were opened must not decide which writer was the latest.
    for _ in 0..10 {
        drop(StoreReplica::open(Files::at(directory.path().join("a"))).unwrap());
    }
    let store = replicas[0].open(2).await.unwrap();
    for number in 10..20 {
        append(&store, number).await;
    }
    store.close().await.unwrap();
    drop(store);
    let store = replicas[1].open(3).await.unwrap();
    append(&store, 1).await;
    (nodes, replicas, store)
}

/// Starts a follower, and waits until its files are open, so that it responds to greetings at once.
async fn follow_as_copy(replica: &Replica) -> Tree {
    let tree = follow(replica).await;
    until_async("it is a copy", async || {
        replica.status().await.role == Role::Copy
    })
    .await;
    tree
}

async fn take_over_after_two_writers(by: usize) -> Vec<u8> {
    let directory = temp_dir();
    let (nodes, replicas, store) = two_writers(&directory).await;
    store.close().await.unwrap();
    drop(store);
    let _following = (
        follow_as_copy(&replicas[0]).await,
        follow_as_copy(&replicas[1]).await,
    );
    knows(&nodes[by], 2).await;
    numbers(&replicas[by].open(4).await.unwrap()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_take_over_prefers_the_log_of_the_later_writer_to_a_longer_one() {
    assert_eq!(take_over_after_two_writers(1).await, [0, 1]);
    assert_eq!(take_over_after_two_writers(2).await, [0, 1]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn diverged_primary_takes_over_with_the_later_primarys_log() {
    assert_eq!(take_over_after_two_writers(0).await, [0, 1]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_starts_learns_of_the_latest_writer_from_the_others() {
    let directory = temp_dir();
    let (nodes, [first, second, _]) = three(&directory).await;
    // No other replica learns of this epoch, and its primary has closed the store.
    second.open(5).await.unwrap().close().await.unwrap();
    let _second = follow_as_copy(&second).await;
    knows(&nodes[0], 1).await;
    let late = first.open(4).await.map(drop);
    assert!(
        matches!(late, Err(TakeOverError::Late { epoch: 5 })),
        "{late:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_keeps_its_files_until_it_has_all_of_the_later_log() {
    let directory = temp_dir();
    let (nodes, replicas, _store) = two_writers(&directory).await;
    let later = follow(&replicas[1]).await;
    knows(&nodes[0], 1).await;
    let file = directory.path().join("b/log-0000000002");
    let mut file = std::fs::File::options().write(true).open(file).unwrap();
    file.seek(std::io::SeekFrom::Start(4096)).unwrap();
    file.write_all(&[0; 64]).unwrap();
    let refused = replicas[0].open(4).await.map(drop);
    assert!(
        matches!(refused, Err(TakeOverError::Behind { .. })),
        "{refused:?}"
    );

    later.shutdown().await;
    knows(&nodes[0], 0).await;
    assert_eq!(numbers(&replicas[0].open(5).await.unwrap()).await.len(), 11);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_cannot_open_its_files_is_not_taken_for_empty() {
    let directory = temp_dir();
    let (nodes, [first, second, _]) = three(&directory).await;
    let store = first.open(1).await.unwrap();
    append(&store, 0).await;
    store.close().await.unwrap();
    drop(store);
    let lock = StoreReplica::open(Files::at(directory.path().join("a"))).unwrap();
    let _following = follow(&first).await;
    knows(&nodes[1], 1).await;
    let refused = second.open(2).await.map(drop);
    assert!(
        matches!(refused, Err(TakeOverError::Unopened)),
        "{refused:?}"
    );

    drop(lock);
    until_async("it is a copy", async || {
        first.status().await.role == Role::Copy
    })
    .await;
    assert_eq!(numbers(&second.open(2).await.unwrap()).await, [0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn directory_with_a_trailing_slash_is_set_aside_too() {
    let directory = temp_dir();
    let (nodes, replicas, _store) = two_writers(&directory).await;
    let _following = follow(&replicas[1]).await;
    knows(&nodes[0], 1).await;
    let first = Replica::new(nodes[0].clone(), "orders", directory.path().join("a/"));
    assert_eq!(numbers(&first.open(4).await.unwrap()).await, [0, 1]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_follower_unlocks_its_directory() {
    let directory = temp_dir();
    let replica = Replica::new(node("a", &[]).await, "orders", directory.path());
    let tree = follow_as_copy(&replica).await;
    let can_open = || StoreReplica::open(Files::at(directory.path())).is_ok();
    assert!(!can_open());
    tree.kill();
    until_async("the directory is unlocked", async || can_open()).await;
    assert_eq!(replica.status().await.role, Role::Idle);
}

/// Returns a child that runs `work` when it is asked to stop.
fn at_stop<F>(work: impl Fn() -> F + Clone + Send + Sync + 'static) -> Child
where
    F: Future<Output = ()> + Send + 'static,
{
    let child = Child::task("at-stop", move |cx| {
        let work = work.clone();
        async move {
            cx.ready();
            cx.cancelled().await;
            work().await;
            Ok::<_, Failure>(())
        }
    });
    child.shutdown(Shutdown::Infinity)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replica_serves_others_until_a_system_shutdown_reaches_it() {
    let directory = temp_dir();
    let ([a, b, _c], [first, second, _]) = three(&directory).await;
    let store = first.open(1).await.unwrap();
    append(&store, 0).await;
    store.close().await.unwrap();
    drop(store);

    let (report, mut reports) = tokio::sync::mpsc::unbounded_channel();
    let take_over = at_stop(move || {
        let report = report.clone();
        let second = second.clone();
        async move {
            let store = second.open(2).await.unwrap();
            report.send(numbers(&store).await).unwrap();
        }
    });
    let tree = Supervisor::one_for_one("app")
        .child(first.follower())
        .child(take_over);
    let _tree = tree.start(a.system()).await.unwrap();
    knows(&b, 1).await;

    soon(a.system().shutdown()).await;
    assert_eq!(reports.try_recv().unwrap(), [0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn system_shutdown_stops_the_service_after_its_later_siblings() {
    let directory = temp_dir();
    let a = node("a", &[]).await;
    let system = a.system().clone();
    let (report, mut reports) = tokio::sync::mpsc::unbounded_channel();
    let user = at_stop(move || {
        let report = report.clone();
        let ledger = system.actor::<Msg>("/ledger-service/actor");
        async move {
            let numbers = ledger.unwrap().ask(Msg::All).await;
            report.send(numbers.is_ok()).unwrap();
        }
    });

    let replica = Replica::new(a.clone(), "orders", directory.path());
    let config = SingletonConfig::new(Duration::from_secs(1));
    let child = replica.child(config, |store, _| ledger_service(store));
    let app = Supervisor::one_for_one("app").child(child).child(user);
    let _tree = app.start(a.system()).await.unwrap();
    ask(&a, Msg::All).await;

    soon(a.system().shutdown()).await;
    assert_eq!(reports.try_recv(), Ok(true));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn system_shutdown_does_not_restart_the_primary() {
    let directory = temp_dir();
    let a = node("a", &[]).await;
    let system = a.system().clone();

    // The shutdown waits for such a helper before it reaches the replica.
    let helpers = Arc::new(Mutex::new(Vec::new()));
    let launched = helpers.clone();
    let make = move |store: &Store, _| {
        let slow = at_stop(|| tokio::time::sleep(Duration::from_secs(2)));
        let helper = Supervisor::one_for_one("helper").child(slow);
        launched.lock().unwrap().push(helper.launch(&system));
        ledger_service(store)
    };
    let replica = Replica::new(a.clone(), "orders", directory.path());
    let child = replica.child(SingletonConfig::new(Duration::from_secs(1)), make);
    let app = Supervisor::one_for_one("app").child(child);
    let _tree = app.start(a.system()).await.unwrap();
    ask(&a, Msg::All).await;

    soon(a.system().shutdown()).await;
    assert_eq!(helpers.lock().unwrap().len(), 1);
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn standby_does_not_read_its_log_on_the_async_thread() {
    const BYTES: usize = 1 << 20;
    // The count does not include sockets. A kernel without I/O accounting lacks the file.
    let read_by_this_thread = || {
        let counts = std::fs::read_to_string("/proc/thread-self/io").ok()?;
        counts.split_whitespace().nth(1)?.parse::<usize>().ok()
    };
    let directory = temp_dir();
    let (nodes, [first, second, _]) = three(&directory).await;
    let store = first.open(1).await.unwrap();
    let payload = vec![7; BYTES];
    let events = [NewEvent::new("number", 1, &payload)];
    let journal = store.journal("numbers");
    journal.append(Expected::Any, &events).await.unwrap();
    store.close().await.unwrap();
    drop((journal, store));
    let _following = follow_as_copy(&first).await;
    knows(&nodes[1], 1).await;

    let before = read_by_this_thread().unwrap_or(0);
    let taken_over = second.open(2).await.unwrap();
    let read = read_by_this_thread().unwrap_or(0) - before;
    assert!(read < BYTES / 2, "{read} bytes");
    assert_eq!(numbers(&taken_over).await, [7]);
}
