//! Slow and paused nodes, broken links, and a sharding child that is killed.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::lease::Lease;
use treewarden_cluster::transport::{Direction, Impairment};
use treewarden_sharding::Sharding;
use treewarden_supervisor::Supervisor;

use crate::lab::{CounterMsg, Lab, Part, SAFETY_NET, healthy, soon, until};

/// Asks until the entity replies, and returns the name of its node.
async fn owner(from: &Part, key: u64) -> String {
    let ask = || from.counters.ask(&key, CounterMsg::Where);
    until(async || ask().timeout(Duration::from_secs(2)).await.ok()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_takeover_does_not_wait_for_a_paused_owner() {
    let lab = Lab::with_short_sessions();
    let a = lab.start("a", &[]).await;
    assert_eq!(owner(&a, 7).await, "a");
    let is_cut = Arc::new(true.into());
    let b = lab
        .start_with("b", &[&a], lab.config(&is_cut), is_cut)
        .await;
    assert_eq!(owner(&b, 7).await, "a");

    let _resume = a.pause().await;
    b.cut_off(false);
    assert_eq!(owner(&b, 7).await, "b");
    // A node logs this when its wait has timed out.
    assert_eq!(b.logged("did not confirm its messages"), 0);
}

/// The connection to the previous owner needs about eight seconds for the earlier messages, which
/// is longer than one attempt to flush it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sender_keeps_its_order_if_the_previous_owner_is_slow() {
    const EARLIER: u64 = 1000;
    let lab = Lab::calm();
    let (a, b) = lab.pair(SAFETY_NET).await;
    let sender = lab.start("c", &[&a]).await;
    soon(sender.node.cordon("it only sends")).await.unwrap();
    let key = (0..).find(|key: &u64| a.sharding.locate(key).range == 0);
    let key = key.unwrap();
    assert_eq!(owner(&sender, key).await, "a");
    let slow = Impairment {
        bytes_per_second: Some(2000),
        ..Impairment::default()
    };
    sender
        .gate
        .impair(a.node.local_addr(), Direction::Out, slow);
    let count = async |number| {
        let message = CounterMsg::Count { sender: 0, number };
        soon(sender.counters.tell(&key, message)).await.unwrap();
    };
    for number in 0..EARLIER {
        count(number).await;
    }
    a.sharding.drain(Duration::ZERO).await;
    until(async || {
        let place = sender.sharding.locate(&key);
        (place.owner.as_deref() == Some("b") && place.from.is_empty()).then_some(())
    })
    .await;
    count(EARLIER).await;
    let is_complete = |numbers: &Vec<u64>| numbers.len() as u64 > EARLIER;
    let numbers = until(async || Some(lab.record.numbers(key, 0)).filter(is_complete)).await;
    assert_eq!(numbers, (0..=EARLIER).collect::<Vec<_>>());
    assert_eq!(owner(&b, key).await, "b");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn try_tell_reaches_an_entity_that_has_moved() {
    let lab = Lab::calm();
    let a = lab.start("a", &[]).await;
    let sender = lab.start("c", &[&a]).await;
    soon(sender.node.cordon("it only sends")).await.unwrap();
    // Of ranges with the same weight, the last ones move first.
    let keys = (0..).filter(|key: &u64| a.sharding.locate(key).range >= 128);
    let keys: Vec<u64> = keys.take(64).collect();
    let mut on_a = Vec::new();
    for key in keys {
        on_a.extend((owner(&sender, key).await == "a").then_some(key));
    }
    let _b = lab.start("b", &[&a]).await;
    let has_moved = |key: &u64| {
        let place = sender.sharding.locate(key);
        place.owner.as_deref() == Some("b") && place.from.is_empty()
    };
    let key = until(async || on_a.iter().copied().find(has_moved)).await;
    until(async || sender.counters.try_tell(&key, CounterMsg::Nap).ok()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_stay_available_while_a_link_between_two_nodes_is_broken() {
    let lab = Lab::calm();
    let a = lab.start("a", &[]).await;
    let b = lab.start("b", &[&a]).await;
    let c = lab.start("c", &[&a]).await;
    a.sees(&["a", "b", "c"]).await;
    let keys = [&a, &b].map(|part| part.keys().next().unwrap());
    for key in keys {
        tokio::join!(owner(&a, key), owner(&b, key));
    }

    a.gate.cut(b.node.local_addr());
    b.gate.cut(a.node.local_addr());

    // The third node relays between the two, so both keep their keys.
    for from in [&a, &b, &c] {
        for (key, expected) in keys.into_iter().zip(["a", "b"]) {
            assert_eq!(owner(from, key).await, expected);
        }
    }

    a.gate.heal_all();
    b.gate.heal_all();
    a.sees(&["a", "b", "c"]).await;
    healthy(&a.node).await;
    assert_eq!(lab.record.awake_twice(), Vec::<u64>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_child_releases_its_leases_and_names() {
    let lab = Lab::calm();
    let a = lab.start("a", &[]).await;
    assert_eq!(owner(&a, 7).await, "a");
    let start_another = async || {
        let sharding = Sharding::new(a.node.clone(), lab.config(&Arc::default())).unwrap();
        let app = Supervisor::one_for_one("another").child(sharding.child());
        app.start(a.node.system()).await.ok()
    };
    // A second sharding with the same name fails, and leaves the first one reachable.
    assert!(start_another().await.is_none());
    assert!(start_another().await.is_none());

    a.tree.kill();
    for name in ["sharding/test/node/a", "sharding/test/planner"] {
        let acquire = || lab.leases.acquire(name, "the test", SAFETY_NET);
        until(async || acquire().await.ok()).await;
    }
    assert_eq!(a.sharding.report().kinds["counters"].ranges, 0);
    until(start_another).await;
}
