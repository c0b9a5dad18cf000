//! Which reminder is due when. It is told the time, and neither sleeps nor writes.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use tokio::time::Instant;

/// A reminder that nobody has handled is offered again after so much time.
const AGAIN: Duration = Duration::from_secs(30);

/// Reminders by their numbers.
#[derive(Debug, Default)]
pub(super) struct Schedule {
    in_order: BTreeSet<(Instant, u64)>,
    offer_at: HashMap<u64, Instant>,
}

impl Schedule {
    pub(super) fn set(&mut self, id: u64, at: Instant) {
        self.remove(id);
        self.in_order.insert((at, id));
        self.offer_at.insert(id, at);
    }

    pub(super) fn remove(&mut self, id: u64) {
        if let Some(at) = self.offer_at.remove(&id) {
            self.in_order.remove(&(at, id));
        }
    }

    /// Those that are due, at most so many. They are offered again if they are still here by then.
    pub(super) fn offer(&mut self, now: Instant, most: usize) -> Vec<u64> {
        let due = self.in_order.iter().take_while(|(at, _)| *at <= now);
        let due: Vec<u64> = due.take(most).map(|(_, id)| *id).collect();
        for id in &due {
            self.set(*id, now + AGAIN);
        }
        due
    }

    /// When to look again.
    pub(super) fn next(&self) -> Option<Instant> {
        self.in_order.first().map(|(at, _)| *at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_due_is_offered_in_order_and_again_until_it_is_done() {
        let now = Instant::now();
        let at = |seconds| now + Duration::from_secs(seconds);
        let mut schedule = Schedule::default();
        for (id, seconds) in [(1, 5), (2, 3), (3, 100)] {
            schedule.set(id, at(seconds));
        }
        assert_eq!(
            (schedule.offer(at(2), 9), schedule.next()),
            (vec![], Some(at(3)))
        );
        assert_eq!(schedule.offer(at(5), 1), [2]);
        assert_eq!(schedule.offer(at(5), 9), [1]);
        schedule.remove(1);
        assert_eq!(schedule.next(), Some(at(35)));
        assert_eq!(schedule.offer(at(35), 9), [2]);
        schedule.set(3, at(36));
        assert_eq!(schedule.offer(at(36), 9), [3]);
    }
}
