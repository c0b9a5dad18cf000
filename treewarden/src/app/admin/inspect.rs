//! Lists the keys of an entity type, and reads the events of one entity.

use bytes::Bytes;
use futures_util::future::try_join_all;
use serde::{Deserialize, Serialize};
use treewarden_persistence::Store;
use treewarden_runtime::Failure;

use super::{AdminError, json, unavailable};
use crate::app::ranges::{Range, RangeServices};
use crate::app::read_models::{Merge, RowId};
use crate::app::shared::Shared;
use crate::app::{DurableEntity, Entities, IntoKey};

pub(super) const PAGE_MAX: usize = 1000;
const KEYS: &str = "admin/keys";
const EVENTS: &str = "admin/events";

/// Consecutive keys of an entity type.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct KeyPage {
    /// The text of each key.
    pub keys: Vec<String>,
    /// The `after` argument for the next page, or `None` if this is the last page.
    pub next: Option<String>,
}

/// Consecutive events of one entity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
        let (sequence, version) = (self.sequence, self.version);
        let name = serde_json::Value::from(&*self.name);
        format!(r#"{{"sequence":{sequence},"name":{name},"version":{version},"{field}":{value}}}"#)
    }
}

impl<E: DurableEntity> Entities<E> {
    /// Returns up to `limit` keys of stored entities, in the order of their text. Pass `None` for
    /// the first page, and then each page's [`next`](KeyPage::next).
    ///
    /// The pages are not a snapshot, but an entity that exists throughout is listed exactly once.
    /// A page asks each store at least once. Its cost grows only with the logarithm of the number
    /// of keys.
    ///
    /// # Errors
    ///
    /// Fails if `limit` is not from 1 to 1,000, or if a range cannot be reached.
    pub async fn keys(&self, after: Option<&str>, limit: usize) -> Result<KeyPage, AdminError> {
        keys(self.shared(), E::NAME, after, limit).await
    }

    /// Returns up to `limit` stored events of an entity, from the sequence number `from` on. The
    /// entity is not activated, so this also works if it fails to recover.
    ///
    /// Events that were deleted after a snapshot are omitted. A page has about 512 KiB at most.
    ///
    /// # Errors
    ///
    /// Fails if `limit` is not from 1 to 1,000, or if the entity's range cannot be reached or read.
    pub fn events(
        &self,
        key: impl IntoKey<E::Key>,
        from: u64,
        limit: usize,
    ) -> impl Future<Output = Result<EventPage, AdminError>> + Send {
        events(self.shared(), E::NAME, key.into_text(), from, limit)
    }
}

fn check(limit: usize) -> Result<(), AdminError> {
    match limit {
        1..=PAGE_MAX => Ok(()),
        _ => Err(AdminError::InvalidLimit(limit)),
    }
}

pub(super) async fn keys(
    shared: &Shared,
    entity_type: &str,
    after: Option<&str>,
    limit: usize,
) -> Result<KeyPage, AdminError> {
    check(limit)?;
    let failed = |cause: Failure| unavailable(&format!("list the keys of {entity_type}"), &cause);
    let mut merge = Merge::new(shared.homes().map_err(failed)?.into_iter(), after, limit);
    while let Some(requests) = merge.requests() {
        let mut asks = Vec::new();
        for (range, (after, limit)) in requests {
            asks.push(keys_in(shared, range, (entity_type.into(), after, limit)));
        }
        merge.add(try_join_all(asks).await.map_err(failed)?);
    }
    let (ids, next) = merge.finish();
    let keys = ids.into_iter().map(|id| id.slot).collect();
    Ok(KeyPage { keys, next })
}

/// The entity type, the key after which the page starts, and the limit.
type KeysRequest = (String, Option<String>, usize);

async fn keys_in(shared: &Shared, range: Range, ask: KeysRequest) -> Result<Vec<RowId>, Failure> {
    let keys: Vec<String> = shared.call_range(range, KEYS, &ask).await?;
    Ok(keys.into_iter().map(|slot| RowId { slot, range }).collect())
}

pub(super) async fn events(
    shared: &Shared,
    entity_type: &str,
    key: String,
    from: u64,
    limit: usize,
) -> Result<EventPage, AdminError> {
    check(limit)?;
    let request = (format!("{entity_type}/{key}"), from, limit);
    let page = shared.call_range(Range::of(&key), EVENTS, &request).await;
    page.map_err(|cause| unavailable(&format!("read an entity of {entity_type}"), &cause))
}

pub(super) fn serve(services: &mut RangeServices) {
    services.add(KEYS, |_, store: Store, request: KeysRequest| {
        std::future::ready(Ok(stored_keys(&store, request)))
    });
    services.add(EVENTS, |_, store, request| stored_events(store, request));
}

fn stored_keys(store: &Store, (entity_type, after, limit): KeysRequest) -> Vec<String> {
    let prefix = format!("{entity_type}/");
    let after = after.map(|key| format!("{prefix}{key}"));
    let names = store.journals_after(&prefix, after.as_deref(), limit);
    let keys = names.iter().map(|name| name[prefix.len()..].to_owned());
    keys.collect()
}

async fn stored_events(
    store: Store,
    (journal, from, limit): (String, u64, usize),
) -> Result<EventPage, Failure> {
    let journal = store.journal(journal);
    let (first, last) = (journal.first_sequence(), journal.last_sequence());
    let from = from.max(first);
    let mut replay = journal.replay(from..from.saturating_add(limit as u64));
    let mut events = Vec::new();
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
