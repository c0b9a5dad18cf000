//! The parts of an entity's report that the owners of ranges read.
//!
//! No part sends the entity a command or runs a handler. Each has its own timeout, so a hung
//! store leaves the parts that are in memory.

use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use treewarden_base::join::join_all;
use treewarden_persistence::{ReadError, Store};
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::delivery::listing::complete_listing;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::command_history::{ENTRIES_MAX, HistoryEntry, journal_of};
use crate::protocol::inspection::{
    History, Holding, Listing, Owned, Query, RunningCommand, STATE_BYTES, StoredRecord,
    abbreviated, content,
};
use crate::protocol::{ENTITIES, INCOMING, OWNED, Record};
use crate::supervision::Supervision;
use crate::tables::{Messaging, RangeState};

const PART_TIMEOUT: Duration = Duration::from_secs(3);
const EVENTS_MAX: u64 = 10;
/// The most bytes that are shown of an event, a command or an error.
const TEXT_BYTES: usize = 2 << 10;

pub(super) fn serve(wiring: &mut Wiring) {
    let shared = wiring.shared.clone();
    wiring.services.add(OWNED, move |range, store, query| {
        read(shared.clone(), range, store, query)
    });
    let shared = wiring.shared.clone();
    wiring
        .services
        .add(INCOMING, move |range, store, query: Query| {
            let state = shared.get::<Messaging>().range(range, &store);
            let shared = shared.clone();
            async move {
                let entity = query.entity();
                let mut listing = within(state.sent_to(&entity, query.has_content)).await?;
                complete_listing(&shared, &state.holds, &entity, &mut listing);
                Ok(listing)
            }
        });
}

async fn within<T>(part: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let read = tokio::time::timeout(PART_TIMEOUT, part).await;
    read.unwrap_or_else(|_| Err(Failure::msg(format!("no result within {PART_TIMEOUT:?}"))))
}

fn or_gap<T>(part: Result<T, Failure>, name: &str, gaps: &mut Vec<String>) -> Option<T> {
    part.map_err(|error| gaps.push(format!("failed to read {name}: {error:#}")))
        .ok()
}

/// Reads what the owner of an entity's range knows about it. A part that fails or times out is
/// `None`, and is described in `gaps`.
async fn read(
    shared: Arc<Shared>,
    range: Range,
    store: Store,
    query: Query,
) -> Result<Owned, Failure> {
    let state = shared.get::<Messaging>().range(range, &store);
    let entity = query.entity();
    let key = &query.key;
    let has_content = query.has_content;
    let entity_type = shared.get::<Supervision>().types.get(&*query.entity_type);

    // `activity` describes whether the entity is in memory. It is unrelated to the activities that
    // the entity starts.
    let activity = async {
        let entity_type =
            entity_type.ok_or_else(|| Failure::msg("its owner does not have this type"))?;
        let state = entity_type.requests.locate(key).await.state;
        let state = state.ok_or_else(|| Failure::msg("its host is not running"))?;
        Ok(state.to_string().replace("asleep", "not in memory"))
    };

    // Each part has its own timeout, so that a part that hangs leaves only one gap. The scan fills
    // `outgoing` in place, so that its partial result survives a timeout.
    let mut outgoing = Listing::default();
    let (activity, held, stored, history, mut timers, scanned) = tokio::join!(
        within(activity),
        within(held(&state, &query)),
        within(stored(&store, &query)),
        within(history(&store, &query)),
        within(state.timers_of(&entity, has_content)),
        within(state.sent_by(&entity, has_content, &mut outgoing)),
    );
    for listing in timers.iter_mut().chain([&mut outgoing]) {
        complete_listing(&shared, &state.holds, &entity, listing);
    }
    if let Ok(timers) = &mut timers {
        timers.merge_into_requests(&mut outgoing);
    }

    let running = entity_type.and_then(|entity_type| entity_type.running(key));
    let recovery_error = entity_type.and_then(|entity_type| entity_type.recovery_error(key));

    let mut gaps = Vec::new();
    let activity = or_gap(activity, "its activity", &mut gaps);
    let held = or_gap(held, "its pauses", &mut gaps);
    let stored = or_gap(stored, "its state and events", &mut gaps);
    let history = or_gap(history, "its history", &mut gaps);
    let timers = or_gap(timers, "its timers", &mut gaps);
    let is_scan_complete = or_gap(scanned, "all deliveries from it", &mut gaps).is_some();

    // An empty result of an incomplete scan must not suggest that the entity has no deliveries.
    let outgoing = (is_scan_complete || !outgoing.listed.is_empty()).then_some(outgoing);

    Ok(Owned {
        activity,
        running: running.map(|(command, elapsed)| RunningCommand {
            command: command.to_string(),
            elapsed_ms: elapsed.as_millis() as u64,
            content: has_content.then(|| content(&command.encoded, TEXT_BYTES)),
        }),
        recovery_error: recovery_error.map(|error| abbreviated(&error, TEXT_BYTES)),
        held,
        stored,
        timers,
        outgoing,
        history,
        gaps,
    })
}

async fn held(state: &RangeState, query: &Query) -> Result<Holding, Failure> {
    state.holds.load().await?;
    let scopes = [&query.entity(), &query.entity_type].map(|name| format!("{ENTITIES}{name}"));
    Ok(state.holds.read(|holds| {
        let pauses = scopes
            .iter()
            .filter(|scope| holds.stored.paused.contains(*scope));
        let suspects = holds
            .suspects()
            .filter(|suspect| suspect.subject.target == scopes[0]);
        let suspects = suspects.map(|suspect| {
            (
                suspect.subject.id(state.range),
                suspect.subject.work.clone(),
                suspect.is_quarantined(),
            )
        });
        Holding {
            pauses: pauses.cloned().collect(),
            suspects: suspects.collect(),
        }
    }))
}

/// Returns the latest commands, the newest first.
async fn history(store: &Store, query: &Query) -> Result<Vec<HistoryEntry>, Failure> {
    let journal = store.journal(journal_of(&query.entity_type, &query.key));
    'start: loop {
        let last = journal.load().await?;
        let first = journal
            .first_sequence()
            .max(last.saturating_sub(ENTRIES_MAX) + 1);
        let mut replay = journal.replay(first..=last);
        let mut entries = Vec::new();
        loop {
            let batch = match replay.next().await {
                // A busy entity has replaced these entries during the read.
                Err(ReadError::Gone { .. }) if journal.first_sequence() > first => continue 'start,
                batch => batch?,
            };
            let Some(batch) = batch else {
                return Ok(entries);
            };
            for event in batch.iter() {
                entries.insert(0, HistoryEntry::of_event(&event).map_err(Failure::boxed)?);
            }
        }
    }
}

/// Returns the entity's latest events, and its stored state or newest snapshot.
async fn stored(store: &Store, query: &Query) -> Result<History, Failure> {
    let record = |sequence, name: &str, version, payload: &[u8], bytes_max| StoredRecord {
        sequence,
        name: name.into(),
        version,
        bytes: payload.len(),
        content: query.has_content.then(|| content(payload, bytes_max)),
        at: None,
    };
    let journal = store.journal(query.entity());

    // The report shows the newest events first, but a journal can only be read forward.
    let mut events = Vec::new();
    let last = journal.load().await?;
    let first = journal
        .first_sequence()
        .max(last.saturating_sub(EVENTS_MAX) + 1);
    let mut replay = journal.replay(first..=last);
    while let Some(batch) = replay.next().await? {
        let batch = batch.iter();
        events.extend(batch.map(|event| {
            record(
                event.sequence,
                event.name,
                event.version,
                event.payload,
                TEXT_BYTES,
            )
        }));
    }
    events.reverse();

    let state = journal.snapshot(u64::MAX).await?;
    let mut state = state.map(|state| {
        record(
            state.sequence,
            &state.name,
            state.version,
            &state.payload,
            STATE_BYTES,
        )
    });

    // A snapshot gets the time of its last event.
    let lookups = events
        .iter()
        .chain(&state)
        .map(|event| journal.written_at(event.sequence));
    let times = join_all(lookups).await;
    for (event, time) in events.iter_mut().chain(&mut state).zip(times) {
        // A compaction or a deletion can interfere. The event is then shown without its time.
        let since_epoch = time
            .ok()
            .flatten()
            .and_then(|time| time.duration_since(UNIX_EPOCH).ok());
        event.at = since_epoch.map(|elapsed| elapsed.as_millis() as u64);
    }

    Ok(History { state, events })
}
