//! Fair queueing by key: each key has a queue of its own, and the queues take turns.
//!
//! The algorithm is deficit round robin (Shreedhar and Varghese, "Efficient Fair Queuing using
//! Deficit Round Robin", SIGCOMM 1995). On its turn, a queue receives one quantum of credit. It
//! moves to the end of the round when its next message costs more than its remaining credit. A
//! message costs 1, or its weight if the mailbox weighs messages.
//!
//! A full mailbox drops from the longest queue, as in McKenney's "Stochastic Fairness Queueing"
//! (INFOCOM 1990). Hash buckets are not needed: a queue exists only while it holds a message, so
//! the number of queues never exceeds the mailbox's capacity.
//!
//! # Rules
//!
//! * Messages of one key are served in arrival order, and the newest is displaced first.
//! * The length of a queue is its weight if the mailbox lacks bytes, and otherwise its number of
//!   messages.
//! * A new message displaces messages from the longest queue, but only while that queue is longer
//!   than the new message's own would be. If this cannot free enough capacity, the new message is
//!   refused and displaces nothing. Weightless messages lengthen a queue but free no weight.
//! * An empty queue is removed together with its credit, so an idle key accumulates none.
//! * Messages in reserved slots are in a [`ReservedQueue`], which decides when they are served.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::discipline::{Dequeued, Shortage, Slot, Weighed};
use super::reserved::{Precedence, ReservedQueue};

/// See the [module](self).
pub(super) struct FairQueue {
    reserved: ReservedQueue,
    queues: BTreeMap<u64, KeyQueue>,
    /// Keys of the queues, in the order of their turns.
    round: VecDeque<u64>,
    /// Whether the first key in `round` has received its quantum.
    turn_has_begun: bool,
    /// The total cost and the key of each queue. The last entry is the longest queue.
    by_cost: BTreeSet<(usize, u64)>,
    /// The same for the number of messages.
    by_len: BTreeSet<(usize, u64)>,
    /// The largest cost of a message since the queue was last empty, up to `quantum_max`. A larger
    /// quantum would only lengthen the turn of a key with many small messages.
    quantum: usize,
    quantum_max: usize,
    len: usize,
}

struct KeyQueue {
    waiting: VecDeque<Weighed>,
    cost: usize,
    left_to_spend: usize,
}

/// The largest quantum is the mailbox's weight limit divided by this number, so even the heaviest
/// message waits for at most this many rounds.
const TURNS_FOR_THE_HEAVIEST: usize = 64;

fn cost_of(message: &Weighed) -> usize {
    message.weight_bytes.max(1)
}

impl FairQueue {
    /// `weight_bytes_max`: `None` if the mailbox doesn't weigh.
    pub(super) fn new(weight_bytes_max: Option<usize>) -> Self {
        Self {
            reserved: ReservedQueue::default(),
            queues: BTreeMap::new(),
            round: VecDeque::new(),
            turn_has_begun: false,
            by_cost: BTreeSet::new(),
            by_len: BTreeSet::new(),
            quantum: 1,
            quantum_max: weight_bytes_max.map_or(1, |max| (max / TURNS_FOR_THE_HEAVIEST).max(1)),
            len: 0,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.reserved.len() + self.len
    }

    pub(super) fn push(&mut self, message: Weighed, key: u64) {
        let cost = cost_of(&message);
        let earlier = if self.len == 0 { 1 } else { self.quantum };
        self.quantum = earlier.max(cost).min(self.quantum_max);

        let round = &mut self.round;
        let queue = self.queues.entry(key).or_insert_with(|| {
            round.push_back(key);
            KeyQueue {
                waiting: VecDeque::new(),
                cost: 0,
                left_to_spend: 0,
            }
        });
        self.by_cost.remove(&(queue.cost, key));
        self.by_len.remove(&(queue.waiting.len(), key));
        queue.cost += cost;
        queue.waiting.push_back(message);
        self.by_cost.insert((queue.cost, key));
        self.by_len.insert((queue.waiting.len(), key));
        self.len += 1;
    }

    pub(super) fn push_reserved(&mut self, value: Slot, precedence: Precedence) {
        self.reserved.push(value, precedence);
    }

    /// Returns the number and total weight of the messages that a new message with this key and
    /// weight may displace. The count stops as soon as they would make room for it.
    pub(super) fn yielding_to(
        &self,
        key: u64,
        weight_bytes: usize,
        shortage: Shortage,
    ) -> (usize, usize) {
        let own = self.queues.get(&key);
        match shortage {
            Shortage::Slot => {
                let own_len = own.map_or(0, |queue| queue.waiting.len()) + 1;
                let longest = self.by_len.last().map_or(0, |&(len, _)| len);
                (usize::from(longest > own_len), 0)
            }
            Shortage::Bytes => {
                let queued_cost = own.map_or(0, |queue| queue.cost);
                let own_cost = queued_cost.saturating_add(weight_bytes.max(1));
                self.messages_above(own_cost, weight_bytes)
            }
        }
    }

    /// Returns the number and total weight of the messages that must go so that no queue costs more
    /// than `level`. The count stops at `enough_bytes`, which limits the time under the lock.
    fn messages_above(&self, level: usize, enough_bytes: usize) -> (usize, usize) {
        let longest_first = self.by_cost.iter().rev();
        let mut count = 0;
        let mut weight_bytes = 0;
        for &(mut cost, key) in longest_first.take_while(|&&(cost, _)| cost > level) {
            let mut newest_first = self.queues[&key].waiting.iter().rev();
            while cost > level
                && let Some(message) = newest_first.next()
            {
                cost -= cost_of(message);
                count += 1;
                weight_bytes += message.weight_bytes;
                if weight_bytes >= enough_bytes {
                    return (count, weight_bytes);
                }
            }
        }
        (count, weight_bytes)
    }

    /// Takes the newest message out of the longest queue that has another key.
    pub(super) fn displace_for(&mut self, key: u64, shortage: Shortage) -> Option<Weighed> {
        let lengths = match shortage {
            Shortage::Slot => &self.by_len,
            Shortage::Bytes => &self.by_cost,
        };
        let others = lengths.iter().rev();
        let longest = others
            .map(|&(_, other)| other)
            .find(|&other| other != key)?;
        self.take(longest, VecDeque::pop_back)
    }

    pub(super) fn pop(&mut self) -> Option<Dequeued> {
        if let Some(value) = self.reserved.pop(self.len) {
            return Some(Dequeued::Reserved(value));
        }
        loop {
            let key = *self.round.front()?;
            let queue = self.queues.get_mut(&key)?;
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

    /// Removes a message from this key's queue, and removes the queue if it is then empty.
    fn take(
        &mut self,
        key: u64,
        end: impl FnOnce(&mut VecDeque<Weighed>) -> Option<Weighed>,
    ) -> Option<Weighed> {
        let queue = self.queues.get_mut(&key)?;
        let message = end(&mut queue.waiting)?;
        self.len -= 1;
        self.by_cost.remove(&(queue.cost, key));
        self.by_len.remove(&(queue.waiting.len() + 1, key));
        queue.cost -= cost_of(&message);
        if queue.waiting.is_empty() {
            self.queues.remove(&key);
            // The key is usually first in the round. It is elsewhere only after a displacement,
            // which is rare and already slow.
            if let Some(index) = self.round.iter().position(|&other| other == key) {
                self.round.remove(index);
                self.turn_has_begun &= index > 0;
            }
        } else {
            self.by_cost.insert((queue.cost, key));
            self.by_len.insert((queue.waiting.len(), key));
        }
        Some(message)
    }

    pub(super) fn trim(&mut self) {
        self.reserved.trim();
        self.queues = BTreeMap::new();
        self.round.shrink_to_fit();
    }
}
