//! Remembers how long a server has lately needed for a successful request.

use std::time::Duration;

use tokio::time::Instant;

/// A success is remembered for at least this long, and for at most twice as long.
const PERIOD: Duration = Duration::from_secs(10);

/// The highest latency of the recent successes.
#[derive(Debug, Default)]
pub(super) struct Slowest {
    period_began: Option<Instant>,
    current: Duration,
    previous: Duration,
}

impl Slowest {
    pub(super) fn record(&mut self, latency: Duration, now: Instant) {
        self.advance(now);
        self.current = self.current.max(latency);
    }

    /// Returns the latency, or zero if no request has succeeded lately.
    pub(super) fn get(&mut self, now: Instant) -> Duration {
        self.advance(now);
        self.current.max(self.previous)
    }

    fn advance(&mut self, now: Instant) {
        let age = now.saturating_duration_since(*self.period_began.get_or_insert(now));
        if age < PERIOD {
            return;
        }

        let ended = std::mem::take(&mut self.current);
        self.previous = if age < 2 * PERIOD {
            ended
        } else {
            Duration::ZERO
        };
        self.period_began = Some(now);
    }
}
