//! A lock-free sliding window of the last N calls: a ring with one byte per call, and running sums.
//!
//! A thread swaps a slot atomically and then adjusts the sums by the difference. The sums therefore
//! match the slots whenever no thread is between these two steps, and never drift under any
//! interleaving. A success that replaces a success changes nothing, so in a healthy service a call
//! costs one increment of the cursor and one load.

use super::sync::atomic::{AtomicI64, AtomicU8, AtomicU32, Ordering};
use super::window::{Counts, Sample};
use crate::padded::Padded;

/// An empty slot. Other slots contain [`USED`], and optionally [`FAILED`] and [`SLOW`].
const EMPTY: u8 = 0;
const USED: u8 = 1;
const FAILED: u8 = 2;
const SLOW: u8 = 4;

#[derive(Debug)]
pub(super) struct CountWindow {
    slots: Box<[AtomicU8]>,
    /// Incremented by every call. When it wraps, one lap starts at a different slot.
    cursor: Padded<AtomicU32>,
    /// Written only when the value of a slot changes.
    sums: Padded<Sums>,
}

/// The sums are signed, because a decrement may overtake the increment that it undoes.
#[derive(Debug, Default)]
struct Sums {
    calls: AtomicI64,
    failed: AtomicI64,
    slow: AtomicI64,
}

impl CountWindow {
    pub(super) fn new(calls: u32) -> Self {
        Self {
            slots: (0..calls).map(|_| AtomicU8::new(EMPTY)).collect(),
            cursor: Padded::default(),
            sums: Padded::default(),
        }
    }

    #[inline]
    pub(super) fn record(&self, outcome: Sample) {
        let failed = if outcome.failed { FAILED } else { 0 };
        let slow = if outcome.slow { SLOW } else { 0 };
        // Relaxed: the cursor only spreads the calls over the slots.
        let turn = self.cursor.fetch_add(1, Ordering::Relaxed);
        // A 32-bit division is several times cheaper than a 64-bit one. The builder limits the
        // length, so it fits.
        let slot = &self.slots[(turn % self.slots.len() as u32) as usize];
        self.replace(slot, USED | failed | slow);
    }

    pub(super) fn counts(&self) -> Counts {
        let read = |sum: &AtomicI64| u64::try_from(sum.load(Ordering::SeqCst)).unwrap_or(0);
        let failed = read(&self.sums.failed);
        let slow = read(&self.sums.slow);
        Counts {
            calls: read(&self.sums.calls),
            failed,
            slow,
        }
    }

    pub(super) fn clear(&self) {
        self.slots.iter().for_each(|slot| self.replace(slot, EMPTY));
    }

    #[inline]
    fn replace(&self, slot: &AtomicU8, new: u8) {
        if slot.load(Ordering::Relaxed) != new {
            self.exchange(slot, new);
        }
    }

    fn exchange(&self, slot: &AtomicU8, new: u8) {
        let old = slot.swap(new, Ordering::Relaxed);
        let correct = |sum: &AtomicI64, flag: u8| {
            let change = i64::from(new & flag != 0) - i64::from(old & flag != 0);
            if change != 0 {
                sum.fetch_add(change, Ordering::SeqCst);
            }
        };
        // Update `calls` first. See the ordering rule in the `window` module.
        correct(&self.sums.calls, USED);
        correct(&self.sums.slow, SLOW);
        correct(&self.sums.failed, FAILED);
    }
}
