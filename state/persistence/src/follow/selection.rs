//! [`Follow`]: selects the events to read, and sets how much of the log is retained for the reader.

use std::collections::HashMap;
use std::sync::Arc;

use super::names::{Names, Unknown};
use super::{Cursor, FollowError, Follower};
use crate::Store;
use crate::log::index;
use crate::rows::head::Head;
use crate::store::shared::Shared;

/// The prefix of internal journals, such as those of outboxes, timers and bookmarks.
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
    with_states: bool,
    pub(super) with_deletions: bool,
    pub(super) with_times: bool,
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
            with_states: false,
            with_deletions: false,
            with_times: false,
        }
    }

    /// Selects only the events with these names. Other events are not decoded.
    pub fn events(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.events = Some(names.into_iter().map(Into::into).collect());
        self
    }

    /// Also selects the journals that hold a [state](crate::Journal::put) instead of events, such
    /// as those of state-stored actors.
    ///
    /// The reader returns the latest state of each journal, and then each later state, as an event
    /// whose sequence number is the state's revision. Do not write states to the selected journals
    /// from the reader itself, because it would read them again.
    ///
    /// This is implied if the selection is [one journal](Self::journal), or a state-stored entity
    /// type such as `Follow::journals("profiles/")`.
    pub fn with_states(mut self) -> Self {
        self.with_states = true;
        self
    }

    /// Also reports the [deletion](crate::Journal::delete) of a selected journal, as an event named
    /// [`DELETED`](super::DELETED) that follows its last event. With the feature `actors`,
    /// `Change` decodes it.
    ///
    /// A reader that is behind still receives all events of a deleted journal first. The exception
    /// is a journal that is deleted before the reader has read the events that existed when it
    /// began. The reader may receive only some of its events, or none, before the deletion.
    pub fn with_deletions(mut self) -> Self {
        self.with_deletions = true;
        self
    }

    /// Also finds the commit times of the events that existed when the reader began. In a log, that
    /// takes a further read for each of their commits. Other events have their times anyway.
    pub fn with_times(mut self) -> Self {
        self.with_times = true;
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

    /// Returns a prefix of all selected names.
    pub(super) fn prefix(&self) -> Arc<str> {
        match &self.journals {
            Journals::All => "".into(),
            Journals::Prefix(prefix) | Journals::One(prefix) => prefix.clone(),
        }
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

/// Resolves the numbers in the log to the names of the selected journals and event types.
#[derive(Debug)]
pub(super) struct Filter {
    pub(super) follow: Follow,
    pub(super) names: Names,
    events: HashMap<u32, Option<Arc<str>>>,
    /// Whether states are followed, once that is certain.
    has_states: Option<bool>,
    has_warned: bool,
}

impl Filter {
    pub(super) fn new(follow: Follow) -> Self {
        let is_one = matches!(follow.journals, Journals::One(_));
        Self {
            has_states: (follow.with_states || is_one).then_some(true),
            has_warned: false,
            follow,
            names: Names::default(),
            events: HashMap::new(),
        }
    }

    /// Returns whether states are followed. The reader calls this when a selected journal has one.
    ///
    /// Programs keep states, such as cursors, beside the events that they follow. So states are
    /// implied only by a selection that is within an entity type and has no events.
    pub(super) async fn has_states(&mut self, shared: &Shared) -> Result<bool, crate::ReadError> {
        if let Some(has_states) = self.knows_states(shared) {
            return Ok(has_states);
        }

        // One selected journal with events decides the result, so the search stops at the first.
        let follow = &self.follow;
        let mut has_events = false;
        let mut visit = |_, journal: &index::Journal| {
            has_events =
                journal.last > 0 && !is_state(journal) && follow.has_journal(&journal.name);
            !has_events
        };
        if let Some(table) = &shared.rows {
            let test = |name: &str, head: &Head| {
                head.last > 0 && head.state().is_none() && follow.has_journal(name)
            };
            has_events = table.find(follow.prefix(), &test).await?.is_some();
        } else {
            shared.for_each_journal(0, &mut visit).await?;
        }

        // Events rule states out. Without events, states are followed if the selection is within an
        // entity type.
        if has_events || self.is_entity_type(shared) {
            return Ok(*self.has_states.insert(!has_events));
        }

        // This result is not stored, because the entity type may be recorded later. Until then,
        // `has_warned` prevents further searches and warnings.
        self.has_warned = true;
        tracing::warn!(
            journals = ?follow.journals,
            "a reader ignores the selected journals, because they hold states instead of events; \
             use Follow::with_states() to read them"
        );
        Ok(false)
    }

    /// Returns the result of [`has_states`](Self::has_states), if that needs no search.
    pub(super) fn knows_states(&self, shared: &Shared) -> Option<bool> {
        let is_ignoring = || self.has_warned && !self.is_entity_type(shared);
        self.has_states.or_else(|| is_ignoring().then_some(false))
    }

    fn is_entity_type(&self, shared: &Shared) -> bool {
        match &self.follow.journals {
            Journals::Prefix(prefix) => prefix.match_indices('/').any(|(end, _)| {
                let record = format!("$entity-type/{}", &prefix[..end]);
                match &shared.rows {
                    Some(table) => table.head(&record).is_some(),
                    None => shared.index().find(&record).is_some(),
                }
            }),
            _ => false,
        }
    }

    /// Returns the name of a journal, if it is selected.
    pub(super) fn journal(
        &mut self,
        shared: &Shared,
        number: u64,
    ) -> Result<Option<Arc<str>>, Unknown> {
        Ok(self.names.get(shared, &self.follow, number)?.cloned())
    }

    /// Returns the name of an event type, if it is selected.
    pub(super) fn event(&mut self, shared: &Shared, number: u32) -> Option<Arc<str>> {
        let find = || {
            let name = shared.types().name(number)?.clone();
            self.follow.has_event(&name).then_some(name)
        };
        self.events.entry(number).or_insert_with(find).clone()
    }
}

/// Returns whether a journal holds a state instead of events.
pub(super) fn is_state(journal: &index::Journal) -> bool {
    journal.snapshots[0].is_some_and(|newest| newest.is_state)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn internal_journals_are_followed_only_if_selected_explicitly() {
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
