//! The algorithms that compute the next limit from a window of calls. They do no I/O.

use std::time::{Duration, Instant};

/// A repeated measurement of the baseline waits for a response for this many mean latencies.
const MEASURING_LATENCIES: u32 = 10;
/// It waits at least this long.
const MEASURING_TIMEOUT_MIN: Duration = Duration::from_millis(100);
/// A measurement takes about four latencies, so at least this many pass before the next one.
const LATENCIES_BETWEEN_MEASUREMENTS: u32 = 20;
/// A window whose calls are this many times faster than the baseline shows that it is too high.
const FASTER_FACTOR: f64 = 2.0;

/// How the limit is adapted.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Algorithm {
    /// Additive increase, multiplicative decrease. The limit falls after a window with an
    /// overloaded call. Otherwise it rises if calls used at least half of it.
    Aimd {
        /// The amount added after a good window, above 0 and up to 100.
        increase: f64,
        /// The factor applied after a window with an overloaded call, from 0.1 to 0.99.
        decrease: f64,
        /// A success that took longer than this counts as overloaded.
        overloaded_after: Option<Duration>,
    },
    /// Scales the limit by the ratio of the unloaded latency to the current latency. Timeouts that
    /// outlast a window reduce that ratio by their share of the finished calls. Latency alone does
    /// not lower a limit that refuses no calls and is less than half used.
    Gradient {
        /// The acceptable multiple of the unloaded latency, from 1 to 10.
        tolerance: f64,
        /// How often the unloaded latency is measured again during an overload, by admitting only
        /// the lowest limit for one window. It can be from 1 second to an hour. If calls are long,
        /// the interval is extended to 20 times their mean latency.
        baseline_every: Duration,
    },
}

impl Algorithm {
    /// Returns AIMD with an increase of 1 and a decrease of 0.9, which ignores latency.
    #[must_use]
    pub fn aimd() -> Self {
        Algorithm::Aimd {
            increase: 1.0,
            decrease: 0.9,
            overloaded_after: None,
        }
    }

    /// Returns the gradient algorithm with a tolerance of 1.25 and a new baseline every 30 s.
    #[must_use]
    pub fn gradient() -> Self {
        Algorithm::Gradient {
            tolerance: 1.25,
            baseline_every: Duration::from_secs(30),
        }
    }
}

/// The measurements of one window of calls.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sample {
    pub(super) completed: u32,
    pub(super) latency_sum: Duration,
    pub(super) overloaded: u32,
    /// The part of `latency_sum` that belongs to the overloaded calls.
    pub(super) overloaded_latency_sum: Duration,
    /// Calls that began before the window and ended in it. They are not part of `completed`.
    pub(super) late: u32,
    pub(super) late_overloaded: u32,
    pub(super) in_flight_max: u32,
    /// Whether the limiter refused a call during the window.
    pub(super) has_refused: bool,
}

impl Sample {
    fn latency_mean_s(self) -> f64 {
        self.latency_mean().as_secs_f64()
    }

    /// Returns the mean latency of all calls, but at least that of the successes. Timeouts may
    /// raise it, but fast rejections must not lower it: their latency is not the service's.
    fn latency_mean(self) -> Duration {
        let of_all = self.latency_sum / self.completed.max(1);
        let successes = self.completed - self.overloaded;
        let of_successes = (self.latency_sum - self.overloaded_latency_sum) / successes.max(1);
        of_all.max(of_successes)
    }

    fn late_overloaded_share(self) -> f64 {
        let finished = f64::from(self.completed) + f64::from(self.late);
        f64::from(self.late_overloaded) / finished.max(1.0)
    }

    fn is_mostly_overloaded(self) -> bool {
        self.overloaded * 2 > self.completed
    }

    /// A mostly unused limit is no evidence that a higher one would work.
    ///
    /// The half is rounded down, as admission rounds the share of a class. Otherwise a class with a
    /// share of 0.6 could never use half of a limit of 8.1, which would then never rise again.
    fn uses_half_of(self, limit: f64) -> bool {
        self.in_flight_max >= limit as u32 / 2
    }
}

/// The unloaded latency that the gradient algorithm compares with.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Baseline {
    /// `None` until the first measurement.
    latency_s: Option<f64>,
    measured_at: Option<Instant>,
    /// The limit to return to, while measuring.
    limit_before: Option<f64>,
    /// The mean latency of the window before a repeated measurement.
    latency_before: Option<Duration>,
    /// Whether a window since the last measurement was much faster than the baseline. The mean of a
    /// window is noisy and favors short calls, so it does not replace the baseline.
    is_too_high: bool,
}

impl Baseline {
    pub(super) fn is_being_measured(self) -> bool {
        self.limit_before.is_some()
    }

    /// Abandons a measurement that gets no responses. Returns the limit to restore, if a
    /// measurement was running.
    pub(super) fn give_up(&mut self, now: Instant) -> Option<f64> {
        let before = self.limit_before.take()?;
        self.measured_at = Some(now);
        Some(before)
    }

    fn check_against(&mut self, sample: Sample) {
        let is_faster = |unqueued_s| sample.latency_mean_s() * FASTER_FACTOR < unqueued_s;
        // Rejections are fast, but say nothing about the latency of the service.
        self.is_too_high |= sample.overloaded == 0 && self.latency_s.is_some_and(is_faster);
    }

    /// Returns whether enough time has passed since the last measurement.
    ///
    /// If a single window outlasted the interval, every window would start a measurement, and the
    /// limit would never adapt.
    fn is_due(self, every: Duration, sample: Sample, now: Instant) -> bool {
        let latency = sample.latency_mean();
        let every = every.max(latency.saturating_mul(LATENCIES_BETWEEN_MEASUREMENTS));
        self.measured_at
            .is_none_or(|measured_at| now.saturating_duration_since(measured_at) >= every)
    }

    /// Returns whether a measurement is worth its cost. It refuses most calls, so a known baseline
    /// is measured again only if calls are refused already, and if the latency contradicts it.
    fn is_in_doubt(self, tolerance: f64, sample: Sample) -> bool {
        self.latency_s.is_none_or(|unqueued_s| {
            let is_slower = sample.latency_mean_s() > tolerance * unqueued_s;
            sample.has_refused && (is_slower || self.is_too_high)
        })
    }
}

impl Algorithm {
    /// Returns how long a measurement may continue without any response.
    ///
    /// A few hung calls can fill all slots of a measurement, and every other call is then refused.
    /// Only the first measurement has no latency by which to tell them from slow calls.
    pub(super) fn measuring_timeout(self, baseline: Baseline) -> Duration {
        let Algorithm::Gradient { baseline_every, .. } = self else {
            return Duration::MAX;
        };
        let Some(latency) = baseline.latency_before else {
            return baseline_every;
        };
        let timeout = latency.saturating_mul(MEASURING_LATENCIES);
        timeout.max(MEASURING_TIMEOUT_MIN)
    }

    /// Returns the initial limit and baseline. The gradient algorithm starts with a measurement.
    pub(super) fn first(self, begin: f64, lowest: f64) -> (f64, Baseline) {
        match self {
            Algorithm::Aimd { .. } => (begin, Baseline::default()),
            Algorithm::Gradient { .. } => measuring(begin, lowest, Baseline::default()),
        }
    }

    /// Returns the limit after a window, before it is clamped. `lowest` is the configured minimum.
    ///
    /// The gradient algorithm compares the latency with a baseline, which is the latency without
    /// queueing. To measure the baseline, it saves the limit in `baseline.limit_before` and admits
    /// only `lowest` calls for a window.
    pub(super) fn next(
        self,
        limit: f64,
        lowest: f64,
        sample: Sample,
        baseline: &mut Baseline,
        now: Instant,
    ) -> f64 {
        match self {
            Algorithm::Aimd { decrease, .. } if sample.overloaded > 0 => limit * decrease,
            Algorithm::Aimd { increase, .. } if sample.uses_half_of(limit) => limit + increase,
            Algorithm::Aimd { .. } => limit,

            Algorithm::Gradient {
                tolerance,
                baseline_every,
            } => {
                if baseline.limit_before.is_some() && sample.is_mostly_overloaded() {
                    // The latency of rejections is not the service's latency, so keep measuring.
                    return limit;
                }

                // This window has measured the baseline, so the earlier limit applies again.
                if let Some(before) = baseline.limit_before.take() {
                    baseline.latency_s = Some(sample.latency_mean_s());
                    baseline.measured_at = Some(now);
                    baseline.is_too_high = false;
                    return before;
                }

                // The latency of the service can change, so the baseline is measured periodically.
                baseline.check_against(sample);
                if baseline.is_due(baseline_every, sample, now)
                    && baseline.is_in_doubt(tolerance, sample)
                {
                    let (limit, measuring) = measuring(limit, lowest, *baseline);
                    *baseline = measuring;
                    baseline.latency_before = Some(sample.latency_mean());
                    return limit;
                }

                gradient(limit, tolerance, sample, baseline.latency_s)
            }
        }
    }
}

fn measuring(limit: f64, lowest: f64, baseline: Baseline) -> (f64, Baseline) {
    let baseline = Baseline {
        limit_before: Some(limit),
        ..baseline
    };
    (lowest, baseline)
}

fn gradient(limit: f64, tolerance: f64, sample: Sample, unqueued_s: Option<f64>) -> f64 {
    let now_s = sample.latency_mean_s();
    // A mostly unused limit has not caused the latency, so a lower one would only refuse the next
    // burst. A class with a small share can be refused without using half of the limit.
    let is_in_use = sample.has_refused || sample.uses_half_of(limit);
    let ratio = match unqueued_s {
        Some(unqueued_s) if is_in_use && now_s > 0.0 => tolerance * unqueued_s / now_s,
        _ => 1.0,
    };
    // A timeout outlasts its window, so the latency does not show it. Only the share counts: a few
    // long timeouts would dominate the mean latency of a healthy service.
    let ratio = ratio * (1.0 - sample.late_overloaded_share());
    // Overload that ends calls early must not look like good latency. It also gets no headroom for
    // growth, which would outweigh the halving of a small limit.
    let (ratio, headroom) = if sample.is_mostly_overloaded() {
        (0.5, 0.0)
    } else {
        (ratio, limit.sqrt())
    };
    // The ratio is at least 0.5, so one unusual window cannot collapse the limit.
    let next = limit * ratio.clamp(0.5, 1.0) + headroom;
    // A limit that refuses calls while nothing queues is too low, so it rises without smoothing.
    let is_unqueued = ratio >= (1.0 + tolerance) / 2.0 && unqueued_s.is_some();
    if sample.has_refused && is_unqueued && sample.uses_half_of(limit) {
        return next;
    }
    // Move only a fifth of the way, because windows are noisy.
    let smoothed = limit * 0.8 + next * 0.2;
    if smoothed > limit && !sample.uses_half_of(limit) {
        limit
    } else {
        smoothed
    }
}
