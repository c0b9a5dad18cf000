//! What was there when a reader began: journal by journal, from the index.
//!
//! Old events may have been written again behind newer ones, when their segment went. So the log doesn't have their order any more; the journals do.

use std::collections::HashMap;

use super::batch::Batch;
use super::selection::{Filter, is_state};
use super::tail::{Tail, Visit};
use super::{BATCH_BYTES, BATCH_EVENTS, Follow, FollowError};
use crate::ReadError;
use crate::log::Shared;
use crate::log::format::entry::{Kind, Record};
use crate::log::index::Located;
use crate::log::prefetch::{Prefetch, Prefetched, Upcoming};
use crate::log::read::{self, Cursor};

/// A state counts as this many events in a batch, because each state takes a separate read.
const STATE_WEIGHT: usize = 8;

/// Events that are still to be read.
#[derive(Debug)]
pub(super) struct Existing {
    /// The next journal last.
    rest: Vec<Rest>,
    /// In the next journal.
    cursor: Option<Cursor>,
    memory: read::Batch,
    prefetched: Prefetched,
    /// How many journals of `rest` come after the prefetched ones.
    uncovered: usize,
    /// How many events there are in `rest`.
    pub(super) left: u64,
}

#[derive(Clone, Copy, Debug)]
struct Rest {
    journal: u64,
    /// The next event.
    next: u64,
    /// Behind the last.
    end: u64,
    /// Whether the journal holds a state. `next` is then its revision.
    is_state: bool,
}

impl Rest {
    fn upcoming(&self, shared: &Shared) -> Upcoming {
        let state = self.is_state.then(|| self.locate_state(shared)).flatten();
        Upcoming {
            journal: self.journal,
            events: self.next..self.end,
            snapshots: [state, None],
        }
    }

    /// Returns `None` if the state has been replaced.
    fn locate_state(&self, shared: &Shared) -> Option<Located> {
        let newest = shared.index().journal(self.journal)?.snapshots[0];
        newest.filter(|state| state.sequence == self.next)
    }
}

impl Existing {
    /// What was there at the position `begun`, from the event `sequence` of `journal` on.
    pub(super) async fn find(
        shared: &Shared,
        filter: &mut Filter,
        begun: u64,
        (journal, sequence): (u64, u64),
    ) -> Result<Self, FollowError> {
        let mut rest = journals(shared, filter, journal);
        if rest.iter().any(|journal| journal.is_state) && !filter.has_states(shared) {
            rest.retain(|journal| !journal.is_state);
        }
        if let Some(first) = rest.first_mut().filter(|first| first.journal == journal) {
            first.next = sequence.max(first.next);
        }
        // What was appended since then comes later, from the log.
        let appended = first_appended(shared, begun).await?;
        for (&number, &first) in &appended {
            // The earlier events of a deleted journal cannot be read, so its later ones are skipped.
            if number >= journal && first > 1 && shared.index().journal(number).is_none() {
                filter.names.skip(number);
            }
        }
        for journal in &mut rest {
            if let Some(&first) = appended.get(&journal.journal) {
                journal.end = journal.end.min(first);
            }
        }
        rest.retain(|journal| journal.next < journal.end);
        rest.reverse();
        Ok(Self {
            left: rest.iter().map(|journal| journal.end - journal.next).sum(),
            prefetched: Prefetched::default(),
            uncovered: rest.len(),
            rest,
            cursor: None,
            memory: read::Batch::default(),
        })
    }

    /// The journal and event at which it goes on; `None` at the end.
    pub(super) fn next(&self) -> Option<(u64, u64)> {
        self.rest.last().map(|rest| (rest.journal, rest.next))
    }

    /// Fills a batch.
    pub(super) async fn read(
        &mut self,
        shared: &Shared,
        filter: &mut Filter,
        batch: &mut Batch,
    ) -> Result<(), FollowError> {
        let mut seen = 0;
        while seen < BATCH_EVENTS && batch.size() < BATCH_BYTES {
            if self.rest.len() == self.uncovered {
                let upcoming = self.rest.iter().rev().map(|rest| rest.upcoming(shared));
                let prefetch = Prefetch::new(shared, upcoming, BATCH_BYTES);
                self.uncovered -= prefetch.covered;
                self.prefetched = prefetch.run(shared).await?;
            }
            let Some(rest) = self.rest.last_mut() else {
                break;
            };
            let Ok(Some(name)) = filter.journal(shared, rest.journal) else {
                self.skip_deleted(filter);
                continue;
            };
            if rest.is_state {
                if let Some((kind, version, payload)) =
                    read_state(shared, &self.prefetched, rest).await?
                {
                    let record = Record {
                        kind,
                        version,
                        payload: &payload,
                    };
                    let place = (rest.journal, rest.next);
                    batch.add(shared, filter, (rest.journal, &name), place, &record);
                }
                seen += STATE_WEIGHT;
                self.left -= 1;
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
            self.memory.truncate_at(rest.end);
            for (sequence, record) in self.memory.events() {
                let place = (rest.journal, sequence);
                batch.add(shared, filter, (rest.journal, &name), place, &record);
            }
            seen += self.memory.len().max(1);
            self.left -= next.min(rest.end) - rest.next;
            rest.next = next;
            if next >= rest.end {
                self.rest.pop();
                self.cursor = None;
            }
        }
        Ok(())
    }

    /// Skips the rest of the next journal, which has been deleted.
    fn skip_deleted(&mut self, filter: &mut Filter) {
        if let Some(rest) = self.rest.pop() {
            filter.names.skip(rest.journal);
            self.left -= rest.end - rest.next;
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
) -> Result<Option<(u32, u32, Vec<u8>)>, ReadError> {
    let mut missing = None;
    while let Some(located) = rest.locate_state(shared) {
        match read::read_snapshot_with(shared, prefetched, located).await {
            Err(error) if read::may_have_moved(&error, located.segment, &mut missing) => {}
            state => return state.map(Some),
        }
    }
    Ok(None)
}

/// All events of the journals that are followed, from a journal on.
fn journals(shared: &Shared, filter: &Filter, first: u64) -> Vec<Rest> {
    let mut rest = Vec::new();
    shared.for_each_journal(first, |number, journal| {
        if journal.last > 0 && filter.follow.has_journal(&journal.name) {
            let is_state = is_state(journal);
            rest.push(Rest {
                journal: number,
                next: if is_state { journal.last } else { 1 },
                end: journal.last + 1,
                is_state,
            });
        }
        true
    });
    rest
}

/// Returns the error at which a reader of `follow` would fail if it began with the first event.
pub(super) fn find_deleted(shared: &Shared, follow: &Follow) -> Option<FollowError> {
    if follow.without_deleted {
        return None;
    }
    let mut error = None;
    shared.for_each_journal(0, |_, journal| {
        if !is_state(journal) && journal.deleted > 0 && follow.has_journal(&journal.name) {
            let (journal, first) = (journal.name.clone(), journal.deleted + 1);
            error = Some(FollowError::Deleted { journal, first });
        }
        error.is_none()
    });
    error
}

/// The first event of each journal that was appended from a position on.
async fn first_appended(shared: &Shared, begun: u64) -> Result<HashMap<u64, u64>, FollowError> {
    let mut appended = HashMap::new();
    // Read after the journals, so that nothing is missing here that they have.
    let end = shared.index().position;
    let mut tail = Tail::before(shared, begun)?;
    tail.read(shared, end, &mut |frame| {
        for (position, entry) in frame.entries() {
            let is_change = matches!(entry.kind, Kind::Events | Kind::State);
            if position >= begun && is_change && !entry.is_copy {
                appended.entry(entry.subject).or_insert(entry.sequence);
            }
        }
        Visit::Continue
    })
    .await?;
    Ok(appended)
}
