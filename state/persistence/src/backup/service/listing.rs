//! [`Listings`]: the journals of a pinned index, by range and sorted by name.
//!
//! The index is not ordered by range, so a listing takes a pass over all of it. One pass lists as
//! many ranges as fit into a bounded amount of memory. A listing is dropped, except for its last
//! page, once that page has been requested. Any request can be repeated, at the cost of a pass.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use tokio::sync::Mutex;

use super::cut::Placement;
use super::frozen::{PAGE, Want};
use super::restoring::MARKER;
use crate::log::index::Journal;
use crate::log::index::pinned::{Packed, Pinned};
use crate::storage::StorageError;
use crate::{Store, store};

/// A pass lists the journals of about this many pages of the index, if there are 256 ranges.
const PASS_PAGES: usize = 1024;
const RANGES: usize = 256;

type Journals = Vec<(u64, Journal)>;

pub(super) struct Listings {
    store: Store,
    pinned: Arc<Pinned>,
    /// The store's range, unless it has all of them.
    range: Option<u16>,
    placement: Placement,
    /// The number of ranges in one pass.
    width: u16,
    listed: Mutex<BTreeMap<u16, Listing>>,
}

#[derive(Default)]
struct Listing {
    /// The number of journals that have been dropped from the front.
    dropped: usize,
    journals: Packed,
}

impl Listings {
    pub(super) fn new(
        store: &Store,
        pinned: &Arc<Pinned>,
        range: Option<u16>,
        placement: Placement,
    ) -> Self {
        let shared = &store.inner.shared;
        let fitting = RANGES * PASS_PAGES * shared.page_size() / shared.index().len().max(1);
        Self {
            store: store.clone(),
            pinned: pinned.clone(),
            range,
            placement,
            width: range.map_or(fitting.clamp(1, RANGES) as u16, |_| 1),
            listed: Mutex::default(),
        }
    }

    /// Returns up to [`PAGE`] journals of a range, from `offset` on.
    pub(super) async fn page(&self, range: u16, offset: usize) -> Result<Journals, StorageError> {
        let mut listed = self.listed.lock().await;
        if listed
            .get(&range)
            .is_none_or(|listing| listing.dropped > offset)
        {
            self.list(&mut listed, range).await?;
        }
        let listing = listed.get_mut(&range).expect("it was listed");
        let places = offset - listing.dropped..listing.journals.len();
        let page: Journals = places
            .take(PAGE)
            .filter_map(|at| listing.journals.get(at))
            .collect();
        if page.len() < PAGE {
            listing.dropped = offset;
            listing.journals = Packed::default();
            for (number, journal) in &page {
                listing.journals.push(*number, journal);
            }
        }
        Ok(page)
    }

    /// Returns the wanted journals that the range has.
    pub(super) async fn find(&self, range: u16, wants: &[Want]) -> Result<Journals, StorageError> {
        let find = |listing: &Listing| {
            wants
                .iter()
                .filter_map(|want| listing.journals.find(&want.journal))
                .collect::<Journals>()
        };
        let mut listed = self.listed.lock().await;
        if let Some(found) = listed
            .get(&range)
            .map(find)
            .filter(|found| found.len() == wants.len())
        {
            return Ok(found);
        }
        self.list(&mut listed, range).await?;
        Ok(find(&listed[&range]))
    }

    /// Lists a range. The first time, it also lists the neighbors.
    async fn list(
        &self,
        listed: &mut BTreeMap<u16, Listing>,
        range: u16,
    ) -> Result<(), StorageError> {
        let first = range - range % self.width;
        let ranges = if listed.contains_key(&range) {
            range..=range
        } else {
            first..=first.saturating_add(self.width - 1)
        };
        listed.append(&mut self.pass(ranges).await?);
        Ok(())
    }

    /// Reads the whole index once, and returns the listings of these ranges.
    async fn pass(
        &self,
        ranges: RangeInclusive<u16>,
    ) -> Result<BTreeMap<u16, Listing>, StorageError> {
        let mut listed: BTreeMap<_, _> = ranges.map(|range| (range, Listing::default())).collect();
        let store_range = self.range;
        let placement = self.placement;
        let mut next = Some(0);

        // Each page is a separate read, so that the reads of callers do not wait for a whole pass.
        while let Some(first) = next {
            let pinned = self.pinned.clone();
            let read = async move {
                let mut page = Vec::new();
                let next = pinned
                    .page(first, &mut |at, journal| page.push((at, journal.clone())))
                    .await?;

                for (number, journal) in page {
                    // The marker of a restore and the journals of followers describe the store
                    // itself, and mean nothing in another one.
                    let is_local =
                        *journal.name == *MARKER || journal.name.starts_with("$follower/");
                    // A journal with `last == 0` was never written, and `placement` returns `None`
                    // for one that backups omit. In the store of a single range, every journal
                    // belongs to that range, whichever one `placement` returns.
                    if journal.last > 0
                        && !is_local
                        && let Some(range) = placement(&journal.name)
                        && let Some(listing) = listed.get_mut(&store_range.unwrap_or(range))
                    {
                        listing.journals.push(number, &journal);
                    }
                }
                Ok::<_, StorageError>((listed, next))
            };
            (listed, next) = self.store.run_read(read).await?;
        }

        // A listing can be long, so it is sorted as a blocking job.
        let sort = move || {
            listed
                .values_mut()
                .for_each(|listing| listing.journals.sort_by_name());
            listed
        };
        Ok(store::blocking(&self.store, sort).await)
    }
}
