//! A baseline without an actor system or a channel: the cheapest way for tokio tasks to pass a
//! number. Each task has an atomic word and a waker, which its references share. This measures the
//! cost of tokio's scheduler and the allocator, which every system pays. Its lead over a peer is
//! the most that any system can gain with the same tasks.
//!
//! The word holds one message, so only tell workloads with at most one message in flight are
//! measured. Askers queue behind a lock.

use std::future::poll_fn;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::task::Poll;

use futures_util::task::AtomicWaker;

use crate::goal::Goal;
use crate::peer::{Life, Payload, Peer, Tally};

pub(crate) struct Least;

/// A slot for one nonzero number.
#[derive(Default)]
pub(crate) struct Word {
    number: AtomicU64,
    reader: AtomicWaker,
}

/// The value that tells a task to stop.
const STOP: u64 = u64::MAX;

impl Word {
    fn put(&self, number: u64) {
        self.number.store(number, Ordering::Release);
        self.reader.wake();
    }

    async fn take(&self) -> u64 {
        poll_fn(|cx| {
            // Register the waker before reading the word, so that a concurrent write is not missed.
            self.reader.register(cx.waker());
            match self.number.swap(0, Ordering::AcqRel) {
                0 => Poll::Pending,
                number => Poll::Ready(number),
            }
        })
        .await
    }
}

#[derive(Default)]
pub(crate) struct Asked {
    tell: Word,
    /// The reply slots of the waiting askers.
    askers: Mutex<Vec<Arc<Word>>>,
}

/// The value of the tell word that signals waiting askers.
const QUESTIONS: u64 = u64::MAX - 1;

async fn count<P: Payload>(mut tally: Tally, asked: Arc<Asked>) {
    let mut askers = Vec::new();
    loop {
        match asked.tell.take().await {
            STOP => return,
            QUESTIONS => {
                std::mem::swap(
                    &mut askers,
                    &mut asked.askers.lock().expect("nobody panics"),
                );
                for asker in askers.drain(..) {
                    asker.put(tally.answer(&P::new(1)) + 1);
                }
            }
            tell => tally.count(&P::new(tell)),
        }
    }
}

#[derive(Default)]
pub(crate) struct Relay {
    hops: Word,
    next: OnceLock<Arc<Relay>>,
}

async fn relay(goal: Goal, relay: Arc<Relay>) {
    loop {
        match (relay.hops.take().await, relay.next.get()) {
            (hops @ 2.., Some(next)) => next.hops.put(hops - 1),
            _ => goal.arrive(),
        }
    }
}

/// The shared allocation through which an idle task is reached, and which outlives the task.
/// Allocation time depends on size, so it is as large as a Treewarden address with an empty
/// mailbox.
#[derive(Default)]
pub(crate) struct Address {
    word: Word,
    _mailbox: [u64; 22],
}

async fn idle(life: Life, address: Arc<Address>) {
    life.started.arrive();
    while address.word.take().await != STOP {}
    life.stopped.arrive();
}

impl Peer for Least {
    type Counter<P: Payload> = Arc<Asked>;
    type Relay = Arc<Relay>;
    type Idle = Arc<Address>;
    type Keep = ();

    async fn counter<P: Payload>(tally: Tally) -> Self::Counter<P> {
        let asked = Arc::<Asked>::default();
        tokio::spawn(count::<P>(tally, asked.clone()));
        asked
    }

    async fn tells<P: Payload>(to: Self::Counter<P>, count: u64) {
        for _ in 0..count {
            while to.tell.number.load(Ordering::Acquire) != 0 {
                tokio::task::yield_now().await;
            }
            to.tell.put(1);
        }
    }

    async fn asks(to: Self::Counter<u64>, count: u64) {
        let answer = Arc::<Word>::default();
        for _ in 0..count {
            let is_first = {
                let mut askers = to.askers.lock().expect("nobody panics");
                askers.push(answer.clone());
                askers.len() == 1
            };
            if is_first {
                to.tell.put(QUESTIONS);
            }
            std::hint::black_box(answer.take().await);
        }
    }

    async fn fan_out(to: &[Self::Counter<u64>]) {
        for counter in to {
            counter.tell.put(1);
        }
    }

    async fn relay(goal: Goal) -> Self::Relay {
        let next = Arc::<Relay>::default();
        tokio::spawn(relay(goal, next.clone()));
        next
    }

    async fn link(from: &Self::Relay, to: Self::Relay) {
        // A relay is linked once.
        let _ = from.next.set(to);
    }

    async fn pass(to: &Self::Relay, hops: u64) {
        to.hops.put(hops + 1);
    }

    async fn idle(life: Life) -> Self::Idle {
        let address = Arc::<Address>::default();
        tokio::spawn(idle(life, address.clone()));
        address
    }

    async fn stop(idle: Self::Idle) {
        idle.word.put(STOP);
    }
}
