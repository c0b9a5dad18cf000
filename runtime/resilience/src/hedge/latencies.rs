//! A percentile of the recent latencies.

use std::time::Duration;

const REMEMBERED: usize = 128;
const KNOWN_MIN: usize = 32;

/// The last 128 latencies, and their most recently computed percentile.
#[derive(Debug, Default)]
pub(super) struct Latencies {
    recent: Vec<Duration>,
    /// The index to overwrite next, once the buffer is full.
    next: usize,
    since_sorted: usize,
    percentile: Option<Duration>,
}

impl Latencies {
    /// Records a latency. Every eighth call sorts up to 128 values.
    pub(super) fn record(&mut self, latency: Duration, share: f64) {
        if self.recent.len() < REMEMBERED {
            self.recent.push(latency);
        } else {
            self.recent[self.next] = latency;
            self.next = (self.next + 1) % REMEMBERED;
        }
        self.since_sorted += 1;
        let known = self.recent.len();
        if known >= KNOWN_MIN && (self.percentile.is_none() || self.since_sorted >= 8) {
            let mut sorted = self.recent.clone();
            sorted.sort_unstable();
            let rank = (known as f64 * share).ceil() as usize;
            self.percentile = sorted.get(rank.saturating_sub(1)).copied();
            self.since_sorted = 0;
        }
    }

    /// `None` while fewer than 32 are known.
    pub(super) fn percentile(&self) -> Option<Duration> {
        self.percentile
    }
}
