//! Splits a byte stream into frames.

use std::io;

use bytes::{BufMut, Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt};

use super::{FRAME_BYTES_MAX, Frame, FrameError, LENGTH_BYTES, encoding::decode};

/// The step by which the buffer grows, in bytes.
pub(super) const GROWTH_BYTES: usize = 64 * 1024;

/// The capacity that the buffer gets when reads fill it, in bytes. An empty buffer of more than
/// twice this capacity shrinks back to it.
const KEPT_BYTES: usize = 256 * 1024;

/// The size in bytes from which a frame is read into a dedicated buffer, so that the receiver can
/// keep its content without a copy.
pub(super) const BIG_BYTES: usize = 32 * 1024;

/// The read limit after a big frame, in bytes. Another big frame often follows, and the part of it
/// that this read returns has to be copied.
const PEEK_BYTES: usize = 2 * 1024;

/// A decoder that splits a byte stream into frames.
#[derive(Debug, Default)]
pub struct Decoder {
    bytes: Vec<u8>,
    /// The length of the prefix of `bytes` that was already returned as frames.
    taken: usize,
    /// A partly received big frame. `bytes` had no unconsumed data left when it was set.
    arriving: Option<Big>,
    /// The most recently returned big frame, without its length prefix.
    last: Bytes,
    /// The last frame was a big one.
    was_big: bool,
    /// The reusable buffer of a big frame that the receiver did not keep.
    spare: BytesMut,
}

#[derive(Debug)]
struct Big {
    length: usize,
    bytes: BytesMut,
    /// The number of missing bytes.
    left: usize,
}

/// A frame and its dedicated buffer, if it has one.
type Found<'d> = (Frame<'d>, Option<&'d Bytes>);

impl Decoder {
    /// Creates a decoder with an empty buffer.
    pub fn new() -> Self {
        Self::default()
    }

    /// Reads available bytes from `reader`, without reading far ahead, and discards the frames that
    /// were already returned. Returns the number of bytes read, which is 0 at the end of the
    /// stream.
    ///
    /// Cancel safe.
    ///
    /// # Errors
    ///
    /// Returns the errors of `reader`.
    pub async fn read_from(&mut self, reader: &mut (impl AsyncRead + Unpin)) -> io::Result<usize> {
        self.begin_big();
        if let Some(big) = &mut self.arriving {
            let read = reader
                .read_buf(&mut (&mut big.bytes).limit(big.left))
                .await?;
            big.left -= read;
            return Ok(read);
        }
        let limit = if self.was_big { PEEK_BYTES } else { usize::MAX };
        reader.read_buf(&mut self.space().limit(limit)).await
    }

    /// Appends bytes that the caller has read, and discards the frames that were already returned.
    pub fn feed(&mut self, mut bytes: &[u8]) {
        self.begin_big();
        if let Some(big) = &mut self.arriving {
            let (of_it, behind) = bytes.split_at(bytes.len().min(big.left));
            big.bytes.extend_from_slice(of_it);
            big.left -= of_it.len();
            bytes = behind;
        }
        self.space().extend_from_slice(bytes);
    }

    /// Moves a partly received big frame to a dedicated buffer.
    fn begin_big(&mut self) {
        if self.arriving.is_some() {
            return;
        }
        let rest = &self.bytes[self.taken..];
        let Some((length, begun)) = rest.split_first_chunk::<LENGTH_BYTES>() else {
            return;
        };
        let length = u32::from_le_bytes(*length) as usize;
        // `next` and `is_ready` reject a frame that is too long.
        if !(BIG_BYTES..=FRAME_BYTES_MAX).contains(&length) || begun.len() >= length {
            return;
        }
        let mut bytes = std::mem::take(&mut self.spare);
        bytes.clear();
        // A receiver that keeps part of the frame keeps the whole allocation, so it must fit exactly.
        if bytes.capacity() != length {
            bytes = BytesMut::with_capacity(length);
        }
        bytes.extend_from_slice(begun);
        let left = length - begun.len();
        self.arriving = Some(Big {
            length,
            bytes,
            left,
        });
        self.taken = self.bytes.len();
    }

    fn space(&mut self) -> &mut Vec<u8> {
        // If the last read filled the buffer, more data was probably available.
        let capacity = self.bytes.capacity();
        let was_full = capacity > 0 && self.bytes.len() == capacity;
        if self.taken == self.bytes.len() {
            self.bytes.clear();
            if capacity > 2 * KEPT_BYTES {
                self.bytes.shrink_to(KEPT_BYTES);
            }
            self.taken = 0;
        } else if capacity - self.bytes.len() < GROWTH_BYTES {
            // Compact only when little space remains at the end, which is rare for a large buffer.
            self.bytes.drain(..self.taken);
            self.taken = 0;
        }
        let is_too_short = was_full && capacity < KEPT_BYTES;
        self.bytes.reserve(if is_too_short {
            KEPT_BYTES
        } else {
            GROWTH_BYTES
        });
        &mut self.bytes
    }

    /// Returns whether [`next`](Self::next) has a complete frame.
    ///
    /// # Errors
    ///
    /// Returns [`FrameError::TooLong`] as soon as an excessive length prefix has arrived.
    pub fn is_ready(&self, frame_bytes_max: usize) -> Result<bool, FrameError> {
        match &self.arriving {
            Some(big) => Ok(is_within(big.length, frame_bytes_max)? && big.left == 0),
            None => Ok(self.peek(frame_bytes_max)?.is_some()),
        }
    }

    /// Returns the next frame without its length prefix, if the frame is complete.
    fn peek(&self, frame_bytes_max: usize) -> Result<Option<&[u8]>, FrameError> {
        let rest = &self.bytes[self.taken..];
        let Some((length, rest)) = rest.split_first_chunk::<LENGTH_BYTES>() else {
            return Ok(None);
        };
        let bytes = u32::from_le_bytes(*length) as usize;
        is_within(bytes, frame_bytes_max)?;
        Ok(rest.get(..bytes))
    }

    /// Returns the next complete frame, or `None` if more bytes are needed.
    ///
    /// # Errors
    ///
    /// Returns a [`FrameError`] for an invalid frame. The rest of the stream is then unusable.
    pub fn next(&mut self, frame_bytes_max: usize) -> Result<Option<Frame<'_>>, FrameError> {
        let found = self.next_with_memory(frame_bytes_max)?;
        Ok(found.map(|(frame, _)| frame))
    }

    /// Like [`next`](Self::next), but also returns the frame's buffer if it has one of its own.
    ///
    /// # Errors
    ///
    /// The same as for [`next`](Self::next).
    pub fn next_with_memory(
        &mut self,
        frame_bytes_max: usize,
    ) -> Result<Option<Found<'_>>, FrameError> {
        if let Some(big) = &mut self.arriving {
            if !(is_within(big.length, frame_bytes_max)? && big.left == 0) {
                return Ok(None);
            }
            let big = std::mem::take(&mut big.bytes);
            self.arriving = None;
            self.was_big = true;
            self.last = big.freeze();
            let frame = decode(&self.last)?;
            return Ok(Some((frame, Some(&self.last))));
        }
        if !self.last.is_empty()
            && let Ok(spare) = std::mem::take(&mut self.last).try_into_mut()
        {
            self.spare = spare;
        }
        let Some(bytes) = self.peek(frame_bytes_max)?.map(<[u8]>::len) else {
            return Ok(None);
        };
        let begin = self.taken + LENGTH_BYTES;
        self.taken = begin + bytes;
        self.was_big = bytes >= BIG_BYTES;
        let frame = decode(&self.bytes[begin..self.taken])?;
        Ok(Some((frame, None)))
    }

    /// Returns whether the buffer has bytes that [`next`](Self::next) has not returned. After
    /// `next` has returned `None`, they are an incomplete frame.
    pub fn has_part(&self) -> bool {
        self.arriving.is_some() || self.taken < self.bytes.len()
    }

    /// Returns the size of the decoder's buffers in bytes.
    pub fn capacity(&self) -> usize {
        let arriving = self.arriving.as_ref().map_or(0, |big| big.bytes.capacity());
        self.bytes.capacity() + arriving + self.last.len() + self.spare.capacity()
    }
}

/// Returns `Ok(true)`, or an error if the frame is too long.
fn is_within(bytes: usize, bytes_max: usize) -> Result<bool, FrameError> {
    if bytes <= bytes_max {
        Ok(true)
    } else {
        Err(FrameError::TooLong { bytes, bytes_max })
    }
}
