//! A lock-free sliding time window of calls, in ten buckets.
//!
//! Each counter is tagged with its bucket number, so the first thread in a new bucket can reset it
//! without a lock. Calls are counted in stripes, each shared by a few threads. Bad outcomes are
//! rarer, and are not striped.

use std::cell::Cell;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use super::window::{Counts, Sample};
use crate::padded::Padded;

const BUCKETS: usize = 10;
const STRIPES: usize = 4;

#[derive(Debug)]
pub(super) struct TimeWindow {
    bucket_ms: u64,
    calls: [Padded<[Counter; BUCKETS]>; STRIPES],
    failed: Padded<[Counter; BUCKETS]>,
    slow: Padded<[Counter; BUCKETS]>,
}

impl TimeWindow {
    /// `length_ms` must be at least 10, which is 1 ms per bucket. The builder's minimum is higher.
    pub(super) fn new(length_ms: u64) -> Self {
        Self {
            bucket_ms: (length_ms / BUCKETS as u64).max(1),
            calls: Default::default(),
            failed: Padded::default(),
            slow: Padded::default(),
        }
    }

    #[inline]
    pub(super) fn record(&self, outcome: Sample, now_ms: u64) {
        let bucket = now_ms / self.bucket_ms;
        let index = (bucket % BUCKETS as u64) as usize;
        // Count the call first. See the ordering rule in the `window` module.
        self.calls[stripe()][index].add(bucket as u32, Ordering::Relaxed);
        if outcome.slow {
            self.slow[index].add(bucket as u32, Ordering::SeqCst);
        }
        if outcome.failed {
            self.failed[index].add(bucket as u32, Ordering::SeqCst);
        }
    }

    pub(super) fn counts(&self, now_ms: u64) -> Counts {
        let bucket = (now_ms / self.bucket_ms) as u32;
        let sum = |counters: &[Counter; BUCKETS]| -> u64 {
            counters.iter().map(|counter| counter.read(bucket)).sum()
        };
        let failed = sum(&self.failed);
        let slow = sum(&self.slow);
        Counts {
            calls: self.calls.iter().map(|stripe| sum(stripe)).sum(),
            failed,
            slow,
        }
    }

    pub(super) fn clear(&self) {
        let calls = self.calls.iter().flat_map(|stripe| stripe.iter());
        for counter in calls.chain(self.failed.iter()).chain(self.slow.iter()) {
            counter.0.store(0, Ordering::SeqCst);
        }
    }
}

/// A count for one bucket: the bucket's number in the upper half, the count in the lower.
#[derive(Debug, Default)]
struct Counter(AtomicU64);

impl Counter {
    #[inline]
    fn add(&self, bucket: u32, ordering: Ordering) {
        let word = self.0.load(Ordering::Relaxed);
        if (word >> 32) as u32 == bucket {
            // If the counter is reset concurrently, this call counts for the newer bucket. That
            // affects at most one call per thread.
            self.0.fetch_add(1, ordering);
        } else {
            self.begin_or_add(bucket, word, ordering);
        }
    }

    #[cold]
    fn begin_or_add(&self, bucket: u32, mut word: u64, ordering: Ordering) {
        loop {
            let behind = ((word >> 32) as u32).wrapping_sub(bucket);
            let next = match behind {
                0 => word + 1,
                // The counter already has a later bucket, so this call is a whole window late.
                1..=0xFFFF => return,
                _ => (u64::from(bucket) << 32) | 1,
            };
            match self
                .0
                .compare_exchange_weak(word, next, ordering, Ordering::Relaxed)
            {
                Ok(_) => return,
                Err(newer) => word = newer,
            }
        }
    }

    /// The count, if its bucket is one of the last ten.
    fn read(&self, newest: u32) -> u64 {
        let word = self.0.load(Ordering::SeqCst);
        let age = newest.wrapping_sub((word >> 32) as u32);
        if age < BUCKETS as u32 {
            word & 0xFFFF_FFFF
        } else {
            0
        }
    }
}

/// Returns this thread's stripe. Stripes are assigned round-robin on first use.
#[inline]
fn stripe() -> usize {
    static THREADS: AtomicUsize = AtomicUsize::new(0);
    thread_local! {
        static STRIPE: Cell<usize> = const { Cell::new(usize::MAX) };
    }
    STRIPE.with(|stripe| {
        if stripe.get() == usize::MAX {
            stripe.set(THREADS.fetch_add(1, Ordering::Relaxed) % STRIPES);
        }
        stripe.get()
    })
}
