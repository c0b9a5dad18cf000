//! Many topics, in one system and on three nodes: the growth of their cost, and their memory.

use std::alloc::System as Allocator;
use std::process::Command;

use stats_alloc::{INSTRUMENTED_SYSTEM, StatsAlloc};
use tokio::runtime::Builder;
use tokio::sync::mpsc;
use tokio::time::sleep;
use treewarden_cluster::{Node, node::Preset};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Resync, SlowSubscriber, System};

use crate::members::{MILLI, settle, spawn};

#[global_allocator]
static ALLOCATOR: &StatsAlloc<Allocator> = &INSTRUMENTED_SYSTEM;

crate::meter::linear![subscriber_of_many_topics];

/// Reports each message and each notice.
struct Reader(mpsc::UnboundedSender<Event>);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Event {
    Message,
    Notice,
}

impl From<()> for Event {
    fn from((): ()) -> Self {
        Self::Message
    }
}

impl From<Resync> for Event {
    fn from(_: Resync) -> Self {
        Self::Notice
    }
}

impl Actor for Reader {
    type Msg = Event;
    type Error = Failure;

    async fn handle(&mut self, event: Event, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(self.0.send(event)?)
    }
}

/// Three nodes on loopback, and the events of all their readers.
struct Scene {
    nodes: Vec<Node>,
    sender: mpsc::UnboundedSender<Event>,
    events: mpsc::UnboundedReceiver<Event>,
}

impl Scene {
    async fn start() -> Self {
        let mut nodes: Vec<Node> = Vec::new();
        for name in ["a", "b", "c"] {
            // With short timeouts, a node would count as lost while the test keeps its thread busy.
            let config = treewarden_test_node::config(name).preset(Preset::Wan);
            let config = config.seeds(nodes.iter().map(Node::local_addr));
            nodes.push(treewarden_test_node::start_with(name, config).await);
        }
        while nodes.iter().any(|node| node.members().len() < 2) {
            sleep(10 * MILLI).await;
        }
        let (sender, events) = mpsc::unbounded_channel();
        Self {
            nodes,
            sender,
            events,
        }
    }

    fn spawn(&self, node: usize) -> ActorRef<Event> {
        self.nodes[node % 3]
            .system()
            .spawn(Reader(self.sender.clone()))
    }

    async fn subscribe(&self, node: usize, reader: &ActorRef<Event>, topic: usize) {
        let topic = self.nodes[node % 3]
            .topic::<()>(&format!("room-{topic}"))
            .unwrap();
        let subscription = topic.subscribe(reader.recipient(), SlowSubscriber::Wait);
        subscription.unwrap().on_resync(reader.recipient());
        tokio::task::coop::consume_budget().await;
    }

    /// Publishes to each topic, and returns the number of copies for other nodes.
    async fn publish(&self, topics: usize) -> usize {
        let mut copies = 0;
        for number in 0..topics {
            let topic = self.nodes[number % 3]
                .topic(&format!("room-{number}"))
                .unwrap();
            copies += topic.publish(()).await.nodes;
        }
        copies
    }

    /// Waits for `count` events of one kind, and skips the others.
    async fn expect(&mut self, event: Event, mut count: usize) {
        while count > 0 {
            count -= usize::from(self.events.recv().await == Some(event));
        }
    }
}

async fn end_all(readers: &[ActorRef<Event>]) {
    readers.iter().for_each(ActorRef::drain);
    for reader in readers {
        reader.closed().await;
    }
}

/// Runs a scenario on a runtime with sockets and the real time.
fn in_real_time(scenario: impl AsyncFnOnce() + Send) {
    let runtime = || Builder::new_current_thread().enable_all().build().unwrap();
    std::thread::scope(|scope| {
        scope.spawn(|| runtime().block_on(scenario()));
    });
}

async fn subscriber_of_many_topics(size: usize) {
    let system = System::new("test");
    let member = &spawn(&system, 1)[0];
    let subscribe = |number: usize| {
        let topic = system.topic::<()>(number.to_string()).unwrap();
        topic.subscribe(member.recipient(), SlowSubscriber::Miss)
    };
    let subscriptions = Vec::from_iter((0..2 * size).map(subscribe));
    assert!(subscriptions[..size].iter().all(|it| it.unsubscribe()));
    member.drain();
    settle().await;
    assert!(subscriptions.iter().all(|it| !it.unsubscribe()));
}

/// Gives each node a reader for each topic and one of all topics, loses a node, and drains the
/// readers. Returns the bytes that each of these steps has allocated.
async fn costs_on_three_nodes(size: usize) -> Vec<usize> {
    let mut scene = Scene::start().await;
    let allocated = || ALLOCATOR.stats().bytes_allocated;
    let mut totals = vec![allocated()];

    let mut readers = Vec::new();
    for node in 0..3 {
        let of_all = scene.spawn(node);
        for topic in 0..size {
            let reader = scene.spawn(node);
            scene.subscribe(node, &reader, topic).await;
            scene.subscribe(node, &of_all, topic).await;
            readers.push(reader);
        }
        readers.push(of_all);
    }
    scene.expect(Event::Notice, 6 * size).await;
    totals.push(allocated());

    let lost = scene.nodes.pop().unwrap().id();
    for node in &scene.nodes {
        let _ = node.agent().down(&lost.name).await;
    }
    scene.expect(Event::Notice, 4 * size).await;
    totals.push(allocated());

    end_all(&readers).await;
    totals.push(allocated());
    totals.windows(2).map(|pair| pair[1] - pair[0]).collect()
}

/// A node does not run under the meter's valgrind, so this counts allocations.
#[test]
fn cost_on_three_nodes_is_linear() {
    alone("cost_on_three_nodes_is_linear", async || {
        let small = costs_on_three_nodes(250).await;
        let large = costs_on_three_nodes(2000).await;
        println!("{small:?} bytes for 250 topics, and {large:?} for 2,000");

        // Linear work grows 8 times, and quadratic work 64 times. The cost of a notice varies by a factor
        // of about two between runs.
        assert!(
            small
                .iter()
                .zip(large)
                .all(|(small, large)| large < 24 * small)
        );
    });
}

fn bytes_in_use() -> usize {
    let stats = ALLOCATOR.stats();
    stats.bytes_allocated - stats.bytes_deallocated
}

/// Runs a scenario in a process of its own, because the allocator counts for all threads.
fn alone(test: &str, scenario: impl AsyncFnOnce() + Send) {
    const IS_ALONE: &str = "TREEWARDEN_IS_ALONE";
    if std::env::var_os(IS_ALONE).is_some() {
        return in_real_time(scenario);
    }

    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "--nocapture", &format!("topics::{test}")]);
    let output = command.env(IS_ALONE, "1").output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(text.contains("ok. 1 passed"), "{text}");
    println!("{text}");
}

/// The result includes the topics, their entries on the other nodes, and the recipients.
#[test]
fn subscription_takes_at_most_500_bytes() {
    const SUBSCRIBERS: usize = 100_000;
    const TOPICS: usize = 10_000;
    alone("subscription_takes_at_most_500_bytes", async || {
        let mut scene = Scene::start().await;
        let readers = Vec::from_iter((0..SUBSCRIBERS).map(|number| scene.spawn(number)));

        // A mailbox allocates for its first message.
        for reader in &readers {
            reader.tell(Event::Message).await.unwrap();
        }
        scene.expect(Event::Message, SUBSCRIBERS).await;
        let tasks = || {
            tokio::runtime::Handle::current()
                .metrics()
                .num_alive_tasks()
        };
        let (bytes_before, tasks_before) = (bytes_in_use(), tasks());

        for (number, reader) in readers.iter().enumerate() {
            scene.subscribe(number, reader, number % TOPICS).await;
        }
        scene.expect(Event::Notice, SUBSCRIBERS).await;
        assert_eq!(scene.publish(TOPICS).await, 2 * TOPICS);
        scene.expect(Event::Message, SUBSCRIBERS).await;

        let bytes = (bytes_in_use() - bytes_before) / SUBSCRIBERS;
        println!(
            "{bytes} bytes for each subscription, {} tasks",
            tasks() - tasks_before
        );
        assert!(bytes <= 500);
        assert!(tasks() < tasks_before + 100);
    });
}

#[test]
fn hundred_thousand_topics_work_and_are_freed() {
    const TOPICS: usize = 100_000;
    alone("hundred_thousand_topics_work_and_are_freed", async || {
        let mut scene = Scene::start().await;
        let before = bytes_in_use();

        let readers = [0, 1, 2].map(|node| scene.spawn(node));
        for topic in 0..TOPICS {
            for (node, reader) in readers.iter().enumerate() {
                scene.subscribe(node, reader, topic).await;
            }
            let local = scene.nodes[0]
                .system()
                .topic::<()>(topic.to_string())
                .unwrap();
            local.subscribe(readers[0].recipient(), SlowSubscriber::Miss);
        }
        scene.expect(Event::Notice, 3 * TOPICS).await;
        assert_eq!(scene.publish(TOPICS).await, 2 * TOPICS);
        scene.expect(Event::Message, 3 * TOPICS).await;

        // The other nodes learn of the end a moment later. The buffers of the links stay.
        end_all(&readers).await;
        drop(readers);
        let bytes = || bytes_in_use().saturating_sub(before) / TOPICS;
        for _ in 0..600 {
            if bytes() < 30 {
                break;
            }
            sleep(100 * MILLI).await;
        }
        println!("{} bytes remain for each topic", bytes());
        assert!(bytes() < 30);
    });
}
