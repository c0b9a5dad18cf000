//! The files of a standby replica. They have the same bytes as those of the source, verified before
//! they are written.
//!
//! After each response, the files form a log that can take over, with all data that the replica has
//! ever had. Nothing is therefore truncated or removed before its replacement is durable here.
//!
//! A *segment* is one file of the log, and a *frame* is one commit in it. A finished segment ends
//! with a *table*, which indexes its entries. A *gap* consists of segments that the source has
//! deleted before the replica had them.

use std::fmt;
use std::time::Duration;

use tokio::time::Instant;

use super::StandbyError;
use super::message::{Answer, Ask, At, Next};
use super::source::{damaged, history};
use crate::common::error::OpenError;
use crate::common::files::{self, file_of, segment_of};
use crate::common::identity::random;
use crate::common::record::Kind;
use crate::log::end::{self, Recorder};
use crate::log::format::entry::Entry;
use crate::log::format::frame::{FrameHead, FrameKind, HEADER};
use crate::log::format::header::{self, Header, Unreadable};
use crate::log::format::{VERSION, table};
use crate::log::scan::{Expected, frame_at, scan};
use crate::log::source::Buffered;
use crate::log::survey::{PIECE, Survey, start_of};
use crate::log::{OnDamage, STANDBY, batch, gap};
use crate::pool::block_on;
use crate::storage::closing::claim;
use crate::storage::{DurableEnd, Epoch, FileName, Storage};

/// A standby replica, which follows the log of a store.
///
/// Its methods block on the storage. In an async program, call them in `spawn_blocking`.
pub struct StoreReplica {
    storage: Box<dyn Storage>,
    /// A random ID, so that a source can distinguish its replicas.
    id: u64,
    at: Option<Current>,
    /// The numbers of its log files.
    segments: Vec<u64>,
    /// The end of the replica's log while the current segment is not part of it. That is the case
    /// while the segment has no frame, follows a gap, or ends with a void frame.
    had: Option<u64>,
    /// The epoch of the last segment that is part of the log.
    epoch: u64,
    gap: Option<Gap>,
    source: Option<SourceSeen>,
    /// When the replica was last up to date, or when it was opened.
    caught_up_at: Instant,
    /// The high-water mark that was found on opening. A replica that has lost files fetches them
    /// again. It keeps this mark until then, so that it cannot take over without them.
    mark: Option<DurableEnd>,
    recorder: Recorder,
}

/// The segment that is being copied.
#[derive(Clone, Debug)]
struct Current {
    header: Header,
    file: FileName,
    /// The expected location of the next frame.
    expected: Expected,
    is_finished: bool,
}

/// Segments that the source retired before the replica had them. See [`gap`].
#[derive(Clone, Copy, Debug)]
struct Gap {
    /// The first segment after the gap.
    behind: u64,
    /// The last missing segment.
    missing: u64,
}

/// The state of the source in its last response.
#[derive(Clone, Copy, Debug)]
struct SourceSeen {
    position: u64,
}

/// The distance between a replica and its source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lag {
    /// The number of log entries that the replica lacks, as of the last response. An append to one
    /// journal is one entry.
    pub entries: u64,
    /// The replica has everything that the source had written this long ago. The age grows while
    /// the source does not respond.
    pub age: Duration,
}

impl StoreReplica {
    /// Opens the replica in `storage`, or creates one. An existing replica continues from its
    /// position.
    ///
    /// The storage may hold a former source, which was closed or whose machine has returned. It
    /// then becomes a replica of its successor, provided that it has no entries that the successor
    /// lacks.
    ///
    /// # Errors
    ///
    /// Fails if the storage fails, is in use, or holds something else, such as a backup.
    pub fn open(storage: impl Storage) -> Result<Self, StandbyError> {
        let mut storage: Box<dyn Storage> = Box::new(storage);
        // The check precedes the claim, so that a backup is left unchanged. The listing fails for a
        // new replica, whose directory the claim creates.
        if let Ok(files) = storage.list() {
            files::check(&files)?;
        }
        // The frames keep the epochs of their source, so this claim needs no minimum epoch.
        claim(&mut *storage, Epoch(0))?;

        // A crash may have interrupted a batch of frames, or left a gap open.
        block_on(batch::settle(&mut *storage))?;
        // `Incomplete` means that neither side of the gap is a complete log.
        let (files, is_incomplete) = match block_on(gap::settle(&mut *storage)) {
            Err(OpenError::Incomplete { .. }) => (storage.list()?, true),
            files => (files?, false),
        };

        // The marker identifies the files as a replica that has not taken over.
        let marker = marker();
        if !files.iter().any(|file| file.name == marker) {
            storage.create(&marker)?;
            // `create` may have preallocated space, which the marker does not need.
            storage.truncate(&marker, 0)?;
        }
        // A replica does not update index files, so they would keep the names of purged journals.
        for file in files.iter().filter(|file| file.name.is_index()) {
            storage.remove(&file.name)?;
        }

        // Incomplete files are not a log, so the replica starts again as after a gap.
        let whole = if is_incomplete { &[] } else { &files[..] };
        let mut survey = block_on(Survey::of(&mut *storage, OnDamage::Refuse))?;
        // The members are the segments that belong to the log.
        let members = block_on(survey.members(whole))?;
        let segments = files.iter().filter_map(|file| segment_of(&file.name));
        let mut copy = Self {
            id: random()?,
            at: None,
            segments: segments.collect(),
            had: is_incomplete.then_some(0),
            epoch: members.headers.last().map_or(0, |last| last.epoch),
            // No log precedes this gap, and no segment can close it. The first header from the
            // source replaces it with the real gap.
            gap: is_incomplete.then_some(Gap {
                behind: 0,
                missing: u64::MAX,
            }),
            source: None,
            caught_up_at: Instant::now(),
            mark: survey.mark.clone(),
            recorder: Recorder::default(),
            storage,
        };

        // A segment that was created but never used would conflict with the next one to be fetched.
        let last = members.headers.last().map_or(0, |last| last.segment);
        copy.remove(|segment| segment > last)?;
        if let Some(header) = members.headers.into_iter().next_back() {
            copy.at = Some(copy.resume_segment(&survey, header)?);
        }
        copy.storage.sync()?;
        Ok(copy)
    }

    /// Finds the end of the last segment. A last frame that a crash may have left only in the page
    /// cache is written again.
    fn resume_segment(&mut self, survey: &Survey, header: Header) -> Result<Current, StandbyError> {
        let place = header.place();
        let file = file_of(header.segment);
        let mut source = Buffered::new(self.storage.reader(), file.clone(), PIECE);
        let end = block_on(survey.scan(&header, start_of(&header), None, |_| {}));
        let end = end.map_err(|_| damaged(header.segment, 0))?;
        let expected = end.expected;

        // A table after the last frame means that the segment is complete, and needs no repair.
        let next_frame = block_on(frame_at(place, &mut source, expected.offset))?;
        let is_finished = next_frame.is_some_and(|frame| frame.head.kind == FrameKind::Table);

        if !is_finished {
            // The *mark* is the recorded durable end of the log. A frame that the mark covers is
            // durable, and a crash while rewriting it would lose it.
            let marked = self.mark.as_ref().filter(|mark| mark.file == file);
            let synced = marked.map_or(0, |mark| mark.length);
            // The last frame with entries is unproven if no later frame shows that it was durable.
            let rewritten = end.unproven.as_ref().filter(|_| synced != expected.offset);
            let from = rewritten.map_or(expected.offset, |frame| frame.offset);
            // This also removes a torn frame after the end.
            self.storage.truncate(&file, from)?;
            if let Some(frame) = rewritten {
                let mut bytes = frame.bytes.clone();
                // The zeros restore the frame's padding.
                bytes.resize((expected.offset - from) as usize, 0);
                self.storage.append(&file, from, &bytes)?;
            }
        }

        Ok(Current {
            header,
            file,
            expected,
            is_finished,
        })
    }

    /// Returns the position after the last durable entry that the replica would have if it took
    /// over now.
    ///
    /// If the source has deleted files that the replica needs, the position does not advance until
    /// the replica has all the data that replaces them.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.had.unwrap_or_else(|| self.fetched())
    }

    /// Returns the epoch of the writer of the last frame before [`position`](Self::position), or 0
    /// if there is none.
    ///
    /// Of two replicas, the one with the higher epoch must take over, because the other may have
    /// unacknowledged entries. The position decides only between equal epochs.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        Epoch(self.epoch)
    }

    /// Closes the replica for a writer that takes over in `term`.
    ///
    /// The next store that opens these files gets a higher [epoch](Self::epoch) than the writers of
    /// all earlier terms, including writers that this replica has never seen. From term 2^42 on,
    /// this holds only if the files were opened fewer times in the earlier term than the two terms
    /// differ.
    ///
    /// # Errors
    ///
    /// Fails if the storage fails.
    pub fn hand_over(mut self, term: u64) -> Result<(), StandbyError> {
        // The epoch also rises with each open, independently on each machine. Each term therefore
        // gets a range of 2^20 epochs.
        let spaced = term.min(1 << 42);
        self.storage
            .claim(Epoch((spaced << 20).saturating_add(term - spaced)))?;
        Ok(())
    }

    /// Returns the position of the next entry to fetch.
    fn fetched(&self) -> u64 {
        self.at.as_ref().map_or(0, |at| at.expected.position)
    }

    /// Returns how far the replica is behind, or `None` before the first response of its source.
    #[must_use]
    pub fn lag(&self) -> Option<Lag> {
        let source = self.source?;
        Some(Lag {
            entries: source.position.saturating_sub(self.position()),
            age: self.caught_up_at.elapsed(),
        })
    }

    /// Returns the next request for [`Source::answer`](super::Source::answer).
    #[must_use]
    pub fn ask(&self) -> Vec<u8> {
        let at = self.at.as_ref().map(|at| At {
            store: at.header.store,
            segment: at.header.segment,
            epoch: at.header.epoch,
            history: history(&at.header),
            expected: at.expected,
            is_finished: at.is_finished,
        });
        let ask = Ask {
            copy: self.id,
            synced: self.position().min(self.fetched()),
            at,
        };
        ask.encode()
    }

    /// Responds to the request of another replica, at once and from this replica's own data.
    ///
    /// # Errors
    ///
    /// See [`StandbyError`].
    pub fn answer(&mut self, ask: &[u8]) -> Result<Vec<u8>, StandbyError> {
        let mut files = self.storage.list()?;
        let reader = self.storage.reader();
        if let Some(gap) = self.gap {
            files.retain(|file| segment_of(&file.name) < Some(gap.behind));
        }
        let members = block_on(Survey::new(reader.clone(), OnDamage::Refuse).members(&files))?;
        super::source::answer(&reader, &members.headers, self.position(), ask)
    }

    /// Verifies a response and writes it durably.
    ///
    /// # Errors
    ///
    /// See [`StandbyError`]. After a storage error, open the replica again. After other errors, it
    /// remains usable.
    pub fn take(&mut self, answer: &[u8]) -> Result<(), StandbyError> {
        let asked_at = Instant::now();
        let answer = Answer::decode(answer)?;
        let mut oldest = None;
        let has_frames = matches!(&answer.next, Next::Frames { bytes, .. } if !bytes.is_empty());
        match answer.next {
            Next::Nothing => {}
            Next::Segment(header) => self.begin(&header)?,
            Next::Frames { bytes, is_end } => oldest = self.append_frames(&bytes, is_end)?,
            Next::Void { position } => self.end_at(position)?,
            Next::Diverged { position } => return Err(StandbyError::Diverged { position }),
        }
        self.storage.sync()?;
        if let Some(oldest) = oldest {
            self.adopt_segment(oldest, answer.oldest)?;
        }
        if has_frames {
            self.record_end();
        }
        self.source = Some(SourceSeen {
            position: answer.position,
        });
        if self.position() >= answer.position {
            self.caught_up_at = asked_at;
        }
        Ok(())
    }

    /// Records the end of the current segment, once that segment is part of the log.
    fn record_end(&mut self) {
        let Some(at) = self.at.as_ref().filter(|_| self.had.is_none()) else {
            return;
        };
        let header = &at.header;
        let length = at.expected.offset;
        let is_reached = |mark: &DurableEnd| end::reaches(mark, header, length);
        if self.mark.as_ref().is_none_or(is_reached) {
            let writer = (header.store, Epoch(header.epoch));
            block_on(
                self.recorder
                    .record(&mut *self.storage, writer, &at.file, length),
            );
        }
    }

    /// Makes the current segment part of the log, unless a gap is still open. The segment must have
    /// durable frames, and the log must need no segment before `oldest`.
    fn adopt_segment(&mut self, oldest: u64, oldest_of_source: u64) -> Result<(), StandbyError> {
        if let Some(Gap { behind, missing }) = self.gap {
            if missing > 0 && oldest <= missing {
                return Ok(());
            }
            let before = self.segments.extract_if(.., |segment| *segment < behind);
            block_on(gap::close(&mut *self.storage, behind, before))?;
            self.gap = None;
        }
        self.had = None;
        self.epoch = self.at.as_ref().map_or(0, |at| at.header.epoch);
        // Use the header and not a `Retired` entry. The source may have sent that entry before its
        // sync, and could still lose it.
        let by_header = self.at.as_ref().map_or(0, |at| at.header.oldest);
        self.remove(|segment| segment < by_header.min(oldest_of_source))
    }

    /// Records a gap if the segment with this header does not continue the replica's log.
    fn note_gap(&mut self, header: &Header) -> Result<(), StandbyError> {
        // `missing` is 0 if the segment has no predecessor. `behind` is the first segment after a
        // gap, or 0 if the replica has no log before the gap.
        let missing = header.previous;
        let first_after_gap = self.gap.map_or(0, |gap| gap.behind);
        let has_previous = missing >= first_after_gap && self.segments.contains(&missing);
        // Only the first segment of a log has no predecessor. The source sends a replica only
        // segments after its current one, so this replica has no earlier segment.
        let is_first = missing == 0 && self.gap.is_none();
        // Having the predecessor is not enough, because the source may have retired it before the
        // replica had fetched all of its entries.
        if is_first || has_previous && self.fetched() >= header.position {
            return Ok(());
        }

        let behind = match self.gap {
            // The segments that were fetched after the previous gap can never become a complete
            // log.
            Some(Gap { behind, .. }) => {
                // `remove` spares the current segment, so there must be none. The marker of the
                // previous gap stays valid.
                self.at = None;
                self.remove(|segment| segment >= behind)?;
                self.storage.sync()?;
                behind
            }
            None => {
                // A first segment without a frame is not a log to fall back to.
                let has_log =
                    self.segments.len() > 1 || self.at.as_ref().is_some_and(Current::is_used);
                if !has_log {
                    self.at = None;
                    self.remove(|_| true)?;
                }
                let behind = if has_log { header.segment } else { 0 };
                // The marker must be durable before the caller creates the segment.
                gap::mark(&mut *self.storage, behind)?;
                behind
            }
        };
        self.gap = Some(Gap { behind, missing });
        Ok(())
    }

    fn begin(&mut self, bytes: &[u8]) -> Result<(), StandbyError> {
        let header = Header::decode(bytes).map_err(|error| match error {
            Unreadable::Damaged => damaged(0, 0),
            Unreadable::Newer { needs } => StandbyError::Open(OpenError::Newer {
                file: file_of(0),
                needs,
                understands: VERSION,
            }),
        })?;
        self.had = Some(self.position());
        self.note_gap(&header)?;
        let file = file_of(header.segment);
        self.storage.create(&file)?;
        self.segments.push(header.segment);
        self.storage.append(&file, 0, bytes)?;
        // Nothing may be written to a segment before its header is durable.
        self.storage.sync()?;
        let expected = start_of(&header);
        self.at = Some(Current {
            header,
            file,
            expected,
            is_finished: false,
        });
        Ok(())
    }

    /// Verifies and appends frames. If the current segment has a frame, returns the oldest segment
    /// that the log is known to need. If `is_end` is set, the source has no further frames for the
    /// segment, and `bytes` may end with its table.
    fn append_frames(&mut self, bytes: &[u8], is_end: bool) -> Result<Option<u64>, StandbyError> {
        let Some(at) = &mut self.at else {
            return Err(StandbyError::NotUnderstood);
        };

        let from = at.expected.offset;
        let mut oldest = at.header.oldest;
        let mut frame_ends = Vec::new();
        let end = check(at, bytes, |mut body, end| {
            frame_ends.push(end);
            // A gap closes with the entry that retires the missing segments.
            while self.gap.is_some()
                && let Some((entry, _)) = Entry::take(&mut body)
            {
                if entry.kind == Kind::Retired {
                    oldest = oldest.max(entry.sequence);
                }
            }
        });
        let end = end.ok_or_else(|| damaged(at.header.segment, from))?;

        let (frames, table) = bytes.split_at((end.offset - from) as usize);
        // A frame *proves* that all earlier frames were durable, and so does a table. Neither may
        // reach the disk before the frames that it proves. The caller syncs after the last frame.
        match frame_ends[..] {
            [] => {}
            [_] => self.storage.append(&at.file, from, frames)?,
            [middle, _] => {
                let (first, second) = frames.split_at((middle - from) as usize);
                self.storage.append(&at.file, from, first)?;
                self.storage.sync()?;
                self.storage.append(&at.file, middle, second)?;
            }
            // A sync for each frame would be slow. `batch` first writes a durable note, with which
            // an open can tell a partial write from damage.
            _ => batch::write(&mut *self.storage, at.header.segment, from, frames)?,
        }
        if is_end {
            at.finish(&mut *self.storage, end.offset, table)?;
        }

        at.expected = end;
        at.is_finished = is_end;
        Ok(at.is_used().then_some(oldest))
    }

    /// Ends the current segment at `position`. The entries after it are kept, because they may have
    /// been acknowledged. They remain valid until the next segment has them again.
    fn end_at(&mut self, position: u64) -> Result<(), StandbyError> {
        let reader = self.storage.reader();
        let had = self.position();
        let Some(at) = &mut self.at else {
            return Err(StandbyError::NotUnderstood);
        };
        let mut source = Buffered::new(reader, at.file.clone(), PIECE);
        let place = at.header.place();
        let start = start_of(&at.header);
        let end = block_on(scan(place, &mut source, start, Some(position), |_| {}));
        let end = end.map_err(|_| StandbyError::Diverged { position })?;
        at.expected = end.expected;
        at.is_finished = true;
        self.had = Some(had);
        Ok(())
    }

    fn remove(&mut self, is_needless: impl Fn(u64) -> bool) -> Result<(), StandbyError> {
        let current = self.at.as_ref().map(|at| at.header.segment);
        let needless = |segment: &u64| is_needless(*segment) && Some(*segment) != current;
        for segment in self.segments.extract_if(.., |segment| needless(segment)) {
            self.storage.remove(&file_of(segment))?;
        }
        Ok(())
    }
}

impl Current {
    /// Ends the file after its frames, which reach the offset `end`, and appends its table.
    fn finish(
        &self,
        storage: &mut dyn Storage,
        end: u64,
        table: &[u8],
    ) -> Result<(), StandbyError> {
        storage.sync()?;
        // Preallocated space after the table would hide its trailer.
        storage.truncate(&self.file, end)?;

        // Skip a table that a later writer has added. It can describe entries of the next segment,
        // which the replica may never receive.
        let head = FrameHead::length_claimed(table)
            .and_then(|length| FrameHead::check(self.header.place(), end, table.get(..length)?));
        if head.is_some_and(|head| head.epoch == self.header.epoch) {
            storage.append(&self.file, end, table)?;
        }
        Ok(())
    }

    /// Returns whether the segment has a frame.
    fn is_used(&self) -> bool {
        self.expected.offset > header::LENGTH
    }
}

/// Verifies that `bytes` are the next frames of the segment, and returns their end, or `None` if
/// they are not. `visit` gets the entries and the end offset of each frame.
fn check(at: &Current, mut bytes: &[u8], mut visit: impl FnMut(&[u8], u64)) -> Option<Expected> {
    let place = at.header.place();
    let mut expected = at.expected;
    while !bytes.is_empty() {
        let length = FrameHead::length_claimed(bytes)?;
        let head = FrameHead::check(place, expected.offset, bytes.get(..length)?)?;
        if !expected.is_before(&head) {
            return None;
        }
        let end = head.end(expected.offset);
        let rest = bytes.get((end - expected.offset) as usize..)?;
        if head.kind == FrameKind::Table {
            let is_whole = table::find(place, rest, end) == Some(expected.offset);
            return is_whole.then_some(expected);
        }
        visit(&bytes[HEADER..length], end);
        expected = expected.behind(&head);
        bytes = rest;
    }
    Some(expected)
}

fn marker() -> FileName {
    FileName::new(STANDBY).expect("a valid name")
}

impl fmt::Debug for StoreReplica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StoreReplica")
            .field("position", &self.position())
            .finish_non_exhaustive()
    }
}
