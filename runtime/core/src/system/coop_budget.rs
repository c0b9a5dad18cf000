//! Ends a poll so that the task woken by an actor or supervisor runs next on the same worker,
//! without waking another worker.
//!
//! A tokio worker runs the most recently woken task first, but only three times in succession,
//! which this module calls a *row*. A task that the third one wakes goes into the worker's queue,
//! and a sleeping worker is woken to help. When actors exchange messages with each other and with
//! askers, there is no work to share. The wake-up costs more than several messages, and many times
//! that on a virtual machine. The other worker then finds nothing, or moves the only task away from
//! its cached data.
//!
//! A task that has exhausted its [budget](tokio::task::coop) also ends the row, and the next task
//! is then queued without waking a worker. A poll therefore spends its remaining budget while
//! another worker sleeps. It keeps doing so for a while afterwards, because a needlessly woken
//! worker soon sleeps again and the next row would wake it once more. While all workers are awake,
//! none can be woken, so the woken task keeps its priority.
//!
//! Between rows, the worker checks its queue and occasionally its timers and sockets. That is a
//! large part of the cost of a message between actors. If an actor has woken another actor, whose
//! poll also ends in this module, the row may therefore reach its full length. This module does not
//! see the polls of other tasks, such as askers, so it ends the row before them.
//!
//! This affects only message latency, not correctness.
//!
//! Running the woken actor inside the poll of the actor that woke it would require unsafe access to
//! a foreign task.

use std::{
    cell::{Cell, RefCell},
    future::Future,
    pin::Pin,
    task::{Context, Poll, Waker},
};

use pin_project_lite::pin_project;
use tokio::{
    runtime::{Handle, RuntimeFlavor, RuntimeMetrics},
    task::coop::{RestoreOnPending, has_budget_remaining, poll_proceed},
};
use treewarden_base::local::LocalExt;

use crate::mailbox::take_has_woken;

/// For how many polls a worker that was asleep counts as asleep after it was woken.
const POLLS_AS_PARKED_MAX: u16 = 256;
/// The maximum length of a row whose last poll does not wake another worker.
const POLLS_IN_A_ROW_MAX: u8 = 3;
/// The assumed position of an actor that was not woken by another actor. The task that woke it was
/// the first in the row.
const UNKNOWN: u8 = 2;
/// More than any budget.
const UNITS_MAX: usize = 1 << 12;

thread_local! {
    static IS_ALONE: Cell<bool> = const { Cell::new(false) };
    /// The estimated position in its row of the next poll that ends here, starting at 1.
    static PLACE: Cell<u8> = const { Cell::new(UNKNOWN) };
    static WORKER: RefCell<Option<Worker>> = const { RefCell::new(None) };
}

/// A worker thread of a multi-threaded runtime.
struct Worker {
    /// The metrics of the worker's runtime.
    metrics: RuntimeMetrics,
    /// The worker that was asleep at the last check, or the next one to check.
    sleeper: usize,
    /// For how many polls the sleeper still counts as asleep, though it is awake.
    polls_as_asleep: u16,
    /// Dropping this restores the budget to one unit.
    last_unit: Option<RestoreOnPending>,
}

pin_project! {
    /// Wraps a task, and calls `end_poll` whenever it returns `Pending`.
    pub(super) struct SpendsCoopBudget<F> {
        #[pin]
        pub(super) task: F,
    }
}

impl<F: Future> Future for SpendsCoopBudget<F> {
    type Output = F::Output;

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        // Clear wake-ups from before this poll.
        take_has_woken();
        let polled = self.project().task.poll(cx);
        if polled.is_pending() {
            end_poll();
        }
        polled
    }
}

/// Ends the row if necessary. This must be the last step of the task's poll.
#[inline]
fn end_poll() {
    if IS_ALONE.load() {
        return;
    }
    let wakes_an_actor = take_has_woken();
    let place = PLACE.load();
    if wakes_an_actor && place < POLLS_IN_A_ROW_MAX {
        return PLACE.store(place + 1);
    }
    PLACE.store(if wakes_an_actor { 1 } else { UNKNOWN });
    end_row();
}

/// Makes the woken task start a new row.
fn end_row() {
    // A thread runs no tasks while its locals are being destroyed.
    let _ = WORKER.try_with(|worker| {
        let mut worker = worker.borrow_mut();
        match worker.as_mut() {
            Some(worker) => worker.end_row(),
            None => *worker = Worker::here(),
        }
    });
}

impl Worker {
    #[cold]
    fn here() -> Option<Self> {
        let runtime = Handle::try_current().ok();
        let runtime =
            runtime.filter(|runtime| runtime.runtime_flavor() != RuntimeFlavor::CurrentThread);
        let metrics = runtime.map(|runtime| runtime.metrics());
        let metrics = metrics.filter(|metrics| metrics.num_workers() > 1);
        IS_ALONE.store(metrics.is_none());
        Some(Self {
            metrics: metrics?,
            sleeper: 0,
            polls_as_asleep: 0,
            last_unit: None,
        })
    }

    fn end_row(&mut self) {
        if self.is_any_worker_parked() {
            self.spend_budget();
        }
    }

    /// Checks only one worker, so that the cost does not grow with their number.
    fn is_any_worker_parked(&mut self) -> bool {
        if self.metrics.worker_park_unpark_count(self.sleeper) % 2 == 1 {
            self.polls_as_asleep = POLLS_AS_PARKED_MAX;
            return true;
        }
        if self.polls_as_asleep > 0 {
            self.polls_as_asleep -= 1;
            return true;
        }
        self.sleeper += 1;
        if self.sleeper == self.metrics.num_workers() {
            self.sleeper = 0;
        }
        false
    }

    fn spend_budget(&mut self) {
        // Resets the budget to one unit, regardless of how many remain.
        drop(self.last_unit.take());
        let mut cx = Context::from_waker(Waker::noop());
        for _ in 0..UNITS_MAX {
            let Poll::Ready(unit) = poll_proceed(&mut cx) else {
                return;
            };
            // Store it immediately. Via the stack, it would be written in two parts and read as
            // one, which is slow on processors.
            let unit = self.last_unit.insert(unit);
            if !has_budget_remaining() {
                return;
            }
            unit.made_progress();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{
        sync::{
            Arc,
            atomic::{AtomicBool, Ordering},
        },
        time::Duration,
    };

    use super::*;

    /// Returns whether a newly spawned task still has budget after `end_poll`.
    async fn is_left_after_a_poll() -> bool {
        let polled = tokio::spawn(async {
            end_poll(); // the first call only detects the runtime
            (0..8).all(|_| {
                end_poll();
                has_budget_remaining()
            })
        });
        polled.await.unwrap()
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn poll_spends_its_budget_while_another_worker_sleeps() {
        for _ in 0..10 {
            while is_left_after_a_poll().await {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn poll_keeps_its_budget_while_all_workers_are_awake() {
        let begun = Arc::<AtomicBool>::default();
        let over = Arc::<AtomicBool>::default();
        let begins = begun.clone();
        let ends = over.clone();
        let busy = tokio::spawn(async move {
            begins.store(true, Ordering::SeqCst);
            while !ends.load(Ordering::SeqCst) {
                std::hint::spin_loop();
            }
        });
        while !begun.load(Ordering::SeqCst) {
            tokio::task::yield_now().await;
        }
        while !is_left_after_a_poll().await {}
        over.store(true, Ordering::SeqCst);
        busy.await.unwrap();
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn third_poll_in_a_chain_of_actors_spends_its_budget() {
        let actor = crate::System::new("test").spawn(Idle);
        for _ in 0..10 {
            loop {
                let woken = actor.clone();
                let row = tokio::spawn(async move {
                    PLACE.store(1);
                    [(); 3].map(|()| {
                        woken.cell.queue.signal().wake();
                        end_poll();
                        has_budget_remaining()
                    })
                });
                if row.await.unwrap() == [true, true, false] {
                    break;
                }
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        }
    }

    struct Idle;

    impl crate::Actor for Idle {
        type Msg = ();
        type Error = crate::Failure;

        async fn handle(
            &mut self,
            (): (),
            _: &mut crate::Context<Self>,
        ) -> Result<(), crate::Failure> {
            Ok(())
        }
    }

    #[tokio::test]
    async fn poll_keeps_its_budget_on_a_single_thread() {
        assert!(is_left_after_a_poll().await);
    }
}
