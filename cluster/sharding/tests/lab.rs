//! Test nodes on loopback, whose entities record every message that they handle.

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::runtime::Runtime;
use tracing::{Dispatch, dispatcher};
use treewarden_base::lease::{Lease, LeaseError, LeaseFuture, Token};
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_cluster::transport::Gate;
use treewarden_entities::{Entities, Entity, EntityContext, Kind};
use treewarden_leases::memory::Memory;
use treewarden_runtime::{HealthProblem, Reply, System};
use treewarden_sharding::{Sharding, ShardingConfig};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_node as test_node;
pub(crate) use treewarden_test_support::soon;
use treewarden_test_support::until_some;

/// A timeout that only a hung test reaches.
pub(crate) const SAFETY_NET: Duration = treewarden_test_support::DEADLINE;

#[derive(Serialize, Deserialize)]
pub(crate) enum CounterMsg {
    /// The next number of a sender.
    Count {
        sender: u32,
        number: u64,
    },
    /// Replies with the name of the entity's node.
    Where(Reply<String>),
    /// Its handler never returns.
    Hang,
    /// Its handler takes a millisecond.
    Nap,
    /// Replies with the fencing token of the entity.
    Token(Reply<u64>),
    /// Leaves the reply in the [`Record`], for the test to send.
    Defer(Reply<()>),
    Unencodable(PanicsWhenEncoded),
    /// Its handler does nothing.
    Set(Priority),
    #[serde(skip_deserializing)]
    Undecodable,
}

/// In postcard, `Low` would arrive as `High`.
#[derive(Serialize, Deserialize)]
pub(crate) enum Priority {
    #[serde(skip)]
    #[expect(dead_code, reason = "it only shifts the other variants")]
    Unset,
    Low,
    High,
}

#[derive(Deserialize)]
pub(crate) struct PanicsWhenEncoded;

impl Serialize for PanicsWhenEncoded {
    fn serialize<S: serde::Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        std::panic::resume_unwind(Box::new("the test panics on purpose"))
    }
}

impl RemoteMessage for CounterMsg {
    const NAME: &'static str = "test/counter";
    const VERSION: u32 = 1;
}

/// The messages that all entities of a test have handled, in order.
#[derive(Clone, Default)]
pub(crate) struct Record(Arc<Mutex<Inner>>);

#[derive(Default)]
struct Inner {
    /// By key and sender.
    numbers: HashMap<(u64, u32), Vec<u64>>,
    /// The token of the last effect for each key.
    tokens: HashMap<u64, Token>,
    /// The node on which each key is currently active.
    awake: HashMap<u64, String>,
    twice: Vec<u64>,
    deferred: Vec<Reply<()>>,
}

impl Record {
    pub(crate) fn numbers(&self, key: u64, sender: u32) -> Vec<u64> {
        let inner = self.0.lock().unwrap();
        inner
            .numbers
            .get(&(key, sender))
            .cloned()
            .unwrap_or_default()
    }

    /// Takes the deferred replies as soon as there are `count` of them.
    pub(crate) fn take_deferred(&self, count: usize) -> Option<Vec<Reply<()>>> {
        let deferred = &mut self.0.lock().unwrap().deferred;
        (deferred.len() == count).then(|| std::mem::take(deferred))
    }

    /// Returns the keys that were active on two nodes at once, or had an effect under a lower token
    /// than the previous effect.
    pub(crate) fn awake_twice(&self) -> Vec<u64> {
        self.0.lock().unwrap().twice.clone()
    }
}

pub(crate) struct Counter {
    record: Record,
    node: String,
    key: u64,
}

impl Counter {
    pub(crate) fn new(record: Record, node: String, key: u64) -> Self {
        let mut inner = record.0.lock().unwrap();
        if let Some(other) = inner.awake.insert(key, node.clone())
            && other != node
        {
            inner.twice.push(key);
        }
        drop(inner);
        Self { record, node, key }
    }
}

impl Drop for Counter {
    fn drop(&mut self) {
        let mut inner = self.record.0.lock().unwrap();
        if inner.awake.get(&self.key) == Some(&self.node) {
            inner.awake.remove(&self.key);
        }
    }
}

impl Entity for Counter {
    type Key = u64;
    type Msg = CounterMsg;
    type Error = Infallible;

    async fn handle(
        &mut self,
        message: CounterMsg,
        cx: &mut EntityContext<Self>,
    ) -> Result<(), Infallible> {
        match message {
            CounterMsg::Count { sender, number } => {
                let mut inner = self.record.0.lock().unwrap();
                if inner.tokens.insert(self.key, cx.token()) > Some(cx.token()) {
                    inner.twice.push(self.key);
                }
                inner
                    .numbers
                    .entry((self.key, sender))
                    .or_default()
                    .push(number);
            }
            CounterMsg::Where(reply) => reply.send(self.node.clone()),
            CounterMsg::Token(reply) => reply.send(cx.token().0),
            CounterMsg::Defer(reply) => self.record.0.lock().unwrap().deferred.push(reply),
            CounterMsg::Unencodable(_) | CounterMsg::Set(_) | CounterMsg::Undecodable => {}
            CounterMsg::Hang => std::future::pending().await,
            CounterMsg::Nap => tokio::time::sleep(Duration::from_millis(1)).await,
        }
        Ok(())
    }
}

/// Leases that a node can be cut off from.
#[derive(Clone, Debug)]
pub(crate) struct OwnWay {
    leases: Memory,
    is_cut: Arc<AtomicBool>,
    hangs_in_releases: bool,
}

impl OwnWay {
    /// Sends the request, unless this node is cut off.
    fn send<'l, T: 'l>(&self, request: impl FnOnce() -> LeaseFuture<'l, T>) -> LeaseFuture<'l, T> {
        if self.is_cut.load(Ordering::Relaxed) {
            Box::pin(async {
                Err(LeaseError::Unavailable {
                    why: "this node is cut off".into(),
                })
            })
        } else {
            request()
        }
    }
}

impl Lease for OwnWay {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        self.send(|| self.leases.acquire(name, owner, ttl))
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        if self.hangs_in_releases {
            return Box::pin(std::future::pending());
        }
        self.send(|| self.leases.release(name, owner, token))
    }
}

/// The log of one node.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl Log {
    fn subscriber(&self) -> Dispatch {
        let log = self.clone();
        let subscriber = tracing_subscriber::fmt().with_writer(move || log.clone());
        subscriber.finish().into()
    }
}

impl std::io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// The state that all nodes of a test share.
#[derive(Clone)]
pub(crate) struct Lab {
    pub(crate) leases: Memory,
    pub(crate) record: Record,
    /// The name of the entity type.
    pub(crate) kind: &'static str,
    /// Whether the provider never responds to the release of a lease.
    pub(crate) hangs_in_releases: bool,
    session: Duration,
}

pub(crate) struct Part {
    pub(crate) node: Arc<Node>,
    pub(crate) sharding: Sharding,
    pub(crate) counters: Entities<u64, CounterMsg>,
    pub(crate) tree: Tree,
    pub(crate) gate: Gate,
    log: Log,
    is_cut: Arc<AtomicBool>,
    /// The node's own runtime. Shutting it down is like killing a process.
    runtime: Option<Runtime>,
}

impl Lab {
    /// Creates a lab in which no session expires, however slow the machine is.
    pub(crate) fn calm() -> Self {
        Self::with_session(2 * SAFETY_NET)
    }

    /// Creates a lab in which a killed or partitioned node is soon replaced. If the machine stalls,
    /// other nodes may lose their sessions too.
    pub(crate) fn with_short_sessions() -> Self {
        Self::with_session(Duration::from_secs(1))
    }

    pub(crate) fn with_session(session: Duration) -> Self {
        Self {
            leases: Memory::new(),
            record: Record::default(),
            kind: "counters",
            hangs_in_releases: false,
            session,
        }
    }

    pub(crate) fn config(&self, is_cut: &Arc<AtomicBool>) -> ShardingConfig {
        let leases = OwnWay {
            leases: self.leases.clone(),
            is_cut: is_cut.clone(),
            hangs_in_releases: self.hangs_in_releases,
        };
        ShardingConfig::by_leases("test", Arc::new(leases))
            .session(self.session)
            .balance_after(Duration::from_millis(300))
            .delivery_timeout(SAFETY_NET)
    }

    /// Starts a node with these seeds.
    pub(crate) async fn start(&self, name: &'static str, seeds: &[&Part]) -> Part {
        let is_cut = Arc::new(AtomicBool::new(false));
        let config = self.config(&is_cut);
        self.start_with(name, seeds, config, is_cut).await
    }

    /// Starts `a`, which has all ranges, and `b`, which gets none unless `a` is drained.
    pub(crate) async fn pair(&self, patience: Duration) -> (Part, Part) {
        let config = self.config(&Arc::default()).delivery_timeout(patience);
        let config = || config.clone().balance_after(100 * SAFETY_NET);
        let a = self.start_with("a", &[], config(), Arc::default()).await;
        a.sees(&["a"]).await;
        let b = self.start_with("b", &[&a], config(), Arc::default()).await;
        b.sees(&["a"]).await;
        until(async || {
            let is_open = a.sharding.report().kinds["counters"].ranges == 256;
            (is_open && b.sharding.report().has_session).then_some(())
        })
        .await;
        (a, b)
    }

    pub(crate) async fn start_with(
        &self,
        name: &'static str,
        seeds: &[&Part],
        config: ShardingConfig,
        is_cut: Arc<AtomicBool>,
    ) -> Part {
        let log = Log::default();
        let gate = Gate::new();
        let subscriber = log.subscriber();
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .on_thread_start(move || std::mem::forget(dispatcher::set_default(&subscriber)))
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let seeds: Vec<_> = seeds.iter().map(|seed| seed.node.local_addr()).collect();
        let record = self.record.clone();
        let kind = self.kind;
        let own_gate = gate.clone();
        let node_config = test_node::config(name).gate(own_gate).seeds(seeds);
        let starting = runtime.spawn(async move {
            let system = System::new(name);
            let node = Arc::new(Node::start(&system, node_config).await.unwrap());
            let sharding = Sharding::new(node.clone(), config).unwrap();
            let kind = Kind::new(kind, move |key: &u64| {
                Counter::new(record.clone(), name.into(), *key)
            });
            let counters = sharding.kind(kind).unwrap();
            let tree = Supervisor::one_for_one("app").child(sharding.child());
            let tree = tree.start(&system).await.unwrap();
            (node, sharding, counters, tree)
        });
        let (node, sharding, counters, tree) = soon(starting).await.unwrap();
        Part {
            node,
            sharding,
            counters,
            tree,
            gate,
            log,
            is_cut,
            runtime: Some(runtime),
        }
    }
}

impl Part {
    /// Stops all tasks of the node without notifying other nodes, like `kill -9`.
    pub(crate) fn kill(mut self) {
        let runtime = self.runtime.take().unwrap();
        let end = std::thread::spawn(move || runtime.shutdown_timeout(SAFETY_NET));
        end.join().unwrap();
    }

    /// Blocks the only thread of the node, as `SIGSTOP` would, until the result is dropped.
    pub(crate) async fn pause(&self) -> std::sync::mpsc::Sender<()> {
        let (resume, resumed) = std::sync::mpsc::channel();
        let (pauses, paused) = tokio::sync::oneshot::channel();
        self.runtime.as_ref().unwrap().spawn(async move {
            pauses.send(()).unwrap();
            resumed.recv().unwrap_err();
        });
        soon(paused).await.unwrap();
        resume
    }

    /// Stops the node gracefully, after other nodes have taken over its ranges.
    pub(crate) async fn stop(&self) {
        soon(self.tree.shutdown()).await;
        // The replies to the messages that this node has forwarded still pass through it.
        soon(self.node.retire(SAFETY_NET)).await;
    }

    /// Cuts or restores this node's connection to the lease provider.
    pub(crate) fn cut_off(&self, is_cut: bool) {
        self.is_cut.store(is_cut, Ordering::Relaxed);
    }

    /// Waits until this node knows that these nodes have all ranges, and nothing moves.
    pub(crate) async fn sees(&self, names: &[&str]) {
        until(async || {
            let report = self.sharding.report();
            let owners: Vec<&str> = report.nodes.keys().map(String::as_str).collect();
            let is_still = report.nodes.values().all(|node| node.arriving == 0);
            (owners == names && is_still && report.unowned == 0).then_some(())
        })
        .await;
    }
}

impl Part {
    /// Returns the number of log lines that contain `text`.
    pub(crate) fn logged(&self, text: &str) -> usize {
        let log = self.log.0.lock().unwrap();
        String::from_utf8_lossy(&log).matches(text).count()
    }

    /// Returns the keys that this node owns.
    pub(crate) fn keys(&self) -> impl Iterator<Item = u64> {
        let name = self.node.id().name.to_string();
        (0..).filter(move |key| self.sharding.locate(key).owner.as_ref() == Some(&name))
    }

    /// Returns the sum of a metric's samples that have these labels.
    pub(crate) fn figure(&self, name: &str, labels: &[(&str, &str)]) -> u64 {
        let families = self.node.system().metrics().read();
        let family = families.iter().find(|family| family.name == name);
        let family = family.unwrap_or_else(|| panic!("there is no {name}"));
        let samples = family.samples.iter().filter(|sample| {
            let has =
                |label: &(&str, &str)| sample.labels.iter().any(|own| (own.0, &*own.1) == *label);
            labels.iter().all(has)
        });
        samples.map(|sample| sample.value as u64).sum()
    }
}

impl Drop for Part {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = self.log.0.lock().unwrap();
            eprintln!("{}:\n{}", self.node.id(), String::from_utf8_lossy(&log));
        }
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

/// Starts a node on the runtime of the test.
pub(crate) async fn start_node(name: &str, seed: Option<&Node>) -> Arc<Node> {
    let config = test_node::config(name).seeds(seed.map(Node::local_addr));
    Arc::new(test_node::start_with(name, config).await)
}

/// Moves all ranges away. One drain returns at once while the node does not know its successor.
pub(crate) async fn drain(sharding: &Sharding) {
    soon(async {
        while sharding.drain(SAFETY_NET).await > 0 {
            tokio::task::yield_now().await;
        }
    })
    .await;
}

/// Waits for a health problem whose description contains `text`.
#[track_caller]
pub(crate) fn problem(node: &Node, text: &str) -> impl Future<Output = HealthProblem> {
    until_some(text, async move || {
        let mut problems = node.system().health().read().into_iter();
        problems.find(|problem| problem.to_string().contains(text))
    })
}

/// Waits until a node has no health problems.
#[track_caller]
pub(crate) fn healthy(node: &Node) -> impl Future<Output = ()> {
    treewarden_test_support::until("a healthy node", || {
        node.system().health().read().is_empty()
    })
}

/// Polls until `poll` returns a value.
#[track_caller]
pub(crate) fn until<T>(poll: impl AsyncFnMut() -> Option<T>) -> impl Future<Output = T> {
    until_some("the state that the test expects", poll)
}

/// Returns whether the tests run with the load and the length of the nightly checks.
pub(crate) fn is_soak() -> bool {
    std::env::var_os("TREEWARDEN_SOAK").is_some()
}
