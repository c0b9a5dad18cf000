//! The views of a stateful service, in the API, in a browser and in `treewarden top`.

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use serde_json::{Value, json};
use treewarden::{
    entities::{Entity, EntityContext, Kind},
    sharding::{Sharding, ShardingConfig},
    testkit::TestCluster,
};
use treewarden_cli::top;
use treewarden_cluster::{Node, remote::RemoteMessage};
use treewarden_operate::Operate;
use treewarden_persistence::backup;
use treewarden_runtime::{Failure, Reply, System};
use treewarden_supervisor::Supervisor;
use treewarden_test_support::{lease_server::Server, temp_dir, until_async, until_some};

use crate::operate::common::{
    Worker,
    app::{MailServer, build},
    browser::Browser,
    get, node_config, serve, shop,
};

async fn fetch(page: SocketAddr, path: &str) -> Value {
    serde_json::from_str(&get(page, path).await.body).expect("it is JSON")
}

async fn top(page: SocketAddr) -> String {
    top::render(
        &fetch(page, "/api/state").await,
        &mut top::Before::default(),
    )
}

/// Takes 20 ms to reply.
struct Slow;

#[derive(serde::Serialize, serde::Deserialize)]
struct Ping(Reply<()>);

impl RemoteMessage for Ping {
    const NAME: &'static str = "ping";
    const VERSION: u32 = 1;
}

impl Entity for Slow {
    type Key = u64;
    type Msg = Ping;
    type Error = Failure;

    async fn handle(&mut self, ping: Ping, _: &mut EntityContext<Self>) -> Result<(), Failure> {
        tokio::time::sleep(Duration::from_millis(20)).await;
        ping.0.send(());
        Ok(())
    }
}

#[tokio::test]
async fn cluster_assembled_by_hand_shows_its_entities_and_collapses_internal_actors() {
    let system = System::new("shop");
    let backups = temp_dir();
    let operate = Operate::attach(&system);
    let _unsupervised = system.spawn_named("a-helper", Worker).unwrap();
    let node = Arc::new(Node::start(&system, node_config("a")).await.unwrap());
    let sharding = Sharding::new(node, ShardingConfig::by_leases("shop", Server::new())).unwrap();
    let entities = sharding.kind(Kind::new("slow", |_: &u64| Slow)).unwrap();
    let tree = Supervisor::one_for_one("shop").child(sharding.child());
    let _tree = tree.start(&system).await.unwrap();
    backup::register(&system, "orders", backups.path());
    for key in [7, 7, 7, 8] {
        entities.ask(&key, Ping).await.unwrap();
    }
    let (_server, _, page) = serve(&operate);

    let state = until_some("the hosts have reported", async || {
        let state = fetch(page, "/api/state").await;
        let service = &state["service"];
        let has_keys = service["entities"][0]["hot_keys"][0]["key"] == "7";
        let has_backups = service["backups"][0].is_object();
        (has_keys && has_backups && service["nodes"][0]["ranges"] == 256).then_some(state)
    })
    .await;
    let service = &state["service"];
    let slow = &state["service"]["entities"][0];
    assert_eq!(
        (&slow["name"], &slow["active"]),
        (&json!("slow"), &json!(2))
    );
    assert!(slow["median"].as_f64().unwrap() >= 0.018, "{slow}");
    let never = json!([{ "name": "orders", "newest": null, "drilled": null }]);
    assert_eq!(service["backups"], never);

    let rows = |state: &Value, is_collapsed: bool| -> Vec<String> {
        let rows = state["tree"]["rows"].as_array().unwrap().iter();
        let rows = rows.filter(|row| row["collapsed"] == is_collapsed);
        rows.map(|row| row["path"].as_str().unwrap().into())
            .collect()
    };
    assert_eq!(rows(&state, false), ["/shop", "/a-helper"]);
    assert!(rows(&state, true).contains(&"/$sharding".into()));
    let inside = rows(&fetch(page, "/api/state?below=/$sharding").await, false);
    let is_control = |path: &String| path.starts_with("/$sharding/shop/control#");
    assert!(inside.iter().any(is_control), "{inside:?}");
    assert_eq!(system.registry().names(), ["a-helper".into()]);

    let found = fetch(page, "/api/entity?type=slow&key=7").await.to_string();
    assert!(
        found.contains("on a: range 102,") && found.contains("idle"),
        "{found}"
    );
    let invalid = fetch(page, "/api/entity?type=slow&key=seven").await;
    assert!(
        invalid["error"]
            .as_str()
            .unwrap()
            .contains("not a valid key")
    );
    assert_eq!(get(page, "/api/entity?type=fast&key=7").await.status, 404);
    assert!(service["whole"].is_null() && service["entity_pages"] == json!([]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn views_without_data_are_hidden() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let (_server, _, page) = serve(&operate);
    crate::operate::open(&browser, page, "").await;
    browser.until_text("#tree tbody", "app").await;
    let visible =
        "return [...document.querySelectorAll('#entities, #work, #cluster, #backups, #internal')]
        .map((view) => view.checkVisibility())";
    assert_eq!(browser.run(visible).await, json!(vec![false; 5]));
}

const EVIL: &str = "<img src=x onerror=\"document.title='evil'\">\u{1b}[2J";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dashboard_and_top_show_a_healthy_cluster_and_then_its_lost_node() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let mail = Arc::new(Mutex::new(MailServer::Up));
    let server = mail.clone();
    let cluster = TestCluster::start(3, move |app| build(app, server.clone()));
    let mut cluster = cluster.await.unwrap();
    let (_server, _, page) = serve(&Operate::attach(cluster.system(0)));
    let key = until_some("the first node owns a key", async || {
        let mut keys = (0..100).map(|number| format!("{EVIL}{number}"));
        keys.find(|key| cluster.owner(key) == Some(0))
    })
    .await;
    let add = async |cluster: &TestCluster<_>| {
        let carts: &treewarden::app::Entities<crate::operate::common::app::Cart> = cluster.node(0);
        let added = async || carts.of(&key).add().await.is_ok();
        until_async("the cart has an item", added).await;
    };
    add(&cluster).await;
    crate::operate::open(&browser, page, "").await;

    browser.until_text("#verdict", "All well").await;
    browser.until_text("#entities tbody", "<img src=x").await;
    browser.until_text("#work", "all-carts").await;
    browser.until_text("#work", "timers\tworking\t1").await;
    browser.until_text("#cluster", "leader").await;
    browser.until_text("#cluster", "fully replicated").await;
    let squares = "return document.querySelectorAll('.map i').length";
    assert_eq!(browser.run(squares).await, 256);
    let find = format!(
        "document.querySelector('#entities input').value = {};
         document.querySelector('#entities form').requestSubmit()",
        json!(key)
    );
    browser.run(&find).await;
    browser.until_text("#entity-summary", "Owned by").await;
    browser.run("history.back()").await;
    browser.until_text("#work", "on all 3 nodes").await;
    assert!(!browser.text("#tree tbody").await.contains('$'));
    browser
        .run("document.querySelector('#internal').click()")
        .await;
    browser.until_text("#tree tbody", "$volumes").await;
    assert!(!browser.text("#tree tbody").await.contains('#'));
    let text = top(page).await;
    for part in [
        "\ncarts ",
        "<img",
        "outbox/mail",
        "read-model/all-carts",
        "n0 (this node)",
    ] {
        assert!(
            text.contains(part) && !text.contains('\u{1b}'),
            "{part}: {text}"
        );
    }

    *mail.lock().unwrap() = MailServer::Rejecting;
    add(&cluster).await;
    browser.until_text("#work", "dead letter").await;
    cluster.kill(2);
    browser
        .until_text("#verdict .finding h3", "member/n2")
        .await;
    browser.until_text("#verdict .effects", "volumes/").await;
    browser.until_text("#cluster", "missing a replica").await;
    let text = top(page).await;
    assert!(text.contains("NOT WELL\n  member/n2 "), "{text}");
    assert!(text.contains("effect: "), "{text}");

    let phone = json!({ "width": 360, "height": 740, "deviceScaleFactor": 2, "mobile": true });
    browser
        .command("Emulation.setDeviceMetricsOverride", phone)
        .await;
    let width = "return document.documentElement.scrollWidth";
    assert_eq!(browser.run(width).await, 360);
    assert_eq!(browser.run("return document.images.length").await, 0);
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}
