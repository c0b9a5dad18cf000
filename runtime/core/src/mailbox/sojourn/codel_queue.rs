//! The *codel* discipline: a FIFO queue that sheds by the control law of RFC 8289.

use std::collections::VecDeque;
use std::time::Instant;

use super::Shedding;
use super::codel::{Action, Codel};
use crate::mailbox::discipline::{Dequeued, Slot, Weighed};

/// See the [module](self).
pub(in crate::mailbox) struct CodelQueue {
    waiting: VecDeque<Queued>,
    law: Codel,
}

enum Queued {
    Ordinary(Weighed, Instant),
    Reserved(Slot),
}

impl CodelQueue {
    pub(in crate::mailbox) fn new(shedding: Shedding) -> Self {
        Self {
            waiting: VecDeque::new(),
            law: Codel::new(shedding.target, shedding.interval),
        }
    }

    pub(in crate::mailbox) fn len(&self) -> usize {
        self.waiting.len()
    }

    pub(in crate::mailbox) fn push(&mut self, message: Weighed, since: Instant) {
        self.waiting.push_back(Queued::Ordinary(message, since));
    }

    pub(in crate::mailbox) fn push_reserved(&mut self, value: Slot) {
        self.waiting.push_back(Queued::Reserved(value));
    }

    pub(in crate::mailbox) fn pop(&mut self, now: Instant) -> Option<Dequeued> {
        let (message, since) = match self.waiting.pop_front()? {
            Queued::Reserved(value) => return Some(Dequeued::Reserved(value)),
            Queued::Ordinary(message, since) => (message, since),
        };
        let sojourn = now.saturating_duration_since(since);
        let is_last = self.waiting.is_empty();
        Some(match self.law.judge(now, sojourn, is_last) {
            Action::Serve => Dequeued::Served(message),
            Action::Shed => Dequeued::Shed(message),
        })
    }

    pub(in crate::mailbox) fn oldest_since(&self) -> Option<Instant> {
        self.waiting.iter().find_map(|slot| match slot {
            Queued::Ordinary(_, since) => Some(*since),
            Queued::Reserved(_) => None,
        })
    }

    pub(in crate::mailbox) fn trim(&mut self) {
        self.waiting.shrink_to_fit();
    }
}
