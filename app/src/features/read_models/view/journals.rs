//! [`Journals`]: the names and formats of a view's rows and index entries in one store.
//!
//! A row is the state of `$range/N/view/NAME/SLOT`, and an entry is
//! `$range/HOME/view/NAME.index/INDEX/PLACE`. The store's own index of names orders both, so a view
//! keeps nothing in memory for them.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use serde::de::DeserializeOwned;
use treewarden_entities::admin::Merge;
use treewarden_persistence::actor::cbor;
use treewarden_persistence::{
    Expected, Journal, NewEvent, Scan, Snapshot, Store, Transaction, shortcuts,
};
use treewarden_runtime::Failure;

use crate::base::{Range, Ranges};
use crate::protocol::{
    ASIDE, Definition, ENTITY_BYTES_MAX, ENTRY, ROW, RowData, RowId, Span, ViewFormat, entries,
};

const CONCURRENT_READS: usize = 16;
/// The number of rows in one request to the store, and the number of concurrent requests.
const BATCH: usize = 10;
const CONCURRENT_BATCHES: usize = 2;
/// A pass over all rows or entries scans this many names at a time, and commits about as many writes.
const PAGE: usize = 1024;
/// About how many bytes a write needs in a transaction besides its key and its value.
const OVERHEAD: usize = 128;

/// The new content of a row, and its effect on the indexes.
pub(super) struct RowChange {
    id: RowId,
    row: Option<RowData>,
    added: BTreeSet<String>,
    removed: BTreeSet<String>,
}

impl RowChange {
    pub(super) fn new(
        indexes: &[Definition],
        id: RowId,
        before: Option<&RowData>,
        row: Option<RowData>,
    ) -> Result<Self, Failure> {
        let old = entries(indexes, before)?;
        let new = entries(indexes, row.as_ref())?;
        Ok(Self {
            id,
            row,
            added: &new - &old,
            removed: &old - &new,
        })
    }

    /// Returns whether it may set the row aside, or return it to an index.
    pub(super) fn affects_aside(&self) -> bool {
        self.added
            .iter()
            .chain(&self.removed)
            .any(|name| name.contains(ASIDE))
    }

    pub(super) fn size(&self) -> usize {
        let each = OVERHEAD + self.id.slot.len();
        let entries = self.added.iter().chain(&self.removed);
        let entries: usize = entries.map(|entry| each + entry.len()).sum();
        each + self.row.as_ref().map_or(0, RowData::size) + entries
    }
}

pub(super) struct Journals {
    pub(super) store: Store,
    pub(super) ranges: Ranges,
    name: Arc<str>,
    /// The start of the names of all entries.
    entry_prefix: String,
}

impl Journals {
    pub(super) fn new(store: Store, ranges: Ranges, name: Arc<str>) -> Self {
        Self {
            entry_prefix: ranges.home().journal(&format!("view/{name}.index/")),
            store,
            ranges,
            name,
        }
    }

    fn row_prefix(&self, range: Range) -> String {
        range.journal(&format!("view/{}/", self.name))
    }

    fn row_name(&self, id: &RowId) -> Arc<str> {
        (self.row_prefix(id.range) + &id.slot).into()
    }

    fn row(&self, id: &RowId) -> Journal {
        self.store.journal(self.row_name(id))
    }

    fn entry(&self, entry: &str) -> Journal {
        self.store.journal([&self.entry_prefix, entry].concat())
    }

    /// Returns those of the entries that are not stored.
    pub(super) async fn missing_entries(&self, entries: &[String]) -> Result<Vec<String>, Failure> {
        let mut missing = Vec::new();
        for entries in entries.chunks(PAGE) {
            let name = |entry| Arc::from(format!("{}{entry}", self.entry_prefix));
            let names: Vec<_> = entries.iter().map(name).collect();
            for (entry, state) in entries.iter().zip(self.store.states(names).await?) {
                if state.is_none() {
                    missing.push(entry.clone());
                }
            }
        }
        Ok(missing)
    }

    /// Adds the missing entries of rows, and deletes outdated entries.
    pub(super) async fn repair(
        &self,
        missing: &[(RowData, BTreeSet<String>)],
        outdated: &[String],
    ) -> Result<(), Failure> {
        let mut transaction = self.store.transaction();
        for entry in outdated {
            transaction = transaction.delete(&self.entry(entry), Expected::Any);
        }

        // The entries of many rows can be larger than one transaction.
        let mut writes = 0;
        for (row, entries) in missing {
            transaction = self.add_entries(transaction, row, entries)?;
            writes += entries.len();
            if writes >= PAGE {
                transaction.commit().await?;
                transaction = self.store.transaction();
                writes = 0;
            }
        }
        transaction.commit().await?;
        Ok(())
    }

    pub(super) fn write(
        &self,
        mut transaction: Transaction,
        generation: u64,
        change: &RowChange,
    ) -> Result<Transaction, Failure> {
        for entry in &change.removed {
            transaction = transaction.delete(&self.entry(entry), Expected::Any);
        }
        let journal = self.row(&change.id);
        let mut payload = Vec::new();
        let Some(row) = &change.row else {
            return Ok(transaction.delete(&journal, Expected::Any));
        };
        cbor::encode(&(generation, row), &mut payload).map_err(Failure::boxed)?;
        let state = NewEvent::new(ROW.name, ROW.version, &payload);
        transaction = transaction.put(&journal, Expected::Any, state);
        self.add_entries(transaction, row, &change.added)
    }

    fn add_entries(
        &self,
        transaction: Transaction,
        row: &RowData,
        entries: &BTreeSet<String>,
    ) -> Result<Transaction, Failure> {
        let mut payload = Vec::new();
        if row.key().len() > ENTITY_BYTES_MAX {
            cbor::encode(&row.key(), &mut payload).map_err(Failure::boxed)?;
        }
        let state = NewEvent::new(ENTRY.name, ENTRY.version, &payload);
        let journals = entries.iter().map(|entry| self.entry(entry));
        Ok(journals.fold(transaction, |all, journal| {
            all.put(&journal, Expected::Any, state)
        }))
    }

    /// Deletes all rows and entries.
    pub(super) async fn clear(&self) -> Result<(), Failure> {
        for range in self.ranges.iter() {
            self.delete_below(&self.row_prefix(range), &[]).await?;
        }
        self.delete_indexes_except(&[]).await
    }

    pub(super) async fn delete_indexes_except(&self, kept: &[String]) -> Result<(), Failure> {
        self.delete_below(&self.entry_prefix, kept).await
    }

    /// Deletes the journals with a prefix, unless the next part of their name is one of `kept`.
    async fn delete_below(&self, prefix: &str, kept: &[String]) -> Result<(), Failure> {
        let mut scan = Scan::prefix(prefix, shortcuts::sized(PAGE));
        loop {
            let names = self.store.scan(scan.clone()).await?;
            let Some(last) = names.last() else {
                return Ok(());
            };
            scan = scan.after(last);
            let mut transaction = self.store.transaction();
            for name in names {
                let part = name[prefix.len()..].split('/').next();
                if !kept.iter().any(|kept| Some(&**kept) == part) {
                    transaction = transaction.delete(&self.store.journal(name), Expected::Any);
                }
            }
            transaction.commit().await?;
        }
    }

    /// Adds all rows to these indexes, and deletes the journals that have no current row.
    ///
    /// A journal has no current row if its state is empty, which release 0.1.2 has stored in place
    /// of a removed row, or if its row has another generation. The caller saves the checkpoint
    /// afterwards, so an interrupted pass is repeated.
    pub(super) async fn fill(&self, generation: u64, new: &[Definition]) -> Result<(), Failure> {
        let mut transaction = self.store.transaction();
        let mut writes = 0;
        for range in self.ranges.iter() {
            let mut ids = self.ids_in(range, None, shortcuts::sized(PAGE)).await?;
            while let Some(last) = ids.last().map(|id| id.slot.clone()) {
                for ids in ids.chunks(BATCH * CONCURRENT_BATCHES) {
                    let rows = self.read_rows(generation, ids.to_vec());
                    let rows: Vec<_> = rows.try_collect().await?;
                    for (id, row) in ids.iter().zip(rows) {
                        let added = entries(new, row.as_ref()).map_err(unbuildable)?;
                        writes += added.len() + usize::from(row.is_none());
                        transaction = match row {
                            Some(row) => self.add_entries(transaction, &row, &added)?,
                            None => transaction.delete(&self.row(id), Expected::Any),
                        };

                        // A view can be larger than one transaction.
                        if writes >= shortcuts::sized(PAGE) {
                            transaction.commit().await?;
                            transaction = self.store.transaction();
                            writes = 0;
                        }
                    }
                }

                ids = self
                    .ids_in(range, Some(last), shortcuts::sized(PAGE))
                    .await?;
            }
        }
        transaction.commit().await?;
        Ok(())
    }

    /// Returns the IDs of the first `limit` journals of rows after a slot.
    pub(super) async fn ids(
        &self,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<RowId>, Failure> {
        let mut merge = Merge::new(self.ranges.iter(), after, limit);
        while let Some(requests) = merge.requests() {
            let scan = |(range, (after, limit))| self.ids_in(range, after, limit);
            let scans = stream::iter(requests).map(scan).buffered(CONCURRENT_READS);
            merge.add(scans.try_collect().await?);
        }
        Ok(merge.finish().0)
    }

    pub(super) async fn ids_in(
        &self,
        range: Range,
        after: Option<String>,
        limit: usize,
    ) -> Result<Vec<RowId>, Failure> {
        let prefix = self.row_prefix(range);
        let mut scan = Scan::prefix(&prefix, limit);
        if let Some(after) = after {
            scan = scan.after(&format!("{prefix}{after}"));
        }
        let names = self.store.scan(scan).await?;
        let slots = names.iter().map(|name| name[prefix.len()..].to_owned());
        Ok(slots.map(|slot| RowId { slot, range }).collect())
    }

    /// Returns the place and the row of the first entries of a span.
    pub(super) async fn entries(&self, span: &Span) -> Result<Vec<(String, RowId)>, Failure> {
        let prefix = format!("{}{}/", self.entry_prefix, span.index);
        let mut scan = Scan::prefix(&prefix, span.limit)
            .after(&format!("{prefix}{}", span.above))
            .before(&format!("{prefix}{}", span.below));
        if span.is_descending {
            scan = scan.backward();
        }
        let mut entries = Vec::new();
        for name in self.store.scan(scan).await? {
            let place = &name[prefix.len()..];
            let key = place.split_once('.').map_or("", |parts| parts.1);
            let whole = if key.len() > ENTITY_BYTES_MAX {
                read::<String>(&self.store.journal(name.clone()), ENTRY).await?
            } else {
                None
            };
            // If the entry has just been deleted, the query finds no row that has its place.
            entries.push((place.into(), RowId::of(whole.as_deref().unwrap_or(key))));
        }
        Ok(entries)
    }

    pub(super) fn read_rows(
        &self,
        generation: u64,
        ids: Vec<RowId>,
    ) -> impl Stream<Item = Result<Option<RowData>, Failure>> + Send {
        let read = move |ids: Vec<RowId>| async move {
            let names: Vec<_> = ids.iter().map(|id| self.row_name(id)).collect();
            let states = self.store.states(names.clone()).await?;
            let rows = names.iter().zip(states).map(|(name, state)| {
                let stored = decode::<(u64, RowData)>(name, state, ROW)?;
                Ok(stored.and_then(|(of, row)| (of == generation).then_some(row)))
            });
            Ok::<_, Failure>(stream::iter(rows.collect::<Vec<_>>()))
        };
        let batches = stream::iter(ids).chunks(BATCH).map(read);
        batches.buffered(CONCURRENT_BATCHES).try_flatten()
    }
}

fn unbuildable(cause: Failure) -> Failure {
    Failure::msg(format!(
        "failed to build a new index: {cause:#}; deploy a version without the index, or with \
         another function for it"
    ))
}

/// Reads the state of a journal. Returns `None` if it has none, or an empty one.
pub(super) async fn read<T: DeserializeOwned>(
    journal: &Journal,
    format: ViewFormat,
) -> Result<Option<T>, Failure> {
    decode(journal.name(), journal.snapshot(u64::MAX).await?, format)
}

fn decode<T: DeserializeOwned>(
    journal: &str,
    state: Option<Snapshot>,
    format: ViewFormat,
) -> Result<Option<T>, Failure> {
    let Some(state) = state.filter(|state| !state.payload.is_empty()) else {
        return Ok(None);
    };
    let decoded = if &*state.name == format.name && state.version == format.version {
        cbor::decode(&state.payload)
    } else {
        Err(format!("{:?} version {} is unknown", state.name, state.version).into())
    };
    let failed = |error| Failure::msg(format!("failed to decode {journal:?}: {error}"));
    decoded.map(Some).map_err(failed)
}
