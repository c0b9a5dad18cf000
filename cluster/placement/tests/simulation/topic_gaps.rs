//! The notices of cluster topics, and the independence of topics that share a link.

use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::{LinkCount, Window};
use treewarden_cluster::topic::ClusterTopic;
use treewarden_runtime::{Actor, Context, Failure, Mailbox, Resync, SlowSubscriber};
use treewarden_supervisor::Child;

use super::cluster::{Cluster, Kind, SECOND, Stop};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Seen {
    Number(u32),
    Notice,
}

use Seen::{Notice, Number};

impl From<u32> for Seen {
    fn from(number: u32) -> Self {
        Number(number)
    }
}

impl From<Resync> for Seen {
    fn from(_: Resync) -> Self {
        Notice
    }
}

#[derive(Clone, Default)]
struct Reader {
    delay: Duration,
    /// It publishes 1,000 messages to this topic when it gets the number 0.
    echo: Option<ClusterTopic<u32>>,
    seen: Arc<Mutex<Vec<Seen>>>,
}

impl Reader {
    fn slow(delay: Duration) -> Self {
        Self {
            delay,
            ..Self::default()
        }
    }

    fn take(&self) -> Vec<Seen> {
        std::mem::take(&mut self.seen.locked())
    }

    /// Starts the reader as a child with the name of its topic, and a mailbox of four.
    fn subscribe(
        self,
        cluster: &mut Cluster,
        machine: usize,
        topic: &'static str,
        slow: SlowSubscriber,
    ) -> Self {
        let reader = self.clone();
        cluster.on(machine, async move |program| {
            let child = Child::actor(topic, move |_| ready(Ok(reader.clone())));
            let child = child.mailbox(Mailbox::bounded(4));
            program.tree.start_child(child).await.unwrap();

            let actor = program.tree.actor::<Seen>(topic).unwrap();
            let topic = program.node.topic::<u32>(topic).unwrap();
            let subscription = topic.subscribe(actor.recipient(), slow).unwrap();
            subscription.on_resync(actor.recipient());
        });
        self
    }
}

impl Actor for Reader {
    type Msg = Seen;
    type Error = Failure;

    async fn handle(&mut self, seen: Seen, _: &mut Context<Self>) -> Result<(), Failure> {
        self.seen.locked().push(seen);
        if let (Number(0), Some(echo)) = (seen, &self.echo) {
            for number in 1..=1000 {
                echo.publish(number).await;
            }
        }
        if seen != Notice && !self.delay.is_zero() {
            sleep(self.delay).await;
        }
        Ok(())
    }
}

fn start(machines: usize) -> Cluster {
    let mut cluster = Cluster::new(1, machines, Duration::ZERO);
    cluster.links.window = Window::INITIAL;
    (0..machines).for_each(|machine| cluster.start(machine, Kind::Plain));
    cluster.run_for(3 * SECOND);
    cluster
}

/// Adds a subscriber to the second machine, and waits for its first notice.
fn listen(
    cluster: &mut Cluster,
    topic: &'static str,
    reader: Reader,
    slow: SlowSubscriber,
) -> Reader {
    let reader = reader.subscribe(cluster, 1, topic, slow);
    cluster.run_until("the first notice", |_| reader.take() == [Notice]);
    reader
}

fn news(cluster: &mut Cluster) -> Reader {
    listen(cluster, "news", Reader::default(), SlowSubscriber::Wait)
}

/// Publishes from the first machine, with a new handle for each message.
fn publish(cluster: &mut Cluster, topic: &'static str, numbers: std::ops::Range<u32>) {
    cluster.on(0, async move |program| {
        for number in numbers {
            program.node.topic(topic).unwrap().publish(number).await;
        }
    });
}

fn numbers(numbers: std::ops::Range<u32>) -> Vec<Seen> {
    numbers.map(Number).collect()
}

#[test]
fn no_message_after_the_first_notice_is_missed() {
    let mut cluster = start(3);
    cluster.delay_packets(1, SECOND / 10);
    for topic in ["a", "b", "c", "d"] {
        let reader = listen(&mut cluster, topic, Reader::default(), SlowSubscriber::Wait);
        publish(&mut cluster, topic, 0..100);
        cluster.run_for(3 * SECOND);
        assert_eq!(reader.take(), numbers(0..100));
    }
}

#[test]
fn loss_of_the_last_message_causes_a_notice() {
    let mut cluster = start(2);
    let reader = news(&mut cluster);
    publish(&mut cluster, "news", 0..1);
    cluster.run_for(2 * SECOND);

    cluster.stall_links(0, true);
    publish(&mut cluster, "news", 1..2);
    cluster.run_for(SECOND / 10);
    cluster.reset(&cluster.sockets());
    cluster.run_for(SECOND / 10);
    cluster.stall_links(0, false);
    cluster.run_for(5 * SECOND);
    assert_eq!(reader.take(), [Number(0), Notice]);
}

#[test]
fn broken_link_without_a_loss_causes_no_notice() {
    let mut cluster = start(2);
    let reader = news(&mut cluster);
    for number in 0..2 {
        publish(&mut cluster, "news", number..number + 1);
        cluster.run_for(2 * SECOND);
        cluster.reset(&cluster.sockets());
        cluster.run_for(5 * SECOND);
    }
    assert_eq!(reader.take(), numbers(0..2));
}

#[test]
fn notice_follows_the_messages_that_a_stalled_link_kept() {
    let mut cluster = start(2);
    let reader = listen(
        &mut cluster,
        "news",
        Reader::default(),
        SlowSubscriber::Miss,
    );
    cluster.stall_links(0, true);
    for number in 0..100 {
        publish(&mut cluster, "news", number..number + 1);
    }
    cluster.run_for(SECOND);
    assert_eq!(reader.take(), []);

    cluster.stall_links(0, false);
    cluster.run_for(5 * SECOND);
    assert_eq!(reader.take().last(), Some(&Notice));
    publish(&mut cluster, "news", 100..101);
    cluster.run_for(2 * SECOND);
    assert_eq!(reader.take(), [Number(100)]);
}

#[test]
fn notice_of_a_lost_node_follows_the_backlog() {
    let mut cluster = start(3);
    let reader = listen(
        &mut cluster,
        "news",
        Reader::slow(SECOND),
        SlowSubscriber::Wait,
    );
    publish(&mut cluster, "news", 0..40);
    cluster.run_for(SECOND);
    cluster.kill(0);
    cluster.run_for(45 * SECOND);
    assert_eq!(reader.take(), [numbers(0..40), vec![Notice]].concat());
}

#[test]
fn subscription_outlasts_a_rejoin_of_either_node() {
    for machine in [0, 1] {
        let mut cluster = start(3);
        let reader = news(&mut cluster);
        let boot = cluster.program(machine).node.id();
        cluster.partition(&[machine]);
        cluster.run_for(30 * SECOND);
        publish(&mut cluster, "news", 0..1);
        reader.take();

        cluster.partition(&[]);
        cluster.run_for(30 * SECOND);
        assert_ne!(cluster.program(machine).node.id(), boot);
        publish(&mut cluster, "news", 1..2);
        cluster.run_for(SECOND);
        let mut seen = reader.take();
        seen.dedup();
        assert_eq!(seen, [Notice, Number(1)]);
    }
}

#[test]
fn node_that_learns_of_a_subscription_late_causes_a_second_notice() {
    let mut cluster = start(2);
    cluster.stall_links(1, true);
    let reader = news(&mut cluster);
    publish(&mut cluster, "news", 0..1);
    cluster.stall_links(1, false);
    cluster.run_for(5 * SECOND);
    assert_eq!(reader.take(), [Notice]);
}

#[test]
fn restarted_subscriber_gets_a_notice() {
    let mut cluster = start(2);
    let reader = news(&mut cluster);
    cluster.on(1, async |program| {
        program.tree.terminate_child("news").await.unwrap()
    });
    publish(&mut cluster, "news", 0..1);
    cluster.on(1, async |program| {
        _ = program.tree.restart_child("news").await.unwrap()
    });
    cluster.run_until("the notice", |_| reader.take() == [Notice]);
    publish(&mut cluster, "news", 1..2);
    cluster.run_for(2 * SECOND);
    assert_eq!(reader.take(), [Number(1)]);
}

#[test]
fn full_subscriber_neither_delays_nor_disturbs_another_topic() {
    let mut cluster = start(2);
    let slow = listen(
        &mut cluster,
        "slow",
        Reader::slow(SECOND),
        SlowSubscriber::Wait,
    );
    let other = news(&mut cluster);

    // The publisher gives up on the messages beyond its window, which must not pile up.
    cluster.on(0, async |program| {
        let topic = program.node.topic::<u32>("slow").unwrap();
        for number in 0..80 {
            let _ = timeout(SECOND / 2, topic.publish(number)).await;
        }
    });
    let began = cluster.now;
    publish(&mut cluster, "news", 0..1000);
    assert!(
        cluster.now - began < 2 * SECOND,
        "{:?}",
        cluster.now - began
    );

    cluster.run_for(70 * SECOND);
    assert_eq!(other.take(), numbers(0..1000));
    let mut seen = slow.take();
    seen.dedup();
    assert_eq!(seen, [numbers(0..64), vec![Notice]].concat());
}

#[test]
fn subscribers_that_wait_for_each_other_across_nodes_go_on() {
    let mut cluster = start(2);
    let readers = [(0, "a", "b"), (1, "b", "a")].map(|(machine, own, other)| {
        let reader = Reader {
            echo: cluster.inspect(machine, |program| program.node.topic(other).ok()),
            ..Reader::default()
        };
        reader.subscribe(&mut cluster, machine, own, SlowSubscriber::Wait)
    });
    cluster.run_for(SECOND);

    cluster.on(0, async |program| {
        for topic in ["b", "a"] {
            program.node.topic(topic).unwrap().publish(0_u32).await;
        }
    });
    cluster.run_for(50 * SECOND);
    for reader in readers {
        assert_eq!(reader.take().len(), 1002);
    }
}

#[test]
fn undecodable_message_is_counted_and_causes_a_notice() {
    let mut cluster = start(2);
    let reader = news(&mut cluster);
    cluster.on(0, async |program| {
        let topic = program.node.topic::<String>("news").unwrap();
        topic.publish("no number".into()).await;
    });
    cluster.run_for(SECOND);
    assert_eq!(reader.take(), [Notice]);
    assert_eq!(
        cluster
            .program(1)
            .node
            .counters()
            .count(LinkCount::MessagesUndecodable),
        1
    );
}

#[test]
fn graceful_stop_of_a_publisher_loses_nothing() {
    let mut cluster = start(3);
    let reader = news(&mut cluster);
    cluster.delay_packets(0, SECOND / 10);
    publish(&mut cluster, "news", 0..50);
    cluster.stop(0, Stop::NodeFirst);
    cluster.run_for(5 * SECOND);
    assert_eq!(reader.take()[..50], numbers(0..50));
}

/// Checks that the topic `news` passes 1,000 messages promptly.
fn assert_news_flows(cluster: &mut Cluster, reader: &Reader) {
    let node = cluster.program(0).node.clone();
    drop(cluster.spawn(0, async move {
        for number in 0..1000_u32 {
            node.topic("news").unwrap().publish(number).await;
        }
    }));
    cluster.run_for(2 * SECOND);

    // A publish that is cancelled on a full link causes a notice in all topics.
    let mut seen = reader.take();
    seen.retain(|seen| *seen != Notice);
    assert_eq!(seen.len(), 1000);
}

#[test]
fn many_cancelled_publishes_do_not_delay_another_topic() {
    let mut cluster = start(2);
    listen(
        &mut cluster,
        "slow",
        Reader::slow(1000 * SECOND),
        SlowSubscriber::Wait,
    );
    let other = news(&mut cluster);

    cluster.on(0, async |program| {
        let topic = program.node.topic::<u32>("slow").unwrap();
        for number in 0..1000 {
            let _ = timeout(SECOND / 100, topic.publish(number)).await;
        }
    });
    assert_news_flows(&mut cluster, &other);
}

#[test]
fn cancelled_publishes_do_not_pile_up_behind_a_hung_subscriber() {
    let mut cluster = start(2);
    let hung = Reader::slow(1000 * SECOND);
    listen(&mut cluster, "slow", hung, SlowSubscriber::Wait);

    for _ in 0..50 {
        let topic = cluster.inspect(0, |program| program.node.topic::<u32>("slow").unwrap());
        drop(cluster.spawn(0, async move {
            for number in 0..60 {
                let _ = timeout(SECOND / 10, topic.publish(number)).await;
            }
        }));
    }
    cluster.run_for(8 * SECOND);

    let snapshot = cluster.inspect(1, |program| program.node.system().snapshot());
    let mut actors = snapshot.roots.iter();
    let relay = actors.find(|actor| actor.path.contains("topic/slow"));
    let queued = relay.unwrap().queue_depth.unwrap();
    assert!(queued < 1500, "{queued} messages wait in the relay");
}

#[test]
fn many_waiting_publishers_do_not_delay_another_topic() {
    let mut cluster = start(2);
    listen(
        &mut cluster,
        "slow",
        Reader::slow(SECOND / 10),
        SlowSubscriber::Wait,
    );
    let other = news(&mut cluster);

    // When the first window has passed, all the others want to send at once.
    for number in 0..1000_u32 {
        let node = cluster.program(0).node.clone();
        drop(cluster.spawn(0, async move {
            node.topic("slow").unwrap().publish(number).await;
        }));
    }
    cluster.run_for(8 * SECOND);
    assert_news_flows(&mut cluster, &other);
}

#[test]
fn subscriber_that_outlives_its_node_gets_a_notice() {
    let mut cluster = start(2);
    let reader = news(&mut cluster);
    publish(&mut cluster, "news", 0..1);
    cluster.on(1, async |program| program.node.shutdown().await);
    cluster.run_for(3 * SECOND);
    assert_eq!(reader.take(), [Number(0), Notice]);
}
