//! One of three nodes with 100,000 subscribers in 10,000 topics. `benches/topics/run` drives it.
//!
//! The arguments are the node's number and the address of the first node. The node prints its own
//! address, and then `ready`. For each line of its input, it publishes to its third of the topics,
//! and prints `done` when its subscribers have handled the messages of all nodes.

use std::time::Duration;

use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use treewarden_cluster::{Node, NodeConfig, node::Key};
use treewarden_runtime::{Actor, Context, Failure, Resync, SlowSubscriber, System};

const NODES: usize = 3;
const SUBSCRIBERS: usize = 100_000;
const TOPICS: usize = 10_000;
const MESSAGES_PER_TOPIC: usize = 20;

struct Subscriber {
    handled: usize,
    finished: UnboundedSender<()>,
}

impl Actor for Subscriber {
    type Msg = String;
    type Error = Failure;

    async fn handle(&mut self, _: String, _: &mut Context<Self>) -> Result<(), Failure> {
        self.handled += 1;
        if self.handled.is_multiple_of(MESSAGES_PER_TOPIC) {
            self.finished.send(())?;
        }
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let mut arguments = std::env::args().skip(1);
    let number: usize = arguments.next().expect("a number").parse()?;
    let seed: Option<std::net::SocketAddr> = arguments.next().map(|it| it.parse()).transpose()?;
    let config = NodeConfig::new("topics", format!("node-{number}"))
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .seeds(seed);
    let node = Node::start(&System::new("topics"), config).await?;
    println!("{}", node.local_addr());
    while node.members().len() < NODES - 1 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }

    let (finished, mut finishes) = unbounded_channel();
    let own = (number..SUBSCRIBERS).step_by(NODES);
    let mut last = None;
    for subscriber in own.clone() {
        let (handled, finished) = (0, finished.clone());
        let actor = node.system().spawn(Subscriber { handled, finished });
        let topic = node.topic::<String>(&format!("room-{}", subscriber % TOPICS))?;
        last = Some(topic.subscribe(actor.recipient(), SlowSubscriber::Wait)?);
    }
    let (notices, mut resyncs) = tokio::sync::mpsc::channel::<Resync>(1);
    last.expect("it has subscribers").on_resync(notices.into());
    resyncs.recv().await;
    println!("ready");

    let node = std::sync::Arc::new(node);
    for _ in std::io::stdin().lines() {
        tokio::spawn(publish(node.clone(), number));
        for _ in own.clone() {
            finishes.recv().await;
        }
        println!("done");
    }
    Ok(())
}

/// Takes a new handle for each message, as the shortest code does.
async fn publish(node: std::sync::Arc<Node>, number: usize) {
    let topics = (number..TOPICS).step_by(NODES);
    let names = Vec::from_iter(topics.map(|topic| format!("room-{topic}")));
    for _ in 0..MESSAGES_PER_TOPIC {
        for name in &names {
            let topic = node.topic::<String>(name).expect("the name is valid");
            let published = topic.publish("sixteen bytes...".to_owned()).await;
            assert_eq!(published.nodes, NODES - 1, "{:?}", published.missed);
        }
    }
}
