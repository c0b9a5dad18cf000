//! Lets a standby replica write many frames with one sync.
//!
//! A power cut can keep a later frame of such a batch and lose an earlier one, which would look
//! like damage. The replica therefore first writes a durable note with the start of the batch to
//! its marker file. If an open finds such a note, it truncates the segment after the consecutive
//! intact frames from that offset on.
//!
//! The note has the segment (u64), the offset (u64) and a checksum (u32).

use super::STANDBY;
use super::format::frame::FrameKind;
use super::format::header::{self, Header};
use super::format::{u32_at, u64_at};
use super::scan::frame_at;
use super::source::{Buffered, Source as _};
use super::survey::PIECE;
use crate::common::files::file_of;
use crate::storage::{FileName, Storage, StorageError};

const NOTE: usize = 20;

fn file() -> FileName {
    FileName::new(STANDBY).expect("a valid name")
}

/// Durably appends frames to a segment.
pub(crate) fn write(
    storage: &mut dyn Storage,
    segment: u64,
    offset: u64,
    frames: &[u8],
) -> Result<(), StorageError> {
    let mut note = [segment.to_le_bytes(), offset.to_le_bytes()].concat();
    note.extend(crc32c::crc32c(&note).to_le_bytes());
    storage.append(&file(), 0, &note)?;
    storage.sync()?;
    storage.append(&file_of(segment), offset, frames)?;
    storage.sync()?;
    storage.truncate(&file(), 0)
}

/// Truncates the remains of an unfinished batch, if there is one.
pub(crate) async fn settle(storage: &mut dyn Storage) -> Result<(), StorageError> {
    let files = storage.io().list().await?;
    let length = |name: &FileName| Some(files.iter().find(|file| file.name == *name)?.length);
    if length(&file()).unwrap_or_default() == 0 {
        return Ok(());
    }
    let mut note = [0; NOTE];
    storage.reader().read_at(&file(), 0, &mut note).await?;
    let segment = file_of(u64_at(&note, 0));
    let mut offset = u64_at(&note, 8);
    // If the note is torn, the batch was never started.
    if crc32c::crc32c(&note[..16]) == u32_at(&note, 16) && length(&segment).is_some() {
        let mut source = Buffered::new(storage.reader(), segment.clone(), PIECE);
        if let Ok(header) = Header::decode(source.at(0, header::LENGTH as usize).await?) {
            loop {
                match frame_at(header.place(), &mut source, offset).await? {
                    Some(found) if found.head.kind == FrameKind::Table => break,
                    Some(found) => offset = found.head.end(offset),
                    None if length(&segment) > Some(offset) => {
                        break storage.io().truncate(&segment, offset).await?;
                    }
                    None => break,
                }
            }
        }
    }
    storage.io().sync().await?;
    storage.io().truncate(&file(), 0).await
}
