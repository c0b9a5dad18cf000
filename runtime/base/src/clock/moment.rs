//! Time that counts through a suspension of the machine.
//!
//! It is `CLOCK_BOOTTIME` on Linux and Android, and `CLOCK_MONOTONIC` on Apple's systems. Elsewhere the wall clock stands in for it: set forward by more
//! than 100 ms, it looks like a pause, which costs an interruption and no more.

use std::cell::Cell;
use std::time::Duration;

use tokio::time::Instant;

use crate::env;

/// Shorter differences between clocks come from reading one after the other.
const SUSPENSION_LEAST: Duration = Duration::from_millis(100);

/// A moment, by a clock that goes on while the machine is suspended.
#[derive(Clone, Copy, Debug)]
pub struct Moment {
    at: Instant,
    running: std::time::Instant,
    unbroken: Duration,
}

impl Moment {
    /// This one.
    pub fn now() -> Self {
        Self {
            at: Instant::now(),
            running: env::now(),
            unbroken: unbroken(),
        }
    }

    /// How long ago it was, suspensions included.
    pub fn elapsed(&self) -> Duration {
        self.at.elapsed() + self.suspended()
    }

    /// For how long the machine has been suspended since.
    fn suspended(&self) -> Duration {
        // In this order a pause between the two readings makes the result smaller, not greater.
        let unbroken = unbroken().saturating_sub(self.unbroken);
        let suspended = unbroken.saturating_sub(env::since(self.running));
        match suspended >= SUSPENSION_LEAST {
            true => suspended,
            false => Duration::ZERO,
        }
    }
}

/// The time of a machine: since the start, suspensions included. It never goes back.
#[derive(Debug)]
pub struct Clock {
    start: Moment,
    suspended: Cell<Duration>,
}

impl Clock {
    /// Starts at zero.
    pub fn start() -> Self {
        Self {
            start: Moment::now(),
            suspended: Cell::default(),
        }
    }

    /// The time since the start.
    pub fn now(&self) -> Duration {
        self.start.at.elapsed() + self.suspended()
    }

    /// Until when to sleep so that it is `due`, if the machine is not suspended meanwhile. If it is, the sleep ends late by what was left of
    /// it, and by then the clock shows the whole pause.
    pub fn instant(&self, due: Duration) -> Instant {
        self.start.at + due.saturating_sub(self.suspended())
    }

    fn suspended(&self) -> Duration {
        let suspended = self.start.suspended().max(self.suspended.get());
        self.suspended.set(suspended);
        suspended
    }
}

/// Returns the time since an arbitrary fixed moment, suspensions included.
///
/// It reads one system clock, and ignores tokio's paused time.
pub fn unbroken() -> Duration {
    if let Some(process) = env::simulated() {
        return process.uptime();
    }
    let unbroken = read_unbroken();
    #[cfg(any(test, feature = "skewed-clocks"))]
    let unbroken = unbroken + super::skew::SUSPENDED.get();
    unbroken
}

#[cfg(any(target_os = "linux", target_os = "android", target_vendor = "apple"))]
fn read_unbroken() -> Duration {
    use rustix::time::{ClockId, clock_gettime};

    #[cfg(not(target_vendor = "apple"))]
    let clock = ClockId::Boottime;
    #[cfg(target_vendor = "apple")]
    let clock = ClockId::Monotonic;
    Duration::try_from(clock_gettime(clock)).unwrap_or_default()
}

#[cfg(not(any(target_os = "linux", target_os = "android", target_vendor = "apple")))]
fn read_unbroken() -> Duration {
    std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::super::skew;
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    #[tokio::test(start_paused = true)]
    async fn a_suspension_counts_though_the_clock_of_timers_stands_still() {
        let (moment, clock) = (Moment::now(), Clock::start());
        tokio::time::advance(Duration::from_secs(1)).await;
        assert_eq!(moment.elapsed(), Duration::from_secs(1));
        assert_eq!(clock.now(), Duration::from_secs(1));
        skew::SUSPENDED.set(HOUR);
        assert!(moment.elapsed() > HOUR);
        let now = clock.now();
        assert!(now > HOUR && now < HOUR + Duration::from_secs(2), "{now:?}");
        let in_a_second = clock.instant(now + Duration::from_secs(1));
        let sleep = in_a_second - Instant::now();
        assert!(sleep <= Duration::from_millis(1100), "{sleep:?}");
        skew::SUSPENDED.set(Duration::ZERO);
        assert!(clock.now() >= now, "it never goes back");
    }
}
