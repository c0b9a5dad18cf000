//! Actors that wait for each other without a cycle, for so long that the deadlock detector examines
//! their waits several times. They begin to wait in random order.

use std::time::Duration;

use tokio::time::sleep;
use treewarden_runtime::{ActorRef, Router, Routing, SlowSubscriber, System};

use crate::members::{HOUR, MILLI, Msg, SECOND, fill, settle, shuffled, spawn, spawn_small, tell};

crate::meter::linear![
    senders_of_a_slow_publisher,
    chain_of_asks,
    relays_between_two_hubs,
    layers_of_gathers,
];

/// The detector probes a waiting actor within this time.
const LONG: Duration = Duration::from_secs(13);

/// Makes each member wait for the replies of the members with the listed numbers. A member with an
/// empty list is busy instead. It then checks that a snapshot shows no deadlock.
async fn wait_for_replies(awaited: Vec<Vec<usize>>) {
    let system = System::new("test");
    let members = spawn(&system, awaited.len());
    for (member, awaited) in shuffled(members.iter().zip(awaited)) {
        let router = Router::new(Routing::RoundRobin);
        for number in awaited {
            router.add(members[number].clone());
        }

        // Without workers, the gather fails at once.
        let job = async move {
            let gather = router.gather(|reply| Msg::Answer(MILLI, reply));
            assert!(gather.await.is_err());
            sleep(HOUR).await;
        };
        tell(member, Msg::Await(Box::pin(job)));
    }

    sleep(LONG).await;
    let roots = system.snapshot().roots;
    assert_eq!(roots.len(), members.len());
    assert!(roots.iter().all(|root| root.children.is_empty()));
    members.iter().for_each(ActorRef::kill);
    settle().await;
}

async fn senders_of_a_slow_publisher(size: usize) {
    let system = System::new("test");
    let subscribers = spawn_small(&system, size / 2);
    fill(&subscribers, 5 * SECOND).await;
    let topic = system.topic::<()>("news").unwrap();
    for subscriber in &subscribers {
        topic.subscribe(subscriber.recipient(), SlowSubscriber::Wait);
    }

    let hub = &spawn_small(&system, 1)[0];
    let publish = async move { assert_eq!(topic.publish(()).await.delivered, size / 2) };
    tell(hub, Msg::Await(Box::pin(publish)));
    settle().await;
    for sender in shuffled(spawn(&system, size / 2)) {
        let hub = hub.clone();
        let send = async move { assert!(hub.tell(Msg::Nothing).await.is_ok()) };
        tell(&sender, Msg::Await(Box::pin(send)));
    }

    settle().await;
    hub.ask(|reply| Msg::Answer(MILLI, reply)).await.unwrap();
}

async fn chain_of_asks(size: usize) {
    let links = (1..size).map(|next| vec![next]);
    wait_for_replies(links.chain([Vec::new()]).collect()).await;
}

/// Callers wait for a hub, that hub for relays, those for a second hub, and that hub for workers.
async fn relays_between_two_hubs(size: usize) {
    let count = size / 4;
    let (hub, second_hub) = (3 * count, 3 * count + 1);
    let mut awaited = vec![vec![hub]; count];
    awaited.resize(2 * count, vec![second_hub]);
    awaited.resize(3 * count, Vec::new());
    awaited.push(Vec::from_iter(count..2 * count));
    awaited.push(Vec::from_iter(2 * count..3 * count));
    wait_for_replies(awaited).await;
}

/// Each member waits for two members of the next layer.
async fn layers_of_gathers(size: usize) {
    let (width, size) = (4, size / 2);
    let places = shuffled(0..size - width).into_iter().enumerate();
    let awaited = places.map(|(number, place)| {
        let next_layer = (number / width + 1) * width;
        vec![number + width, next_layer + place % width]
    });
    let mut awaited = Vec::from_iter(awaited);
    awaited.resize(size, Vec::new());
    wait_for_replies(awaited).await;
}
