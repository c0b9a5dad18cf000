//! Lists the keys of an entity type, and reads the events of one entity.

use treewarden_base::join::try_join_all;
use treewarden_entities::admin::{Merge, check_limit, stored_events, stored_keys};
use treewarden_runtime::Failure;

use super::{AdminError, EventPage, KeyPage, unavailable};
use crate::base::Range;
use crate::entity::{DurableEntity, Entities, IntoKey};
use crate::node::{RangeServices, Shared};
use crate::protocol::{EVENTS, KEYS};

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
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_shop(place_order, |Shop { stock, .. }| Box::pin(async move {
    /// stock.of("tea").add(5).await?;
    /// stock.of("coffee").add(2).await?;
    /// assert_eq!(stock.keys(None, 100).await?.keys, ["coffee", "tea"]);
    /// # Ok(()) })) }
    /// ```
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

pub(crate) async fn keys(
    shared: &Shared,
    entity_type: &str,
    after: Option<&str>,
    limit: usize,
) -> Result<KeyPage, AdminError> {
    check_limit(limit)?;
    let failed = |cause: Failure| unavailable(&format!("list the keys of {entity_type}"), &cause);
    let mut merge = Merge::new(shared.homes().map_err(failed)?.into_iter(), after, limit);
    while let Some(requests) = merge.requests() {
        let mut asks = Vec::new();
        for (range, (after, limit)) in requests {
            asks.push(keys_in(shared, range, (entity_type.into(), after, limit)));
        }
        merge.add(try_join_all(asks).await.map_err(failed)?);
    }
    let (keys, next) = merge.finish();
    Ok(KeyPage::new(keys, next))
}

/// The entity type, the key after which the page starts, and the limit.
type KeysRequest = (String, Option<String>, usize);

async fn keys_in(shared: &Shared, range: Range, ask: KeysRequest) -> Result<Vec<String>, Failure> {
    shared.query_range(range, KEYS, &ask).await
}

/// Returns whether an entity is stored. It reads none of the entity's data, which may be damaged.
pub(super) async fn exists(
    shared: &Shared,
    entity_type: &str,
    key: &String,
) -> Result<bool, Failure> {
    let ask = (entity_type.into(), just_below(key), 1);
    Ok(keys_in(shared, Range::of(key), ask).await?.contains(key))
}

/// Returns a text that sorts shortly before `prefix`.
pub(crate) fn just_below(prefix: &str) -> Option<String> {
    let mut text = prefix.to_owned();
    if let Some(lower) = ('\0'..text.pop()?).next_back() {
        text.extend([lower, char::MAX]);
    }
    Some(text)
}

pub(crate) async fn events(
    shared: &Shared,
    entity_type: &str,
    key: String,
    from: u64,
    limit: usize,
) -> Result<EventPage, AdminError> {
    check_limit(limit)?;
    let request = (format!("{entity_type}/{key}"), from, limit);
    let page = shared.query_range(Range::of(&key), EVENTS, &request).await;
    page.map_err(|cause| unavailable(&format!("read an entity of {entity_type}"), &cause))
}

pub(super) fn serve(services: &mut RangeServices) {
    let list = |_, store, (kind, after, limit): KeysRequest| async move {
        stored_keys(&store, &kind, after.as_deref(), limit).await
    };
    services.add(KEYS, list);
    let read = |_, store, (journal, from, limit): (String, u64, usize)| async move {
        stored_events(&store, &journal, from, limit).await
    };
    services.add(EVENTS, read);
}
