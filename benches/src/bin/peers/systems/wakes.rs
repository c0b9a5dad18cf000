//! A baseline of tokio tasks that wake each other and exchange no data. It measures the task
//! switches of an ask, without the request, the mailbox or the reply.
//!
//! The task that stands in for the actor ends its polls as Treewarden's actors do, which avoids
//! needless wake-ups of parked workers. With many askers it stays scheduled and yields to them,
//! also as actors do.

use std::future::poll_fn;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Poll, Waker};
use std::time::{Duration, Instant};

use tokio::runtime::Handle;

use super::least::Least;
use super::treewarden::system;
use crate::measure::repeated;
use crate::peer::Peer;
use crate::workload::{CLIENTS, Measurement, RuntimeKind, Workload};

pub(super) fn measure(
    measurement: Measurement,
    kind: RuntimeKind,
    budget: Duration,
) -> Vec<(Workload, f64)> {
    vec![match measurement {
        Measurement::Ask64 => (
            Workload::Ask64,
            Least::run(kind, repeated(budget, asks_of_many)),
        ),
        _ => (Workload::Ask1, Least::run(kind, repeated(budget, asks))),
    }]
}

#[derive(Default)]
struct Pair {
    asker: OnceLock<Waker>,
    asked: OnceLock<Waker>,
    /// Odd while it is the responder's turn.
    turn: AtomicU64,
}

async fn asks(count: u64) -> (u64, Duration) {
    let pair = Arc::<Pair>::default();
    let theirs = pair.clone();
    let asked = poll_fn(move |cx| {
        theirs.asked.get_or_init(|| cx.waker().clone());
        let turn = theirs.turn.load(Ordering::Acquire);
        if let (1, Some(asker)) = (turn % 2, theirs.asker.get()) {
            theirs.turn.store(turn + 1, Ordering::Release);
            asker.wake_by_ref();
        }
        Poll::Pending
    });
    system().spawn_task(&Handle::current(), asked);
    while pair.asked.get().is_none() {
        tokio::task::yield_now().await;
    }
    let asker = poll_fn(move |cx| {
        pair.asker.get_or_init(|| cx.waker().clone());
        let turn = pair.turn.load(Ordering::Acquire);
        if turn == 2 * count {
            return Poll::Ready(());
        }
        if let (0, Some(asked)) = (turn % 2, pair.asked.get()) {
            pair.turn.store(turn + 1, Ordering::Release);
            asked.wake_by_ref();
        }
        Poll::Pending
    });
    let start = Instant::now();
    tokio::spawn(asker).await.expect("it does not panic");
    (count, start.elapsed())
}

/// An asker's state, on its own cache line.
#[derive(Default)]
#[repr(align(64))]
struct Asker {
    waker: OnceLock<Waker>,
    is_answered: AtomicBool,
}

struct Crowd {
    /// A bit for each asker.
    asking: AtomicU64,
    askers: Vec<Asker>,
}

async fn asks_of_many(count: u64) -> (u64, Duration) {
    const { assert!(CLIENTS <= u64::BITS as u64) };
    let crowd = Arc::new(Crowd {
        asking: AtomicU64::new(0),
        askers: (0..CLIENTS).map(|_| Asker::default()).collect(),
    });
    let theirs = crowd.clone();
    let asked = poll_fn(move |cx| {
        let mut asking = theirs.asking.swap(0, Ordering::Acquire);
        while asking != 0 {
            let asker = &theirs.askers[asking.trailing_zeros() as usize];
            asking &= asking - 1;
            asker.is_answered.store(true, Ordering::Release);
            asker.waker.get().expect("it has asked").wake_by_ref();
        }
        // Run until all askers are done.
        if Arc::strong_count(&theirs) == 1 {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    });
    system().spawn_task(&Handle::current(), asked);
    let each = count.div_ceil(CLIENTS);
    let start = Instant::now();
    let ask = |number| tokio::spawn(ask_in_a_crowd(crowd.clone(), number, each));
    let askers: Vec<_> = (0..CLIENTS as usize).map(ask).collect();
    for asker in askers {
        asker.await.expect("it does not panic");
    }
    (each * CLIENTS, start.elapsed())
}

async fn ask_in_a_crowd(crowd: Arc<Crowd>, number: usize, count: u64) {
    let me = &crowd.askers[number];
    poll_fn(|cx| Poll::Ready(me.waker.get_or_init(|| cx.waker().clone()))).await;
    for _ in 0..count {
        me.is_answered.store(false, Ordering::Relaxed);
        crowd.asking.fetch_or(1 << number, Ordering::Release);
        poll_fn(|_| {
            if me.is_answered.load(Ordering::Acquire) {
                Poll::Ready(())
            } else {
                Poll::Pending
            }
        })
        .await;
    }
}
