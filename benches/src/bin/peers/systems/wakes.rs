//! Tasks of tokio that wake each other, and hand over nothing at all: what an ask costs that goes from a task to another one and back, before
//! there is a question, a mailbox or an answer.
//!
//! The task that stands for the actor ends its polls as Treewarden's do, so that no sleeping worker is called in vain.

use std::future::poll_fn;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Poll, Waker};
use std::time::{Duration, Instant};

use tokio::runtime::Handle;

use super::least::Least;
use super::treewarden::system;
use crate::measure::repeated;
use crate::peer::Peer;
use crate::workload::{RuntimeKind, Workload};

pub(super) fn measure(kind: RuntimeKind, budget: Duration) -> Vec<(Workload, f64)> {
    vec![(Workload::Ask1, Least::run(kind, repeated(budget, asks)))]
}

#[derive(Default)]
struct Pair {
    asker: OnceLock<Waker>,
    asked: OnceLock<Waker>,
    /// Odd while it is the turn of the one who is asked.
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
