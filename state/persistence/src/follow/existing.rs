//! Reads the events that existed when a reader began, journal by journal, through the index.
//!
//! Compaction may have copied old events to positions after newer ones. The log therefore no longer
//! has them in order, but each journal does.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use super::batch::Batch;
use super::selection::Filter;
use super::tail::{Tail, Visit};
use super::{BATCH_BYTES, BATCH_EVENTS, Follow, FollowError};
use crate::ReadError;
use crate::common::record::{Kind, Record};
use crate::log::index::{Journal, Located};
use crate::log::prefetch::{Prefetch, Prefetched, Upcoming};
use crate::log::read::{self, Cursor};
use crate::log::written::FrameTimes;
use crate::store::shared::Shared;

/// A state counts as this many events in a batch, because each state takes a separate read.
const STATE_WEIGHT: usize = 8;
/// The number of journals in index files from which the number of existing events is estimated.
const SAMPLE: u64 = 1 << 16;

/// The existing events that have not been read yet.
#[derive(Debug)]
pub(super) struct Existing {
    /// One page of journals in reverse order, so the next journal is the last element.
    rest: Vec<Rest>,
    /// The numbers of the journals after that page.
    unlisted: Range<u64>,
    appended: Appended,
    /// The read position in the next journal.
    cursor: Option<Cursor>,
    memory: read::Batch,
    prefetched: Prefetched,
    times: FrameTimes,
    /// How many journals of `rest` come after the prefetched ones.
    uncovered: usize,
    /// How many events are left. It is an estimate for the unlisted journals.
    pub(super) left: u64,
}

#[derive(Debug)]
struct Rest {
    journal: u64,
    name: Arc<str>,
    /// The sequence number of the next event.
    next: u64,
    /// The sequence number after the last event.
    end: u64,
    /// Where its state was when it was listed, if it holds one. `next` is then the revision.
    state: Option<Located>,
}

impl Rest {
    /// Returns all events of a journal, if it is followed.
    fn of(number: u64, journal: &Journal, follow: &Follow) -> Option<Self> {
        let state = journal.snapshots[0].filter(|newest| newest.is_state);
        (journal.last > 0 && follow.has_journal(&journal.name)).then(|| Self {
            journal: number,
            name: journal.name.clone(),
            next: if state.is_some() { journal.last } else { 1 },
            end: journal.last + 1,
            state,
        })
    }

    fn upcoming(&self) -> Upcoming {
        Upcoming {
            journal: self.journal,
            events: self.state.map_or(self.next..self.end, |_| 0..0),
            snapshots: [self.state, None],
        }
    }

    /// Returns `None` if the journal has been deleted, and `Some(None)` if its state was replaced.
    async fn locate_state(&self, shared: &Shared) -> Result<Option<Option<Located>>, ReadError> {
        let state =
            |journal: &Journal| journal.snapshots[0].filter(|state| state.sequence == self.next);
        Ok(shared.with_journal(self.journal, &|_| false, state).await?)
    }
}

impl Existing {
    /// Finds the events that existed at the position `begun`, starting at event `sequence` of
    /// `journal`.
    pub(super) async fn find(
        shared: &Shared,
        filter: &mut Filter,
        begun: u64,
        (journal, sequence): (u64, u64),
    ) -> Result<Self, FollowError> {
        let unlisted = journal..shared.index().next_number;
        let mut existing = Self {
            rest: Vec::new(),
            unlisted,
            appended: Appended {
                begun,
                tail: Tail::before(shared, begun)?,
                firsts: BTreeMap::new(),
            },
            left: 0,
            prefetched: Prefetched::default(),
            times: FrameTimes::default(),
            uncovered: 0,
            cursor: None,
            memory: read::Batch::default(),
        };
        existing.list(shared, filter, sequence).await?;
        existing.left = existing.count(shared, filter).await?;
        Ok(existing)
    }

    /// Lists the next journals with events to read, unless some are listed. The first unlisted
    /// journal starts at `sequence`.
    async fn list(
        &mut self,
        shared: &Shared,
        filter: &mut Filter,
        sequence: u64,
    ) -> Result<(), FollowError> {
        let first_unlisted = self.unlisted.start;
        while self.rest.is_empty() && !self.unlisted.is_empty() {
            // A narrow selection can pass many pages that have no followed journal, so other tasks
            // get a turn between them.
            if self.unlisted.start > first_unlisted {
                crate::pool::yield_now().await;
            }

            // A journal from `end` on was created after the reader began, so the log has all its
            // events.
            let Range { start, end } = self.unlisted.clone();
            let mut page_numbers = Vec::new();
            let rest = &mut self.rest;
            let mut add = |number, journal: &Journal| {
                page_numbers.push(number);
                rest.extend(Rest::of(number, journal, &filter.follow).filter(|_| number < end));
            };
            let next = shared
                .page(start, &mut add)
                .await
                .map_err(ReadError::from)?;

            // `has_states` may search all journals, so it is called only if the page has a state.
            if rest.iter().any(|rest| rest.state.is_some()) && !filter.has_states(shared).await? {
                rest.retain(|journal| journal.state.is_none());
            }
            // `sequence` is from a cursor. If the cursor's journal has been deleted, the next
            // journal starts at its beginning.
            if let Some(first) = rest
                .first_mut()
                .filter(|first| first.journal == first_unlisted)
            {
                first.next = sequence.max(first.next);
            }

            // Read the log after the journals, so that it covers every event that they have.
            self.appended.read(shared, start..end).await?;

            // The events that were appended since the reader began are cut off, because the reader
            // gets them later from the log.
            rest.retain_mut(|journal| self.appended.cut(journal) > 0);
            rest.reverse();
            self.unlisted.start = next.unwrap_or(end);
            // Nothing of this page has been prefetched yet.
            self.uncovered = rest.len();

            // The appends to this page's journals have been cut off, so only those to later
            // journals are kept.
            let later = self.appended.firsts.split_off(&self.unlisted.start);
            for (number, first) in std::mem::replace(&mut self.appended.firsts, later) {
                // A journal that is missing from the page has been deleted. If it had events before
                // its first append, they cannot be read, so its later ones are skipped too.
                if first > 1 && page_numbers.binary_search(&number).is_err() {
                    filter.names.skip(number);
                }
            }
        }
        Ok(())
    }

    /// Returns how many existing events and states are left to read. With index files, the result
    /// is extrapolated from the first `SAMPLE` unlisted journals.
    async fn count(&self, shared: &Shared, filter: &Filter) -> Result<u64, ReadError> {
        let listed: u64 = self.rest.iter().map(|rest| rest.end - rest.next).sum();

        // Without index files, all journals are in memory, and counting them reads nothing.
        let sample = if shared.index().has_files() {
            SAMPLE
        } else {
            u64::MAX
        };

        let mut left = 0;
        let mut visited = 0;
        let mut share = 1.0;
        // An estimate is not worth the search that `has_states` may need, so states count only if
        // they are known to be followed.
        let has_states = filter.knows_states(shared) == Some(true);
        let mut add = |number, journal: &Journal| {
            let rest =
                Rest::of(number, journal, &filter.follow).filter(|_| number < self.unlisted.end);
            if let Some(mut rest) = rest.filter(|rest| has_states || rest.state.is_none()) {
                left += self.appended.cut(&mut rest);
            }

            // If the sample ends early, `share` is the part of the unlisted numbers that it covers.
            visited += 1;
            let Range { start, end } = self.unlisted;
            if visited == sample && number < end {
                share = (number + 1 - start) as f64 / (end - start) as f64;
            }
            // The visit continues while this is true.
            number < end && visited < sample
        };

        if !self.unlisted.is_empty() {
            shared
                .for_each_journal(self.unlisted.start, &mut add)
                .await?;
        }
        Ok(listed + (left as f64 / share) as u64)
    }

    /// Returns the journal and sequence number of the next event, or `None` at the end.
    pub(super) fn next(&self) -> Option<(u64, u64)> {
        self.rest.last().map(|rest| (rest.journal, rest.next))
    }

    /// Adds the next existing events and states to a batch, until it is full or none are left.
    pub(super) async fn read(
        &mut self,
        shared: &Shared,
        filter: &mut Filter,
        batch: &mut Batch,
    ) -> Result<(), FollowError> {
        // Events that the filter drops count too, so that the work for one batch is bounded.
        let mut seen = 0;
        while seen < BATCH_EVENTS && batch.size() < BATCH_BYTES {
            // Only the first page can start within a journal, so there is no sequence number to
            // resume at.
            self.list(shared, filter, 0).await?;

            // `uncovered` counts the listed journals after the prefetched ones, so this is true
            // when no prefetched journal is left.
            if self.rest.len() == self.uncovered {
                let upcoming: Vec<_> = self.rest.iter().rev().map(Rest::upcoming).collect();
                let prefetch = Prefetch::new(shared, &upcoming, BATCH_BYTES).await?;
                self.uncovered -= prefetch.covered;
                self.prefetched = prefetch.run(shared).await?;
            }

            let Some(rest) = self.rest.last_mut() else {
                break;
            };
            let name = rest.name.clone();
            if rest.state.is_some() {
                let Some(located) = rest.locate_state(shared).await? else {
                    self.skip_deleted(filter);
                    continue;
                };

                // A state that has been replaced is skipped, because the log has its successor.
                if let Some((kind, version, payload)) =
                    read_state(shared, &self.prefetched, rest, located).await?
                {
                    let record = Record {
                        kind,
                        version,
                        payload: &payload,
                    };
                    let mut time_ms = 0;
                    if let Some(located) = located.filter(|_| filter.follow.with_times) {
                        let origin = read::origin_of(shared, &self.prefetched, located).await?;
                        time_ms = self.times.of(shared, origin).await?;
                    }
                    // The batch derives a cursor from this. Among the existing events, a cursor is
                    // a journal and a sequence number.
                    let place = (rest.journal, rest.next);
                    batch.add(
                        shared,
                        filter,
                        (rest.journal, &name),
                        place,
                        time_ms,
                        &record,
                    );
                }
                seen += STATE_WEIGHT;
                self.left = self.left.saturating_sub(1);
                self.rest.pop();
                continue;
            }

            let begin = || Cursor::new(rest.journal, rest.next).with(&self.prefetched);
            let cursor = self.cursor.get_or_insert_with(begin);
            self.memory.clear();
            let left = usize::try_from(rest.end - rest.next).unwrap_or(usize::MAX);
            let events_max = left.min(BATCH_EVENTS - seen);
            let next = match cursor
                .read(shared, &mut self.memory, BATCH_BYTES, events_max)
                .await
            {
                Ok(()) => cursor.next(),
                // The events before `first` are deleted. The next iteration starts there.
                Err(ReadError::Gone { first }) if filter.follow.without_deleted => {
                    self.cursor = None;
                    first
                }
                Err(ReadError::Gone { first }) => {
                    let journal = name;
                    return Err(FollowError::Deleted { journal, first });
                }
                Err(ReadError::JournalDeleted) => {
                    self.skip_deleted(filter);
                    continue;
                }
                Err(error) => return Err(error.into()),
            };

            // The cursor reads whole entries, so it can return more than `events_max` events. Those
            // from `end` on come later from the log.
            self.memory.truncate_at(rest.end);
            for (index, (sequence, record)) in self.memory.events().enumerate() {
                // Finding a time takes a further read. Without an origin, the time is 0, which
                // means unknown.
                let origin = self
                    .memory
                    .origin(index)
                    .filter(|_| filter.follow.with_times);
                let time_ms = self.times.of(shared, origin).await?;
                let place = (rest.journal, sequence);
                batch.add(
                    shared,
                    filter,
                    (rest.journal, &name),
                    place,
                    time_ms,
                    &record,
                );
            }

            // A read without events counts too, or deleted events could prolong a batch without
            // limit.
            seen += self.memory.len().max(1);
            self.left = self.left.saturating_sub(next.min(rest.end) - rest.next);
            rest.next = next;
            if next >= rest.end {
                self.rest.pop();
                self.cursor = None;
            }
        }
        // `next` must return `None` only at the end, so the next page is listed if this one is used
        // up.
        self.list(shared, filter, 0).await
    }

    /// Skips the rest of the next journal, which has been deleted.
    fn skip_deleted(&mut self, filter: &mut Filter) {
        if let Some(rest) = self.rest.pop() {
            filter.names.skip(rest.journal);
            self.left = self.left.saturating_sub(rest.end - rest.next);
        }
        self.cursor = None;
    }
}

/// Reads the type, version and payload of a state. Returns `None` if the state has been replaced,
/// in which case the reader finds its successor in the log.
async fn read_state(
    shared: &Shared,
    prefetched: &Prefetched,
    rest: &Rest,
    mut next: Option<Located>,
) -> Result<Option<(u32, u32, Vec<u8>)>, ReadError> {
    let mut missing = None;
    while let Some(located) = next {
        match read::read_snapshot_with(shared, prefetched, located).await {
            Err(error) if read::may_have_moved(&error, located.segment, &mut missing) => {
                next = rest.locate_state(shared).await?.flatten();
            }
            state => return state.map(Some),
        }
    }
    Ok(None)
}

/// Returns the error at which a reader of `follow` would fail if it began with the first event.
///
/// That error is [`FollowError::Deleted`], for a followed journal whose first events are deleted. A
/// journal that holds a state does not count, because a reader needs only its latest state.
#[cfg(feature = "actors")]
pub(super) async fn find_deleted(
    store: &crate::Store,
    follow: &Follow,
) -> Result<Option<FollowError>, FollowError> {
    if follow.without_deleted {
        return Ok(None);
    }

    let shared = store.inner.shared.clone();
    let follow = follow.clone();
    let search = async move {
        if let Some(table) = &shared.rows {
            let test = |name: &str, head: &crate::rows::head::Head| {
                head.deleted() > 0 && head.state().is_none() && follow.has_journal(name)
            };
            let found = table
                .find(follow.prefix(), &test)
                .await
                .map_err(ReadError::from)?;
            return Ok(found.map(|(journal, head)| FollowError::Deleted {
                journal,
                first: head.deleted() + 1,
            }));
        }

        // The visit of the log's index ends at the first journal with deleted events.
        let mut error = None;
        let mut visit = |_, entry: &Journal| {
            if !super::selection::is_state(entry)
                && entry.deleted > 0
                && follow.has_journal(&entry.name)
            {
                let journal = entry.name.clone();
                let first = entry.deleted + 1;
                error = Some(FollowError::Deleted { journal, first });
            }
            error.is_none()
        };
        shared
            .for_each_journal(0, &mut visit)
            .await
            .map_err(ReadError::from)?;
        Ok(error)
    };
    store.run_read(search).await
}

/// Tracks the appends since the reader began. The reader gets their events later, from the log.
#[derive(Debug)]
struct Appended {
    begun: u64,
    tail: Tail,
    /// The sequence number of the first appended event of each unlisted journal.
    firsts: BTreeMap<u64, u64>,
}

impl Appended {
    /// Reads the appends up to the current end of the log.
    async fn read(&mut self, shared: &Shared, journals: Range<u64>) -> Result<(), FollowError> {
        let end = shared.index().position;
        let Self {
            begun,
            tail,
            firsts,
        } = self;
        tail.read(shared, end, &mut |frame| {
            for (position, entry) in frame.entries() {
                let is_change = matches!(entry.kind, Kind::Events | Kind::State) && !entry.is_copy;
                if position >= *begun && is_change && journals.contains(&entry.subject) {
                    firsts.entry(entry.subject).or_insert(entry.sequence);
                }
            }
            Visit::Continue
        })
        .await
    }

    /// Removes the appended events from a journal, and returns how many others it has.
    fn cut(&self, rest: &mut Rest) -> u64 {
        if let Some(&first) = self.firsts.get(&rest.journal) {
            rest.end = rest.end.min(first);
        }
        rest.end.saturating_sub(rest.next)
    }
}
