//! The callers that wait at a mailbox or at a resilience policy.
//!
//! In most scenarios, every other caller gives up, in random order, and the others are served.

use std::task::{Context, Waker};
use std::time::Duration;

use tokio::task::unconstrained;
use tokio::time::{Instant, sleep, timeout};
use treewarden_resilience::bulkhead::BulkheadConfig;
use treewarden_resilience::idempotency::{Begin, IdempotencyConfig};
use treewarden_resilience::keyed::{PerKey, PerKeyConfig};
use treewarden_resilience::rate::{Rate, RateConfig};
use treewarden_resilience::{Dice, IdempotencyKey};
use treewarden_runtime::{Mailbox, Shedding, System, WorkQueue};

use crate::members::{
    HOUR, MILLI, Msg, SECOND, count_concurrently, fill, settle, shuffled, spawn, spawn_small,
    spawn_with, tell,
};

crate::meter::linear![
    senders_at_a_full_mailbox,
    actors_at_a_stuck_mailbox,
    askers_of_fair_and_shedding_mailboxes,
    callers_of_a_bulkhead,
    callers_of_a_rate_limit,
    keys_of_policies,
    crowd_that_leaves_a_mailbox,
    crowd_that_leaves_a_work_queue,
    crowd_that_leaves_a_bulkhead,
    crowd_that_leaves_a_rate_limit,
];

/// Returns how long this caller waits. Those that give up do so within a second.
fn wait_max(number: usize, size: usize) -> Duration {
    match number % 2 {
        0 => MILLI * (1 + Dice::seeded(number as u64).roll() % size as u64) as u32,
        _ => HOUR,
    }
}

/// Lets many callers wait, and then drops them in random order. A queue that closes each gap at once
/// spends few instructions on each caller that it moves, so only a longer queue reveals it.
fn wait_and_leave<F: IntoFuture>(size: usize, wait: impl Fn() -> F) {
    let callers = (0..16 * size).map(|_| {
        let mut caller = Box::pin(unconstrained(wait().into_future()));
        let polled = caller
            .as_mut()
            .poll(&mut Context::from_waker(Waker::noop()));
        assert!(polled.is_pending());
        caller
    });
    drop(shuffled(callers));
}

async fn senders_at_a_full_mailbox(size: usize) {
    let members = spawn_small(&System::new("test"), 1);
    fill(&members, 3 * SECOND).await;
    let served = count_concurrently(size, |number| {
        let member = members[0].clone();
        let tell = async move { member.tell(Msg::Nothing).await.is_ok() };
        async move { timeout(wait_max(number, size), tell).await == Ok(true) }
    });
    assert_eq!(served.await, size / 2);
}

/// The wait is long enough for the deadlock detector to examine it, and to warn of it.
async fn actors_at_a_stuck_mailbox(size: usize) {
    let system = System::new("test");
    let stuck = spawn_small(&system, 1);
    fill(&stuck, HOUR).await;
    let senders = spawn(&system, size);
    for sender in &senders {
        let stuck = stuck[0].clone();
        let refused = async move { assert!(stuck.tell(Msg::Nothing).await.is_err()) };
        tell(sender, Msg::Await(Box::pin(refused)));
    }
    sleep(13 * SECOND).await;
    assert_eq!(system.snapshot().roots.len(), size + 1);
    stuck[0].kill();
    settle().await;
    assert!(senders.iter().all(|sender| !sender.is_gone()));
}

async fn askers_of_fair_and_shedding_mailboxes(size: usize) {
    let system = System::new("test");
    let key_of = |message: &Msg| match message {
        Msg::Answer(after, _) => *after,
        _ => Duration::ZERO,
    };
    let mailbox = Mailbox::bounded(size / 2);
    let fair = mailbox.clone().fair_by(key_of);
    let shedding = mailbox.clone().shed(Shedding::adaptive());
    for mailbox in [mailbox, fair, shedding] {
        let member = spawn_with(&system, mailbox);
        tell(&member, Msg::sleep(SECOND));
        let served = count_concurrently(size, |number| {
            let member = member.clone();
            let question = move |reply| Msg::Answer(Duration::from_nanos(number as u64), reply);
            async move {
                member
                    .ask(question)
                    .timeout(wait_max(number, size))
                    .await
                    .is_ok()
            }
        });
        assert!(served.await <= size / 2);
    }
}

async fn callers_of_a_bulkhead(size: usize) {
    let bulkhead = BulkheadConfig::new(1).waiting_max(size as u32);
    let bulkhead = bulkhead.build().unwrap();
    let permit = bulkhead.try_acquire(0).unwrap();
    let served = count_concurrently(size, |number| {
        let bulkhead = bulkhead.clone();
        async move {
            bulkhead
                .acquire_within(0, wait_max(number, size))
                .await
                .is_ok()
        }
    });
    let release = async {
        sleep(SECOND).await;
        drop(permit);
    };
    assert_eq!(tokio::join!(served, release).0, size / 2);
}

async fn callers_of_a_rate_limit(size: usize) {
    let rate = std::sync::Arc::new(RateConfig::new(1, SECOND).build().unwrap());
    rate.acquire(1, HOUR).await.unwrap();
    let served = count_concurrently(size, |number| {
        let rate = rate.clone();
        let acquire = async move { rate.acquire(1, HOUR).await.is_ok() };
        async move { timeout(wait_max(number, size), acquire).await == Ok(true) }
    });
    assert_eq!(served.await, size / 2);
}

/// The tables hold half of the keys, and their entries expire before the second round.
async fn keys_of_policies(size: usize) {
    let rates = PerKeyConfig::default().keys_max(size / 2);
    let rates: PerKey<usize, Rate> = rates.build(RateConfig::new(1, SECOND)).unwrap();
    let results = IdempotencyConfig::default().keys_max(size / 2).keep(SECOND);
    let results = results.build::<()>().unwrap();
    for first in [0, size] {
        let now = Instant::now().into_std();
        assert!(rates.get(&first, now).try_acquire(1, now).is_ok());
        for key in first..first + size {
            let _ = rates.get(&key, now).try_acquire(1, now);
            if let Begin::New(operation) = results.begin(IdempotencyKey::new(key as u128), 0, now) {
                operation.finish((), now);
            }
        }
        sleep(HOUR).await;
    }
}

async fn crowd_that_leaves_a_mailbox(size: usize) {
    let members = spawn_small(&System::new("test"), 1);
    fill(&members, HOUR).await;
    wait_and_leave(size, || members[0].tell(Msg::Nothing));
}

async fn crowd_that_leaves_a_work_queue(size: usize) {
    let queue = WorkQueue::new(1);
    assert!(queue.push(()).await.is_ok());
    wait_and_leave(size, || queue.push(()));
}

async fn crowd_that_leaves_a_bulkhead(size: usize) {
    let bulkhead = BulkheadConfig::new(1).waiting_max(100_000).build().unwrap();
    let _permit = bulkhead.try_acquire(0).unwrap();
    wait_and_leave(size, || bulkhead.acquire(0));
    assert_eq!(bulkhead.waiting(), 0);
}

async fn crowd_that_leaves_a_rate_limit(size: usize) {
    let rate = RateConfig::new(100, SECOND).burst(1).build().unwrap();
    rate.acquire(1, HOUR).await.unwrap();
    wait_and_leave(size, || rate.acquire(1, HOUR));
}
