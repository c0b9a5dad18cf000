//! Timer wheels. A system has one for each tokio runtime on which its actors set timers.
//!
//! A wheel is tokio-util's `DelayQueue`, a hashed hierarchical wheel (Varghese and Lauck, 1987), so
//! setting, cancelling and firing are O(1). A task drives it while it is not empty. A wheel belongs
//! to one runtime because it uses that runtime's clock. Dropping the runtime also drops the actors
//! that wait for the wheel.

use std::collections::HashMap;
use std::future::poll_fn;
use std::sync::{
    Arc, Mutex,
    atomic::{AtomicBool, Ordering},
};
use std::task::Poll;
use std::time::Duration;

use tokio::runtime::{Handle, Id};
use tokio::task::coop::consume_budget;
use tokio::time::Instant;
use tokio_util::time::{DelayQueue, delay_queue};
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use crate::failure::panics::contain;

/// The wheel's own limit is about two years. A timer that is due after `WAIT_MAX` fires early and
/// is reinserted.
const WAIT_MAX: Duration = Duration::from_secs(365 * 24 * 3600);

/// An entry of a wheel.
pub(super) trait Due: Send + Sync {
    /// Called when the entry may be due. The entry reinserts itself if it must fire again.
    fn fire(self: Arc<Self>, now: Instant);

    /// Whether the entry is in a wheel. Only the wheel changes this, under its lock. Keys are
    /// reused, so an entry that has left must not remove the new owner of its old key.
    fn is_in(&self) -> &AtomicBool;
}

/// The wheels of one system.
#[derive(Default)]
pub(crate) struct Wheels {
    of_runtimes: Mutex<HashMap<Id, Arc<Wheel>>>,
}

impl Wheels {
    /// Returns the wheel of the caller's runtime.
    pub(super) fn here(&self) -> Arc<Wheel> {
        let runtime = Handle::current().id();
        let mut wheels = self.of_runtimes.locked();
        // Remove the wheels that no task drives, which include those of dropped runtimes.
        if !wheels.contains_key(&runtime) {
            wheels.retain(|_, wheel| wheel.state.locked().is_turned);
        }
        wheels.entry(runtime).or_default().clone()
    }
}

/// See the [module](self).
#[derive(Default)]
pub(super) struct Wheel {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    queue: DelayQueue<Arc<dyn Due>>,
    is_turned: bool,
    /// How often the wheel was emptied because its runtime was dropped.
    emptied: u64,
}

/// Identifies an entry in a wheel.
pub(super) struct WheelKey {
    key: delay_queue::Key,
    emptied: u64,
}

impl Wheel {
    pub(super) fn insert(self: &Arc<Self>, what: Arc<dyn Due>, due: Instant) -> WheelKey {
        let mut state = self.state.locked();
        let at = due.min(Instant::now() + WAIT_MAX);
        what.is_in().store(true, Ordering::Relaxed);
        let wheel_key = WheelKey {
            key: state.queue.insert_at(what, at),
            emptied: state.emptied,
        };
        let was_turned = std::mem::replace(&mut state.is_turned, true);
        // A runtime that shuts down drops the task at once, and its drop takes the lock.
        drop(state);
        if !was_turned {
            task::detach(turn(Turned(Some(self.clone()))));
        }
        wheel_key
    }

    /// Takes `what` out, if it is still there.
    pub(super) fn remove(&self, what: &dyn Due, wheel_key: &WheelKey) {
        let mut state = self.state.locked();
        let is_there = what.is_in().swap(false, Ordering::Relaxed);
        // Dropped after the lock is released, because a timer's message has a user destructor.
        let _removed = if is_there && wheel_key.emptied == state.emptied {
            state.queue.try_remove(&wheel_key.key)
        } else {
            None
        };
        drop(state);
    }
}

/// A guard that the task driving a wheel holds until the wheel is empty.
struct Turned(Option<Arc<Wheel>>);

impl Drop for Turned {
    fn drop(&mut self) {
        // If the wheel is still set, the runtime is being dropped, along with the timers' actors.
        let Some(wheel) = self.0.take() else { return };
        let mut state = wheel.state.locked();
        state.is_turned = false;
        state.emptied += 1;
        let _left = std::mem::take(&mut state.queue);
        drop(state);
    }
}

/// Drives a wheel: fires its entries as they expire, and returns when it is empty. `insert` starts
/// this task whenever `is_turned` is false.
async fn turn(mut turned: Turned) {
    let mut due = Vec::new();
    while let Some(wheel) = &turned.0 {
        // This collects all expired entries, and waits if there are none yet. `poll_expired`
        // returns `Ready(None)` for an empty queue, which counts only if nothing is left to fire.
        let is_empty = poll_fn(|cx| {
            let mut state = wheel.state.locked();
            loop {
                match state.queue.poll_expired(cx) {
                    Poll::Ready(Some(expired)) => {
                        let what = expired.into_inner();
                        what.is_in().store(false, Ordering::Relaxed);
                        due.push(what);
                    }
                    Poll::Ready(None) if due.is_empty() => return Poll::Ready(true),
                    Poll::Pending if due.is_empty() => return Poll::Pending,
                    Poll::Ready(None) | Poll::Pending => return Poll::Ready(false),
                }
            }
        })
        .await;

        if is_empty {
            let mut state = wheel.state.locked();
            // Another thread may have inserted an entry in the meantime.
            if state.queue.is_empty() {
                state.is_turned = false;
                drop(state);
                // This disarms the guard, whose drop would discard timers that are set from now on.
                turned.0 = None;
                return;
            }
        }

        // The timers fire outside the lock, because a repeating timer inserts itself again.
        let now = Instant::now();
        for what in due.drain(..) {
            // Thousands may be due at once.
            consume_budget().await;
            // Dropping a message runs user code, whose panic must not affect the other timers.
            if contain(|| what.fire(now)).is_err() {
                tracing::error!("the drop of a timer's message panicked");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Records that it has fired.
    #[derive(Default)]
    struct Bell {
        is_in: AtomicBool,
        rang: AtomicBool,
    }

    impl Due for Bell {
        fn fire(self: Arc<Self>, _: Instant) {
            self.rang.store(true, Ordering::Relaxed);
        }

        fn is_in(&self) -> &AtomicBool {
            &self.is_in
        }
    }

    #[tokio::test(start_paused = true)]
    async fn stale_key_does_not_remove_another_timer() {
        let wheel = Wheels::default().here();
        let first = Arc::new(Bell::default());
        let second = Arc::new(Bell::default());
        let soon = Instant::now() + Duration::from_millis(1);
        let wheel_key = wheel.insert(first.clone(), soon);
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert!(first.rang.load(Ordering::Relaxed));
        // The queue reuses free keys.
        let later = Instant::now() + Duration::from_secs(1);
        let key_of_second = wheel.insert(second.clone(), later);
        assert_eq!(
            wheel_key.key, key_of_second.key,
            "otherwise this shows nothing"
        );
        wheel.remove(&*first, &wheel_key);
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert!(second.rang.load(Ordering::Relaxed));
    }

    #[test]
    fn a_timer_that_is_set_while_its_runtime_shuts_down_is_dropped() {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .build()
            .expect("one thread");
        let handle = runtime.handle().clone();
        drop(runtime);
        let _entered = handle.enter();
        let wheel = Wheels::default().here();
        let timer = Arc::new(Bell::default());
        let wheel_key = wheel.insert(timer.clone(), Instant::now() + Duration::from_secs(1));
        assert_eq!(Arc::strong_count(&timer), 1);
        wheel.remove(&*timer, &wheel_key);
        assert!(!timer.rang.load(Ordering::Relaxed));
    }
}
