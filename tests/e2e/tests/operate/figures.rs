//! The alerts, the runbook and the Grafana dashboard refer only to metrics that `/metrics` has.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair, SanType};
use serde_json::Value;
use treewarden::app::{App, AppConfig};
use treewarden::sharding::{Sharding, ShardingConfig};
use treewarden_chaos::{Chaos, Settings};
use treewarden_cluster::{
    Node, NodeConfig,
    node::{Key, Preset},
    singleton::SingletonConfig,
    transport::Credentials,
};
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_operate::{Operate, alerts::rules, metrics};
use treewarden_persistence::{
    Store,
    follow::{Follow, ProjectionChild},
    storage::SimulatedDisk,
};
use treewarden_placement::singleton;
use treewarden_regions::{Regions, RegionsConfig};
use treewarden_runtime::{
    System,
    protection::{Passage, ProtectionSnapshot},
};
use treewarden_supervisor::{Child, Pool, Supervisor};
use treewarden_test_support::{temp_dir, until_async};
use treewarden_volumes::{Volumes, VolumesConfig};

use crate::operate::common::{Order, app::build, counter::Totals, read, worker};

/// Returns credentials like those that the cluster's certificate authority issues.
fn credentials() -> Credentials {
    let key = || KeyPair::generate().expect("there is randomness");
    let authority_key = key();
    let own_key = key();
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority_pem = authority.self_signed(&authority_key).expect("it signs");
    let issuer = Issuer::new(authority, authority_key);
    let mut own = CertificateParams::default();
    let name = "treewarden://test/a".try_into().expect("it is ASCII");
    own.subject_alt_names = vec![SanType::URI(name)];
    let own = own.signed_by(&own_key, &issuer).expect("it signs");
    let authority = authority_pem.pem();
    let own = own.pem();
    let key = own_key.serialize_pem();
    Credentials::from_pem(authority.as_bytes(), own.as_bytes(), key.as_bytes())
        .expect("they belong together")
}

/// Returns the names of all metrics of a node that uses every component.
async fn figures() -> BTreeSet<String> {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    Chaos::attach(&system, Settings::on());
    let config = NodeConfig::new("test", "a")
        .preset(Preset::Local)
        .key(Key::from_bytes([7; 32]))
        .credentials(credentials());
    let node = Node::start(&system, config).await.expect("it starts");
    let node = Arc::new(node);
    // Their children do not run, so nothing is written.
    let consensus =
        Consensus::new(node.clone(), ConsensusConfig::new(["a"], "unused")).expect("one may vote");
    let _volumes = Volumes::new(
        node.clone(),
        VolumesConfig::new("shop", &consensus, "unused"),
    );
    let world = NodeConfig::new("world", "eu")
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback();
    let _regions = Regions::join(&system, world, RegionsConfig::new("eu", ["eu", "us"]))
        .await
        .expect("it starts");
    let store = Store::open(SimulatedDisk::seeded(1).storage()).await;
    let store = store.expect("it is empty");
    store.register_metrics(&system, "orders");
    let _sharding = Sharding::new(node.clone(), ShardingConfig::new("shop", &consensus));
    let totals = Child::projection("totals", &store, Follow::all(), || Totals(Arc::default()));
    let pool = Pool::new("pool", 1, |number| worker(&number.to_string()));
    let reports = singleton::child("reports", node.clone(), SingletonConfig::default(), |_| {
        Supervisor::one_for_one("reports")
    });
    let dir = temp_dir();
    let config = AppConfig::new("shop").data_dir(dir.path().join("data"));
    let durable = App::open(&system, config.backup_dir(dir.path().join("backups"))).await;
    let mut durable = durable.expect("the directory is empty");
    let carts = build(&mut durable, Arc::default()).expect("its names are valid");
    durable
        .activity("charge", |_, _: u64| async { Ok::<u64, String>(0) })
        .expect("its name is valid");
    let app = Supervisor::one_for_one("app")
        .child(durable.child())
        .child(pool.child())
        .child(totals)
        .child(reports);
    let tree = app.start(&system).await.expect("it starts");
    let _workers = pool.find::<Order>(&tree).expect("it is there").register();
    carts.of("alice").add().await.expect("it is stored");
    until_async("the queues have started", async || {
        let families = system.metrics().read();
        families
            .iter()
            .any(|family| family.name == "app_queue_pending" && !family.samples.is_empty())
    })
    .await;
    until_async("the disk is measured", async || {
        let families = system.metrics().read();
        families
            .iter()
            .any(|family| family.name == "disk_free_bytes")
    })
    .await;
    let requests = operate.requests("shop");
    requests.record(treewarden_operate::Outcome::Ok, Duration::from_millis(1));
    system.protections().add(|| {
        Some(ProtectionSnapshot::new(
            "bank",
            "breaker",
            "open",
            Passage::Blocked,
        ))
    });
    let text = metrics::text(&*operate.reading().await);
    tree.shutdown().await;
    node.shutdown().await;
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let mut series = BTreeSet::new();
    for (one, _) in lines.clone().filter_map(|line| line.rsplit_once(' ')) {
        assert!(
            series.insert(one),
            "Prometheus takes each series once: {one}"
        );
    }
    let names = lines.filter_map(|line| line.split(['{', ' ']).next());
    names.map(str::to_owned).collect()
}

/// Returns the metric names in an expression: the words that start with `treewarden_` or
/// `process_`.
fn metrics_in(expression: &str) -> BTreeSet<String> {
    let is_part = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    let words = expression.split(|letter| !is_part(letter));
    let ours = words.filter(|word| word.starts_with("treewarden_") || word.starts_with("process_"));
    ours.map(str::to_owned).collect()
}

#[tokio::test]
async fn rules_and_dashboard_use_only_metrics_that_exist() {
    let figures = figures().await;
    let mut used: Vec<(String, String)> = Vec::new();
    for rule in rules() {
        let metrics = rule.expr.metrics().into_iter().filter(|name| name != "up");
        used.extend(metrics.map(|metric| (rule.name.to_owned(), metric)));
    }
    let board: Value =
        serde_json::from_str(&read("ops/operate/dashboards/treewarden.json")).expect("it is JSON");
    for panel in board["panels"].as_array().expect("it has panels") {
        for target in panel["targets"].as_array().into_iter().flatten() {
            let found = metrics_in(target["expr"].as_str().expect("it has an expression"));
            assert!(!found.is_empty(), "a panel without a figure: {panel}");
            used.extend(
                found
                    .into_iter()
                    .map(|metric| (panel["title"].to_string(), metric)),
            );
        }
    }
    let wrong: Vec<_> = used
        .iter()
        // These need PostgreSQL, and their drill checks them.
        .filter(|(_, metric)| !metric.starts_with("treewarden_app_database_"))
        .filter(|(_, metric)| !figures.contains(metric))
        .collect();
    assert!(
        wrong.is_empty(),
        "there is no such figure: {wrong:?}; there are {figures:?}"
    );
    assert!(used.len() > 30, "only {} uses were found", used.len());
}
