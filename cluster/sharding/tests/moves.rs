//! Entities while nodes join, leave, die and are partitioned.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt;
use tokio::task::JoinHandle;
use treewarden_entities::Entities;

use crate::lab::{CounterMsg, Lab, Part, SAFETY_NET, is_soak, soon, until};

const KEYS: u64 = 40;

/// Sends increasing numbers to all keys until `ends` is set, and returns the count. Every message
/// must be accepted.
fn count(
    counters: &Entities<u64, CounterMsg>,
    sender: u32,
    ends: &Arc<AtomicBool>,
) -> JoinHandle<u64> {
    let counters = counters.clone();
    let ends = ends.clone();
    tokio::spawn(async move {
        let mut number = 0;
        while !ends.load(Ordering::Relaxed) {
            for key in 0..KEYS {
                let told = counters
                    .tell(&key, CounterMsg::Count { sender, number })
                    .await;
                assert!(told.is_ok(), "{key}, {number}: {told:?}");
            }
            number += 1;
            if is_soak() {
                tokio::task::yield_now().await;
            } else {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        }
        number
    })
}

async fn owner(counters: &Entities<u64, CounterMsg>, key: u64) -> Option<String> {
    counters.ask(&key, CounterMsg::Where).await.ok()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_entity_is_the_same_one_from_every_node() {
    let lab = Lab::calm();
    let a = lab.start("a", &[]).await;
    let b = lab.start("b", &[&a]).await;
    a.sees(&["a", "b"]).await;
    b.sees(&["a", "b"]).await;
    let mut owners = Vec::new();
    for key in 0..KEYS {
        let from_a = soon(owner(&a.counters, key)).await.unwrap();
        assert_eq!(soon(owner(&b.counters, key)).await.as_ref(), Some(&from_a));
        assert_eq!(a.sharding.locate(&key).owner.as_ref(), Some(&from_a));
        owners.push(from_a);
    }
    assert!(owners.iter().any(|owner| owner == "a") && owners.iter().any(|owner| owner == "b"));
    assert_eq!(lab.record.awake_twice(), Vec::<u64>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_message_is_lost_or_overtaken_while_nodes_join_and_leave_in_order() {
    let lab = Lab::calm();
    let a = lab.start("a", &[]).await;
    a.sees(&["a"]).await;
    let ends = Arc::new(AtomicBool::new(false));
    let from_a = count(&a.counters, 0, &ends);
    let b = lab.start("b", &[&a]).await;
    let from_b = count(&b.counters, 1, &ends);
    a.sees(&["a", "b"]).await;
    let c = lab.start("c", &[&a]).await;
    a.sees(&["a", "b", "c"]).await;
    assert_eq!(soon(c.sharding.drain(SAFETY_NET)).await, 0);
    a.sees(&["a", "b"]).await;
    c.stop().await;
    ends.store(true, Ordering::Relaxed);
    for (sender, counting) in [(0, from_a), (1, from_b)] {
        let numbers: Vec<u64> = (0..soon(counting).await.unwrap()).collect();
        for key in 0..KEYS {
            until(async || (lab.record.numbers(key, sender).len() >= numbers.len()).then_some(()))
                .await;
            assert_eq!(
                lab.record.numbers(key, sender),
                numbers,
                "key {key}, sender {sender}"
            );
        }
    }
    assert_eq!(lab.record.awake_twice(), Vec::<u64>::new());
}

/// The messages that were sent to `b` are forwarded to `c`. In the meantime `c` waits for `a`,
/// which waits for the confirmation that they have arrived.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn range_that_fails_to_open_moves_on_with_all_its_messages() {
    let lab = Lab::calm();
    let config = lab.config(&Arc::default()).balance_after(100 * SAFETY_NET);
    let config = config
        .hand_over_within(Duration::from_millis(500))
        .moves_max(256);
    let start = async |name, seeds: &[&Part]| {
        let started = lab.start_with(name, seeds, config.clone(), Arc::default());
        let part = started.await;
        part.sees(&["a"]).await;
        until(async || part.sharding.report().has_session.then_some(())).await;
        part
    };
    let a = start("a", &[]).await;
    let b = start("b", &[&a]).await;
    let c = start("c", &[&a]).await;
    let d = start("d", &[&a]).await;
    soon(d.node.cordon("it only sends")).await.unwrap();
    let sharding = b.tree.supervisor("sharding-test").unwrap();
    soon(sharding.terminate_child("counters")).await.unwrap();
    let ends = Arc::new(AtomicBool::new(false));
    let counting = count(&d.counters, 0, &ends);
    assert_eq!(soon(a.sharding.drain(SAFETY_NET)).await, 0);
    c.sees(&["c"]).await;
    ends.store(true, Ordering::Relaxed);
    let numbers: Vec<u64> = (0..soon(counting).await.unwrap()).collect();
    for key in 0..KEYS {
        let has_all = async || {
            let mut counted = lab.record.numbers(key, 0);
            counted.sort_unstable();
            (counted.len() >= numbers.len()).then_some(counted)
        };
        let counted = until(has_all).await;
        let first_wrong = counted.iter().zip(0..).find(|(is, due)| *is != due);
        assert_eq!(
            (first_wrong, counted.len()),
            (None, numbers.len()),
            "key {key}"
        );
    }
    assert_eq!(lab.record.awake_twice(), Vec::<u64>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn callers_see_no_error_while_their_entities_move() {
    let lab = Lab::calm();
    let a = lab.start("a", &[]).await;
    let b = lab.start("b", &[&a]).await;
    let c = lab.start("c", &[&a]).await;
    a.sees(&["a", "b", "c"]).await;
    let ends = Arc::new(AtomicBool::new(false));
    let asking = [&a, &b].map(|part| {
        let counters = part.counters.clone();
        let ends = ends.clone();
        tokio::spawn(async move {
            while !ends.load(Ordering::Relaxed) {
                for key in 0..KEYS {
                    let answer = counters.ask(&key, CounterMsg::Where).await;
                    assert!(answer.is_ok(), "{key}: {answer:?}");
                }
            }
        })
    });
    // A graceful stop first hands off all ranges.
    c.stop().await;
    a.sees(&["a", "b"]).await;
    ends.store(true, Ordering::Relaxed);
    for asking in asking {
        soon(asking).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_keys_of_a_killed_node_answer_again_elsewhere() {
    let lab = Lab::with_short_sessions();
    let a = lab.start("a", &[]).await;
    let b = lab.start("b", &[&a]).await;
    let c = lab.start("c", &[&a]).await;
    for part in [&a, &b, &c] {
        part.sees(&["a", "b", "c"]).await;
    }
    for key in 0..KEYS {
        soon(owner(&a.counters, key)).await.unwrap();
    }
    // The killed node may be the coordinator, and its session has not expired yet.
    a.kill();
    for key in 0..KEYS {
        let now = until(async || owner(&b.counters, key).await).await;
        assert_ne!(now, "a");
    }
    b.sees(&["b", "c"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_without_a_session_owns_nothing_still_sends_and_recovers() {
    let lab = Lab::with_short_sessions();
    let a = lab.start("a", &[]).await;
    let b = lab.start("b", &[&a]).await;
    a.sees(&["a", "b"]).await;
    for key in 0..KEYS {
        soon(owner(&a.counters, key)).await.unwrap();
    }
    b.cut_off(true);
    a.sees(&["a"]).await;
    for key in 0..KEYS {
        // A node without a session can still send. It only cannot own ranges.
        for from in [&a, &b] {
            assert_eq!(until(async || owner(&from.counters, key).await).await, "a");
        }
    }
    b.cut_off(false);
    a.sees(&["a", "b"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn overloaded_node_gives_busy_ranges_away() {
    let lab = Lab::calm();
    let a = lab.start("a", &[]).await;
    a.sees(&["a"]).await;
    let b = lab.start("b", &[&a]).await;
    // From here on, the range counts are too close to cause further moves.
    until(async || {
        a.sharding
            .report()
            .nodes
            .remove("b")
            .filter(|b| b.ranges >= 112)
    })
    .await;
    // Of ranges with the same weight, the last ones move first.
    let stays = |key: &u64| a.sharding.locate(key).range < 64;
    let busy: Vec<u64> = a.keys().filter(stays).take(16).collect();
    let moved = until(async || {
        for key in busy.iter().cycle().take(320) {
            let sender = 0;
            let number = 0;
            let told = a.counters.tell(key, CounterMsg::Count { sender, number });
            told.await.unwrap();
        }
        let is_on_b = |key: &u64| a.sharding.locate(key).owner.as_deref() == Some("b");
        busy.iter().copied().find(is_on_b)
    })
    .await;
    until(async || owner(&b.counters, moved).await.filter(|owner| owner == "b")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_respond_again_after_their_hosts_restart() {
    let (a, b) = Lab::calm().pair(SAFETY_NET).await;
    let sharding = a.tree.supervisor("sharding-test").unwrap();
    for from in [&b, &a] {
        soon(sharding.terminate_child("counters")).await.unwrap();
        soon(sharding.restart_child("counters")).await.unwrap();
        for key in 0..KEYS {
            assert_eq!(soon(owner(&from.counters, key)).await.as_deref(), Some("a"));
        }
    }
}

/// An ask chooses its route when it is created, and is queued when it is first polled. That
/// simulates a tell whose thread is suspended between the two steps.
#[tokio::test]
async fn a_sender_that_is_held_up_for_a_whole_move_keeps_its_order() {
    let lab = Lab::calm();
    let a = lab.start("a", &[]).await;
    a.sees(&["a"]).await;
    let key = 0;
    let count = |number| CounterMsg::Count { sender: 0, number };
    assert_eq!(soon(owner(&a.counters, key)).await.as_deref(), Some("a"));
    let held_up = a.counters.ask::<(), _>(&key, |_| count(0));
    let b = lab.start("b", &[&a]).await;
    b.sees(&["a", "b"]).await;
    assert_eq!(soon(a.sharding.drain(SAFETY_NET)).await, 0);
    assert_eq!(soon(owner(&a.counters, key)).await.as_deref(), Some("b"));
    let _ = held_up.now_or_never();
    soon(a.counters.tell(&key, count(1))).await.unwrap();
    let both = until(async || Some(lab.record.numbers(key, 0)).filter(|all| all.len() == 2));
    assert_eq!(both.await, [0, 1]);
}
