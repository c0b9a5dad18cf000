//! Times the joins, the loss of a node and the leaves of many subscribers, at two sizes.
//!
//! Three nodes run in this process. Each topic has ten subscribers, which are also present in it, and
//! each node watches the presence of every topic. A step ends when all nodes have seen its effect.

use std::time::{Duration, Instant};

use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::coop::consume_budget;
use treewarden_cluster::presence::PresenceUpdate;
use treewarden_cluster::{Node, NodeConfig, node::Key};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Resync, SlowSubscriber, System};

const NODES: usize = 3;
const SUBSCRIBERS_PER_TOPIC: usize = 10;
const SIZES: [usize; 2] = [12_000, 102_000];

#[derive(Clone, Copy, PartialEq)]
enum Event {
    Notice,
    Joined,
    Left,
}

impl From<()> for Event {
    fn from((): ()) -> Self {
        unreachable!("no message is published")
    }
}

impl From<Resync> for Event {
    fn from(_: Resync) -> Self {
        Self::Notice
    }
}

/// An event, with the number of the node that has seen it.
type Seen = (usize, Event);

struct Subscriber {
    node: usize,
    seen: UnboundedSender<Seen>,
}

impl Actor for Subscriber {
    type Msg = Event;
    type Error = Failure;

    async fn handle(&mut self, event: Event, _: &mut Context<Self>) -> Result<(), Failure> {
        let _ = self.seen.send((self.node, event));
        Ok(())
    }
}

async fn start_nodes() -> Result<Vec<Node>, Failure> {
    let mut nodes: Vec<Node> = Vec::new();
    for number in 0..NODES {
        let config = NodeConfig::new("topics", format!("node-{number}"))
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback()
            .seeds(nodes.iter().map(Node::local_addr));
        nodes.push(Node::start(&System::new("topics"), config).await?);
    }

    while nodes.iter().any(|node| node.members().len() < NODES - 1) {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    Ok(nodes)
}

fn watch(nodes: &[Node], topic: &str, seen: &UnboundedSender<Seen>) -> Result<(), Failure> {
    for (number, node) in nodes.iter().enumerate() {
        let mut watch = node.presence::<u32>(topic)?.watch();
        let seen = seen.clone();
        tokio::spawn(async move {
            while let Some(update) = watch.next().await {
                let (event, count) = match update {
                    PresenceUpdate::Snapshot(members) => (Event::Joined, members.len()),
                    PresenceUpdate::Joined(_) => (Event::Joined, 1),
                    PresenceUpdate::Left(_) => (Event::Left, 1),
                };
                (0..count).for_each(|_| _ = seen.send((number, event)));
            }
        });
    }
    Ok(())
}

/// Waits until the first `nodes` nodes have seen each of these events as often as stated.
async fn expect(events: &mut UnboundedReceiver<Seen>, nodes: usize, expected: &[(Event, usize)]) {
    let mut missing = expected.to_vec();
    while missing.iter().any(|(_, count)| *count > 0) {
        let (node, event) = events.recv().await.expect("the caller has a sender");
        let counted = missing.iter_mut().find(|(other, _)| *other == event);
        if let Some((_, count)) = counted.filter(|_| node < nodes) {
            *count = count.saturating_sub(1);
        }
    }
}

fn report(step: &str, began: Instant, subscribers: usize) {
    let time = began.elapsed();
    let each = time / subscribers as u32;
    println!("{step:>14}: {subscribers:>6} subscribers in {time:>8.1?}, {each:>6.1?} each");
}

async fn measure(size: usize) -> Result<(), Failure> {
    let mut nodes = start_nodes().await?;
    let (seen, mut events) = unbounded_channel();
    let topic_of = |subscriber: usize| format!("room-{}", subscriber / SUBSCRIBERS_PER_TOPIC);
    for subscriber in (0..size).step_by(SUBSCRIBERS_PER_TOPIC) {
        watch(&nodes, &topic_of(subscriber), &seen)?;
    }
    let spawn = |subscriber: usize| {
        let (node, seen) = (subscriber % NODES, seen.clone());
        nodes[node].system().spawn(Subscriber { node, seen })
    };
    let actors: Vec<ActorRef<Event>> = (0..size).map(spawn).collect();

    let began = Instant::now();
    for (number, actor) in actors.iter().enumerate() {
        let topic = nodes[number % NODES].topic::<()>(&topic_of(number))?;
        let subscription = topic.subscribe(actor.recipient(), SlowSubscriber::Wait)?;
        subscription.on_resync(actor.recipient());
        consume_budget().await;
    }
    expect(&mut events, NODES, &[(Event::Notice, size)]).await;
    report("subscribe", began, size);

    let began = Instant::now();
    for (number, actor) in actors.iter().enumerate() {
        let presence = nodes[number % NODES].presence::<u32>(&topic_of(number))?;
        presence.join(actor, &format!("user-{number}"), 0)?;
        consume_budget().await;
    }
    expect(&mut events, NODES, &[(Event::Joined, NODES * size)]).await;
    report("join", began, size);

    // The others declare the node down at once, so the time has no part of the failure detector.
    let per_node = size / NODES;
    let lost = nodes.pop().expect("there are three").id();
    let began = Instant::now();
    for node in &nodes {
        let _ = node.agent().down(&lost.name).await;
    }
    let remaining = NODES - 1;
    let expected = [Event::Notice, Event::Left].map(|event| (event, remaining * per_node));
    expect(&mut events, remaining, &expected).await;
    report("lose a node", began, per_node);

    let began = Instant::now();
    let leavers = actors.iter().enumerate();
    for (_, actor) in leavers.filter(|(number, _)| number % NODES < remaining) {
        actor.drain();
        consume_budget().await;
    }
    let leaves = remaining * per_node;
    expect(&mut events, remaining, &[(Event::Left, remaining * leaves)]).await;
    report("leave", began, leaves);
    Ok(())
}

fn main() -> Result<(), Failure> {
    // Each size has its own runtime, so no task of the previous one competes with it.
    for size in SIZES {
        tokio::runtime::Runtime::new()?.block_on(measure(size))?;
    }
    Ok(())
}
