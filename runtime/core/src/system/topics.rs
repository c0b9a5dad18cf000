//! A set of topics, by name and without their types. A system has one, and so has each cluster node.

use std::{
    any::Any,
    fmt,
    sync::{Arc, Weak},
};

use crate::{
    actor::{cell::followers::Followed, drain_guard::DrainGuard},
    base::sharded_map::ShardedMap,
};

/// The topics that have a handle or a subscriber.
#[derive(Default)]
pub struct Topics {
    pub(crate) by_name: ShardedMap<Arc<str>, Arc<dyn AnyTopic>>,
    source: Option<Weak<dyn Source>>,
}

/// A topic of any message type.
pub(crate) trait AnyTopic: Any + Send + Sync {
    fn name(&self) -> &Arc<str>;
    fn message_type(&self) -> &'static str;
    fn source(&self) -> Option<Arc<dyn Source>>;
    /// Returns whether it has neither a handle nor a subscriber.
    fn is_unused(&self) -> bool;
    /// Applies an event of the actor of the subscriber with this number.
    fn follow(&self, number: u64, event: Followed);
}

/// What the subscribers of a topic need from its publishers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Demand {
    /// All of them are draining or stopped.
    Stopped,
    /// None of them makes a publisher wait.
    Prompt,
    /// One of them has the policy to wait.
    Waiting,
}

/// Brings the messages of other nodes to a set of topics. No lock of a topic is held during a call.
pub trait Source: Send + Sync {
    /// Reports that the [`Demand`] of a topic may have changed.
    fn demand_changed(&self, topic: &str);

    /// Calls `notify` once the publishers know all changes that were reported so far.
    fn when_announced(&self, notify: Box<dyn FnOnce() + Send>);

    /// Reports that a subscriber begins to drain. `actor` identifies it, and `guard` delays its drain.
    fn draining(self: Arc<Self>, topic: &Arc<str>, actor: usize, guard: &dyn Fn() -> DrainGuard);
}

impl Topics {
    /// Creates an empty set, whose topics also get messages from `source`.
    #[must_use]
    pub fn with_source(source: Weak<dyn Source>) -> Self {
        Self {
            by_name: ShardedMap::default(),
            source: Some(source),
        }
    }

    pub(crate) fn source(&self) -> Option<Arc<dyn Source>> {
        self.source.as_ref()?.upgrade()
    }

    /// Removes a topic, unless it is in use. A lookup counts its handle under the same lock.
    pub(crate) fn remove_if_unused(&self, name: &str) {
        let mut shard = self.by_name.write(name);
        let is_unused = shard.get(name).is_some_and(|topic| topic.is_unused());
        let removed = is_unused.then(|| shard.remove(name));
        if shard.capacity() > 8 * (shard.len() + 4) {
            shard.shrink_to_fit();
        }
        drop(shard);
        drop(removed);
    }
}

impl fmt::Debug for Topics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Topics").finish_non_exhaustive()
    }
}
