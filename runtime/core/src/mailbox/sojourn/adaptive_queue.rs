//! The *adaptive* discipline: one queue for each class, with the most critical served first. See
//! [`Shedding::adaptive`].
//!
//! # Rules
//!
//! * Within a class, the oldest message is at the front. Messages are served from the front, or
//!   from the back if the queue is standing (congested). Shedding and displacement remove from the
//!   front.
//! * Every dequeue checks all classes, including those that are not served. A starved queue
//!   therefore counts as standing.
//! * Messages in reserved slots are never shed. Their [`ReservedQueue`] decides when they are
//!   served.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::Shedding;
use super::standing::Standing;
use crate::base::criticality::Criticality;
use crate::mailbox::discipline::{Dequeued, Slot, Weighed};
use crate::mailbox::reserved::{Precedence, ReservedQueue};

/// See the [module](self).
pub(in crate::mailbox) struct AdaptiveQueue {
    reserved: ReservedQueue,
    /// The least critical first, as [`Criticality`] is ordered.
    classes: [Class; 3],
    /// The maximum waiting time in a standing queue.
    patience: Duration,
}

struct Class {
    waiting: VecDeque<(Weighed, Instant)>,
    weight_bytes: usize,
    standing: Standing,
}

impl AdaptiveQueue {
    pub(in crate::mailbox) fn new(shedding: Shedding) -> Self {
        let class = || Class {
            waiting: VecDeque::new(),
            weight_bytes: 0,
            standing: Standing::new(shedding.target, shedding.interval),
        };
        Self {
            reserved: ReservedQueue::default(),
            classes: [class(), class(), class()],
            patience: shedding.interval / 2,
        }
    }

    pub(in crate::mailbox) fn len(&self) -> usize {
        self.reserved.len() + self.ordinary()
    }

    fn ordinary(&self) -> usize {
        self.classes.iter().map(|class| class.waiting.len()).sum()
    }

    /// Returns whether a more critical queue is standing, so that a new message of this class would
    /// not be served. A queue that has been emptied since the last check, which may be long ago,
    /// does not count as standing.
    pub(in crate::mailbox) fn is_hopeless(&self, criticality: Criticality) -> bool {
        self.classes[criticality as usize + 1..]
            .iter()
            .any(|class| !class.waiting.is_empty() && class.standing.stands())
    }

    /// Returns the number and total weight of the messages that a new message of this class may
    /// displace.
    pub(in crate::mailbox) fn yielding_to(&self, criticality: Criticality) -> (usize, usize) {
        self.yielding_classes(criticality)
            .map(|index| &self.classes[index])
            .fold((0, 0), |(count, weight_bytes), class| {
                (
                    count + class.waiting.len(),
                    weight_bytes + class.weight_bytes,
                )
            })
    }

    /// Returns the less critical classes, and this class if it is standing, because a standing
    /// queue serves its newest message first.
    fn yielding_classes(&self, criticality: Criticality) -> std::ops::Range<usize> {
        let own = criticality as usize;
        0..own + usize::from(self.classes[own].standing.stands())
    }

    /// Removes one message to make room for a new message of this class.
    pub(in crate::mailbox) fn displace_for(&mut self, criticality: Criticality) -> Option<Weighed> {
        self.yielding_classes(criticality)
            .find_map(|index| self.classes[index].take_oldest())
    }

    pub(in crate::mailbox) fn push(
        &mut self,
        message: Weighed,
        since: Instant,
        criticality: Criticality,
    ) {
        let class = &mut self.classes[criticality as usize];
        // The last check was before the dequeue that emptied this queue.
        if class.waiting.is_empty() {
            class.standing.look(since, None);
        }
        class.weight_bytes += message.weight_bytes;
        class.waiting.push_back((message, since));
    }

    pub(in crate::mailbox) fn push_reserved(&mut self, value: Slot, precedence: Precedence) {
        self.reserved.push(value, precedence);
    }

    pub(in crate::mailbox) fn pop(&mut self, now: Instant) -> Option<Dequeued> {
        if let Some(value) = self.reserved.pop(self.ordinary()) {
            return Some(Dequeued::Reserved(value));
        }
        for class in &mut self.classes {
            class.standing.look(now, class.oldest_waited(now));
        }
        let impatient = self.classes.iter_mut().find(|class| {
            class.standing.stands() && class.oldest_waited(now) > Some(self.patience)
        });
        if let Some(message) = impatient.and_then(Class::take_oldest) {
            return Some(Dequeued::Shed(message));
        }
        let served = self.classes.iter_mut().rev().find_map(Class::take_next);
        served.map(Dequeued::Served)
    }

    pub(in crate::mailbox) fn oldest_since(&self) -> Option<Instant> {
        let oldest_of_each = self.classes.iter().filter_map(Class::oldest_since);
        oldest_of_each.min()
    }

    pub(in crate::mailbox) fn trim(&mut self) {
        self.reserved.trim();
        for class in &mut self.classes {
            class.waiting.shrink_to_fit();
        }
    }
}

impl Class {
    fn oldest_since(&self) -> Option<Instant> {
        self.waiting.front().map(|(_, since)| *since)
    }

    fn oldest_waited(&self, now: Instant) -> Option<Duration> {
        self.oldest_since()
            .map(|since| now.saturating_duration_since(since))
    }

    fn take_oldest(&mut self) -> Option<Weighed> {
        let (message, _) = self.waiting.pop_front()?;
        self.weight_bytes -= message.weight_bytes;
        Some(message)
    }

    fn take_next(&mut self) -> Option<Weighed> {
        if !self.standing.stands() {
            return self.take_oldest();
        }
        let (message, _) = self.waiting.pop_back()?;
        self.weight_bytes -= message.weight_bytes;
        Some(message)
    }
}
