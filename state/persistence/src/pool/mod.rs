//! The threads that all stores of a process share.
//!
//! The I/O of a store is asynchronous code. On a blocking storage its futures block when they are
//! polled, so they run on a thread of a [`Lane`]. On an asynchronous storage they hold no thread
//! while they wait. Nothing here needs a tokio runtime. In a simulation, each task has a simulated
//! thread instead of a lane, and deadlines use the virtual clock.
//!
//! | file | subject |
//! |---|---|
//! | `lane` | bounded groups of threads that start on demand |
//! | `task` | a future that runs on a lane or on a tokio runtime |
//! | `round` | one tokio task for the writers of many stores |
//! | `timer` | one thread for all deadlines |

mod lane;
mod round;
mod task;
mod timer;

use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};

use treewarden_base::env::thread;

pub(crate) use self::lane::{Lane, reads_per_store};
#[cfg(feature = "postgres")]
pub(crate) use self::round::{together, wake_afterwards};
pub(crate) use self::task::{AbortOnDrop, Task};
pub(crate) use self::timer::{Alarm, sleep};

/// Blocks the current thread on a future that needs no runtime.
pub(crate) fn block_on<F: Future>(future: F) -> F::Output {
    let mut future = pin!(future);
    let mut output = None;
    run_to_end(pin!(std::future::poll_fn(|cx| {
        output = Some(std::task::ready!(future.as_mut().poll(cx)));
        Poll::Ready(())
    })));
    output.expect("the future has finished")
}

fn run_to_end(future: Pin<&mut dyn Future<Output = ()>>) {
    // A tokio task that has used up its budget would wait for its next turn, which does not come
    // while it blocks.
    let mut future = pin!(tokio::task::coop::unconstrained(future));
    // The futures of a blocking storage are ready at once.
    let mut cx = Context::from_waker(Waker::noop());
    if future.as_mut().poll(&mut cx).is_ready() {
        return;
    }
    let waker = thread::unparker();
    let mut cx = Context::from_waker(&waker);
    while future.as_mut().poll(&mut cx).is_pending() {
        thread::park();
    }
}

/// Waits until one of two futures has finished.
pub(crate) async fn race(one: impl Future, other: impl Future) {
    let mut one = pin!(one);
    let mut other = pin!(other);
    std::future::poll_fn(|cx| {
        if one.as_mut().poll(cx).is_ready() || other.as_mut().poll(cx).is_ready() {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    })
    .await;
}

/// Lets the tasks that are waiting for this thread run first.
pub(crate) async fn yield_now() {
    let mut has_yielded = false;
    std::future::poll_fn(|cx| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
