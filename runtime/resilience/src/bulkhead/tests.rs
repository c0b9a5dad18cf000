use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use super::*;
use crate::testing::{Xorshift, for_seeds, ms};

/// A pool with three permits, a total weight of ten, and a queue of four.
fn pool() -> Bulkhead {
    BulkheadConfig::new(3)
        .weight_max(10)
        .waiting_max(4)
        .build()
        .unwrap()
}

/// Counts how often it was woken.
#[derive(Default)]
struct Alarm(AtomicUsize);

impl Wake for Alarm {
    fn wake(self: Arc<Self>) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

fn poll(acquire: &mut Acquire, alarm: &Arc<Alarm>) -> Poll<Result<Permit, Full>> {
    let waker = Waker::from(alarm.clone());
    Pin::new(acquire).poll(&mut Context::from_waker(&waker))
}

/// Queues a caller by polling it once.
fn in_line(pool: &Bulkhead, weight: u64) -> (Acquire, Arc<Alarm>) {
    let mut acquire = pool.acquire(weight);
    let alarm = Arc::default();
    assert!(poll(&mut acquire, &alarm).is_pending());
    (acquire, alarm)
}

#[track_caller]
fn check_got_in((mut acquire, alarm): (Acquire, Arc<Alarm>)) -> Permit {
    assert_eq!(alarm.0.load(Ordering::Relaxed), 1, "woken once");
    match poll(&mut acquire, &alarm) {
        Poll::Ready(Ok(permit)) => permit,
        other => panic!("{other:?}"),
    }
}

#[test]
fn permits_and_weight_limit_admission_and_return_on_drop() {
    let pool = pool();
    let refused = |weight| pool.try_acquire(weight).map(drop).unwrap_err();
    let heavy = pool.try_acquire(8).unwrap();
    assert_eq!(refused(3), Full::NoRoom { waiting: 0 });
    let light = pool.try_acquire(2).unwrap();
    let none = pool.try_acquire(0).unwrap();
    assert_eq!((pool.permits_left(), pool.weight_left()), (0, Some(0)));
    assert_eq!(refused(0), Full::NoRoom { waiting: 0 });
    drop((heavy, light, none));
    assert_eq!((pool.permits_left(), pool.weight_left()), (3, Some(10)));
    assert_eq!(
        refused(11),
        Full::TooHeavy {
            weight: 11,
            weight_max: 10
        }
    );
}

#[test]
fn set_permits_admits_waiters_and_keeps_calls_in_flight() {
    let pool = pool();
    let mut inside: Vec<_> = (0..3).map(|_| pool.try_acquire(1).unwrap()).collect();
    let waiting = in_line(&pool, 1);
    pool.set_permits(4).unwrap();
    inside.push(check_got_in(waiting));
    pool.set_permits(2).unwrap();
    assert_eq!((pool.occupancy().in_flight, pool.permits_left()), (4, 0));
    let waiting = in_line(&pool, 1);
    inside.truncate(2);
    assert_eq!(waiting.1.0.load(Ordering::Relaxed), 0, "two are still in");
    inside.truncate(1);
    drop(check_got_in(waiting));
    assert!(pool.set_permits(0).is_err() && pool.permits_left() == 1);
}

#[test]
fn a_pool_that_does_not_count_weight_ignores_it() {
    let pool = BulkheadConfig::new(1).build().unwrap();
    let permit = pool.try_acquire(u64::MAX).unwrap();
    assert_eq!((pool.permits_left(), pool.weight_left()), (0, None));
    drop(permit);
    assert_eq!(pool.permits_left(), 1);
}

#[test]
fn light_request_does_not_overtake_a_heavy_one() {
    let pool = pool();
    let nine = pool.try_acquire(9).unwrap();
    let heavy = in_line(&pool, 5);
    let light = in_line(&pool, 1);
    assert_eq!(
        pool.try_acquire(0).map(drop),
        Err(Full::NoRoom { waiting: 2 })
    );
    drop(nine);
    let heavy = check_got_in(heavy);
    let light = check_got_in(light);
    assert_eq!(pool.weight_left(), Some(4));
    drop((heavy, light));
}

#[test]
fn queue_is_bounded() {
    let pool = pool();
    let all = pool.try_acquire(10).unwrap();
    let queue: Vec<_> = (0..4).map(|_| in_line(&pool, 1)).collect();
    let mut one_too_many = pool.acquire(1);
    let alarm = Arc::default();
    let refused = poll(&mut one_too_many, &alarm).map(|outcome| outcome.map(drop));
    assert_eq!(refused, Poll::Ready(Err(Full::NoRoom { waiting: 4 })));
    drop(queue);
    assert_eq!(pool.waiting(), 0);
    drop(all);
}

#[test]
fn cancelled_waiter_is_removed_from_queue() {
    let pool = pool();
    let nine = pool.try_acquire(9).unwrap();
    let heavy = in_line(&pool, 5);
    let light = in_line(&pool, 1);
    drop(heavy);
    let light = check_got_in(light);
    assert_eq!((pool.waiting(), pool.weight_left()), (0, Some(0)));
    drop((nine, light));
}

#[test]
fn permit_of_a_dropped_future_goes_to_the_next_waiter() {
    let pool = pool();
    let all = pool.try_acquire(10).unwrap();
    let first = in_line(&pool, 10);
    let second = in_line(&pool, 10);
    drop(all);
    assert_eq!(first.1.0.load(Ordering::Relaxed), 1);
    drop(first);
    drop(check_got_in(second));
    assert_eq!((pool.permits_left(), pool.weight_left()), (3, Some(10)));
}

#[test]
fn unpolled_future_does_not_join_the_queue() {
    let pool = pool();
    drop(pool.acquire(5));
    assert_eq!((pool.permits_left(), pool.waiting()), (3, 0));
}

#[test]
fn the_waker_of_the_last_poll_is_woken() {
    let pool = pool();
    let all = pool.try_acquire(10).unwrap();
    let (mut acquire, old) = in_line(&pool, 1);
    let new = Arc::default();
    assert!(poll(&mut acquire, &new).is_pending());
    drop(all);
    assert_eq!(old.0.load(Ordering::Relaxed), 0);
    drop(check_got_in((acquire, new)));
}

/// Compares admissions, waiters and their order with a plain list.
#[test]
fn random_callers_are_admitted_in_fifo_order() {
    for_seeds(400, |random| {
        let permits = 1 + random.below(4);
        let weight_max = 1 + random.below(12);
        let waiting_max = random.below(6);
        let pool = BulkheadConfig::new(permits as u32).weight_max(weight_max);
        let pool = pool.waiting_max(waiting_max as u32).build().unwrap();
        let mut inside = Vec::<(Permit, u64)>::new();
        let mut queue = VecDeque::<(Acquire, u64)>::new();
        let alarm = Arc::default();
        for _ in 0..300 {
            match random.below(4) {
                0 | 1 => {
                    let weight = random.below(weight_max + 2);
                    let mut acquire = pool.acquire(weight);
                    let used: u64 = inside.iter().map(|(_, weight)| weight).sum();
                    let room = (inside.len() as u64) < permits && used + weight <= weight_max;
                    let expect_in = queue.is_empty() && room;
                    let expect_line = !expect_in && (queue.len() as u64) < waiting_max;
                    match poll(&mut acquire, &alarm) {
                        Poll::Ready(Ok(permit)) if expect_in => inside.push((permit, weight)),
                        Poll::Ready(Err(Full::TooHeavy { .. })) if weight > weight_max => {}
                        Poll::Ready(Err(Full::NoRoom { .. })) if !expect_in && !expect_line => {}
                        Poll::Pending if expect_line => queue.push_back((acquire, weight)),
                        other => panic!("{other:?} for {weight}"),
                    }
                }
                2 if !inside.is_empty() => {
                    let leaves = random.below(inside.len() as u64) as usize;
                    drop(inside.swap_remove(leaves));
                }
                3 if !queue.is_empty() => {
                    queue.remove(random.below(queue.len() as u64) as usize);
                }
                _ => {}
            }
            let mut still_waiting = false;
            queue.retain_mut(|(acquire, weight)| match poll(acquire, &alarm) {
                Poll::Ready(Ok(permit)) => {
                    assert!(!still_waiting, "overtaken");
                    inside.push((permit, *weight));
                    false
                }
                Poll::Ready(Err(full)) => panic!("{full}"),
                Poll::Pending => {
                    still_waiting = true;
                    true
                }
            });
            let used: u64 = inside.iter().map(|(_, weight)| weight).sum();
            assert_eq!(
                u64::from(pool.permits_left()),
                permits - inside.len() as u64
            );
            assert_eq!(pool.weight_left(), Some(weight_max - used));
            assert_eq!(u64::from(pool.waiting()), queue.len() as u64);
            if let Some((_, first)) = queue.front() {
                let room = (inside.len() as u64) < permits && used + first <= weight_max;
                assert!(!room, "the first in the queue was forgotten");
            }
        }
        drop((inside, queue));
        assert_eq!(
            (u64::from(pool.permits_left()), pool.weight_left()),
            (permits, Some(weight_max))
        );
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn concurrent_tasks_all_finish_within_the_weight_limit() {
    let pool = BulkheadConfig::new(3)
        .weight_max(10)
        .waiting_max(1000)
        .build()
        .unwrap();
    let held = Arc::new(AtomicU64::new(0));
    let tasks: Vec<_> = (1..=40)
        .map(|seed| {
            let pool = pool.clone();
            let held = held.clone();
            tokio::spawn(async move {
                let mut random = Xorshift::new(seed);
                for _ in 0..200 {
                    let weight = 1 + random.below(10);
                    let mut acquire = pool.acquire(weight);
                    if random.chance(0.3) {
                        // Gives up after one poll, granted or not.
                        let once = std::future::poll_fn(|context| {
                            let _ = Pin::new(&mut acquire).poll(context);
                            Poll::Ready(())
                        });
                        once.await;
                        tokio::task::yield_now().await;
                        continue;
                    }
                    let permit = acquire.await.unwrap();
                    assert!(held.fetch_add(weight, Ordering::SeqCst) + weight <= 10);
                    tokio::task::yield_now().await;
                    held.fetch_sub(weight, Ordering::SeqCst);
                    drop(permit);
                }
            })
        })
        .collect();
    for task in tasks {
        task.await.unwrap();
    }
    assert_eq!(
        (pool.permits_left(), pool.weight_left(), pool.waiting()),
        (3, Some(10), 0)
    );
}

#[tokio::test(start_paused = true)]
async fn acquire_within_leaves_the_queue_on_timeout() {
    let pool = pool();
    let all = pool.try_acquire(10).unwrap();
    let begun = tokio::time::Instant::now();
    let outcome = pool.acquire_within(1, ms(50)).await.map(drop);
    assert_eq!((outcome, begun.elapsed()), (Err(Full::TimedOut), ms(50)));
    assert_eq!(pool.waiting(), 0);
    let later = tokio::spawn(async move {
        tokio::time::sleep(ms(20)).await;
        drop(all);
    });
    assert!(pool.acquire_within(1, ms(50)).await.is_ok());
    later.await.unwrap();
}

#[test]
fn out_of_range_config_is_rejected_by_field_name() {
    let good = BulkheadConfig::new(1);
    let bad = [
        ("permits", BulkheadConfig::new(0)),
        ("permits", BulkheadConfig::new(1_000_001)),
        ("weight_max", good.weight_max(0)),
        ("waiting_max", good.waiting_max(1_000_001)),
    ];
    for (field, config) in bad {
        assert_eq!(config.build().unwrap_err().field, field, "{config:?}");
    }
}
