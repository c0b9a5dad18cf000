//! [`DeferredTells`]: the tells that this node has accepted from handlers for a singleton that is
//! handing over.
//!
//! The next holder starts after the old one has finished, and the old one may be waiting for the
//! sender. A handler therefore does not wait for the next holder. Its tell takes a [`Place`] in the
//! queue of the name, and waits in a task. All later calls of this node to that name stay behind it.

use std::sync::{
    Arc, Mutex,
    atomic::{AtomicUsize, Ordering},
};

use tokio::sync::watch;
use treewarden_base::{env::HashMap, sync::MutexExt};
use treewarden_runtime::routing::hash_of;

/// The start of the names of all [`handover_group`]s.
pub(in crate::groups) const HANDOVER_PREFIX: &str = "~handover/";

/// Returns the group that the holder of a singleton is in from its withdrawal until it is gone.
pub(in crate::groups) fn handover_group(name: &str) -> String {
    format!("{HANDOVER_PREFIX}{:x}", hash_of(name))
}

#[derive(Default)]
pub(in crate::groups) struct DeferredTells {
    queues: Mutex<HashMap<String, Queue>>,
    /// The sum of their lengths, which spares the usual call the lock.
    total: AtomicUsize,
}

/// The deferred tells to one name. Each of them waits for the end of the previous one.
struct Queue {
    length: usize,
    last: End,
}

/// The end of a deferred tell, which has then been sent or counted as a dead letter.
#[derive(Clone)]
pub(super) struct End(watch::Receiver<()>);

impl End {
    pub(super) async fn reached(mut self) {
        // No value is ever sent, so this returns when the place is dropped.
        let _ = self.0.changed().await;
    }
}

/// The place of one tell in its queue. Dropping it lets the next call proceed.
pub(super) struct Place {
    tells: Arc<DeferredTells>,
    name: String,
    pub(super) previous: Option<End>,
    _end: watch::Sender<()>,
}

impl DeferredTells {
    pub(in crate::groups) fn count(&self) -> usize {
        self.total.load(Ordering::Acquire)
    }

    /// Returns the end of the newest deferred tell to `name`, if there is one.
    pub(super) fn last(&self, name: &str) -> Option<End> {
        if self.count() == 0 {
            return None;
        }
        Some(self.queues.locked().get(name)?.last.clone())
    }

    /// Takes the next place, unless the queue of `name` already has `length_max` tells.
    pub(super) fn enter(self: &Arc<Self>, name: &str, length_max: usize) -> Option<Place> {
        let mut queues = self.queues.locked();
        let length = queues.get(name).map_or(0, |queue| queue.length);
        if length >= length_max {
            return None;
        }

        let (end, last) = watch::channel(());
        let queue = Queue {
            length: length + 1,
            last: End(last),
        };
        let previous = queues.insert(name.to_owned(), queue);
        self.total.fetch_add(1, Ordering::Release);
        Some(Place {
            tells: self.clone(),
            name: name.to_owned(),
            previous: previous.map(|queue| queue.last),
            _end: end,
        })
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut queues = self.tells.queues.locked();
        match queues.get_mut(&self.name) {
            Some(queue) if queue.length > 1 => queue.length -= 1,
            _ => drop(queues.remove(&self.name)),
        }
        self.tells.total.fetch_sub(1, Ordering::Release);
    }
}
