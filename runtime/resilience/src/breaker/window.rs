//! The sliding window in which a closed breaker counts calls.
//!
//! Lock-free counting relies on one ordering rule: if several threads count bad outcomes
//! concurrently, at least one of them sees all of these outcomes. A call is therefore counted
//! before its failed and slow flags. The flags are counted with sequentially consistent operations,
//! and are read before the number of calls.
//!
//! A thread that counts while the window is being cleared may leave one outcome behind.

use super::count_window::CountWindow;
use super::time_window::TimeWindow;

/// The numbers of calls in the window.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Counts {
    /// The number of all calls.
    pub calls: u64,
    /// The number of failed calls.
    pub failed: u64,
    /// The number of slow calls, whether or not they failed.
    pub slow: u64,
}

/// How one call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sample {
    pub(super) failed: bool,
    pub(super) slow: bool,
}

impl Sample {
    pub(super) fn is_bad(self) -> bool {
        self.failed || self.slow
    }
}

/// A count-based or a time-based window.
#[derive(Debug)]
#[expect(
    clippy::large_enum_variant,
    reason = "one for each breaker, and an indirection would cost every call"
)]
pub(super) enum Window {
    Count(CountWindow),
    Time(Box<TimeWindow>),
}

impl Window {
    /// `now_ms` is called only by the time window.
    #[inline]
    pub(super) fn record(&self, outcome: Sample, now_ms: impl FnOnce() -> u64) {
        match self {
            Window::Count(window) => window.record(outcome),
            Window::Time(window) => window.record(outcome, now_ms()),
        }
    }

    pub(super) fn counts(&self, now_ms: impl FnOnce() -> u64) -> Counts {
        match self {
            Window::Count(window) => window.counts(),
            Window::Time(window) => window.counts(now_ms()),
        }
    }

    pub(super) fn clear(&self) {
        match self {
            Window::Count(window) => window.clear(),
            Window::Time(window) => window.clear(),
        }
    }
}
