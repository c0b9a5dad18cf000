//! How many restarts in how much time a supervisor tolerates before it gives up.
//!
//! The whole supervisor has one sliding log, as in OTP's `add_restart/1`. A restart at `now` is
//! counted together with all earlier ones at `t >= now - period` (the bound is *inclusive*). The
//! limit is exceeded when the count is greater than `limit`. A group restart counts once, and so
//! does each failed restart attempt. With a limit of 0, the supervisor gives up at the first
//! failure.

use std::collections::VecDeque;
use std::time::Duration;

/// The precision with which restart times are recorded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Resolution {
    /// To the nanosecond.
    #[default]
    Exact,
    /// In whole seconds, rounded down, as in OTP. It exists for comparisons with OTP. A restart can
    /// then count for almost a second longer than the period.
    WholeSeconds,
}

/// The maximum number of restarts within a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[allow(
    clippy::exhaustive_structs,
    reason = "public under `unstable-machines` alone"
)]
pub struct Intensity {
    /// How many restarts are tolerated within the period.
    pub limit: u32,
    /// The length of the window.
    pub period: Duration,
    /// The precision of the recorded restart times.
    pub resolution: Resolution,
}

impl Default for Intensity {
    /// OTP's default: 1 restart in 5 s.
    fn default() -> Self {
        Intensity {
            limit: 1,
            period: Duration::from_secs(5),
            resolution: Resolution::Exact,
        }
    }
}

/// The log of restarts. It holds at most `limit + 1` entries, for the highest limit that it has
/// had.
#[derive(Clone, Debug, Default)]
pub(crate) struct RestartLog {
    restarts_oldest_first: VecDeque<Duration>,
}

impl RestartLog {
    /// Logs a restart at `now`. Returns `false` if the log then exceeds `intensity`.
    pub(crate) fn admits(&mut self, intensity: Intensity, now: Duration) -> bool {
        let now = intensity.resolution.measure(now);
        let period = intensity.resolution.measure(intensity.period);
        // No entry can expire until a whole period has passed since the epoch.
        if let Some(oldest_kept) = now.checked_sub(period) {
            let is_old = |at: &Duration| *at < oldest_kept;
            while self.restarts_oldest_first.front().is_some_and(is_old) {
                self.restarts_oldest_first.pop_front();
            }
        }
        self.restarts_oldest_first.push_back(now);
        self.restarts_oldest_first.len() <= intensity.limit as usize
    }
}

impl Resolution {
    fn measure(self, time: Duration) -> Duration {
        match self {
            Resolution::Exact => time,
            Resolution::WholeSeconds => Duration::from_secs(time.as_secs()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Asserts, for each restart time in milliseconds, whether the restart is admitted.
    fn check(limit: u32, period_ms: u64, resolution: Resolution, cases: &[(u64, bool)]) {
        let period = Duration::from_millis(period_ms);
        let intensity = Intensity {
            limit,
            period,
            resolution,
        };
        let mut log = RestartLog::default();
        for (at_ms, admitted) in cases {
            assert_eq!(
                log.admits(intensity, Duration::from_millis(*at_ms)),
                *admitted,
                "at {at_ms} ms"
            );
        }
    }

    #[test]
    fn a_limit_of_zero_admits_no_restart() {
        check(0, 5000, Resolution::Exact, &[(0, false)]);
    }

    #[test]
    fn the_window_includes_its_oldest_instant() {
        check(1, 5000, Resolution::Exact, &[(1000, true), (6000, false)]);
        check(1, 5000, Resolution::Exact, &[(1000, true), (6001, true)]);
    }

    #[test]
    fn whole_second_resolution_expires_restarts_as_otp_does() {
        check(
            1,
            5000,
            Resolution::WholeSeconds,
            &[(1999, true), (6000, false)],
        );
        check(
            1,
            5000,
            Resolution::WholeSeconds,
            &[(1000, true), (6999, false)],
        );
        check(
            1,
            5000,
            Resolution::WholeSeconds,
            &[(1999, true), (7000, true)],
        );
    }

    #[test]
    fn the_window_slides() {
        check(
            2,
            1000,
            Resolution::Exact,
            &[(0, true), (900, true), (1001, true), (1900, false)],
        );
    }
}
