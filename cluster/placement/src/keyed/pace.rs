//! [`Pace`], which limits the number of keys that move from one host at a time.
//!
//! Moves compete for the processor. If all buckets began together, each call would wait for the whole
//! host, and the steps of a large host would exceed their times.

use std::{sync::Arc, time::Duration};

use tokio::time::{Instant, timeout_at};

use crate::handover::Outbox;

/// The number of moving keys at which no further bucket closes.
const KEYS_MAX: usize = 2000;

/// The time that the move of an idle key may take. A slower bucket waits for its actors or for an
/// heir, and no longer delays the others.
const TIME_PER_KEY: Duration = Duration::from_micros(100);

/// The moves that still count, oldest first.
#[derive(Default)]
pub(super) struct Pace(Vec<Move>);

#[derive(Clone)]
pub(super) struct Move {
    outbox: Arc<Outbox>,
    keys: usize,
    counts_until: Instant,
}

impl Pace {
    /// Counts the move of a bucket with this many keys, which begins now.
    ///
    /// # Errors
    ///
    /// Returns the move that must be over first.
    pub(super) fn begin(&mut self, outbox: &Arc<Outbox>, keys: usize) -> Result<(), Move> {
        let now = Instant::now();
        (self.0).retain(|earlier| now < earlier.counts_until && !earlier.outbox.has_ended());
        if self.0.iter().map(|earlier| earlier.keys).sum::<usize>() >= KEYS_MAX {
            return Err(self.0[0].clone());
        }

        // A small bucket shares the processor with the others.
        let competing = u32::try_from(keys.max(KEYS_MAX)).unwrap_or(u32::MAX);
        self.0.push(Move {
            outbox: outbox.clone(),
            keys,
            counts_until: now + TIME_PER_KEY * competing,
        });
        Ok(())
    }
}

impl Move {
    /// Waits until this move no longer counts.
    pub(super) async fn over(self) {
        let _ = timeout_at(self.counts_until, self.outbox.ended()).await;
    }
}
