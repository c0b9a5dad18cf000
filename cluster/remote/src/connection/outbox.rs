//! The outbox of a link, which holds encoded frames until they are written.
//!
//! Senders append frames, and the writer takes and writes all of them at once. Frames are therefore
//! batched when they arrive faster than they are written, and an idle link adds no delay.
//!
//! Small frames are copied into one buffer. Large payloads are written directly from their own
//! buffers.

use std::io::IoSlice;

use bytes::Bytes;

use super::large::LargeKey;
use crate::{
    codec::{self, Encoded, shared_bytes::UNCOPIED_BYTES},
    frame::{self, Frame, Run, SHARED_CHANNEL},
};

/// The capacity to which an underused buffer shrinks, in bytes.
const KEPT_BYTES: usize = 256 * 1024;

/// A sequence of encoded frames.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    bytes: Vec<u8>,
    /// The last frame, if it is a batch of small messages.
    run: Option<Run>,
    /// The uncopied buffers in order, each with the offset in `bytes` at which it is inserted.
    pieces: Vec<(usize, Bytes)>,
    /// The total size of `pieces` in bytes.
    piece_bytes: usize,
}

impl Batch {
    pub(crate) fn push(&mut self, frame: &Frame<'_>) {
        self.run = None;
        frame::encode(&mut self.bytes, frame);
    }

    /// Appends a frame that is already encoded.
    pub(crate) fn push_encoded(&mut self, frame: &[u8]) {
        self.run = None;
        self.bytes.extend_from_slice(frame);
    }

    /// Appends a message smaller than [`UNCOPIED_BYTES`]. Consecutive messages for one channel
    /// share a frame.
    #[inline(always)]
    pub(crate) fn push_short(&mut self, channel: u32, message: &[u8]) {
        let run = match &mut self.run {
            Some(run) if run.takes(&self.bytes, channel, message) => run,
            run => run.insert(Run::begin(&mut self.bytes, channel)),
        };
        run.push(&mut self.bytes, message);
    }

    /// Like [`push_short`](Self::push_short), in a frame that all channels can share.
    #[inline(always)]
    pub(crate) fn push_shared(&mut self, channel: u32, message: &[u8]) {
        let run = match &mut self.run {
            Some(run) if run.takes(&self.bytes, SHARED_CHANNEL, message) => run,
            run => run.insert(Run::begin(&mut self.bytes, SHARED_CHANNEL)),
        };
        run.push_shared(&mut self.bytes, channel, message);
    }

    pub(crate) fn push_tell(&mut self, channel: u32, payload: Encoded) {
        let length = payload.len();
        let (bytes, pieces) = payload.into_parts();
        if length < UNCOPIED_BYTES {
            self.push_short(channel, &bytes);
            return codec::recycle(bytes);
        }
        self.run = None;
        frame::encode_tell_head(&mut self.bytes, channel, length);
        if bytes.len() >= UNCOPIED_BYTES && pieces.is_empty() {
            return self.push_piece(bytes.into());
        }
        let mut begin = 0;
        for (at, piece) in pieces {
            self.bytes.extend_from_slice(&bytes[begin..at]);
            self.push_piece(piece);
            begin = at;
        }
        self.bytes.extend_from_slice(&bytes[begin..]);
        codec::recycle(bytes);
    }

    /// Appends the next fragment of a large message or reply.
    pub(crate) fn push_fragment(&mut self, of: LargeKey, fragment: Bytes) {
        self.run = None;
        match of {
            LargeKey::Message(channel) => {
                frame::encode_fragment_head(&mut self.bytes, channel, fragment.len());
            }
            LargeKey::Answer(number) => {
                frame::encode_reply_fragment_head(&mut self.bytes, number, fragment.len());
            }
        }
        self.push_piece(fragment);
    }

    fn push_piece(&mut self, piece: Bytes) {
        self.piece_bytes += piece.len();
        self.pieces.push((self.bytes.len(), piece));
    }

    pub(crate) fn len(&self) -> usize {
        self.bytes.len() + self.piece_bytes
    }

    pub(crate) fn clear(&mut self) {
        if self.bytes.len() < self.bytes.capacity() / 4 {
            self.bytes.shrink_to(KEPT_BYTES);
        }
        self.bytes.clear();
        self.run = None;
        self.pieces.clear();
        self.piece_bytes = 0;
    }

    /// Returns the batch as one slice, if it is contiguous.
    pub(crate) fn as_slice(&self) -> Option<&[u8]> {
        self.pieces.is_empty().then_some(&self.bytes)
    }

    /// Returns all slices in write order.
    pub(crate) fn slices(&self) -> Vec<IoSlice<'_>> {
        let mut slices = Vec::with_capacity(2 * self.pieces.len() + 1);
        let mut begin = 0;
        for (at, piece) in &self.pieces {
            slices.push(IoSlice::new(&self.bytes[begin..*at]));
            slices.push(IoSlice::new(piece));
            begin = *at;
        }
        slices.push(IoSlice::new(&self.bytes[begin..]));
        slices.retain(|slice| !slice.is_empty());
        slices
    }
}

/// The frames for the next write.
#[derive(Debug, Default)]
pub(crate) struct Outbox {
    batch: Batch,
    /// The number of user messages in `batch`.
    messages: u64,
}

impl Outbox {
    pub(crate) fn push(&mut self, frame: &Frame<'_>) {
        self.batch.push(frame);
        if matches!(frame, Frame::Tell { .. } | Frame::TellWith { .. }) {
            self.messages += 1;
        }
    }

    /// Appends a small message without a context, which is the common case.
    #[inline(always)]
    pub(crate) fn push_short(&mut self, channel: u32, message: &[u8]) {
        self.batch.push_short(channel, message);
        self.messages += 1;
    }

    /// Appends a small message without a context to a frame that all channels can share.
    #[inline(always)]
    pub(crate) fn push_shared(&mut self, channel: u32, message: &[u8]) {
        self.batch.push_shared(channel, message);
        self.messages += 1;
    }

    /// Appends a message without a context.
    pub(crate) fn push_tell(&mut self, channel: u32, payload: Encoded) {
        self.batch.push_tell(channel, payload);
        self.messages += 1;
    }

    pub(crate) fn len(&self) -> usize {
        self.batch.len()
    }

    /// Swaps the contents with `batch`, which must be empty and whose memory is reused. Returns the
    /// number of messages taken.
    pub(crate) fn take(&mut self, batch: &mut Batch) -> u64 {
        std::mem::swap(&mut self.batch, batch);
        std::mem::take(&mut self.messages)
    }

    pub(crate) fn messages(&self) -> u64 {
        self.messages
    }

    /// Discards all frames, and returns the number of messages among them.
    pub(crate) fn clear(&mut self) -> u64 {
        self.batch = Batch::default();
        std::mem::take(&mut self.messages)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        codec::{Payload, shared_bytes::SharedBytes},
        frame::{Decoder, FRAME_BYTES_MAX},
    };

    #[test]
    fn frames_and_uncopied_pieces_are_written_in_push_order() {
        let mut outbox = Outbox::default();
        let payloads: Vec<Vec<u8>> = [3, UNCOPIED_BYTES, UNCOPIED_BYTES + 1, 0, 200, 70_000]
            .iter()
            .enumerate()
            .map(|(i, &bytes)| vec![i as u8; bytes])
            .collect();
        for (channel, payload) in (200..).zip(&payloads) {
            outbox.push(&Frame::Ping);
            outbox.push_tell(channel, payload.clone().into());
        }
        let queued = outbox.len();
        let mut batch = Batch::default();
        assert_eq!(outbox.take(&mut batch), payloads.len() as u64);
        assert_eq!((outbox.len(), batch.len()), (0, queued));
        let mut decoder = Decoder::new();
        for slice in batch.slices() {
            decoder.feed(&slice);
        }
        for (channel, payload) in (200..).zip(&payloads) {
            assert_eq!(decoder.next(FRAME_BYTES_MAX), Ok(Some(Frame::Ping)));
            match decoder.next(FRAME_BYTES_MAX) {
                Ok(Some(Frame::Tells {
                    channel: of,
                    messages,
                })) => {
                    assert!(payload.len() < UNCOPIED_BYTES);
                    assert_eq!(
                        (of, messages.iter().collect()),
                        (channel, vec![&payload[..]])
                    );
                }
                other => assert_eq!(other, Ok(Some(Frame::Tell { channel, payload }))),
            }
        }
        assert_eq!(decoder.next(FRAME_BYTES_MAX), Ok(None));
        batch.clear();
        assert_eq!((batch.len(), batch.slices().len()), (0, 0));
    }

    #[test]
    fn consecutive_messages_of_a_channel_share_a_frame() {
        let mut outbox = Outbox::default();
        for (channel, message) in [(1, 1), (1, 2), (2, 3), (1, 4)] {
            outbox.push_short(channel, &[message]);
        }
        outbox.push(&Frame::Ping);
        outbox.push_short(1, &[5]);
        let mut batch = Batch::default();
        assert_eq!(outbox.take(&mut batch), 5);
        outbox.push_short(1, &[6]);
        let mut decoder = Decoder::new();
        for batch in [batch, outbox.batch] {
            batch.slices().iter().for_each(|slice| decoder.feed(slice));
        }
        let mut found = Vec::new();
        while let Some(frame) = decoder.next(FRAME_BYTES_MAX).unwrap() {
            if let Frame::Tells { channel, messages } = frame {
                found.push((channel, messages.iter().flatten().copied().collect()));
            }
        }
        let expected: [(_, Vec<u8>); 5] = [
            (1, vec![1, 2]),
            (2, vec![3]),
            (1, vec![4]),
            (1, vec![5]),
            (1, vec![6]),
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn messages_for_different_endpoints_share_one_frame() {
        let sent = [0, 127, 128, 1 << 14, u32::MAX - 1].map(|channel| (channel, vec![7; 127]));
        let mut batch = Batch::default();
        for (channel, message) in &sent {
            batch.push_shared(*channel, message);
        }
        let mut decoder = Decoder::new();
        decoder.feed(batch.as_slice().unwrap());
        let Ok(Some(Frame::Tells { channel, messages })) = decoder.next(FRAME_BYTES_MAX) else {
            panic!("the batch starts with another frame");
        };
        let split = |message| frame::varint(message).map(|(own, rest)| (own, rest.to_vec()));
        let found: Vec<_> = messages.iter().filter_map(split).collect();
        assert_eq!((channel, found), (SHARED_CHANNEL, sent.to_vec()));
        assert!(!decoder.has_part());
    }

    #[test]
    fn shared_bytes_are_written_without_a_copy() {
        let [first, second] = [7, 8].map(|byte| SharedBytes::from(vec![byte; UNCOPIED_BYTES]));
        let short = SharedBytes::from(vec![9; 10]);
        let mut payload = Payload::new(3 * UNCOPIED_BYTES);
        let message = (1_u8, first.clone(), short, second.clone(), "end");
        payload.postcard(&message).unwrap();
        let expected = postcard::to_vec(&message).unwrap();
        let encoded = payload.take_encoded().unwrap();
        assert_eq!(encoded.len(), expected.len());
        let mut batch = Batch::default();
        batch.push_tell(1, encoded);
        let written: Vec<_> = batch.slices().iter().map(|slice| slice.as_ptr()).collect();
        assert!(written.contains(&first.as_ptr()) && written.contains(&second.as_ptr()));
        let mut decoder = Decoder::new();
        for slice in batch.slices() {
            decoder.feed(&slice);
        }
        let payload = &expected;
        let tell = Frame::Tell {
            channel: 1,
            payload,
        };
        assert_eq!(decoder.next(FRAME_BYTES_MAX), Ok(Some(tell)));

        let mut payload = Payload::new(3 * UNCOPIED_BYTES);
        payload.postcard(&message).unwrap();
        assert_eq!(payload.take_encoded().unwrap().into_vec(), expected);
        let mut too_short = Payload::new(2 * UNCOPIED_BYTES);
        assert!(too_short.postcard(&message).is_err());
        assert!(too_short.take_encoded().is_err());
    }
}
