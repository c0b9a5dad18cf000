//! Pages of keys and of events, and how they are read from one store.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::{Scan, Store};
use treewarden_runtime::Failure;

use super::{AdminError, json};

pub(super) const PAGE_MAX: usize = 1000;

/// Consecutive keys of an entity type.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct KeyPage {
    /// The text of each key.
    pub keys: Vec<String>,
    /// The `after` argument for the next page, or `None` if this is the last page.
    pub next: Option<String>,
}

impl KeyPage {
    #[doc(hidden)]
    #[must_use]
    pub fn new(keys: Vec<String>, next: Option<String>) -> Self {
        Self { keys, next }
    }
}

/// Consecutive events of one entity.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct EventPage {
    /// The events. A state-stored entity has one, which is its state.
    pub events: Vec<StoredEvent>,
    /// The `from` argument for the next page, or `None` if this is the last page.
    pub next: Option<u64>,
}

/// An event or a state, as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StoredEvent {
    /// The sequence number of the event, or the revision of the state.
    pub sequence: u64,
    /// The name of its format.
    pub name: String,
    /// The version of its format.
    pub version: u32,
    /// The encoded value.
    pub payload: Bytes,
}

impl StoredEvent {
    /// Returns the event as one line of JSON.
    ///
    /// A CBOR payload is converted to the field `data`. Any other payload is in the field `hex`.
    #[must_use]
    pub fn to_json(&self) -> String {
        let (field, value) = match json::from_cbor(&self.payload) {
            Some(data) => ("data", data),
            None => ("hex", json::hex(&self.payload).into()),
        };
        let sequence = self.sequence;
        let version = self.version;
        let name = serde_json::Value::from(&*self.name);
        format!(r#"{{"sequence":{sequence},"name":{name},"version":{version},"{field}":{value}}}"#)
    }
}

/// Returns a CBOR payload as JSON, and any other payload as hexadecimal digits.
#[must_use]
pub fn payload_json(payload: &[u8]) -> String {
    json::from_cbor(payload).map_or_else(|| json::hex(payload), |value| value.to_string())
}

/// Checks the size of a page.
///
/// # Errors
///
/// Fails if it is not from 1 to 1,000.
pub fn check_limit(limit: usize) -> Result<(), AdminError> {
    match limit {
        1..=PAGE_MAX => Ok(()),
        _ => Err(AdminError::InvalidLimit(limit)),
    }
}

/// Returns the first keys of an entity type in a store that come after `after`.
///
/// # Errors
///
/// Fails if the store cannot be read.
pub async fn stored_keys(
    store: &Store,
    kind: &str,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<String>, Failure> {
    let prefix = format!("{kind}/");
    let mut scan = Scan::prefix(&prefix, limit);
    if let Some(key) = after {
        scan = scan.after(&format!("{prefix}{key}"));
    }
    let names = store.scan(scan).await?;
    let keys = names.iter().map(|name| name[prefix.len()..].to_owned());
    Ok(keys.collect())
}

/// Reads a page of a journal.
///
/// # Errors
///
/// Fails if the store cannot be read.
pub async fn stored_events(
    store: &Store,
    journal: &str,
    from: u64,
    limit: usize,
) -> Result<EventPage, Failure> {
    let journal = store.journal(journal);
    let last = journal.load().await?;
    let first = journal.first_sequence();
    // The events before `first` are deleted, so the page starts after them.
    let from = from.max(first);

    let mut replay = journal.replay(from..from.saturating_add(limit as u64));
    let mut events = Vec::new();
    // Only one batch is read, which bounds the size of the page. A page can therefore have fewer
    // than `limit` events although more follow.
    if let Some(batch) = replay.next().await? {
        events.extend(batch.iter().map(|event| StoredEvent {
            sequence: event.sequence,
            name: event.name.into(),
            version: event.version,
            payload: Bytes::copy_from_slice(event.payload),
        }));
    }
    let next = events.last().map(|event| event.sequence + 1);
    let next = next.filter(|next| *next <= last);

    if events.is_empty() && from <= last {
        // The journal has revisions and no events, so it holds a state.
        // `u64::MAX` selects the newest state.
        let state = journal.snapshot(u64::MAX).await?;
        events.extend(state.map(|state| StoredEvent {
            sequence: state.sequence,
            name: state.name.to_string(),
            version: state.version,
            payload: state.payload.into(),
        }));
    }

    Ok(EventPage { events, next })
}
