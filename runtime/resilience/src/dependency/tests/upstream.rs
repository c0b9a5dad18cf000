//! A simulated service with a fixed number of threads, and the load that is offered to it.

use std::cell::{Cell, RefCell};
use std::future::pending;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use crate::retry::{Class, Failed};
use crate::testing::Xorshift;

/// How the service behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    /// It queues what its threads cannot serve at once.
    Healthy,
    /// It takes ten times as long.
    Slow,
    /// It accepts requests, and never answers.
    Hung,
    /// It refuses connections.
    Dead,
    /// It resets each connection after the request has taken effect, in every other period.
    Flapping { period: Duration },
    /// It asks for a later retry if a request would wait longer than `queue` for a thread.
    Shedding { queue: Duration },
}

/// An error of the service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Error {
    Invalid,
    Refused,
    Reset,
    /// The service has done a part of the work, and forbids a retry.
    HalfDone,
    RetryLater(Duration),
}

impl Error {
    pub(super) fn classify(&self) -> Failed {
        match *self {
            Self::Invalid => Class::Permanent.into(),
            Self::Refused => Class::NotHandled.into(),
            Self::Reset => Class::MaybeHandled.into(),
            Self::HalfDone => Class::MaybeHandled.without_retry(),
            Self::RetryLater(wait) => Class::NotHandled.after(wait),
        }
    }
}

/// What the service does with one request. It is decided when the request arrives.
#[derive(Clone, Copy, Debug)]
pub(super) enum Fate {
    Served { at: Instant },
    Failed(Error),
    Ignored,
}

impl Fate {
    pub(super) fn has_effect(self) -> bool {
        !matches!(self, Self::Failed(error) if !matches!(error, Error::Reset | Error::HalfDone))
    }

    pub(super) async fn response(self) -> Result<(), Error> {
        match self {
            Self::Served { at } => {
                sleep_until(at).await;
                Ok(())
            }
            Self::Failed(error) => Err(error),
            Self::Ignored => pending().await,
        }
    }
}

/// The service. It finishes each request that it has accepted, even if the client has left.
pub(super) struct Upstream {
    pub(super) mode: Cell<Mode>,
    latency: Duration,
    /// When each thread has finished the requests that it has accepted.
    free_at: RefCell<Vec<Instant>>,
    began: Instant,
}

impl Upstream {
    pub(super) fn new(threads: u32, latency: Duration) -> Self {
        Self {
            mode: Cell::new(Mode::Healthy),
            latency,
            free_at: RefCell::new(vec![Instant::now(); threads as usize]),
            began: Instant::now(),
        }
    }

    /// Returns when the service has no work left.
    pub(super) fn idle_at(&self) -> Instant {
        *self.free_at.borrow().iter().max().unwrap()
    }

    pub(super) fn receive(&self) -> Fate {
        let now = Instant::now();
        let mut threads = self.free_at.borrow_mut();
        let free_at = threads.iter_mut().min().unwrap();
        let is_down =
            |period: Duration| (now - self.began).as_millis() / period.as_millis() % 2 == 1;

        let cost = match self.mode.get() {
            Mode::Hung => return Fate::Ignored,
            Mode::Dead => return Fate::Failed(Error::Refused),
            Mode::Flapping { period } if is_down(period) => return Fate::Failed(Error::Reset),
            Mode::Shedding { queue } if *free_at > now + queue => {
                return Fate::Failed(Error::RetryLater(Duration::from_secs(1)));
            }
            Mode::Slow => 10 * self.latency,
            Mode::Healthy | Mode::Flapping { .. } | Mode::Shedding { .. } => self.latency,
        };
        *free_at = now.max(*free_at) + cost;
        Fate::Served { at: *free_at }
    }
}

/// Calls `start` at random times until `end`, whether or not earlier calls have ended.
pub(super) async fn offer(
    per_second: f64,
    end: Instant,
    random: &mut Xorshift,
    mut start: impl FnMut(&mut Xorshift),
) {
    let mut at = Instant::now();
    loop {
        let share = (1 + random.below(1 << 20)) as f64 / f64::from(1 << 20);
        at += Duration::from_secs_f64(-share.ln() / per_second);
        sleep_until(at.min(end)).await;
        if at >= end {
            return;
        }
        start(random);
    }
}
