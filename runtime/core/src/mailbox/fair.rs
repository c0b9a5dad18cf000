//! Fair queueing by key: each key has a queue of its own, and the queues take turns.
//!
//! Deficit round robin (Shreedhar and Varghese, "Efficient Fair Queuing using Deficit Round Robin", SIGCOMM 1995): a queue
//! whose turn it is may spend one quantum more, and goes to the end of the round when its next message costs more than it
//! has left. A message costs 1, or its weight in a mailbox that weighs. When the mailbox is full, the longest queue gives
//! way: the idea of McKenney's "Stochastic Fairness Queueing" (INFOCOM 1990), without its buckets, because queues exist
//! only while they hold a message, so that their number never exceeds the mailbox's capacity.
//!
//! # Rules
//!
//! * Within a key the order is that of arrival; what gives way is the newest.
//! * A newcomer whose own queue is the longest, or would become that, gives way itself. Another one gets its room, however
//!   many of the longest queues' messages that takes, if they have it: messages without weight are many and give none.
//! * A queue that empties is forgotten with what it had left to spend, so that idleness earns nothing.
//! * Messages in reserved slots have a queue of their own, which is served first.

use std::collections::{BTreeSet, VecDeque};

use super::discipline::{Dequeued, Weighed};
use super::id_map::IdMap;

/// See the [module](self).
pub(super) struct FairQueue<T> {
    reserved: VecDeque<T>,
    queues: IdMap<KeyQueue<T>>,
    /// Keys of the queues, in the order of their turns.
    round: VecDeque<u64>,
    /// Whether the first of the round has had its quantum.
    turn_has_begun: bool,
    /// What each queue costs, with its key: the last is the longest.
    by_cost: BTreeSet<(usize, u64)>,
    quantum: usize,
    len: usize,
    weight_bytes: usize,
}

struct KeyQueue<T> {
    waiting: VecDeque<Weighed<T>>,
    weight_bytes: usize,
    cost: usize,
    left_to_spend: usize,
}

/// A weighed queue gets this share of the mailbox's weight for each turn, so that even the heaviest message waits for no
/// more rounds than this.
const TURNS_FOR_THE_HEAVIEST: usize = 64;

fn cost_of<T>(message: &Weighed<T>) -> usize {
    message.weight_bytes.max(1)
}

impl<T> FairQueue<T> {
    /// `weight_bytes_max`: `None` if the mailbox doesn't weigh.
    pub(super) fn new(weight_bytes_max: Option<usize>) -> Self {
        Self {
            reserved: VecDeque::new(),
            queues: IdMap::new(),
            round: VecDeque::new(),
            turn_has_begun: false,
            by_cost: BTreeSet::new(),
            quantum: weight_bytes_max.map_or(1, |max| (max / TURNS_FOR_THE_HEAVIEST).max(1)),
            len: 0,
            weight_bytes: 0,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.reserved.len() + self.len
    }

    pub(super) fn push(&mut self, message: Weighed<T>, key: u64) {
        let (cost, weight_bytes) = (cost_of(&message), message.weight_bytes);
        let round = &mut self.round;
        let queue = self.queues.get_or_insert_with(key, || {
            round.push_back(key);
            KeyQueue {
                waiting: VecDeque::new(),
                weight_bytes: 0,
                cost: 0,
                left_to_spend: 0,
            }
        });
        self.by_cost.remove(&(queue.cost, key));
        queue.cost += cost;
        queue.weight_bytes += weight_bytes;
        queue.waiting.push_back(message);
        self.by_cost.insert((queue.cost, key));
        self.len += 1;
        self.weight_bytes += weight_bytes;
    }

    pub(super) fn push_reserved(&mut self, value: T) {
        self.reserved.push_back(value);
    }

    /// How many messages, of what weight, wait under other keys than this one.
    pub(super) fn all_but(&self, key: u64) -> (usize, usize) {
        let own = self.queues.get(key);
        let own = own.map_or((0, 0), |queue| (queue.waiting.len(), queue.weight_bytes));
        (self.len - own.0, self.weight_bytes - own.1)
    }

    /// Whether others give way to a newcomer with this key and cost: its own queue would still not be the longest.
    pub(super) fn yields_to(&self, key: u64, cost: usize) -> bool {
        let longest = self.by_cost.last().map_or(0, |&(cost, _)| cost);
        let own = self.queues.get(key).map_or(0, |queue| queue.cost);
        own.saturating_add(cost) < longest
    }

    /// Takes the newest message out of the longest queue that has another key.
    pub(super) fn displace_for(&mut self, key: u64) -> Option<Weighed<T>> {
        let others = self.by_cost.iter().rev();
        let longest = others
            .map(|&(_, other)| other)
            .find(|&other| other != key)?;
        self.take(longest, VecDeque::pop_back)
    }

    pub(super) fn pop(&mut self) -> Option<Dequeued<T>> {
        if let Some(value) = self.reserved.pop_front() {
            return Some(Dequeued::Reserved(value));
        }
        loop {
            let key = *self.round.front()?;
            let queue = self.queues.get_mut(key)?;
            if !self.turn_has_begun {
                self.turn_has_begun = true;
                queue.left_to_spend += self.quantum;
            }
            let cost = cost_of(queue.waiting.front()?);
            if cost <= queue.left_to_spend {
                queue.left_to_spend -= cost;
                return self.take(key, VecDeque::pop_front).map(Dequeued::Served);
            }
            self.turn_has_begun = false;
            self.round.rotate_left(1);
        }
    }

    /// Takes a message out of the queue with this key, and forgets the queue if it was the last.
    fn take(
        &mut self,
        key: u64,
        end: impl FnOnce(&mut VecDeque<Weighed<T>>) -> Option<Weighed<T>>,
    ) -> Option<Weighed<T>> {
        let queue = self.queues.get_mut(key)?;
        let message = end(&mut queue.waiting)?;
        self.len -= 1;
        self.weight_bytes -= message.weight_bytes;
        self.by_cost.remove(&(queue.cost, key));
        queue.cost -= cost_of(&message);
        queue.weight_bytes -= message.weight_bytes;
        if queue.waiting.is_empty() {
            self.queues.remove(key);
            // Mostly the first of the round; where it is not, its queue was displaced, which is rare and long already.
            if let Some(index) = self.round.iter().position(|&other| other == key) {
                self.round.remove(index);
                self.turn_has_begun &= index > 0;
            }
        } else {
            self.by_cost.insert((queue.cost, key));
        }
        Some(message)
    }

    pub(super) fn trim(&mut self) {
        self.reserved.shrink_to_fit();
        self.queues.shrink_to_fit();
        self.round.shrink_to_fit();
    }

    pub(super) fn holds_memory(&self) -> bool {
        self.reserved.capacity() > 0 || self.round.capacity() > 0
    }
}
