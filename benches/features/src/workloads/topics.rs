//! Topics in one process and between nodes, and presence.

use std::sync::Arc;

use treewarden::runtime::{ActorRef, SlowSubscriber, System};

use super::{pause, unknown};
use crate::actors::channel::{Channel, Plain};
use crate::actors::listener::{Listener, received_by};
use crate::actors::witness::{LOBBY, WitnessClient, WitnessMsg};
use crate::run::Run;
use crate::worker::cluster::{Cluster, topic_name};
use crate::worker::job::{callers, in_batches, then};
use crate::worker::timer::Timer;

/// Returns a job that publishes lines, and waits until all subscribers have them. An operation is one
/// delivery. The last expression uses the listed values, and returns the bytes that were received.
macro_rules! publishes {
    ($subscribers:ident, $bytes:ident, $topic:ident, |$line:ident| $publish:expr,
     [$($value:ident),*], $received:expr) => {{
        let text = "x".repeat($bytes as usize);
        let job = callers!(1, [text, $topic], |_number| {
            let $line = text.clone();
            $publish
        });
        let job = then!(job, [$topic $(, $value)*], |lines| {
            let $line = String::new();
            $publish;
            assert_eq!($received, lines * $bytes * $subscribers);
        });
        in_batches($subscribers, job)
    }};
}

pub(super) async fn local(
    timer: Timer,
    system: &System,
    on: &str,
    subscribers: u64,
    bytes: u64,
) -> Run {
    let job = match on {
        "topic" => {
            let topic = system.topic::<String>("news").unwrap();
            for _ in 0..subscribers {
                let listener = system.spawn(Listener::default());
                topic.subscribe(listener.recipient(), SlowSubscriber::Wait);
            }
            publishes!(
                subscribers,
                bytes,
                topic,
                |line| topic.publish(line).await,
                [],
                received_by(subscribers).await
            )
        }
        "tokio" => {
            let channels: Arc<[Channel]> = (0..subscribers).map(|_| Channel::new(0)).collect();
            publishes!(
                subscribers,
                bytes,
                channels,
                |line| for channel in channels.iter() {
                    channel.tell(Plain::Line(line.clone())).await;
                },
                [],
                received_by(subscribers).await
            )
        }
        _ => unknown(on),
    };
    timer.measure(job).await
}

/// Publishes to subscribers that are all on the other node.
pub(super) async fn remote(timer: Timer, cluster: &Cluster, subscribers: u64, bytes: u64) -> Run {
    let topic = cluster
        .node
        .topic::<String>(&topic_name(subscribers))
        .unwrap();
    let sink = cluster.sink("direct");

    // A node learns of other nodes' subscribers only after its first use of a topic.
    while topic.publish(String::new()).await.nodes == 0 {
        pause().await;
    }
    assert_eq!(sink.received(subscribers).await.unwrap(), 0);

    let job = publishes!(
        subscribers,
        bytes,
        topic,
        |line| assert_eq!(topic.publish(line).await.nodes, 1),
        [sink],
        sink.received(subscribers).await.unwrap()
    );
    timer.measure(job).await
}

/// All members join, and then all leave. Each step ends when a watch on the other node has reported
/// it. An operation is the join and the leave of one member.
pub(super) async fn presence(timer: Timer, cluster: &Cluster, members: u64, bytes: u64) -> Run {
    let node = &cluster.node;
    let lobby = node.presence::<String>(LOBBY).unwrap();
    let witness = WitnessClient::from(node.groups().named::<WitnessMsg>("witness"));
    let session = |number: u64| {
        (
            format!("user-{number}"),
            node.system().spawn(Listener::default()),
        )
    };
    let sessions: Arc<[(String, ActorRef<String>)]> = (0..members).map(session).collect();

    let job = callers!(1, [lobby, witness, sessions], |_number| {
        for (key, session) in sessions.iter() {
            lobby
                .join(session, key, "x".repeat(bytes as usize))
                .unwrap();
        }
        assert_eq!(witness.wait_for(members).await.unwrap(), members * bytes);

        for (key, session) in sessions.iter() {
            assert!(lobby.leave(session, key));
        }
        assert_eq!(witness.wait_for(0).await.unwrap(), 0);
    });
    timer.measure(in_batches(members, job)).await
}
