//! Fragmentation and reassembly of messages and replies that are larger than one fragment.
//!
//! Fragments of different messages are interleaved with each other and with small frames, so a
//! large message delays others by only one fragment at a time. A channel stays in order, because
//! its next message waits until the last fragment has been sent.

use std::collections::VecDeque;
use std::hash::Hash;

use bytes::Bytes;
use treewarden_base::env::HashMap;

use super::outbox::Batch;
use crate::frame::FRAGMENT_BYTES;

/// The capacity of a payload is at most this many times the bytes that have arrived. Each growth
/// may copy the payload, so the factor is large: 2 MiB need one allocation, and 32 MiB two.
const GROWTH_FACTOR: usize = 16;

/// Identifies a fragmented payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum LargeKey {
    /// A message on this channel.
    Message(u32),
    /// The reply with this number.
    Answer(u64),
}

/// Large payloads that are being written round-robin.
#[derive(Debug, Default)]
pub(crate) struct LargeOut {
    /// Each payload with its unwritten bytes.
    waiting: VecDeque<(LargeKey, Bytes)>,
    /// Channels whose last fragment was taken since the last call of `take_finished`.
    finished: Vec<u32>,
    bytes: usize,
}

impl LargeOut {
    pub(crate) fn push(&mut self, key: LargeKey, payload: Vec<u8>) {
        self.bytes += payload.len();
        self.waiting.push_back((key, payload.into()));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Bytes that are not written yet.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the channel and the unwritten bytes of each message.
    pub(crate) fn messages(&self) -> impl Iterator<Item = (u32, usize)> {
        self.waiting.iter().filter_map(|(key, rest)| match key {
            LargeKey::Message(channel) => Some((*channel, rest.len())),
            LargeKey::Answer(_) => None,
        })
    }

    /// Appends the next fragment to `batch`. Returns whether it was the last one of a message.
    pub(crate) fn take_fragment(&mut self, batch: &mut Batch) -> bool {
        let Some((key, mut rest)) = self.waiting.pop_front() else {
            return false;
        };
        let fragment = rest.split_to(rest.len().min(FRAGMENT_BYTES));
        self.bytes -= fragment.len();
        batch.push_fragment(key, fragment);
        if !rest.is_empty() {
            self.waiting.push_back((key, rest));
            return false;
        }
        match key {
            LargeKey::Message(channel) => {
                self.finished.push(channel);
                true
            }
            LargeKey::Answer(_) => false,
        }
    }

    pub(crate) fn take_finished(&mut self) -> Vec<u32> {
        std::mem::take(&mut self.finished)
    }

    /// Discards the unwritten part of a channel's message. Returns `false` if there is none.
    pub(crate) fn cancel(&mut self, channel: u32) -> bool {
        let key = LargeKey::Message(channel);
        let position = self.waiting.iter().position(|(other, ..)| *other == key);
        let Some((_, rest)) = position.and_then(|at| self.waiting.remove(at)) else {
            return false;
        };
        self.bytes -= rest.len();
        true
    }

    /// Discards all payloads, and returns how many of them were messages.
    pub(crate) fn clear(&mut self) -> u64 {
        self.bytes = 0;
        let messages = self
            .waiting
            .drain(..)
            .filter(|(key, ..)| matches!(key, LargeKey::Message(_)));
        messages.count() as u64
    }
}

/// Payloads that are being reassembled, by channel or reply number, each with metadata `T`.
#[derive(Debug)]
pub(crate) struct LargeIn<K, T> {
    arriving: HashMap<K, Arriving<T>>,
}

#[derive(Debug)]
struct Arriving<T> {
    payload: Vec<u8>,
    /// The number of missing bytes.
    left: usize,
    with: T,
}

/// A protocol violation: an invalid announcement, or a fragment that does not match it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NotAsAnnounced;

impl<K: Eq + Hash, T> LargeIn<K, T> {
    pub(crate) fn new() -> Self {
        Self {
            arriving: HashMap::default(),
        }
    }

    /// Starts a payload of `bytes`, which must be larger than a fragment and at most `bytes_max`.
    pub(crate) fn begin(
        &mut self,
        key: K,
        bytes: u32,
        bytes_max: usize,
        with: T,
    ) -> Result<(), NotAsAnnounced> {
        let bytes = bytes as usize;
        if bytes <= FRAGMENT_BYTES || bytes > bytes_max {
            return Err(NotAsAnnounced);
        }
        let arriving = Arriving {
            payload: Vec::new(),
            left: bytes,
            with,
        };
        match self.arriving.insert(key, arriving) {
            None => Ok(()),
            Some(_) => Err(NotAsAnnounced),
        }
    }

    /// Adds the next fragment. Returns the payload if it is complete.
    pub(crate) fn add(
        &mut self,
        key: &K,
        fragment: &[u8],
    ) -> Result<Option<(Vec<u8>, T)>, NotAsAnnounced> {
        let arriving = self.arriving.get_mut(key).ok_or(NotAsAnnounced)?;
        let left = arriving.left;
        // Only the last fragment may be short, or a sender could tie up the receiver cheaply.
        if fragment.len() != left.min(FRAGMENT_BYTES) {
            return Err(NotAsAnnounced);
        }

        // Memory grows with the received bytes, and ends at exactly the announced size.
        let payload = &mut arriving.payload;
        let received = payload.len() + fragment.len();
        if received > payload.capacity() {
            let allowed = received.saturating_mul(GROWTH_FACTOR) - payload.len();
            payload.reserve_exact(left.min(allowed));
        }
        payload.extend_from_slice(fragment);

        arriving.left -= fragment.len();
        if fragment.len() < left {
            return Ok(None);
        }
        Ok(self
            .arriving
            .remove(key)
            .map(|arrived| (arrived.payload, arrived.with)))
    }

    pub(crate) fn has(&self, key: &K) -> bool {
        self.arriving.contains_key(key)
    }

    /// Discards an incomplete payload. Returns `false` if there is none.
    pub(crate) fn forget(&mut self, key: &K) -> bool {
        self.arriving.remove(key).is_some()
    }

    pub(crate) fn clear(&mut self) {
        self.arriving.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frame::{Decoder, FRAME_BYTES_MAX, Frame};

    fn payload(bytes: usize) -> Vec<u8> {
        (0..bytes).map(|i| (i % 251) as u8).collect()
    }

    #[test]
    fn fragments_are_interleaved_and_reassembled() {
        let sizes = [
            FRAGMENT_BYTES + 1,
            3 * FRAGMENT_BYTES,
            10 * FRAGMENT_BYTES + 7,
        ];
        let mut out = LargeOut::default();
        let mut arriving = LargeIn::new();
        for (channel, bytes) in (0..).zip(sizes) {
            out.push(LargeKey::Message(channel), payload(bytes));
            arriving
                .begin(channel, bytes as u32, 1 << 30, ())
                .expect("it is longer than a fragment");
        }
        let mut arrived = Vec::new();
        let mut order = Vec::new();
        while !out.is_empty() {
            let mut batch = Batch::default();
            out.take_fragment(&mut batch);
            let mut decoder = Decoder::new();
            for slice in batch.slices() {
                decoder.feed(&slice);
            }
            let Ok(Some(Frame::Fragment { channel, payload })) = decoder.next(FRAME_BYTES_MAX)
            else {
                panic!("a fragment");
            };
            order.push(channel);
            if let Some((whole, ())) = arriving.add(&channel, payload).unwrap() {
                arrived.push((channel, whole));
            }
        }
        assert_eq!(order[..6], [0, 1, 2, 0, 1, 2]);
        assert_eq!(out.take_finished(), [0, 1, 2]);
        assert_eq!(out.bytes(), 0);
        for (channel, whole) in arrived {
            assert_eq!(whole, payload(sizes[channel as usize]));
        }
    }

    #[test]
    fn memory_follows_the_received_bytes_and_rarely_grows() {
        const MIB: usize = 1024 * 1024;
        let full = vec![0; FRAGMENT_BYTES];

        for (bytes, allocations) in [(MIB + 20, 1), (2 * MIB, 1), (20 * MIB + 1, 2)] {
            let mut arriving = LargeIn::new();
            arriving.begin(1, bytes as u32, bytes, ()).unwrap();

            let mut capacities = Vec::new();
            let whole = loop {
                let Arriving { payload, left, .. } = &arriving.arriving[&1];
                assert!(payload.capacity() <= GROWTH_FACTOR * payload.len());
                capacities.push(payload.capacity());

                let fragment = &full[..FRAGMENT_BYTES.min(*left)];
                if let Some((whole, ())) = arriving.add(&1, fragment).unwrap() {
                    break whole;
                }
            };

            capacities.push(whole.capacity());
            capacities.dedup();
            assert_eq!(capacities.len() - 1, allocations, "{capacities:?}");
            assert_eq!(whole.capacity(), bytes);
        }
    }

    #[test]
    fn invalid_announcements_and_fragments_are_rejected() {
        let full = vec![0; FRAGMENT_BYTES];
        let mut arriving: LargeIn<u32, ()> = LargeIn::new();
        let bytes_max = 4 * FRAGMENT_BYTES;
        let too_long = bytes_max as u32 + 1;
        assert_eq!(
            arriving.begin(1, too_long, bytes_max, ()),
            Err(NotAsAnnounced)
        );
        let too_short = FRAGMENT_BYTES as u32;
        assert_eq!(
            arriving.begin(1, too_short, bytes_max, ()),
            Err(NotAsAnnounced)
        );
        assert_eq!(arriving.add(&1, &full), Err(NotAsAnnounced));
        arriving.begin(1, too_short + 10, bytes_max, ()).unwrap();
        assert_eq!(
            arriving.begin(1, too_short + 10, bytes_max, ()),
            Err(NotAsAnnounced),
            "one at a time"
        );
        arriving.clear();
        arriving.begin(1, too_short + 10, bytes_max, ()).unwrap();
        assert_eq!(arriving.add(&1, &full[1..]), Err(NotAsAnnounced));
        assert_eq!(arriving.add(&1, &full), Ok(None));
        assert_eq!(arriving.add(&1, &full), Err(NotAsAnnounced));
    }
}
