//! [`KeyAges`]: how long the idempotency keys of a range are known to have existed. Sans-I/O.
//!
//! A wall clock can be wrong by any amount, when a key is written or later. A key therefore ages
//! only by the time that the owners of its range measure on their monotonic clocks. The ages are
//! stored, so that they add up across restarts and moves.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::records::Record;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct KeyAges {
    /// Pairs of a sequence number and the least age in milliseconds of all keys up to that number,
    /// the oldest first.
    batches: VecDeque<(u64, u64)>,
}

impl Record for KeyAges {
    const NAME: &str = "key-ages";
}

impl KeyAges {
    /// Notes that the keys up to this sequence number exist.
    pub(super) fn observe(&mut self, sequence: u64) {
        if self.batches.back().is_none_or(|last| last.0 < sequence) {
            self.batches.push_back((sequence, 0));
        }
    }

    /// Adds time that has passed since the last observation.
    pub(super) fn advance(&mut self, elapsed_ms: u64) {
        for (_, age_ms) in &mut self.batches {
            *age_ms = age_ms.saturating_add(elapsed_ms);
        }
    }

    /// Returns the sequence number up to which the keys have expired, and forgets their ages.
    pub(super) fn take_expired(&mut self, retention_ms: u64) -> Option<u64> {
        let expired = self
            .batches
            .partition_point(|batch| batch.1 >= retention_ms);
        self.batches
            .drain(..expired)
            .next_back()
            .map(|batch| batch.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_age_only_after_they_were_observed() {
        let mut ages = KeyAges::default();
        ages.advance(1000);
        let expired = [3, 3, 7, 9, 9, 9].map(|sequence| {
            ages.observe(sequence);
            ages.advance(10);
            ages = KeyAges::decode(KeyAges::NAME, 1, &ages.encode()).unwrap();
            ages.take_expired(30)
        });
        assert_eq!(expired, [None, None, Some(3), None, Some(7), Some(9)]);
    }
}
