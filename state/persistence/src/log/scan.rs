//! What of a segment is valid, what is torn, and what is damaged. Decides, and changes nothing.
//!
//! At most one frame is being written at any time, and the next one only after the sync of the one before. So after a crash:
//!
//! - a bad frame with nothing valid behind it was never finished, or never answered as far as anybody can tell: a **torn tail**, which is
//!   dropped;
//! - a bad frame with a valid one behind it had been durable: **damage**, which is never passed over;
//! - the last valid frame may have reached only the cache of the operating system. It is handed back apart from the others, so that it
//!   can be written again before anybody relies on it.

use super::format::ChecksumSeed;
use super::format::frame::{ALIGNMENT, FrameHead, HEADER, Holds};
use super::source::Source;
use crate::storage::StorageError;

/// Where frames should go on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Expected {
    /// Offset of the next frame.
    pub(crate) offset: u64,
    /// Position of its first entry.
    pub(crate) position: u64,
    /// Checksum of the frame before.
    pub(crate) previous: u32,
}

impl Expected {
    /// Whether a frame with this head belongs here.
    pub(crate) fn is_before(&self, head: &FrameHead) -> bool {
        head.position == self.position && head.previous == self.previous
    }

    /// Behind a frame that belongs here.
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
    /// Returns how the segment ends whose table this is.
    pub(crate) fn end_of_table(&self) -> End {
        End::given_up(Expected {
            offset: self.offset,
            position: self.head.position,
            previous: self.head.previous,
        })
    }

    /// The entries, or the table.
    pub(crate) fn body(&self) -> &[u8] {
        &self.bytes[HEADER..]
    }
}

/// How a segment ends.
#[derive(Clone, Debug)]
pub(crate) struct End {
    /// Behind the last valid frame.
    pub(crate) expected: Expected,
    /// The last frame with entries, if no other frame proves that it was durable.
    pub(crate) unproven: Option<Found>,
    /// Whether there is a valid frame at all.
    pub(crate) has_frames: bool,
    /// How many bytes of an unfinished frame follow, up to the last that isn't 0.
    pub(crate) torn: u64,
}

impl End {
    /// The segment ends here, whatever follows.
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
    /// What should begin here is not what was written, although it had been durable.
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

/// Goes through the frames of a segment, and hands each proven one to `visit`, seals included.
///
/// `bound` is the first position of the next segment, if there is one. It proves all frames before it, and what follows is void.
pub(crate) async fn scan(
    place: ChecksumSeed,
    source: &mut impl Source,
    start: Expected,
    bound: Option<u64>,
    mut visit: impl FnMut(&Found),
) -> Result<End, ScanError> {
    let mut expected = start;
    let mut last: Option<Found> = None;
    let mut has_frames = false;
    let torn = loop {
        if bound == Some(expected.position) {
            break 0;
        }
        let found = frame_at(place, source, expected.offset).await?;
        let Some(found) = found.filter(|found| expected.is_before(&found.head)) else {
            let behind = next_frame(place, source, expected.offset).await?;
            if bound.is_some() || behind.frame.is_some() {
                // What follows, or the next segment, proves the frame before.
                last.iter().for_each(&mut visit);
                let next = behind.frame;
                return Err(ScanError::Damaged { expected, next });
            }
            break behind
                .last_byte
                .map_or(0, |last| last + 1 - expected.offset);
        };
        has_frames = true;
        if let Some(proven) = last.take() {
            visit(&proven);
        }
        if found.head.holds == Holds::Table {
            // Nothing follows in this segment, and another table may take the place of this one.
            break 0;
        }
        expected = expected.behind(&found.head);
        match found.head.count {
            // It proves the one before, and has nothing that would need a proof.
            0 => visit(&found),
            _ => last = Some(found),
        }
    };
    if bound.is_some()
        && let Some(proven) = last.take()
    {
        visit(&proven);
    }
    Ok(End {
        expected,
        unproven: last,
        has_frames,
        torn,
    })
}

/// The valid frame that begins at `offset`, if one does.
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
    let (position, previous) = (expected.position, expected.previous);
    Ok(FrameHead::is_cut_short(
        place, offset, bytes, position, previous,
    ))
}

struct Behind {
    frame: Option<u64>,
    last_byte: Option<u64>,
}

/// Looks for a valid frame at `offset` or behind it.
async fn next_frame(
    place: ChecksumSeed,
    source: &mut impl Source,
    mut offset: u64,
) -> Result<Behind, StorageError> {
    const PIECE: usize = 64 << 10;
    // Most of it is what was reserved, and such blocks are passed over as a whole.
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
        for start in starts {
            if frame_at(place, source, start).await?.is_some() {
                let frame = Some(start);
                return Ok(Behind { frame, last_byte });
            }
        }
        if length < PIECE {
            return Ok(Behind {
                frame: None,
                last_byte,
            });
        }
        offset += length as u64;
    }
}

#[cfg(test)]
mod tests {
    use super::super::format::entry::{Entry, Kind};
    use super::super::format::frame::FrameBuilder;
    use super::super::format::{StoreId, header};
    use super::*;

    const START: Expected = Expected {
        offset: header::LENGTH,
        position: 10,
        previous: 0,
    };

    fn place() -> ChecksumSeed {
        ChecksumSeed::new(StoreId(5), 1)
    }

    /// A segment with frames of so many entries each, then zeros; and where the frames end.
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
                holds: Holds::Entries,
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
    fn what_the_next_segment_has_as_well_is_void() {
        let (bytes, _) = segment(&[2, 3, 4]);
        let (end, visited) = check(&bytes, Some(15));
        assert_eq!(visited, [2, 3]);
        assert_eq!(end.unwrap().expected.position, 15);
    }

    #[test]
    fn a_bad_last_frame_is_torn_and_a_bad_one_before_it_is_damage() {
        let (bytes, ends) = segment(&[2, 3, 1]);
        // The padding behind a frame belongs to nothing.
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
                // Nothing is left that would prove the second: it may have been the last.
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
