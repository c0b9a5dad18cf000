//! [`PresenceWatch`], the stream of a topic's members.

use std::{
    fmt,
    future::poll_fn,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll, ready},
};

use futures_core::Stream;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::task::coop;
use treewarden_base::sync::MutexExt;

use super::{
    ClusterPresence, Member,
    feed::{Feed, Item, Reader},
};

/// An item of a [`PresenceWatch`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(clippy::exhaustive_enums, reason = "a reader must handle all of them")]
pub enum PresenceUpdate<V> {
    /// All members, in the order of their keys. It replaces all earlier items.
    Snapshot(Vec<Member<V>>),
    /// A member has become present. Other members may have the same key.
    Joined(Member<V>),
    /// The member with this [`id`](Member::id) is no longer present. Other members with the same key
    /// may remain.
    Left(Member<V>),
}

/// A [`Stream`] of a topic's members, created by [`ClusterPresence::watch`]. Drop it to unsubscribe.
///
/// The first item is a snapshot. No change is missing after it, and none is repeated. A slow reader
/// delays nothing else. If it leaves more than 1,024 changes unread, plus one for each member, it
/// gets a new snapshot in their place. The stream ends when the node has stopped.
pub struct PresenceWatch<V> {
    presence: ClusterPresence<V>,
    feed: Arc<Mutex<Feed>>,
    reader: Reader,
}

impl<V: Serialize + DeserializeOwned> PresenceWatch<V> {
    pub(super) fn new(presence: ClusterPresence<V>) -> Self {
        let directory = presence.groups.directory();
        let (feed, reader) =
            directory.with(|state| state.roster.watch(&state.replica, &presence.group));
        Self {
            presence,
            feed,
            reader,
        }
    }

    /// Returns the next item, or `None` when the node has stopped. Cancel safe.
    pub async fn next(&mut self) -> Option<PresenceUpdate<V>> {
        poll_fn(|cx| Pin::new(&mut *self).poll_next(cx)).await
    }
}

impl<V: Serialize + DeserializeOwned> Stream for PresenceWatch<V> {
    type Item = PresenceUpdate<V>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let Self {
            presence,
            feed,
            reader,
        } = self.get_mut();

        loop {
            // A long log must not keep the other tasks of this thread from running.
            let budget = ready!(coop::poll_proceed(cx));
            let item = ready!(feed.locked().poll(reader, cx.waker()));
            budget.made_progress();

            // A member that cannot be decoded is missing from the snapshots, and so are its changes.
            let update = match item {
                None => return Poll::Ready(None),
                Some(Item::Snapshot(records)) => {
                    Some(PresenceUpdate::Snapshot(presence.decode_all(&records)))
                }
                Some(Item::Joined(record)) => presence.decode(&record).map(PresenceUpdate::Joined),
                Some(Item::Left(record)) => presence.decode(&record).map(PresenceUpdate::Left),
            };
            if update.is_some() {
                return Poll::Ready(update);
            }
        }
    }
}

impl<V> Drop for PresenceWatch<V> {
    fn drop(&mut self) {
        let ClusterPresence { groups, group, .. } = &self.presence;
        (groups.directory()).with(|state| state.roster.unwatch(group, &mut self.reader));
    }
}

impl<V> fmt::Debug for PresenceWatch<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PresenceWatch({})", self.presence.topic())
    }
}
