//! Reads a backup: locates a restore point, finds the segments that it needs, and verifies them.

use std::sync::Arc;

use super::manifest::{Kept, Manifest};
use super::{BackupError, Moment, Utc};
use crate::common::error::{Damage, DamageKind};
use crate::common::files::file_of;
use crate::common::record::Kind;
use crate::log::format::entry::Entry;
use crate::log::format::header::{self, Header, Unreadable};
use crate::log::format::{ChecksumSeed, VERSION};
use crate::log::scan::{Expected, Found, ScanError, frame_at, scan};
use crate::log::source::{Buffered, Source as _};
use crate::log::survey::{PIECE, start_of};
use crate::pool::block_on;
use crate::storage::{Reader, StorageError, StorageErrorKind};

/// Where the restored log ends.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct End {
    /// The position after the last entry.
    pub(super) position: u64,
    /// Segments before this one are not needed.
    pub(super) oldest: u64,
    /// When the last entry was written.
    pub(super) written_ms: u64,
}

/// A reader of one backup.
pub(super) struct Reading<'r> {
    pub(super) reader: Arc<dyn Reader>,
    pub(super) manifest: &'r Manifest,
}

impl Reading<'_> {
    /// Returns the segment in which the restored log ends.
    pub(super) fn segment_of(&self, moment: Moment) -> Result<Kept, BackupError> {
        let segments = &self.manifest.segments;
        let last = segments.last().ok_or(BackupError::NoBackup)?;
        let cut = self.manifest.cuts.last().ok_or(BackupError::NoBackup)?;
        let out_of_reach = |what: String| Err(BackupError::OutOfReach { moment, what });
        match moment {
            Moment::Newest => Ok(*last),
            Moment::Position(position) if position > last.end.position => {
                let end = last.end.position;
                let at = Utc(cut.at_ms);
                out_of_reach(format!("it ends at position {end}; it was made at {at}"))
            }
            Moment::Position(position) => {
                let mut all = segments.iter();
                let holds = |kept: &&Kept| kept.first < position && position <= self.end_of(kept);
                Ok(all.find(holds).copied().unwrap_or(segments[0]))
            }
            Moment::Time(time) if time > cut.at_ms => {
                out_of_reach(format!("it was made at {}", Utc(cut.at_ms)))
            }
            Moment::Time(time) => {
                let mut all = segments.iter();
                Ok(*all.find(|kept| kept.latest_ms > time).unwrap_or(last))
            }
        }
    }

    /// Returns the position after the last valid entry of a segment. Entries whose positions are
    /// also in the next segment are void.
    fn end_of(&self, kept: &Kept) -> u64 {
        let segments = &self.manifest.segments;
        let next = segments.partition_point(|other| other.segment <= kept.segment);
        let next = segments.get(next).map_or(u64::MAX, |next| next.first);
        kept.end.position.min(next)
    }

    /// Finds the exact end of the restored log in its last segment.
    ///
    /// Fails if `moment` leaves no entry of the backup to restore.
    pub(super) fn end(&self, last: Kept, moment: Moment) -> Result<End, BackupError> {
        let header = self.header(last.segment)?;
        let mut end = End {
            position: last.first,
            oldest: header.oldest,
            // It stays 0 if no entry of this segment is restored. The caller then takes the time
            // from the earlier segments.
            written_ms: 0,
        };

        // The flag stays set, because the restored log must be a prefix even if the clock has gone
        // back.
        let mut is_past_moment = false;
        self.scan(&last, &header, |frame| {
            is_past_moment |= matches!(moment, Moment::Time(time) if frame.head.time_ms > time);
            // The frame is skipped. `None` would report it as malformed.
            if is_past_moment {
                return Some(());
            }

            let mut body = frame.body();
            let mut position = frame.head.position;
            while let Some((entry, _)) = Entry::take(&mut body) {
                position += 1;
                if matches!(moment, Moment::Position(limit) if position > limit) {
                    is_past_moment = true;
                    break;
                }
                // The log may end only after the last entry of a transaction.
                if !entry.is_more {
                    end.position = position;
                    end.written_ms = frame.head.time_ms;
                }
                // In this kind of entry, `sequence` is the oldest segment that the log still needs.
                if entry.kind == Kind::Retired {
                    end.oldest = end.oldest.max(entry.sequence);
                }
            }
            Some(())
        })?;

        // The newest moment is always valid, because the backup of an empty store has no entries.
        let begin = self.manifest.segments[0].first;
        if end.position == begin && moment != Moment::Newest {
            let what = format!("it begins at position {begin}, and has no older data");
            return Err(BackupError::OutOfReach { moment, what });
        }
        Ok(end)
    }

    /// Returns the segments that the restored log needs, in order.
    pub(super) fn members(
        &self,
        last: Kept,
        end: &End,
        moment: Moment,
    ) -> Result<Vec<(Kept, Header)>, BackupError> {
        let mut members = Vec::new();
        let mut next = last.segment;
        while next >= end.oldest.max(1) {
            let Some(kept) = self.manifest.find(next) else {
                let what = format!(
                    "the store had deleted {} before it was backed up; choose a later moment, or one before the backup of that time",
                    file_of(next)
                );
                return Err(BackupError::OutOfReach { moment, what });
            };
            let header = self.header(next)?;
            next = header.previous;
            members.push((*kept, header));
        }
        members.reverse();
        Ok(members)
    }

    /// Returns a segment that the newest moment needs and the manifest does not list.
    pub(super) fn first_missing(&self) -> Result<Option<u64>, BackupError> {
        let Some(&last) = self.manifest.segments.last() else {
            return Ok(None);
        };
        let newest = self.header(last.segment)?;
        let mut next = newest.previous;
        while next >= newest.oldest.max(1) {
            if self.manifest.find(next).is_none() {
                // An entry of the last segment may have retired it.
                let oldest = self.end(last, Moment::Newest)?.oldest;
                return Ok((next >= oldest).then_some(next));
            }
            next = self.header(next)?.previous;
        }
        Ok(None)
    }

    pub(super) fn header(&self, segment: u64) -> Result<Header, BackupError> {
        let file = file_of(segment);
        let mut source = Buffered::new(self.reader.clone(), file.clone(), header::LENGTH as usize);
        let bytes = block_on(source.at(0, header::LENGTH as usize));
        let header = Header::decode(bytes.map_err(|error| missing(segment, error))?);
        let wrong = |what: &str| BackupError::Damaged(Damage::new(segment, 0, what));
        match header {
            Ok(header) if header.store == self.manifest.store && header.segment == segment => {
                Ok(header)
            }
            Ok(_) => Err(wrong("it is another file")),
            Err(Unreadable::Damaged) => Err(wrong("its header is unreadable")),
            Err(Unreadable::Newer { needs }) => Err(BackupError::Newer {
                file,
                needs,
                understands: VERSION,
            }),
        }
    }

    /// Visits the frames of a segment, and checks that it has all frames that the manifest lists.
    /// `visit` returns `None` for a malformed frame.
    pub(super) fn scan(
        &self,
        kept: &Kept,
        header: &Header,
        mut visit: impl FnMut(&Found) -> Option<()>,
    ) -> Result<(), BackupError> {
        let mut source = Buffered::new(self.reader.clone(), file_of(kept.segment), PIECE);
        // The callback cannot stop the scan, so the first malformed frame is reported afterwards.
        let mut malformed_at = None;
        // The bound is a log position. Entries from there on are void: they are not part of the
        // log.
        let bound = Some(self.end_of(kept));
        let scanned = block_on(scan(
            header.place(),
            &mut source,
            start_of(header),
            bound,
            |frame| {
                if visit(frame).is_none() {
                    malformed_at.get_or_insert(frame.offset);
                }
            },
        ));

        let damaged = |offset, what| BackupError::Damaged(Damage::new(kept.segment, offset, what));
        match (scanned, malformed_at) {
            // No entry is void, so the end must equal that in the manifest, whose checksum covers
            // all frames.
            (Ok(end), None) if bound == Some(kept.end.position) => {
                // `seals` advances over the trailing frames that have no entries.
                let end = seals(header.place(), &mut source, end.expected, kept.end);
                let end = end.map_err(|error| missing(kept.segment, error))?;
                if end == kept.end {
                    Ok(())
                } else {
                    Err(damaged(end.offset, "this is not what was written"))
                }
            }
            // The scan has stopped before the void entries, so it cannot reach that end.
            (Ok(_), None) => Ok(()),
            (Ok(_), Some(offset)) => Err(damaged(offset, "a frame is complete but malformed")),
            (Err(ScanError::Storage(error)), _) => Err(missing(kept.segment, error)),
            (Err(ScanError::Damaged { expected, .. }), _) => {
                Err(damaged(expected.offset, "this is not what was written"))
            }
        }
    }
}

/// Advances over frames without entries, at most up to `to`.
fn seals(
    place: ChecksumSeed,
    source: &mut Buffered,
    mut at: Expected,
    to: Expected,
) -> Result<Expected, StorageError> {
    while at.offset < to.offset {
        let found = block_on(frame_at(place, source, at.offset))?;
        let Some(found) = found.filter(|found| found.head.previous == at.previous) else {
            break;
        };
        at = Expected {
            offset: found.head.end(at.offset),
            position: at.position,
            previous: found.head.checksum,
        };
    }
    Ok(at)
}

/// Converts a storage error. A file that is missing although the manifest lists it is damage.
fn missing(segment: u64, error: StorageError) -> BackupError {
    match error.kind {
        StorageErrorKind::NotFound => BackupError::Damaged(listed_but_missing(segment)),
        _ => BackupError::Backup(error),
    }
}

pub(super) fn listed_but_missing(segment: u64) -> Damage {
    Damage::new(segment, 0, "the manifest lists it").of_kind(DamageKind::Missing)
}
