//! Estimates the recent latency of asks from a sample.
//!
//! Each thread counts down to its next sample, so an ask that is not sampled reads no clock and
//! writes no shared memory. A thread that asks rarely samples every ask. A busy thread samples
//! about one in [`INTERVAL_MAX`], and each sample stands for the asks that it skips.

use std::cell::Cell;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

/// The longest sampling interval, in asks.
const INTERVAL_MAX: u32 = 256;
/// A thread doubles its interval if its samples are closer together than this.
const SPACING: Duration = Duration::from_millis(5);
/// Quantiles cover the current window and the one before it.
const WINDOW: Duration = Duration::from_secs(30);
/// A bucket is 19% wider than the one before it.
const BUCKETS_PER_DOUBLING: f64 = 4.0;
/// The buckets reach from a microsecond to more than four minutes.
const BUCKETS: usize = 112;

thread_local! {
    /// The number of asks to skip before the next sample.
    static SKIP: Cell<u32> = const { Cell::new(0) };
    /// The time of the last sample, and the current interval.
    static LAST: Cell<Option<(Instant, u32)>> = const { Cell::new(None) };
}

/// The latency of the asks to one entity type.
#[derive(Default)]
pub(crate) struct Latency(Mutex<Option<Box<Windows>>>);

struct Windows {
    started: Instant,
    current: [u64; BUCKETS],
    previous: [u64; BUCKETS],
}

/// Measures one ask until it is dropped, so an ask that its caller gives up on also counts.
pub(crate) struct Stopwatch {
    latency: Arc<Latency>,
    started: Instant,
    weight: u32,
}

impl Latency {
    /// Counts an ask, and returns a stopwatch if it is sampled.
    #[inline]
    pub(crate) fn sample(self: &Arc<Self>) -> Option<Box<Stopwatch>> {
        match SKIP.get() {
            0 => Some(self.start()),
            skip => {
                SKIP.set(skip - 1);
                None
            }
        }
    }

    #[cold]
    fn start(self: &Arc<Self>) -> Box<Stopwatch> {
        let now = Instant::now();
        let (last, interval) = LAST.get().unwrap_or((now, 0));
        let elapsed = now.saturating_duration_since(last);
        let interval = match elapsed.as_nanos() / SPACING.as_nanos() {
            0 => 2 * interval,
            spacings => (u128::from(interval) / spacings) as u32,
        };
        let interval = interval.clamp(1, INTERVAL_MAX);
        LAST.set(Some((now, interval)));
        // Without jitter, a caller that alternates between two entity types would sample only one.
        let weight = interval - elapsed.subsec_micros() % interval.div_ceil(2);
        SKIP.set(weight - 1);
        Box::new(Stopwatch {
            latency: self.clone(),
            started: now,
            weight,
        })
    }

    /// Returns a quantile of the last 30 to 60 seconds, or zero if no ask was sampled.
    pub(crate) fn quantile(&self, quantile: f64) -> Duration {
        let mut windows = self.0.locked();
        let Some(windows) = windows.as_deref_mut() else {
            return Duration::ZERO;
        };
        windows.advance(Instant::now());
        let count = |bucket: usize| windows.current[bucket] + windows.previous[bucket];
        let rank = quantile * (0..BUCKETS).map(count).sum::<u64>() as f64;
        let mut below = 0;
        let bucket = (0..BUCKETS).find(|bucket| {
            below += count(*bucket);
            below > 0 && below as f64 >= rank
        });
        let middle = |bucket| ((bucket as f64 + 0.5) / BUCKETS_PER_DOUBLING).exp2() / 1e6;
        Duration::from_secs_f64(bucket.map_or(0.0, middle))
    }
}

impl Windows {
    fn advance(&mut self, now: Instant) {
        let age = now.saturating_duration_since(self.started);
        if age >= 2 * WINDOW {
            self.started = now;
            self.current = [0; BUCKETS];
            self.previous = [0; BUCKETS];
        } else if age >= WINDOW {
            self.started += WINDOW;
            self.previous = std::mem::replace(&mut self.current, [0; BUCKETS]);
        }
    }
}

impl Drop for Stopwatch {
    fn drop(&mut self) {
        let now = Instant::now();
        let micros = now.saturating_duration_since(self.started).as_secs_f64() * 1e6;
        let bucket = (micros.max(1.0).log2() * BUCKETS_PER_DOUBLING) as usize;
        let mut windows = self.latency.0.locked();
        let windows = windows.get_or_insert_with(|| {
            Box::new(Windows {
                started: now,
                current: [0; BUCKETS],
                previous: [0; BUCKETS],
            })
        });
        windows.advance(now);
        windows.current[bucket.min(BUCKETS - 1)] += u64::from(self.weight);
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn quantiles_are_within_a_tenth_and_forget_old_asks() {
        let latency = Arc::new(Latency::default());
        for number in 0..100 {
            let stopwatch = latency.sample().expect("rare asks are all sampled");
            advance(Duration::from_millis(if number < 95 { 10 } else { 400 })).await;
            drop(stopwatch);
        }
        let millis = |quantile| latency.quantile(quantile).as_millis();
        assert!((9..=11).contains(&millis(0.5)), "{}", millis(0.5));
        assert!((360..=440).contains(&millis(0.99)), "{}", millis(0.99));
        advance(2 * WINDOW).await;
        assert_eq!(latency.quantile(0.99), Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn busy_thread_samples_few_asks_until_it_slows_down() {
        let latency = Arc::new(Latency::default());
        let sampled = (0..100_000).filter_map(|_| latency.sample()).count();
        assert!((390..410).contains(&sampled), "{sampled}");
        for _ in 0..INTERVAL_MAX {
            advance(Duration::from_millis(100)).await;
            latency.sample();
        }
        advance(Duration::from_millis(100)).await;
        latency.sample();
        advance(Duration::from_millis(100)).await;
        assert!(latency.sample().is_some());
    }
}
