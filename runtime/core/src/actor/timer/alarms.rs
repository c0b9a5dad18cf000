//! Alarm queues, which tell each actor when to check its timers.
//!
//! An actor has at most one alarm, however many timers it has. A system has one queue for each
//! worker of a runtime, up to [`SHARDS`], and a task drives each queue that is not empty. A queue
//! belongs to one runtime because it uses that runtime's clock.
//!
//! Alarms ring in the order of their times, and then in the order in which they were set. A
//! current-thread runtime has a single queue, so this order holds among all of its actors, and a
//! simulation replays exactly.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tokio::runtime::{Handle, Id};
use tokio::task::coop::{consume_budget, has_budget_remaining};
use tokio::time::{Instant, Sleep, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use crate::base::id::ActorId;
use crate::base::lifo::{has_other_workers, share_woken_task};
use crate::failure::panics::contain;

/// The maximum number of queues for one runtime.
const SHARDS: usize = 16;
/// How many consecutive actor IDs share a queue. Actors that were created together are adjacent in
/// memory, and their timers are often due together.
const RUN: u64 = 64;
/// The longest sleep of a driver. Tokio's rounding would overflow for the latest instants.
const WAIT_MAX: Duration = Duration::from_secs(365 * 24 * 3600);

/// The receiver of an alarm.
pub(super) trait Ring: Send + Sync {
    /// Called without the queue's lock, after `alarm` has become due and has left the queue.
    fn ring(self: Arc<Self>, alarm: Alarm, now: Instant);

    /// Prefetches the receiver, which is rarely cached when its alarm rings.
    fn prefetch(&self) {}
}

/// Identifies an alarm in its queue. It is never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Alarm {
    pub(super) at: Instant,
    serial: u64,
}

/// The alarm queues of one system.
#[derive(Default)]
pub(crate) struct Alarms {
    shards: [Mutex<Vec<Arc<AlarmQueue>>>; SHARDS],
}

impl Alarms {
    /// Returns the queue of an actor that runs on the caller's runtime.
    pub(super) fn queue_of(&self, actor: ActorId) -> Arc<AlarmQueue> {
        let runtime = Handle::current();
        let shards = runtime.metrics().num_workers().min(SHARDS);
        let shard = (actor.get() / RUN) as usize % shards;

        let mut queues = self.shards[shard].locked();
        if let Some(queue) = queues.iter().find(|queue| queue.runtime == runtime.id()) {
            return queue.clone();
        }

        // Remove the unused queues, which include those of dropped runtimes.
        queues.retain(|queue| Arc::strong_count(queue) > 1);
        let queue = Arc::new(AlarmQueue {
            runtime: runtime.id(),
            state: Mutex::default(),
        });
        queues.push(queue.clone());
        queue
    }
}

/// See the [module](self).
pub(super) struct AlarmQueue {
    runtime: Id,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The latest alarm comes first. Most new alarms are the latest, and a search scans each node
    /// from its start.
    alarms: BTreeMap<Reverse<Alarm>, Arc<dyn Ring>>,
    next_serial: u64,
    is_driven: bool,
    /// The driver, while it sleeps until the first alarm.
    sleeper: Option<Waker>,
}

impl AlarmQueue {
    /// Sets an alarm in place of `replaced`, which may have rung already.
    pub(super) fn set(
        self: &Arc<Self>,
        replaced: Option<Alarm>,
        at: Instant,
        receiver: Arc<dyn Ring>,
    ) -> Alarm {
        let mut state = self.state.locked();
        let alarm = Alarm {
            at,
            serial: state.next_serial,
        };
        state.next_serial += 1;
        let _replaced = replaced.and_then(|replaced| state.alarms.remove(&Reverse(replaced)));
        state.alarms.insert(Reverse(alarm), receiver);

        let is_new_first = state.sleeper.is_some() && state.first() == Some(alarm);
        let sleeper = state.sleeper.take_if(|_| is_new_first);
        let was_driven = std::mem::replace(&mut state.is_driven, true);
        // A runtime that shuts down drops a new task at once, and the driver's drop takes the lock.
        drop(state);

        if let Some(sleeper) = sleeper {
            sleeper.wake();
            share_woken_task();
        }
        if !was_driven {
            let driver = Driver(Some(self.clone()));
            // The caller creates the sleep, so that it is the one to panic if time is not enabled.
            task::detach(driver.run_on_any_worker(Box::pin(sleep(WAIT_MAX))));
            share_woken_task();
        }
        alarm
    }

    /// Removes an alarm, unless it has rung.
    pub(super) fn remove(&self, alarm: Alarm) {
        let mut state = self.state.locked();
        let _removed = state.alarms.remove(&Reverse(alarm));
        let is_empty = state.alarms.is_empty();
        let sleeper = state.sleeper.take_if(|_| is_empty);
        drop(state);

        if let Some(sleeper) = sleeper {
            sleeper.wake();
            share_woken_task();
        }
    }

    /// Waits until the first alarm may be due. Returns `false` if the queue is empty, in which case
    /// the next alarm starts another driver.
    fn poll_first(&self, mut sleep: Pin<&mut Sleep>, cx: &mut Context<'_>) -> Poll<bool> {
        let mut state = self.state.locked();
        let Some(first) = state.first() else {
            state.is_driven = false;
            state.sleeper = None;
            return Poll::Ready(false);
        };
        state.sleeper = Some(cx.waker().clone());
        drop(state);

        if sleep.deadline() != first.at {
            let at = first.at.min(Instant::now() + WAIT_MAX);
            sleep.as_mut().reset(at);
        }
        sleep.poll(cx).map(|()| true)
    }

    fn pop_due(&self, now: Instant) -> Option<(Alarm, Arc<dyn Ring>)> {
        let mut state = self.state.locked();
        state.sleeper = None;
        let first = state.alarms.last_entry()?;
        let (Reverse(alarm), receiver) = (first.key().0.at <= now).then(|| first.remove_entry())?;
        if let Some((_, next)) = state.alarms.last_key_value() {
            next.prefetch();
        }
        Some((alarm, receiver))
    }
}

impl State {
    fn first(&self) -> Option<Alarm> {
        self.alarms.last_key_value().map(|(alarm, _)| alarm.0)
    }
}

/// The task that rings the alarms of a queue. It holds the queue until that is empty.
struct Driver(Option<Arc<AlarmQueue>>);

impl Driver {
    /// Runs the driver so that any worker can resume it after it has exhausted its budget.
    ///
    /// Tokio defers that wake-up until the same worker is free, which a handler that blocks would
    /// prevent. A task that wakes itself goes into the worker's queue, from which others steal.
    async fn run_on_any_worker(self, sleep: Pin<Box<Sleep>>) {
        let mut running = pin!(self.run(sleep));
        poll_fn(|cx| {
            let polled = running.as_mut().poll(cx);
            if polled.is_pending() && !has_budget_remaining() && has_other_workers() {
                cx.waker().wake_by_ref();
            }
            polled
        })
        .await;
    }

    async fn run(mut self, mut sleep: Pin<Box<Sleep>>) {
        while let Some(queue) = &self.0
            && poll_fn(|cx| queue.poll_first(sleep.as_mut(), cx)).await
        {
            let now = Instant::now();
            while let Some((alarm, receiver)) = queue.pop_due(now) {
                // A timer runs user code, whose panic must not affect the other timers.
                if contain(|| receiver.ring(alarm, now)).is_err() {
                    tracing::error!("the delivery of a timer's message panicked");
                }
                // Thousands may be due at once.
                consume_budget().await;
            }
        }

        // This disarms the destructor, which would discard the alarms of the next driver.
        self.0 = None;
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        // If the queue is still set, the runtime is being dropped, along with the alarms' actors.
        let Some(queue) = self.0.take() else { return };
        let mut state = queue.state.locked();
        state.is_driven = false;
        let _left = (std::mem::take(&mut state.alarms), state.sleeper.take());
        drop(state);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use tokio::runtime::Builder;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// Records that it has rung.
    #[derive(Default)]
    struct Bell(AtomicBool);

    impl Ring for Bell {
        fn ring(self: Arc<Self>, _: Alarm, _: Instant) {
            self.0.store(true, Ordering::Relaxed);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn stale_key_does_not_remove_another_timer() {
        let queue = Alarms::default().queue_of(ActorId(1));
        let [first, second] = [(); 2].map(|()| Arc::new(Bell::default()));
        let at = Instant::now() + SECOND;
        let stale = queue.set(None, at, first.clone());
        sleep(2 * SECOND).await;
        assert!(first.0.load(Ordering::Relaxed));

        queue.set(None, at, second.clone());
        queue.remove(stale);
        sleep(SECOND).await;
        assert!(second.0.load(Ordering::Relaxed));
    }

    #[tokio::test(start_paused = true)]
    async fn driver_exits_when_the_last_alarm_is_removed() {
        let queue = Alarms::default().queue_of(ActorId(1));
        let alarm = queue.set(None, Instant::now() + 9 * SECOND, Arc::new(Bell::default()));
        sleep(SECOND).await;
        assert_eq!(Handle::current().metrics().num_alive_tasks(), 1);

        queue.remove(alarm);
        sleep(SECOND).await;
        assert_eq!(Handle::current().metrics().num_alive_tasks(), 0);
    }

    #[test]
    fn each_worker_of_each_runtime_adds_a_queue() {
        let alarms = Alarms::default();
        let mut queues = Vec::new();
        for (mut builder, total) in [
            (Builder::new_current_thread(), 1),
            (Builder::new_multi_thread(), 4),
        ] {
            let runtime = builder.worker_threads(3).build().expect("a runtime");
            let _entered = runtime.enter();
            queues.extend((1..1000).map(|id| alarms.queue_of(ActorId(id))));
            queues.sort_by_key(Arc::as_ptr);
            queues.dedup_by_key(|queue| Arc::as_ptr(queue));
            assert_eq!(queues.len(), total);
        }
    }

    #[test]
    fn a_timer_that_is_set_while_its_runtime_shuts_down_is_dropped() {
        let runtime = Builder::new_current_thread().enable_time().build();
        let handle = runtime.expect("one thread").handle().clone();
        let _entered = handle.enter();
        let queue = Alarms::default().queue_of(ActorId(1));
        let bell = Arc::new(Bell::default());
        let alarm = queue.set(None, Instant::now() + SECOND, bell.clone());
        assert_eq!(Arc::strong_count(&bell), 1);
        queue.remove(alarm);
        assert!(!bell.0.load(Ordering::Relaxed));
    }
}
