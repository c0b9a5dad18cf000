//! Finds the time at which an entry was written. Only the header of its frame has that time.

use super::format::frame::{ALIGNMENT, FrameHead};
use super::format::{ChecksumSeed, header};
use super::scan::frame_at;
use super::source::{Buffered, Source as _};
use super::{Shared, file_of};
use crate::storage::StorageError;

/// The number of bytes that are searched at a time.
const PIECE: u64 = 32 << 10;

/// Returns the Unix time in milliseconds of the frame around an offset, or 0 if it is damaged.
///
/// The search goes backward. A frame's checksum covers its offset, so a payload cannot imitate one.
pub(super) async fn time_of_frame(
    shared: &Shared,
    segment: u32,
    offset: u64,
) -> Result<u64, StorageError> {
    let place = ChecksumSeed::new(shared.store, segment.into());
    let mut source = Buffered::new(shared.reader.clone(), file_of(segment.into()), 0);
    let mut end = offset - offset % ALIGNMENT;
    while end > header::LENGTH {
        let start = end.saturating_sub(PIECE).max(header::LENGTH);
        let words = source.at(start, (end - start) as usize).await?;
        let words = (start..)
            .step_by(ALIGNMENT as usize)
            .zip(words.chunks(ALIGNMENT as usize));
        let candidates: Vec<_> = words
            .filter(|word| FrameHead::looks_like(word.1))
            .map(|word| word.0)
            .collect();
        for at in candidates.into_iter().rev() {
            if let Some(found) = frame_at(place, &mut source, at).await? {
                let is_around = offset < found.head.end(at);
                return Ok(if is_around { found.head.time_ms } else { 0 });
            }
        }
        end = start;
    }
    Ok(0)
}
