//! The send queue of one link. It is plain data, and its owner provides the lock.
//!
//! The queue ends with its link and drops all later frames, so a frame for one link never reaches
//! another.

use super::{
    large::{LargeKey, LargeOut},
    outbox::{Batch, Outbox},
};
use crate::{
    codec::Encoded,
    frame::{self, Frame},
};

#[derive(Debug, Default)]
pub(crate) struct Queue {
    outbox: Outbox,
    large: LargeOut,
    /// The encoded frames that announce large payloads. They are kept outside the outbox, so that a
    /// message can be withdrawn until the writer takes its announcement.
    announcements: Vec<(LargeKey, Vec<u8>)>,
    /// Messages in the batch that is being written.
    messages_in_batch: u64,
    /// Messages in the batches that were written completely.
    pub(crate) messages_written: u64,
    phase: Phase,
    /// Whether the writer must be woken.
    has_news: bool,
    /// Whether the other side reads frames that channels share.
    pub(crate) can_share: bool,
    /// Whether the writer has taken a message since [`take_used`](Self::take_used).
    was_used: bool,
    /// Whether the frames are for the next link. The writer of the current one gets a `Goodbye`.
    pub(crate) is_for_next_link: bool,
    /// The number of `TellWith` frames that were queued for this link.
    pub(crate) tells_with_context: u64,
}

#[derive(Debug, Default, PartialEq)]
enum Phase {
    #[default]
    Open,
    /// The queued frames are still written, followed by a `Goodbye`.
    Closing,
    Ended,
}

impl Queue {
    /// Returns the queue that replaces the empty queue of an unused link, and so closes that link.
    pub(crate) fn for_next_link() -> Self {
        Self {
            is_for_next_link: true,
            has_news: true,
            ..Self::default()
        }
    }

    /// Returns whether a frame is queued, or a message was written since the last call.
    pub(crate) fn take_used(&mut self) -> bool {
        std::mem::take(&mut self.was_used) || self.bytes() > 0 || !self.large.is_empty()
    }

    /// Queues a frame. Returns `false` and drops the frame if the queue has ended.
    pub(crate) fn push(&mut self, frame: &Frame<'_>) -> bool {
        self.push_by(|outbox| outbox.push(frame))
    }

    /// Queues a small message without a context. Returns `false` if the queue has ended.
    #[inline(always)]
    pub(crate) fn push_short(&mut self, channel: u32, message: &[u8]) -> bool {
        self.push_by(
            #[inline(always)]
            |outbox| outbox.push_short(channel, message),
        )
    }

    /// Like [`push_short`](Self::push_short), in a frame that all channels can share.
    #[inline(always)]
    pub(crate) fn push_shared(&mut self, channel: u32, message: &[u8]) -> bool {
        self.push_by(
            #[inline(always)]
            |outbox| outbox.push_shared(channel, message),
        )
    }

    /// Queues an unfragmented message without a context. Returns `false` if the queue has ended.
    pub(crate) fn push_tell(&mut self, channel: u32, payload: Encoded) -> bool {
        self.push_by(|outbox| outbox.push_tell(channel, payload))
    }

    #[inline(always)]
    fn push_by(&mut self, push: impl FnOnce(&mut Outbox)) -> bool {
        if self.phase != Phase::Open {
            return false;
        }
        // If the outbox is not empty, the writer has already been woken and will take everything.
        self.has_news |= self.outbox.len() == 0;
        push(&mut self.outbox);
        true
    }

    /// Queues a message or reply that is larger than a fragment, announced by `begin`. Returns
    /// `false` if the queue has ended.
    pub(crate) fn push_large(
        &mut self,
        begin: &Frame<'_>,
        key: LargeKey,
        payload: Vec<u8>,
    ) -> bool {
        if self.phase != Phase::Open {
            return false;
        }

        let mut announcement = Vec::new();
        frame::encode(&mut announcement, begin);
        self.announcements.push((key, announcement));
        self.large.push(key, payload);
        self.has_news = true;
        true
    }

    /// Discards the unwritten part of a channel's large message. Returns `false` if there is none.
    pub(crate) fn cancel_large(&mut self, channel: u32) -> bool {
        let key = LargeKey::Message(channel);
        self.announcements.retain(|(other, _)| *other != key);
        self.large.cancel(channel)
    }

    /// Returns the size of the queued frames in bytes.
    #[inline]
    pub(crate) fn bytes(&self) -> usize {
        self.outbox.len()
    }

    /// Returns the number of messages that the other side reads before one that is queued now. It
    /// omits the large messages that the writer has not finished.
    pub(crate) fn messages_ahead(&self) -> u64 {
        self.messages_written + self.messages_in_batch + self.outbox.messages()
    }

    /// Returns the unwritten bytes of large messages and replies.
    pub(crate) fn large_bytes(&self) -> usize {
        self.large.bytes()
    }

    /// Returns the channels whose last fragment was taken since the last call.
    pub(crate) fn take_finished(&mut self) -> Vec<u32> {
        self.large.take_finished()
    }

    /// Returns the channel and the unwritten bytes of each large message.
    pub(crate) fn large_messages(&self) -> impl Iterator<Item = (u32, usize)> {
        self.large.messages()
    }

    /// Stops accepting frames. The queued frames are still written, followed by a `Goodbye`.
    pub(crate) fn close(&mut self) {
        if self.phase == Phase::Open {
            self.phase = Phase::Closing;
            self.has_news = true;
        }
    }

    /// Stops accepting frames and discards the queued ones. Returns how many messages were not
    /// completely written.
    pub(crate) fn end(&mut self) -> u64 {
        self.phase = Phase::Ended;
        self.announcements.clear();
        self.outbox.clear() + self.large.clear() + std::mem::take(&mut self.messages_in_batch)
    }

    /// Returns whether the writer must be woken, and resets the flag. Call it before unlocking.
    #[inline]
    pub(crate) fn take_news(&mut self) -> bool {
        std::mem::take(&mut self.has_news)
    }

    // For the writer.

    /// Moves the next frames into `batch`, which must be empty. Returns whether this is the last
    /// batch, or `None` if there is nothing to write.
    pub(crate) fn take(&mut self, batch: &mut Batch) -> Option<bool> {
        if self.is_for_next_link {
            batch.push(&Frame::Goodbye);
            return Some(true);
        }
        let is_closing = self.phase != Phase::Open;
        if !is_closing && self.outbox.len() == 0 && self.large.is_empty() {
            return None;
        }
        self.messages_in_batch = self.outbox.take(batch);
        for (_, announcement) in self.announcements.drain(..) {
            batch.push_encoded(&announcement);
        }

        // Add only one fragment, so that frames queued in the meantime precede the next one.
        if self.large.take_fragment(batch) {
            self.messages_in_batch += 1;
        }
        self.was_used |= self.messages_in_batch > 0;
        let is_last = is_closing && self.large.is_empty();
        if is_last {
            batch.push(&Frame::Goodbye);
        }
        Some(is_last)
    }

    /// Records that the last batch has been written.
    pub(crate) fn batch_is_written(&mut self) {
        self.messages_written += std::mem::take(&mut self.messages_in_batch);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frame::{Decoder, FRAGMENT_BYTES, FRAME_BYTES_MAX};

    /// The kinds of frames in the next batch, and whether it is the last.
    fn next(queue: &mut Queue) -> (Vec<String>, bool) {
        let mut batch = Batch::default();
        let is_last = queue.take(&mut batch).expect("there is something");
        let mut decoder = Decoder::new();
        for slice in batch.slices() {
            decoder.feed(&slice);
        }
        let mut kinds = Vec::new();
        while let Some(frame) = decoder.next(FRAME_BYTES_MAX).unwrap() {
            let text = format!("{frame:?}");
            let end = text.find([' ', '{']).unwrap_or(text.len());
            kinds.push(text[..end].to_owned());
        }
        (kinds, is_last)
    }

    #[test]
    fn small_frames_interleave_with_fragments_and_goodbye_is_last() {
        let mut queue = Queue::default();
        let bytes = 3 * FRAGMENT_BYTES;
        let begin = Frame::TellBegin {
            channel: 1,
            bytes: bytes as u32,
            context: None,
        };
        assert!(queue.push_large(&begin, LargeKey::Message(1), vec![0; bytes]));
        let (kinds, _) = next(&mut queue);
        assert_eq!(kinds, ["TellBegin", "Fragment"]);
        queue.push(&Frame::Ping);
        queue.push(&Frame::Close { channel: 2 });
        let (kinds, _) = next(&mut queue);
        assert_eq!(kinds, ["Ping", "Close", "Fragment"]);
        assert!(queue.take_finished().is_empty());
        queue.close();
        assert!(!queue.push(&Frame::Ping));
        let (kinds, is_last) = next(&mut queue);
        assert_eq!(
            (kinds, is_last),
            (vec!["Fragment".into(), "Goodbye".into()], true)
        );
        assert_eq!(queue.take_finished(), [1]);
        assert_eq!(queue.end(), 1, "the batch was taken and not written");
    }

    #[test]
    fn a_long_message_that_is_not_wholly_written_is_counted() {
        let mut queue = Queue::default();
        let bytes = 2 * FRAGMENT_BYTES;
        let begin = Frame::TellBegin {
            channel: 1,
            bytes: bytes as u32,
            context: None,
        };
        queue.push_large(&begin, LargeKey::Message(1), vec![0; bytes]);
        next(&mut queue);
        queue.batch_is_written();
        assert_eq!(queue.end(), 1);
    }
}
