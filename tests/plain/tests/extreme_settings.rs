//! Gives the durations of the stable crates their extreme values, and then uses them. Programs
//! write `Duration::MAX` for "never", which must neither panic nor hang.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden::cluster::Node;
use treewarden::cluster::membership::Config;
use treewarden::cluster::partition::{PartitionPolicy, Verdict, View};
use treewarden::cluster::remote::LinkConfig;
use treewarden::cluster::singleton::SingletonConfig;
use treewarden::lease::{Lease, LeaseFuture, Token};
use treewarden::prelude::*;
use treewarden::runtime::{Ejection, HandlerBudget, MissedTicks, PeakEwma, Shedding};
use treewarden::singleton::Singleton;
use treewarden::supervisor::{Autoscale, Recycle, ShutdownPlan};
use treewarden_test_node as test_node;
use treewarden_test_support::{in_own_process, soon, until};

const SECOND: Duration = Duration::from_secs(1);
const NEVER: Duration = Duration::MAX;
const EXTREMES: [Duration; 4] = [
    Duration::ZERO,
    Duration::from_nanos(1),
    Duration::from_millis(u64::MAX),
    NEVER,
];

struct Worker;

#[derive(serde::Serialize, serde::Deserialize, treewarden::RemoteMessage)]
#[remote(name = "test/job")]
enum Job {
    Tick,
    Work(Reply<()>),
    SetTimers(Duration),
    Fail,
}

impl Actor for Worker {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, job: Job, cx: &mut Context<Self>) -> Result<(), Failure> {
        match job {
            Job::Tick => {}
            Job::Work(reply) => {
                sleep(SECOND / 20).await;
                reply.send(());
            }
            Job::SetTimers(time) => {
                cx.send_after(time, Job::Tick);
                cx.idle_timeout(time, || Job::Tick);
                cx.receive_timeout(time, Job::Tick);
                for missed in [MissedTicks::Skip, MissedTicks::Burst, MissedTicks::Delay] {
                    cx.send_every(time.max(SECOND), missed, || Job::Tick);
                }
            }
            Job::Fail => return Err(Failure::msg("told to")),
        }
        Ok(())
    }
}

fn worker() -> Child {
    Child::actor("worker", |_| async { Ok(Worker) })
}

type Setting<T> = (&'static str, fn(T, Duration) -> T);

const OF_WORKER: &[Setting<Child>] = &[
    ("adaptive target", |child, time| {
        shed(child, Shedding::adaptive().target(time))
    }),
    ("adaptive interval", |child, time| {
        shed(child, Shedding::adaptive().interval(time))
    }),
    ("codel target", |child, time| {
        shed(child, Shedding::codel().target(time))
    }),
    ("codel interval", |child, time| {
        shed(child, Shedding::codel().interval(time))
    }),
    ("start timeout", Child::start_timeout),
    ("shutdown", |child, time| {
        child.shutdown(Shutdown::Timeout(time))
    }),
    ("age", |child, time| child.recycle(Recycle::new().age(time))),
    ("budget", |child, time| {
        child.handler_budget(HandlerBudget::report(time))
    }),
    ("constant", |child, time| {
        child.backoff(Backoff::constant(time))
    }),
    ("first", |child, time| {
        child.backoff(Backoff::exponential(time, SECOND))
    }),
    ("cap", |child, time| {
        child.backoff(Backoff::exponential(SECOND, time))
    }),
    ("reset", |child, time| {
        child.backoff(Backoff::constant(SECOND).reset_after(time))
    }),
    ("give up", |child, time| {
        child.backoff(Backoff::constant(SECOND).give_up_after(time))
    }),
];

const OF_POOL: &[Setting<Pool>] = &[
    ("drain", Pool::drain_for),
    ("period", |pool, time| {
        pool.with(|pool| pool.intensity(9, time))
    }),
    ("hung", |pool, time| {
        pool.with(|pool| pool.report_hung_after(time))
    }),
    ("decay", |pool, decay| {
        let mut latency = PeakEwma::default();
        latency.decay = decay;
        pool.routing(Routing::PowerOfTwo(latency))
    }),
    ("ejection", |pool, time| {
        let ejection = Ejection::after(1).lasting(time, time);
        pool.router(Router::builder(Routing::RoundRobin).eject(ejection))
    }),
];

fn shed(child: Child, shedding: Shedding) -> Child {
    child.mailbox(Mailbox::bounded(100).shed(shedding))
}

/// Overloads, crashes, resizes and stops a pool, with `time` for each argument of those calls.
/// Any call may fail, but nothing may panic.
async fn use_pool(setting: &str, pool: Pool, time: Duration) {
    let system = System::new("test");
    let tree = Supervisor::one_for_one("app").child(pool.child());
    let Ok(tree) = tree.start(&system).await else {
        return assert!(time < SECOND, "{setting} of {time:?} failed the start");
    };
    let mut events = tree.events();
    let workers = pool.find::<Job>(&tree).unwrap();
    let router = workers.router().clone();

    let mut asks = tokio::task::JoinSet::new();
    for _ in 0..20 {
        let router = router.clone();
        asks.spawn(async move {
            router
                .ask(Job::Work)
                .timeout(time.max(SECOND))
                .await
                .is_ok()
        });
    }
    assert!(
        asks.join_all().await.contains(&true),
        "{setting} of {time:?}"
    );

    let _ = router.try_tell(Job::SetTimers(time));
    sleep(SECOND / 100).await;
    for worker in workers.all() {
        let _ = worker.try_tell(Job::Fail);
    }
    let autoscale = Autoscale::between(1, 3).grow_pause(time).cool_down(time);
    let _ = timeout(
        3 * SECOND,
        workers.scale_by_load(autoscale.every(time.max(SECOND))),
    )
    .await;
    let plan = ShutdownPlan::new()
        .phase("wait", time)
        .action("sleep", sleep(SECOND));
    plan.run(&tree).await;

    while let Ok(event) = events.try_recv() {
        let event = format!("{event:?}");
        assert!(
            !event.contains("Panicked"),
            "{setting} of {time:?}: {event}"
        );
    }
    assert_eq!(system.health().read(), [], "{setting} of {time:?}");
}

#[tokio::test(start_paused = true)]
async fn actors_supervisors_and_pools_work_with_extreme_durations() {
    let pool_of = |child: Child| Pool::new("pool", 2, move |_| child.clone());
    for time in EXTREMES {
        let of_worker = OF_WORKER
            .iter()
            .map(|(name, set)| (name, pool_of(set(worker(), time))));
        let of_pool = OF_POOL
            .iter()
            .map(|(name, set)| (name, set(pool_of(worker()), time)));
        for (setting, pool) in of_worker.chain(of_pool) {
            let used = timeout(3600 * SECOND, use_pool(setting, pool, time)).await;
            assert!(used.is_ok(), "{setting} of {time:?} hangs");
        }
    }
}

#[derive(Debug)]
struct Granted;

impl Lease for Granted {
    fn acquire<'l>(&'l self, _: &'l str, _: &'l str, _: Duration) -> LeaseFuture<'l, Token> {
        Box::pin(async { Ok(Token(1)) })
    }

    fn release<'l>(&'l self, _: &'l str, _: &'l str, _: Token) -> LeaseFuture<'l, ()> {
        Box::pin(async { Ok(()) })
    }
}

#[tokio::test]
async fn nodes_and_singletons_work_with_extreme_settings() {
    let mut links = LinkConfig::default();
    links.connect_timeout = NEVER;
    links.ping_interval = NEVER - SECOND;
    links.silence_max = NEVER;
    links.frame_timeout = NEVER;
    links.backoff_max = NEVER;
    links.close_timeout = NEVER;
    let mut membership = Config::local();
    membership.pause_threshold = Duration::ZERO;
    membership.sync_interval = NEVER;
    membership.tombstone_for = NEVER;
    membership.gossip_fanout = usize::MAX;
    membership.indirect_probes = usize::MAX;
    membership.suspicion_confirmations = usize::MAX;

    let mut nodes: Vec<Arc<Node>> = Vec::new();
    for name in ["a", "b"] {
        let config = test_node::config(name).seeds(nodes.iter().map(|node| node.local_addr()));
        let config = config.links(links.clone()).membership(membership.clone());
        nodes.push(Arc::new(test_node::start_with(name, config).await));
    }
    let (a, b) = (&nodes[0], &nodes[1]);
    until("the nodes meet", || {
        a.member("b").is_some() && b.member("a").is_some()
    })
    .await;

    b.expose("worker", &b.system().spawn(Worker)).unwrap();
    let remote = a.remote::<Job>(&b.id(), "worker");
    soon(async { remote.ask(Job::Work).timeout(NEVER).await })
        .await
        .unwrap();

    let options = SingletonConfig::new(NEVER)
        .exclusive(Arc::new(Granted))
        .ttl(NEVER);
    let singleton = Singleton::new("one", a, |_| async { Ok(Worker) }).config(options);
    let tree = Supervisor::one_for_one("app").child(singleton);
    let tree = tree.start(a.system()).await.unwrap();
    assert!(soon(tree.shutdown()).await.is_clean());
    assert!(a.system().health().is_ready() && b.system().health().is_ready());
}

#[derive(Debug)]
struct Panics;

impl PartitionPolicy for Panics {
    fn decide(&self, _: &View) -> Verdict {
        panic!("a bug in the policy")
    }
}

#[tokio::test]
async fn node_whose_policy_panics_is_down_and_unready() {
    // The panic makes every system of the process unready.
    if !in_own_process() {
        return;
    }
    // Without a refused connection, only the policy can declare the lost member down.
    let gate = treewarden::cluster::transport::Gate::new();
    let a = test_node::config("a").policy(Panics).gate(gate.clone());
    let a = test_node::start_with("a", a).await;
    let b = test_node::start("b", &[&a]).await;
    until("the nodes meet", || a.member("b").is_some()).await;

    gate.cut(b.local_addr());
    let names_the_task = || {
        a.system()
            .health()
            .read()
            .iter()
            .any(|problem| problem.component == "tasks")
    };
    until("the panic is reported", names_the_task).await;
    assert!(a.agent().state().is_down() && !a.system().health().is_ready());
}
