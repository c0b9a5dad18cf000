//! Keys that receive more messages from other nodes than their entities can handle.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::FutureExt;
use tokio::task::coop::unconstrained;
use treewarden_entities::ShardId;
use treewarden_runtime::{AskError, Reply};
use treewarden_sharding::range_of;

use crate::lab::{CounterMsg, Lab, Part, SAFETY_NET, soon, until};

const REFUSED: &str = "sharding_messages_refused_total";

async fn count(from: &Part, key: u64, numbers: Range<u64>) {
    for number in numbers {
        let message = CounterMsg::Count { sender: 0, number };
        soon(from.counters.tell(&key, message)).await.unwrap();
    }
}

/// Asks another key of the same shard. Its reply shows that the host has seen all earlier messages.
async fn neighbour_answers(from: &Part, key: u64) {
    let is_neighbour = |other: &u64| ShardId::of(other) == ShardId::of(&key);
    let neighbour = (key + 1..).find(is_neighbour).unwrap();
    let answer = from.counters.ask(&neighbour, CounterMsg::Where);
    assert_eq!(soon(answer).await.as_deref(), Ok("a"));
}

/// Returns a key on `a` whose handler hangs, and whose queue is full with 256 numbers.
async fn stuck(a: &Part, b: &Part) -> u64 {
    let key = a.keys().next().unwrap();
    soon(b.counters.tell(&key, CounterMsg::Hang)).await.unwrap();
    neighbour_answers(b, key).await;
    count(b, key, 0..256).await;
    until(async || {
        let state = a.counters.locate(&key).await.state?;
        (state.queued == 256).then_some(())
    })
    .await;
    key
}

async fn handled(lab: &Lab, key: u64, count: u64) -> Vec<u64> {
    until(async || {
        let numbers = lab.record.numbers(key, 0);
        (numbers.len() as u64 >= count).then_some(numbers)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_range_without_credit_delays_no_other_range_and_loses_no_reply() {
    let lab = Lab::calm();
    let config = lab.config(&Arc::default()).hand_over_within(SAFETY_NET);
    let config = || config.clone().balance_after(100 * SAFETY_NET);
    let a = lab.start_with("a", &[], config(), Arc::default()).await;
    a.sees(&["a"]).await;
    let b = lab.start_with("b", &[&a], config(), Arc::default()).await;
    b.sees(&["a"]).await;
    let other = (1..)
        .find(|key: &u64| range_of(key) != range_of(&0_u64))
        .unwrap();
    soon(b.counters.tell(&0, CounterMsg::Hang)).await.unwrap();

    // The sender runs out of credit when the entity, its parking and its ingress are full.
    let mut sent = 0;
    let mut stalls = 0;
    while stalls < 3 {
        let before = sent;
        while b.counters.try_tell(&0, CounterMsg::Nap).is_ok() {
            sent += 1;
        }
        assert!(sent < 1 << 15, "there is no backpressure");
        stalls = if sent == before { stalls + 1 } else { 0 };
        let answer = soon(b.counters.ask(&other, CounterMsg::Where)).await;
        assert_eq!(answer.unwrap(), "a");
    }
    let count = |number| CounterMsg::Count { sender: 0, number };
    for number in 0..5000 {
        soon(b.counters.tell(&other, count(number))).await.unwrap();
    }
    // Some of these find no credit, and must keep their replies while they wait.
    let answered = Arc::new(AtomicU64::new(0));
    for _ in 0..6000 {
        let answered = answered.clone();
        let reply = Reply::from_fn(move |token: Result<u64, _>| {
            answered.fetch_add(u64::from(token.is_ok()), Ordering::Relaxed);
        });
        let told = b.counters.tell(&other, CounterMsg::Token(reply));
        soon(told).await.unwrap();
    }
    until(async || (answered.load(Ordering::Relaxed) == 6000).then_some(())).await;
    assert_eq!(lab.record.numbers(other, 0), (0..5000).collect::<Vec<_>>());
}

#[tokio::test]
async fn tell_that_is_no_longer_polled_holds_up_no_later_message() {
    let lab = Lab::calm();
    let (a, b) = lab.pair(SAFETY_NET).await;
    let key = a.keys().next().unwrap();

    // On one thread, no credit returns during this loop, so a tell has to wait for some.
    let mut sent = 0;
    let paused = loop {
        let message = CounterMsg::Count {
            sender: 0,
            number: sent,
        };
        let mut telling = Box::pin(unconstrained(b.counters.tell(&key, message)));
        sent += 1;
        match telling.as_mut().now_or_never() {
            Some(told) => told.unwrap(),
            None => break telling,
        }
    };

    count(&b, key, sent..sent + 1).await;
    let numbers = handled(&lab, key, sent + 1).await;
    assert_eq!(numbers, (0..=sent).collect::<Vec<_>>());
    paused.await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_queue_delays_neither_other_keys_nor_its_own_move() {
    let lab = Lab::calm();
    let (a, b) = lab.pair(SAFETY_NET).await;
    let key = stuck(&a, &b).await;
    count(&b, key, 256..400).await;
    neighbour_answers(&b, key).await;
    assert_eq!(a.sharding.drain(SAFETY_NET).await, 0);
    count(&b, key, 400..410).await;
    assert_eq!(handled(&lab, key, 410).await, (0..410).collect::<Vec<_>>());
    assert_eq!(a.figure(REFUSED, &[]), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn overflow_for_a_hung_entity_is_refused_and_counted() {
    let lab = Lab::calm();
    let (a, b) = lab.pair(SAFETY_NET).await;
    let key = stuck(&a, &b).await;
    count(&b, key, 256..2000).await;
    neighbour_answers(&b, key).await;
    assert_eq!(a.figure(REFUSED, &[]), 2000 - 256 - 1024);
    let asked = soon(b.counters.ask(&key, CounterMsg::Where)).await;
    assert_eq!(asked, Err(AskError::Refused));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn messages_parked_for_a_hung_entity_are_refused_at_the_timeout() {
    let lab = Lab::calm();
    let (a, b) = lab.pair(Duration::from_secs(1)).await;
    let key = stuck(&a, &b).await;
    let asked = soon(b.counters.ask(&key, CounterMsg::Where)).await;
    assert_eq!(asked, Err(AskError::Refused));
    assert_eq!(a.figure(REFUSED, &[]), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slow_entity_loses_no_message_of_a_flood_during_a_move() {
    let lab = Lab::calm();
    let (a, b) = lab.pair(SAFETY_NET).await;
    // The key is in one of the ranges that move first.
    let is_early = |key: &u64| a.sharding.locate(key).range < 32;
    let key = a.keys().find(is_early).unwrap();
    let flood = async {
        for ten in 0..800 {
            soon(b.counters.tell(&key, CounterMsg::Nap)).await.unwrap();
            count(&b, key, 10 * ten..10 * (ten + 1)).await;
        }
    };
    let drain = async {
        handled(&lab, key, 2000).await;
        a.sharding.drain(SAFETY_NET).await
    };
    assert_eq!(tokio::join!(flood, drain).1, 0);
    assert_eq!(
        handled(&lab, key, 8000).await,
        (0..8000).collect::<Vec<_>>()
    );
}
