//! [`Heartbeat`]: measures how long the function of an activity has been silent.
//!
//! The clock stands still while the function waits for the app, such as for a commit.

use std::sync::{Arc, Mutex};
use std::time::Duration;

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
    /// The number of the function's unfinished calls of the app.
    waits: usize,
}

/// Stops the clock until it is dropped.
pub(crate) struct Waiting(Heartbeat);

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

    pub(crate) fn waiting(&self) -> Waiting {
        self.update(|silence| silence.waits += 1);
        Waiting(self.clone())
    }

    /// Stops the clock of the activity that is being polled, if any.
    pub(crate) fn waiting_in_task() -> Option<Waiting> {
        HEARTBEAT.try_with(Self::waiting).ok()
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
