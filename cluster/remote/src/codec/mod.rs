//! Message encoding and decoding. The default format is postcard.

pub(crate) mod reply_list;
pub(crate) mod shared_bytes;

use std::{borrow::Cow, cell::Cell, convert::Infallible, io};

use bytes::Bytes;
use postcard::ser_flavors::{BufferFull, Flavor};
use serde::{Serialize, de::DeserializeOwned};
use treewarden_runtime::wire::codec;

use self::shared_bytes::{UNCOPIED_BYTES, leaving};

/// The deepest nesting of a message or a reply, in levels.
///
/// Each struct, tuple, sequence, map, `Some` and enum variant with data is one level. A deeper
/// value is refused by its sender, and by a receiver that gets it anyway. A value is also refused
/// if its levels need more than 1 MiB of stack, which only very large recursive types do.
pub const DEPTH_MAX: usize = codec::DEPTH_MAX;

/// The size in bytes from which the reader does not decode a message itself. For smaller messages,
/// the handoff to another thread takes longer than decoding.
pub(crate) const LONG_BYTES: usize = 1024 * 1024;

/// The capacity that is reserved behind a long slice, in bytes. Without it, the next field would
/// double the buffer, which may copy the slice again.
const TAIL_BYTES: usize = 1024;

/// An encoded message. Large shared buffers are referenced instead of copied.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Encoded {
    bytes: Vec<u8>,
    /// The shared buffers in order, each with the offset in `bytes` at which it is inserted.
    pieces: Vec<(usize, Bytes)>,
}

impl Encoded {
    pub(crate) fn len(&self) -> usize {
        let pieces = self.pieces.iter().map(|(_, piece)| piece.len());
        self.bytes.len() + pieces.sum::<usize>()
    }

    /// Returns the inline bytes and the shared buffers with their offsets.
    pub(crate) fn into_parts(self) -> (Vec<u8>, Vec<(usize, Bytes)>) {
        (self.bytes, self.pieces)
    }

    /// Returns the message as one contiguous buffer.
    pub(crate) fn into_vec(self) -> Vec<u8> {
        if self.pieces.is_empty() {
            return self.bytes;
        }
        self.contiguous().into_owned()
    }

    /// Returns the message as one slice, which is a copy only if it has shared buffers.
    pub(crate) fn contiguous(&self) -> Cow<'_, [u8]> {
        if self.pieces.is_empty() {
            return Cow::Borrowed(&self.bytes);
        }
        let mut all = Vec::with_capacity(self.len());
        let mut begin = 0;
        for (at, piece) in &self.pieces {
            all.extend_from_slice(&self.bytes[begin..*at]);
            all.extend_from_slice(piece);
            begin = *at;
        }
        all.extend_from_slice(&self.bytes[begin..]);
        Cow::Owned(all)
    }
}

impl From<Vec<u8>> for Encoded {
    fn from(bytes: Vec<u8>) -> Self {
        Self {
            bytes,
            pieces: Vec::new(),
        }
    }
}

/// The buffer that a message is encoded into. It enforces the size limit of the link.
#[derive(Debug)]
pub struct Payload {
    encoded: Encoded,
    /// The remaining capacity in bytes.
    left: usize,
    bytes_max: usize,
    is_full: bool,
}

impl Payload {
    /// Returns an empty buffer, usually the last one that this thread has
    /// [recycled](Self::give_back).
    #[inline(always)]
    pub(crate) fn new(bytes_max: usize) -> Box<Self> {
        // The thread-local is unavailable while the thread exits.
        let spare = SPARE.try_with(Cell::take).unwrap_or_default();
        let mut payload = spare.unwrap_or_else(Self::fresh);
        payload.left = bytes_max;
        payload.bytes_max = bytes_max;
        payload
    }

    /// Returns an empty buffer that accepts a message of any size.
    #[cold]
    pub(crate) fn fresh() -> Box<Self> {
        Box::new(Self {
            encoded: Encoded::default(),
            left: usize::MAX,
            bytes_max: usize::MAX,
            is_full: false,
        })
    }

    /// Appends bytes.
    ///
    /// # Errors
    ///
    /// Returns [`CodecError::TooLarge`] if they exceed the limit. The message is then returned to
    /// its sender.
    #[inline]
    pub fn extend(&mut self, bytes: &[u8]) -> Result<(), CodecError> {
        self.make_room(bytes.len())?;
        self.encoded.bytes.extend_from_slice(bytes);
        Ok(())
    }

    /// Appends shared bytes. They are not copied if they have at least 8 KiB and the message has at
    /// most 128 KiB.
    ///
    /// # Errors
    ///
    /// The same as for [`extend`](Self::extend).
    pub fn extend_shared(&mut self, bytes: Bytes) -> Result<(), CodecError> {
        if bytes.len() < UNCOPIED_BYTES {
            return self.extend(&bytes);
        }
        self.make_room(bytes.len())?;
        let at = self.encoded.bytes.len();
        self.encoded.pieces.push((at, bytes));
        Ok(())
    }

    /// Appends a large slice, without a copy if it belongs to a `SharedBytes`.
    #[inline(never)]
    fn extend_long(&mut self, bytes: &[u8]) -> Result<(), CodecError> {
        if let Some(shared) = leaving(bytes) {
            return self.extend_shared(shared);
        }

        self.make_room(bytes.len())?;
        self.encoded.bytes.reserve(bytes.len() + TAIL_BYTES);
        self.encoded.bytes.extend_from_slice(bytes);
        Ok(())
    }

    #[inline]
    fn make_room(&mut self, bytes: usize) -> Result<(), CodecError> {
        match self.left.checked_sub(bytes) {
            Some(left) => {
                self.left = left;
                Ok(())
            }
            None => Err(self.refuse()),
        }
    }

    #[cold]
    fn refuse(&mut self) -> CodecError {
        self.is_full = true;
        CodecError::TooLarge {
            bytes_max: self.bytes_max,
        }
    }

    /// Appends a value in postcard's encoding.
    ///
    /// # Errors
    ///
    /// Returns an error if the value exceeds the size limit, is nested deeper than
    /// [`DEPTH_MAX`], or fails to serialize.
    #[inline]
    pub fn postcard(&mut self, value: &impl Serialize) -> Result<(), CodecError> {
        codec::to_flavor(value, Appending(self)).map_err(|error| match error {
            codec::Error::OutputFull => CodecError::TooLarge {
                bytes_max: self.bytes_max,
            },
            error => CodecError::Failed(error.to_string()),
        })
    }

    /// Appends a value in MessagePack, with the names of its fields and variants. The replies inside
    /// the value use the same encoding. [`from_message_pack`] decodes it.
    ///
    /// # Errors
    ///
    /// The same as for [`postcard`](Self::postcard). A `Some` that contains `None`, `()` or a JSON
    /// null is also refused, because it would decode as `None`.
    #[inline]
    pub fn message_pack(&mut self, value: &impl Serialize) -> Result<(), CodecError> {
        match codec::named::to_writer(value, Appending(self)) {
            Ok(()) => Ok(()),
            Err(_) if self.is_full => Err(self.refuse()),
            Err(error) => Err(CodecError::Failed(error.to_string())),
        }
    }

    /// Returns the bytes if the message is small and has no shared buffers.
    #[inline]
    pub(crate) fn as_short(&self) -> Option<&[u8]> {
        let Encoded { bytes, pieces } = &self.encoded;
        let is_short = !self.is_full && pieces.is_empty() && bytes.len() < UNCOPIED_BYTES;
        is_short.then_some(bytes)
    }

    /// Keeps the buffer for the next message. The caller must have copied or taken the bytes.
    #[inline(always)]
    pub(crate) fn give_back(mut self: Box<Self>) {
        let Encoded { bytes, pieces } = &mut self.encoded;
        if !self.is_full && pieces.is_empty() && bytes.capacity() <= SPARE_BYTES_MAX {
            bytes.clear();
            let _ = SPARE.try_with(|spare| spare.set(Some(self)));
        }
    }

    pub(crate) fn take_encoded(&mut self) -> Result<Encoded, CodecError> {
        // Report an overflow even if the encoder ignored or replaced the error.
        if self.is_full {
            Err(CodecError::TooLarge {
                bytes_max: self.bytes_max,
            })
        } else {
            Ok(std::mem::take(&mut self.encoded))
        }
    }
}

/// Supports encoders that write to an `io::Write`.
impl io::Write for Payload {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self.extend(bytes) {
            Ok(()) => Ok(bytes.len()),
            Err(error) => Err(io::Error::new(io::ErrorKind::FileTooLarge, error)),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The largest buffer that is kept for the next message, in bytes.
const SPARE_BYTES_MAX: usize = 16 * 1024;

thread_local! {
    /// The emptied buffer of this thread's last message. It saves most messages an allocation.
    static SPARE: Cell<Option<Box<Payload>>> = const { Cell::new(None) };
}

/// Recycles the buffer of a message that was copied into the outbox.
pub(crate) fn recycle(bytes: Vec<u8>) {
    let mut payload = Payload::new(0);
    payload.encoded.bytes = bytes;
    payload.give_back();
}

/// Decodes a value in postcard's encoding.
///
/// # Errors
///
/// Returns [`CodecError::Failed`] if the bytes are not exactly one `T`, or if the value is nested
/// deeper than [`DEPTH_MAX`].
#[inline]
pub fn from_postcard<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    codec::from_all_bytes(bytes).map_err(|error| undecodable(&error))
}

#[cold]
fn undecodable(error: &codec::Error) -> CodecError {
    CodecError::Failed(error.to_string())
}

/// Decodes a value that [`Payload::message_pack`] has written.
///
/// # Errors
///
/// Returns [`CodecError::Failed`] if the bytes are not a `T`, or if the value is nested deeper than
/// [`DEPTH_MAX`].
#[inline]
pub fn from_message_pack<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    codec::named::from_bytes(bytes).map_err(|error| undecodable(&error))
}

/// The reason why a message could not be encoded or decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CodecError {
    /// The message exceeds the size limit. Its full size is unknown, because encoding stopped at
    /// the limit.
    #[error("the message exceeds the limit of {bytes_max} bytes")]
    TooLarge {
        /// The limit in bytes.
        bytes_max: usize,
    },
    /// The encoder or decoder failed with this message.
    #[error("{0}")]
    Failed(String),
}

struct Appending<'p>(&'p mut Payload);

impl Flavor for Appending<'_> {
    type Output = ();
    type PushError = BufferFull;
    type FinalizeError = Infallible;

    #[inline]
    fn try_push(&mut self, byte: u8) -> Result<(), BufferFull> {
        let extended = self.0.extend(&[byte]);
        extended.map_err(|_| BufferFull)
    }

    #[inline(always)]
    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), BufferFull> {
        let extended = match *bytes {
            // Most numbers and lengths are one byte. This case avoids a `memcpy` call.
            [byte] => self.0.extend(&[byte]),
            _ if bytes.len() < UNCOPIED_BYTES => self.0.extend(bytes),
            _ => self.0.extend_long(bytes),
        };
        extended.map_err(|_| BufferFull)
    }

    fn finalize(self) -> Result<(), Infallible> {
        Ok(())
    }
}

impl io::Write for Appending<'_> {
    #[inline(always)]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        let extended = Flavor::try_extend(self, bytes);
        extended.map_err(|_| io::ErrorKind::FileTooLarge.into())
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn field_after_a_long_text_does_not_double_the_buffer() {
        let text = "x".repeat(LONG_BYTES);
        let mut payload = Payload::fresh();
        payload.message_pack(&(text, "author")).unwrap();

        let bytes = payload.take_encoded().unwrap().into_vec();
        assert!(bytes.capacity() <= bytes.len() + TAIL_BYTES);
    }
}
