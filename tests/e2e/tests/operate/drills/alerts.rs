//! Drills that trigger each alert, and check that it resolves after the steps in the runbook.

use std::{
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
    time::Duration,
};

use tokio::sync::Semaphore;
use treewarden_cluster::{
    Node, NodeConfig, membership::Metadata, partition::KeepMajority, singleton::SingletonConfig,
    transport::Gate,
};
use treewarden_operate::{Listen, Operate, Outcome, metrics};
use treewarden_placement::singleton;
use treewarden_runtime::{
    ActionOrder, Actor, Context, Criticality, Failure, HandlerBudget, Mailbox, MessageContext,
    Overflow, System,
    protection::{Passage, ProtectionSnapshot},
};
use treewarden_supervisor::{Child, Pool, Supervisor, Tree};
use treewarden_test_node as test_node;
use treewarden_test_support::until_async;

use super::watch::{Watch, figures, figures_when, system};
use crate::operate::common::{Order, get, reserved, serve, shop, tell, worker};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

fn app() -> Supervisor {
    Supervisor::one_for_one("app").intensity(100, SECOND)
}

async fn start(system: &System, app: Supervisor) -> Tree {
    app.start(system).await.expect("it starts")
}

/// An actor whose handler waits until the database responds.
struct Clerk(Arc<Semaphore>);

impl Actor for Clerk {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        self.0.acquire().await?.forget();
        Ok(())
    }
}

fn clerk(database: &Arc<Semaphore>, overflow: Overflow) -> Child {
    let database = database.clone();
    let clerk = Child::actor("clerk", move |_| {
        let clerk = Clerk(database.clone());
        async { Ok(clerk) }
    });
    clerk.mailbox(Mailbox::bounded(10).overflow(overflow))
}

#[tokio::test]
async fn error_and_latency_alerts_fire_until_the_rollback() {
    let operate = Operate::attach(&System::new("shop"));
    let requests = operate.requests("shop");
    let reading = operate.reading().await;
    let mut watch = Watch::new();
    let mut pass = |minutes: u32, step: Duration, failed: bool| {
        for _ in 0..(minutes * MINUTE).as_secs() / step.as_secs() {
            for number in 0..step.as_secs() * 2 {
                let (outcome, took) = if failed && number % 4 == 0 {
                    (Outcome::Error, 3 * SECOND)
                } else {
                    (Outcome::Ok, SECOND / 100)
                };
                requests.record(outcome, took);
            }
            let mut now = (*reading).clone();
            now.requests = vec![requests.reading()];
            let text = metrics::text(&now);
            let text: Vec<_> = text
                .lines()
                .filter(|line| line.contains("request"))
                .collect();
            watch.read(step, &[("", &text.join("\n"))]);
        }
        ["ErrorRate", "BurnFast", "BurnSlow", "BurnLong", "Slow"].map(|name| watch.fires(name))
    };
    assert_eq!(pass(5, SECOND * 15, false), [false; 5]);
    assert_eq!(pass(20, SECOND * 15, true), [true, true, true, false, true]);
    assert!(pass(60, SECOND * 60, true)[3], "BurnLong");
    // The release is rolled back.
    pass(30, SECOND * 15, false);
    let after = pass(6 * 60 + 5, SECOND * 60, false);
    assert_eq!(after, [false; 5]);
}

#[tokio::test]
async fn queue_alerts_resolve_when_the_database_responds() {
    let system = system("shop");
    let database = Arc::new(Semaphore::new(0));
    let tree = start(&system, app().child(clerk(&database, Overflow::Wait))).await;
    let clerk = tree.actor::<()>("clerk").expect("it is there");
    let queued = "treewarden_queued{group=\"/app\"}";
    clerk.tell(()).await.expect("it takes it");
    figures_when(&system, queued, |queued| queued == 0.0).await;
    for _ in 0..10 {
        clerk.try_tell(()).expect("there is room");
    }
    let full = figures_when(&system, queued, |queued| queued == 10.0).await;
    let mut watch = Watch::new();
    watch.pass(12, &full);
    assert!(watch.fires("Stuck") && watch.fires("QueueFull"));
    // The database recovers.
    database.add_permits(100);
    let empty = figures_when(&system, queued, |queued| queued == 0.0).await;
    watch.pass(2, &empty);
    assert!(!watch.fires("Stuck") && !watch.fires("QueueFull"));
}

#[tokio::test]
async fn critical_message_loss_stops_when_the_mailbox_has_capacity() {
    let system = system("shop");
    let database = Arc::new(Semaphore::new(0));
    let tree = start(&system, app().child(clerk(&database, Overflow::DropNewest))).await;
    let clerk = tree.actor::<()>("clerk").expect("it is there");
    let mut watch = Watch::new();
    watch.pass(5, &figures(&system).await);
    for _ in 0..50 {
        let context = MessageContext::new().with_criticality(Criticality::Critical);
        clerk
            .try_tell_with((), context)
            .expect("it is dropped without a word");
    }
    let lost = figures(&system).await;
    watch.pass(3, &lost);
    assert!(watch.fires("CriticalLost"));
    database.add_permits(100);
    let handled = "treewarden_queued{group=\"/app\"}";
    watch.pass(
        6,
        &figures_when(&system, handled, |queued| queued == 0.0).await,
    );
    assert!(!watch.fires("CriticalLost"));
}

#[tokio::test]
async fn escalation_and_crash_loop_raise_alerts() {
    let system = system("shop");
    let fragile = Supervisor::one_for_one("fragile").intensity(0, SECOND);
    let app = app()
        .child(fragile.child(worker("a")))
        .child(worker("mail"));
    let tree = start(&system, app).await;
    let mut watch = Watch::new();
    watch.pass(10, &figures(&system).await);
    tell(&tree, "fragile/a", Order::Panic).await;
    let gave_up = "treewarden_escalations_total{group=\"/app/fragile\"}";
    let once = figures_when(&system, gave_up, |count| count == 1.0).await;
    watch.pass(1, &once);
    assert!(watch.fires("GaveUp") && !watch.fires("CrashLoop"));
    // The tree runs again, so the alert resolves. Then another child enters a crash loop.
    watch.pass(5, &once);
    assert!(!watch.fires("GaveUp"));
    for _ in 0..8 {
        tell(&tree, "mail", Order::Panic).await;
    }
    let restarts = "treewarden_restarts_total{group=\"/app\"}";
    let often = figures_when(&system, restarts, |count| count >= 8.0).await;
    watch.pass(7, &often);
    assert!(watch.fires("CrashLoop"));
    // The input that caused the crashes has stopped.
    watch.pass(10, &often);
    assert!(!watch.fires("CrashLoop"));
}

#[tokio::test]
async fn empty_pool_recovers_when_its_workers_are_started() {
    let system = system("shop");
    let pool = Pool::new("mail", 2, |number| worker(&number.to_string()));
    let tree = start(&system, app().child(pool.child())).await;
    let workers = pool.find::<Order>(&tree).expect("it is there").register();
    let ready = "treewarden_router_workers{router=\"/app/mail\",state=\"ready\"}";
    let all = async |verb: &str| {
        for number in 0..workers.count() {
            let path = format!("/app/mail/{number}");
            let acted = Operate::attach(&system);
            let acted = acted.act(&path, verb, ActionOrder::by("eve")).await;
            acted.expect("it is offered");
        }
    };
    let mut watch = Watch::new();
    all("stop").await;
    watch.pass(3, &figures_when(&system, ready, |ready| ready == 0.0).await);
    assert!(watch.fires("RouterEmpty"));
    all("start").await;
    watch.pass(1, &figures_when(&system, ready, |ready| ready == 2.0).await);
    assert!(!watch.fires("RouterEmpty"));
}

/// An actor that blocks its thread until it is released.
struct Blocker(Option<mpsc::Receiver<()>>);

impl Actor for Blocker {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        if let Some(held) = self.0.take() {
            let _ = held.recv();
        }
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 8)]
async fn hung_handlers_raise_an_alert_until_they_return() {
    let system = system("shop");
    let mut blockers = Vec::new();
    for number in 0..4 {
        let (let_go, held) = mpsc::channel();
        let mut held = Some(held);
        let blocker = Child::actor(format!("blocker-{number}"), move |_| {
            let held = held.take();
            async { Ok(Blocker(held)) }
        });
        let budget = HandlerBudget::give_up(SECOND / 20);
        blockers.push((let_go, blocker.handler_budget(budget)));
    }
    let (held, blockers): (Vec<_>, Vec<_>) = blockers.into_iter().unzip();
    let tree = start(&system, app().children(blockers)).await;
    for number in 0..4 {
        let blocker = tree.actor::<()>(&format!("blocker-{number}"));
        let told = blocker.expect("it is there").tell(()).await;
        told.expect("it takes it");
    }
    let hung = "treewarden_handlers_hung";
    let mut watch = Watch::new();
    watch.pass(2, &figures_when(&system, hung, |hung| hung == 4.0).await);
    assert!(watch.fires("ThreadsHeld"));
    // Releases the thread, as a restart of the process would.
    drop(held);
    watch.pass(1, &figures_when(&system, hung, |hung| hung == 0.0).await);
    assert!(!watch.fires("ThreadsHeld"));
}

#[tokio::test]
async fn blocked_runtime_raises_an_alert_until_it_is_unblocked() {
    let system = system("shop");
    let busy = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .build()
        .expect("it can be made");
    let (let_go, held) = mpsc::channel::<()>();
    busy.spawn(async move { held.recv() });
    let operate = || {
        let _entered = busy.enter();
        Operate::attach(&system)
    };
    let lag = async || {
        let reading = operate().reading().await;
        (
            reading.workers.as_ref().expect("it is known").lag,
            metrics::text(&reading),
        )
    };
    let mut watch = Watch::new();
    let (waited, text) = lag().await;
    assert!(waited >= SECOND, "{waited:?}");
    watch.pass(4, &text);
    assert!(watch.fires("RuntimeLag"));
    drop(let_go);
    let mut text = String::new();
    until_async("it turns again", async || {
        let (waited, now) = lag().await;
        text = now;
        waited < SECOND / 10
    })
    .await;
    watch.pass(1, &text);
    assert!(!watch.fires("RuntimeLag"));
    busy.shutdown_background();
}

#[tokio::test]
async fn open_breaker_raises_an_alert_until_the_dependency_recovers() {
    let system = system("shop");
    let is_away = Arc::new(AtomicBool::new(true));
    let seen = is_away.clone();
    system.protections().add(move || {
        let (state, passage) = if seen.load(Ordering::Relaxed) {
            ("open", Passage::Blocked)
        } else {
            ("closed", Passage::Free)
        };
        Some(ProtectionSnapshot::new("db", "breaker", state, passage))
    });
    let mut watch = Watch::new();
    watch.pass(6, &figures(&system).await);
    assert!(watch.fires("BreakerOpen"));
    is_away.store(false, Ordering::Relaxed);
    watch.pass(1, &figures(&system).await);
    assert!(!watch.fires("BreakerOpen"));
}

#[tokio::test]
async fn missing_and_unready_nodes_raise_alerts_until_they_return() {
    let systems = ["a", "b", "c"].map(System::new);
    let operates = systems.each_ref().map(Operate::attach);
    let mut trees = Vec::new();
    for system in &systems {
        trees.push(shop(system).await);
    }
    let mut watch = Watch::new();
    // Readings are cached for a second, so this polls.
    let texts = async |ready: f64| {
        let mut texts = Vec::new();
        until_async("all have noticed", async || {
            texts.clear();
            for operate in &operates {
                texts.push(metrics::text(&*operate.reading().await));
            }
            let is_ready = |text: &&String| text.contains("\ntreewarden_ready 1");
            texts.iter().filter(is_ready).count() as f64 == ready
        })
        .await;
        texts
    };
    operates[..2]
        .iter()
        .for_each(|operate| operate.cordon(true));
    let seen = texts(1.0).await;
    watch.pass_for_all(2, &[("a", &seen[0]), ("b", &seen[1]), ("c", &seen[2])]);
    assert!(watch.fires("FewReady"));
    operates[..2]
        .iter()
        .for_each(|operate| operate.cordon(false));
    let seen = texts(3.0).await;
    watch.pass_for_all(1, &[("a", &seen[0]), ("b", &seen[1]), ("c", &seen[2])]);
    assert!(!watch.fires("FewReady"));

    // Emulates the metric `up`, which Prometheus records for each scrape.
    let up = async |addr: SocketAddr| match tokio::net::TcpStream::connect(addr).await {
        Ok(_) => format!(
            "up{{job=\"treewarden\"}} {}\n",
            u8::from(get(addr, "/metrics").await.status == 200)
        ),
        Err(_) => "up{job=\"treewarden\"} 0\n".into(),
    };
    let probes = reserved();
    let server = operates[0].serve(Listen::from(probes).no_page());
    let server = server.expect("it is free");
    watch.pass(1, &up(probes).await);
    assert!(!watch.fires("NodeGone"));
    server.stop().await;
    watch.pass(3, &up(probes).await);
    assert!(watch.fires("NodeGone"));
    let (_server, probes, _) = serve(&operates[0]);
    watch.pass(1, &up(probes).await);
    assert!(!watch.fires("NodeGone"));
}

/// Returns the configuration of a node that waits ten minutes before it declares a member down.
fn config(name: &str) -> NodeConfig {
    test_node::config(name).policy(KeepMajority::new(10 * MINUTE))
}

#[tokio::test]
async fn partitioned_member_raises_an_alert_until_the_network_heals() {
    let gates = [Gate::new(), Gate::new()];
    let a = system("a");
    let b = system("b");
    let first = Node::start(&a, config("a").gate(gates[0].clone())).await;
    let first = first.expect("there are ports");
    let second = config("b")
        .gate(gates[1].clone())
        .seeds([first.local_addr()]);
    let second = Node::start(&b, second).await.expect("there are ports");
    let third = Node::start(&System::new("c"), config("c").seeds([first.local_addr()])).await;
    let third = third.expect("there are ports");
    let members = |state: &str| format!("treewarden_members{{state={state:?}}}");
    let all = |alive: f64| alive == 2.0;
    figures_when(&a, &members("alive"), all).await;
    figures_when(&b, &members("alive"), all).await;
    // Isolates the second node. The other two can still reach each other.
    gates[0].cut(second.local_addr());
    for other in [&first, &third] {
        gates[1].cut(other.local_addr());
    }
    let mut watch = Watch::new();
    let seen = figures_when(&a, &members("unreachable"), |count| count == 1.0).await;
    watch.pass(3, &seen);
    assert!(watch.fires("Unreachable"));
    let seen = figures_when(&a, &members("alive"), |alive| alive == 1.0).await;
    let alone = figures_when(&b, &members("alive"), |alive| alive == 0.0).await;
    let mut watch_all = Watch::new();
    watch_all.pass_for_all(3, &[("a", &seen), ("b", &alone)]);
    assert!(watch_all.fires("ViewsDiffer"));
    gates.iter().for_each(Gate::heal_all);
    let seen = figures_when(&a, &members("alive"), all).await;
    let back = figures_when(&b, &members("alive"), all).await;
    watch.pass(1, &seen);
    watch_all.pass_for_all(1, &[("a", &seen), ("b", &back)]);
    assert!(!watch.fires("Unreachable") && !watch_all.fires("ViewsDiffer"));
}

#[tokio::test]
async fn vacant_singleton_starts_on_a_member_with_its_role() {
    let system = system("a");
    let node = Node::start(&system, config("a")).await;
    let node = Arc::new(node.expect("there are ports"));
    let role = SingletonConfig::new(SECOND / 2).role("jobs");
    let cron = singleton::child("cron", node.clone(), role, |_| {
        Supervisor::one_for_one("cron")
    });
    let _tree = start(&system, app().child(cron)).await;
    let held = "treewarden_singleton_held{name=\"cron\"}";
    let mut watch = Watch::new();
    watch.pass(3, &figures_when(&system, held, |held| held == 0.0).await);
    assert!(watch.fires("SingletonCount"));
    let give = |metadata: &mut Metadata| metadata.roles.push("jobs".into());
    let given = node.agent().change_metadata(give).await;
    given.expect("it is short");
    watch.pass(1, &figures_when(&system, held, |held| held == 1.0).await);
    assert!(!watch.fires("SingletonCount"));
}
