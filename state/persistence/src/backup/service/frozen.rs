//! [`Frozen`]: reads the journals of a running store as they were at one moment.
//!
//! It pins the store's index, and holds the log files to which that index refers.
//!
//! A journal can be deleted and written again under the same name, so equal sequence numbers do
//! not prove equal events. A journal is known to continue an earlier backup if some of its data is
//! in a segment that was finished before that backup. Otherwise its checksum decides.

use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::cut::Placement;
use super::format::{self, Body, Change, Mark, Summary, Value};
use super::listing::Listings;
use crate::Store;
use crate::log::index::Journal;
use crate::log::index::pinned::Pinned;
use crate::log::prefetch::{Prefetch, Prefetched, Upcoming};
use crate::log::read::{Batch, Cursor, read_snapshot_with};
use crate::log::{Hold, ReadError, Shared};

/// The number of journals in one page of a listing.
pub(super) const PAGE: usize = 1024;
/// A response ends when this many bytes have been read for it.
const BLOCK_BYTES: usize = 1 << 20;
/// A longer journal is copied again instead of being compared with the earlier backup.
const COMPARED_BYTES_MAX: u64 = 8 << 20;

#[derive(Serialize, Deserialize)]
pub(super) enum Request {
    /// Returns a page of [`Listed`], from this offset.
    List(usize),
    /// Returns a [`Piece`].
    Read(Vec<Want>),
}

/// What the index has about a journal.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Listed {
    pub(super) journal: String,
    /// As in a [`Summary`].
    pub(super) deleted: u64,
    pub(super) last: u64,
    /// The sequence number and the segment of the state or of each snapshot.
    pub(super) snapshots: Vec<(u64, u32)>,
    pub(super) oldest_segment: Option<u32>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Want {
    pub(super) journal: String,
    /// What the backup already has.
    pub(super) known: Option<Summary>,
    /// Whether the journal is known to continue that.
    pub(super) is_continued: bool,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Piece {
    /// The number of wants that are complete.
    pub(super) served: usize,
    /// How far the next one has got, if it was started.
    pub(super) partial: Option<Summary>,
    /// The encoded changes and bodies, unless nothing has changed.
    pub(super) block: Option<(Bytes, Bytes)>,
}

pub(super) struct Frozen {
    store: Store,
    pinned: Arc<Pinned>,
    pub(super) mark: Mark,
    listings: Listings,
    _hold: Hold,
}

impl Frozen {
    pub(super) fn new(store: &Store, range: Option<u16>, placement: Placement) -> Self {
        let live = &store.inner.shared;
        let bytes: u64 = live.index().finished().map(|(_, bytes)| bytes).sum();
        let hold = store.hold(bytes.saturating_mul(2).max(1 << 30));
        let pinned = Arc::new(Pinned::new(live));
        let mark = Mark {
            store: live.store.0,
            history: store.history(),
            position: pinned.position,
            segment: pinned.segment,
        };
        Self {
            store: store.clone(),
            listings: Listings::new(store, &pinned, range, placement),
            pinned,
            mark,
            _hold: hold,
        }
    }

    /// Returns whether the store is still open, and has committed nothing since it was frozen.
    pub(super) fn is_current(&self) -> bool {
        let position = self.store.inner.shared.index().position;
        position == self.mark.position && !self.store.is_closed() && !self.store.has_failed()
    }

    pub(super) async fn serve(
        self: Arc<Self>,
        range: u16,
        request: Request,
    ) -> Result<Bytes, String> {
        let failed = |error| format!("failed to list the journals: {error}");
        match request {
            Request::List(offset) => {
                let page = self.listings.page(range, offset).await.map_err(failed)?;
                let page = Vec::from_iter(page.iter().map(|(_, journal)| Listed::of(journal)));
                Ok(format::encode(&page))
            }
            Request::Read(wants) => {
                let journals = self.listings.find(range, &wants).await.map_err(failed)?;
                let shared = self.pinned.excerpt(journals.into_iter());
                let read =
                    async move { Ok(format::encode(&Excerpt { shared }.read(wants).await?)) };
                self.store.run_read(read).await
            }
        }
    }
}

impl Listed {
    fn of(journal: &Journal) -> Self {
        let located = journal.snapshots.iter().flatten();
        let (deleted, last, _) = span(journal);
        let runs = journal.runs.iter().map(|run| run.segment);
        Self {
            journal: journal.name.to_string(),
            deleted,
            last,
            snapshots: located
                .clone()
                .map(|it| (it.sequence, it.segment))
                .collect(),
            oldest_segment: runs.chain(located.map(|it| it.segment)).min(),
        }
    }
}

/// The journals of one request.
struct Excerpt {
    shared: Shared,
}

impl Excerpt {
    async fn read(&self, wants: Vec<Want>) -> Result<Piece, String> {
        let (mut changes, mut bodies) = (Vec::new(), Vec::new());
        let (mut served, mut partial, mut spent) = (0, None, 0);
        let (mut prefetched, mut covered) = (Prefetched::default(), 0);
        let upcoming = Vec::from_iter(wants.iter().map(|it| self.upcoming(it).unwrap_or_default()));
        for want in &wants {
            let failed = |error| format!("failed to read {:?}: {error}", want.journal);
            if served == covered {
                let prefetch =
                    Prefetch::new(&self.shared, &upcoming[served..], BLOCK_BYTES - spent);
                let prefetch = prefetch.await.map_err(failed)?;
                covered += prefetch.covered;
                prefetched = prefetch.run(&self.shared).await.map_err(failed)?;
            }
            let copied = self.copy(want, &prefetched, &mut spent).await;
            let (change, body, is_complete) = copied.map_err(failed)?;
            match is_complete {
                true => served += 1,
                false => partial.clone_from(&change.summary),
            }
            if !is_complete || change.summary != want.known {
                changes.push(change);
                bodies.push(body);
            }
            if !is_complete || spent >= BLOCK_BYTES {
                break;
            }
        }
        let block = || (format::encode(&changes), format::encode(&bodies));
        Ok(Piece {
            served,
            partial,
            block: (!changes.is_empty()).then(block),
        })
    }

    /// Returns what [`copy`](Self::copy) is likely to read.
    fn upcoming(&self, want: &Want) -> Option<Upcoming> {
        let index = self.shared.index();
        let number = index.find(&want.journal)?;
        let journal = index.journal(number)?;
        let known = want.known.as_ref().filter(|_| want.is_continued);
        let skipped = known.map_or(0, |known| known.last).max(journal.deleted);
        Some(Upcoming {
            journal: number,
            events: skipped.saturating_add(1)..u64::MAX,
            snapshots: journal.snapshots,
        })
    }

    /// Copies what the backup lacks of a journal, or the first events of that. Also returns
    /// whether the journal is complete.
    async fn copy(
        &self,
        want: &Want,
        prefetched: &Prefetched,
        spent: &mut usize,
    ) -> Result<(Change, Body, bool), ReadError> {
        let missing = |sequence| ReadError::Missing {
            journal: want.journal.as_str().into(),
            sequence,
        };
        let (number, (deleted, last, is_state), snapshots, bytes) = {
            let index = self.shared.index();
            let number = index.find(&want.journal).ok_or_else(|| missing(1))?;
            let journal = index.journal(number).ok_or_else(|| missing(1))?;
            let bytes: u64 = journal.runs.iter().map(|run| u64::from(run.bytes)).sum();
            (number, span(journal), journal.snapshots, bytes)
        };

        let overlaps = |known: &Summary| {
            known.deleted <= deleted && deleted < known.last && known.last <= last
        };
        let mut kept = want.known.clone().filter(overlaps);
        if let Some(known) = kept.as_ref().filter(|_| !want.is_continued) {
            let is_comparable = known.deleted == deleted && bytes <= COMPARED_BYTES_MAX;
            let (mut cursor, mut checksum) = (Cursor::new(number, deleted + 1).with(prefetched), 0);
            while is_comparable && cursor.next() <= known.last {
                let events = self.events(&mut cursor, known.last, spent).await?;
                let events = events.ok_or_else(|| missing(cursor.next()))?;
                checksum = events.iter().fold(checksum, |sum, event| event.add_to(sum));
            }
            if !is_comparable || known.checksum != Some(checksum) {
                kept = None;
            }
        }
        let is_reset = kept.is_none();
        let mut summary = match kept {
            Some(kept) => Summary {
                deleted,
                is_state,
                checksum: kept.checksum.filter(|_| kept.deleted == deleted),
                ..kept
            },
            None => Summary {
                deleted,
                last: deleted,
                is_state,
                checksum: Some(0),
                snapshots: Vec::new(),
            },
        };

        let mut body = Body {
            first: summary.last + 1,
            ..Body::default()
        };
        let mut cursor = Cursor::new(number, body.first).with(prefetched);
        while summary.last < last && (body.events.is_empty() || *spent < BLOCK_BYTES) {
            let events = self.events(&mut cursor, last, spent).await?;
            for event in events.ok_or_else(|| missing(summary.last + 1))? {
                summary.checksum = summary.checksum.map(|checksum| event.add_to(checksum));
                summary.last += 1;
                body.events.push(event);
            }
        }
        let (is_complete, mut has_snapshots) = (summary.last == last, false);
        if is_complete {
            let mut values = Vec::new();
            for located in snapshots.into_iter().flatten() {
                let (kind, version, payload) =
                    read_snapshot_with(&self.shared, prefetched, located).await?;
                let value = self.value(kind, version, payload.into(), spent);
                values.push((located.sequence, value));
            }
            let sums = values.iter().map(|(at, value)| (*at, value.add_to(0)));
            let sums: Vec<_> = sums.collect();
            has_snapshots = sums != summary.snapshots;
            if has_snapshots {
                (summary.snapshots, body.snapshots) = (sums, values);
            }
        }
        let change = Change {
            journal: want.journal.clone(),
            summary: Some(summary),
            is_reset,
            has_snapshots,
        };
        Ok((change, body, is_complete))
    }

    /// Reads the next events up to `last`, or returns `None` if there are none.
    async fn events(
        &self,
        cursor: &mut Cursor,
        last: u64,
        spent: &mut usize,
    ) -> Result<Option<Vec<Value>>, ReadError> {
        let left = (last + 1 - cursor.next()).min(8192) as usize;
        let mut batch = Batch::default();
        cursor
            .read(&self.shared, &mut batch, BLOCK_BYTES / 4, left)
            .await?;
        batch.truncate_at(last + 1);
        let events = batch.events().map(|(_, record)| {
            let payload = Bytes::copy_from_slice(record.payload);
            self.value(record.kind, record.version, payload, spent)
        });
        Ok(Some(events.collect()).filter(|events: &Vec<_>| !events.is_empty()))
    }

    fn value(&self, kind: u32, version: u32, payload: Bytes, spent: &mut usize) -> Value {
        let name = self.shared.types().name(kind).map(|name| name.to_string());
        let value = Value {
            name: name.unwrap_or_default(),
            version,
            payload,
        };
        *spent += value.size();
        value
    }
}

/// Returns the fields `deleted`, `last` and `is_state` of a journal's [`Summary`].
fn span(journal: &Journal) -> (u64, u64, bool) {
    match journal.snapshots[0].filter(|newest| newest.is_state) {
        None => (journal.deleted, journal.last, false),
        // A journal that was migrated to a state still has its events.
        Some(state) => {
            let deleted = journal.deleted.min(state.sequence - 1);
            let last = journal.runs.last().map_or(deleted, |run| run.end - 1);
            (deleted, last, true)
        }
    }
}
