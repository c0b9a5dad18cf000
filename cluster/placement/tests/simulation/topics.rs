//! Topics across nodes.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::{RemoteTellError, Window};
use treewarden_cluster::topic::{ClusterPublished, TopicError};
use treewarden_runtime::{
    Actor, Context, Failure, Mailbox, SlowSubscriber, SpawnOptions, Subscription,
};

use super::cluster::{Cluster, Kind, SECOND};

const NEWS: &str = "news";

type Received = Arc<Mutex<Vec<String>>>;

struct Reader {
    delay: Duration,
    received: Received,
}

impl Actor for Reader {
    type Msg = String;
    type Error = Failure;

    async fn handle(&mut self, line: String, _: &mut Context<Self>) -> Result<(), Failure> {
        self.received.locked().push(line);
        if !self.delay.is_zero() {
            sleep(self.delay).await;
        }
        Ok(())
    }
}

fn start(machines: usize) -> Cluster {
    let mut cluster = Cluster::new(1, machines, Duration::ZERO);
    cluster.links.window = Window::INITIAL;
    cluster.links.message_bytes_max = 100_000;
    (0..machines).for_each(|machine| cluster.start(machine, Kind::Plain));
    cluster
}

/// Adds a subscriber with a mailbox of four, which takes `delay` for each message.
fn subscribe(
    cluster: &Cluster,
    machine: usize,
    delay: Duration,
    slow: SlowSubscriber,
) -> (Received, Subscription<String>) {
    cluster.inspect(machine, |program| {
        let received = Received::default();
        let reader = Reader {
            delay,
            received: received.clone(),
        };
        let options = SpawnOptions::new().mailbox(Mailbox::bounded(4));
        let reader = program.node.system().spawn_with(options, reader).unwrap();
        let topic = program.node.topic(NEWS).unwrap();
        (received, topic.subscribe(reader.recipient(), slow).unwrap())
    })
}

/// Publishes the lines from the first machine, and returns the result of the last.
fn publish(cluster: &mut Cluster, lines: &[String]) -> ClusterPublished {
    let lines = lines.to_vec();
    cluster.on(0, async |program| {
        let topic = program.node.topic(NEWS).unwrap();
        let mut last = None;
        for line in lines {
            last = Some(topic.publish(line).await);
        }
        last.unwrap()
    })
}

fn numbers(count: usize) -> Vec<String> {
    (0..count).map(|number| number.to_string()).collect()
}

#[test]
fn each_node_with_subscribers_gets_one_copy() {
    let mut cluster = start(3);
    let add = |machine| subscribe(&cluster, machine, Duration::ZERO, SlowSubscriber::Wait);
    let readers = [0, 1, 1, 1].map(add);
    cluster.run_for(2 * SECOND);

    let published = publish(&mut cluster, &numbers(10));
    assert_eq!((published.local.delivered, published.nodes), (1, 1));
    cluster.run_for(SECOND);
    for (received, subscription) in &readers {
        assert_eq!(*received.locked(), numbers(10));
        subscription.unsubscribe();
    }

    // A node notices with the next copy that it has no subscribers.
    publish(&mut cluster, &numbers(1));
    cluster.run_for(SECOND);
    assert_eq!(publish(&mut cluster, &numbers(1)).nodes, 0);

    let (received, _) = subscribe(&cluster, 1, Duration::ZERO, SlowSubscriber::Wait);
    cluster.run_for(SECOND);
    assert_eq!(publish(&mut cluster, &numbers(1)).nodes, 1);
    cluster.run_for(SECOND);
    assert_eq!(*received.locked(), numbers(1));
}

#[test]
fn hung_subscriber_holds_up_no_other() {
    let mut cluster = start(2);
    let (_, missing) = subscribe(&cluster, 1, 3600 * SECOND, SlowSubscriber::Miss);
    let (_, removed) = subscribe(&cluster, 1, 3600 * SECOND, SlowSubscriber::Unsubscribe);
    let (received, _) = subscribe(&cluster, 1, Duration::ZERO, SlowSubscriber::Wait);
    cluster.run_for(2 * SECOND);

    publish(&mut cluster, &numbers(3000));
    cluster.run_for(SECOND);
    assert_eq!(*received.locked(), numbers(3000));
    assert_eq!(missing.missed(), 3000 - 5);
    assert!(!removed.unsubscribe());
}

#[test]
fn waiting_subscriber_slows_a_remote_publisher() {
    let mut cluster = start(2);
    let (received, _) = subscribe(&cluster, 1, SECOND / 1000, SlowSubscriber::Wait);
    cluster.run_for(2 * SECOND);

    publish(&mut cluster, &numbers(3000));
    assert!(received.locked().len() > 1500);
    cluster.run_for(3 * SECOND);
    assert_eq!(*received.locked(), numbers(3000));
}

#[test]
fn node_that_is_cut_off_is_reported_and_delays_only_briefly() {
    let mut cluster = start(3);
    let (received, _) = subscribe(&cluster, 1, Duration::ZERO, SlowSubscriber::Wait);
    subscribe(&cluster, 2, Duration::ZERO, SlowSubscriber::Wait);
    cluster.run_for(2 * SECOND);
    assert_eq!(publish(&mut cluster, &numbers(1)).nodes, 2);
    cluster.run_for(SECOND);

    cluster.partition(&[2]);
    let began = cluster.now;
    let published = publish(&mut cluster, &numbers(500));
    assert!(
        cluster.now - began < 10 * SECOND,
        "{:?}",
        cluster.now - began
    );
    let missed = (
        cluster.program(2).node.id(),
        RemoteTellError::Disconnected(()),
    );
    assert_eq!((published.nodes, published.missed), (1, vec![missed]));
    assert!(cluster.program(0).node.system().dead_letters().total() > 0);

    cluster.run_for(SECOND);
    assert_eq!(received.locked()[1..], numbers(500));
}

#[test]
fn invalid_names_types_and_messages_are_reported() {
    let mut cluster = start(2);
    subscribe(&cluster, 1, Duration::ZERO, SlowSubscriber::Wait);
    cluster.run_for(2 * SECOND);

    let published = publish(&mut cluster, &["x".repeat(100_000)]);
    let error = &published.missed[0].1;
    assert!(matches!(error, RemoteTellError::TooLarge { .. }), "{error}");

    cluster.inspect(0, |program| {
        let error = |name: &str| program.node.topic::<u64>(name).unwrap_err();
        assert_eq!(error(NEWS), TopicError::OtherType { name: NEWS.into() });
        assert_eq!(error(""), TopicError::NameLength { bytes: 0 });
        assert_eq!(
            error(&"n".repeat(194)),
            TopicError::NameLength { bytes: 194 }
        );
    });
}
