//! The end of a poll: whom an actor or a supervisor has woken is run next by the same worker, and
//! no other worker is woken for that.
//!
//! A worker of tokio runs the task that was woken last before all others, but only three of them in
//! a row. What the third one wakes goes into the worker's queue, and a worker that sleeps is called
//! to help with the queue. Among actors that talk to each other, and with askers, there is nothing
//! to help with: the call costs more than some messages do, on a virtual machine many times as
//! much, and the other worker finds nothing, or takes the only task away from where its data is.
//!
//! A task that has used up its [budget](tokio::task::coop) ends the row as well, and then the next
//! one goes into the queue quietly. So while another worker sleeps, a poll uses up what is left,
//! and for a while after that: a worker that was called in vain soon sleeps again, and whoever
//! stopped at once would call it in the next row. While all are awake nobody would be called, and
//! whom the actor has woken keeps its place before the others.
//!
//! Between two rows the worker looks after its queue, and now and then after timers and sockets,
//! which is a good part of what a message from actor to actor costs. So where an actor has woken
//! another one, whose poll ends here as well, the row may have its full length. Whoever else was
//! woken, such as an asker, has a poll that nobody ends, so the row ends before it.
//!
//! Only how long a message takes depends on this.
//!
//! To run the woken actor inside of the poll of the one that woke it would need unsafe access to a
//! foreign task.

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
const POLLS_AS_ASLEEP_MAX: u16 = 256;
/// How many polls a row may have so that the last one does not call a worker.
const POLLS_IN_A_ROW_MAX: u8 = 3;
/// The place of an actor that was not woken by another one: whoever has woken it had the first.
const UNKNOWN: u8 = 2;
/// More than any budget.
const UNITS_MAX: usize = 1 << 12;

thread_local! {
    static IS_ALONE: Cell<bool> = const { Cell::new(false) };
    /// The place in its row of the next poll that ends here, as far as is known; the first is 1.
    static PLACE: Cell<u8> = const { Cell::new(UNKNOWN) };
    static WORKER: RefCell<Option<Worker>> = const { RefCell::new(None) };
}

/// A thread that runs tasks beside others.
struct Worker {
    /// Of its runtime.
    metrics: RuntimeMetrics,
    /// Who was asleep at the last look, or whom to look at next.
    sleeper: usize,
    /// For how many polls the sleeper still counts as asleep, though it is awake.
    polls_as_asleep: u16,
    /// When it is dropped there is one unit of budget.
    last_unit: Option<RestoreOnPending>,
}

pin_project! {
    /// A task of its own that hands its worker over when it waits.
    pub(super) struct SpendsCoopBudget<F> {
        #[pin]
        pub(super) task: F,
    }
}

impl<F: Future> Future for SpendsCoopBudget<F> {
    type Output = F::Output;

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        // Whoever was woken before this poll was not woken by it.
        take_has_woken();
        let polled = self.project().task.poll(cx);
        if polled.is_pending() {
            end_poll();
        }
        polled
    }
}

/// Nothing else is polled in this poll of the task.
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

/// Whoever was woken is to begin the next row.
fn end_row() {
    // While the thread's locals are torn down it runs nobody.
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
        let runtime = runtime.filter(|it| it.runtime_flavor() != RuntimeFlavor::CurrentThread);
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
        if self.somebody_sleeps() {
            self.spend_budget();
        }
    }

    /// Looks at one of them, so that it costs the same among many.
    fn somebody_sleeps(&mut self) -> bool {
        if self.metrics.worker_park_unpark_count(self.sleeper) % 2 == 1 {
            self.polls_as_asleep = POLLS_AS_ASLEEP_MAX;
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
        // Takes it back to one unit, however many there are.
        drop(self.last_unit.take());
        let mut cx = Context::from_waker(Waker::noop());
        for _ in 0..UNITS_MAX {
            let Poll::Ready(unit) = poll_proceed(&mut cx) else {
                return;
            };
            // At once: by way of the stack it is written in two parts and read as one, which
            // processors are slow at.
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

    /// Whether budget is left after a poll that ends now, in a task of its own.
    async fn is_left_after_a_poll() -> bool {
        let polled = tokio::spawn(async {
            end_poll(); // the first time it only finds out where it is
            (0..8).all(|_| {
                end_poll();
                has_budget_remaining()
            })
        });
        polled.await.unwrap()
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn while_another_worker_sleeps_a_poll_uses_up_its_budget_again_and_again() {
        for _ in 0..10 {
            while is_left_after_a_poll().await {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn once_all_are_awake_for_long_it_does_not() {
        let (begun, over) = (Arc::<AtomicBool>::default(), Arc::<AtomicBool>::default());
        let (begins, ends) = (begun.clone(), over.clone());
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
    async fn where_actors_wake_actors_the_third_poll_ends_the_row() {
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
    async fn a_thread_without_others_never_does() {
        assert!(is_left_after_a_poll().await);
    }
}
