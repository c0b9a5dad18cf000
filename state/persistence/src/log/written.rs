//! Finds the time at which an entry was written. Only the header of its frame has that time.

use std::collections::VecDeque;
use std::ops::Range;

use super::Shared;
use super::format::entry::Entry;
use super::format::frame::{ALIGNMENT, FrameHead};
use super::format::{ChecksumSeed, header};
use super::scan::frame_at;
use super::source::{Buffered, Source as _};
use crate::common::error::ReadError;
use crate::common::files::file_of;
use crate::storage::{StorageError, StorageErrorKind};

/// The number of bytes that are searched first, and then at a time.
const PIECE_MIN: u64 = 1 << 10;
const PIECE_MAX: u64 = 32 << 10;
/// The number of frames whose times are remembered.
const REMEMBERED: usize = 256;

/// The place of an entry that no compaction has copied.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Origin {
    segment: u32,
    offset: u32,
}

impl Origin {
    pub(super) fn of(entry: &Entry<'_>, segment: u32, offset: u32) -> Option<Self> {
        (!entry.is_copy).then_some(Self { segment, offset })
    }
}

#[derive(Debug)]
struct Frame {
    segment: u32,
    offsets: Range<u64>,
    time_ms: u64,
}

/// The frames that were found last. Adjacent journals often have their entries in the same frames.
#[derive(Debug, Default)]
pub(crate) struct FrameTimes(VecDeque<Frame>);

impl FrameTimes {
    /// Returns the Unix time of an entry in milliseconds, or 0 if it is unknown.
    pub(crate) async fn of(
        &mut self,
        shared: &Shared,
        origin: Option<Origin>,
    ) -> Result<u64, ReadError> {
        let Some(Origin { segment, offset }) = origin else {
            return Ok(0);
        };
        let offset = u64::from(offset);
        let is_around =
            |frame: &&Frame| frame.segment == segment && frame.offsets.contains(&offset);
        if let Some(frame) = self.0.iter().find(is_around) {
            return Ok(frame.time_ms);
        }
        let found = match Box::pin(frame_around(shared, segment, offset)).await {
            // A compaction has just moved the entry.
            Err(error) if error.kind == StorageErrorKind::NotFound => None,
            found => found?,
        };
        let Some(frame) = found else {
            return Ok(0);
        };
        let time_ms = frame.time_ms;
        self.0.truncate(REMEMBERED - 1);
        self.0.push_front(frame);
        Ok(time_ms)
    }
}

/// Returns the frame around an offset, unless it is damaged.
///
/// The search goes backward. A frame's checksum covers its offset, so a payload cannot imitate one.
async fn frame_around(
    shared: &Shared,
    segment: u32,
    offset: u64,
) -> Result<Option<Frame>, StorageError> {
    let place = ChecksumSeed::new(shared.store, segment.into());
    // The 0 turns off reading ahead, because the search goes backward.
    let mut source = Buffered::new(shared.reader.clone(), file_of(segment.into()), 0);

    // Frames start at aligned offsets, and the first one follows the segment's header.
    let mut end = offset - offset % ALIGNMENT;
    let mut piece = PIECE_MIN;
    while end > header::LENGTH {
        let start = end.saturating_sub(piece).max(header::LENGTH);
        piece = PIECE_MAX;
        let bytes = source.at(start, (end - start) as usize).await?;
        let candidates = possible_frames(start, bytes);

        // Frames do not overlap, so only the nearest valid one can contain the offset.
        for at in candidates.into_iter().rev() {
            if let Some(found) = frame_at(place, &mut source, at).await? {
                let frame = Frame {
                    segment,
                    offsets: at..found.head.end(at),
                    time_ms: found.head.time_ms,
                };
                return Ok(frame.offsets.contains(&offset).then_some(frame));
            }
        }
        end = start;
    }

    Ok(None)
}

/// Returns the offsets at which a frame may start. `start` is the aligned offset of `bytes`.
fn possible_frames(start: u64, bytes: &[u8]) -> Vec<u64> {
    (start..)
        .step_by(ALIGNMENT as usize)
        .zip(bytes.chunks(ALIGNMENT as usize))
        .filter(|(_, word)| FrameHead::looks_like(word))
        .map(|(offset, _)| offset)
        .collect()
}
