//! What this process takes for the time of day.
//!
//! Rules. One clock for the whole process, as on a machine. While it is right, reading it costs one relaxed load beside the call of the system.

use std::{
    sync::atomic::{AtomicI64, AtomicU64, Ordering},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

/// How far it is ahead, in milliseconds; below 0 it is behind.
static AHEAD_MS: AtomicI64 = AtomicI64::new(0);
/// How often it was read while it was wrong.
static READ: AtomicU64 = AtomicU64::new(0);

/// The time of day, as far as this process knows it.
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
    let wrong = match ahead_ms > 0 {
        true => now.checked_add(by),
        false => now.checked_sub(by),
    };
    wrong.unwrap_or(now)
}

/// The same as time since 1970.
pub fn wall_clock() -> Duration {
    now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// The clock of this process is wrong until this is dropped.
#[derive(Debug)]
pub struct Off {
    read_before: u64,
}

/// Puts the clock of this process so many milliseconds ahead, or behind if there are fewer than none. `None`: it is wrong already, or would be right.
pub fn set_off(ahead_ms: i64) -> Option<Off> {
    let read_before = READ.load(Ordering::Relaxed);
    let was = AHEAD_MS.compare_exchange(0, ahead_ms, Ordering::Relaxed, Ordering::Relaxed);
    // Only whoever has set it may have it dropped.
    (was.is_ok() && ahead_ms != 0).then(|| Off { read_before })
}

impl Off {
    /// How often somebody has read the wrong time.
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

    /// By how many hours [`now`] is ahead of the machine, rounded.
    fn hours_ahead() -> i64 {
        let (real, shown) = (SystemTime::now(), now());
        let seconds = match shown.duration_since(real) {
            Ok(ahead) => ahead.as_secs_f64(),
            Err(behind) => -behind.duration().as_secs_f64(),
        };
        (seconds / 3600.0).round() as i64
    }

    #[test]
    fn the_clock_is_wrong_for_as_long_as_somebody_wants_it_and_by_one_alone() {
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
