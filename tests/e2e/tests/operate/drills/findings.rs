//! Drills that cause each audit finding, and check that it clears after the steps in the runbook.

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use treewarden_cluster::{
    Node, NodeConfig, membership::Metadata, node::ConsensusSettings, remote::RemoteMessage,
    singleton::SingletonConfig,
};
use treewarden_operate::Operate;
use treewarden_placement::singleton;
use treewarden_runtime::{
    ActionOrder, Actor, Context, Failure, HandlerBudget, Mailbox, Setup, System,
};
use treewarden_supervisor::{Child, Pool, Supervisor, Tree};
use treewarden_test_node as test_node;
use treewarden_test_support::until_async;

use crate::operate::common::{serve, worker};

const SECOND: Duration = Duration::from_secs(1);

/// Runs the audit, and returns each finding as `Name path`.
async fn audit(system: &System) -> Vec<String> {
    let findings = Operate::attach(system).audit().await.findings.into_iter();
    findings
        .map(|finding| format!("{} {}", finding.rule.name, finding.path))
        .collect()
}

async fn expect(system: &System, name: &str, path: &str) {
    assert_eq!(audit(system).await, [format!("{name} {path}")]);
}

async fn expect_nothing(system: &System) {
    assert_eq!(audit(system).await, [""; 0]);
}

/// Returns a supervisor with a high restart intensity.
fn app() -> Supervisor {
    Supervisor::one_for_one("app").intensity(100, SECOND)
}

async fn start(system: &System, app: Supervisor) -> Tree {
    app.start(system).await.expect("it starts")
}

/// Replaces a child, as a new release would.
async fn replace(tree: &Tree, id: &str, child: Child) {
    tree.terminate_child(id).await.expect("it is there");
    tree.delete_child(id).await.expect("it has stopped");
    tree.start_child(child).await.expect("it starts");
}

#[tokio::test]
async fn fragile_tree_is_a_finding_until_the_intensity_is_raised() {
    let system = System::new("shop");
    let tree = start(
        &system,
        Supervisor::one_for_one("app").child(worker("mail")),
    )
    .await;
    expect(&system, "CrashesEndAll", "/app/mail").await;
    tree.change(app()).await.expect("it takes it");
    expect_nothing(&system).await;
}

#[tokio::test]
async fn fragile_tasks_are_one_finding_until_the_intensity_is_raised() {
    let system = System::new("shop");
    let tasks = ["a", "b"].map(|id| Child::future(id, std::future::pending::<()>));
    let tree = start(&system, Supervisor::one_for_one("app").children(tasks)).await;
    expect(&system, "LowIntensity", "/app").await;
    tree.change(app()).await.expect("it takes it");
    expect_nothing(&system).await;
}

#[tokio::test]
async fn open_dashboard_is_a_finding_until_it_is_moved_to_loopback() {
    let system = System::new("shop");
    // Tests listen only on loopback, so this stands in for a server on a network address.
    let public = Arc::new(Setup::new("dashboard", "dashboard").with("public", true));
    let weak = Arc::downgrade(&public);
    system
        .setups()
        .add(move || Some(vec![(*weak.upgrade()?).clone()]));
    expect(&system, "OpenDashboard", "dashboard").await;
    drop(public);
    let (server, ..) = serve(&Operate::attach(&system));
    let is_known = || {
        system
            .read_setups()
            .iter()
            .any(|setup| setup.kind == "dashboard")
    };
    assert!(is_known());
    expect_nothing(&system).await;
    server.stop().await;
    until_async("the stopped server is forgotten", async || !is_known()).await;
}

#[tokio::test]
async fn unbounded_mailbox_is_a_finding_until_it_is_bounded() {
    let system = System::new("shop");
    let wide = worker("mail").mailbox(Mailbox::unbounded());
    let tree = start(&system, app().child(wide)).await;
    expect(&system, "NoBound", "/app/mail").await;
    replace(&tree, "mail", worker("mail")).await;
    expect_nothing(&system).await;
}

#[tokio::test]
async fn core_child_needs_a_start_timeout_and_a_handler_budget() {
    let system = System::new("shop");
    let tree = start(&system, app().child(worker("mail")).child(worker("carts"))).await;
    expect_nothing(&system).await;
    Operate::attach(&system).core("/app/carts");
    assert_eq!(
        audit(&system).await,
        ["NoBudget /app/carts", "NoStartTimeout /app/carts"]
    );
    let watched = worker("carts").handler_budget(HandlerBudget::cancel(SECOND));
    replace(&tree, "carts", watched.start_timeout(SECOND)).await;
    expect_nothing(&system).await;
}

#[tokio::test]
async fn pool_of_one_is_a_finding_until_it_is_resized() {
    let system = System::new("shop");
    let pool = Pool::new("mail", 1, |number| worker(&number.to_string()))
        .with(|pool| pool.intensity(100, SECOND));
    let tree = start(&system, app().child(pool.child())).await;
    let workers = pool.find::<crate::operate::common::Order>(&tree);
    let _workers = workers.expect("it is there").register();
    expect(&system, "OneWorker", "/app/mail").await;
    let two = ActionOrder::by("eve").value("2");
    let operate = Operate::attach(&system);
    let resized = operate.act("/app/mail", "resize", two).await;
    resized.expect("it is resized");
    expect_nothing(&system).await;
}

#[tokio::test]
async fn calls_need_nested_deadlines_and_retries_in_one_layer() {
    let system = System::new("shop");
    let calls: Arc<Mutex<Vec<Setup>>> = Arc::default();
    let told = calls.clone();
    system
        .setups()
        .add(move || Some(told.lock().expect("no panic").clone()));
    let edge = |attempts: u64| {
        let call = Setup::call("/edge", "/app/carts").with("timeout", 5 * SECOND);
        call.with("attempts", attempts)
    };
    let carts = |attempts: u64| Setup::call("/app/carts", "db").with("attempts", attempts);
    let release = |now: [Setup; 2]| *calls.lock().expect("no panic") = now.into();
    release([edge(3), carts(1)]);
    expect(&system, "NoDeadline", "/app/carts").await;
    release([edge(3), carts(1).with("timeout", 30 * SECOND)]);
    expect(&system, "WaitsTooLong", "/app/carts").await;
    release([edge(3), carts(3).with("timeout", SECOND)]);
    expect(&system, "RetriesMultiply", "/app/carts").await;
    release([edge(3), carts(1).with("timeout", SECOND)]);
    expect_nothing(&system).await;
}

#[derive(Serialize, Deserialize)]
struct Job;

impl RemoteMessage for Job {
    const NAME: &'static str = "job";
    const VERSION: u32 = 1;
}

struct Clerk;

impl Actor for Clerk {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, Job: Job, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Returns the configuration of a node in this zone.
fn config(name: &str, zone: &str) -> NodeConfig {
    let metadata = Metadata {
        zone: zone.into(),
        ..Metadata::default()
    };
    test_node::config(name).metadata(metadata)
}

async fn join(config: NodeConfig, seeds: &[&Node]) -> Node {
    let seeds = seeds.iter().map(|seed| seed.local_addr());
    let node = Node::start(&System::new("shop"), config.seeds(seeds)).await;
    node.expect("there are ports")
}

async fn all_see_all(nodes: &[&Node]) {
    until_async("all see all", async || {
        nodes
            .iter()
            .all(|node| node.members().len() == nodes.len() - 1)
    })
    .await;
}

fn works(node: &Node) {
    let clerk = node.system().spawn(Clerk);
    let joined = node.groups().join("clerks", &clerk);
    joined.expect("there is room");
}

/// Waits until the audit has these findings, because changes take time to reach other nodes.
async fn becomes(node: &Node, expected: &[&str]) {
    until_async(&expected.join(", "), async || {
        audit(node.system()).await == expected
    })
    .await;
}

#[tokio::test]
async fn group_is_a_finding_until_it_spans_nodes_and_zones() {
    let a = join(config("a", "x"), &[]).await;
    works(&a);
    // A cluster of one node has no finding.
    expect_nothing(a.system()).await;
    let b = join(config("b", "x"), &[&a]).await;
    let c = join(config("c", "y"), &[&a, &b]).await;
    all_see_all(&[&a, &b, &c]).await;
    becomes(&a, &["OneNode group/clerks"]).await;
    works(&b);
    becomes(&a, &["OneZone group/clerks"]).await;
    works(&c);
    becomes(&a, &[]).await;
}

#[tokio::test]
async fn missing_headroom_is_a_finding_until_a_node_joins() {
    let a = join(config("a", ""), &[]).await;
    let b = join(config("b", ""), &[&a]).await;
    // The load of the worker threads is known only after five minutes, but a component can report
    // its own load immediately.
    let payments = || Setup::new("load", "/app/payments").with("percent", 50_u64);
    a.system().setups().add(move || Some(vec![payments()]));
    all_see_all(&[&a, &b]).await;
    becomes(&a, &["NoHeadroom /app/payments"]).await;
    let _c = join(config("c", ""), &[&a, &b]).await;
    becomes(&a, &[]).await;
}

#[tokio::test]
async fn singleton_is_a_finding_until_it_has_a_second_candidate() {
    let with_role = |name: &str| {
        let metadata = Metadata {
            roles: vec!["jobs".into()],
            ..Metadata::default()
        };
        config(name, "").metadata(metadata)
    };
    let a = Arc::new(join(with_role("a"), &[]).await);
    let b = join(config("b", ""), &[&a]).await;
    let role = SingletonConfig::default().role("jobs");
    let cron = singleton::child("cron", a.clone(), role, |_| Supervisor::one_for_one("cron"));
    let _tree = start(a.system(), app().child(cron)).await;
    all_see_all(&[&a, &b]).await;
    becomes(&a, &["NoSuccessor singleton/cron"]).await;
    let _c = join(with_role("c"), &[&a, &b]).await;
    becomes(&a, &[]).await;
}

#[tokio::test]
async fn single_seed_is_a_finding_until_a_second_is_configured() {
    let a = join(config("a", ""), &[]).await;
    let b = join(config("b", ""), &[&a]).await;
    let c = join(config("c", ""), &[&a]).await;
    all_see_all(&[&a, &b, &c]).await;
    becomes(&c, &["OneSeed node"]).await;
    c.shutdown().await;
    let c = join(config("c", ""), &[&a, &b]).await;
    until_async("it is back", async || c.members().len() == 2).await;
    becomes(&c, &[]).await;
}

/// Only Linux routes all of 127.0.0.0/8 to loopback.
#[tokio::test]
async fn voters_are_a_finding_until_three_run_on_separate_hosts() {
    let voting = |config: NodeConfig, voters: &[&str]| {
        let settings = ConsensusSettings::new(voters.iter().copied(), "unused");
        config.consensus(settings.expect("they are right"))
    };
    let a = join(voting(config("a", ""), &["a"]), &[]).await;
    becomes(&a, &["FewVoters voters"]).await;
    a.shutdown().await;
    for (hosts, expected) in [
        ([1, 1, 1], &["VotersTogether voters"][..]),
        ([1, 2, 3], &[]),
    ] {
        let on = |name: &str, host: u8| {
            let addr = SocketAddr::from(([127, 0, 0, host], 0));
            voting(config(name, ""), &["a", "b", "c"]).listen(addr)
        };
        let a = join(on("a", hosts[0]), &[]).await;
        let b = join(on("b", hosts[1]), &[&a]).await;
        let c = join(on("c", hosts[2]), &[&a, &b]).await;
        all_see_all(&[&a, &b, &c]).await;
        becomes(&a, expected).await;
        for node in [&a, &b, &c] {
            node.shutdown().await;
        }
    }
}
