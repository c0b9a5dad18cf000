//! Batches of small messages in one frame, which make up most of the traffic on a busy link.
//!
//! ```text
//! body = kind:u8  count:u16 (little-endian)  channel:varint  (length:varint  message)*
//! ```
//!
//! The frame grows as long as no other frame is queued after it. The reader then looks up the
//! channel once per batch, and the overhead per message is one or two bytes.
//!
//! In a frame for [`SHARED_CHANNEL`], each message starts with the varint of its own channel. A
//! dialer sends such frames only after the acceptor has granted that channel a credit of zero.

use std::fmt;

use super::{FRAMING, Frame, LENGTH_BYTES, encoding::TELLS};

/// The pseudo-channel of frames whose messages are for different channels.
pub(crate) const SHARED_CHANNEL: u32 = u32::MAX;

/// The size limit of a batch frame in bytes. Its first message waits until the whole frame has
/// arrived.
const RUN_BYTES_MAX: usize = 8 * 1024;

/// The maximum number of messages that this node puts into one frame.
pub(super) const RUN_MESSAGES_MAX: usize = 128;

/// The offset of the count from the start of the frame.
const COUNT_AT: usize = LENGTH_BYTES + 2;

/// The encoded messages of a [`Frame::Tells`].
#[derive(Clone, Copy)]
pub struct Messages<'a> {
    count: u16,
    /// The total size of all messages except the last, without length prefixes.
    bytes_before_last: usize,
    /// The size of the last message.
    last_bytes: usize,
    /// The length-prefixed messages, which have been validated.
    encoded: &'a [u8],
}

impl<'a> Messages<'a> {
    /// Returns the number of messages.
    #[must_use]
    pub fn count(&self) -> usize {
        self.count.into()
    }

    /// Returns the total size of all messages except the last, and the size of the last.
    pub(crate) fn bytes(&self) -> (usize, usize) {
        (self.bytes_before_last, self.last_bytes)
    }

    /// Iterates over the messages in the order in which they were sent.
    #[must_use]
    pub fn iter(&self) -> MessagesIter<'a> {
        MessagesIter(self.encoded)
    }
}

impl<'a> IntoIterator for Messages<'a> {
    type Item = &'a [u8];
    type IntoIter = MessagesIter<'a>;

    fn into_iter(self) -> MessagesIter<'a> {
        self.iter()
    }
}

impl PartialEq for Messages<'_> {
    /// Compares the messages, regardless of how their lengths are encoded.
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl fmt::Debug for Messages<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(*self).finish()
    }
}

/// The iterator returned by [`Messages::iter`].
#[derive(Clone, Debug)]
pub struct MessagesIter<'a>(&'a [u8]);

impl<'a> Iterator for MessagesIter<'a> {
    type Item = &'a [u8];

    #[inline]
    fn next(&mut self) -> Option<&'a [u8]> {
        let (length, rest) = varint(self.0)?;
        let (message, rest) = rest.split_at_checked(length as usize)?;
        self.0 = rest;
        Some(message)
    }
}

/// A frame of messages that is being written, and to which more can be added.
#[derive(Debug)]
pub(crate) struct Run {
    channel: u32,
    /// The offset of the frame in the buffer.
    begin: usize,
    count: u16,
}

impl Run {
    /// Starts a frame at the end of `out`. It is valid once a message was [pushed](Self::push).
    #[inline(never)]
    pub(crate) fn begin(out: &mut Vec<u8>, channel: u32) -> Self {
        let begin = out.len();
        out.extend_from_slice(&[0, 0, 0, 0, FRAMING, TELLS, 0, 0]);
        push_varint(out, channel);
        Self {
            channel,
            begin,
            count: 0,
        }
    }

    /// Whether a message for this channel may be added to the frame, which has to be the last in
    /// `out`.
    #[inline]
    pub(crate) fn takes(&self, out: &[u8], channel: u32, message: &[u8]) -> bool {
        self.channel == channel
            && out.len() - self.begin + message.len() <= RUN_BYTES_MAX
            && usize::from(self.count) < RUN_MESSAGES_MAX
    }

    /// Adds a message, and updates the header so that the frame is valid.
    #[inline(always)]
    pub(crate) fn push(&mut self, out: &mut Vec<u8>, message: &[u8]) {
        let length = u32::try_from(message.len()).expect("messages in a run are short");
        push_varint(out, length);
        self.finish(out, message);
    }

    /// Adds a message for `channel` to a frame for [`SHARED_CHANNEL`].
    #[inline(always)]
    pub(crate) fn push_shared(&mut self, out: &mut Vec<u8>, channel: u32, message: &[u8]) {
        let length = u32::try_from(message.len()).expect("messages in a run are short");
        let channel_bytes = (channel | 1).ilog2() / 7 + 1;
        push_varint(out, channel_bytes + length);
        push_varint(out, channel);
        self.finish(out, message);
    }

    #[inline(always)]
    fn finish(&mut self, out: &mut Vec<u8>, message: &[u8]) {
        out.extend_from_slice(message);
        self.count += 1;
        let frame = &mut out[self.begin..];
        let length = (frame.len() - LENGTH_BYTES) as u32;
        frame[..LENGTH_BYTES].copy_from_slice(&length.to_le_bytes());
        frame[COUNT_AT..COUNT_AT + 2].copy_from_slice(&self.count.to_le_bytes());
    }
}

/// Decodes the bytes after the kind. Returns `None` if they are malformed.
pub(super) fn decode(body: &[u8]) -> Option<Frame<'_>> {
    let (count, rest) = body.split_first_chunk::<2>()?;
    let count = u16::from_le_bytes(*count);
    let (channel, encoded) = varint(rest)?;
    let mut messages = MessagesIter(encoded);
    let mut bytes_before_last = 0;
    let mut last_bytes = messages.next()?.len();
    for _ in 1..count {
        bytes_before_last += last_bytes;
        last_bytes = messages.next()?.len();
    }
    let is_whole = count > 0 && messages.0.is_empty();
    is_whole.then_some(Frame::Tells {
        channel,
        messages: Messages {
            count,
            bytes_before_last,
            last_bytes,
            encoded,
        },
    })
}

/// Decodes a postcard varint, and returns it with the remaining bytes.
#[inline]
pub(crate) fn varint(bytes: &[u8]) -> Option<(u32, &[u8])> {
    let (&first, mut rest) = bytes.split_first()?;
    if first < 0x80 {
        return Some((first.into(), rest));
    }
    let mut value = u64::from(first & 0x7f);
    for shift in [7, 14, 21, 28] {
        let (&byte, others) = rest.split_first()?;
        rest = others;
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some((u32::try_from(value).ok()?, rest));
        }
    }
    None
}

#[inline]
fn push_varint(out: &mut Vec<u8>, mut value: u32) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}
