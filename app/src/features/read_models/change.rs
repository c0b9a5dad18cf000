//! [`EntityChange`].

use std::time::SystemTime;

use treewarden_persistence::follow::{Change, Followed};

/// A committed event, state or deletion of an entity.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EntityChange<Key, Event> {
    /// The key of the entity.
    pub key: Key,
    /// The number of this change among those of its entity. It starts at 1, also after a deletion.
    pub sequence: u64,
    /// In a feed, a number that is higher than in every earlier delivery for this key, also after a
    /// deletion, a rebuild or a restore. A repeated change gets a new one. It is 0 outside feeds.
    ///
    /// It is below 2^53. After a restore, it relies on the clock not having gone back.
    pub version: u64,
    /// The time of the commit on the writer's clock, which a rebuild does not change.
    ///
    /// In a rebuild from a directory or from volumes, it is `None` for a change that a compaction
    /// has moved. After a restore from a backup, it is the time of the restore.
    pub committed_at: Option<SystemTime>,
    /// The event, or the whole state of a state-stored entity. It is `None` for a deletion.
    pub event: Option<Event>,
}

impl<Key, Event> EntityChange<Key, Event> {
    pub(super) fn new(key: Key, followed: Followed<Change<Event>>) -> Self {
        Self {
            key,
            sequence: followed.sequence,
            version: 0,
            committed_at: followed.committed_at,
            event: followed.into_event().map(|followed| followed.event),
        }
    }
}
