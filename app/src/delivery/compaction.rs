//! [`Compactor`]: keeps the journal of a queue short.

use std::time::Duration;

use tokio::time::Instant;
use treewarden_persistence::outbox::plumbing::{DONE, QUEUED, TRIED, VERSION, numbers};
use treewarden_persistence::{Expected, NewEvent};
use treewarden_runtime::Failure;

use crate::base::{Now, read_failure};
use crate::protocol::{Envelope, Note, envelope};
use crate::tables::maintenance::delete_to;
use crate::tables::{Queue, append};

/// Finished events are deleted when there are this many.
const DELETE_AFTER_EVENTS: u64 = 1024;
/// Fewer finished events are deleted after this time.
const DELETE_AFTER: Duration = Duration::from_secs(60);
/// The size at which one round of compaction stops copying records.
const COPIED_BYTES: usize = 1 << 20;

/// A pending record that keeps old events from being deleted.
struct OldRecord {
    /// The sequence number of the event that has its payload.
    sequence: u64,
    id: u64,
    attempts: u32,
}

pub(super) struct Compactor<'a> {
    pub(super) queue: &'a Queue,
    /// The first sequence number of the journal, which only the compactor changes.
    pub(super) first: u64,
    pub(super) delete_at: Option<Instant>,
}

impl Compactor<'_> {
    /// Copies the records that keep old events alive, and deletes the events that are not needed.
    ///
    /// Only the start of a journal can be deleted, so one old pending record retains all later
    /// events until it is copied to the end.
    pub(super) async fn compact(&mut self) -> Result<(), Failure> {
        let journal = &self.queue.journal;
        let copies = self.copies().await?;
        if !copies.is_empty() {
            // The events with a record's sender and retries will be deleted too, so they are
            // written again in the same append as its copy.
            let mut notes: Vec<_> = self.note_for(&copies).encode().into_iter().collect();
            let now = Now::read();
            self.queue.with(|queue, _| {
                notes.extend(
                    copies
                        .iter()
                        .filter_map(|copy| queue.tried_event(Envelope::take(copy)?.id, now)),
                )
            });

            let events = copies
                .iter()
                .map(|copy| NewEvent::new(QUEUED, VERSION, copy));
            let events = events.chain(notes.iter().map(|note| NewEvent::new(TRIED, VERSION, note)));
            let events: Vec<_> = events.collect();
            journal.append(Expected::Any, &events).await?;
            self.queue.catch_up().await?;
            // There may be more to copy, and records may have arrived.
            self.queue.wake();
        }

        // A stale copy was written after its record had ended. It needs its own `done` event before
        // the deletion below, or the next owner would take it for a pending record.
        let (stale, last_needless) = self.queue.with(|queue, read| {
            let stale = queue.stale_copies.iter().map(|&id| numbers(&[id]));
            let stale: Vec<_> = stale.collect();
            (stale, queue.first_needed(read) - 1)
        });
        if !stale.is_empty() {
            append(journal, DONE, &stale).await?;
            let written = ..stale.len();
            self.queue
                .with(|queue, _| drop(queue.stale_copies.drain(written)));
        }

        // Deletions are batched unless they are urgent. They are urgent if a new owner would have
        // to read many finished events, or if the journal still has events up to `purge_to`, which
        // must be deleted without delay.
        let count = (last_needless + 1).saturating_sub(self.first);
        let now = Instant::now();
        let is_urgent = self.queue.with(|queue, _| {
            std::mem::take(&mut queue.is_compaction_urgent) || self.first <= queue.purge_to
        });
        if count == 0 {
            self.delete_at = None;
        } else if is_urgent
            || count >= DELETE_AFTER_EVENTS
            || self.delete_at.is_some_and(|at| at <= now)
        {
            delete_to(journal, last_needless).await?;
            self.first = journal.first_sequence();
            self.delete_at = None;
        } else {
            self.delete_at.get_or_insert(now + DELETE_AFTER);
        }
        Ok(())
    }

    fn note_for(&self, copies: &[Vec<u8>]) -> Note {
        self.queue.with(|queue, _| {
            let senders = copies.iter().filter_map(|copy| {
                let tag = Envelope::take(copy)?.key as u64;
                Some((queue.senders.get(tag)?.as_ref().clone(), vec![tag]))
            });
            Note(senders.collect())
        })
    }

    /// Returns the `queued` payloads that move old records to the end of the journal. The list is
    /// empty if no record needs to move, and may cover only the first of those that do.
    async fn copies(&mut self) -> Result<Vec<Vec<u8>>, Failure> {
        let old: Vec<OldRecord> = self.queue.with(|queue, read| {
            // Records move if the journal is long compared to their number, or else if they are in
            // the way of a purge. Both lists are in the order of the journal, which the search
            // below needs.
            let mut old = queue.records.to_carry(read);
            if old.is_empty() {
                old = queue.records.to_carry_past(queue.purge_to);
            }
            let old = old.into_iter();
            old.filter_map(|id| {
                Some(OldRecord {
                    sequence: queue.records.find(id)?.0,
                    id,
                    attempts: queue.records.attempts(id),
                })
            })
            .collect()
        });

        let mut copies = Vec::new();
        let mut bytes = 0;
        let (Some(first), Some(last)) = (old.first(), old.last()) else {
            return Ok(copies);
        };

        // `copy` returns whether the replay should continue.
        let mut failure = None;
        let mut copy = |sequence: u64, payload: Result<&[u8], Failure>| {
            let Ok(at) = old.binary_search_by_key(&sequence, |old| old.sequence) else {
                return true;
            };
            let OldRecord { id, attempts, .. } = old[at];
            let mut copy = Vec::new();
            match payload.and_then(|payload| envelope(payload).map_err(Failure::boxed)) {
                Ok(mut record) => {
                    // The ID of a record is the sequence number of its first event, so a copy must
                    // store it. The events that have counted its attempts will be deleted too.
                    record.id = id;
                    record.attempts = attempts;
                    record.put(&mut copy);
                }
                Err(error) => failure = Some(error),
            }
            bytes += copy.len();
            copies.push(copy);
            failure.is_none() && bytes < COPIED_BYTES
        };

        let queue = self.queue;
        let journal = &self.queue.journal;
        journal
            .replay_past_damage(first.sequence..=last.sequence, &mut |piece| match piece {
                Ok(events) => events
                    .iter()
                    .all(|event| copy(event.sequence, Ok(event.payload))),
                Err((sequence, error)) => {
                    // A damaged event can still be copied if its payload is in memory.
                    let record = old.iter().find(|old| old.sequence == sequence);
                    let in_memory = record
                        .and_then(|old| queue.with(|pending, _| pending.records.find(old.id))?.1);
                    let payload = in_memory
                        .as_deref()
                        .ok_or_else(|| read_failure(journal, error));
                    copy(sequence, payload)
                }
            })
            .await?;
        failure.map_or(Ok(copies), Err)
    }
}
