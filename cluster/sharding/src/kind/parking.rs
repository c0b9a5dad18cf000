//! Buffers remote messages for entities whose queues are full, so that other keys of the range can
//! continue. Sans-I/O.
//!
//! | The key's queue | A new message is |
//! |---|---|
//! | has capacity | parked |
//! | is full, and the range is moving | parked, up to a higher bound |
//! | is full, and the entity makes progress | held by the ingress (backpressure) |
//! | is full, and the entity has stalled | refused |
//! | has timed out | refused, like those in the queue |
//!
//! A moving range has a higher bound because the handoff request may be behind the message. Time is
//! counted in progress checks, so a process that was paused does not consider its entities stalled.

use std::collections::{BTreeMap, VecDeque};

/// The most parked messages for one key.
const QUEUE_MAX: usize = 1024;
/// The number of parked messages in a range at which no queue grows.
const RANGE_MAX: usize = 8 << 10;
/// The number at which no queue is created either.
const BEGIN_MAX: usize = 2 * RANGE_MAX;
/// The most parked messages in a range that is moving.
const MOVING_MAX: usize = 8 * RANGE_MAX;

/// Timeouts, as numbers of consecutive checks in which an entity made no progress.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// The entity no longer blocks other keys.
    pub(super) stalled: u32,
    /// The entity's parked messages are refused.
    pub(super) overdue: u32,
}

/// The decision about a message that cannot be delivered now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Admission {
    Park,
    /// Decide again after the next change.
    Wait,
    Refuse,
}

/// The queues of one range.
pub(super) struct Parking<K, L> {
    queues: BTreeMap<K, Queue<L>>,
    /// The number of messages in all queues.
    count: usize,
    limits: Limits,
}

/// The messages for one key. An empty queue stays until its last message is delivered, so that no
/// other message overtakes that one.
struct Queue<L> {
    envelopes: VecDeque<L>,
    /// The number of checks since the entity last made progress.
    checks: u32,
}

impl<K: Ord, L> Parking<K, L> {
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            queues: BTreeMap::new(),
            count: 0,
            limits,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.queues.is_empty()
    }

    /// Returns whether a message for this key must be queued behind others.
    pub(super) fn has(&self, key: &K) -> bool {
        self.queues.contains_key(key)
    }

    pub(super) fn judge(&self, key: &K, is_moving: bool) -> Admission {
        if is_moving && self.count < MOVING_MAX {
            return Admission::Park;
        }
        match self.queues.get(key) {
            None if self.count < BEGIN_MAX => Admission::Park,
            Some(queue) if queue.checks >= self.limits.overdue => Admission::Refuse,
            Some(queue) if queue.envelopes.len() < QUEUE_MAX && self.count < RANGE_MAX => {
                Admission::Park
            }
            Some(queue) if queue.checks >= self.limits.stalled => Admission::Refuse,
            _ => Admission::Wait,
        }
    }

    /// Parks a message. Returns `true` if this creates a queue, which then needs a task to serve
    /// it.
    pub(super) fn park(&mut self, key: K, envelope: L) -> bool {
        let is_first = !self.has(&key);
        self.grow(key).push_back(envelope);
        is_first
    }

    /// Takes the first message of a queue. The caller then calls [`delivered`](Self::delivered) or
    /// [`put_back`](Self::put_back).
    pub(super) fn next(&mut self, key: &K) -> Option<L> {
        let envelope = self.queues.get_mut(key)?.envelopes.pop_front()?;
        self.count -= 1;
        Some(envelope)
    }

    pub(super) fn put_back(&mut self, key: K, envelope: L) {
        self.grow(key).push_front(envelope);
    }

    /// Records a delivery. Returns `true` if the queue was empty and has been removed.
    pub(super) fn delivered(&mut self, key: &K) -> bool {
        match self.queues.get_mut(key) {
            Some(queue) if !queue.envelopes.is_empty() => {
                queue.checks = 0;
                false
            }
            _ => {
                self.queues.remove(key);
                true
            }
        }
    }

    /// Records a progress check. Returns the messages to refuse, or `None` if there is no such
    /// queue.
    pub(super) fn check(&mut self, key: &K, has_progressed: bool) -> Option<VecDeque<L>> {
        let queue = self.queues.get_mut(key)?;
        queue.checks = if has_progressed {
            0
        } else {
            queue.checks.saturating_add(1)
        };
        if queue.checks != self.limits.overdue {
            return Some(VecDeque::new());
        }
        self.count -= queue.envelopes.len();
        Some(std::mem::take(&mut queue.envelopes))
    }

    /// Removes one queue.
    pub(super) fn take(&mut self, key: &K) -> VecDeque<L> {
        let envelopes = self.queues.remove(key).map(|queue| queue.envelopes);
        let envelopes = envelopes.unwrap_or_default();
        self.count -= envelopes.len();
        envelopes
    }

    /// Removes all queues.
    pub(super) fn take_all(&mut self) -> impl Iterator<Item = L> + use<K, L> {
        self.count = 0;
        let queues = std::mem::take(&mut self.queues);
        queues.into_values().flat_map(|queue| queue.envelopes)
    }

    /// Counts one more message, and returns the queue for it.
    fn grow(&mut self, key: K) -> &mut VecDeque<L> {
        self.count += 1;
        let queue = self.queues.entry(key).or_insert_with(|| Queue {
            envelopes: VecDeque::new(),
            checks: 0,
        });
        &mut queue.envelopes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parking() -> Parking<usize, usize> {
        Parking::new(Limits {
            stalled: 2,
            overdue: 4,
        })
    }

    /// Parks messages until one is not admitted, and returns their number.
    fn fill(parking: &mut Parking<usize, usize>, key: usize, is_moving: bool) -> usize {
        let mut count = 0;
        while parking.judge(&key, is_moving) == Admission::Park {
            parking.park(key, count);
            count += 1;
        }
        count
    }

    #[test]
    fn full_queue_blocks_senders_and_refuses_them_once_it_stalls() {
        let mut parking = parking();
        assert_eq!(fill(&mut parking, 1, false), QUEUE_MAX);
        let mut check = |has_progressed| {
            let refused = parking.check(&1, has_progressed).unwrap().len();
            (refused, parking.judge(&1, false))
        };
        assert_eq!(check(false), (0, Admission::Wait));
        assert_eq!(check(true), (0, Admission::Wait));
        assert_eq!(check(false), (0, Admission::Wait));
        assert_eq!(check(false), (0, Admission::Refuse));
        assert_eq!(check(false), (0, Admission::Refuse));
        assert_eq!(check(false), (QUEUE_MAX, Admission::Refuse));
        assert_eq!(check(false), (0, Admission::Refuse));
        assert_eq!(check(true), (0, Admission::Park));
    }

    #[test]
    fn message_in_delivery_is_not_overtaken() {
        let mut parking = parking();
        assert!(parking.park(1, 10));
        assert_eq!(parking.next(&1), Some(10));
        assert!(parking.has(&1) && !parking.park(1, 11));
        parking.put_back(1, 10);
        for (envelope, is_last) in [(10, false), (11, true)] {
            assert_eq!(parking.next(&1), Some(envelope));
            assert_eq!(parking.delivered(&1), is_last);
        }
        assert!(parking.is_empty() && parking.count == 0);
    }

    #[test]
    fn parking_is_bounded_with_a_higher_bound_during_a_move() {
        let mut parking = parking();
        let parked: usize = (0..BEGIN_MAX)
            .map(|key| fill(&mut parking, key, false))
            .sum();
        assert_eq!(parked, BEGIN_MAX);
        assert_eq!(parked + fill(&mut parking, 0, true), MOVING_MAX);
        assert_eq!(parking.take(&1), (0..QUEUE_MAX).collect::<Vec<_>>());
        assert_eq!(parking.take_all().count(), MOVING_MAX - QUEUE_MAX);
        assert_eq!(parking.judge(&0, false), Admission::Park);
    }
}
