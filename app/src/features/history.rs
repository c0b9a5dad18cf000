//! [`History`]: typed pages of an entity's events.

use std::collections::VecDeque;

use futures_util::future::BoxFuture;
use serde::Serialize;
use treewarden_entities::admin::check_limit;
use treewarden_persistence::actor::Stored;

use super::admin::{AdminError, StoredEvent, inspect, unavailable};
use crate::base::{Range, ReadModelError, SubscriptionError};
use crate::entity::{DurableEntity, EntityRef};
use crate::node::Shared;
use crate::protocol::READ;
use crate::protocol::subscriptions::{Page, Source, Start};

const PAGE_BYTES: usize = 4 << 20;

/// Consecutive events of one entity, the oldest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct HistoryPage<T> {
    /// The events with their sequence numbers, which start at 1.
    pub events: Vec<(u64, T)>,
    /// The argument for the next page in the same direction, or `None` if there is none.
    pub next: Option<u64>,
}

type Reading<T> = BoxFuture<'static, Result<HistoryPage<T>, ReadModelError>>;
type Encoded = Result<(Vec<StoredEvent>, Option<u64>), AdminError>;

/// Adds pages of stored events to the client of every entity, so that a long history need not be in
/// its state: `chats.of(id).events_before(None, 50)`.
///
/// A page has all commands that were acknowledged before it, and does not activate the entity. It
/// lacks events that were deleted after a snapshot, and can end early if its events are large. A
/// state-stored entity has only its latest state.
///
/// # Errors
///
/// A page fails if `limit` is not from 1 to 1,000, if the entity's range is unreachable for the
/// app's `call_timeout`, or if this program cannot decode an event.
pub trait History<E: DurableEntity>: AsRef<EntityRef<E>> {
    /// Returns the first `limit` events after a sequence number. `None` starts at the oldest event.
    fn events_after(&self, sequence: Option<u64>, limit: usize) -> Reading<E::Event> {
        let entity = self.as_ref().clone();
        Box::pin(async move {
            decode(forward(entity.shared(), E::NAME, entity.key(), sequence, limit).await)
        })
    }

    /// Returns the last `limit` events before a sequence number. `None` ends with the newest event.
    fn events_before(&self, sequence: Option<u64>, limit: usize) -> Reading<E::Event> {
        let entity = self.as_ref().clone();
        Box::pin(async move {
            decode(backward(entity.shared(), E::NAME, entity.key(), sequence, limit).await)
        })
    }
}

impl<E: DurableEntity, C: AsRef<EntityRef<E>>> History<E> for C {}

fn decode<T: Stored>(page: Encoded) -> Result<HistoryPage<T>, ReadModelError> {
    let (events, next) = page.map_err(|error| match error {
        AdminError::InvalidLimit(limit) => ReadModelError::InvalidLimit(limit),
        AdminError::Unavailable(cause) => ReadModelError::Unavailable(cause),
        error => ReadModelError::Unavailable(error.to_string()),
    })?;
    let events = events.iter().map(|record| {
        match T::decode(&record.name, record.version, &record.payload) {
            Ok(event) => Ok((record.sequence, event)),
            Err(error) => Err(ReadModelError::BadRow(format!(
                "failed to decode event {}: {error}",
                record.sequence
            ))),
        }
    });
    let events = events.collect::<Result<_, _>>()?;
    Ok(HistoryPage { events, next })
}

fn forward<'a>(
    shared: &'a Shared,
    entity_type: &'a str,
    key: &'a str,
    after: Option<u64>,
    limit: usize,
) -> BoxFuture<'a, Encoded> {
    Box::pin(async move {
        let from = after.unwrap_or(0).saturating_add(1);
        let page = inspect::events(shared, entity_type, key.into(), from, limit).await?;
        Ok((page.events, page.next.map(|next| next - 1)))
    })
}

/// Returns the last `limit` events before a sequence number, and the argument for the page with the
/// older ones, if there are any.
///
/// A journal is read forward, so a page that grows too large drops its oldest events.
fn backward<'a>(
    shared: &'a Shared,
    entity_type: &'a str,
    key: &'a str,
    before: Option<u64>,
    limit: usize,
) -> BoxFuture<'a, Encoded> {
    Box::pin(async move {
        check_limit(limit)?;

        // The page is counted back from the end of the journal, which only the owner knows.
        let journal = format!("{entity_type}/{key}").into();
        let is_state = false;
        let request = (Source { journal, is_state }, Start::End);
        let head = shared
            .query_range::<Page>(Range::of(&key.into()), READ, &request)
            .await;

        // `end` is the reason why the journal cannot be read, and not a position.
        let head = head.and_then(|head| match head.end {
            Some(end) => Err(SubscriptionError::from(end).into()),
            None => Ok(head.position),
        });
        let last = head
            .map_err(|error| unavailable("read a history", &error))?
            .sequence;

        // The page covers `start..end`. Sequence numbers start at 1.
        let end = before.unwrap_or(u64::MAX).min(last + 1);
        let start = end.saturating_sub(limit as u64).max(1);

        let mut events = VecDeque::new();
        let mut bytes = 0;
        let mut has_older = false;
        let mut next = Some(start);
        while let Some(from) = next.filter(|from| *from < end) {
            let page =
                inspect::events(shared, entity_type, key.into(), from, (end - from) as usize)
                    .await?;
            for event in page.events.into_iter().filter(|event| event.sequence < end) {
                // If the event at `start` is missing, it was deleted after a snapshot, and so were
                // all older ones.
                has_older |= event.sequence == start && start > 1;
                bytes += event.payload.len();

                // The new event is added afterwards, so it stays even if it exceeds the limit
                // alone.
                while bytes > PAGE_BYTES
                    && let Some(StoredEvent { payload, .. }) = events.pop_front()
                {
                    bytes -= payload.len();
                    has_older = true;
                }
                events.push_back(event);
            }
            next = page.next;
        }

        let next = events
            .front()
            .filter(|_| has_older)
            .map(|event| event.sequence);
        Ok((events.into(), next))
    })
}
