//! A *cut* is the content of all stores of a service at one moment.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;

use super::format::{self, Mark, PartId};
use super::frozen::Frozen;
use crate::{Store, store};

/// Returns the range of a journal, or `None` to leave the journal out. A journal in the store of
/// one range stays in that range.
pub type Placement = fn(&str) -> Option<u16>;

/// The stores of a running service.
pub trait Source: Send + Sync + 'static {
    /// Makes a cut, which has every write that was acknowledged before the call.
    fn cut(&self) -> BoxFuture<'_, Result<Box<dyn Cut>, String>>;

    /// Returns whether this process should take the next scheduled backup.
    fn is_scheduler(&self) -> bool;
}

/// A cut that can be read until it is dropped.
pub trait Cut: Send + Sync {
    /// Returns all parts.
    fn marks(&self) -> BTreeMap<PartId, Mark>;

    /// Passes a request to the [`LocalCut`] that has the part.
    fn call<'a>(&'a self, part: &'a PartId, request: Bytes)
    -> BoxFuture<'a, Result<Bytes, String>>;
}

/// Waits for the store's current commit, and delays the next one until the result is dropped.
/// Appends are queued in the meantime.
pub async fn pause(store: &Store) -> impl Send + use<> {
    store.inner.queue.committing.clone().lock_owned().await
}

/// The parts of a cut that are in this process.
#[derive(Default)]
pub struct LocalCut(BTreeMap<PartId, Arc<Frozen>>);

impl LocalCut {
    /// Adds the current content of the store of one range.
    pub fn add(&mut self, part: PartId, store: &Store, placement: Placement) {
        let frozen = Frozen::new(store, Some(part.range), placement);
        self.0.insert(part, Arc::new(frozen));
    }

    /// Returns whether all stores are open, and have committed nothing since they were added.
    pub fn is_current(&self) -> bool {
        self.0.values().all(|frozen| frozen.is_current())
    }
}

impl Cut for LocalCut {
    fn marks(&self) -> BTreeMap<PartId, Mark> {
        let parts = self.0.iter();
        parts
            .map(|(id, frozen)| (id.clone(), frozen.mark))
            .collect()
    }

    fn call<'a>(
        &'a self,
        part: &'a PartId,
        request: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, String>> {
        Box::pin(async move {
            let frozen = self.0.get(part).ok_or("the node does not have the range")?;
            let request = format::decode(&request).ok_or("the request is malformed")?;
            frozen.clone().serve(part.range, request).await
        })
    }
}

/// A service with one store for all ranges. Its cuts need no pause.
pub struct OneStore {
    /// Returns the store if it is open.
    pub store: Box<dyn Fn() -> Option<Store> + Send + Sync>,
    /// See [`PartId::stores`].
    pub stores: &'static str,
    /// The number of ranges.
    pub ranges: u16,
    /// It must return a number below `ranges`.
    pub placement: Placement,
}

impl Source for OneStore {
    fn cut(&self) -> BoxFuture<'_, Result<Box<dyn Cut>, String>> {
        Box::pin(async move {
            let store = (self.store)().ok_or("the store is not open")?;
            let frozen = store.clone();
            let placement = self.placement;
            let freeze = move || Arc::new(Frozen::new(&frozen, None, placement));
            let frozen = store::blocking(&store, freeze).await;
            let part = |range| {
                let stores = self.stores.to_owned();
                (PartId { stores, range }, frozen.clone())
            };
            Ok(Box::new(LocalCut((0..self.ranges).map(part).collect())) as _)
        })
    }

    fn is_scheduler(&self) -> bool {
        (self.store)().is_some()
    }
}
