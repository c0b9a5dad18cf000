//! Reads the files of a log to find its segments and build its index. It does not change the log.
//!
//! A segment's *table* is its last frame, and summarizes it for the index. A segment without one is
//! *scanned*, which reads all its frames. The last frame of the log is *unproven* if no later frame
//! shows that it was synced. A segment is *retired* once compaction has copied its live data.

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;

use super::chain::{self, Candidate};
use super::end;
use super::format::entry::Entry;
use super::format::frame::{FrameKind, HEADER};
use super::format::header::{self, Header, Unreadable};
use super::format::{ChecksumSeed, VERSION, table};
use super::index::{Deferred, Index, Mark, Spill, Touched};
use super::scan::{End, Expected, Found, ScanError, frame_at, scan, scan_untorn};
use super::source::{Buffered, Source};
use crate::common::error::other_store;
use crate::common::error::{Damage, DamageKind, OpenError};
use crate::common::files::{file_of, segment_of};
use crate::common::record::Kind;
use crate::common::types::Types;
use crate::storage::closing::Cancellation;
use crate::storage::{DurableEnd, FileInfo, Reader, Storage, StorageError};

/// Bytes that a scan reads at a time.
pub(crate) const PIECE: usize = 256 << 10;
/// Bytes that are read for a header and the head of the first frame.
const FRONT: usize = 8 << 10;
/// Bytes that are read from the end of a segment to find its table.
const BACK: usize = 32 << 10;

/// Statistics about the opening of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Opened {
    /// Segments that had no table and were read as a whole.
    pub(crate) scanned: u64,
    /// Bytes of an unfinished append that were dropped.
    pub(crate) torn: u64,
}

/// A segment that was scanned and has no table yet.
pub(crate) struct Untabled {
    pub(crate) number: u64,
    pub(crate) place: ChecksumSeed,
    pub(crate) end: Expected,
    pub(crate) touched: Touched,
}

/// What to do about damage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnDamage {
    /// Fail with an error.
    Refuse,
    /// Accept damage at exactly this position, and end the log there.
    GiveUpFrom(u64),
    /// End the log at any damage, and record the damage.
    EndThere,
}

/// The settings of a survey, and its results so far.
pub(crate) struct Survey {
    pub(crate) reader: Arc<dyn Reader>,
    pub(crate) index: Index,
    pub(crate) types: Types,
    pub(crate) untabled: Vec<Untabled>,
    pub(crate) opened: Opened,
    on_damage: OnDamage,
    /// Whether the entries of segments with a table are read as well.
    pub(crate) reads_all: bool,
    pub(crate) has_given_up: bool,
    /// The damage that was recorded with [`OnDamage::EndThere`].
    pub(crate) damages: Vec<Damage>,
    /// See [`Storage::is_replicated`].
    pub(crate) is_replicated: bool,
    /// The high-water mark that the log has to reach.
    pub(crate) mark: Option<DurableEnd>,
    /// Whether a log is known to have existed, even without a mark.
    pub(crate) expects_log: bool,
    /// Checked before each segment.
    pub(crate) cancellation: Cancellation,
    /// The listed length of each segment.
    lengths: BTreeMap<u64, u64>,
}

/// The segments that belong to a log, and the stray ones.
pub(crate) struct Members {
    /// The segments of the log, in order.
    pub(crate) headers: Vec<Header>,
    strays: Vec<u64>,
    /// The predecessor of the first segment, if it had one.
    pub(super) missing: Option<u64>,
    highest: u64,
}

/// The segments of a log, and where it ends.
pub(crate) struct Segments {
    /// The segments of the log, in order.
    pub(crate) headers: Vec<Header>,
    /// The segments after the damage at which the log was ended.
    pub(crate) given_up: Vec<u64>,
    /// The segments that were never used, or are no longer needed.
    pub(crate) strays: Vec<u64>,
    /// The highest of all segment numbers.
    pub(crate) highest: u64,
    /// The end of the last segment, or `None` if there is no segment.
    pub(crate) end: Option<End>,
}

impl Survey {
    pub(crate) fn new(reader: Arc<dyn Reader>, on_damage: OnDamage) -> Self {
        Self {
            reader,
            index: Index::default(),
            types: Types::default(),
            untabled: Vec::new(),
            opened: Opened::default(),
            on_damage,
            reads_all: false,
            has_given_up: false,
            damages: Vec::new(),
            is_replicated: false,
            mark: None,
            expects_log: false,
            cancellation: Cancellation::default(),
            lengths: BTreeMap::new(),
        }
    }

    /// Creates a survey that also uses what the storage knows about its files.
    pub(crate) async fn of(
        storage: &mut dyn Storage,
        on_damage: OnDamage,
    ) -> Result<Self, StorageError> {
        Ok(Self {
            is_replicated: storage.is_replicated(),
            mark: storage.io().recorded_end().await?,
            ..Self::new(storage.reader(), on_damage)
        })
    }

    /// Returns a survey with the same settings that has not found anything yet.
    pub(super) fn unused(&self) -> Self {
        Self {
            reads_all: self.reads_all,
            is_replicated: self.is_replicated,
            mark: self.mark.clone(),
            expects_log: self.expects_log,
            cancellation: self.cancellation.clone(),
            ..Self::new(self.reader.clone(), self.on_damage)
        }
    }

    /// Finds the segments, and fills the index.
    pub(crate) async fn run(&mut self, files: &[FileInfo]) -> Result<Segments, OpenError> {
        let members = self.members(files).await?;
        self.run_from(files, members, None, None).await
    }

    /// Fills the index. `covered` is the last segment that the index already has, with its end if
    /// no other segment follows.
    ///
    /// `spill` lets the survey move journals to index files. Without it, the index stays in memory.
    pub(super) async fn run_from(
        &mut self,
        files: &[FileInfo],
        members: Members,
        covered: Option<(u64, Option<End>)>,
        spill: Option<Spill<'_>>,
    ) -> Result<Segments, OpenError> {
        let Members {
            mut headers,
            strays,
            missing,
            highest,
        } = members;

        let (end, usable_count) = self.index_segments(&headers, covered, spill).await?;
        // The unproven frame is applied later, without I/O, so its journals must be loaded now.
        if let Some(unproven) = end.as_ref().and_then(|end| end.unproven.as_ref()) {
            self.prepare_frame(unproven.body()).await?;
        }
        // If the log was ended at damage, the later segments no longer belong to it.
        let given_up = headers.split_off(usable_count);

        // The first segment's predecessor may be absent only if it was retired. The entry that
        // retires it may be in the unproven frame, so `oldest` is updated first.
        self.apply_retirements(end.as_ref().and_then(|end| end.unproven.as_ref()));
        let missing = missing.filter(|missing| *missing >= self.index.oldest);
        let is_usable = missing.is_none();
        self.check_end(files, headers.last().zip(end.as_ref()), is_usable)?;
        if let Some(missing) = missing {
            let damage = Damage::new(missing, 0, "later log files build on it");
            // `note` fails the survey unless the mode is `OnDamage::EndThere`.
            self.note(damage.of_kind(DamageKind::Missing))?;
        }

        // The high-water mark may name a segment that has been lost. If that loss was accepted, its
        // number is still not used again.
        let marked = self.mark.as_ref().and_then(|mark| segment_of(&mark.file));
        let highest = highest.max(marked.filter(|_| self.has_given_up).unwrap_or(0));

        Ok(Segments {
            headers,
            given_up: given_up.iter().map(|header| header.segment).collect(),
            strays,
            highest,
            end,
        })
    }

    /// Checks that the log has not lost its end. If `is_usable`, the remainder is a complete log,
    /// and the loss can be accepted.
    fn check_end(
        &mut self,
        files: &[FileInfo],
        newest: Option<(&Header, &End)>,
        is_usable: bool,
    ) -> Result<(), OpenError> {
        if self.has_given_up || !self.damages.is_empty() {
            // The log ends at damage that is already known.
            return Ok(());
        }
        let reached = newest.map(|(header, end)| (header, end.expected.offset));
        let loss = match &self.mark {
            Some(mark) => end::loss(mark, files, reached),
            None => (self.expects_log && newest.is_none()).then(|| end::total_loss(files)),
        };
        let Some(mut loss) = loss else {
            return Ok(());
        };
        let position = newest.map_or(0, |(_, end)| end.expected.position);
        if is_usable && self.on_damage == OnDamage::GiveUpFrom(position) {
            tracing::warn!(%loss, position, "accepted the loss of the end of the log, as requested");
            self.has_given_up = true;
            return Ok(());
        }
        if !is_usable {
            loss.what += "; the remaining files are not a complete log without that data";
        }
        self.note(loss.at_position(is_usable.then_some(position)))
    }

    /// Returns the segments that belong to the log, without reading their entries.
    pub(crate) async fn members(&mut self, files: &[FileInfo]) -> Result<Members, OpenError> {
        let mut found = self.find(files).await?;
        let highest = found.keys().next_back().copied().unwrap_or_default();
        let chain = loop {
            match chain::follow(&found) {
                Ok(chain) => break chain,
                Err(chain::HeaderDamaged(number)) => {
                    self.note(Damage::new(number, 0, "its header is unreadable"))?;
                    // The earlier segments may be intact.
                    found.split_off(&number);
                }
            }
        };
        let header = |number| found.remove(number)?.header.ok();
        Ok(Members {
            headers: chain.members.iter().filter_map(header).collect(),
            strays: chain.strays,
            missing: chain.missing,
            highest,
        })
    }

    /// Records damage and continues if the mode is `EndThere`. Fails otherwise.
    fn note(&mut self, damage: Damage) -> Result<(), OpenError> {
        if self.on_damage != OnDamage::EndThere {
            return Err(self.refusal(damage));
        }
        self.damages
            .push(damage.served_by_replica(self.is_replicated));
        Ok(())
    }

    fn refusal(&self, damage: Damage) -> OpenError {
        OpenError::Damaged(damage.served_by_replica(self.is_replicated))
    }

    /// Scans a segment from `start` on, with the rules for torn writes that fit the storage.
    pub(crate) async fn scan(
        &self,
        header: &Header,
        start: Expected,
        bound: Option<u64>,
        visit: impl FnMut(&Found),
    ) -> Result<End, ScanError> {
        let place = header.place();
        let mut source = self.source(header.segment);
        if self.is_replicated {
            let length = self.length(header.segment);
            scan_untorn(place, &mut source, start, bound, length, visit).await
        } else {
            scan(place, &mut source, start, bound, visit).await
        }
    }

    fn length(&self, segment: u64) -> u64 {
        self.lengths.get(&segment).copied().unwrap_or_default()
    }

    /// Reads the header of each segment, and returns the candidates for the log by number. A used
    /// segment of another store, or one whose header has another number, counts as damage.
    async fn find(&mut self, files: &[FileInfo]) -> Result<BTreeMap<u64, Candidate>, OpenError> {
        let mut found = BTreeMap::new();
        let mut store = None;
        for file in files {
            let Some(number) = segment_of(&file.name) else {
                continue;
            };

            self.lengths.insert(number, file.length);
            let mut source = Buffered::new(self.reader.clone(), file_of(number), FRONT);
            let header = Header::decode(source.at(0, header::LENGTH as usize).await?);
            // A segment is *used* if a frame was written after its header.
            let is_used = match &header {
                Ok(header) => {
                    let first = frame_at(header.place(), &mut source, header::LENGTH).await?;
                    // A damaged first frame must not make the segment look unused, because an
                    // unused segment is removed.
                    let is_used = first.is_some() || self.is_damaged_at_the_front(header).await?;

                    // The first used segment determines the store. An unused one has no
                    // acknowledged data, so its identity does not matter.
                    if is_used {
                        let store = *store.get_or_insert(header.store);
                        if store != header.store || header.segment != number {
                            let damage = other_store(&file.name, store, header.store);
                            // `note` fails the survey unless the mode is `OnDamage::EndThere`.
                            self.note(damage)?;
                            continue;
                        }
                    }
                    is_used
                }
                // This is not damage, so it fails in every mode.
                Err(Unreadable::Newer { needs }) => {
                    return Err(OpenError::Newer {
                        file: file.name.clone(),
                        needs: *needs,
                        understands: VERSION,
                    });
                }
                // Frames cannot be verified without the header. `is_blank` decides whether this is
                // damage.
                Err(Unreadable::Damaged) => false,
            };

            // An unreadable header is harmless in a blank segment, whose creation was interrupted.
            let is_blank = if self.is_replicated {
                // Nothing is preallocated, and a header of full length was not torn.
                file.length < header::LENGTH
            } else {
                !is_used && is_blank(&mut source).await?
            };

            let candidate = Candidate {
                header,
                is_used,
                is_blank,
            };
            found.insert(number, candidate);
        }

        Ok(found)
    }

    /// Returns whether valid frames follow an invalid first frame.
    async fn is_damaged_at_the_front(&self, header: &Header) -> Result<bool, OpenError> {
        match self.scan(header, start_of(header), None, |_| {}).await {
            Ok(end) => Ok(end.has_frames),
            Err(ScanError::Damaged { .. }) => Ok(true),
            Err(ScanError::Storage(error)) => Err(error.into()),
        }
    }

    /// Fills the index from all segments. Returns the end of the last usable segment, and the
    /// number of segments up to the point at which the log was given up.
    ///
    /// See [`run_from`](Self::run_from) for `covered` and `spill`.
    async fn index_segments(
        &mut self,
        headers: &[Header],
        covered: Option<(u64, Option<End>)>,
        mut spill: Option<Spill<'_>>,
    ) -> Result<(Option<End>, usize), OpenError> {
        // Segment numbers start at 1, so the default of 0 covers nothing.
        let (covered, mut end) = covered.unwrap_or_default();
        for (at, header) in headers.iter().enumerate() {
            // When the index has a checkpoint, `headers` omits the segments before `covered`.
            if header.segment == covered {
                continue;
            }

            self.cancellation.check()?;
            // `spill` moves the journals to an index file only if they need too much memory.
            if let Some(spill) = &mut spill {
                Box::pin(self.spill(spill, headers.len() - at)).await?;
            }

            self.index.oldest = self.index.oldest.max(header.oldest);
            self.index.format = header.format;
            self.index.begin(header.segment as u32, header.position);

            // `bound` is the position at which the next segment starts, and so at which this one
            // must end. A table does not show damage in the entries, so a segment that is known to
            // be damaged is scanned to find its usable end.
            let bound = headers.get(at + 1).map(|next| next.position);
            let table = if self.is_found_damaged(header, bound).await? {
                None
            } else {
                self.read_table(header, bound).await?
            };
            let segment_end = match table {
                Some(end) => end,
                None => self.read_entries(header, bound).await?,
            };

            self.index.finish(
                header.segment as u32,
                segment_end.expected.offset - header::LENGTH,
            );
            end = Some(segment_end);
            // The log ends at damage in this segment.
            if self.has_given_up {
                return Ok((end, at + 1));
            }
        }

        Ok((end, headers.len()))
    }

    /// Returns whether the entries of a segment are damaged, which its table would hide. They are
    /// read only if `reads_all` is set, or if the log is to be given up in this segment.
    async fn is_found_damaged(
        &self,
        header: &Header,
        bound: Option<u64>,
    ) -> Result<bool, OpenError> {
        let positions = header.position..=bound.unwrap_or(u64::MAX);
        let is_named =
            matches!(self.on_damage, OnDamage::GiveUpFrom(from) if positions.contains(&from));
        if !self.reads_all && !is_named {
            return Ok(false);
        }
        match self.scan(header, start_of(header), bound, |_| {}).await {
            Ok(_) => Ok(false),
            Err(ScanError::Damaged { .. }) => Ok(true),
            Err(ScanError::Storage(error)) => Err(error.into()),
        }
    }

    /// Applies the retirements in the unproven last frame, because those segments may already be
    /// removed. The other entries of that frame are applied when it has been written again.
    fn apply_retirements(&mut self, unproven: Option<&Found>) {
        let mut body = unproven.map(Found::body).unwrap_or_default();
        while let Some((entry, _)) = Entry::take(&mut body) {
            if entry.kind == Kind::Retired {
                self.index.oldest = self.index.oldest.max(entry.sequence);
            }
        }
    }

    /// Returns the table of a segment, if it is intact and ends at `bound`.
    pub(super) async fn find_table(
        &self,
        header: &Header,
        bound: Option<u64>,
    ) -> Result<Option<Found>, OpenError> {
        let place = header.place();
        let length = self.length(header.segment);
        let Some(at) = length.checked_sub(table::TRAILER as u64) else {
            return Ok(None);
        };
        // One read fetches the trailer together with a small table.
        let mut source = Buffered::new(self.reader.clone(), file_of(header.segment), BACK);
        source.at(length.saturating_sub(BACK as u64), BACK).await?;
        let Some(offset) = table::find(place, source.at(at, table::TRAILER).await?, at) else {
            return Ok(None);
        };
        let is_good = |found: &Found| {
            found.head.kind == FrameKind::Table
                && bound.is_none_or(|bound| bound == found.head.position)
        };
        Ok(frame_at(place, &mut source, offset).await?.filter(is_good))
    }

    async fn read_table(
        &mut self,
        header: &Header,
        bound: Option<u64>,
    ) -> Result<Option<End>, OpenError> {
        let Some(found) = self.find_table(header, bound).await? else {
            return Ok(None);
        };
        self.prepare_table(found.body()).await?;
        let offset = found.offset;
        let start = offset + HEADER as u64;
        let segment = header.segment as u32;
        let index = &mut self.index;
        let types = &mut self.types;
        if table::decode(index, types, segment, start, found.body()).is_none() {
            let what = "its index table has a valid checksum, but is malformed";
            return Err(self.refusal(Damage::new(header.segment, offset, what)));
        }
        Ok(Some(found.end_of_table()))
    }

    /// Adds the proven entries of a segment to the index without using its table.
    ///
    /// An entry is *proven* if a later frame or the next segment shows that it was durable. `bound`
    /// is the first position of the next segment, if there is one.
    async fn read_entries(
        &mut self,
        header: &Header,
        bound: Option<u64>,
    ) -> Result<End, OpenError> {
        let number = header.segment;

        // The scan borrows `self`, so the parts that its visitor changes are moved out.
        let mut index = take(&mut self.index);
        let mut types = take(&mut self.types);
        let mut malformed = None;
        // With index files, applying an entry can need I/O, which the visitor cannot await. Such
        // entries are collected, and applied after the scan.
        let mut deferred = Deferred::default();
        let scanned = self
            .scan(header, start_of(header), bound, |found| {
                let indexed =
                    index_frame(&mut index, &mut types, &mut deferred, number as u32, found);
                if let Err(offset) = indexed {
                    malformed.get_or_insert(MalformedEntry {
                        offset,
                        frame_position: Some(found.head.position),
                    });
                }
            })
            .await;
        self.index = index;
        self.types = types;

        let end = match scanned {
            Ok(end) => end,
            Err(ScanError::Storage(error)) => return Err(error.into()),
            Err(ScanError::Damaged { expected, next }) => {
                // This fails unless `OnDamage` allows giving up the rest of the log.
                self.end_at_damage(number, expected, next)?
            }
        };

        // A malformed entry is refused in every mode. The index may already have later entries, so
        // the log cannot be ended there.
        let malformed_deferred = self.apply(deferred).await?.map(|offset| MalformedEntry {
            offset,
            frame_position: None,
        });
        if let Some(entry) = malformed.or(malformed_deferred) {
            let what = "an entry has a valid checksum, but is malformed";
            let damage = Damage::new(number, entry.offset, what).at_position(entry.frame_position);
            return Err(self.refusal(damage));
        }

        self.record_scan(header, &end);
        Ok(end)
    }

    /// Ends the log before the damaged frame at `expected`, or fails if [`OnDamage`] forbids that.
    /// `next` is the offset of the next valid frame.
    fn end_at_damage(
        &mut self,
        number: u64,
        expected: Expected,
        next: Option<u64>,
    ) -> Result<End, OpenError> {
        let offset = expected.offset;
        let position = expected.position;
        if self.on_damage == OnDamage::GiveUpFrom(position) {
            tracing::warn!(file = %file_of(number), offset, position, "deleted the log from the damage on, as requested");
        } else {
            let what = match next {
                Some(next) => format!(
                    "a frame that was already durable is invalid, and the next good bytes begin at {next}"
                ),
                None => "a frame that was already durable is invalid".into(),
            };
            self.note(Damage::new(number, offset, &what).at_position(Some(position)))?;
        }

        self.has_given_up = true;
        Ok(End::given_up(expected))
    }

    /// Counts a scanned segment, and keeps the data that is needed to write its table.
    fn record_scan(&mut self, header: &Header, end: &End) {
        let number = header.segment;
        self.opened.scanned += 1;
        self.opened.torn += end.torn;
        if end.torn > 0 {
            tracing::warn!(
                file = %file_of(number),
                offset = end.expected.offset,
                bytes = end.torn,
                "dropped an append that was cut off by a crash, and had not been acknowledged"
            );
        }

        // The segment ends after its last proven frame. The unproven frame is written again in the
        // new segment.
        let proven = match &end.unproven {
            None => end.expected,
            Some(unproven) => Expected {
                offset: unproven.offset,
                position: unproven.head.position,
                previous: unproven.head.previous,
            },
        };
        self.untabled.push(Untabled {
            number,
            place: header.place(),
            end: proven,
            touched: self.index.take_touched(),
        });
    }

    fn source(&self, segment: u64) -> Buffered {
        Buffered::new(self.reader.clone(), file_of(segment), PIECE)
    }
}

/// An entry that cannot be decoded, although its frame has a valid checksum.
struct MalformedEntry {
    offset: u64,
    /// It is unknown for a deferred entry.
    frame_position: Option<u64>,
}

/// Applies or defers the entries of a frame. Fails with the offset of the first malformed one.
fn index_frame(
    index: &mut Index,
    types: &mut Types,
    deferred: &mut Deferred,
    segment: u32,
    frame: &Found,
) -> Result<(), u64> {
    let mut offset = frame.offset + HEADER as u64;
    let mut body = frame.body();
    for _ in 0..frame.head.count {
        let (entry, length) = Entry::take(&mut body).ok_or(offset)?;

        // The journal may be only in the index files, and a scan's visitor cannot wait for I/O.
        if index.has_files() && entry.kind != Kind::Type {
            deferred.push(&entry, segment, offset);
        } else {
            take_over(index, types, &entry, segment, offset).ok_or(offset)?;
        }
        offset += length as u64;
    }
    Ok(())
}

pub(crate) fn start_of(header: &Header) -> Expected {
    Expected {
        offset: header::LENGTH,
        position: header.position,
        previous: 0,
    }
}

/// Returns whether only zeros follow the header.
async fn is_blank(source: &mut impl Source) -> Result<bool, StorageError> {
    let mut offset = header::LENGTH;
    loop {
        let piece = source.at(offset, PIECE).await?;
        if piece.is_empty() {
            return Ok(true);
        }
        if piece.iter().any(|&byte| byte != 0) {
            return Ok(false);
        }
        offset += piece.len() as u64;
    }
}

/// Applies an entry to the index or the types. Returns `None` if it is malformed.
pub(crate) fn take_over(
    index: &mut Index,
    types: &mut Types,
    entry: &Entry<'_>,
    segment: u32,
    offset: u64,
) -> Option<()> {
    if entry.kind == Kind::Type {
        let name = std::str::from_utf8(entry.records).ok()?;
        types.define(entry.subject.try_into().ok()?, name.into(), segment);
        return Some(());
    }
    index.read(Mark::new(entry, segment, offset), entry.records)
}
