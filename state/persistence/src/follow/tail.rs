//! Reads the frames of the log in write order, up to the last durable one.

use super::FollowError;
use crate::common::error::{Damage, ReadError};
use crate::common::files::file_of;
use crate::log::Shared;
use crate::log::format::ChecksumSeed;
use crate::log::format::entry::Entry;
use crate::log::format::frame::{FrameHead, FrameKind, HEADER};
use crate::log::format::header;
use crate::storage::StorageErrorKind;

/// The size of the first read. Each further read is four times as large, up to `PIECE_MAX`.
const PIECE_MIN: usize = 16 << 10;
const PIECE_MAX: usize = 1 << 20;

/// A read position in the log, at the start of a frame.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tail {
    pub(crate) segment: u32,
    offset: u64,
    /// The position of the frame's first entry.
    position: u64,
}

/// One group commit.
#[derive(Debug)]
pub(crate) struct Frame<'a> {
    pub(crate) head: FrameHead,
    entries: Vec<Entry<'a>>,
}

impl<'a> Frame<'a> {
    /// Returns the entries with their positions.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (u64, &Entry<'a>)> {
        (self.head.position..).zip(&self.entries)
    }

    /// Returns the position after the last entry.
    pub(crate) fn end(&self) -> u64 {
        self.head.position + u64::from(self.head.count)
    }
}

/// What to do after a frame.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Visit {
    Continue,
    Stop,
    /// Stop, and start the next read with the same frame.
    Repeat,
}

/// Returns the segment that has or will have `position`, and the first position of that segment.
pub(crate) fn segment_at(shared: &Shared, position: u64) -> Option<(u32, u64)> {
    let index = shared.index();
    let newest_first = index.begun().iter().rev();
    let mut found = newest_first.skip_while(|&(_, &first)| first > position);
    found.next().map(|(&segment, &first)| (segment, first))
}

impl Tail {
    /// Returns a frame that starts at or before this position, in the same segment.
    pub(crate) fn before(shared: &Shared, position: u64) -> Result<Self, FollowError> {
        let (segment, first) =
            segment_at(shared, position).ok_or_else(|| gone(shared, position))?;
        let frame = shared.index().frame_before(segment, position);
        let (position, offset) = frame.unwrap_or((first, header::LENGTH));
        Ok(Self {
            segment,
            offset,
            position,
        })
    }

    pub(crate) fn position(&self) -> u64 {
        self.position
    }

    /// Calls `visit` with each frame before `end`, until it stops. `end` must be the position after
    /// a durable frame.
    pub(crate) async fn read(
        &mut self,
        shared: &Shared,
        end: u64,
        visit: &mut (dyn FnMut(&Frame<'_>) -> Visit + Send),
    ) -> Result<(), FollowError> {
        let mut piece = Vec::new();
        // Reads start small, because a reader at the end of the log needs few bytes.
        let mut wanted = PIECE_MIN;
        while self.position < end {
            // `go_on` moves to the next segment if this one is exhausted, and returns the position
            // at which the resulting segment ends.
            let stop = self.go_on(shared)?.min(end);
            if self.position >= stop {
                continue;
            }

            piece.resize(wanted, 0);
            let file = file_of(self.segment.into());
            let read = match shared.reader.read_at(&file, self.offset, &mut piece).await {
                // The segment was retired after `go_on` had checked it.
                Err(error) if error.kind == StorageErrorKind::NotFound => {
                    return Err(gone(shared, self.position));
                }
                read => read.map_err(ReadError::from)?,
            };

            let is_end_of_file = read < wanted;
            let mut rest = &piece[..read];
            let piece_offset = self.offset;
            while self.position < stop {
                // At the end of the file, an incomplete frame is not retried but counts as invalid,
                // because all frames before `end` are durable.
                let length = FrameHead::length_claimed(rest);
                if rest.len() < length.unwrap_or(HEADER) && !is_end_of_file {
                    break; // The next read starts with this frame.
                }
                let bytes = length.and_then(|length| rest.get(..length));
                let frame = bytes.and_then(|bytes| self.parse(shared, bytes));
                let Some(frame) = frame else {
                    let what = "a frame that was already durable is invalid";
                    let error = self.damaged(self.position, what);
                    // If another writer has taken the store over, the error reports that instead of
                    // damage.
                    return Err(shared.takeover_or(error).await.into());
                };
                let action = visit(&frame);
                if action == Visit::Repeat {
                    return Ok(());
                }
                let padded = frame.head.end(self.offset) - self.offset;
                self.offset += padded;
                self.position = frame.end();
                rest = rest.get(padded as usize..).unwrap_or_default();
                if action == Visit::Stop {
                    return Ok(());
                }
            }

            let longest = if self.offset == piece_offset {
                // One frame is longer than the whole buffer.
                usize::MAX
            } else {
                PIECE_MAX
            };
            wanted = (wanted * 4).min(longest);
        }
        Ok(())
    }

    /// Moves to the next segment if the current one ends here. Returns the position at which the
    /// resulting segment ends.
    fn go_on(&mut self, shared: &Shared) -> Result<u64, FollowError> {
        if !shared.index().begun().contains_key(&self.segment) {
            // The segment was retired. If all of it was read, the next segment has this position.
            *self = Self::before(shared, self.position)?;
        }
        let index = shared.index();
        for (&segment, &first) in index.begun().range(self.segment + 1..) {
            if first > self.position {
                return Ok(first);
            }
            *self = Self {
                segment,
                offset: header::LENGTH,
                position: first,
            };
        }
        Ok(u64::MAX)
    }

    /// Parses `bytes` as exactly one frame. Returns `None` unless it is the expected frame.
    fn parse<'a>(&self, shared: &Shared, bytes: &'a [u8]) -> Option<Frame<'a>> {
        let place = ChecksumSeed::new(shared.store, self.segment.into());
        let head = FrameHead::check(place, self.offset, bytes)?;
        if head.position != self.position || head.kind != FrameKind::Entries {
            return None;
        }
        let mut body = &bytes[HEADER..];
        let entries = (0..head.count).map(|_| Entry::take(&mut body).map(|(entry, _)| entry));
        let entries = entries.collect::<Option<_>>()?;
        Some(Frame { head, entries })
    }

    /// Returns the error for damage at or before the current offset.
    pub(crate) fn damaged(&self, position: u64, what: &str) -> ReadError {
        let damage = Damage::new(self.segment.into(), self.offset, what);
        ReadError::Damaged(damage.at_position(Some(position)))
    }
}

pub(super) fn gone(shared: &Shared, position: u64) -> FollowError {
    let index = shared.index();
    let first = index.begun().values().next();
    FollowError::Gone {
        position,
        first: first.copied().unwrap_or_default(),
    }
}
