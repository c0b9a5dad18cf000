//! [`WallTimers`]: the sans-I/O state of the timers that follow the wall clock.
//!
//! They wait on the monotonic clock like all others, and are moved when the two clocks diverge.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use crate::base::{DELAY_MAX, Now};

/// How often a range with such timers compares the clocks.
pub(crate) const CHECK_CLOCK_EVERY: Duration = Duration::from_secs(60);
const DRIFT_MAX_MS: u64 = 1000;

#[derive(Default)]
pub(crate) struct WallTimers {
    /// The Unix times during which each timer waits, by its ID.
    waits: BTreeMap<u64, Range<u64>>,
    /// The reading that the clocks are compared with, and the latest one.
    clock: Option<(Now, Now)>,
    has_diverged: bool,
}

impl WallTimers {
    /// Adds a timer, and returns when it is due.
    pub(crate) fn add(&mut self, id: u64, wait: Range<u64>, now: Now) -> Instant {
        self.observe(now);
        self.waits.insert(id, wait);
        self.waits_until(id).unwrap_or(now.instant)
    }

    pub(crate) fn remove(&mut self, id: u64) {
        self.waits.remove(&id);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waits.is_empty()
    }

    fn observe(&mut self, now: Now) {
        let (anchor, latest) = self.clock.get_or_insert((now, now));
        let elapsed_ms = now
            .instant
            .saturating_duration_since(anchor.instant)
            .as_millis() as u64;
        if now.unix_ms.abs_diff(anchor.unix_ms + elapsed_ms) > DRIFT_MAX_MS {
            *anchor = now;
            self.has_diverged = true;
        }
        *latest = now;
    }

    /// Takes a reading of the clocks, and returns the timers that must be moved.
    pub(super) fn diverged(&mut self, now: Now) -> Vec<u64> {
        self.observe(now);
        if std::mem::take(&mut self.has_diverged) {
            self.waits.keys().copied().collect()
        } else {
            Vec::new()
        }
    }

    /// Returns when a timer is due by the latest reading, unless it need not wait.
    pub(super) fn waits_until(&self, id: u64) -> Option<Instant> {
        let (wait, (_, now)) = self.waits.get(&id).zip(self.clock)?;
        let due = || now.instant + Duration::from_millis(wait.end - now.unix_ms).min(DELAY_MAX);
        wait.contains(&now.unix_ms).then(due)
    }
}
