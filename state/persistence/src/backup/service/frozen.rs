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
use super::rows::{FrozenRows, age_class};
use crate::Store;
use crate::common::error::ReadError;
use crate::common::history;
use crate::log::index::Journal;
use crate::log::index::pinned::Pinned;
use crate::log::prefetch::{Prefetch, Prefetched, Upcoming};
use crate::log::read::{Batch, Cursor, read_snapshot_with};
use crate::log::{Hold, Shared};
use crate::rows::integrity::Purpose;
use crate::rows::{Span, remedy};

/// The number of journals in one page of a listing.
pub(super) const PAGE: usize = 1024;
/// A response ends when this many bytes have been read for it.
pub(super) const BLOCK_BYTES: usize = 1 << 20;
/// A longer journal is copied again instead of being compared with the earlier backup.
const COMPARED_BYTES_MAX: u64 = 8 << 20;

/// Distinguishes a mark from those of release 0.1.3, which may follow a rollback in their chain.
const VERIFIED: u64 = 0x7477_6d61_726b_0002;

#[derive(Serialize, Deserialize)]
pub(super) enum Request {
    /// Returns a page of [`Listed`], from this offset.
    List(usize),
    /// Returns a [`Piece`].
    Read(Vec<Want>),
    /// Returns whether the store has everything that it had at this mark.
    Continues(Mark),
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
    pub(super) mark: Mark,
    view: View,
    _hold: Hold,
}

enum View {
    Log(Arc<Pinned>, Listings),
    Rows(FrozenRows),
}

impl Frozen {
    /// Freezes the current contents of `store`. `range` is the only range that the store has, or
    /// `None` if it has all of them. `placement` returns the range of a journal.
    pub(super) fn new(store: &Store, range: Option<u16>, placement: Placement) -> Self {
        let live = &store.inner.shared;
        let log_bytes: u64 = live.index().finished().map(|(_, bytes)| bytes).sum();
        // The size of rows is not known, so a journal counts as 1 KiB.
        let row_bytes = live
            .rows
            .as_ref()
            .map_or(0, |table| 1024 * table.counts().0 as u64);

        // The hold precedes the view, so that compaction removes nothing to which the view refers.
        // It ends if the files exceed twice the current size, or 1 GiB for a small store, so that a
        // stalled backup cannot retain files without limit.
        let hold = store.hold((log_bytes + row_bytes).saturating_mul(2).max(1 << 30));

        // A mark identifies this moment, so that a later backup can tell what has changed since.
        let mark = |history: u64, position, segment| Mark {
            store: live.store.0,
            // The constant distinguishes this mark from those of release 0.1.3, whose chains may
            // contain a rollback.
            history: history ^ VERIFIED,
            position,
            segment,
        };
        let (mark, view) = if let Some(table) = &live.rows {
            let rows = FrozenRows::new(live, table, range.is_none());
            // Another history keeps these segments from being compared with those of a converted
            // log.
            (
                mark(!live.opening(), rows.position, age_class(rows.position)),
                View::Rows(rows),
            )
        } else {
            let pinned = Arc::new(Pinned::new(live));
            let listings = Listings::new(store, &pinned, range, placement);
            (
                mark(live.opening(), pinned.position, pinned.segment),
                View::Log(pinned, listings),
            )
        };

        Self {
            store: store.clone(),
            view,
            mark,
            _hold: hold,
        }
    }

    /// Returns whether the store is still open, and has committed nothing since it was frozen.
    pub(super) fn is_current(&self) -> bool {
        let position = self.store.inner.shared.index().position;
        position == self.mark.position && !self.store.is_closed() && !self.store.has_failed()
    }

    fn continues(&self, earlier: Mark) -> bool {
        let histories = &self.store.inner.shared.histories;
        let id = earlier.history ^ VERIFIED;
        let proves = |id| history::proves(histories, id, earlier.position);
        // The log may have been converted to rows since.
        earlier.store == self.mark.store
            && earlier.position <= self.mark.position
            && (proves(id) || proves(!id))
    }

    /// Handles one request for the journals of `range`, and returns the encoded response.
    pub(super) async fn serve(
        self: Arc<Self>,
        range: u16,
        request: Request,
    ) -> Result<Bytes, String> {
        let failed = |error| format!("failed to list the journals: {error}");
        match (&self.view, request) {
            (_, Request::Continues(earlier)) => Ok(format::encode(&self.continues(earlier))),

            (View::Rows(rows), Request::List(offset)) => {
                // A store without totals is verified first, because the listing could not notice
                // that it has lost rows.
                let counted = self.store.scrub_rows(Purpose::Totals).await;
                counted.map_err(|error| error.to_string())?;
                Ok(format::encode(&rows.list(range, offset).await?))
            }
            (View::Rows(rows), Request::Read(wants)) => {
                Ok(format::encode(&rows.read(range, &wants).await?))
            }

            (View::Log(_, listings), Request::List(offset)) => {
                let page = listings.page(range, offset).await.map_err(failed)?;
                let page: Vec<_> = page
                    .iter()
                    .map(|(_, journal)| Listed::of(journal))
                    .collect();
                Ok(format::encode(&page))
            }
            (View::Log(pinned, listings), Request::Read(wants)) => {
                let journals = listings.find(range, &wants).await.map_err(failed)?;
                let mut excerpt = Excerpt::new(pinned.excerpt(journals.into_iter()), &wants);
                let read =
                    async move { Ok(format::encode(&read_piece(&mut excerpt, &wants).await?)) };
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
                .map(|located| (located.sequence, located.segment))
                .collect(),
            oldest_segment: runs.chain(located.map(|located| located.segment)).min(),
        }
    }
}

impl Want {
    /// Returns the sequence number up to which the events need not be read.
    pub(super) fn skipped(&self) -> u64 {
        self.known
            .as_ref()
            .filter(|_| self.is_continued)
            .map_or(0, |known| known.last)
    }
}

/// The number of a journal, the size of its events, and three fields of its [`Summary`].
pub(super) struct Outline {
    pub(super) number: u64,
    pub(super) bytes: u64,
    pub(super) deleted: u64,
    pub(super) last: u64,
    pub(super) is_state: bool,
}

/// The journals of one request. `spent` is the number of bytes that were read for it so far.
pub(super) trait Contents {
    /// Starts the next wanted journal.
    async fn open(&mut self, journal: &str, spent: usize) -> Result<Option<Outline>, ReadError>;

    /// Returns the first events of a span, or none if they are missing.
    async fn events(&mut self, span: Span, spent: usize) -> Result<Vec<Value>, ReadError>;

    async fn snapshots(
        &mut self,
        journal: &str,
        spent: usize,
    ) -> Result<Vec<(u64, Value)>, ReadError>;
}

/// Reads what the backup lacks of the wanted journals, in order, until about [`BLOCK_BYTES`] have
/// been read. The caller requests the remaining journals again.
pub(super) async fn read_piece(
    contents: &mut impl Contents,
    wants: &[Want],
) -> Result<Piece, String> {
    let mut changes = Vec::new();
    let mut bodies = Vec::new();
    let mut served = 0;
    let mut partial = None;
    let mut spent = 0;

    for want in wants {
        let copied = match copy(contents, want, &mut spent).await {
            // An app computes such a journal again if it is empty, so its damage need not fail the
            // backup.
            Err(error) if error.is_damage() && is_derived(&want.journal) => {
                tracing::warn!(journal = want.journal, %error, "a backup omits unreadable derived data");
                // The journal is recorded as empty and complete.
                Ok((emptied(want), Body::default(), true))
            }
            copied => copied,
        };
        let (change, body, is_complete) = copied.map_err(|error| describe_failure(want, &error))?;

        if is_complete {
            served += 1;
        } else {
            partial.clone_from(&change.summary);
        }
        // A journal that the backup already has in this state needs no change.
        if !is_complete || change.summary != want.known {
            changes.push(change);
            bodies.push(body);
        }

        // A piece can describe only one partial journal, with which the next request continues.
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

/// Describes why a journal cannot be read, with the remedy if it is damaged.
fn describe_failure(want: &Want, error: &ReadError) -> String {
    let text = format!("failed to read {:?}: {error}", want.journal);
    if error.is_damage() {
        format!("{text}; {}", remedy(&want.journal))
    } else {
        text
    }
}

/// Returns whether an app computes this journal again if it is empty.
fn is_derived(journal: &str) -> bool {
    let of_range = journal.strip_prefix("$range/");
    let name = of_range.and_then(|rest| rest.split_once('/'));
    matches!(name, Some((_, "key-digests" | "key-ages")))
}

fn emptied(want: &Want) -> Change {
    Change {
        journal: want.journal.clone(),
        summary: Some(Summary::default()),
        is_reset: true,
        has_snapshots: false,
    }
}

/// Copies what the backup lacks of a journal, or the first events of that. Also returns
/// whether the journal is complete.
///
/// `spent` counts the bytes that were read for the current request.
async fn copy(
    contents: &mut impl Contents,
    want: &Want,
    spent: &mut usize,
) -> Result<(Change, Body, bool), ReadError> {
    let missing = |sequence| ReadError::Missing {
        journal: want.journal.as_str().into(),
        sequence,
    };
    let outline = contents.open(&want.journal, *spent).await?;
    let Outline {
        number,
        bytes,
        deleted,
        last,
        is_state,
    } = outline.ok_or_else(|| missing(1))?;

    // The backup's events are kept only if the journal continues them. Unless the caller knows that
    // it does, the checksums must match. Otherwise the whole journal is copied again.
    let overlaps =
        |known: &Summary| known.deleted <= deleted && deleted < known.last && known.last <= last;
    let mut continued = want.known.clone().filter(overlaps);
    if let Some(known) = continued.as_ref().filter(|_| !want.is_continued) {
        // The known checksum starts after `known.deleted`, so it cannot be computed again once more
        // events have been deleted.
        let is_comparable = known.deleted == deleted && bytes <= COMPARED_BYTES_MAX;
        let mut span = Span::events(number, deleted + 1, known.last);
        let mut checksum = 0;
        while is_comparable && span.first <= span.last {
            let events = events(contents, span, spent)
                .await?
                .ok_or_else(|| missing(span.first))?;
            span.first += events.len() as u64;
            checksum = events.iter().fold(checksum, |sum, event| event.add_to(sum));
        }
        if !is_comparable || known.checksum != Some(checksum) {
            continued = None;
        }
    }

    let is_reset = continued.is_none();
    let mut summary = match continued {
        Some(continued) => Summary {
            deleted,
            is_state,
            // The checksum covers the events after `deleted`, so it is unknown once more events
            // have been deleted.
            checksum: continued.checksum.filter(|_| continued.deleted == deleted),
            ..continued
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

    // At least one event is copied even if the budget is spent, so each request makes progress.
    while summary.last < last && (body.events.is_empty() || *spent < BLOCK_BYTES) {
        let events = events(
            contents,
            Span::events(number, summary.last + 1, last),
            spent,
        )
        .await?;
        for event in events.ok_or_else(|| missing(summary.last + 1))? {
            summary.checksum = summary.checksum.map(|checksum| event.add_to(checksum));
            summary.last += 1;
            body.events.push(event);
        }
    }

    let is_complete = summary.last == last;
    // Snapshots are copied only with the last events, so that a restore never writes one before the
    // events that it covers. `has_snapshots` means that they replace those in the backup.
    let mut has_snapshots = false;
    if is_complete {
        let values = contents.snapshots(&want.journal, *spent).await?;
        *spent += values.iter().map(|(_, value)| value.size()).sum::<usize>();
        let sums = values.iter().map(|(at, value)| (*at, value.add_to(0)));
        let sums: Vec<_> = sums.collect();
        has_snapshots = sums != summary.snapshots;
        if has_snapshots {
            summary.snapshots = sums;
            body.snapshots = values;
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

/// Reads and counts the first events of a span, or returns `None` if there are none.
async fn events(
    contents: &mut impl Contents,
    span: Span,
    spent: &mut usize,
) -> Result<Option<Vec<Value>>, ReadError> {
    let events = contents.events(span, *spent).await?;
    *spent += events.iter().map(Value::size).sum::<usize>();
    Ok((!events.is_empty()).then_some(events))
}

/// The [`Contents`] of a log.
struct Excerpt {
    shared: Shared,
    /// What is likely to be read of each wanted journal.
    upcoming: Vec<Upcoming>,
    /// How many of them have been opened, and prefetched.
    opened: usize,
    covered: usize,
    prefetched: Prefetched,
    cursor: Option<Cursor>,
}

impl Excerpt {
    fn new(shared: Shared, wants: &[Want]) -> Self {
        let upcoming = |want: &Want| {
            let index = shared.index();
            let number = index.find(&want.journal)?;
            let journal = index.journal(number)?;
            Some(Upcoming {
                journal: number,
                events: want.skipped().max(journal.deleted).saturating_add(1)..u64::MAX,
                snapshots: journal.snapshots,
            })
        };
        Self {
            upcoming: wants
                .iter()
                .map(|want| upcoming(want).unwrap_or_default())
                .collect(),
            shared,
            opened: 0,
            covered: 0,
            prefetched: Prefetched::default(),
            cursor: None,
        }
    }

    fn value(&self, kind: u32, version: u32, payload: Bytes) -> Value {
        let name = self.shared.types().name(kind).map(|name| name.to_string());
        Value {
            name: name.unwrap_or_default(),
            version,
            payload,
        }
    }
}

impl Contents for Excerpt {
    async fn open(&mut self, journal: &str, spent: usize) -> Result<Option<Outline>, ReadError> {
        if self.opened == self.covered {
            let prefetch = Prefetch::new(
                &self.shared,
                &self.upcoming[self.opened..],
                BLOCK_BYTES - spent,
            )
            .await?;
            self.covered += prefetch.covered;
            self.prefetched = prefetch.run(&self.shared).await?;
        }
        self.opened += 1;
        self.cursor = None;
        let index = self.shared.index();
        Ok(index.find(journal).and_then(|number| {
            let journal = index.journal(number)?;
            let (deleted, last, is_state) = span(journal);
            let bytes = journal.runs.iter().map(|run| u64::from(run.bytes)).sum();
            Some(Outline {
                number,
                bytes,
                deleted,
                last,
                is_state,
            })
        }))
    }

    async fn events(&mut self, span: Span, _: usize) -> Result<Vec<Value>, ReadError> {
        self.cursor.take_if(|cursor| cursor.next() != span.first);
        let begin = || Cursor::new(span.journal, span.first).with(&self.prefetched);
        let cursor = self.cursor.get_or_insert_with(begin);
        let mut batch = Batch::default();
        let left = (span.last + 1 - span.first).min(8192) as usize;
        cursor
            .read(&self.shared, &mut batch, BLOCK_BYTES / 4, left)
            .await?;
        batch.truncate_at(span.last + 1);
        let events = batch.events().map(|(_, record)| {
            self.value(
                record.kind,
                record.version,
                Bytes::copy_from_slice(record.payload),
            )
        });
        Ok(events.collect())
    }

    async fn snapshots(&mut self, _: &str, _: usize) -> Result<Vec<(u64, Value)>, ReadError> {
        let mut values = Vec::new();
        for located in self.upcoming[self.opened - 1]
            .snapshots
            .into_iter()
            .flatten()
        {
            let (kind, version, payload) =
                read_snapshot_with(&self.shared, &self.prefetched, located).await?;
            values.push((located.sequence, self.value(kind, version, payload.into())));
        }
        Ok(values)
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
