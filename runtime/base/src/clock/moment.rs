//! Time that keeps counting while the machine is suspended.
//!
//! The source is `CLOCK_BOOTTIME` on Linux and Android, and `CLOCK_MONOTONIC` on Apple's systems.
//! Other platforms use the wall clock. There, a forward jump of more than 100 ms is mistaken for a
//! suspend, which only causes an interruption.

use std::cell::Cell;
use std::time::Duration;

use tokio::time::Instant;

use crate::env;

/// The shortest detected suspend. Smaller differences come from reading the clocks at different
/// times.
const SUSPENSION_LEAST: Duration = Duration::from_millis(100);

/// An instant on a clock that keeps counting while the machine is suspended.
#[derive(Clone, Copy, Debug)]
pub struct Moment {
    at: Instant,
    running: std::time::Instant,
    unbroken: Duration,
}

impl Moment {
    /// Returns the current moment.
    pub fn now() -> Self {
        Self {
            at: Instant::now(),
            running: env::now(),
            unbroken: unbroken(),
        }
    }

    /// Returns the time since this moment, including suspends.
    pub fn elapsed(&self) -> Duration {
        self.at.elapsed() + self.suspended()
    }

    /// Returns how long the machine has been suspended since this moment.
    fn suspended(&self) -> Duration {
        // In this order, a pause between the two readings can only make the result smaller.
        let unbroken = unbroken().saturating_sub(self.unbroken);
        let suspended = unbroken.saturating_sub(env::since(self.running));
        if suspended >= SUSPENSION_LEAST {
            suspended
        } else {
            Duration::ZERO
        }
    }
}

/// A monotonic clock that measures the time since its start, including suspends.
#[derive(Debug)]
pub struct Clock {
    start: Moment,
    suspended: Cell<Duration>,
}

impl Clock {
    /// Starts a clock at zero.
    pub fn start() -> Self {
        Self {
            start: Moment::now(),
            suspended: Cell::default(),
        }
    }

    /// Returns the time since the start.
    pub fn now(&self) -> Duration {
        self.start.at.elapsed() + self.suspended()
    }

    /// Returns the tokio instant at which this clock reaches `due`, unless the machine is suspended
    /// before that. After a suspend, a sleep until that instant still runs for its remaining time,
    /// and the clock then includes the whole suspend.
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
    async fn suspend_counts_although_the_timer_clock_stops() {
        let moment = Moment::now();
        let clock = Clock::start();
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
