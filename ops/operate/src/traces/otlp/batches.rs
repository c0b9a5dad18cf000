//! Decides when to send a batch. It has no clock and no thread.

use std::time::{Duration, Instant};

use treewarden_base::backoff::grown;

/// The maximum number of spans in a batch.
pub(super) const BATCH_MAX: usize = 512;
/// The longest time that the first span of a batch waits for more spans.
const WAIT_MAX: Duration = Duration::from_secs(1);
const PAUSE_FIRST: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// The next step of the export thread.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// Sleep until a span arrives.
    Sleep,
    /// Wait for this long, or until a flush.
    Wait(Duration),
    /// Send up to [`BATCH_MAX`].
    Send,
}

/// The state of batching and backoff.
#[derive(Debug, Default)]
pub(super) struct Batches {
    /// When the oldest queued span arrived.
    since: Option<Instant>,
    paused_until: Option<Instant>,
    failures: u32,
}

impl Batches {
    /// Records that a span was queued.
    pub(super) fn came(&mut self, now: Instant) {
        self.since.get_or_insert(now);
    }

    /// Decides what to do with the queued spans. `hurry` means that a flush is waiting.
    pub(super) fn next(&self, now: Instant, waiting: usize, hurry: bool) -> Next {
        if waiting == 0 {
            return Next::Sleep;
        }
        let is_full = waiting >= BATCH_MAX;
        let full_at = self
            .since
            .filter(|_| !is_full)
            .map(|since| since + WAIT_MAX);
        let due = full_at.into_iter().chain(self.paused_until).max();
        match due.map(|due| due.saturating_duration_since(now)) {
            Some(wait) if !hurry && !wait.is_zero() => Next::Wait(wait),
            _ => Next::Send,
        }
    }

    /// Records that a batch was taken from the queue, and that `left` spans remain.
    pub(super) fn taken(&mut self, now: Instant, left: usize) {
        self.since = (left > 0).then_some(now);
    }

    /// Records whether the collector accepted a batch, and updates the backoff.
    pub(super) fn sent(&mut self, now: Instant, has_it: bool) {
        self.failures = if has_it { 0 } else { self.failures + 1 };
        let pause = || now + grown(PAUSE_FIRST, PAUSE_MAX, 2.0, self.failures);
        self.paused_until = (self.failures > 0).then(pause);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: Duration = Duration::from_secs(1);

    #[test]
    fn partial_batch_waits_one_second_and_full_batch_does_not() {
        let now = Instant::now();
        let mut batches = Batches::default();
        assert_eq!(batches.next(now, 0, false), Next::Sleep);
        batches.came(now);
        batches.came(now + S / 2);
        assert_eq!(batches.next(now + S / 2, 2, false), Next::Wait(S / 2));
        assert_eq!(batches.next(now + S / 2, 2, true), Next::Send);
        assert_eq!(batches.next(now + S / 2, BATCH_MAX, false), Next::Send);
        assert_eq!(batches.next(now + S, 2, false), Next::Send);
    }

    #[test]
    fn backoff_grows_to_30_seconds_and_resets_on_success() {
        let now = Instant::now();
        let mut batches = Batches::default();
        let pauses: Vec<_> = (0..7)
            .map(|_| {
                batches.sent(now, false);
                match batches.next(now, BATCH_MAX, false) {
                    Next::Wait(pause) => pause.as_secs(),
                    other => panic!("{other:?}"),
                }
            })
            .collect();
        assert_eq!(pauses, [1, 2, 4, 8, 16, 30, 30]);
        batches.sent(now, true);
        assert_eq!(batches.next(now, BATCH_MAX, false), Next::Send);
    }
}
