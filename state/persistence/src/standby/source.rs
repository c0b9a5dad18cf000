//! Serves the next part of a log to its standby replicas.
//!
//! A *segment* is one file of the log, and a *frame* is one commit in it. A finished segment ends
//! with a *table*, which indexes its entries.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::time::{Instant, timeout_at};
use treewarden_base::duration::capped;

use super::StandbyError;
use super::message::{Answer, Ask, At, Next};
use crate::common::error::OpenError;
use crate::common::files::file_of;
use crate::common::history::{is_same, without_openings};
use crate::common::identity::{History, StoreId};
use crate::log::Shared;
use crate::log::format::frame::FrameKind;
use crate::log::format::header::{self, Header, Unreadable};
use crate::log::format::{VERSION, table};
use crate::log::scan::{Expected, frame_at};
use crate::log::source::{Buffered, Source as _};
use crate::pool::block_on;
use crate::storage::{Epoch, Reader, StorageError, StorageErrorKind};
use crate::store::{Inner, Store};

/// The approximate size of a response, in bytes. A response has at least one frame.
const BYTES: usize = 1 << 20;
/// The number of bytes that are read at a time.
const PIECE: usize = 64 << 10;

/// Serves the log of a store to its replicas. It does not keep the store open.
#[derive(Clone)]
pub struct Source {
    store: Weak<Inner>,
    id: StoreId,
    epoch: Epoch,
}

impl Source {
    /// Creates a source for `store`. It has no cost until a replica sends a request.
    #[must_use]
    pub fn new(store: &Store) -> Self {
        Self {
            store: Arc::downgrade(&store.inner),
            id: store.id(),
            epoch: store.inner.epoch,
        }
    }

    /// Returns the position after the store's last durable entry, or `None` if the store was
    /// closed.
    #[must_use]
    pub fn position(&self) -> Option<u64> {
        Some(self.store().ok()?.position())
    }

    /// Returns the epoch in which the store writes. See
    /// [`StoreReplica::epoch`](super::StoreReplica::epoch).
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Fences the store. See [`Store::fence`].
    pub fn fence(&self, by: &str) {
        if let Ok(store) = self.store() {
            store.fence(by);
        }
    }

    fn store(&self) -> Result<Store, StandbyError> {
        let inner = self.store.upgrade().ok_or(StandbyError::Closed)?;
        Ok(Store { inner })
    }

    /// Responds to the request of a [`StoreReplica`](super::StoreReplica). If the replica is up to
    /// date, waits up to `timeout` for new entries. This is cancel safe.
    ///
    /// # Errors
    ///
    /// See [`StandbyError`]. The replica may repeat its request.
    pub async fn answer(&self, ask: &[u8], timeout: Duration) -> Result<Vec<u8>, StandbyError> {
        let ask = Arc::new(Ask::decode(ask)?);
        let synced = ask.synced;
        let deadline = Instant::now() + capped(timeout);
        let mut written = self.store()?.written();
        loop {
            let position = *written.borrow_and_update();
            let (next, oldest) = {
                let store = self.store()?;
                let ask = ask.clone();
                let shared = store.inner.shared.clone();
                let look = move || next(&shared, ask.at.as_ref());
                let (next, oldest, common) = crate::store::blocking(&store, look).await?;
                store.record_replicated(common.min(synced));
                (next, oldest)
            };
            let is_over = next != Next::Nothing
                || !matches!(timeout_at(deadline, written.changed()).await, Ok(Ok(())));
            if is_over {
                let answer = Answer {
                    position,
                    oldest,
                    next,
                };
                return Ok(answer.encode());
            }
        }
    }
}

impl fmt::Debug for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Source({})", self.id)
    }
}

/// Returns the next part of the log, the oldest segment that is needed, and the position up to
/// which the replica is known to have the same entries.
fn next(shared: &Shared, at: Option<&At>) -> Result<(Next, u64, u64), StandbyError> {
    loop {
        let log = Log {
            store: shared.store,
            reader: &shared.reader,
            histories: &shared.histories,
            segments: shared.index().begun().clone(),
        };
        match log.next(at) {
            // Retry if a segment was retired in the meantime. Otherwise the file is really missing.
            Err(StandbyError::Storage(error))
                if error.kind == StorageErrorKind::NotFound
                    && *shared.index().begun() != log.segments => {}
            next => {
                let oldest = log.segments.keys().next().copied().unwrap_or_default();
                let next = next?;
                let common = at.map_or(0, |at| log.common(at, &next));
                return Ok((next, oldest.into(), common));
            }
        }
    }
}

/// Returns the response of one replica to another, from the segments with these `headers`.
pub(super) fn answer(
    reader: &Arc<dyn Reader>,
    headers: &[Header],
    position: u64,
    ask: &[u8],
) -> Result<Vec<u8>, StandbyError> {
    let ask = Ask::decode(ask)?;
    let segments = headers.iter();
    let segments = segments.map(|header| (header.segment as u32, header.position));
    let next = match headers.last() {
        None => Next::Nothing,
        Some(last) => {
            let log = Log {
                store: last.store,
                reader,
                histories: &last.histories,
                segments: segments.collect(),
            };
            log.next(ask.at.as_ref())?
        }
    };
    let answer = Answer {
        position,
        oldest: headers.first().map_or(0, |first| first.segment),
        next,
    };
    Ok(answer.encode())
}

/// A log at one point in time.
struct Log<'l> {
    store: StoreId,
    reader: &'l Arc<dyn Reader>,
    histories: &'l [History],
    /// The segments, with the first position of each.
    segments: BTreeMap<u32, u64>,
}

impl Log<'_> {
    /// Returns the next response for a replica that is at `at`, or that has no segment yet.
    fn next(&self, at: Option<&At>) -> Result<Next, StandbyError> {
        let Some(at) = at else {
            // A new replica starts with the oldest segment that still exists.
            return self.begin(0);
        };
        if let Some(position) = self.diverged_at(at) {
            return Ok(Next::Diverged { position });
        }

        let segment = at.segment as u32;
        if !self.segments.contains_key(&segment) {
            // The replica's segment has been retired, so continue with the next one.
            return self.begin(segment + 1);
        }

        // Another writer may have created a different segment with the same number.
        let header = self.header(segment)?;
        if header.epoch != at.epoch || history(&header) != at.history {
            let position = header.position;
            return Ok(Next::Diverged { position });
        }

        // The entries of this segment are void from the position at which the next one starts.
        let bound = self.segments.range(segment + 1..).next();
        let bound = bound.map(|(_, &first)| first);
        if let Some(position) = bound.filter(|bound| *bound < at.expected.position) {
            return Ok(Next::Void { position });
        }
        // This follows the check above, because a finished segment can have void entries too.
        if at.is_finished {
            return self.begin(segment + 1);
        }

        let (bytes, has_table) = self.frames(&header, at.expected, bound)?;
        match (bytes.is_empty(), bound) {
            // The replica is up to date.
            (true, None) => Ok(Next::Nothing),
            // The next segment has started, so this one gets no more entries.
            (true, Some(_)) => Ok(Next::Frames {
                bytes,
                is_end: true,
            }),
            (false, _) => Ok(Next::Frames {
                bytes,
                is_end: has_table,
            }),
        }
    }

    /// Returns the position before which the replica has the same entries as this log, given that
    /// its response is `next`. The replica's own position does not prove that.
    fn common(&self, at: &At, next: &Next) -> u64 {
        if matches!(next, Next::Diverged { .. }) {
            return 0;
        }
        let segment = at.segment as u32;
        match self.segments.range(segment + 1..).next() {
            Some((_, &bound)) => at.expected.position.min(bound),
            None if self.segments.contains_key(&segment) => at.expected.position,
            None => 0,
        }
    }

    /// Returns the position from which the replica has different events than this log, if any.
    fn diverged_at(&self, at: &At) -> Option<u64> {
        if at.store != self.store {
            return Some(0);
        }
        // The header of the replica's segment shows whether it belongs to another opening.
        let histories = without_openings(self.histories);
        let known = histories.iter().position(|one| is_same(one.id, at.history));
        let Some(known) = known else {
            return Some(histories.last().map_or(0, |last| last.first));
        };
        let next = histories.get(known + 1)?;
        (next.first < at.expected.position).then_some(next.first)
    }

    /// Returns the header of the first segment from `from` on.
    fn begin(&self, from: u32) -> Result<Next, StandbyError> {
        match self.segments.range(from..).next() {
            Some((&segment, _)) => Ok(Next::Segment(self.header(segment)?.encode())),
            None => Ok(Next::Nothing),
        }
    }

    fn header(&self, segment: u32) -> Result<Header, StandbyError> {
        let file = file_of(segment.into());
        let mut bytes = vec![0; header::LENGTH as usize];
        let read = self.reader.read(&file, 0, &mut bytes)?;
        Header::decode(&bytes[..read]).map_err(|error| match error {
            Unreadable::Damaged => damaged(segment.into(), 0),
            Unreadable::Newer { needs } => StandbyError::Open(OpenError::Newer {
                file,
                needs,
                understands: VERSION,
            }),
        })
    }

    /// Returns the raw bytes of the next frames, and whether they include the table. `bound` is the
    /// first position of the next segment, if there is one. No entries from there on are returned.
    fn frames(
        &self,
        header: &Header,
        from: Expected,
        bound: Option<u64>,
    ) -> Result<(Vec<u8>, bool), StorageError> {
        let place = header.place();
        let file = file_of(header.segment);
        let mut source = Buffered::new(self.reader.clone(), file, PIECE);
        let mut bytes = Vec::new();
        let mut expected = from;

        while bytes.len() < BYTES {
            let found = block_on(frame_at(place, &mut source, expected.offset))?;
            // `is_before` checks that the frame has the expected position and predecessor. The log
            // ends at the first frame that is missing or does not continue it.
            let Some(found) = found.filter(|found| expected.is_before(&found.head)) else {
                break;
            };
            // The next segment has replaced the entries from `bound` on. A frame without entries is
            // still valid there.
            let is_void = bound == Some(expected.position) && found.head.count > 0;
            if is_void {
                break;
            }

            // The padding is sent too, so that each frame gets the same offset in the replica.
            bytes.extend_from_slice(&found.bytes);
            expected = expected.behind(&found.head);
            bytes.resize((expected.offset - from.offset) as usize, 0);
            if found.head.kind == FrameKind::Table {
                // A trailer follows the table, and lets a reader find it from the end of the file.
                bytes.extend_from_slice(block_on(source.at(expected.offset, table::TRAILER))?);
                return Ok((bytes, true));
            }
        }
        Ok((bytes, false))
    }
}

pub(super) fn history(header: &Header) -> u64 {
    header.histories.last().map_or(0, |last| last.id)
}

pub(super) fn damaged(segment: u64, offset: u64) -> StandbyError {
    StandbyError::Damaged {
        file: file_of(segment),
        offset,
    }
}
