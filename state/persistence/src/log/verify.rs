//! Reads a whole segment, and verifies its checksums.
//!
//! A *seal* is a frame without entries. The last frame is *unproven* if no later frame or segment
//! shows that it was synced. A finished segment ends with its *table*, which summarizes it for the
//! index, and a *trailer*, which locates the table.

use std::sync::Arc;

use super::format::frame::FrameKind;
use super::format::header::{self, Header};
use super::format::table;
use super::scan::{Found, ScanError, frame_at, scan};
use super::source::{Buffered, Source};
use super::survey::start_of;
use crate::common::error::Damage;
use crate::common::files::file_of;
use crate::common::pacer::Pacer;
use crate::storage::{FileName, Reader, StorageError};

/// Bytes that are read at a time.
const PIECE: usize = 256 << 10;

/// The result of verifying an intact segment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Verified {
    pub(crate) bytes: u64,
    /// When the last entry was written, in Unix milliseconds, or 0 if there is none.
    pub(crate) written_ms: u64,
}

#[derive(Clone, Debug)]
pub(crate) enum VerifyError {
    Storage(StorageError),
    Damaged(Damage),
}

/// Reads a segment up to `bound`, the first position of the next one. A `pacer` counts the bytes
/// and limits the rate.
///
/// `bound` is `None` for the last segment of a log, in which an invalid tail counts as a torn write
/// and not as damage.
pub(crate) async fn verify(
    reader: &Arc<dyn Reader>,
    header: &Header,
    bound: Option<u64>,
    pacer: Option<&mut Pacer>,
) -> Result<Verified, VerifyError> {
    let file = file_of(header.segment);
    let mut source = Paced {
        source: Buffered::new(reader.clone(), file.clone(), PIECE),
        end: 0,
        pacer,
    };

    // A seal has no entries, so its time does not count.
    let mut written_ms = 0;
    let mut note_time = |count: u32, time_ms: u64| {
        if count > 0 {
            written_ms = written_ms.max(time_ms);
        }
    };
    let scanned = scan(
        header.place(),
        &mut source,
        start_of(header),
        bound,
        |found| note_time(found.head.count, found.head.time_ms),
    )
    .await;

    let end = match scanned {
        Ok(end) => end,
        Err(ScanError::Storage(error)) => return Err(VerifyError::Storage(error)),
        Err(ScanError::Damaged { expected, .. }) => {
            let position = Some(expected.position);
            let what = "data that was written there is missing";
            return Err(damage(&file, expected.offset, position, what));
        }
    };

    // The scan does not visit an unproven last frame.
    if let Some(last) = &end.unproven {
        note_time(last.head.count, last.head.time_ms);
    }

    // A segment does not need a table. But a trailer shows that one was written, so a valid frame
    // must then follow the entries.
    let following = frame_after_seals(header, &mut source, end.expected.offset).await;
    let has_valid_frame = following.map_err(VerifyError::Storage)?.is_some();
    if !has_valid_frame
        && has_trailer(&mut source, header)
            .await
            .map_err(VerifyError::Storage)?
    {
        let what = "its events are intact, but its index table is not; open the store again to rewrite the table";
        // The damage has no position, because no entry is affected.
        return Err(damage(&file, end.expected.offset, None, what));
    }

    Ok(Verified {
        bytes: end.expected.offset,
        written_ms,
    })
}

/// Returns the first frame from `offset` on that is not a seal. That is either the table, or a
/// frame whose positions are also in the next segment.
async fn frame_after_seals(
    header: &Header,
    source: &mut impl Source,
    mut offset: u64,
) -> Result<Option<Found>, StorageError> {
    loop {
        let found = frame_at(header.place(), source, offset).await?;
        match &found {
            Some(seal) if seal.head.kind == FrameKind::Entries && seal.head.count == 0 => {
                offset = seal.head.end(offset);
            }
            _ => return Ok(found),
        }
    }
}

/// Returns whether the file ends with the trailer of a table.
async fn has_trailer(source: &mut impl Source, header: &Header) -> Result<bool, StorageError> {
    let mut end = header::LENGTH;
    loop {
        let piece = source.at(end, PIECE).await?;
        end += piece.len() as u64;
        if piece.len() < PIECE {
            break;
        }
    }
    let Some(at) = end.checked_sub(table::TRAILER as u64) else {
        return Ok(false);
    };
    let trailer = source.at(at, table::TRAILER).await?;
    Ok(table::find(header.place(), trailer, at).is_some())
}

fn damage(file: &FileName, offset: u64, position: Option<u64>, what: &str) -> VerifyError {
    VerifyError::Damaged(Damage::in_file(file.clone(), offset, what).at_position(position))
}

/// A source that reports the bytes that it reads to a pacer, and pauses to limit the rate.
struct Paced<'p> {
    source: Buffered,
    /// The offset after the last byte that was requested.
    end: u64,
    pacer: Option<&'p mut Pacer>,
}

impl Source for Paced<'_> {
    async fn at(&mut self, offset: u64, length: usize) -> Result<&[u8], StorageError> {
        let end = offset + length as u64;
        if let Some(pacer) = &mut self.pacer {
            if !self.source.has(offset, length) {
                // Free the buffer, because hundreds of stores may be pausing at once.
                self.source.release();
                pacer.pause().await;
            }
            pacer.count(end.saturating_sub(self.end.max(offset)));
        }
        self.end = self.end.max(end);
        self.source.at(offset, length).await
    }
}
