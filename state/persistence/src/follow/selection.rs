//! [`Follow`]: which events, and what is kept for their reader.

use std::collections::HashMap;
use std::sync::Arc;

use super::{Cursor, FollowError, Follower};
use crate::Store;
use crate::log::Shared;

/// Names of journals that begin so belong to the store's own parts: outboxes, timers, bookmarks.
const INTERNAL: char = '$';

/// Selects the journals and events to read, and sets how much of the log is retained for the
/// reader.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "nothing is followed before it is opened"]
pub struct Follow {
    journals: Journals,
    events: Option<Arc<[String]>>,
    pub(super) name: Option<Arc<str>>,
    pub(super) keep: u64,
    pub(super) without_deleted: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Journals {
    All,
    Prefix(Arc<str>),
    One(Arc<str>),
}

impl Follow {
    /// Selects all journals except internal ones, whose names start with `$`.
    pub fn all() -> Self {
        Self::new(Journals::All)
    }

    /// Selects all present and future journals whose names start with `prefix`, such as `account/`.
    pub fn journals(prefix: impl Into<Arc<str>>) -> Self {
        Self::new(Journals::Prefix(prefix.into()))
    }

    /// Selects one journal. To start at a particular event, use
    /// [`Journal::replay`](crate::Journal::replay) and [`Replay::wait`](crate::Replay::wait)
    /// instead.
    pub fn journal(name: impl Into<Arc<str>>) -> Self {
        Self::new(Journals::One(name.into()))
    }

    fn new(journals: Journals) -> Self {
        Self {
            journals,
            events: None,
            name: None,
            keep: 1 << 30,
            without_deleted: false,
        }
    }

    /// Selects only the events with these names. Other events are not decoded.
    pub fn events(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.events = Some(names.into_iter().map(Into::into).collect());
        self
    }

    /// Names the reader, so that the store retains the log for it while it is stopped and across
    /// restarts.
    ///
    /// [`Store::forget_follower`] ends the retention. A [`Projection`](super::Projection) is named
    /// after its child by default.
    pub fn named(mut self, name: impl Into<Arc<str>>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Sets how many bytes of the log are retained for a reader that is behind. The default is 1
    /// GiB.
    ///
    /// Beyond this limit, files are deleted and the reader gets [`FollowError::Gone`]. A stopped
    /// reader therefore cannot fill the disk.
    pub fn keep(mut self, bytes: u64) -> Self {
        self.keep = bytes;
        self
    }

    /// Starts each journal at its first remaining event. By default, deleted events that the reader
    /// has not seen are an [error](FollowError::Deleted).
    pub fn without_deleted(mut self) -> Self {
        self.without_deleted = true;
        self
    }

    /// Creates a reader that starts after `cursor`.
    ///
    /// # Errors
    ///
    /// Fails with [`FollowError::OtherHistory`] if the cursor does not belong to this store.
    pub fn open(&self, store: &Store, cursor: Cursor) -> Result<Follower, FollowError> {
        Follower::new(store.clone(), self.clone(), cursor)
    }

    pub(super) fn has_journal(&self, name: &str) -> bool {
        match &self.journals {
            Journals::All => !name.starts_with(INTERNAL),
            Journals::Prefix(prefix) => {
                name.starts_with(&**prefix)
                    && (prefix.starts_with(INTERNAL) || !name.starts_with(INTERNAL))
            }
            Journals::One(journal) => **journal == *name,
        }
    }

    fn has_event(&self, name: &str) -> bool {
        let names = self.events.as_ref();
        names.is_none_or(|names| names.iter().any(|event| event == name))
    }
}

/// Finds the names of what is followed, by the numbers in the log.
#[derive(Debug)]
pub(super) struct Filter {
    pub(super) follow: Follow,
    journals: HashMap<u32, Option<Arc<str>>>,
    events: HashMap<u32, Option<Arc<str>>>,
}

impl Filter {
    pub(super) fn new(follow: Follow) -> Self {
        Self {
            follow,
            journals: HashMap::new(),
            events: HashMap::new(),
        }
    }

    /// The name of a journal, if it is followed.
    pub(super) fn journal(&mut self, shared: &Shared, number: u32) -> Option<Arc<str>> {
        let find = || {
            let index = shared.index();
            let name = index.journal(number)?.name.clone();
            self.follow.has_journal(&name).then_some(name)
        };
        self.journals.entry(number).or_insert_with(find).clone()
    }

    /// The name of a type of events, if it is followed.
    pub(super) fn event(&mut self, shared: &Shared, number: u32) -> Option<Arc<str>> {
        let find = || {
            let name = shared.types().name(number)?.clone();
            self.follow.has_event(&name).then_some(name)
        };
        self.events.entry(number).or_insert_with(find).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn journals_of_the_stores_own_parts_are_followed_only_by_their_names() {
        let check = |follow: Follow, name, expected| {
            assert_eq!(follow.has_journal(name), expected, "{follow:?} {name}");
        };
        check(Follow::all(), "cart-7", true);
        check(Follow::all(), "$outbox/payments", false);
        check(Follow::journals("cart-"), "cart-7", true);
        check(Follow::journals("cart-"), "card-7", false);
        check(Follow::journals(""), "$outbox/payments", false);
        check(Follow::journals("$outbox/"), "$outbox/payments", true);
        check(Follow::journal("cart-7"), "cart-7", true);
        check(Follow::journal("cart-7"), "cart-77", false);
    }
}
