//! A node with a worker in a group, and a singleton. It answers each order with a line that starts
//! with `ok`, or with the failure.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{sleep, timeout};
use treewarden::cluster::remote::LinkCount;
use treewarden::cluster::{Node, NodeConfig, node::Key};
use treewarden::{prelude::*, singleton::Singleton};

/// The limit for one order. On an idle machine, each takes a few seconds at most.
const LIMIT: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(300);

static HANDLED: AtomicU64 = AtomicU64::new(0);
static IS_TELLING: AtomicBool = AtomicBool::new(false);

struct Worker(String);

#[treewarden::actor(remote = "released/worker")]
impl Worker {
    #[tell]
    fn count(&self) {
        HANDLED.fetch_add(1, SeqCst);
    }

    #[ask]
    fn node(&self) -> String {
        self.0.clone()
    }

    #[ask]
    fn echo(&self, text: String) -> String {
        text
    }

    /// Lets `next` answer.
    #[ask]
    async fn forward(&mut self, next: WorkerClient, reply: Reply<String>) {
        // After an error, the caller gets `NoReply`.
        let _ = next.actor_ref().tell(WorkerMsg::Node(reply)).await;
    }
}

struct Program {
    node: Arc<Node>,
    tree: Tree,
    /// Returns the number of accepted tells.
    telling: Option<JoinHandle<Result<u64, Failure>>>,
}

#[tokio::main(worker_threads = 2)]
pub async fn run(name: &str, seeds: &[&str]) -> Result<(), Failure> {
    let mut program = Program::start(name, seeds).await?;
    while let Some(order) = spawn_blocking(|| std::io::stdin().lines().next()).await? {
        let order = order?;
        let words: Vec<&str> = order.split_whitespace().collect();
        match timeout(LIMIT, program.obey(&words)).await {
            Ok(Ok(result)) => println!("ok {result}"),
            Ok(Err(failure)) => println!("{failure:#}"),
            Err(_) => println!("timed out"),
        }
    }
    Ok(())
}

impl Program {
    async fn start(name: &str, seeds: &[&str]) -> Result<Self, Failure> {
        let seeds: Result<Vec<SocketAddr>, _> = seeds.iter().map(|seed| seed.parse()).collect();
        let config = NodeConfig::new("calls", name)
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback()
            .seeds(seeds?);
        let node = Arc::new(Node::start(&System::new(name), config).await?);

        let name = name.to_owned();
        let worker = move || std::future::ready(Ok(Worker(name.clone())));
        let for_singleton = worker.clone();
        let tree = Supervisor::one_for_one("app")
            .child(Child::actor("worker", move |_| worker()).drain(true))
            .child(Singleton::new("singleton", &node, move |_| for_singleton()))
            .start(node.system())
            .await?;
        node.groups()
            .join("workers", &tree.actor::<WorkerMsg>("worker")?)?;
        Ok(Self {
            node,
            tree,
            telling: None,
        })
    }

    async fn obey(&mut self, order: &[&str]) -> Result<String, Failure> {
        match order {
            ["address"] => return Ok(self.node.local_addr().to_string()),
            ["await", nodes] => drop(self.workers(nodes.parse()?).await),
            ["check", nodes, holder] => self.check(nodes.parse()?, holder).await?,
            ["tell", "singleton"] => self.start_telling(self.singleton()).await,
            ["tell", "workers"] => {
                let router = self
                    .node
                    .groups()
                    .router::<WorkerMsg>("workers", Routing::RoundRobin);
                self.start_telling(router.into()).await;
            }
            ["stop-telling"] => {
                sleep(PAUSE).await;
                IS_TELLING.store(false, SeqCst);
                let telling = self.telling.take().ok_or(Failure::msg("not telling"))?;
                return Ok(telling.await??.to_string());
            }
            ["restart-worker"] => {
                self.tree.terminate_child("worker").await?;
                sleep(PAUSE).await;
                self.tree.restart_child("worker").await?;
                sleep(PAUSE).await;
            }
            ["leave"] => {
                self.tree.shutdown().await;
                self.node.shutdown().await;
                self.check_links()?;
            }
            ["handled"] => {}
            _ => return Err(Failure::msg("unknown order")),
        }
        Ok(HANDLED.load(SeqCst).to_string())
    }

    fn singleton(&self) -> WorkerClient {
        self.node.groups().named("singleton").into()
    }

    async fn start_telling(&mut self, client: WorkerClient) {
        IS_TELLING.store(true, SeqCst);
        self.telling = Some(tokio::spawn(async move {
            let mut accepted = 0;
            while IS_TELLING.load(SeqCst) {
                client.count().await?;
                accepted += 1;
                sleep(Duration::from_millis(1)).await;
            }
            Ok(accepted)
        }));
        sleep(PAUSE).await;
    }

    /// Waits until this node knows the workers of this many nodes.
    async fn workers(&self, nodes: usize) -> Vec<WorkerClient> {
        loop {
            let members = self.node.groups().members::<WorkerMsg>("workers");
            if members.len() == nodes {
                return members.into_iter().map(WorkerClient::from).collect();
            }
            sleep(Duration::from_millis(20)).await;
        }
    }

    /// Calls every worker and the singleton. The replies also prove that this node's earlier tells
    /// are handled.
    async fn check(&self, nodes: usize, holder: &str) -> Result<(), Failure> {
        let workers = self.workers(nodes).await;
        for worker in &workers {
            // This is sent in fragments, in both directions.
            let text = "x".repeat(300_000);
            expect("an echo", worker.echo(text.clone()).await? == text)?;
            for next in &workers {
                let forwarded = worker.forward(next.clone()).await?;
                expect("a forwarded reply", forwarded == next.node().await?)?;
            }
        }
        expect("the holder", self.singleton().node().await? == holder)?;
        self.check_links()
    }

    fn check_links(&self) -> Result<(), Failure> {
        for what in [LinkCount::RulesBroken, LinkCount::MessagesUndecodable] {
            expect(what.kind(), self.node.counters().count(what) == 0)?;
        }
        Ok(())
    }
}

fn expect(what: &str, is_right: bool) -> Result<(), Failure> {
    if is_right {
        Ok(())
    } else {
        Err(Failure::msg(format!("{what} is wrong")))
    }
}
