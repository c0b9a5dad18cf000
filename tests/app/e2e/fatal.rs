//! Work that kills a node of a cluster. The test runs itself again as the three nodes.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use futures_util::future::try_join_all;
use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;
use treewarden::cluster::NodeConfig;
use treewarden::cluster::node::{ConsensusSettings, Key};
use treewarden::prelude::{Supervisor, System};
use treewarden_test_support::{free_port, temp_dir, this_test, until, until_some};

/// In a node, it has the directory, the node's name, its own port and those of its peers.
const ARGUMENTS: &str = "TREEWARDEN_TEST_FATAL";
const NODES: [&str; 3] = ["n0", "n1", "n2"];

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "mine", version = 1)]
struct Mine(u64);

#[treewarden::entity(name = "mines", key = String)]
impl Mine {
    pub fn touch(&mut self) {
        self.0 += 1;
    }

    pub fn arm(&self, cx: &mut Context<Self>) {
        cx.timer("t", Duration::from_millis(1), cx.myself().explode());
    }

    /// The key `leak` ends its process as the OOM killer would. Any other overflows the stack.
    pub fn explode(&self, cx: &mut Context<Self>) {
        if cx.key() != "leak" {
            recurse(0);
        }
        for _ in 0..100 {
            std::mem::forget(std::hint::black_box(vec![1_u8; 2 << 20]));
            std::thread::sleep(Duration::from_millis(30));
        }
        std::process::exit(77);
    }
}

fn recurse(depth: u64) -> u64 {
    depth
        .checked_add(1)
        .map_or(0, |deeper| std::hint::black_box(recurse(deeper)) + 1)
}

/// Runs a node that writes its health to a file whenever it has served several keys.
async fn run_node(dir: &Path, name: &str, ports: &[&str]) {
    App::record_aborts().unwrap();
    let address = |port: &&str| SocketAddr::from(([127, 0, 0, 1], port.parse().unwrap()));
    let data = dir.join(format!("data-{name}"));
    let node = NodeConfig::new("test", name)
        .listen(address(&ports[0]))
        .seeds(ports[1..].iter().map(address))
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .consensus(ConsensusSettings::new(NODES, data.join("consensus")).unwrap());
    let config = AppConfig::new("test").data_dir(data).node(node);
    let system = System::new("test");
    let config = config.session(Duration::from_secs(6));
    let mut app = App::open(&system, config).await.unwrap();
    let mines = app.entities::<Mine>().unwrap();
    let tree = Supervisor::one_for_one("main").child(app.child());
    let _tree = tree.start(&system).await.unwrap();
    loop {
        tokio::time::sleep(Duration::from_millis(250)).await;
        let writes = (0..8).map(|key| mines.of(key.to_string()).touch().into_future());
        if try_join_all(writes).await.is_ok() {
            // The test must not read a file that is half written.
            let draft = dir.join(format!("{name}.draft"));
            std::fs::write(&draft, format!("{:?}", system.health().read())).unwrap();
            std::fs::rename(draft, dir.join(name)).unwrap();
        }
        let is_due = |key: &&str| std::fs::remove_file(dir.join(key)).is_ok();
        if let Some(key) = ["fatal", "leak"].into_iter().find(is_due) {
            drop(mines.of(key).arm().idempotency_key("k").await);
        }
    }
}

struct Node(Child);

impl Node {
    fn start(dir: &Path, node: usize, ports: &[String; 3]) -> Self {
        let ports = [0, 1, 2].map(|next| &*ports[(node + next) % 3]).join("\n");
        let test = this_test();
        let mut shell = Command::new("sh");
        shell.args(["-c", "ulimit -c 0; exec \"$@\"", "sh"]);
        shell.arg(test.get_program()).args(test.get_args());
        shell.env(
            ARGUMENTS,
            format!("{}\n{}\n{ports}", dir.display(), NODES[node]),
        );
        let log = std::fs::File::options()
            .create(true)
            .append(true)
            .open(dir.join("log"));
        Self(
            shell
                .stdout(Stdio::null())
                .stderr(log.unwrap())
                .spawn()
                .unwrap(),
        )
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        drop(self.0.kill().and_then(|()| self.0.wait()));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fatal_work_never_costs_a_cluster_its_majority() {
    if let Ok(arguments) = std::env::var(ARGUMENTS) {
        let words: Vec<_> = arguments.lines().collect();
        return run_node(words[0].as_ref(), words[1], &words[2..]).await;
    }
    let dir = temp_dir();
    let ports = NODES.map(|_| free_port().to_string());
    let read = |file| std::fs::read_to_string(dir.path().join(file)).unwrap_or_default();
    let health = || NODES.map(read);
    let mut nodes = [0, 1, 2].map(|node| Node::start(dir.path(), node, &ports));
    until("all nodes serve", || health() == ["[]"; 3]).await;
    for (trigger, report) in [
        (Some("fatal"), "cannot risk another node"),
        (None, "keeps killing its process"),
        (Some("leak"), "cannot risk another node"),
    ] {
        if let Some(trigger) = trigger {
            for name in NODES {
                std::fs::remove_file(dir.path().join(name)).unwrap();
            }
            let serves = |health: &String| !health.is_empty() && !health.contains(report);
            until("all nodes serve", || health().iter().all(serves)).await;
            std::fs::write(dir.path().join(trigger), "").unwrap();
        }
        let dead = until_some(report, async || {
            let has_ended = |&node: &usize| nodes[node].0.try_wait().unwrap().is_some();
            let dead: Vec<_> = (0..3).filter(has_ended).collect();
            assert!(dead.len() <= 1, "{}", read("log"));
            let dead = *dead.first()?;
            let is_reported = (0..3).any(|node| node != dead && health()[node].contains(report));
            is_reported.then_some(dead)
        });
        let dead = dead.await;
        nodes[dead] = Node::start(dir.path(), dead, &ports);
    }
    let log = read("log");
    let aborts = log.matches("aborting inside the command explode");
    assert_eq!(aborts.count(), 2, "{log}");
}
