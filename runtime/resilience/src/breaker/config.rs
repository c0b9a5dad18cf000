//! The configuration of a circuit breaker: its window, thresholds, open time and probes.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use super::count_window::CountWindow;
use super::time_window::TimeWindow;
use super::window::Window;
use super::word::PERMITS_MAX;
use super::{Breaker, Transition};
use crate::bounds::{Bounds, ConfigError};

const MILLISECOND: Duration = Duration::from_millis(1);
const HOUR: Duration = Duration::from_secs(3600);

pub(super) type Listener = Arc<dyn Fn(Transition) + Send + Sync>;

pub(super) fn check_failure_ratio(ratio: f64) -> Result<(), ConfigError> {
    let checked = Bounds("breaker").within("failure_ratio", ratio, 0.001..=1.0);
    checked.map(drop)
}

/// Builds a [`Breaker`].
#[derive(Clone)]
pub struct BreakerConfig {
    window: WindowLength,
    pub(super) min_calls: u32,
    pub(super) failure_ratio: f64,
    pub(super) slow: Option<Slow>,
    pub(super) open_for: Duration,
    pub(super) open_for_max: Duration,
    pub(super) probes: u32,
    pub(super) probe_timeout: Duration,
    pub(super) listener: Option<Listener>,
}

#[derive(Clone, Copy, Debug)]
enum WindowLength {
    Calls(u32),
    Time(Duration),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Slow {
    pub(super) after: Duration,
    pub(super) ratio: f64,
}

impl Default for BreakerConfig {
    /// Opens if 50% of the last 100 calls failed, with a minimum of 20 calls, and ignores slow
    /// calls. Stays open for 5 s to 60 s, and then admits 5 probes with a timeout of 30 s.
    fn default() -> Self {
        Self {
            window: WindowLength::Calls(100),
            min_calls: 20,
            failure_ratio: 0.5,
            slow: None,
            open_for: Duration::from_secs(5),
            open_for_max: Duration::from_secs(60),
            probes: 5,
            probe_timeout: Duration::from_secs(30),
            listener: None,
        }
    }
}

impl BreakerConfig {
    /// Uses a sliding window of the last `calls` calls, from 1 to 65536. Each takes one byte.
    #[must_use]
    pub fn last_calls(mut self, calls: u32) -> Self {
        self.window = WindowLength::Calls(calls);
        self
    }

    /// Uses a sliding time `window`, from 100 ms to 10 minutes. It advances in steps of a tenth.
    #[must_use]
    pub fn last_time(mut self, window: Duration) -> Self {
        self.window = WindowLength::Time(window);
        self
    }

    /// Sets the number of calls that the window must contain before the breaker can open. It must
    /// be at least 1, and at most the length of a count window.
    #[must_use]
    pub fn min_calls(mut self, min_calls: u32) -> Self {
        self.min_calls = min_calls;
        self
    }

    /// Sets the share of failed calls at which the breaker opens, from 0.001 to 1.
    #[must_use]
    pub fn failure_ratio(mut self, failure_ratio: f64) -> Self {
        self.failure_ratio = failure_ratio;
        self
    }

    /// Also opens the breaker when at least `slow_ratio` (0.001 to 1) of the calls took
    /// `slow_after` (1 ms to an hour) or longer, whether or not they failed.
    #[must_use]
    pub fn slow_calls(mut self, slow_after: Duration, slow_ratio: f64) -> Self {
        self.slow = Some(Slow {
            after: slow_after,
            ratio: slow_ratio,
        });
        self
    }

    /// Sets how long the breaker rejects calls after it opens, from 1 ms to an hour. The time
    /// doubles with each failed round of probes until the breaker closes.
    #[must_use]
    pub fn open_for(mut self, open_for: Duration) -> Self {
        self.open_for = open_for;
        self
    }

    /// Sets the maximum of the doubled wait, from `open_for` (no doubling) to an hour.
    #[must_use]
    pub fn open_for_max(mut self, open_for_max: Duration) -> Self {
        self.open_for_max = open_for_max;
        self
    }

    /// Sets the number of probes in the half-open state, from 1 to 1023. All of them must complete.
    #[must_use]
    pub fn probes(mut self, probes: u32) -> Self {
        self.probes = probes;
        self
    }

    /// Sets the time after the last probe's start at which a new round of probes is admitted, from
    /// 1 ms to an hour. Unfinished probes still count when they end. It should exceed the timeout of
    /// the calls, or more than [`probes`](Self::probes) calls can be in flight.
    #[must_use]
    pub fn probe_timeout(mut self, probe_timeout: Duration) -> Self {
        self.probe_timeout = probe_timeout;
        self
    }

    /// Sets a listener for state changes. It runs on the thread that caused the change, without a
    /// lock, and must not block.
    #[must_use]
    pub fn on_transition(mut self, listener: impl Fn(Transition) + Send + Sync + 'static) -> Self {
        self.listener = Some(Arc::new(listener));
        self
    }

    /// Adds a listener that runs before the user's.
    #[cfg(feature = "tokio")]
    pub(crate) fn also_on_transition(
        mut self,
        listener: impl Fn(Transition) + Send + Sync + 'static,
    ) -> Self {
        let users = self.listener.take();
        self.on_transition(move |transition| {
            listener(transition);
            if let Some(users) = &users {
                users(transition);
            }
        })
    }

    /// Raises the probe timeout to `least`, or to its maximum.
    #[cfg(feature = "tokio")]
    pub(crate) fn probe_timeout_at_least(mut self, least: Duration) -> Self {
        self.probe_timeout = self.probe_timeout.max(least.min(HOUR));
        self
    }

    /// Validates the configuration, and creates the breaker, which is initially closed.
    pub fn build(self) -> Result<Breaker, ConfigError> {
        let bounds = Bounds("breaker");
        let (window, min_calls_max) = match self.window {
            WindowLength::Calls(calls) => {
                bounds.within("last_calls", calls, 1..=65_536)?;
                (Window::Count(CountWindow::new(calls)), calls)
            }
            WindowLength::Time(length) => {
                let lengths = Duration::from_millis(100)..=Duration::from_secs(600);
                bounds.within("last_time", length, lengths)?;
                let length_ms = length.as_millis() as u64;
                (Window::Time(Box::new(TimeWindow::new(length_ms))), u32::MAX)
            }
        };
        bounds.within("min_calls", self.min_calls, 1..=min_calls_max)?;
        check_failure_ratio(self.failure_ratio)?;
        if let Some(slow) = self.slow {
            bounds.within("slow_calls(slow_after)", slow.after, MILLISECOND..=HOUR)?;
            bounds.within("slow_calls(slow_ratio)", slow.ratio, 0.001..=1.0)?;
        }
        bounds.within("open_for", self.open_for, MILLISECOND..=HOUR)?;
        bounds.within("open_for_max", self.open_for_max, self.open_for..=HOUR)?;
        bounds.within("probes", self.probes, 1..=PERMITS_MAX)?;
        bounds.within("probe_timeout", self.probe_timeout, MILLISECOND..=HOUR)?;
        Ok(Breaker::new(self, window))
    }
}

impl fmt::Debug for BreakerConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BreakerConfig")
            .field("window", &self.window)
            .field("min_calls", &self.min_calls)
            .field("failure_ratio", &self.failure_ratio)
            .field("slow", &self.slow)
            .field("open_for", &self.open_for)
            .field("open_for_max", &self.open_for_max)
            .field("probes", &self.probes)
            .field("probe_timeout", &self.probe_timeout)
            .field("listener", &self.listener.is_some())
            .finish()
    }
}
