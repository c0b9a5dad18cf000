//! The pending asks of a peer. A reply names its ask by number, and a refusal by channel and message.

use std::{collections::BTreeSet, ops::RangeInclusive};

use super::TargetKey;
use crate::{connection::numbered::Numbered, message::Sink};

/// The positions of all messages of a channel.
const ALL_MESSAGES: RangeInclusive<u64> = 0..=u64::MAX;

pub(super) struct AskInFlight {
    pub(super) sink: Sink,
    pub(super) channel: u32,
    pub(super) sequence: u64,
    /// The position among the link's `TellWith` frames, from 1, if the ask was sent in one.
    pub(super) position: Option<u64>,
    /// A lower bound of the messages that precede it on the link.
    pub(super) messages_ahead: u64,
    /// A copy from the channel's key, because a refused channel is removed before its asks end.
    pub(super) is_of_application: bool,
}

#[derive(Default)]
pub(super) struct Asks {
    by_number: Numbered<AskInFlight>,
    /// Exists from the first search until no ask is pending, so that a link without refusals does
    /// not maintain it.
    by_message: Option<BTreeSet<Key>>,
    /// Channels that were closed while they had pending asks. Those may have ended since.
    closed: Vec<ClosedChannel>,
}

struct ClosedChannel {
    number: u32,
    target: TargetKey,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    channel: u32,
    sequence: u64,
    number: u64,
}

impl AskInFlight {
    fn key(&self, number: u64) -> Key {
        Key {
            channel: self.channel,
            sequence: self.sequence,
            number,
        }
    }
}

impl Asks {
    pub(super) fn len(&self) -> usize {
        self.by_number.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_number.is_empty()
    }

    pub(super) fn contains(&self, number: u64) -> bool {
        self.by_number.contains_key(&number)
    }

    pub(super) fn numbers_of_application(&self) -> Vec<u64> {
        let asks = self.by_number.iter();
        let meant = asks.filter(|(_, ask)| ask.is_of_application);
        meant.map(|(number, _)| *number).collect()
    }

    #[inline]
    pub(super) fn insert(&mut self, number: u64, ask: AskInFlight) {
        if let Some(by_message) = &mut self.by_message {
            by_message.insert(ask.key(number));
        }
        self.by_number.insert(number, ask);
    }

    #[inline]
    pub(super) fn remove(&mut self, number: u64) -> Option<AskInFlight> {
        let ask = self.by_number.remove(&number)?;
        if let Some(by_message) = &mut self.by_message {
            by_message.remove(&ask.key(number));
            if by_message.is_empty() {
                self.by_message = None;
            }
        }
        Some(ask)
    }

    /// Removes the asks in the messages with these positions on a channel.
    pub(super) fn remove_in(
        &mut self,
        channel: u32,
        sequences: RangeInclusive<u64>,
    ) -> Vec<AskInFlight> {
        let numbers: Vec<_> = self.numbers_in(channel, sequences).collect();
        let asks = numbers.into_iter().map(|number| self.remove(number));
        asks.flatten().collect()
    }

    /// Removes the matching asks. It searches all of them.
    pub(super) fn remove_if(
        &mut self,
        is_meant: impl Fn(&AskInFlight) -> bool,
    ) -> impl Iterator<Item = AskInFlight> {
        self.by_message = None;
        let removed = self.by_number.extract_if(move |_, ask| is_meant(ask));
        removed.map(|(_, ask)| ask)
    }

    pub(super) fn has_any_on(&mut self, channel: u32) -> bool {
        self.numbers_in(channel, ALL_MESSAGES).next().is_some()
    }

    /// Records the target of a closed channel, whose asks stay pending until their replies arrive.
    pub(super) fn note_closed(&mut self, number: u32, target: &TargetKey) {
        if !self.has_any_on(number) {
            return;
        }

        // At this length, at least half of the entries have no ask any more.
        if self.closed.len() >= 2 * self.len() {
            let mut closed = std::mem::take(&mut self.closed);
            closed.retain(|channel| self.has_any_on(channel.number));
            self.closed = closed;
        }
        let target = target.clone();
        self.closed.push(ClosedChannel { number, target });
    }

    /// Returns the numbers of the closed channels to matching targets that may have pending asks.
    pub(super) fn closed_channels(&self, is_meant: impl Fn(&TargetKey) -> bool) -> Vec<u32> {
        let meant = self
            .closed
            .iter()
            .filter(|channel| is_meant(&channel.target));
        meant.map(|channel| channel.number).collect()
    }

    pub(super) fn into_values(self) -> impl Iterator<Item = AskInFlight> {
        self.by_number.into_values()
    }

    fn numbers_in(
        &mut self,
        channel: u32,
        sequences: RangeInclusive<u64>,
    ) -> impl Iterator<Item = u64> {
        if self.by_message.is_none() && !self.is_empty() {
            let keys = self.by_number.iter().map(|(number, ask)| ask.key(*number));
            self.by_message = Some(keys.collect());
        }

        let key = move |sequence, number| Key {
            channel,
            sequence,
            number,
        };
        let (first, last) = sequences.into_inner();
        self.by_message
            .iter()
            .flat_map(move |keys| keys.range(key(first, 0)..=key(last, u64::MAX)))
            .map(|key| key.number)
    }
}
