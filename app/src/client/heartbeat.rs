//! [`Heartbeat`]: measures how long the function of an activity has been silent.
//!
//! The clock stands still while the function waits for the app, such as for a commit.

use std::future::poll_fn;
use std::sync::{Arc, Mutex, Weak};
use std::task::{Context, Wake, Waker};
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;

/// The shortest time between two checks while the clock stands still.
const CHECK_MIN: Duration = Duration::from_millis(100);

tokio::task_local! {
    /// The heartbeat of the activity whose function is being polled.
    pub(crate) static HEARTBEAT: Heartbeat;
}

#[derive(Clone)]
pub(crate) struct Heartbeat(Arc<Mutex<Silence>>);

struct Silence {
    /// Its length at `counted_at`.
    length: Duration,
    counted_at: Instant,
    /// The number of the function's futures that are waiting for the app.
    waits: usize,
}

/// Stops the clock until it is dropped.
struct Waiting(Heartbeat);

/// The waker of a wait for the app. It lets the clock run until the function polls that wait again.
struct EndWait {
    waiting: Weak<Mutex<Option<Waiting>>>,
    task: Waker,
}

impl Wake for EndWait {
    fn wake(self: Arc<Self>) {
        if let Some(waiting) = self.waiting.upgrade() {
            *waiting.locked() = None;
        }
        self.task.wake_by_ref();
    }
}

impl Heartbeat {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Mutex::new(Silence {
            length: Duration::ZERO,
            counted_at: Instant::now(),
            waits: 0,
        })))
    }

    pub(crate) fn beat(&self) {
        self.update(|silence| silence.length = Duration::ZERO);
    }

    fn waiting(&self) -> Waiting {
        self.update(|silence| silence.waits += 1);
        Waiting(self.clone())
    }

    /// Stops the clock while `wait` waits for the app.
    ///
    /// The function can keep a future without polling it, so the clock stands still only from each
    /// poll until the next wake-up.
    pub(crate) fn excuse<'a, T: 'a>(&self, mut wait: BoxFuture<'a, T>) -> BoxFuture<'a, T> {
        let heartbeat = self.clone();
        let waiting = Arc::new(Mutex::new(None));
        Box::pin(poll_fn(move |cx| {
            *waiting.locked() = Some(heartbeat.waiting());
            let waker = Waker::from(Arc::new(EndWait {
                waiting: Arc::downgrade(&waiting),
                task: cx.waker().clone(),
            }));

            let polled = wait.as_mut().poll(&mut Context::from_waker(&waker));
            if polled.is_ready() {
                *waiting.locked() = None;
            }
            polled
        }))
    }

    /// Like [`excuse`](Self::excuse), for the activity that is being polled, if any.
    pub(crate) fn excuse_in_task<'a, T: 'a>(wait: BoxFuture<'a, T>) -> BoxFuture<'a, T> {
        match HEARTBEAT.try_with(Self::clone) {
            Ok(heartbeat) => heartbeat.excuse(wait),
            Err(_) => wait,
        }
    }

    /// Waits until the function has been silent for `limit`.
    pub(crate) async fn silent_for(&self, limit: Duration) {
        loop {
            let (length, waits) = self.update(|silence| (silence.length, silence.waits));
            let left = limit.saturating_sub(length);
            if left.is_zero() {
                return;
            }
            sleep(if waits > 0 { left.max(CHECK_MIN) } else { left }).await;
        }
    }

    /// Counts the time until now, and then calls `change`.
    fn update<R>(&self, change: impl FnOnce(&mut Silence) -> R) -> R {
        let mut silence = self.0.locked();
        let now = Instant::now();
        let elapsed = now - std::mem::replace(&mut silence.counted_at, now);
        if silence.waits == 0 {
            silence.length += elapsed;
        }
        change(&mut silence)
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        self.0.update(|silence| silence.waits -= 1);
    }
}
