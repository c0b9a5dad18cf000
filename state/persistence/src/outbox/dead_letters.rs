//! [`DeadLetter`]: a message whose delivery has failed permanently. It is kept until it is resent
//! or discarded.
//!
//! The journal of dead letters has a `dead` event for each letter, whose sequence number identifies
//! the letter. A `taken` event with that number removes the letter.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::SystemTime;

use treewarden_resilience::IdempotencyKey;

use super::error::OutboxError;
use super::journals::follow_from;
use super::outbox::{Inner, Outbox};
use super::record::{DEAD, Letter, QUEUED, TAKEN, VERSION, now_ms, numbers, time, unreadable};
use crate::actor::{CodecError, Stored};
use crate::common::varint;
use crate::{AppendError, Event, Expected, NewEvent, StoreId, Transaction};

/// A message whose delivery has failed permanently. It is kept until it is resent or discarded.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeadLetter {
    /// The idempotency key of the message.
    pub key: IdempotencyKey,
    /// The error of the last attempt, cut to 1 KiB.
    pub reason: String,
    /// The number of attempts that were made.
    pub attempts: u32,
    /// When the message was queued.
    pub queued_at: SystemTime,
    /// When the message became a dead letter.
    pub died_at: SystemTime,
    /// The [ordering key](super::Outgoing::in_order), if any.
    pub order: Option<Arc<str>>,
    /// The name and version of the message's format.
    pub format: (Arc<str>, u32),
    /// The encoded message.
    pub payload: Vec<u8>,
    /// The store and the name of the outbox in which `sequence` identifies this letter.
    origin: (StoreId, Arc<str>),
    sequence: u64,
}

impl DeadLetter {
    /// Decodes the message.
    ///
    /// # Errors
    ///
    /// Returns the error of [`Stored::decode`].
    pub fn message<T: Stored>(&self) -> Result<T, CodecError> {
        T::decode(&self.format.0, self.format.1, &self.payload)
    }

    /// Returns the payload of the `queued` event that resends this letter.
    fn queued_again(&self) -> Vec<u8> {
        let letter = Letter {
            id: 0,
            key: self.key.bits(),
            queued_ms: now_ms(),
            attempts: 0,
            order: self.order.as_deref().unwrap_or_default(),
            name: &self.format.0,
            version: self.format.1,
            payload: &self.payload,
        };
        let mut bytes = Vec::with_capacity(self.payload.len() + 64);
        letter.put(&mut bytes);
        bytes
    }

    fn read(outbox: &Inner, sequence: u64, mut payload: &[u8]) -> Option<Self> {
        let died_ms = varint::take(&mut payload)?;
        let reason = String::from_utf8_lossy(varint::take_bytes(&mut payload)?).into_owned();
        let letter = Letter::take(payload)?;
        Some(Self {
            key: IdempotencyKey::new(letter.key),
            reason,
            attempts: letter.attempts,
            queued_at: time(letter.queued_ms),
            died_at: time(died_ms),
            order: (!letter.order.is_empty()).then(|| letter.order.into()),
            format: (letter.name.into(), letter.version),
            payload: letter.payload.into(),
            origin: outbox.identity(),
            sequence,
        })
    }
}

/// Returns the payload of a `dead` event. The reason is truncated to 1 KiB.
pub(super) fn dead(letter: &Letter<'_>, reason: &str) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(letter.payload.len() + 128);
    varint::put(&mut bytes, now_ms());
    let reason = &reason[..reason.floor_char_boundary(1024)];
    varint::put_bytes(&mut bytes, reason.as_bytes());
    letter.put(&mut bytes);
    bytes
}

impl<T: Stored> Outbox<T> {
    /// Returns up to `at_most` dead letters, the oldest first. This needs no running sender.
    ///
    /// # Errors
    ///
    /// Fails if the dead letters cannot be read.
    pub async fn dead_letters(&self, at_most: usize) -> Result<Vec<DeadLetter>, OutboxError> {
        let (letters, _) = self.inner.dead_now().await?;
        self.dead_letters_at(letters.into_iter().take(at_most).collect())
            .await
    }

    /// Reads the dead letters with these sequence numbers. Not part of the public API.
    #[doc(hidden)]
    pub async fn dead_letters_at(
        &self,
        wanted: BTreeSet<u64>,
    ) -> Result<Vec<DeadLetter>, OutboxError> {
        let (Some(&first), Some(&last)) = (wanted.first(), wanted.last()) else {
            return Ok(Vec::new());
        };
        let mut found = Vec::with_capacity(wanted.len());
        let mut replay = self.inner.dead.replay(first..=last);
        while let Some(events) = replay.next().await? {
            for event in events
                .iter()
                .filter(|event| wanted.contains(&event.sequence))
            {
                let letter = DeadLetter::read(&self.inner, event.sequence, event.payload);
                found.push(letter.ok_or_else(|| self.inner.cannot_read(&event))?);
            }
        }
        Ok(found)
    }

    /// Queues dead letters again, with their original keys and a fresh count of attempts.
    ///
    /// Returns how many were queued. Letters that were already resent or discarded are ignored.
    ///
    /// # Errors
    ///
    /// After an error, the letters that were not queued remain dead letters. It is safe to repeat
    /// the call with the same letters, because none is queued twice. Letters of [another
    /// outbox](OutboxError::OtherOutbox) are refused.
    pub async fn send_again(&self, letters: &[DeadLetter]) -> Result<usize, OutboxError> {
        self.inner.take(letters, true).await
    }

    /// Deletes dead letters, and returns how many. Letters that were already resent or discarded
    /// are ignored.
    ///
    /// # Errors
    ///
    /// See [`send_again`](Self::send_again).
    pub async fn discard(&self, letters: &[DeadLetter]) -> Result<usize, OutboxError> {
        self.inner.take(letters, false).await
    }
}

impl Inner {
    fn identity(&self) -> (StoreId, Arc<str>) {
        (self.dead.store().id(), self.name.clone())
    }

    fn cannot_read(&self, event: &Event<'_>) -> OutboxError {
        OutboxError::Unreadable(unreadable(self.dead.name(), event))
    }

    /// Returns the sequence numbers of all dead letters, and that of the journal's last event.
    pub(super) async fn dead_now(&self) -> Result<(BTreeSet<u64>, u64), OutboxError> {
        let last = self.dead.last_sequence();
        let mut letters = BTreeSet::new();
        let mut replay = self.dead.replay(follow_from(&self.dead).await?..=last);
        while let Some(events) = replay.next().await? {
            for event in events.iter() {
                let mut payload = event.payload;
                match (event.name, event.version) {
                    (DEAD, VERSION) => letters.insert(event.sequence),
                    (TAKEN, VERSION) => {
                        let taken = varint::take(&mut payload);
                        letters.remove(&taken.ok_or_else(|| self.cannot_read(&event))?)
                    }
                    _ => return Err(self.cannot_read(&event)),
                };
            }
        }
        Ok((letters, last))
    }

    /// Deletes the events up to the last unreadable one, after it has moved their dead letters to
    /// the end.
    pub(super) async fn discard_damaged(&self) -> Result<(), OutboxError> {
        let journal = &self.dead;
        let mut letters = BTreeSet::new();
        // Sequence numbers start at 1, so 0 means that nothing is moved or deleted.
        let mut last_damaged = 0;
        let all = journal.first_sequence()..=journal.last_sequence();
        let replay = journal
            .replay_past_damage(all, &mut |piece| {
                match piece {
                    Err((sequence, _)) => last_damaged = sequence,
                    Ok(events) => events.iter().for_each(|mut event| match event.name {
                        TAKEN => _ = varint::take(&mut event.payload).map(|id| letters.remove(&id)),
                        _ => _ = letters.insert(event.sequence),
                    }),
                }
                // The replay continues to the end, because a later event can take an earlier
                // letter.
                true
            })
            .await;
        replay?;

        // One append adds the copy and takes the original, so an interruption duplicates no letter.
        for &sequence in letters.range(..last_damaged) {
            let mut replay = journal.replay(sequence..=sequence);
            let taken = numbers(&[sequence]);
            let letter = replay.next().await?.and_then(|events| events.iter().next());
            if let Some(letter) = letter {
                let moved = [
                    NewEvent::new(letter.name, letter.version, letter.payload),
                    NewEvent::new(TAKEN, VERSION, &taken),
                ];
                journal.append(Expected::Any, &moved).await?;
            }
        }

        // A journal can delete only a prefix of its events, which is why the intact letters had to
        // move.
        journal.delete_to(last_damaged).await?;
        Ok(())
    }

    /// Removes dead letters. If `again` is set, the same transactions queue them again.
    async fn take(&self, letters: &[DeadLetter], again: bool) -> Result<usize, OutboxError> {
        let identity = self.identity();
        if let Some(foreign) = letters.iter().find(|letter| letter.origin != identity) {
            let (store, outbox) = foreign.origin.clone();
            return Err(OutboxError::OtherOutbox { outbox, store });
        }

        // A sequence number identifies a letter only within its outbox, hence the check above.
        // Each transaction expects `last`, so two concurrent calls cannot both take a letter.
        let (mut dead, mut last) = self.dead_now().await?;
        let mut taken = 0;
        let mut rest = letters;
        while !rest.is_empty() {
            let (chunk, later) = rest.split_at(together(rest));
            // Removing each letter here also skips one that the caller has listed twice.
            let chunk: Vec<_> = chunk
                .iter()
                .filter(|letter| dead.remove(&letter.sequence))
                .collect();
            if chunk.is_empty() {
                rest = later;
                continue;
            }

            match self.take_together(&chunk, last, again).commit().await {
                Ok(_) => {
                    // The transaction has appended one `taken` event for each letter.
                    last += chunk.len() as u64;
                    taken += chunk.len();
                    rest = later;
                }
                // Another writer has changed the dead letters, so read them again.
                Err(AppendError::Conflict { .. }) => (dead, last) = self.dead_now().await?,
                Err(error) => return Err(error.into()),
            }
        }

        // The deletion only frees space, so its failure does not fail the call.
        let first_needed = dead.first().copied().unwrap_or(last + 1);
        if taken > 0
            && let Err(error) = self.dead.delete_to(first_needed - 1).await
        {
            tracing::debug!(%error, "failed to delete resent or discarded dead letters; it will be retried");
        }
        Ok(taken)
    }

    fn take_together(&self, letters: &[&DeadLetter], last: u64, again: bool) -> Transaction {
        let taken = |letter: &&DeadLetter| numbers(&[letter.sequence]);
        let taken: Vec<Vec<u8>> = letters.iter().map(taken).collect();
        let taken: Vec<_> = taken
            .iter()
            .map(|taken| NewEvent::new(TAKEN, VERSION, taken))
            .collect();
        let store = self.dead.store();
        let transaction = store
            .transaction()
            .append(&self.dead, Expected::At(last), &taken);
        if !again {
            return transaction;
        }
        let letters: Vec<Vec<u8>> = letters.iter().map(|letter| letter.queued_again()).collect();
        let queued = letters
            .iter()
            .map(|letter| NewEvent::new(QUEUED, VERSION, letter));
        let queued: Vec<_> = queued.collect();
        transaction.append(&self.letters, Expected::Any, &queued)
    }
}

/// Returns how many of these letters fit into one transaction.
fn together(letters: &[DeadLetter]) -> usize {
    let mut bytes = 0;
    let fits = |letter: &&DeadLetter| {
        bytes += letter.payload.len() + letter.order.as_deref().map_or(0, str::len);
        bytes < 1 << 20
    };
    letters.iter().take(1024).take_while(fits).count().max(1)
}
