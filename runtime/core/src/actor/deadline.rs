//! [`Deadline`]: the timer of an ask.
//!
//! Tokio has one lock for all timers of a runtime, which a [`Sleep`] takes when it is first polled
//! and again when it is dropped. Nearly every ask ends long before its deadline, and the next ask
//! of that thread has a later one. A thread therefore keeps the sleeps of ended asks registered,
//! and the next ask waits for such a sleep first. Only if the ask outlasts it is the sleep reset.
//!
//! A kept sleep wakes the task of its last ask once, which is harmless. A current-thread runtime
//! keeps none: its lock is not contended, and a paused clock would advance to their deadlines.

use std::cell::RefCell;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::runtime::{Handle, Id, RuntimeFlavor};
use tokio::time::{Instant, Sleep, sleep_until};

/// The maximum number of sleeps that a thread keeps.
const KEPT_MAX: usize = 128;

thread_local! {
    static KEPT: RefCell<Vec<Deadline>> = const { RefCell::new(Vec::new()) };
}

/// See the [module](self).
pub(super) struct Deadline {
    /// Never later than the ask's deadline.
    sleep: Pin<Box<Sleep>>,
    /// The runtime of the sleep, if the sleep may be kept.
    runtime: Option<Id>,
}

impl Deadline {
    /// Returns a timer of the caller's runtime for an ask that gives up at `at`.
    pub(super) fn new(at: Instant) -> Self {
        let runtime = keeping_runtime();
        let kept = KEPT.try_with(|kept| kept.borrow_mut().pop());
        match kept.ok().flatten() {
            Some(mut kept) if kept.runtime == runtime => {
                if at < kept.sleep.deadline() {
                    kept.sleep.as_mut().reset(at);
                }
                kept
            }
            _ => Self {
                sleep: Box::pin(sleep_until(at)),
                runtime,
            },
        }
    }

    /// Waits until `at`, which is the instant that this timer was created for.
    pub(super) fn poll(&mut self, at: Instant, cx: &mut Context<'_>) -> Poll<()> {
        loop {
            ready!(self.sleep.as_mut().poll(cx));
            if at <= self.sleep.deadline() {
                return Poll::Ready(());
            }
            self.sleep.as_mut().reset(at);
        }
    }

    /// Keeps the timer of an ended ask for the next ask of this thread.
    pub(super) fn recycle(self) {
        // A thread that runs no tasks may outlive the runtime, whose resources a sleep holds.
        if self.runtime.is_none() || tokio::task::try_id().is_none() {
            return;
        }

        // A surplus sleep is dropped after the borrow, because it drops a waker.
        let mut surplus = Some(self);
        let _ = KEPT.try_with(|kept| {
            let mut kept = kept.borrow_mut();
            if kept.len() < KEPT_MAX {
                kept.extend(surplus.take());
            }
        });
    }
}

/// Returns the caller's runtime if its sleeps may be kept.
fn keeping_runtime() -> Option<Id> {
    let runtime = Handle::current();
    (runtime.runtime_flavor() == RuntimeFlavor::MultiThread).then(|| runtime.id())
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::task::Waker;
    use std::time::Duration;

    use tokio::runtime::{Builder, Runtime};

    use super::*;

    const SOON: Duration = Duration::from_millis(5);
    const NEVER: Duration = Duration::from_secs(3600);

    fn runtime() -> Runtime {
        let mut builder = Builder::new_multi_thread();
        builder.worker_threads(1).enable_time().build().unwrap()
    }

    /// Runs the timer of an ask that gets its reply, and returns the deadline of its sleep.
    fn answered(timeout: Duration) -> Instant {
        let at = Instant::now() + timeout;
        let mut deadline = Deadline::new(at);
        let _ = deadline.poll(at, &mut Context::from_waker(Waker::noop()));
        let of_sleep = deadline.sleep.deadline();
        deadline.recycle();
        of_sleep
    }

    #[test]
    fn ask_times_out_at_its_own_deadline_whatever_was_kept() {
        let runtime = runtime();
        let asks = runtime.spawn(async {
            for earlier_timeout in [Duration::ZERO, SOON, NEVER] {
                answered(earlier_timeout);
                let at = Instant::now() + 4 * SOON;
                let mut deadline = Deadline::new(at);
                assert_eq!(KEPT.with_borrow(Vec::len), 0, "the sleep is reused");

                let waiting = poll_fn(|cx| deadline.poll(at, cx));
                tokio::time::timeout(NEVER / 60, waiting).await.unwrap();
                assert!(at <= Instant::now() && Instant::now() < at + NEVER / 60);
            }
        });
        runtime.block_on(asks).unwrap();
    }

    #[test]
    fn sleep_is_reused_without_a_reset_but_only_on_its_runtime() {
        let [runtime, other] = [runtime(), runtime()];
        let of_other = other.handle().clone();
        let asks = runtime.spawn(async move {
            let first = answered(NEVER);
            assert_eq!(answered(2 * NEVER), first);

            let _entered = of_other.enter();
            assert!(answered(2 * NEVER) >= first + NEVER);
        });
        runtime.block_on(asks).unwrap();
    }

    #[test]
    fn only_tasks_of_a_multi_thread_runtime_keep_sleeps() {
        let kept = || async {
            answered(NEVER);
            KEPT.with_borrow(Vec::len)
        };
        let single = Builder::new_current_thread().enable_time().build().unwrap();
        assert_eq!(single.block_on(single.spawn(kept())).unwrap(), 0);

        let runtime = runtime();
        assert_eq!(runtime.block_on(kept()), 0);
        assert_eq!(runtime.block_on(runtime.spawn(kept())).unwrap(), 1);
    }
}
