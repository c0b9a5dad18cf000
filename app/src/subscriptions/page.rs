//! Reads an entity's journal for subscribers, without activating the entity.
//!
//! The names of the fields and variants in this file are part of the wire format.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::follow::{Cursor, DELETED, Follow};
use treewarden_persistence::{Event, Journal, ReadError, Snapshot, Store};
use treewarden_runtime::Failure;

use super::SubscriptionError;
use super::position::{Origin, Position};
use crate::App;

pub(super) const READ: &str = "subscriptions/read";
const EVENTS_MAX: u64 = 4096;
/// How many entries of the log are searched for the last events of a deleted entity.
const SEARCH_MAX: u64 = 100_000;
const LAST_BYTES_MAX: usize = 4 << 20;

/// The journal of an entity.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Source {
    pub(super) journal: Box<str>,
    /// Whether it has only the latest state.
    pub(super) is_state: bool,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum Start {
    After(Position),
    /// The page has only the latest snapshot or state up to a sequence number, if there is one. The
    /// position is only checked.
    Snapshot(Position, u64),
    /// The page has only the current position.
    End,
}

/// An encoded event, state or snapshot.
#[derive(Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) sequence: u64,
    pub(super) name: String,
    pub(super) version: u32,
    pub(super) payload: Bytes,
}

/// Consecutive records.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Page {
    pub(super) records: Vec<Record>,
    /// The position after the records.
    pub(super) position: Position,
    /// Whether the journal had further events. Otherwise the page ends with a whole command.
    pub(super) has_more: bool,
    /// Whether the first events of the journal have been deleted.
    pub(super) is_trimmed: bool,
    pub(super) end: Option<End>,
}

/// The reason why no page follows.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) enum End {
    Deleted,
    Trimmed(u64),
    HistoryLost,
    Unreadable(String),
    /// A read has failed, although the store works. Each subscriber retries by itself.
    Interrupted(String),
}

impl From<End> for SubscriptionError {
    fn from(end: End) -> Self {
        match end {
            End::Deleted => Self::Deleted,
            End::Trimmed(first) => Self::Trimmed { first },
            End::HistoryLost => Self::HistoryLost,
            End::Unreadable(cause) | End::Interrupted(cause) => Self::Unreadable(cause),
        }
    }
}

impl From<Event<'_>> for Record {
    fn from(event: Event<'_>) -> Self {
        Self {
            sequence: event.sequence,
            name: event.name.into(),
            version: event.version,
            payload: Bytes::copy_from_slice(event.payload),
        }
    }
}

impl From<Snapshot> for Record {
    fn from(snapshot: Snapshot) -> Self {
        Self {
            sequence: snapshot.sequence,
            name: snapshot.name.to_string(),
            version: snapshot.version,
            payload: snapshot.payload.into(),
        }
    }
}

impl Record {
    fn size(&self) -> usize {
        size_of::<Self>() + self.name.len() + self.payload.len()
    }
}

impl Page {
    fn ended(start: Start, end: End) -> Self {
        Self {
            position: match start {
                Start::After(position) => position,
                Start::Snapshot(..) | Start::End => Position::default(),
            },
            end: Some(end),
            ..Self::default()
        }
    }

    pub(super) fn size(&self) -> usize {
        size_of::<Self>() + self.records.iter().map(Record::size).sum::<usize>()
    }

    /// Returns the records after a sequence number.
    pub(super) fn after(&self, sequence: u64) -> &[Record] {
        &self.records[self.records.partition_point(|it| it.sequence <= sequence)..]
    }
}

pub(super) fn serve(app: &mut App) {
    let shared = app.shared.clone();
    let serve = move |_, store, (source, start): (Source, Start)| {
        let shared = shared.clone();
        async move {
            let page = read(&store, &source, start).await?;
            shared.subscriptions.watchers.count_sent(&page);
            Ok(page)
        }
    };
    app.range_services.add(READ, serve);
}

/// Reads one page. An error is temporary, and concerns the whole store.
pub(super) async fn read(store: &Store, source: &Source, start: Start) -> Result<Page, Failure> {
    let journal = store.journal(&*source.journal);
    let page = loop {
        if let Err(error) = journal.load().await {
            break Err(error);
        }
        let number = journal.number();
        let page = read_journal(&journal, number, source.is_state, start).await;
        // Otherwise the page could mix two entities with the same key.
        if journal.number() == number {
            break page;
        }
    };
    // The data of such a store can look damaged or deleted although it is not.
    if store.is_closed() || store.is_outdated() || store.has_failed() {
        return Err(Failure::msg("the store has failed or was closed"));
    }
    match page {
        Ok(page) => Ok(page),
        Err(ReadError::Gone { first }) => Ok(Page::ended(start, End::Trimmed(first))),
        Err(error @ (ReadError::Storage(_) | ReadError::JournalDeleted)) => {
            Ok(Page::ended(start, End::Interrupted(error.to_string())))
        }
        Err(error) => {
            store.confirm_timeline().await?;
            Ok(Page::ended(start, End::Unreadable(error.to_string())))
        }
    }
}

async fn read_journal(
    journal: &Journal,
    number: Option<u64>,
    is_state: bool,
    start: Start,
) -> Result<Page, ReadError> {
    let (store, last) = (journal.store(), journal.last_sequence());
    let mut end = Cursor::end_of(store);
    let (known, after, mut up_to) = match start {
        Start::After(position) => (position, position.sequence, u64::MAX),
        Start::Snapshot(position, up_to) => (position, 0, up_to),
        Start::End => (Position::default(), last, u64::MAX),
    };
    if let Err(end) = check(store, known, number, last) {
        return Ok(Page::ended(start, end));
    }
    let is_snapshot = !is_state && matches!(start, Start::Snapshot(..));
    let mut records = Vec::<Record>::new();
    if after < last && (is_state || is_snapshot) {
        let snapshot = loop {
            match journal.snapshot(up_to).await {
                // An older snapshot or the events can replace a damaged one.
                Err(it) if is_snapshot && !matches!(it.error, ReadError::Storage(_)) => {
                    up_to = it.sequence.checked_sub(1).ok_or(it.error)?;
                }
                read => break read.map_err(|it| it.error)?,
            }
        };
        records.extend(snapshot.map(Record::from));
        end = Cursor::end_of(store);
    } else if after < last {
        let mut replay = journal.replay(after + 1..=last.min(after + EVENTS_MAX));
        if let Some(events) = replay.next().await? {
            records.extend(events.iter().map(Record::from));
        }
    }
    let sequence = records.last().map_or(after, |it| it.sequence);
    if sequence < last && !is_snapshot && (is_state || records.is_empty()) {
        let cause = format!("{journal:?} was written with another persistence model");
        return Ok(Page::ended(start, End::Unreadable(cause)));
    }
    let origin = Some(Origin {
        history: store.opening(),
        end,
        journal: number.filter(|_| last > 0),
    });
    Ok(Page {
        records,
        position: Position { sequence, origin },
        has_more: sequence < last,
        is_trimmed: is_snapshot && journal.first_sequence() > 1,
        end: None,
    })
}

/// Checks that the journal still has the events that lead to a position.
fn check(store: &Store, position: Position, number: Option<u64>, last: u64) -> Result<(), End> {
    match position.origin.filter(|it| it.journal.is_some()) {
        Some(it) if !Cursor::log(it.history, it.end).belongs_to(store) => Err(End::HistoryLost),
        Some(it) if it.journal != number => Err(End::Deleted),
        _ if position.sequence > last => Err(End::HistoryLost),
        _ => Ok(()),
    }
}

/// Searches the log from `since` on for a deletion, and returns the events between `after` and it.
///
/// A command can store an event and delete its entity, so that the journal never has the event.
/// Returns `None` if that part of the log has no deletion, is too long, or cannot be read.
pub(super) async fn read_last(
    store: &Store,
    source: &Source,
    after: Position,
    since: u64,
) -> Option<Page> {
    let (mut origin, end) = (after.origin?, Cursor::end_of(store));
    // A search that started later could find a successor with the same key.
    if end.saturating_sub(since) > SEARCH_MAX {
        return None;
    }
    if origin.journal.is_none() {
        // The journal came and went unseen. No existing journal has this number.
        (origin.journal, origin.end) = (Some(u64::MAX), since + 1);
    }
    let mut page = Page::ended(Start::After(after), End::Deleted);
    page.position.origin = Some(origin);
    let follow = Follow::journal(&*source.journal).with_deletions();
    let cursor = Cursor::log(store.opening(), since);
    let (mut follower, mut bytes) = (follow.open(store, cursor).ok()?, 0);
    loop {
        let batch = follower.page().await.ok()?;
        for (_, event) in batch.iter() {
            let next = page.position.sequence + 1;
            if (event.name, event.version) == (DELETED, 0) {
                page.has_more = event.sequence > next;
                return Some(page);
            } else if source.is_state && event.sequence >= next {
                page.records.clear();
            } else if event.sequence != next || bytes >= LAST_BYTES_MAX {
                continue;
            }
            let record = Record::from(event);
            (page.position.sequence, bytes) = (record.sequence, bytes + record.size());
            page.records.push(record);
        }
        if batch.is_last() {
            return None;
        }
    }
}
