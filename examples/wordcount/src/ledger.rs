//! [`Ledger`] tracks the delivery state of every chunk.
//!
//! The ledger does no I/O: the coordinator reports events to it and asks it what to send next. It
//! guarantees that each chunk is counted exactly once, even if replies, failures and node deaths
//! arrive late, twice or in any order:
//!
//! - A chunk is *open* until its first reply from any worker. Later replies are ignored.
//! - A failed delivery requeues its chunk, unless the chunk has been counted in the meantime or
//!   another delivery of it is in flight.
//! - A requeued chunk goes to a different worker than the one that lost it, if there is one.
//! - No worker has more than `in_flight_max` deliveries, and no chunk is read while another is
//!   queued. The number of open chunks is therefore bounded by the number of workers.
//!
//! The ledger does not store the chunks' text and has no clock. The coordinator decides when a
//! failure should pause a node.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    fmt,
};

/// A chunk, numbered from 0 in the order of the input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ChunkId(pub u64);

/// A node that has joined, numbered by the coordinator. A node that rejoins gets a new index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeIndex(pub usize);

/// The node of the coordinator itself.
pub const HOME: NodeIndex = NodeIndex(0);

/// A worker of a node, numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WorkerId {
    /// The worker's node.
    pub node: NodeIndex,
    /// The worker's number on that node.
    pub number: u32,
}

/// One attempt to have a worker count a chunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Delivery {
    /// The chunk.
    pub chunk: ChunkId,
    /// The attempt number, starting at 1.
    pub attempt: u32,
    /// The receiving worker.
    pub worker: WorkerId,
}

/// Where a chunk may go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// To any node.
    Anywhere,
    /// Only to the coordinator's node, because the chunk is too long for a frame.
    Home,
}

/// Whether a reply should be added to the tally.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// This is the first reply for its chunk, so add it.
    Counts,
    /// The chunk is already counted, so drop the reply.
    AlreadyCounted,
}

/// A chunk used all its delivery attempts without being counted, so the job cannot be completed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GivenUp {
    /// The chunk.
    pub chunk: ChunkId,
    /// The number of attempts made.
    pub attempts: u32,
}

impl fmt::Display for GivenUp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { chunk, attempts } = self;
        write!(
            f,
            "chunk {} was delivered {attempts} times and never counted",
            chunk.0
        )
    }
}

impl std::error::Error for GivenUp {}

/// The bounds of a [`Ledger`].
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum deliveries in flight per worker. At least 1.
    pub in_flight_max: usize,
    /// Maximum deliveries of one chunk. At least 1.
    pub attempts_max: u32,
}

/// The delivery state of every chunk.
#[derive(Clone, Debug)]
pub struct Ledger {
    limits: Limits,
    workers: BTreeMap<WorkerId, BTreeSet<Delivery>>,
    paused: BTreeSet<NodeIndex>,
    /// Chunks that are offered but not yet counted.
    open: BTreeMap<ChunkId, Open>,
    /// Open chunks with no delivery in flight. May also contain chunks that were counted after they
    /// were queued.
    waiting: VecDeque<ChunkId>,
    offered: u64,
    is_complete: bool,
    redeliveries: u64,
}

#[derive(Clone, Debug)]
struct Open {
    reach: Reach,
    attempts: u32,
    /// Number of this chunk's deliveries that are in flight.
    out: u32,
    lost_by: Option<WorkerId>,
}

impl Ledger {
    /// Creates a ledger with no workers and no chunks.
    pub fn new(limits: Limits) -> Self {
        Self {
            limits: Limits {
                in_flight_max: limits.in_flight_max.max(1),
                attempts_max: limits.attempts_max.max(1),
            },
            workers: BTreeMap::new(),
            paused: BTreeSet::new(),
            open: BTreeMap::new(),
            waiting: VecDeque::new(),
            offered: 0,
            is_complete: false,
            redeliveries: 0,
        }
    }

    // Queries.

    /// Returns the number of chunks offered so far.
    pub fn chunks(&self) -> u64 {
        self.offered
    }

    /// Returns the number of counted chunks.
    pub fn counted(&self) -> u64 {
        self.offered - self.open.len() as u64
    }

    /// Returns the number of deliveries after each chunk's first attempt.
    pub fn redeliveries(&self) -> u64 {
        self.redeliveries
    }

    /// Returns the number of deliveries in flight to `node`.
    pub fn in_flight(&self, node: NodeIndex) -> usize {
        self.workers
            .iter()
            .filter(|(worker, _)| worker.node == node)
            .map(|(_, deliveries)| deliveries.len())
            .sum()
    }

    /// Returns whether all input is read and `node` has all remaining chunks.
    pub fn waits_only_for(&self, node: NodeIndex) -> bool {
        self.is_complete && !self.open.is_empty() && self.open.len() <= self.in_flight(node)
    }

    /// Returns whether all input is read and all remaining chunks have been sent to workers.
    pub fn is_all_out(&self) -> bool {
        self.is_complete && !self.open.is_empty() && !self.has_waiting()
    }

    /// Whether every chunk of the input is counted.
    pub fn is_finished(&self) -> bool {
        self.is_complete && self.open.is_empty()
    }

    /// Returns whether to read the next chunk: a worker has capacity, and no chunk is queued.
    pub fn wants_chunk(&self) -> bool {
        !self.is_complete
            && !self.has_waiting()
            && self.workers.keys().any(|&worker| self.has_room(worker))
    }

    // The nodes.

    /// Adds a node with `workers` workers.
    pub fn join(&mut self, node: NodeIndex, workers: u32) {
        for number in 1..=workers {
            self.workers.entry(WorkerId { node, number }).or_default();
        }
    }

    /// Stops deliveries to a node until [`resume`](Self::resume). Its replies are still accepted.
    pub fn pause(&mut self, node: NodeIndex) {
        self.paused.insert(node);
    }

    /// Resumes deliveries to a paused node.
    pub fn resume(&mut self, node: NodeIndex) {
        self.paused.remove(&node);
    }

    /// Requeues a node's chunks for other workers. Replies from the node are still accepted, and it
    /// gets more chunks unless it is paused.
    ///
    /// Returns the number of uncounted chunks that the node had.
    ///
    /// # Errors
    ///
    /// Fails if one of these chunks has no attempts left.
    pub fn recall(&mut self, node: NodeIndex) -> Result<usize, GivenUp> {
        let recalled: Vec<Delivery> = self
            .workers
            .iter_mut()
            .filter(|(worker, _)| worker.node == node)
            .flat_map(|(_, deliveries)| std::mem::take(deliveries))
            .collect();
        let is_open = |delivery: &&Delivery| self.open.contains_key(&delivery.chunk);
        let open = recalled.iter().filter(is_open).count();
        for delivery in recalled {
            self.put_back(delivery)?;
        }
        Ok(open)
    }

    /// Removes a dead node and requeues its chunks.
    ///
    /// Returns the number of uncounted chunks that the node had.
    ///
    /// # Errors
    ///
    /// Fails if one of these chunks has no attempts left.
    pub fn lose(&mut self, node: NodeIndex) -> Result<usize, GivenUp> {
        let recalled = self.recall(node);
        self.workers.retain(|worker, _| worker.node != node);
        self.paused.remove(&node);
        recalled
    }

    // The chunks.

    /// Adds the next chunk of the input. It stays queued until it is delivered or
    /// [counted](Self::count).
    pub fn offer(&mut self, reach: Reach) -> ChunkId {
        let chunk = ChunkId(self.offered);
        self.offered += 1;
        self.open.insert(
            chunk,
            Open {
                reach,
                attempts: 0,
                out: 0,
                lost_by: None,
            },
        );
        self.waiting.push_back(chunk);
        chunk
    }

    /// Marks the end of the input.
    pub fn complete(&mut self) {
        self.is_complete = true;
    }

    /// Returns the next delivery: the longest-queued chunk for which an eligible worker has
    /// capacity. Prefers workers on node `first`, and then the worker with the fewest deliveries.
    pub fn next_delivery(&mut self, first: Option<NodeIndex>) -> Option<Delivery> {
        self.waiting.retain(|chunk| self.open.contains_key(chunk));
        let (place, worker) =
            self.waiting.iter().enumerate().find_map(|(place, chunk)| {
                Some((place, self.worker_for(&self.open[chunk], first)?))
            })?;
        let chunk = self.waiting.remove(place)?;
        let open = self.open.get_mut(&chunk)?;
        open.attempts += 1;
        open.out += 1;
        self.redeliveries += u64::from(open.attempts > 1);
        let delivery = Delivery {
            chunk,
            attempt: open.attempts,
            worker,
        };
        self.workers.entry(worker).or_default().insert(delivery);
        Some(delivery)
    }

    /// Records a successful reply to a delivery.
    pub fn answered(&mut self, delivery: Delivery) -> Answer {
        self.close(delivery);
        self.count(delivery.chunk)
    }

    /// Marks a chunk as counted without a reply, because its counts were already available.
    pub fn count(&mut self, chunk: ChunkId) -> Answer {
        match self.open.remove(&chunk) {
            Some(_) => Answer::Counts,
            None => Answer::AlreadyCounted,
        }
    }

    /// Records that a delivery is presumed to have failed, and requeues its chunk if necessary.
    ///
    /// Returns whether the delivery was still in flight. If it was not, nothing changes.
    ///
    /// # Errors
    ///
    /// Fails if the chunk has no attempts left.
    pub fn failed(&mut self, delivery: Delivery) -> Result<bool, GivenUp> {
        let is_news = self.close(delivery);
        if is_news {
            self.put_back(delivery)?;
        }
        Ok(is_news)
    }

    fn close(&mut self, delivery: Delivery) -> bool {
        self.workers
            .get_mut(&delivery.worker)
            .is_some_and(|deliveries| deliveries.remove(&delivery))
    }

    /// Requeues the chunk of a delivery that was just closed without a reply.
    fn put_back(&mut self, delivery: Delivery) -> Result<(), GivenUp> {
        let Some(open) = self.open.get_mut(&delivery.chunk) else {
            return Ok(());
        };
        open.out -= 1;
        open.lost_by = Some(delivery.worker);
        if open.out > 0 {
            return Ok(());
        }
        if open.attempts >= self.limits.attempts_max {
            return Err(GivenUp {
                chunk: delivery.chunk,
                attempts: open.attempts,
            });
        }
        self.waiting.push_back(delivery.chunk);
        Ok(())
    }

    fn has_waiting(&self) -> bool {
        self.waiting
            .iter()
            .any(|chunk| self.open.contains_key(chunk))
    }

    fn has_room(&self, worker: WorkerId) -> bool {
        !self.paused.contains(&worker.node)
            && self
                .workers
                .get(&worker)
                .is_some_and(|deliveries| deliveries.len() < self.limits.in_flight_max)
    }

    fn worker_for(&self, chunk: &Open, first: Option<NodeIndex>) -> Option<WorkerId> {
        let may_have = |worker: &WorkerId| match chunk.reach {
            Reach::Anywhere => true,
            Reach::Home => worker.node == HOME,
        };
        let is_another = |worker: &WorkerId| Some(*worker) != chunk.lost_by;
        let others_exist = self.workers.keys().any(|worker| {
            may_have(worker) && is_another(worker) && !self.paused.contains(&worker.node)
        });
        self.workers
            .iter()
            .filter(|(worker, _)| may_have(worker) && (is_another(worker) || !others_exist))
            .filter(|(worker, _)| self.has_room(**worker))
            .min_by_key(|(worker, deliveries)| {
                (Some(worker.node) != first, deliveries.len(), worker.number)
            })
            .map(|(worker, _)| *worker)
    }
}

#[cfg(test)]
#[path = "ledger_tests.rs"]
mod tests;
