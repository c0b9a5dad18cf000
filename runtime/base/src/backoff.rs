//! The formula for exponential backoff.

use std::time::Duration;

/// Returns the delay without jitter after `failures` consecutive failures, counted from 1.
///
/// The delay starts at `first`, grows by `factor` with each failure, and never exceeds `cap`. A
/// factor below 1 counts as 1.
#[must_use]
pub fn grown(first: Duration, cap: Duration, factor: f64, failures: u32) -> Duration {
    if first.is_zero() {
        // Return early, because zero times infinity would be NaN.
        return Duration::ZERO;
    }
    let exponent = i32::try_from(failures.saturating_sub(1)).unwrap_or(i32::MAX);
    let grown_s = first.as_secs_f64() * factor.max(1.0).powi(exponent);
    // A value that overflows a `Duration`, including infinity, exceeds the cap.
    Duration::try_from_secs_f64(grown_s).map_or(cap, |grown| grown.min(cap))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: fn(u64) -> Duration = Duration::from_millis;

    #[test]
    fn delays_grow_up_to_the_cap() {
        let delays = (1..=6).map(|failures| grown(MS(100), MS(1000), 2.0, failures).as_millis());
        assert_eq!(delays.collect::<Vec<_>>(), [100, 200, 400, 800, 1000, 1000]);
    }

    #[test]
    fn absurd_factors_still_give_a_delay_under_the_cap() {
        for factor in [f64::NAN, f64::INFINITY, -3.0, 0.0, 1e300] {
            for failures in [0, 1, 2, u32::MAX] {
                assert!(grown(MS(1), MS(50), factor, failures) <= MS(50), "{factor}");
                assert_eq!(grown(MS(0), MS(50), factor, failures), MS(0), "{factor}");
            }
        }
    }
}
