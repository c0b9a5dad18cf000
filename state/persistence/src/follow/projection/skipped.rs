//! The events that a projection skips.
//!
//! They are recorded in the journal `$skipped/NAME`, so that a read model that is rebuilt at each
//! start skips them again. Each record is a journal number and a sequence number as varints, then
//! the journal name.

use treewarden_base::env::HashMap;
use treewarden_runtime::Failure;

use super::EventId;
use crate::common::varint;
use crate::follow::Batch;
use crate::{AppendError, Expected, Journal, NewEvent, Store};

const SKIPPED: &str = "skipped";
const VERSION: u32 = 1;

/// An event to skip. Its ID is not enough, because IDs repeat after a journal is deleted.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Skip {
    pub(super) id: EventId,
    journal_number: u64,
}

impl Skip {
    pub(super) fn at(batch: &Batch, index: usize) -> Self {
        Self {
            id: EventId::at(batch, index),
            journal_number: batch.journal_number(index),
        }
    }
}

pub(super) fn journal(store: &Store, projection: &str) -> Journal {
    store.journal(format!("$skipped/{projection}"))
}

pub(super) async fn record(journal: &Journal, event: &Skip) -> Result<(), AppendError> {
    let mut payload = Vec::new();
    varint::put(&mut payload, event.journal_number);
    varint::put(&mut payload, event.id.sequence);
    payload.extend_from_slice(event.id.journal.as_bytes());
    let record = [NewEvent::new(SKIPPED, VERSION, &payload)];
    journal.append(Expected::Any, &record).await.map(drop)
}

pub(super) async fn clear(journal: &Journal) -> Result<(), AppendError> {
    let last = journal.last_sequence();
    if last >= journal.first_sequence() {
        journal.delete_to(last).await?;
    }
    Ok(())
}

pub(super) async fn load(journal: &Journal) -> Result<Vec<Skip>, Failure> {
    let mut found = Vec::new();
    let mut replay = journal.replay(journal.first_sequence()..);
    while let Some(records) = replay.next().await? {
        for record in records.iter() {
            let is_known = (record.name, record.version) == (SKIPPED, VERSION);
            let event = decode(record.payload).filter(|_| is_known);
            found.push(event.ok_or_else(|| {
                let sequence = record.sequence;
                Failure::msg(format!("failed to decode record {sequence} of {journal:?}"))
            })?);
        }
    }
    Ok(found)
}

fn decode(mut payload: &[u8]) -> Option<Skip> {
    let journal_number = varint::take(&mut payload)?;
    let sequence = varint::take(&mut payload)?;
    let id = EventId::new(str::from_utf8(payload).ok()?, sequence);
    Some(Skip { id, journal_number })
}

/// The events to skip, each with whether this incarnation has skipped it yet.
#[derive(Default)]
pub(super) struct Skipped(HashMap<Skip, bool>);

impl Skipped {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn contains(&self, event: &Skip) -> bool {
        self.0.contains_key(event)
    }

    /// Replaces the events, and remembers which of them were already skipped.
    pub(super) fn replace(&mut self, events: Vec<Skip>) {
        let with_flag = |event| {
            let was_skipped = self.0.get(&event) == Some(&true);
            (event, was_skipped)
        };
        self.0 = events.into_iter().map(with_flag).collect();
    }

    /// Returns `true` if `event` is to be skipped, and has not been before.
    pub(super) fn mark(&mut self, event: &Skip) -> bool {
        let flag = self.0.get_mut(event);
        flag.is_some_and(|was_skipped| !std::mem::replace(was_skipped, true))
    }
}
