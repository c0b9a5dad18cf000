//! Computes the JSON of an entity's state, of an event and of a view's row.
//!
//! A value that cannot be decoded or written does not stop an export. Its row gets the cause.

use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

use serde::Serialize;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::{CodecError, Stored, cbor};
use treewarden_persistence::follow::Followed;
use treewarden_persistence::{Journal, ReadError, Snapshot, Store};
use treewarden_runtime::{Failure, Panic};

use super::json::to_json;
use crate::entity::DurableEntity;
use crate::protocol::RowData;

/// A state is kept for the next batch if it has this many events. Others are cheap to recover.
const KEPT_FROM: u64 = 8;
/// The states that an export keeps in all its stores: this many, or more if they fit into the size.
const KEPT_STATES: usize = 2048;
const KEPT_BYTES: usize = 64 << 20;
/// The estimated size of a kept state, apart from the length of its JSON.
const OVERHEAD_BYTES: usize = 256;

/// An event or a state that is decoded later, so that all exports share one projection.
pub(crate) struct Encoded {
    name: String,
    version: u32,
    payload: Vec<u8>,
}

impl Stored for Encoded {
    fn format(&self) -> (&'static str, u32) {
        ("encoded", self.version)
    }

    fn encode(&self, _: &mut Vec<u8>) -> Result<(), CodecError> {
        Err("an export only reads".into())
    }

    fn decode(name: &str, version: u32, payload: &[u8]) -> Result<Self, CodecError> {
        Ok(Self::new(name, version, payload))
    }
}

impl Encoded {
    pub(super) fn new(name: &str, version: u32, payload: &[u8]) -> Self {
        Self {
            name: name.into(),
            version,
            payload: payload.into(),
        }
    }

    pub(super) fn value(&self, json: fn(&Self) -> Result<String, String>) -> Value {
        Value::new(Some(self), &|| json(self))
    }
}

/// The content of a row.
pub(super) struct Value {
    pub(super) json: Option<String>,
    pub(super) error: Option<String>,
}

impl Value {
    /// After an error, the row gets the value in its `stored` form, if that is CBOR.
    pub(super) fn new(stored: Option<&Encoded>, json: &dyn Fn() -> Result<String, String>) -> Self {
        let error = match caught(json) {
            Ok(json) => {
                let json = Some(json);
                return Self { json, error: None };
            }
            Err(error) => Some(error),
        };
        let stored =
            stored.and_then(|stored| cbor::decode::<ciborium::Value>(&stored.payload).ok());
        let json = stored.and_then(|stored| to_json(&stored).ok());
        Self { json, error }
    }
}

fn caught<T>(work: impl FnOnce() -> Result<T, String>) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(work))
        .unwrap_or_else(|panic| Err(format!("panic: {}", Panic::from_payload(panic))))
}

fn decode<T: Stored>(name: &str, version: u32, payload: &[u8]) -> Result<T, String> {
    T::decode(name, version, payload).map_err(|error| error.to_string())
}

pub(super) fn event_json<T: Stored + Serialize>(event: &Encoded) -> Result<String, String> {
    to_json(&decode::<T>(&event.name, event.version, &event.payload)?)
}

pub(super) fn state_json<E: DurableEntity + Serialize>(state: &Encoded) -> Result<String, String> {
    let mut entity = E::default();
    entity.apply_owned(decode(&state.name, state.version, &state.payload)?);
    to_json(&entity)
}

pub(super) fn row_json<Row: Stored + Serialize>(row: &RowData) -> Result<String, String> {
    to_json(&row.decode::<Row>().map_err(|error| error.to_string())?)
}

/// The state of an event-sourced entity without its Rust type.
pub(crate) trait State: Send + Sync {
    fn apply_stored(&mut self, name: &str, version: u32, payload: &[u8]) -> Result<(), String>;

    /// Starts from a snapshot if a recovery would, and returns whether it has.
    fn load(&mut self, snapshot: &Snapshot, is_trimmed: bool) -> bool;

    fn json(&self) -> Result<String, String>;
}

impl<E: DurableEntity + Serialize> State for E {
    fn apply_stored(&mut self, name: &str, version: u32, payload: &[u8]) -> Result<(), String> {
        decode(name, version, payload).map(|event| self.apply_owned(event))
    }

    fn load(&mut self, snapshot: &Snapshot, is_trimmed: bool) -> bool {
        let decoded = E::snapshots().decode(&snapshot.name, snapshot.version, &snapshot.payload);
        let usable = decoded.filter(|(_, is_complete)| *is_complete || is_trimmed);
        usable.map(|(state, _)| *self = state).is_some()
    }

    fn json(&self) -> Result<String, String> {
        to_json(self)
    }
}

/// A state after the event `sequence`, or the first error on the way there.
pub(super) struct Folded {
    sequence: u64,
    state: Result<Box<dyn State>, String>,
}

impl Folded {
    pub(super) fn value(&self) -> Value {
        Value::new(None, &|| self.state.as_ref().map_err(Clone::clone)?.json())
    }

    fn apply(&mut self, name: &str, version: u32, payload: &[u8]) {
        self.sequence += 1;
        if let Ok(state) = &mut self.state
            && let Err(error) = caught(|| state.apply_stored(name, version, payload))
        {
            self.state = Err(format!("event {}: {error}", self.sequence));
        }
    }
}

/// The states of the changing entities of one store, which would otherwise be replayed for each batch.
#[derive(Default)]
pub(crate) struct Recent(Mutex<Kept>);

#[derive(Default)]
struct Kept {
    /// Each state with its estimated size.
    states: HashMap<Arc<str>, (Folded, usize)>,
    bytes: usize,
}

impl Recent {
    pub(super) fn take(&self, journal: &str) -> Option<Folded> {
        let mut kept = self.0.locked();
        let (folded, size) = kept.states.remove(journal)?;
        kept.bytes -= size;
        Some(folded)
    }

    fn keep(&self, journal: Arc<str>, folded: Folded, size: usize, stores: usize) {
        let Kept { states, bytes } = &mut *self.0.locked();
        if *bytes > KEPT_BYTES / stores && states.len() >= KEPT_STATES / stores {
            // Any entries will do, because a busy entity soon returns.
            let surplus = states.len().div_ceil(8);
            for (_, (_, size)) in states.extract_if(|_, _| true).take(surplus) {
                *bytes -= size;
            }
        }
        *bytes += size;
        states.insert(journal, (folded, size));
    }

    /// Returns the state of an entity after some of its events, or `None` if a later change of the
    /// entity has made that impossible. The export then receives that change.
    ///
    /// `events` must not be empty. `new` creates the state before the first event, and `stores` is
    /// the number of stores that share the limits of the cache.
    pub(super) async fn state_after(
        &self,
        store: &Store,
        events: &[Followed<Encoded>],
        new: fn() -> Box<dyn State>,
        stores: usize,
    ) -> Result<Option<Value>, Failure> {
        let name = &events[0].journal;
        let last = events[events.len() - 1].sequence;
        let cached = self.take(name);
        let mut folded = cached.unwrap_or_else(|| Folded {
            sequence: 0,
            state: Ok(new()),
        });

        // The events continue the state only without a gap, such as a skipped event.
        if folded.sequence + 1 == events[0].sequence
            && folded.sequence + events.len() as u64 == last
        {
            for Followed { event, .. } in events {
                folded.apply(&event.name, event.version, &event.payload);
            }
        } else {
            match recover(&store.journal(name.clone()), new(), last).await? {
                Some(recovered) => folded = recovered,
                None => return Ok(None),
            }
        }

        let value = folded.value();
        if last >= KEPT_FROM {
            let size = OVERHEAD_BYTES + value.json.as_ref().map_or(0, String::len);
            self.keep(name.clone(), folded, size, stores);
        }
        Ok(Some(value))
    }
}

/// Reads the state after the event `last` from a snapshot and the events that follow it.
///
/// `state` is the state before the first event. Returns `None` if the entity was deleted or trimmed
/// after `last`, so that this state can no longer be computed.
pub(super) async fn recover(
    journal: &Journal,
    mut state: Box<dyn State>,
    last: u64,
) -> Result<Option<Folded>, Failure> {
    let newest = journal.load().await?;
    let is_trimmed = journal.first_sequence() > 1;

    // As in a recovery, an unusable snapshot leaves the older one.
    let mut sequence = 0;
    let mut up_to = last;
    while let Some(snapshot) = journal.intact_snapshot(up_to).await? {
        if caught(|| Ok(state.load(&snapshot, is_trimmed))) == Ok(true) {
            sequence = snapshot.sequence;
            break;
        }
        let Some(earlier) = snapshot.sequence.checked_sub(1) else {
            break;
        };
        up_to = earlier;
    }

    // A replay cannot start in the middle. If the entity has later events, their batch may find a
    // snapshot, so the error is exported only for the newest event.
    if sequence == 0 && is_trimmed {
        let state = Err("its first events are deleted, and no snapshot can be read".into());
        return Ok((newest == last).then_some(Folded { sequence, state }));
    }

    let state = Ok(state);
    let mut folded = Folded { sequence, state };
    let mut replay = journal.replay(sequence + 1..last + 1);
    while folded.sequence < last {
        let events = match replay.next().await {
            Ok(Some(events)) => events,
            Ok(None) | Err(ReadError::JournalDeleted) => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        for event in events.iter() {
            folded.apply(event.name, event.version, event.payload);
        }
    }
    Ok(Some(folded))
}

#[cfg(test)]
mod tests {
    use treewarden_persistence::storage::SimulatedDisk;
    use treewarden_persistence::{Expected, NewEvent};

    use super::*;

    /// Counts its events, and can use no snapshot.
    struct Count(u64);

    impl State for Count {
        fn apply_stored(&mut self, _: &str, _: u32, _: &[u8]) -> Result<(), String> {
            self.0 += 1;
            Ok(())
        }

        fn load(&mut self, _: &Snapshot, _: bool) -> bool {
            false
        }

        fn json(&self) -> Result<String, String> {
            Ok(self.0.to_string())
        }
    }

    #[tokio::test]
    async fn unusable_snapshot_before_the_first_event_is_skipped() {
        let store = Store::open(SimulatedDisk::seeded(1).storage());
        let store = store.await.unwrap();
        let journal = store.journal("count");
        let record = || NewEvent::new("record", 1, b"");
        journal.save_snapshot(0, record()).await.unwrap();
        journal.append(Expected::Any, &[record()]).await.unwrap();

        let folded = recover(&journal, Box::new(Count(0)), 1).await.unwrap();
        assert_eq!(folded.unwrap().state.unwrap().json().unwrap(), "1");
    }
}
