//! Topics across nodes.

use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::node::Preset;
use treewarden_cluster::remote::{RemoteTellError, Window};
use treewarden_cluster::topic::{ClusterPublished, TopicError};
use treewarden_runtime::{
    Actor, Context, Failure, Mailbox, SlowSubscriber, SpawnOptions, Subscription,
};
use treewarden_supervisor::Child;

use super::cluster::{Cluster, Kind, SECOND, Stop};
use super::process::now;

const NEWS: &str = "news";

type Received = Arc<Mutex<Vec<String>>>;

#[derive(Clone)]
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

/// Adds a slow subscriber of these topics to the tree of the second machine, as a child that drains.
fn subscribe_child(cluster: &mut Cluster, topics: &'static [&str]) -> Received {
    let received = Received::default();
    let reader = Reader {
        delay: SECOND / 1000,
        received: received.clone(),
    };
    cluster.on(1, async move |program| {
        let child = Child::actor("reader", move |_| ready(Ok(reader.clone())));
        let child = child.mailbox(Mailbox::bounded(4)).drain(true);
        program.tree.start_child(child).await.unwrap();

        let reader = program.tree.actor::<String>("reader").unwrap();
        for name in topics {
            let topic = program.node.topic::<String>(name).unwrap();
            let subscribed = topic.subscribe(reader.recipient(), SlowSubscriber::Wait);
            subscribed.unwrap();
        }
    });
    cluster.run_for(2 * SECOND);
    received
}

/// Publishes 500 lines while the third machine is paused. Returns how long that took, and how many
/// copies were missed.
fn publish_during_pause(cluster: &mut Cluster) -> (Duration, u64) {
    cluster.run_for(2 * SECOND);
    assert_eq!(publish(cluster, &numbers(1)).nodes, 2);
    cluster.run_for(SECOND);

    let node = cluster.program(0).node.clone();
    let publishing = cluster.spawn(0, async move {
        let topic = node.topic(NEWS).unwrap();
        let began = now();
        let mut missed = 0;
        for line in numbers(500) {
            missed += topic.publish(line).await.missed.len() as u64;
        }
        assert_eq!(node.system().dead_letters().total(), missed);
        (now() - began, missed)
    });
    cluster.pause(2, 12 * SECOND);
    cluster.join(publishing)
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
fn hung_node_without_waiting_subscribers_holds_up_no_other() {
    let mut cluster = start(3);
    let (received, _) = subscribe(&cluster, 1, Duration::ZERO, SlowSubscriber::Wait);
    subscribe(&cluster, 2, Duration::ZERO, SlowSubscriber::Miss);
    let (_, ended) = subscribe(&cluster, 2, Duration::ZERO, SlowSubscriber::Wait);
    ended.unsubscribe();

    let (time, missed) = publish_during_pause(&mut cluster);
    assert!(time < SECOND, "{time:?}");
    assert!(missed >= 500 - 64, "{missed}");
    assert_eq!(received.locked()[1..], numbers(500));
}

#[test]
fn hung_node_with_a_waiting_subscriber_delays_until_unreachable() {
    let mut cluster = start(3);
    subscribe(&cluster, 1, Duration::ZERO, SlowSubscriber::Wait);
    subscribe(&cluster, 2, Duration::ZERO, SlowSubscriber::Wait);

    let (time, _) = publish_during_pause(&mut cluster);
    assert!((SECOND..6 * SECOND).contains(&time), "{time:?}");
}

#[test]
fn burst_beyond_the_window_reaches_a_healthy_node_that_may_miss() {
    let mut cluster = start(2);
    let (received, subscription) = subscribe(&cluster, 1, Duration::ZERO, SlowSubscriber::Miss);
    cluster.run_for(2 * SECOND);

    publish(&mut cluster, &numbers(1000));
    cluster.run_for(SECOND);
    assert_eq!(received.locked().len() as u64 + subscription.missed(), 1000);
}

#[test]
fn drain_of_a_subscriber_includes_the_backlog_of_its_node() {
    for order in [Stop::TreeFirst, Stop::NodeFirst, Stop::System] {
        let mut cluster = start(2);

        // The drain must not end with the topic that has no backlog.
        let received = subscribe_child(&mut cluster, &["quiet", NEWS]);
        assert_eq!(publish(&mut cluster, &numbers(1000)).missed, []);
        cluster.stop(1, order);
        assert_eq!(received.locked().len(), 1000, "{order:?}");
    }
}

#[test]
fn publisher_learns_that_all_subscribers_of_a_node_are_stopped() {
    let mut cluster = start(2);
    let received = subscribe_child(&mut cluster, &[NEWS]);
    cluster.on(1, async |program| {
        program.tree.terminate_child("reader").await.unwrap();
    });
    let published = publish(&mut cluster, &numbers(1));
    assert_eq!((published.nodes, published.missed.len()), (0, 1));

    cluster.on(1, async |program| {
        program.tree.restart_child("reader").await.unwrap();
    });
    cluster.run_for(SECOND);
    assert_eq!(publish(&mut cluster, &numbers(2)).nodes, 1);
    cluster.run_for(SECOND);
    assert_eq!(*received.locked(), numbers(2));
}

#[test]
fn drain_waits_for_the_messages_behind_a_slow_subscriber() {
    let mut cluster = start(2);
    subscribe(&cluster, 1, SECOND / 4, SlowSubscriber::Wait);
    let received = subscribe_child(&mut cluster, &[NEWS]);

    // The slow subscriber accepts the last message after four seconds.
    publish(&mut cluster, &numbers(21));
    cluster.on(1, async |program| {
        program.tree.terminate_child("reader").await.unwrap();
    });
    assert_eq!(*received.locked(), numbers(21));
}

#[test]
fn shutdown_timeout_ends_a_drain_behind_a_hung_subscriber() {
    let mut cluster = start(2);
    subscribe(&cluster, 1, 3600 * SECOND, SlowSubscriber::Wait);
    subscribe_child(&mut cluster, &[NEWS]);
    publish(&mut cluster, &numbers(10));

    let began = cluster.now;
    cluster.on(1, async |program| {
        program.tree.terminate_child("reader").await.unwrap();
    });
    assert!(cluster.now - began < 6 * SECOND);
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
        let _in_use = program.node.topic::<String>(NEWS).unwrap();
        let error = |name: &str| program.node.topic::<u64>(name).unwrap_err();
        assert_eq!(error(NEWS), TopicError::OtherType { name: NEWS.into() });
        assert_eq!(error(""), TopicError::NameLength { bytes: 0 });
        assert_eq!(
            error(&"n".repeat(194)),
            TopicError::NameLength { bytes: 194 }
        );
    });
}

#[test]
fn distant_node_gets_all_of_the_first_burst() {
    let mut cluster = Cluster::new(1, 2, Duration::ZERO);
    cluster.preset = Preset::Wan;
    (0..2).for_each(|machine| cluster.start(machine, Kind::Plain));
    let received = cluster.inspect(1, |program| {
        let received = Received::default();
        let reader = program.node.system().spawn(Reader {
            delay: Duration::ZERO,
            received: received.clone(),
        });
        let topic = program.node.topic::<String>(NEWS).unwrap();
        let subscribed = topic.subscribe(reader.recipient(), SlowSubscriber::Miss);
        subscribed.unwrap();
        received
    });
    cluster.run_for(10 * SECOND);

    (0..2).for_each(|machine| cluster.delay_packets(machine, SECOND / 4));
    publish(&mut cluster, &numbers(500));
    cluster.run_for(5 * SECOND);
    assert_eq!(received.locked().len(), 500);
}
