//! The wall clock of this process, which fault injection can offset.
//!
//! The whole process has one wall clock, as a machine does. Without an offset, a reading costs one
//! relaxed load in addition to the system call.

use std::{
    sync::atomic::{AtomicI64, AtomicU64, Ordering},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

/// The offset in milliseconds. A negative value puts the clock behind.
static AHEAD_MS: AtomicI64 = AtomicI64::new(0);
/// The number of readings while an offset was active.
static READ: AtomicU64 = AtomicU64::new(0);

/// Returns the wall-clock time of this process.
pub fn now() -> SystemTime {
    if let Some(process) = crate::env::simulated() {
        return process.wall_clock();
    }
    let now = SystemTime::now();
    #[cfg(any(test, feature = "skewed-clocks"))]
    let now = now + super::skew::AHEAD.get();
    match AHEAD_MS.load(Ordering::Relaxed) {
        0 => now,
        ahead_ms => wrong(now, ahead_ms),
    }
}

#[cold]
fn wrong(now: SystemTime, ahead_ms: i64) -> SystemTime {
    READ.fetch_add(1, Ordering::Relaxed);
    let by = Duration::from_millis(ahead_ms.unsigned_abs());
    let wrong = if ahead_ms > 0 {
        now.checked_add(by)
    } else {
        now.checked_sub(by)
    };
    wrong.unwrap_or(now)
}

/// Returns the wall-clock time as the duration since 1970.
pub fn wall_clock() -> Duration {
    now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// A guard that keeps the wall clock offset until it is dropped.
#[derive(Debug)]
pub struct Off {
    read_before: u64,
}

/// Offsets the wall clock of this process by `ahead_ms` milliseconds, which can be negative.
/// Returns `None` if an offset is already active or `ahead_ms` is 0.
pub fn set_off(ahead_ms: i64) -> Option<Off> {
    let read_before = READ.load(Ordering::Relaxed);
    let was = AHEAD_MS.compare_exchange(0, ahead_ms, Ordering::Relaxed, Ordering::Relaxed);
    // Create the guard only if this call set the offset, because its drop clears the offset.
    (was.is_ok() && ahead_ms != 0).then(|| Off { read_before })
}

impl Off {
    /// Returns how often the clock was read since the offset was set.
    pub fn read(&self) -> u64 {
        READ.load(Ordering::Relaxed) - self.read_before
    }
}

impl Drop for Off {
    fn drop(&mut self) {
        AHEAD_MS.store(0, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns by how many hours [`now`] is ahead of the system clock, rounded.
    fn hours_ahead() -> i64 {
        let real = SystemTime::now();
        let shown = now();
        let seconds = match shown.duration_since(real) {
            Ok(ahead) => ahead.as_secs_f64(),
            Err(behind) => -behind.duration().as_secs_f64(),
        };
        (seconds / 3600.0).round() as i64
    }

    #[test]
    fn clock_offset_is_exclusive_and_ends_with_its_guard() {
        const HOUR_MS: i64 = 3_600_000;
        assert!(set_off(0).is_none());
        for hours in [5, -5] {
            let off = set_off(hours * HOUR_MS).expect("it is right");
            assert_eq!((off.read(), hours_ahead(), off.read()), (0, hours, 1));
            assert!(set_off(HOUR_MS).is_none(), "somebody else has set it");
            assert_eq!(hours_ahead(), hours);
            drop(off);
            assert_eq!(hours_ahead(), 0);
        }
    }
}
