//! The events that a projection skips.
//!
//! They are recorded in the journal `$skipped/NAME`, so that a read model that is rebuilt at each
//! start skips them again. Each record is a sequence number as a varint, then a journal name.

use std::collections::HashMap;

use treewarden_runtime::Failure;

use super::EventId;
use crate::log::format::varint;
use crate::{AppendError, Expected, Journal, NewEvent, Store};

const SKIPPED: &str = "skipped";
const VERSION: u32 = 1;

pub(super) fn journal(store: &Store, projection: &str) -> Journal {
    store.journal(format!("$skipped/{projection}"))
}

pub(super) async fn record(journal: &Journal, event: &EventId) -> Result<(), AppendError> {
    let mut payload = Vec::new();
    varint::put(&mut payload, event.sequence);
    payload.extend_from_slice(event.journal.as_bytes());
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

pub(super) async fn load(journal: &Journal) -> Result<Vec<EventId>, Failure> {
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

fn decode(mut payload: &[u8]) -> Option<EventId> {
    let sequence = varint::take(&mut payload)?;
    Some(EventId::new(str::from_utf8(payload).ok()?, sequence))
}

/// The events to skip, each with whether this incarnation has skipped it yet.
#[derive(Default)]
pub(super) struct Skipped(HashMap<EventId, bool>);

impl Skipped {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn contains(&self, event: &EventId) -> bool {
        self.0.contains_key(event)
    }

    /// Replaces the events, and remembers which of them were already skipped.
    pub(super) fn replace(&mut self, events: Vec<EventId>) {
        let with_flag = |event| {
            let was_skipped = self.0.get(&event) == Some(&true);
            (event, was_skipped)
        };
        self.0 = events.into_iter().map(with_flag).collect();
    }

    /// Returns `true` if `event` is to be skipped, and has not been before.
    pub(super) fn mark(&mut self, event: &EventId) -> bool {
        let flag = self.0.get_mut(event);
        flag.is_some_and(|was_skipped| !std::mem::replace(was_skipped, true))
    }
}
