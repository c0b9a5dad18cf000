//! Reads the names and the values of journals in pages.

use std::sync::Arc;

use super::{Store, is_hidden, is_listed, read_index};
use crate::common::error::ReadError;
use crate::common::names::is_resident;
use crate::common::results::Snapshot;
use crate::log::index::OnMiss;
use crate::log::prefetch::{Prefetch, Prefetched, Upcoming};
use crate::log::read::{may_have_moved, read_snapshot_with};
use crate::storage::scan::Scan;

/// Ordered access to many small journals. Not part of the public API.
#[doc(hidden)]
impl Store {
    /// Returns one page of names. Only the last page is shorter than the limit.
    ///
    /// The page reflects every write that was acknowledged before the call.
    pub async fn scan(&self, scan: Scan) -> Result<Vec<Arc<str>>, ReadError> {
        if let Some(table) = self.rows() {
            return Ok(table
                .scan(scan)
                .await?
                .into_iter()
                .map(|row| row.name)
                .collect());
        }
        let shared = self.inner.shared.clone();
        if let Ok(names) = Box::pin(shared.scan(scan.clone(), OnMiss::Fail)).await {
            return Ok(names);
        }
        self.run_read(async move { Ok(shared.scan(scan, OnMiss::Read).await?) })
            .await
    }

    /// Like [`scan`](Self::scan), but also reads the state of each journal. It is `None` if the
    /// journal has no state or snapshot, or was deleted during the call.
    pub async fn scan_states(
        &self,
        scan: Scan,
    ) -> Result<Vec<(Arc<str>, Option<Snapshot>)>, ReadError> {
        let names = self.scan(scan).await?;
        let states = self.states(names.clone()).await?;
        Ok(names.into_iter().zip(states).collect())
    }

    /// Returns the state or the newest snapshot of each journal, if it has one.
    ///
    /// This costs less than a handle for each journal, because it loads none of them into the
    /// index.
    pub async fn states(&self, names: Vec<Arc<str>>) -> Result<Vec<Option<Snapshot>>, ReadError> {
        if names.is_empty() {
            return Ok(Vec::new());
        }
        if let Some(table) = self.rows() {
            let journals: Vec<_> = names
                .iter()
                .map(|name| self.journal(name.clone()))
                .collect();
            self.load_all(&journals).await?;
            let states = Box::pin(table.values(&self.inner.shared, &names, u64::MAX)).await;
            return states.map_err(|failure| failure.error);
        }
        let store = self.clone();
        self.run_read(async move { store.read_states(names).await })
            .await
    }

    /// Returns the resident journals that start with `prefix`, in byte order, without any I/O.
    ///
    /// A journal is resident if its name starts with `$`, unless it starts with `$range/` and has
    /// four or more slashes. A resident journal never needs
    /// [`Journal::load`](super::Journal::load).
    #[must_use]
    pub fn resident_journals(&self, prefix: &str) -> Vec<Arc<str>> {
        if let Some(table) = self.rows() {
            return table.resident(prefix);
        }
        let index = self.inner.shared.index();
        let journals = index.named(prefix, None).map(|(_, journal)| journal);
        let resident = journals.filter(|journal| journal.last > 0 && is_resident(&journal.name));
        resident.map(|journal| journal.name.clone()).collect()
    }
}

impl Store {
    /// Implements [`states`](Self::states) for a store with a log.
    async fn read_states(&self, names: Vec<Arc<str>>) -> Result<Vec<Option<Snapshot>>, ReadError> {
        let shared = &self.inner.shared;
        // All states are located first, so that one prefetch can cover several of them.
        let mut upcoming = Vec::new();
        for name in &names {
            upcoming.push(Upcoming {
                snapshots: [shared.locate_state(name).await?, None],
                ..Upcoming::default()
            });
        }

        let mut states = Vec::new();
        let mut prefetched = Prefetched::default();
        let mut prefetched_until = 0;
        for (at, name) in names.into_iter().enumerate() {
            if at == prefetched_until {
                // `usize::MAX` is a budget in bytes, which `Prefetch` lowers to its own maximum.
                // One prefetch may therefore cover only some of the remaining states.
                let prefetch = Prefetch::new(shared, &upcoming[at..], usize::MAX).await?;
                prefetched_until += prefetch.covered;
                prefetched = prefetch.run(shared).await?;
            }

            let Some(located) = upcoming[at].snapshots[0] else {
                states.push(None);
                continue;
            };
            let state = match read_snapshot_with(shared, &prefetched, located).await {
                Ok((kind, version, payload)) => Some(Snapshot {
                    sequence: located.sequence,
                    name: shared.types().name(kind).cloned().unwrap_or_default(),
                    version,
                    payload,
                }),
                // A handle follows a state that compaction has moved. It also decides whether the
                // state is lost, so no missing segment is remembered here. `u64::MAX` selects the
                // newest state.
                Err(error) if may_have_moved(&error, located.segment, &mut None) => {
                    let moved = self.journal(name).load_snapshot(u64::MAX).await;
                    moved.map_err(|failure| failure.error)?
                }
                Err(error) => return Err(error),
            };
            states.push(state);
        }
        Ok(states)
    }

    pub(super) fn journals_in_files(&self, prefix: &str) -> Vec<Arc<str>> {
        if let Some(table) = self.rows() {
            let mut rows = read_index(table.scan(Scan::prefix(prefix, usize::MAX)));
            rows.sort_by_key(|row| row.number);
            return rows
                .into_iter()
                .map(|row| row.name)
                .filter(|name| !is_hidden(name, prefix))
                .collect();
        }
        let mut names = Vec::new();
        read_index(self.inner.shared.for_each_journal(0, &mut |_, journal| {
            if journal.name.starts_with(prefix) && is_listed(journal, prefix) {
                names.push(journal.name.clone());
            }
            true
        }));
        names
    }

    pub(super) fn page_in_files(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Vec<Arc<str>> {
        let hidden = self.resident_journals("$entity-type/").len();
        let scan = Scan::prefix(prefix, limit.saturating_add(hidden));
        let scan = after.into_iter().fold(scan, Scan::after);
        let names = match self.rows() {
            Some(table) => read_index(table.scan(scan))
                .into_iter()
                .map(|row| row.name)
                .collect(),
            None => read_index(self.inner.shared.scan(scan, OnMiss::Read)),
        };
        names
            .into_iter()
            .filter(|name| !is_hidden(name, prefix))
            .take(limit)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::SimulatedDisk;
    use crate::{Expected, NewEvent};

    #[tokio::test]
    async fn scan_returns_a_page_of_a_range_in_either_direction() {
        let storage = SimulatedDisk::seeded(1).storage();
        let store = Store::open(storage).await.unwrap();
        for name in ["b/2", "a", "b/1", "b0", "b/3", "b/\u{10ffff}"] {
            let journal = store.journal(name);
            let state = NewEvent::new("s", 1, name.as_bytes());
            assert_eq!(journal.load().await.unwrap(), 0);
            journal.put(Expected::Any, state).await.unwrap();
        }
        let two = || Scan::prefix("b/", 2);
        for (scan, expected) in [
            (two(), "b/1 b/2"),
            (two().after("b/2"), "b/3 b/\u{10ffff}"),
            (two().at_least("a").at_most("b/1"), "b/1"),
            (two().backward(), "b/\u{10ffff} b/3"),
            (two().backward().before("b/2"), "b/1"),
            (two().after("c"), ""),
            (Scan::prefix("b/\u{10ffff}", 9), "b/\u{10ffff}"),
            (Scan::prefix("", 1).backward(), "b0"),
        ] {
            assert_eq!(store.scan(scan.clone()).await.unwrap().join(" "), expected);
            for (name, state) in store.scan_states(scan).await.unwrap() {
                assert_eq!(state.unwrap().payload, name.as_bytes());
            }
        }
    }
}
