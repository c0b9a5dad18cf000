//! The frame format of the log file.
//!
//! | Bytes | Field |
//! |---|---|
//! | 4 | `TWc1` |
//! | 4 | CRC-32C of the rest of the frame |
//! | 4 | length of the content |
//! | 8 | frame number, one more than that of the previous frame |
//! | 8 | number of the last frame that was synced when this one was written |
//! | .. | the content, encoded with postcard |
//!
//! All numbers are little-endian. The content is a [`Head`] in the first frame of a file, and a
//! list of [`Change`]s in all others.

use serde::{Deserialize, Serialize};
use treewarden_runtime::wire::codec;

use super::{Change, DurableState};

const MAGIC: &[u8; 4] = b"TWc1";
const HEADER: usize = 28;
/// The format that this version writes. It also reads all older formats.
pub(super) const VERSION: u32 = 1;

/// The content of the first frame of a file. `version` comes first, so that every release can read
/// it.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Head {
    pub(super) version: u32,
    /// The ID of the voter that owns the log.
    pub(super) voter: u64,
    pub(super) kept: DurableState,
}

/// A borrowed [`Head`], for encoding.
#[derive(Serialize)]
pub(super) struct HeadOf<'k> {
    pub(super) version: u32,
    pub(super) voter: u64,
    pub(super) kept: &'k DurableState,
}

/// Appends a frame to `to`.
pub(super) fn write_frame(
    number: u64,
    synced: u64,
    to: &mut Vec<u8>,
    content: impl FnOnce(&mut Vec<u8>) -> Result<(), codec::Error>,
) -> Result<(), codec::Error> {
    let start = to.len();
    to.extend_from_slice(MAGIC);
    to.extend_from_slice(&[0; 8]);
    to.extend_from_slice(&number.to_le_bytes());
    to.extend_from_slice(&synced.to_le_bytes());
    content(to)?;
    let length = u32::try_from(to.len() - start - HEADER).map_err(|_| codec::Error::OutputFull)?;
    to[start + 8..start + 12].copy_from_slice(&length.to_le_bytes());
    let checksum = crc32c::crc32c(&to[start + 8..]);
    to[start + 4..start + 8].copy_from_slice(&checksum.to_le_bytes());
    Ok(())
}

/// A frame with a valid checksum.
#[derive(Debug)]
pub(super) struct Frame<'b> {
    pub(super) number: u64,
    synced: u64,
    pub(super) content: &'b [u8],
    pub(super) end: usize,
}

/// Returns the valid frame that starts at `offset`, if there is one.
pub(super) fn frame_at(bytes: &[u8], offset: usize) -> Option<Frame<'_>> {
    let header = bytes.get(offset..offset + HEADER)?;
    if &header[..4] != MAGIC {
        return None;
    }
    let u32_at = |at: usize| u32::from_le_bytes(header[at..at + 4].try_into().expect("4 bytes"));
    let u64_at = |at: usize| u64::from_le_bytes(header[at..at + 8].try_into().expect("8 bytes"));
    let end = (offset + HEADER).checked_add(u32_at(8) as usize)?;
    let checked = bytes.get(offset + 8..end)?;
    (crc32c::crc32c(checked) == u32_at(4)).then(|| Frame {
        number: u64_at(12),
        synced: u64_at(20),
        content: &bytes[offset + HEADER..end],
        end,
    })
}

/// Returns whether a frame after `offset` proves that frame `number` was synced. If so, an invalid
/// frame `number` is damaged rather than torn.
pub(super) fn is_proven(bytes: &[u8], offset: usize, number: u64) -> bool {
    let rest = bytes.get(offset..).unwrap_or_default();
    // Skip the preallocated zeros at the end.
    let end = rest.iter().rposition(|&byte| byte != 0);
    let rest = &rest[..end.map_or(0, |last| last + 1)];
    let mut from = 0;
    while let Some(found) = find(&rest[from..]) {
        let at = offset + from + found;
        if frame_at(bytes, at).is_some_and(|frame| frame.synced >= number) {
            return true;
        }
        from += found + 1;
    }
    false
}

fn find(bytes: &[u8]) -> Option<usize> {
    bytes
        .windows(MAGIC.len())
        .position(|window| window == MAGIC)
}

/// Decodes the changes in a frame.
pub(super) fn changes(content: &[u8]) -> Result<Vec<Change>, codec::Error> {
    let mut changes = Vec::new();
    let mut rest = content;
    while !rest.is_empty() {
        let (change, after) = postcard::take_from_bytes(rest)?;
        changes.push(change);
        rest = after;
    }
    Ok(changes)
}
