//! One thread for the deadlines of all stores. It uses real time, and only wakes tasks.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Condvar, Mutex, PoisonError};
use std::task::{Context, Poll, Waker};
use std::thread;
use std::time::{Duration, Instant};

use tokio::time::{Sleep, sleep_until};
use treewarden_base::env;
use treewarden_base::sync::MutexExt;

use super::lane::KEEP_ALIVE;

/// A deadline, and a number that makes it unique.
type Key = (Instant, u64);

struct Timers {
    wakers: BTreeMap<Key, Waker>,
    registered: u64,
    has_thread: bool,
}

static TIMERS: Mutex<Timers> = Mutex::new(Timers {
    wakers: BTreeMap::new(),
    registered: 0,
    has_thread: false,
});
static CHANGED: Condvar = Condvar::new();

pub(super) fn wake_at(deadline: Instant, waker: Waker) -> Key {
    let mut timers = TIMERS.locked();
    timers.registered += 1;
    let key = (deadline, timers.registered);
    timers.wakers.insert(key, waker);
    if !timers.has_thread {
        match thread::Builder::new().name("store-timer".into()).spawn(run) {
            Ok(_) => timers.has_thread = true,
            Err(error) => {
                tracing::error!(%error, "failed to start the timer thread for stores; it will be retried");
            }
        }
    } else if timers.wakers.keys().next() == Some(&key) {
        drop(timers);
        CHANGED.notify_one();
    }
    key
}

fn run() {
    let mut timers = TIMERS.locked();
    loop {
        let now = env::now();
        let wait = match timers.wakers.first_entry() {
            Some(first) if first.key().0 <= now => {
                let waker = first.remove();
                drop(timers);
                waker.wake();
                timers = TIMERS.locked();
                continue;
            }
            Some(first) => Some(first.key().0 - now),
            None => None,
        };
        let woken = CHANGED.wait_timeout(timers, wait.unwrap_or(KEEP_ALIVE));
        timers = woken.unwrap_or_else(PoisonError::into_inner).0;
        if wait.is_none() && timers.wakers.is_empty() {
            timers.has_thread = false;
            return;
        }
    }
}

/// A deadline that is cheap to postpone: it keeps an earlier registration until that has fired.
#[derive(Default)]
pub(crate) struct Alarm {
    registered: Option<(Key, Waker)>,
    simulated: Option<Pin<Box<Sleep>>>,
}

impl Alarm {
    /// Returns whether `deadline` has passed. `None` is never reached.
    pub(crate) fn poll(&mut self, cx: &Context<'_>, deadline: Option<Instant>) -> Poll<()> {
        let Some(deadline) = deadline else {
            self.cancel();
            return Poll::Pending;
        };
        let now = env::now();
        if now >= deadline {
            return Poll::Ready(());
        }
        if env::is_simulated() {
            let sleep = self
                .simulated
                .get_or_insert_with(|| Box::pin(sleep_until(deadline.into())));
            sleep.as_mut().reset(deadline.into());
            return sleep.as_mut().poll(&mut Context::from_waker(cx.waker()));
        }
        let is_set = self.registered.as_ref().is_some_and(|((at, _), waker)| {
            now < *at && *at <= deadline && waker.will_wake(cx.waker())
        });
        if !is_set {
            self.cancel();
            self.registered = Some((wake_at(deadline, cx.waker().clone()), cx.waker().clone()));
        }
        Poll::Pending
    }

    fn cancel(&mut self) {
        self.simulated = None;
        if let Some((key, _waker)) = self.registered.take() {
            let mut timers = TIMERS.locked();
            timers.wakers.remove(&key);
            if timers.wakers.is_empty() {
                // Otherwise the thread would stay until that deadline.
                CHANGED.notify_one();
            }
        }
    }
}

impl Drop for Alarm {
    fn drop(&mut self) {
        self.cancel();
    }
}

pub(crate) async fn sleep(duration: Duration) {
    let mut alarm = Alarm::default();
    let deadline = env::now().checked_add(duration);
    std::future::poll_fn(|cx| alarm.poll(cx, deadline)).await;
}
