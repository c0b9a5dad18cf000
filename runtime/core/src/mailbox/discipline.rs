//! Queue disciplines: in which order the messages of a locked mailbox wait, and which of them have to go.
//!
//! | discipline | order | who gives way in a full mailbox |
//! |---|---|---|
//! | [`ArrivalQueue`] | of arrival | what the overflow policy says |
//! | [`CodelQueue`] | of arrival; sheds by waiting time | the newcomer |
//! | [`AdaptiveQueue`] | by class; sheds by waiting time | the oldest of the least critical |
//! | [`FairQueue`] | keys take turns | the newest of the longest key |
//!
//! A queue is plain data: it is told the time, and knows nothing of capacity, locks or wakers. Each message is in it once and
//! leaves it once: by [`pop`](QueueDiscipline::pop), or because another one needed its room.

use std::collections::VecDeque;
use std::time::Instant;

use super::fair::FairQueue;
use super::sojourn::{AdaptiveQueue, CodelQueue};
use crate::envelope::Criticality;

/// A message with what it weighs, 0 in a mailbox that doesn't weigh.
pub(super) struct Weighed<T> {
    pub(super) value: T,
    pub(super) weight_bytes: usize,
}

/// What a queue has to know of a newcomer, found out before the lock is taken.
#[derive(Clone, Copy)]
pub(super) enum Tag {
    /// For queues in the order of arrival: nothing.
    Plain,
    /// For queues that shed by waiting time: when it came, and what it matters.
    Stamped(Instant, Criticality),
    /// For fair queues: whose it is.
    Keyed(u64),
}

/// A message that leaves its queue because its turn came.
pub(super) enum Dequeued<T> {
    Served(Weighed<T>),
    /// It had waited too long.
    Shed(Weighed<T>),
    /// It lay in a slot that was reserved elsewhere.
    Reserved(T),
}

/// Whether a newcomer could have room if others give way.
pub(super) enum Admission {
    /// The newcomer itself has to go, whether there is room or not.
    Newcomer,
    /// Others, of this number and weight at most.
    Others { count: usize, weight_bytes: usize },
}

/// See the [module](self).
pub(super) enum QueueDiscipline<T> {
    Arrival(ArrivalQueue<T>),
    Codel(CodelQueue<T>),
    Adaptive(AdaptiveQueue<T>),
    Fair(FairQueue<T>),
}

impl<T> QueueDiscipline<T> {
    pub(super) fn len(&self) -> usize {
        match self {
            Self::Arrival(queue) => queue.len(),
            Self::Codel(queue) => queue.len(),
            Self::Adaptive(queue) => queue.len(),
            Self::Fair(queue) => queue.len(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// A newcomer; there is room for it. Its tag is of the queue's own kind.
    pub(super) fn push(&mut self, message: Weighed<T>, tag: Tag) {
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

    /// A message whose slot was reserved elsewhere.
    pub(super) fn push_reserved(&mut self, value: T) {
        match self {
            Self::Arrival(queue) => queue.push_reserved(value),
            Self::Codel(queue) => queue.push_reserved(value),
            Self::Adaptive(queue) => queue.push_reserved(value),
            Self::Fair(queue) => queue.push_reserved(value),
        }
    }

    /// The message whose turn it is. `now` is there for the queues that need it.
    pub(super) fn pop(&mut self, now: Option<Instant>) -> Option<Dequeued<T>> {
        match (self, now) {
            (Self::Arrival(queue), _) => queue.pop(),
            (Self::Codel(queue), Some(now)) => queue.pop(now),
            (Self::Adaptive(queue), Some(now)) => queue.pop(now),
            (Self::Fair(queue), _) => queue.pop(),
            (Self::Codel(_) | Self::Adaptive(_), None) => {
                unreachable!("a queue that sheds is told the time")
            }
        }
    }

    /// Who gives way to a newcomer with this tag.
    pub(super) fn admission(&self, tag: Tag, weight_bytes: usize, has_room: bool) -> Admission {
        let others = |(count, weight_bytes)| Admission::Others {
            count,
            weight_bytes,
        };
        match (self, tag) {
            (Self::Adaptive(queue), Tag::Stamped(_, criticality)) => {
                if queue.is_hopeless(criticality) {
                    Admission::Newcomer
                } else {
                    others(queue.yielding_to(criticality))
                }
            }
            (Self::Fair(queue), Tag::Keyed(key)) if queue.yields_to(key, weight_bytes.max(1)) => {
                others(queue.all_but(key))
            }
            _ if has_room => others((0, 0)),
            _ => Admission::Newcomer,
        }
    }

    /// Takes a message out that goes for a newcomer.
    pub(super) fn displace_for(&mut self, tag: Tag) -> Option<Weighed<T>> {
        match (self, tag) {
            (Self::Arrival(queue), _) => queue.take_oldest(),
            (Self::Adaptive(queue), Tag::Stamped(_, criticality)) => {
                queue.displace_for(criticality)
            }
            (Self::Fair(queue), Tag::Keyed(key)) => queue.displace_for(key),
            _ => None,
        }
    }

    /// When the oldest message came, if the queue knows.
    pub(super) fn oldest_since(&self) -> Option<Instant> {
        match self {
            Self::Arrival(_) | Self::Fair(_) => None,
            Self::Codel(queue) => queue.oldest_since(),
            Self::Adaptive(queue) => queue.oldest_since(),
        }
    }

    pub(super) fn holds_memory(&self) -> bool {
        match self {
            Self::Arrival(queue) => queue.holds_memory(),
            Self::Codel(queue) => queue.holds_memory(),
            Self::Adaptive(queue) => queue.holds_memory(),
            Self::Fair(queue) => queue.holds_memory(),
        }
    }

    /// Gives the memory of an empty queue back.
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
pub(super) struct ArrivalQueue<T> {
    waiting: VecDeque<Queued<T>>,
}

enum Queued<T> {
    Ordinary(Weighed<T>),
    Reserved(T),
}

impl<T> ArrivalQueue<T> {
    pub(super) fn new() -> Self {
        Self {
            waiting: VecDeque::new(),
        }
    }

    fn len(&self) -> usize {
        self.waiting.len()
    }

    fn push(&mut self, message: Weighed<T>) {
        self.waiting.push_back(Queued::Ordinary(message));
    }

    fn push_reserved(&mut self, value: T) {
        self.waiting.push_back(Queued::Reserved(value));
    }

    fn pop(&mut self) -> Option<Dequeued<T>> {
        Some(match self.waiting.pop_front()? {
            Queued::Ordinary(message) => Dequeued::Served(message),
            Queued::Reserved(value) => Dequeued::Reserved(value),
        })
    }

    fn take_oldest(&mut self) -> Option<Weighed<T>> {
        let is_ordinary = |queued: &Queued<T>| matches!(queued, Queued::Ordinary(_));
        let oldest = self.waiting.iter().position(is_ordinary)?;
        match self.waiting.remove(oldest)? {
            Queued::Ordinary(message) => Some(message),
            Queued::Reserved(_) => None,
        }
    }

    fn holds_memory(&self) -> bool {
        self.waiting.capacity() > 0
    }

    fn trim(&mut self) {
        self.waiting.shrink_to_fit();
    }
}
