//! Determines which bytes of a segment are valid, torn or damaged. It changes nothing.
//!
//! At most one frame is being written at any time, because each frame is synced before the next one
//! is written. After a crash, this gives three rules:
//!
//! - An invalid frame with no valid frame after it was never finished or, as far as the file shows,
//!   never acknowledged. It is a **torn tail**, and is dropped.
//! - An invalid frame with a valid frame after it had been durable. It is **damage**, and is never
//!   skipped.
//! - The last valid frame may have reached only the page cache. It is returned separately, so that
//!   it can be written again before anything relies on it.
//!
//! A valid frame is *proven* if a later frame or segment shows that it was synced. A *seal* is a
//! frame without entries that is written for that purpose. The *table* is the frame that ends a
//! finished segment, and summarizes it.

use super::format::ChecksumSeed;
use super::format::frame::{ALIGNMENT, FrameHead, FrameKind, HEADER};
use super::source::Source;
use crate::storage::StorageError;

/// The expected location and predecessor of the next frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Expected {
    /// Offset of the next frame.
    pub(crate) offset: u64,
    /// Position of its first entry.
    pub(crate) position: u64,
    /// Checksum of the previous frame.
    pub(crate) previous: u32,
}

impl Expected {
    /// Returns whether `head` is that of the expected frame.
    pub(crate) fn is_before(&self, head: &FrameHead) -> bool {
        head.position == self.position && head.previous == self.previous
    }

    /// Returns the expectation for the frame that follows the expected frame `head`.
    pub(crate) fn behind(&self, head: &FrameHead) -> Self {
        Self {
            offset: head.end(self.offset),
            position: self.position + u64::from(head.count),
            previous: head.checksum,
        }
    }
}

/// A frame with its bytes.
#[derive(Clone, Debug)]
pub(crate) struct Found {
    pub(crate) head: FrameHead,
    pub(crate) offset: u64,
    pub(crate) bytes: Vec<u8>,
}

impl Found {
    /// Returns the end of the segment, given that this frame is its table.
    pub(crate) fn end_of_table(&self) -> End {
        End::given_up(Expected {
            offset: self.offset,
            position: self.head.position,
            previous: self.head.previous,
        })
    }

    /// Returns the entries, or the table.
    pub(crate) fn body(&self) -> &[u8] {
        &self.bytes[HEADER..]
    }
}

/// How a segment ends.
#[derive(Clone, Debug)]
pub(crate) struct End {
    /// The end of the last valid frame.
    pub(crate) expected: Expected,
    /// The last frame with entries, if no other frame proves that it was durable.
    pub(crate) unproven: Option<Found>,
    /// Whether there is a valid frame at all.
    pub(crate) has_frames: bool,
    /// The size of an unfinished frame that follows, up to its last nonzero byte.
    pub(crate) torn: u64,
}

impl End {
    /// Returns an end at `expected` that ignores any later bytes.
    pub(crate) fn given_up(expected: Expected) -> Self {
        Self {
            expected,
            unproven: None,
            has_frames: true,
            torn: 0,
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) enum ScanError {
    Storage(StorageError),
    /// The frame at `expected` had been durable, but is now invalid.
    Damaged {
        expected: Expected,
        /// Where the next valid frame begins, if one was found.
        next: Option<u64>,
    },
}

impl From<StorageError> for ScanError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

/// Scans the frames of a segment, and calls `visit` with each proven one, including seals.
///
/// `bound` is the first position of the next segment, if there is one. That segment proves all
/// frames before `bound`, and makes any later frames void.
///
/// Returns where the segment ends, with the last frame if that is unproven. The proven frames
/// before any damage are visited too.
pub(crate) async fn scan(
    place: ChecksumSeed,
    source: &mut impl Source,
    start: Expected,
    bound: Option<u64>,
    mut visit: impl FnMut(&Found),
) -> Result<End, ScanError> {
    let mut expected = start;
    let mut unproven: Option<Found> = None;
    let mut has_frames = false;

    // The value of the loop is the size of the torn tail in bytes.
    let torn = loop {
        if bound == Some(expected.position) {
            break 0;
        }

        let found = frame_at(place, source, expected.offset).await?;
        let Some(found) = found.filter(|found| expected.is_before(&found.head)) else {
            let remainder = next_frame(place, source, expected.offset).await?;
            // All frames before a bound were durable, so an invalid one there is damage.
            if bound.is_some() || remainder.frame.is_some() {
                // A later frame or the next segment proves the previous frame.
                unproven.iter().for_each(&mut visit);
                let next = remainder.frame;
                return Err(ScanError::Damaged { expected, next });
            }

            // Nothing proves that the remaining bytes were durable, so they are a torn tail.
            break remainder
                .last_byte
                .map_or(0, |last| last + 1 - expected.offset);
        };

        // This frame was written only after the previous one was synced.
        has_frames = true;
        if let Some(proven) = unproven.take() {
            visit(&proven);
        }
        if found.head.kind == FrameKind::Table {
            // The table ends the segment. It is not counted, because another table may replace it.
            break 0;
        }

        expected = expected.behind(&found.head);
        match found.head.count {
            // A seal proves the previous frame, and has no entries that need proof.
            0 => visit(&found),
            _ => unproven = Some(found),
        }
    };

    // The next segment proves the last frame of this one.
    if bound.is_some()
        && let Some(proven) = unproven.take()
    {
        visit(&proven);
    }

    Ok(End {
        expected,
        unproven,
        has_frames,
        torn,
    })
}

/// Returns the valid frame that starts at `offset`, if there is one.
pub(crate) async fn frame_at(
    place: ChecksumSeed,
    source: &mut impl Source,
    offset: u64,
) -> Result<Option<Found>, StorageError> {
    let Some(length) = FrameHead::length_claimed(source.at(offset, HEADER).await?) else {
        return Ok(None);
    };
    let bytes = source.at(offset, length).await?;
    Ok(FrameHead::check(place, offset, bytes).map(|head| Found {
        head,
        offset,
        bytes: bytes.to_vec(),
    }))
}

/// Like [`scan`], for a file to which an interrupted append adds only a prefix of its bytes, and
/// which is known to have at least `length` bytes. Any other invalid tail is damage.
pub(crate) async fn scan_untorn(
    place: ChecksumSeed,
    source: &mut impl Source,
    start: Expected,
    bound: Option<u64>,
    length: u64,
    mut visit: impl FnMut(&Found),
) -> Result<End, ScanError> {
    let end = scan(place, source, start, bound, &mut visit).await?;
    let expected = end.expected;
    if bound.is_some() || ends_in_a_prefix(place, source, expected, length).await? {
        return Ok(end);
    }
    end.unproven.iter().for_each(visit);
    Err(ScanError::Damaged {
        expected,
        next: None,
    })
}

/// Returns whether the bytes at `expected` are absent, a table, or the beginning of the next frame.
async fn ends_in_a_prefix(
    place: ChecksumSeed,
    source: &mut impl Source,
    expected: Expected,
    length: u64,
) -> Result<bool, StorageError> {
    let offset = expected.offset;
    if length > offset && source.at(length - 1, 1).await?.is_empty() {
        // The reader has fewer bytes than the file.
        return Ok(false);
    }
    if let Some(found) = frame_at(place, source, offset).await? {
        return Ok(expected.is_before(&found.head));
    }
    let claimed = FrameHead::length_claimed(source.at(offset, HEADER).await?);
    let bytes = source.at(offset, claimed.unwrap_or(HEADER)).await?;
    let position = expected.position;
    let previous = expected.previous;
    Ok(FrameHead::is_cut_short(
        place, offset, bytes, position, previous,
    ))
}

/// The result of searching the rest of a segment.
struct Remainder {
    /// The offset of the first valid frame.
    frame: Option<u64>,
    /// The offset of the last nonzero byte that was read.
    last_byte: Option<u64>,
}

/// Searches for a valid frame at or after `offset`.
///
/// `offset` must be aligned like a frame. Any frame with a valid checksum counts, whether or not it
/// continues the previous one.
async fn next_frame(
    place: ChecksumSeed,
    source: &mut impl Source,
    mut offset: u64,
) -> Result<Remainder, StorageError> {
    const PIECE: usize = 64 << 10;
    // Most of the remainder is preallocated space, so blocks of zeros are skipped whole.
    const ZEROS: [u8; 512] = [0; 512];

    let mut last_byte = None;
    loop {
        let piece = source.at(offset, PIECE).await?;
        let length = piece.len();
        let mut starts = Vec::new();
        let blocks = piece.chunks(ZEROS.len()).enumerate();
        for (number, block) in blocks.filter(|(_, block)| **block != ZEROS[..block.len()]) {
            let begin = offset + (number * ZEROS.len()) as u64;
            let aligned = (0..block.len()).step_by(ALIGNMENT as usize);
            let frames = aligned.filter(|&at| FrameHead::looks_like(&block[at..]));
            starts.extend(frames.map(|at| begin + at as u64));
            let last = block.iter().rposition(|&byte| byte != 0);
            last_byte = last.map(|at| begin + at as u64);
        }

        // A payload can look like the start of a frame, so the checksum decides.
        for start in starts {
            if frame_at(place, source, start).await?.is_some() {
                let frame = Some(start);
                return Ok(Remainder { frame, last_byte });
            }
        }

        // A short read means that the file ends here.
        if length < PIECE {
            return Ok(Remainder {
                frame: None,
                last_byte,
            });
        }
        offset += length as u64;
    }
}

#[cfg(test)]
mod tests {
    use super::super::format::entry::Entry;
    use super::super::format::frame::FrameBuilder;
    use super::super::format::header;
    use super::*;
    use crate::common::identity::StoreId;
    use crate::common::record::Kind;

    const START: Expected = Expected {
        offset: header::LENGTH,
        position: 10,
        previous: 0,
    };

    fn place() -> ChecksumSeed {
        ChecksumSeed::new(StoreId(5), 1)
    }

    /// Returns a segment with one frame for each entry count, followed by zeros, and the end offset
    /// of each frame.
    fn segment(counts: &[u32]) -> (Vec<u8>, Vec<usize>) {
        let mut bytes = vec![0; header::LENGTH as usize];
        let mut ends = Vec::new();
        let mut expected = START;
        let mut builder = FrameBuilder::new(place());
        for &count in counts {
            builder.begin(place(), expected.offset);
            for sequence in 0..count {
                builder.push(&Entry {
                    kind: Kind::Events,
                    is_copy: false,
                    is_more: false,
                    subject: 1,
                    sequence: sequence.into(),
                    count: 1,
                    records: b"a record of some length",
                });
            }
            let (frame, checksum) = builder.finish(FrameHead {
                checksum: 0,
                length: 0,
                count,
                position: expected.position,
                epoch: 1,
                previous: expected.previous,
                kind: FrameKind::Entries,
                time_ms: 0,
            });
            bytes.extend_from_slice(frame);
            ends.push(bytes.len());
            expected = Expected {
                offset: bytes.len() as u64,
                position: expected.position + u64::from(count),
                previous: checksum,
            };
        }
        bytes.resize(bytes.len() + 10_000, 0);
        (bytes, ends)
    }

    fn check(bytes: &[u8], bound: Option<u64>) -> (Result<End, ScanError>, Vec<u32>) {
        let mut visited = Vec::new();
        let end = crate::pool::block_on(scan(place(), &mut &*bytes, START, bound, |found| {
            visited.extend((found.head.count > 0).then_some(found.head.count));
        }));
        (end, visited)
    }

    #[test]
    fn the_last_frame_is_proven_by_a_seal_or_by_the_next_segment() {
        let (bytes, _) = segment(&[2, 3]);
        let (end, visited) = check(&bytes, None);
        assert_eq!(visited, [2]);
        assert_eq!(end.unwrap().unproven.unwrap().head.count, 3);

        let (end, visited) = check(&bytes, Some(15));
        assert_eq!(visited, [2, 3]);
        assert!(end.unwrap().unproven.is_none());

        let (bytes, _) = segment(&[2, 3, 0]);
        let (end, visited) = check(&bytes, None);
        assert_eq!(visited, [2, 3]);
        assert!(end.unwrap().unproven.is_none());
    }

    #[test]
    fn frames_that_overlap_the_next_segment_are_void() {
        let (bytes, _) = segment(&[2, 3, 4]);
        let (end, visited) = check(&bytes, Some(15));
        assert_eq!(visited, [2, 3]);
        assert_eq!(end.unwrap().expected.position, 15);
    }

    #[test]
    fn invalid_frame_is_torn_only_if_it_is_the_last() {
        let (bytes, ends) = segment(&[2, 3, 1]);
        // No checksum covers the padding after a frame.
        let is_padding = |&at: &usize| {
            ends.iter()
                .any(|&end| (end - 8..end).contains(&at) && bytes[at] == 0)
        };
        for at in (header::LENGTH as usize..ends[2]).filter(|at| !is_padding(at)) {
            let mut changed = bytes.clone();
            changed[at] ^= 0x40;
            let (end, visited) = check(&changed, None);
            if at < ends[1] {
                let Err(ScanError::Damaged { expected, next }) = end else {
                    panic!("byte {at}: {end:?}");
                };
                let broken = usize::from(at >= ends[0]);
                assert_eq!(expected.position, [10, 12][broken]);
                assert_eq!(next, Some(ends[broken] as u64));
            } else {
                // No frame is left to prove the second one, so it may have been the last.
                let end = end.unwrap();
                assert_eq!((visited, end.expected.position), (vec![2], 15));
                assert!(end.torn > 0);
            }
        }
    }

    #[test]
    fn damage_before_another_segment_is_never_a_torn_tail() {
        let (mut bytes, ends) = segment(&[2, 3]);
        bytes[ends[1] - 20] ^= 1;
        assert!(check(&bytes, None).0.is_ok());
        let (end, _) = check(&bytes, Some(15));
        assert!(matches!(end, Err(ScanError::Damaged { next: None, .. })));
    }
}
