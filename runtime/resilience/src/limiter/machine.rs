//! Admits calls, and adapts the limit from their outcomes.
//!
//! `in_flight` is incremented only by a compare-and-swap below the limit, and is decremented once
//! per increment. `limit` is written only under the lock of `learning`. Lowering it does not affect
//! calls in flight, and only blocks new ones.

use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::Instant;

use treewarden_base::sync::MutexExt;

use super::algorithm::{Baseline, Sample};
use super::config::check_highest;
use super::{Algorithm, LimiterConfig};
use crate::bounds::ConfigError;
use crate::padded::Padded;
use crate::status::{Describe, Watch, Watched};

/// An adaptive limit on calls in flight. Cheap to clone; clones share the limit. Built by
/// [`LimiterConfig::build`].
#[derive(Clone, Debug)]
pub struct Limiter(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    config: LimiterConfig,
    limit: AtomicU32,
    in_flight: AtomicU32,
    /// Whether the limit is low only to measure a baseline. It is written together with `limit`.
    is_measuring: AtomicBool,
    /// Kept off the cache line that admission reads, because most calls are refused in an overload.
    refused: Padded<AtomicU64>,
    learning: Mutex<Learning>,
}

#[derive(Debug)]
struct Learning {
    /// The limit never rises above it.
    highest: u32,
    /// The limit, including its fractional part.
    limit: f64,
    baseline: Baseline,
    sample: Sample,
    /// Calls that started earlier ran under another limit and count only as late calls, except for
    /// the overloads that AIMD has not reacted to. `None` until the first call.
    window_began: Option<Instant>,
    /// The end of the last window that had an overloaded call.
    overloaded_at: Option<Instant>,
    /// The total number of refused calls when the window began.
    refused_before: u64,
    /// During a measurement, the time of the first refusal since the last response.
    unanswered_since: Option<Instant>,
}

/// The error for a call whose class has reached its concurrency limit. The call was not made. Shed
/// it, or report that the service is overloaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Saturated {
    /// Calls in flight when this one was refused.
    pub in_flight: u32,
    /// The most that this class of calls may have in flight.
    pub limit: u32,
}

impl fmt::Display for Saturated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { in_flight, limit } = self;
        write!(
            f,
            "{in_flight} calls are in flight and {limit} are allowed: the call was not made"
        )
    }
}

impl std::error::Error for Saturated {}

impl Limiter {
    pub(super) fn new(config: LimiterConfig) -> Self {
        let begin = f64::from(config.begin);
        let lowest = f64::from(config.lowest);
        let (limit, baseline) = config.algorithm.first(begin, lowest);
        Self(Arc::new(Shared {
            config,
            limit: AtomicU32::new(limit as u32),
            in_flight: AtomicU32::new(0),
            is_measuring: AtomicBool::new(baseline.is_being_measured()),
            refused: Padded::default(),
            learning: Mutex::new(Learning {
                highest: config.highest,
                limit,
                baseline,
                sample: Sample::default(),
                window_began: None,
                overloaded_at: None,
                refused_before: 0,
                unanswered_since: None,
            }),
        }))
    }

    /// Returns the current limit.
    #[must_use]
    pub fn limit(&self) -> u32 {
        self.0.limit.load(Ordering::Relaxed)
    }

    /// Returns the maximum of the limit.
    #[must_use]
    pub fn highest(&self) -> u32 {
        self.0.learning.locked().highest
    }

    /// Changes the maximum of the limit, which can be from the lowest limit to a million. If more
    /// calls are in flight, they continue, and no new call is admitted until enough have finished.
    ///
    /// # Errors
    ///
    /// Returns an error if the number is out of bounds. Nothing is changed then.
    pub fn set_highest(&self, highest: u32) -> Result<(), ConfigError> {
        check_highest(self.0.config.lowest, highest)?;
        let mut learning = self.0.learning.locked();
        learning.highest = highest;
        learning.limit = learning.limit.min(f64::from(highest));
        self.publish(&learning);
        Ok(())
    }

    /// Returns a weak reference to the limiter.
    #[must_use]
    pub fn downgrade(&self) -> WeakLimiter {
        WeakLimiter(Arc::downgrade(&self.0))
    }

    /// Returns the current number of calls in flight.
    #[must_use]
    pub fn in_flight(&self) -> u32 {
        self.0.in_flight.load(Ordering::Relaxed)
    }

    /// Admits or rejects a call at `now`, without waiting.
    pub fn try_acquire(&self, now: Instant) -> Result<InFlight, Saturated> {
        self.try_acquire_within(1.0, now)
    }

    /// Like [`try_acquire`](Limiter::try_acquire), but rejects the call once the calls in flight of
    /// all classes reach `share` (0 to 1) of the limit.
    ///
    /// For example, use 0.6 for sheddable calls, 0.9 for ordinary ones and 1 for critical ones. A
    /// call is always admitted if none is in flight.
    ///
    /// The limit rises only while calls use half of it, so calls with a share below 0.5 do not raise
    /// it on their own.
    pub fn try_acquire_within(&self, share: f64, now: Instant) -> Result<InFlight, Saturated> {
        // NaN is cast to 0, which gives a limit of one call.
        let limit = ((f64::from(self.limit()) * share.clamp(0.0, 1.0)) as u32).max(1);
        let one_more = |in_flight| (in_flight < limit).then_some(in_flight + 1);
        let in_flight = &self.0.in_flight;
        match in_flight.try_update(Ordering::Relaxed, Ordering::Relaxed, one_more) {
            Ok(_) => Ok(InFlight {
                limiter: self.clone(),
                began: now,
            }),
            Err(in_flight) => {
                self.0.refused.fetch_add(1, Ordering::Relaxed);
                if self.0.is_measuring.load(Ordering::Relaxed) {
                    self.measure_no_longer_than_useful(now);
                }
                Err(Saturated { in_flight, limit })
            }
        }
    }

    pub(crate) fn has_clones(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    /// Returns the total number of refused calls.
    pub(crate) fn refused(&self) -> u64 {
        self.0.refused.load(Ordering::Relaxed)
    }

    /// Abandons a baseline measurement that gets no outcomes, for example because all calls are
    /// cancelled. Otherwise the limit would stay low forever.
    #[cold]
    fn measure_no_longer_than_useful(&self, now: Instant) {
        let mut learning = self.0.learning.locked();
        let since = *learning.unanswered_since.get_or_insert(now);
        let timeout = self.0.config.algorithm.measuring_timeout(learning.baseline);
        if now.saturating_duration_since(since) < timeout {
            return;
        }
        if let Some(before) = learning.baseline.give_up(now) {
            learning.limit = before.min(f64::from(learning.highest));
            learning.sample = Sample::default();
            learning.window_began = Some(now);
            self.publish(&learning);
        }
    }

    /// Publishes the learned limit to the atomics that admission reads.
    fn publish(&self, learning: &Learning) {
        let is_measuring = learning.baseline.is_being_measured();
        self.0.limit.store(learning.limit as u32, Ordering::Relaxed);
        self.0.is_measuring.store(is_measuring, Ordering::Relaxed);
    }

    /// Adds a finished call to the current window, and computes a new limit if that completes the
    /// window. `overloaded` is `true` if the caller reported an overload instead of a success.
    fn learn(&self, call: &InFlight, overloaded: bool, now: Instant) {
        let config = &self.0.config;
        // The count includes this call, which releases its slot afterwards.
        let in_flight = self.in_flight();
        let latency = now.saturating_duration_since(call.began);
        // The gradient algorithm needs no threshold, because it uses the latency itself.
        let too_slow = match config.algorithm {
            Algorithm::Aimd {
                overloaded_after: Some(after),
                ..
            } => latency > after,
            _ => false,
        };

        // A call that began before this window was admitted under an earlier limit. A timeout lasts
        // many windows, so AIMD counts it unless the limit has fallen since the call began.
        let mut learning = self.0.learning.locked();
        let window_began = *learning.window_began.get_or_insert(call.began);
        let is_new_overload = (overloaded || too_slow)
            && matches!(config.algorithm, Algorithm::Aimd { .. })
            && learning.overloaded_at.is_none_or(|at| call.began >= at);
        if call.began < window_began && !is_new_overload {
            learning.sample.late += 1;
            learning.sample.late_overloaded += u32::from(overloaded);
            return;
        }

        // A baseline measurement is abandoned if no call completes for too long. This response
        // restarts that timeout.
        learning.unanswered_since = None;
        let sample = &mut learning.sample;
        sample.completed += 1;
        sample.latency_sum = sample.latency_sum.saturating_add(latency);
        if overloaded || too_slow {
            sample.overloaded += 1;
            sample.overloaded_latency_sum = sample.overloaded_latency_sum.saturating_add(latency);
        }
        sample.in_flight_max = sample.in_flight_max.max(in_flight);

        // A window needs both its minimum duration and its minimum number of calls.
        let long_enough = now.saturating_duration_since(window_began) >= config.window;
        if !long_enough || sample.completed < config.window_calls_min {
            return;
        }

        let refused = self.refused();
        learning.sample.has_refused = refused > learning.refused_before;
        learning.refused_before = refused;

        let Learning {
            highest,
            limit,
            baseline,
            sample,
            ..
        } = &mut *learning;
        let lowest = f64::from(config.lowest);
        let highest = f64::from(*highest);
        let next = config
            .algorithm
            .next(*limit, lowest, *sample, baseline, now);
        *limit = next.clamp(lowest, highest);
        self.publish(&learning);

        if learning.sample.overloaded > 0 {
            learning.overloaded_at = Some(now);
        }
        learning.sample = Sample::default();
        learning.window_began = Some(now);
    }
}

impl Watch for Limiter {
    fn watch(&self, name: impl Into<Arc<str>>) -> Watched {
        let limiter = self.downgrade();
        Watched::new(name, move |now| Some(limiter.upgrade()?.status(now)))
    }
}

/// A weak reference to a [`Limiter`].
#[derive(Clone, Debug)]
pub struct WeakLimiter(Weak<Shared>);

impl WeakLimiter {
    /// Returns the limiter if it still exists.
    #[must_use]
    pub fn upgrade(&self) -> Option<Limiter> {
        self.0.upgrade().map(Limiter)
    }
}

/// A call in flight. Report its outcome with [`success`](InFlight::success) or
/// [`overloaded`](InFlight::overloaded).
///
/// If it is dropped without an outcome, it only releases its slot. That suits a cancelled call, or
/// an error that is unrelated to load.
#[must_use = "dropping it releases the call's slot"]
#[derive(Debug)]
pub struct InFlight {
    limiter: Limiter,
    began: Instant,
}

impl InFlight {
    /// Records a successful call and its latency.
    pub fn success(self, now: Instant) {
        self.limiter.learn(&self, false, now);
    }

    /// Records that the call was rejected or timed out because of overload.
    pub fn overloaded(self, now: Instant) {
        self.limiter.learn(&self, true, now);
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.limiter.0.in_flight.fetch_sub(1, Ordering::Relaxed);
    }
}
