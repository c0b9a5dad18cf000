//! Counts how often each worker has dropped an item without accessing it.
//!
//! Such an item is intact, and returns to its queue. If the worker has ended, its supervisor limits
//! the retries, and a long outage must not lose the item. Nothing limits a worker that keeps running,
//! so it would block the queue forever. A destructor cannot tell the two apart, but only the second
//! one receives the item again. The drops are therefore counted for each worker.

use std::thread::{self, ThreadId};

use tokio::task;

use super::pull::WorkerId;
use crate::message::scope;

/// How often one worker may drop an item without an access, before such a drop counts as a crash.
pub(super) const UNREAD_DROPS_MAX: u8 = 10;

/// The number of workers that an item remembers. Each restart during an outage adds one.
const WORKERS_MAX: usize = 1024;

/// The identity of a worker, which changes when the worker is restarted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Worker {
    Actor(WorkerId),
    Task(task::Id),
    /// A future in `block_on`.
    Thread(ThreadId),
}

impl Worker {
    /// Returns the calling task. Returns `None` in an actor, whose incarnations share one task.
    pub(super) fn current_task() -> Option<Self> {
        if scope::is_inside() {
            return None;
        }
        let of_thread = || Self::Thread(thread::current().id());
        Some(task::try_id().map_or_else(of_thread, Self::Task))
    }
}

/// The drops of one item.
#[derive(Default)]
pub(super) struct UnreadDrops(Vec<Drops>);

struct Drops {
    worker: Worker,
    count: u8,
}

impl UnreadDrops {
    /// Records a drop, and returns how often this worker has dropped the item.
    pub(super) fn record(&mut self, worker: Worker) -> u8 {
        if let Some(known) = self.0.iter_mut().find(|drops| drops.worker == worker) {
            known.count = known.count.saturating_add(1);
            return known.count;
        }

        if self.0.len() == WORKERS_MAX {
            self.0.clear();
        }
        self.0.push(Drops { worker, count: 1 });
        1
    }
}
