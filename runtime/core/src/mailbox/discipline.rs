//! Queue disciplines: the order in which a locked mailbox serves messages, and which ones it drops.
//!
//! | discipline | order | dropped when the mailbox is full |
//! |---|---|---|
//! | [`ArrivalQueue`] | FIFO | depends on the overflow policy |
//! | [`CodelQueue`] | FIFO; sheds by waiting time | the new message |
//! | [`AdaptiveQueue`] | by class; sheds by waiting time | the oldest of the least critical class |
//! | [`FairQueue`] | keys take turns | the newest of the longest queue |
//!
//! A discipline is a plain data structure. It receives the time as an argument and does not handle
//! capacity, locks or wakers. Each message is stored once and leaves once: through
//! [`pop`](QueueDiscipline::pop), or when a new message displaces it. A discipline stores only the
//! [`Slot`] of a message, so that it is not compiled for each message type.

use std::collections::VecDeque;
use std::time::Instant;

use super::fair::FairQueue;
use super::reserved::Precedence;
use super::sojourn::{AdaptiveQueue, CodelQueue};
use crate::base::criticality::Criticality;

/// The index of a message in its mailbox's slab.
pub(super) type Slot = usize;

/// A message and its weight, which is 0 if the mailbox has no weight limit.
pub(super) struct Weighed<T = Slot> {
    pub(super) value: T,
    pub(super) weight_bytes: usize,
}

/// The data that a discipline needs about a new message. It is computed before the lock is taken.
#[derive(Clone, Copy)]
pub(super) enum Tag {
    /// No data, for FIFO queues.
    Plain,
    /// The arrival time and criticality, for queues that shed by waiting time.
    Stamped(Instant, Criticality),
    /// The hash of the key, for fair queues.
    Keyed(u64),
}

/// A message that `pop` has removed from its queue.
pub(super) enum Dequeued {
    Served(Weighed),
    /// It had waited too long.
    Shed(Weighed),
    /// The message occupied a slot that was reserved elsewhere.
    Reserved(Slot),
}

/// What a full mailbox lacks for a new message.
#[derive(Clone, Copy)]
pub(super) enum Shortage {
    Slot,
    /// The mailbox may lack a slot too, which any displaced message frees.
    Bytes,
}

/// Whether queued messages may be displaced to admit a new message.
pub(super) enum Admission {
    /// The new message is refused, even if there is capacity.
    Newcomer,
    /// At most this many queued messages, of this total weight, may be displaced.
    Others { count: usize, weight_bytes: usize },
}

/// See the [module](self).
pub(super) enum QueueDiscipline {
    Arrival(ArrivalQueue),
    Codel(CodelQueue),
    Adaptive(AdaptiveQueue),
    Fair(FairQueue),
}

impl QueueDiscipline {
    #[inline]
    pub(super) fn len(&self) -> usize {
        match self {
            Self::Arrival(queue) => queue.len(),
            Self::Codel(queue) => queue.len(),
            Self::Adaptive(queue) => queue.len(),
            Self::Fair(queue) => queue.len(),
        }
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Adds a message. The caller has checked the capacity, and `tag` matches the discipline.
    #[inline]
    pub(super) fn push(&mut self, message: Weighed, tag: Tag) {
        match (self, tag) {
            (Self::Arrival(queue), _) => queue.push(message),
            (Self::Codel(queue), Tag::Stamped(since, _)) => queue.push(message, since),
            (Self::Adaptive(queue), Tag::Stamped(since, criticality)) => {
                queue.push(message, since, criticality);
            }
            (Self::Fair(queue), Tag::Keyed(key)) => queue.push(message, key),
            _ => unreachable!("a mailbox tags its messages for its discipline"),
        }
    }

    /// Adds a message whose slot was reserved elsewhere.
    pub(super) fn push_reserved(&mut self, value: Slot, precedence: Precedence) {
        match self {
            Self::Arrival(queue) => queue.push_reserved(value),
            Self::Codel(queue) => queue.push_reserved(value),
            Self::Adaptive(queue) => queue.push_reserved(value, precedence),
            Self::Fair(queue) => queue.push_reserved(value, precedence),
        }
    }

    /// Removes the next message. Disciplines that shed require `now`.
    #[inline]
    pub(super) fn pop(&mut self, now: Option<Instant>) -> Option<Dequeued> {
        match (self, now) {
            (Self::Arrival(queue), _) => queue.pop(),
            (Self::Codel(queue), Some(now)) => queue.pop(now),
            (Self::Adaptive(queue), Some(now)) => queue.pop(now),
            (Self::Fair(queue), _) => queue.pop(),
            (Self::Codel(_) | Self::Adaptive(_), None) => {
                unreachable!("a shedding queue receives the current time")
            }
        }
    }

    /// Decides which messages may be displaced for a new message with this tag.
    pub(super) fn admission(
        &self,
        tag: Tag,
        weight_bytes: usize,
        shortage: Option<Shortage>,
    ) -> Admission {
        let others = |(count, weight_bytes)| Admission::Others {
            count,
            weight_bytes,
        };
        match (self, tag, shortage) {
            (Self::Adaptive(queue), Tag::Stamped(_, criticality), _) => {
                if queue.is_hopeless(criticality) {
                    Admission::Newcomer
                } else {
                    others(queue.yielding_to(criticality))
                }
            }
            (_, _, None) => others((0, 0)),
            (Self::Fair(queue), Tag::Keyed(key), Some(shortage)) => {
                others(queue.yielding_to(key, weight_bytes, shortage))
            }
            _ => Admission::Newcomer,
        }
    }

    /// Removes one message to make room for a new message with this tag.
    pub(super) fn displace_for(&mut self, tag: Tag, shortage: Shortage) -> Option<Weighed> {
        match (self, tag) {
            (Self::Arrival(queue), _) => queue.take_oldest(),
            (Self::Adaptive(queue), Tag::Stamped(_, criticality)) => {
                queue.displace_for(criticality)
            }
            (Self::Fair(queue), Tag::Keyed(key)) => queue.displace_for(key, shortage),
            _ => None,
        }
    }

    /// Returns the arrival time of the oldest message, if the discipline records it.
    pub(super) fn oldest_since(&self) -> Option<Instant> {
        match self {
            Self::Arrival(_) | Self::Fair(_) => None,
            Self::Codel(queue) => queue.oldest_since(),
            Self::Adaptive(queue) => queue.oldest_since(),
        }
    }

    /// Frees the memory of an empty queue.
    pub(super) fn trim(&mut self) {
        match self {
            Self::Arrival(queue) => queue.trim(),
            Self::Codel(queue) => queue.trim(),
            Self::Adaptive(queue) => queue.trim(),
            Self::Fair(queue) => queue.trim(),
        }
    }
}

/// First in, first out.
pub(super) struct ArrivalQueue {
    waiting: VecDeque<Queued>,
}

enum Queued {
    Ordinary(Weighed),
    Reserved(Slot),
}

impl ArrivalQueue {
    pub(super) fn new() -> Self {
        Self {
            waiting: VecDeque::new(),
        }
    }

    #[inline]
    fn len(&self) -> usize {
        self.waiting.len()
    }

    #[inline]
    fn push(&mut self, message: Weighed) {
        self.waiting.push_back(Queued::Ordinary(message));
    }

    fn push_reserved(&mut self, value: Slot) {
        self.waiting.push_back(Queued::Reserved(value));
    }

    #[inline]
    fn pop(&mut self) -> Option<Dequeued> {
        Some(match self.waiting.pop_front()? {
            Queued::Ordinary(message) => Dequeued::Served(message),
            Queued::Reserved(value) => Dequeued::Reserved(value),
        })
    }

    fn take_oldest(&mut self) -> Option<Weighed> {
        let is_ordinary = |queued: &Queued| matches!(queued, Queued::Ordinary(_));
        let oldest = self.waiting.iter().position(is_ordinary)?;
        match self.waiting.remove(oldest)? {
            Queued::Ordinary(message) => Some(message),
            Queued::Reserved(_) => None,
        }
    }

    fn trim(&mut self) {
        self.waiting.shrink_to_fit();
    }
}
