//! Limits the rate at which stores verify their data.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use treewarden_base::env::{self, PerProcess};
use treewarden_base::sync::MutexExt;

use crate::pool;

/// The bytes per second that all stores of the process share, unless a store has a higher rate.
const SHARED_RATE: u64 = 16 << 20;

/// Starting a pass counts as this many bytes, which staggers stores that were opened together.
const START_COST: u64 = 128 << 10;

/// The instant until which the shared rate is used up by the bytes that all stores have scrubbed.
static SHARED_UNTIL: PerProcess<Mutex<Option<Instant>>> = PerProcess::new(Mutex::default);

/// The counters of a store's scrubber.
#[derive(Debug, Default)]
pub(crate) struct Scrubbed {
    /// Bytes that were read.
    pub(crate) bytes: AtomicU64,
}

/// Limits the rate at which a store is scrubbed.
pub(crate) struct Pacer {
    bytes_per_second: u64,
    scrubbed: Arc<Scrubbed>,
    /// The bytes that were read since the last pause.
    owed: u64,
}

impl Pacer {
    pub(crate) fn new(bytes_per_second: u64, scrubbed: Arc<Scrubbed>) -> Self {
        Self {
            bytes_per_second,
            scrubbed,
            owed: 0,
        }
    }

    pub(crate) fn time_for(&self, bytes: u64) -> Duration {
        time_for(bytes, self.bytes_per_second)
    }

    /// Waits for the turn to start a pass.
    pub(crate) async fn stagger(&self) {
        pool::sleep(self.reserve_shared(START_COST)).await;
    }

    pub(crate) fn count(&mut self, bytes: u64) {
        self.owed += bytes;
        self.scrubbed.bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    /// Waits until both the store's rate and the shared rate allow another read.
    pub(crate) async fn pause(&mut self) {
        let bytes = std::mem::take(&mut self.owed);
        let own = time_for(bytes, self.bytes_per_second);
        pool::sleep(own.max(self.reserve_shared(bytes))).await;
    }

    /// Returns how long `bytes` must wait for their share of the shared rate.
    fn reserve_shared(&self, bytes: u64) -> Duration {
        let shared = SHARED_UNTIL.get();
        let now = env::now();
        let mut until = shared.locked();
        let start = until.map_or(now, |until| until.max(now));
        *until = Some(start + time_for(bytes, self.bytes_per_second.max(SHARED_RATE)));
        start - now
    }
}

fn time_for(bytes: u64, bytes_per_second: u64) -> Duration {
    Duration::from_nanos(bytes.saturating_mul(1_000_000_000) / bytes_per_second)
}
