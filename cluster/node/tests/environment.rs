//! Nodes that are configured by variables.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_runtime::{Actor, Context, Failure, Reply, System};
use treewarden_test_support::{soon, until};
use treewarden_testkit::LogCapture;

const SECRET: &str = "TREEWARDEN__CLUSTER_SECRET";
const SEEDS: &str = "TREEWARDEN__CLUSTER_SEEDS";
const MEMBERS_MIN: &str = "TREEWARDEN__CLUSTER_MEMBERS_MIN";
const NAME: &str = "TREEWARDEN__NODE_NAME";
const LISTEN: &str = "TREEWARDEN__CLUSTER_LISTEN";
const ADVERTISE: &str = "TREEWARDEN__CLUSTER_ADVERTISE";
const NODE_FILE: &str = "TREEWARDEN__NODE_FILE";

const OLD: &str = "the-old-secret-0123456789abcdef-0123456789";
const NEW: &str = "the-new-secret-0123456789abcdef-0123456789";

#[derive(Serialize, Deserialize)]
struct Ping(Reply<()>);

impl RemoteMessage for Ping {
    const NAME: &'static str = "test/ping";
    const VERSION: u32 = 1;
}

struct Echo;

impl Actor for Echo {
    type Msg = Ping;
    type Error = Failure;

    async fn handle(&mut self, Ping(reply): Ping, _: &mut Context<Self>) -> Result<(), Failure> {
        reply.send(());
        Ok(())
    }
}

async fn config(variables: &[(&str, &str)]) -> Result<NodeConfig, Failure> {
    NodeConfig::from_variables("game", variables.iter().copied()).await
}

async fn error(variables: &[(&str, &str)]) -> String {
    let failure = config(variables).await.unwrap_err();
    assert!(failure.is_permanent());
    format!("{failure:?}")
}

/// Starts a node on a free port. Without `seed`, it waits for the others to contact it.
async fn start(secret: &str, seed: Option<SocketAddr>) -> Node {
    let seed = seed.map_or("file:no-seeds-yet".to_owned(), |seed| seed.to_string());
    let variables = [(SECRET, secret), (SEEDS, &seed), (LISTEN, "127.0.0.1:0")];
    let system = System::new("game");
    let node = Node::start(&system, config(&variables).await.unwrap());
    let node = node.await.unwrap();
    let echo = system.spawn_named("echo", Echo).unwrap();
    node.expose("echo", &echo).unwrap();
    node
}

#[tokio::test]
async fn nodes_call_each_other_in_each_step_of_a_rotation() {
    let steps = [
        OLD.to_owned(),
        format!("{OLD},{NEW}"),
        format!("{NEW}, {OLD}"),
        NEW.to_owned(),
    ];
    for pair in steps.windows(2) {
        let before = start(&pair[0], None).await;
        let after = start(&pair[1], Some(before.local_addr())).await;

        for (from, to) in [(&before, &after), (&after, &before)] {
            until("the nodes have met", || !from.members().is_empty()).await;
            soon(from.remote(&to.id(), "echo").ask(Ping)).await.unwrap();
        }
    }
}

#[tokio::test]
async fn single_replica_joins_if_one_member_is_enough() {
    let variables = [
        (SECRET, OLD),
        (SEEDS, "file:no-seeds"),
        (LISTEN, "127.0.0.1:0"),
        (MEMBERS_MIN, "1"),
    ];
    let node = Node::start(&System::new("game"), config(&variables).await.unwrap()).await;
    soon(node.unwrap().joined()).await.unwrap();
}

#[tokio::test]
async fn certificate_of_another_secret_opens_no_link() {
    let first = start(OLD, None).await;
    let seed = first.local_addr().to_string();
    let variables = [(SECRET, NEW), (SEEDS, &seed), (LISTEN, "127.0.0.1:0")];
    let gossip_keys = treewarden_certs::ClusterSecret::parse(OLD)
        .unwrap()
        .keyring("game");
    let config = config(&variables).await.unwrap().keyring(gossip_keys);
    let second = Node::start(&System::new("game"), config).await.unwrap();

    until("the nodes have met", || !second.members().is_empty()).await;
    let answer = soon(second.remote(&first.id(), "echo").ask(Ping)).await;
    assert!(answer.is_err());
}

#[tokio::test]
async fn node_is_named_after_its_address_unless_it_has_a_name() {
    let name = async |more: &[(&str, &str)]| {
        let variables = [
            &[(SECRET, OLD), (SEEDS, "127.0.0.1:7000, 127.0.0.2:7000\n")],
            more,
        ];
        config(&variables.concat()).await.unwrap().name().to_owned()
    };

    assert_eq!(name(&[]).await, "127.0.0.1-7000");
    assert_eq!(name(&[(NAME, ""), (LISTEN, "")]).await, "127.0.0.1-7000");
    assert_eq!(name(&[(LISTEN, ":7001")]).await, "127.0.0.1-7001");
    assert_eq!(name(&[(ADVERTISE, "192.0.2.7")]).await, "192.0.2.7-7000");
    assert_eq!(
        name(&[(ADVERTISE, "2001:db8::7"), (LISTEN, "[::]:7001")]).await,
        "2001-db8--7-7001"
    );
    assert_eq!(
        name(&[(NAME, "game-5d8f7-x2x9q")]).await,
        "game-5d8f7-x2x9q"
    );
}

#[tokio::test]
async fn node_without_variables_is_alone_on_loopback() {
    let config = config(&[]).await.unwrap();
    let node = Node::start(&System::new("game"), config).await.unwrap();
    assert!(node.local_addr().ip().is_loopback());
}

#[tokio::test]
async fn text_of_a_file_is_read_unless_there_is_another_source() {
    let text = ("NODE_CONFIG", "cluster = 'game'\nnode = 'game-0'");
    assert_eq!(config(&[text]).await.unwrap().name(), "game-0");

    let with_secret = [text, (SECRET, OLD), (SEEDS, "127.0.0.1:7000"), (NAME, "a")];
    assert_eq!(config(&with_secret).await.unwrap().name(), "a");
}

#[tokio::test]
async fn mistake_in_the_variables_starts_no_cluster_of_one() {
    let seeds = (SEEDS, "127.0.0.1:7000");
    for (variables, expected) in [
        (&[(NODE_FILE, "")][..], "is empty"),
        (&[(NODE_FILE, "missing.toml")], "missing.toml"),
        (&[(NODE_FILE, "a.toml"), (SECRET, OLD)], "unset one"),
        (&[("TREEWARDEN_NODE_FILE", "a.toml")], "two underscores"),
        (&[("TREEWARDEN_CLUSTER_SECRET", OLD)], "two underscores"),
        (&[("NODE_CONFIG", "node = 'a'")], "NODE_CONFIG: cluster"),
        (&[seeds], "is set without TREEWARDEN__CLUSTER_SECRET"),
        (&[(SECRET, OLD)], "is set without TREEWARDEN__CLUSTER_SEEDS"),
        (&[(SECRET, ""), seeds], "`treewarden secret`"),
        (&[(SECRET, "hunter2"), seeds], "has 7 characters"),
        (&[(SECRET, OLD), (SEEDS, "127.0.0.1:7000,game")], "seed 2"),
        (&[(SECRET, OLD), seeds, (NAME, "a b")], NAME),
        (&[(SECRET, OLD), seeds, (LISTEN, "7000")], LISTEN),
        (&[(SECRET, OLD), seeds, (MEMBERS_MIN, "0")], MEMBERS_MIN),
        (&[(SECRET, OLD), seeds, (ADVERTISE, "0.0.0.0")], ADVERTISE),
    ] {
        let error = error(variables).await;
        assert!(error.contains(expected), "{error}");
        assert!(error.matches("os error").count() <= 1, "{error}");
    }
}

#[tokio::test]
async fn unused_variable_is_named_in_a_warning() {
    let log = LogCapture::start(tracing::Level::WARN);
    for (name, hint) in [
        ("TREEWARDEN__NODEFILE", NODE_FILE),
        ("TREEWARDEN__NODE__FILE", NODE_FILE),
        ("treewarden__node_file", NODE_FILE),
        ("TREEWARDEN_NODE_NAME", NAME),
        ("TREEWARDEN__SEEDS", SEEDS),
        ("TREEWARDEN__OPERATE", "no such variable"),
        (LISTEN, "only together with"),
    ] {
        config(&[(name, "x")]).await.unwrap();
        let warnings = log.take();
        assert_eq!(warnings.len(), 1, "{name}");
        assert!(warnings[0].message.contains(name), "{warnings:?}");
        assert!(warnings[0].message.contains(hint), "{warnings:?}");
    }

    let of_dev = [
        ("TREEWARDEN_DEV_READY_FILE", "n1.ready"),
        ("TREEWARDEN__OPERATE", "x"),
    ];
    config(&of_dev).await.unwrap();
    config(&[("TREEWARDEN_TOKEN", "x"), ("PATH", "x")])
        .await
        .unwrap();
    assert!(log.take().is_empty());

    config(&[("KUBERNETES_SERVICE_HOST", "x")]).await.unwrap();
    assert!(log.take()[0].message.contains("each pod"));
}

#[tokio::test]
async fn text_of_a_node_file_beside_a_secret_is_named_in_a_warning() {
    let log = LogCapture::start(tracing::Level::WARN);
    let text = ("NODE_CONFIG", "cluster = 'game'");
    config(&[(SECRET, OLD), (SEEDS, "127.0.0.1:7000"), text])
        .await
        .unwrap();
    assert!(log.take()[0].message.contains("ignores NODE_CONFIG"));
}

#[tokio::test]
async fn secret_appears_in_no_log_or_error_even_in_the_wrong_variable() {
    let log = LogCapture::start(tracing::Level::TRACE);
    let mut shown = String::new();
    let three = [OLD; 3].join(",");
    for wrong in [
        (SEEDS, OLD),
        (LISTEN, OLD),
        (ADVERTISE, OLD),
        (SECRET, &OLD[..20]),
        (SECRET, &three),
        ("TREEWARDEN__SECRET", OLD),
    ] {
        let variables = [(SECRET, OLD), (SEEDS, "127.0.0.1:7000"), wrong];
        shown += &format!("{:?}", config(&variables).await);
    }
    let node = start(OLD, None).await;

    shown += &format!("{node:?} {:?}", log.lines());
    assert!(shown.contains("TREEWARDEN__SECRET"));
    assert!(!shown.contains(&OLD[..20]), "{shown}");
}

#[tokio::test]
async fn secret_in_a_file_works_like_the_same_one_in_a_variable() {
    let directory = treewarden_test_support::temp_dir();
    let file = directory.path().join("secret");
    std::fs::write(&file, format!("{OLD}\n")).unwrap();
    let first = start(OLD, None).await;

    let seed = first.local_addr().to_string();
    let in_file = ("TREEWARDEN__CLUSTER_SECRET_FILE", file.to_str().unwrap());
    let config = config(&[in_file, (SEEDS, &seed), (LISTEN, "127.0.0.1:0")]).await;
    let second = Node::start(&System::new("game"), config.unwrap())
        .await
        .unwrap();
    until("they know each other", || {
        !second.agent().members().is_empty()
    })
    .await;

    assert!(error(&[in_file, (SECRET, NEW)]).await.contains("unset one"));
}
