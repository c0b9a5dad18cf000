//! [`Marks`]: omits the entities that were created during a bulk operation, so that it ends.
//!
//! A store numbers its journals in the order of their creation. A [`Mark`] is the next number of one
//! store. If a store may have new numbers, such as after a restore, all marks are taken again. That
//! can only add entities to the operation.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;
use treewarden_persistence::{Journal, Store};
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::node::{RangeServices, Shared};
use crate::protocol::{AFTER_MARK, Horizon, MARK, Mark};

/// The keys whose entities are newer than a mark, or `None` if the mark is no longer valid.
type Newer = Result<Option<Vec<String>>, Failure>;

#[derive(Default)]
pub(super) struct Marks {
    /// What the operation stores. An operation with a single page of keys needs none.
    pub(super) horizon: Option<Horizon>,
    /// The mark of each store, in the order of their homes, once this attempt has checked them.
    checked: Vec<Mark>,
}

impl Marks {
    /// Returns those keys of a page whose entities are older than the marks.
    pub(super) async fn filter(
        &mut self,
        shared: &Shared,
        entity_type: &str,
        mut keys: Vec<String>,
        has_next_page: bool,
    ) -> Result<Vec<String>, Failure> {
        // An operation with a single page lists no further keys, so it ends without marks.
        if self.horizon.is_none() && !has_next_page {
            return Ok(keys);
        }

        // Marks that were taken just now are newer than every key of this page.
        if self.checked.is_empty() && !self.check(shared).await? {
            return Ok(keys);
        }

        // Only the store of an entity knows the number of its journal. A *home* is the range that
        // stands for a store in requests.
        let layout = shared.profile.layout;
        let homes: Vec<Range> = keys.iter().map(|key| layout.home(Range::of(key))).collect();
        let mut asks = Vec::new();
        for (home, &mark) in layout.homes().zip(&self.checked) {
            let own = keys.iter().zip(&homes).filter(|(_, of)| **of == home);
            let own: Vec<&String> = own.map(|(key, _)| key).collect();
            if !own.is_empty() {
                asks.push(ask_owner(shared, home, (mark, entity_type, own)));
            }
        }

        let mut newer = BTreeSet::new();
        for response in try_join_all(asks).await? {
            match response {
                Some(keys) => newer.extend(keys),
                // The mark is no longer valid, so the next page checks all marks again. The store's
                // keys of this page are all kept.
                None => self.checked.clear(),
            }
        }

        keys.retain(|key| !newer.contains(key));
        Ok(keys)
    }

    /// Returns whether the stored marks are still valid. Otherwise it takes new ones.
    async fn check(&mut self, shared: &Shared) -> Result<bool, Failure> {
        let homes = shared.profile.layout.homes();
        let asks: Vec<_> = homes.map(|home| current_mark(shared, home)).collect();
        self.checked = try_join_all(asks).await?;
        let mut histories = 0_u64;
        for mark in &self.checked {
            histories = histories.wrapping_mul(31).wrapping_add(mark.history);
        }
        if let Some(stored) = &self.horizon
            && stored.histories == histories
        {
            for (mark, &end) in self.checked.iter_mut().zip(&stored.ends) {
                mark.end = end;
            }
            return Ok(true);
        }
        let ends = self.checked.iter().map(|mark| mark.end).collect();
        self.horizon = Some(Horizon { histories, ends });
        Ok(false)
    }
}

async fn current_mark(shared: &Shared, home: Range) -> Result<Mark, Failure> {
    shared.query_range(home, MARK, &()).await
}

async fn ask_owner(shared: &Shared, home: Range, ask: (Mark, &str, Vec<&String>)) -> Newer {
    shared.query_range(home, AFTER_MARK, &ask).await
}

fn history_of(store: &Store) -> u64 {
    store.history() ^ store.id().0 as u64
}

async fn after_mark(store: Store, (mark, kind, keys): (Mark, String, Vec<String>)) -> Newer {
    if history_of(&store) != mark.history {
        return Ok(None);
    }
    let journal = |key| store.journal(format!("{kind}/{key}"));
    let journals: Vec<Journal> = keys.iter().map(journal).collect();
    let numbered = keys
        .into_iter()
        .zip(store.journal_numbers(&journals).await?);
    let newer = numbered.filter(|(_, number)| *number >= Some(mark.end));
    Ok(Some(newer.map(|(key, _)| key).collect()))
}

pub(crate) fn serve(services: &mut RangeServices) {
    services.add(MARK, |_, store, ()| {
        std::future::ready(Ok(Mark {
            history: history_of(&store),
            end: store.next_journal_number(),
        }))
    });
    services.add(AFTER_MARK, |_, store, ask| after_mark(store, ask));
}
