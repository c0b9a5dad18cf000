//! [`Delivered`]: decides when a range records that its messages were delivered (sans-I/O).
//!
//! A receiver recognizes a repeated message, so a `done` event only saves an attempt after a
//! restart. A busy range therefore writes several together. A quiet range writes each at once.

use std::time::Duration;

use tokio::time::Instant;

/// After a crash, these messages are repeated one at a time as suspects, so they must be few.
pub(crate) const DEFERRED_MAX: usize = 8;
const DELAY_MAX: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(crate) struct Delivered {
    pub(crate) ids: Vec<u64>,
    taken_at: Option<Instant>,
}

impl Delivered {
    /// Returns when the deferred events must be written, if there are any.
    pub(crate) fn due_at(&self) -> Option<Instant> {
        Some(self.taken_at.filter(|_| !self.ids.is_empty())? + DELAY_MAX)
    }

    /// Takes the IDs to write now.
    pub(crate) fn take_due(&mut self, now: Instant) -> Vec<u64> {
        let may_wait = self.ids.len() < DEFERRED_MAX && self.due_at() > Some(now);
        if may_wait || self.ids.is_empty() {
            return Vec::new();
        }
        self.taken_at = Some(now);
        std::mem::take(&mut self.ids)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_busy_range_defers_events_and_only_a_few_for_a_short_time() {
        let mut delivered = Delivered::default();
        let now = Instant::now();
        let written: Vec<_> = (0..10)
            .map(|id| {
                delivered.ids.push(id);
                delivered.take_due(now).len()
            })
            .collect();
        assert_eq!(written, [1, 0, 0, 0, 0, 0, 0, 0, DEFERRED_MAX, 0]);
        assert_eq!(delivered.due_at(), Some(now + DELAY_MAX));
        assert_eq!(delivered.take_due(now + DELAY_MAX), [9]);
        assert_eq!(delivered.due_at(), None);
    }
}
