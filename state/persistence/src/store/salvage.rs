//! Reads what is left of a damaged journal.

use std::ops::RangeInclusive;

use super::{Events, Journal};
use crate::abbreviated::Abbreviated;
use crate::common::error::ReadError;
use crate::rows::Span;
use crate::rows::read::ReadAhead;
use crate::{Snapshot, SnapshotError};

/// How often one search for a snapshot repeats a read after an error of the storage.
const SNAPSHOT_RETRIES: u32 = 3;

/// A batch of intact events, or the sequence number and the error of one unreadable event.
type Piece<'a> = Result<&'a Events, (u64, ReadError)>;

impl ReadError {
    /// Returns whether the data is damaged or missing, so that a retry fails too. Not part of the
    /// public API.
    #[doc(hidden)]
    #[must_use]
    pub fn is_damage(&self) -> bool {
        matches!(self, Self::Damaged(_) | Self::Missing { .. })
    }
}

/// Not part of the public API.
#[doc(hidden)]
impl Journal {
    /// Like [`snapshot`](Self::snapshot), but passes over unreadable snapshots, with a warning.
    ///
    /// An error of the storage may be temporary, so that read is repeated. If it keeps failing and
    /// the journal has deleted events, the error is returned. A reader that fell back would miss
    /// those events, and take an intact journal for a damaged one.
    pub async fn intact_snapshot(&self, mut up_to: u64) -> Result<Option<Snapshot>, ReadError> {
        let mut failures = 0;
        loop {
            let SnapshotError { sequence, error } = match self.snapshot(up_to).await {
                Ok(snapshot) => return Ok(snapshot),
                Err(failed) => failed,
            };
            match &error {
                // The storage has already retried, and would not read any events either.
                ReadError::Storage(cause) if cause.is_outage() => return Err(error),
                ReadError::Storage(_) if failures < SNAPSHOT_RETRIES => {
                    failures += 1;
                    continue;
                }
                error if error.is_damage() => {}
                _ if self.try_load() && self.first_sequence() <= 1 => {}
                _ => return Err(error),
            }
            tracing::warn!(
                journal = %Abbreviated(self.name()), sequence, %error,
                "failed to read a snapshot; recovering from an older one or from the events"
            );

            // Sequence numbers start at 1.
            if sequence <= 1 {
                return Ok(None);
            }
            up_to = sequence - 1;
        }
    }

    /// Returns whether all rows of this loaded journal are missing. It then has one unreadable
    /// entry, and accepts only a state or a deletion.
    #[must_use]
    pub fn is_lost(&self) -> bool {
        let head = self.store().rows().and_then(|rows| rows.head(self.name()));
        head.is_some_and(|head| !head.has_entries)
    }

    /// Visits the events in order, and continues after damaged ones while `visit` returns `true`.
    ///
    /// Each unreadable event is passed to `visit` as an error. Only an error that is not damage
    /// fails the call.
    pub async fn replay_past_damage(
        &self,
        sequences: RangeInclusive<u64>,
        visit: &mut (dyn FnMut(Piece<'_>) -> bool + Send),
    ) -> Result<(), ReadError> {
        let (mut next, last) = sequences.into_inner();
        // The window is the number of events that one replay covers. Only with a window of 1 does
        // an error identify the damaged event.
        let mut window = u64::MAX;
        while next <= last {
            let end = last.min(next.saturating_add(window - 1));
            let mut replay = self.replay(next..=end);
            while next <= end {
                let piece = match replay.next().await {
                    Ok(None) => return Ok(()),
                    Ok(Some(events)) => Ok(events),
                    Err(error) if !error.is_damage() => return Err(error),
                    Err(error) if window == 1 => Err((next, error)),
                    // A batch fails as a whole, so find the event with small reads.
                    Err(_) => break,
                };

                next += piece
                    .as_ref()
                    .map_or(1, |events| events.iter().len() as u64);
                if !visit(piece) {
                    return Ok(());
                }
            }

            // The window grows again after damage, so intact events are not all read one by one.
            window = if next > end {
                window.saturating_mul(2)
            } else {
                1
            };
        }
        Ok(())
    }

    /// Returns the payload of an event in a row, whatever its checksum is.
    pub async fn unverified_payload(&self, sequence: u64) -> Result<Option<Vec<u8>>, ReadError> {
        let Some((table, number)) = self.store().rows().zip(self.number()) else {
            return Ok(None);
        };
        let mut reader = ReadAhead::default();
        let span = Span::events(number, sequence, sequence);
        let mut entries = reader.read_unverified(&*table.backend, span, 1).await?;
        Ok(entries.pop().map(|entry| entry.payload.to_vec()))
    }
}
