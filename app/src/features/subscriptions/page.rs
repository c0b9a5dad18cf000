//! Reads an entity's journal for subscribers, without activating the entity.

use treewarden_persistence::follow::{Cursor, DELETED, Follow};
use treewarden_persistence::{Journal, ReadError, Store};
use treewarden_runtime::Failure;

use crate::deployment::Wiring;
use crate::protocol::subscriptions::{End, Page, Record, Source, Start};
use crate::protocol::{Position, Provenance, READ};
use crate::tables::Watchers;

const EVENTS_MAX: u64 = 4096;
/// How many entries of the log are searched for the last events of a deleted entity.
const SEARCH_MAX: u64 = 100_000;
const LAST_BYTES_MAX: usize = 4 << 20;

pub(super) fn serve(wiring: &mut Wiring) {
    let shared = wiring.shared.clone();
    let serve = move |_, store, (source, start): (Source, Start)| {
        let shared = shared.clone();
        async move {
            let page = read(&store, &source, start).await?;
            shared.get::<Watchers>().count_sent(&page);
            Ok(page)
        }
    };
    wiring.services.add(READ, serve);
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

/// Reads the page that `start` requests from a loaded journal.
///
/// `number` is the store's number for the journal, which distinguishes an entity from a successor
/// with the same key. `is_state` is whether the subscriber expects a state-stored entity.
async fn read_journal(
    journal: &Journal,
    number: Option<u64>,
    is_state: bool,
    start: Start,
) -> Result<Page, ReadError> {
    let store = journal.store();
    let last = journal.last_sequence();

    // The end of the store's log is read after `last`, so it covers all events of the page. The
    // next `check` thus notices if the store has lost any of them.
    let mut log_end = Cursor::end_of(store);

    // `known` is the position to check, and `up_to` bounds the snapshot, with `u64::MAX` for the
    // newest. `Start::End` reads after the last event, which gives no records.
    let (known, after, up_to) = match start {
        Start::After(position) => (position, position.sequence, u64::MAX),
        Start::Snapshot(position, up_to) => (position, 0, up_to),
        Start::End => (Position::default(), last, u64::MAX),
    };
    if let Err(reason) = check(store, known, number, last) {
        return Ok(Page::ended(start, reason));
    }

    // A state is stored like a snapshot, but has no older ones or events to fall back on.
    let is_snapshot = !is_state && matches!(start, Start::Snapshot(..));
    let mut records = Vec::<Record>::new();
    if after < last && (is_state || is_snapshot) {
        let snapshot = if is_snapshot {
            journal.intact_snapshot(up_to).await?
        } else if let Some(state) = journal.recent_state() {
            Some(state)
        } else {
            let state = journal.snapshot(up_to).await;
            state.map_err(|failure| failure.error)?
        };
        records.extend(snapshot.map(Record::from));

        // The snapshot may have been written after `log_end` was first read.
        log_end = Cursor::end_of(store);
    } else if after < last {
        // Events that were just committed to a database are still in memory, which saves a query.
        let page_last = last.min(after + EVENTS_MAX);
        let recent = journal.recent_events(after).into_iter();
        records.extend(
            recent
                .take_while(|event| event.sequence <= page_last)
                .map(Record::from),
        );
        if records.is_empty()
            && let Some(events) = journal.replay(after + 1..=page_last).next().await?
        {
            records.extend(events.iter().map(Record::from));
        }
    }

    // The journal has newer writes, but not of the kind that the subscriber reads. A state must
    // reach `last`, and a page of events must have at least one. Only a snapshot may be older or
    // absent.
    let sequence = records.last().map_or(after, |record| record.sequence);
    if sequence < last && !is_snapshot && (is_state || records.is_empty()) {
        let cause = format!("{journal:?} was written with another persistence model");
        return Ok(Page::ended(start, End::Unreadable(cause)));
    }

    let origin = Some(Provenance {
        history: store.opening(),
        end: log_end,
        // An entity without events has no history to lose, so `check` must accept any later
        // journal.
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
    match position.origin.filter(|origin| origin.journal.is_some()) {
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
    let mut origin = after.origin?;
    let end = Cursor::end_of(store);
    // A search that started later could find a successor with the same key.
    if end.saturating_sub(since) > SEARCH_MAX {
        return None;
    }

    if origin.journal.is_none() {
        // The journal came and went unseen. No existing journal has this number.
        origin.journal = Some(u64::MAX);
        origin.end = since + 1;
    }
    let mut page = Page::ended(Start::After(after), End::Deleted);
    page.position.origin = Some(origin);

    let follow = Follow::journal(&*source.journal).with_deletions();
    let cursor = Cursor::log(store.opening(), since);
    let mut follower = follow.open(store, cursor).ok()?;
    let mut bytes = 0;
    loop {
        let batch = follower.page().await.ok()?;
        for (_, event) in batch.iter() {
            let next = page.position.sequence + 1;

            // The deletion has the sequence number after the last event. A higher one than `next`
            // means that the page lacks some events.
            if (event.name, event.version) == (DELETED, 0) {
                page.has_more = event.sequence > next;
                return Some(page);
            }

            // A state replaces the earlier ones, but events must follow without a gap.
            if source.is_state && event.sequence >= next {
                page.records.clear();
            } else if event.sequence != next || bytes >= LAST_BYTES_MAX {
                continue;
            }
            let record = Record::from(event);
            page.position.sequence = record.sequence;
            bytes += record.size();
            page.records.push(record);
        }

        if batch.is_last() {
            return None;
        }
    }
}
