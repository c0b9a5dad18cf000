//! [`Table`]: the rows, the indexes and the cursor of a view in one store.
//!
//! The [`Checkpoint`] commits with the rows and their index entries. A row counts only if it has the
//! checkpoint's *generation*, a random number, so a reset takes effect with one write.
//!
//! Only the projection and the [repair](super::repair) of indexes write, one at a time. Queries run
//! concurrently with them.

use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::stream::BoxStream;
use futures_util::{StreamExt, TryStreamExt};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::cbor;
use treewarden_persistence::follow::{Cursor, FollowError, ProjectionHandle};
use treewarden_persistence::outbox::plumbing::is_same_opening;
use treewarden_persistence::{Expected, Journal, NewEvent, Store, Transaction};
use treewarden_runtime::Failure;

use super::journals::{Journals, RowChange, read};
use crate::base::Ranges;
use crate::features::read_models::status::why_behind;
use crate::protocol::{CHECKPOINT, Checkpoint, Definition, RowData, RowId, Span, is_outage};

/// A response ends with the row that exceeds this size.
const RESPONSE_BYTES: usize = 4 << 20;
/// How often a query that waits for a build checks the projection.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// A read of the checkpoint that takes longer has met an outage.
const READ_MAX: Duration = Duration::from_secs(1);

pub(super) struct Table {
    pub(super) journals: Journals,
    version: u32,
    pub(super) indexes: Vec<Definition>,
    checkpoint: Journal,
    state: Mutex<State>,
    /// It is held while rows or entries are written.
    pub(super) writing: tokio::sync::Mutex<()>,
    /// It is notified if another release may have written the entries of an index.
    pub(super) has_inherited_indexes: Notify,
    /// The tables of one view share it, to limit the rate of their repairs.
    pub(super) pacing: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Default)]
struct State {
    /// It is `None` until the checkpoint has been read, and during a reset.
    generation: Option<u64>,
    is_built: bool,
    /// See [`Checkpoint::indexes`].
    indexes: Option<Vec<String>>,
    /// The description of a row that an index has set aside.
    aside: Option<String>,
    /// Whether a query has found the database unavailable. The projection may not have retried yet.
    has_met_outage: bool,
}

impl Table {
    pub(super) fn new(
        ranges: Ranges,
        store: Store,
        name: Arc<str>,
        version: u32,
        mut indexes: Vec<Definition>,
        pacing: Arc<tokio::sync::Mutex<()>>,
    ) -> Self {
        indexes.sort_by(|a, b| a.name.cmp(&b.name));
        Self {
            checkpoint: store.journal(ranges.home().journal(&format!("view/{name}"))),
            journals: Journals::new(store, ranges, name),
            version,
            indexes,
            state: Mutex::default(),
            writing: Default::default(),
            has_inherited_indexes: Notify::new(),
            pacing,
        }
    }

    /// Returns the name of the view's journal in this store.
    pub(super) fn name(&self) -> &str {
        self.checkpoint.name()
    }

    /// Returns the generation of the rows, unless they are being reset or an index is being built.
    pub(super) fn indexed_generation(&self) -> Option<u64> {
        let state = self.state.locked();
        let is_indexed = state.indexes == Some(self.index_names());
        state.generation.filter(|_| is_indexed)
    }

    pub(super) fn is_in(&self, store: &Store) -> bool {
        is_same_opening(&self.journals.store, store)
    }

    pub(super) fn transaction(&self) -> Transaction {
        self.journals.store.transaction()
    }

    fn index_names(&self) -> Vec<String> {
        self.indexes
            .iter()
            .map(|index| index.name.clone())
            .collect()
    }

    /// Loads the checkpoint, makes the indexes agree with those of this program, and returns the
    /// cursor from which the projection continues.
    pub(super) async fn resume(&self) -> Result<Cursor, Failure> {
        let _writing = self.writing.lock().await;

        // A commit of the previous instance may still be pending, and the empty commit waits for
        // it.
        if self.state.locked().generation.is_some() {
            self.transaction().commit().await?;
        }
        let mut checkpoint = read::<Checkpoint>(&self.checkpoint, CHECKPOINT).await?;

        // A reset may have been interrupted.
        let start = Cursor::start().to_string();
        if checkpoint
            .as_ref()
            .is_some_and(|checkpoint| checkpoint.cursor == start)
        {
            self.journals.clear().await?;
        }

        // Indexes are repaired only if the rows stay. A rebuild writes them anyway.
        if let Some(checkpoint) = checkpoint
            .as_mut()
            .filter(|checkpoint| checkpoint.version == self.version)
        {
            Box::pin(self.drop_changed_indexes(checkpoint)).await;
            let kept = checkpoint.indexes.as_deref().unwrap_or_default();
            if self.indexes.iter().any(|index| kept.contains(&index.name)) {
                self.has_inherited_indexes.notify_one();
            }
        }

        // This precedes the reindexing, so that the rows and the unchanged indexes can be queried
        // in the meantime.
        let cursor = self.adopt(checkpoint.as_ref())?;

        // A cursor of another history leads to a reset, which builds all indexes anyway.
        if let Some(checkpoint) = checkpoint
            && checkpoint.indexes != Some(self.index_names())
            && cursor.belongs_to(&self.journals.store)
        {
            Box::pin(self.reindex(checkpoint)).await?;
        }

        Box::pin(self.find_aside()).await;
        Ok(cursor)
    }

    /// Removes the indexes from a checkpoint that another function has built.
    async fn drop_changed_indexes(&self, checkpoint: &mut Checkpoint) {
        let Some(kept) = &mut checkpoint.indexes else {
            return;
        };
        for index in &self.indexes {
            // An unreadable row fails the queries and events that need it, and not the whole view.
            if kept.contains(&index.name)
                && let Ok(false) = self
                    .journals
                    .agrees_with(checkpoint.generation, index)
                    .await
            {
                tracing::info!(
                    target: "treewarden::app",
                    view = self.name(), index = index.name,
                    "rebuilding an index, because its function has changed"
                );
                kept.retain(|name| *name != index.name);
            }
        }
    }

    pub(super) async fn find_aside(&self) {
        let Some(generation) = self.state.locked().generation else {
            return;
        };
        let found = self.journals.aside(generation, &self.indexes).await;
        self.state.locked().aside = found.unwrap_or_else(|error| Some(format!("{error:#}")));
    }

    pub(super) fn aside(&self) -> Option<String> {
        self.state.locked().aside.clone()
    }

    /// Serves the rows of a checkpoint, and returns its cursor.
    fn adopt(&self, checkpoint: Option<&Checkpoint>) -> Result<Cursor, Failure> {
        let mut state = self.state.locked();
        let before = std::mem::take(&mut *state);
        state.has_met_outage = before.has_met_outage;
        let Some(checkpoint) = checkpoint else {
            state.generation = before.generation.or_else(|| Some(fresh_seed()));
            state.is_built = before.is_built;
            state.indexes = Some(self.index_names());
            return Ok(Cursor::start());
        };
        if checkpoint.version != self.version {
            let old = checkpoint.version;
            let new = self.version;
            let reason = format!("its version has changed from {old} to {new}");
            return Err(FollowError::Outdated(reason).into());
        }
        let cursor: Cursor = checkpoint.cursor.parse()?;
        // The projection resets a cursor of another history, and its rows must not be served.
        if cursor.belongs_to(&self.journals.store) {
            state.generation = Some(checkpoint.generation);
            state.indexes.clone_from(&checkpoint.indexes);
            state.is_built =
                checkpoint.is_built || before.is_built && before.generation == state.generation;
        }
        Ok(cursor)
    }

    /// Deletes the indexes that this program does not have, and builds its new ones from the rows.
    async fn reindex(&self, mut checkpoint: Checkpoint) -> Result<(), Failure> {
        let names = self.index_names();
        if let Some(kept) = &mut checkpoint.indexes {
            // After a crash, another version of the program must not trust a half-deleted index.
            kept.retain(|name| names.contains(name));
            self.save(self.transaction(), &checkpoint).await?;
        }
        let kept = checkpoint.indexes.replace(names).unwrap_or_default();
        self.journals.delete_indexes_except(&kept).await?;
        let mut new = self.indexes.clone();
        new.retain(|index| !kept.contains(&index.name));
        self.journals.fill(checkpoint.generation, &new).await?;
        self.save(self.transaction(), &checkpoint).await
    }

    pub(super) async fn reset(&self) -> Result<(), Failure> {
        let _writing = self.writing.lock().await;
        *self.state.locked() = State::default();
        let checkpoint = self.checkpoint(fresh_seed(), &Cursor::start(), false);
        self.save(self.transaction(), &checkpoint).await?;
        // A build does not receive earlier deletions, so it would never remove those rows.
        self.journals.clear().await?;
        self.state.locked().generation = Some(checkpoint.generation);
        Ok(())
    }

    fn generation(&self) -> u64 {
        let generation = self.state.locked().generation;
        generation.expect("a projection resumes or resets before it handles events")
    }

    /// Returns rows for the projection.
    pub(super) fn current(
        &self,
        ids: Vec<RowId>,
    ) -> BoxStream<'_, Result<Option<RowData>, Failure>> {
        self.journals.read_rows(self.generation(), ids).boxed()
    }

    pub(super) async fn commit(
        &self,
        changes: Vec<RowChange>,
        cursor: &Cursor,
        is_built: bool,
    ) -> Result<(), Failure> {
        let _writing = self.writing.lock().await;
        let generation = self.generation();
        let mut transaction = self.transaction();
        let affects_aside = changes.iter().any(RowChange::affects_aside);
        for change in changes {
            transaction = self.journals.write(transaction, generation, &change)?;
        }
        let is_built = is_built || self.state.locked().is_built;
        let checkpoint = self.checkpoint(generation, cursor, is_built);
        self.save(transaction, &checkpoint).await?;
        if affects_aside {
            Box::pin(self.find_aside()).await;
        }
        Ok(())
    }

    fn checkpoint(&self, generation: u64, cursor: &Cursor, is_built: bool) -> Checkpoint {
        Checkpoint {
            version: self.version,
            generation,
            cursor: cursor.to_string(),
            is_built,
            indexes: Some(self.index_names()),
        }
    }

    /// Commits a transaction together with the checkpoint.
    async fn save(&self, transaction: Transaction, checkpoint: &Checkpoint) -> Result<(), Failure> {
        let mut payload = Vec::new();
        cbor::encode(checkpoint, &mut payload).map_err(Failure::boxed)?;
        let saved = NewEvent::new(CHECKPOINT.name, CHECKPOINT.version, &payload);
        let transaction = transaction.put(&self.checkpoint, Expected::Any, saved);
        transaction.commit().await?;
        let mut state = self.state.locked();
        state.is_built |= checkpoint.is_built;
        state.indexes.clone_from(&checkpoint.indexes);
        Ok(())
    }

    /// Waits until the rows and an optional index are built, and returns their generation.
    pub(super) async fn built(
        &self,
        projection: &ProjectionHandle,
        index: Option<&String>,
        wait: Duration,
    ) -> Result<u64, Failure> {
        if let Some(name) =
            index.filter(|name| !self.indexes.iter().any(|index| index.name == **name))
        {
            let error = format!("the owner's version does not have the index {name}");
            return Err(Failure::msg(error));
        }

        let mut started = Instant::now();

        // This is the generation in which the projection was last seen to have caught up. A batch
        // does not always mark the end of a build: a store may have no events, and the batches of a
        // state-stored entity never do.
        let mut caught_up_in = None;
        loop {
            let generation = {
                let mut state = self.state.locked();
                state.is_built |= caught_up_in.is_some() && caught_up_in == state.generation;
                let complete_indexes = state.indexes.as_deref().unwrap_or_default();
                let has_index = index.is_none_or(|name| complete_indexes.contains(name));
                match state.generation {
                    Some(generation) if state.is_built && has_index => return Ok(generation),
                    generation => generation,
                }
            };

            // A query does not wait for a build that is failing or slow, unless an outage of the
            // storage explains that. A database holds up a read during an outage.
            let is_late = started.elapsed() >= wait;
            let mut gives_up = false;
            if is_late || projection.failure().is_some() {
                let mut checking = pin!(self.follows_outage());
                match timeout(READ_MAX, &mut checking).await {
                    Ok(follows_outage) => gives_up = !follows_outage? || is_late,
                    Err(_) => {
                        checking.await?;
                        self.state.locked().has_met_outage = true;
                        started = Instant::now();
                    }
                }
            }
            if gives_up {
                self.state.locked().has_met_outage = false;
                let why = why_behind(projection);
                return Err(Failure::msg(format!("the view is being built, and {why}")));
            }

            // Catching up completes the build only if no reset has happened in the meantime.
            let caught_up = timeout(CHECK_EVERY, projection.caught_up()).await;
            caught_up_in = caught_up.ok().transpose()?.and(generation);
        }
    }

    /// Returns whether an outage that has ended may explain a failure of the projection. During the
    /// outage it returns that error, for which the caller repeats its query.
    async fn follows_outage(&self) -> Result<bool, Failure> {
        match read::<Checkpoint>(&self.checkpoint, CHECKPOINT).await {
            Err(error) if is_outage(&error) => {
                self.state.locked().has_met_outage = true;
                Err(error)
            }
            _ => Ok(self.state.locked().has_met_outage),
        }
    }

    /// Returns the first rows of `ids`, at least one.
    pub(super) async fn rows(
        &self,
        generation: u64,
        ids: Vec<RowId>,
    ) -> Result<Vec<Option<RowData>>, Failure> {
        let mut reads = pin!(self.journals.read_rows(generation, ids));
        let mut rows = Vec::new();
        let mut bytes = 0;
        while bytes < RESPONSE_BYTES
            && let Some(row) = reads.try_next().await?
        {
            bytes += row.as_ref().map_or(0, RowData::size);
            rows.push(row);
        }
        self.state.locked().check(generation)?;
        Ok(rows)
    }

    /// Returns the IDs of the first `limit` rows after a slot.
    pub(super) async fn ids(
        &self,
        generation: u64,
        mut after: Option<String>,
        limit: usize,
    ) -> Result<Vec<RowId>, Failure> {
        let may_have_empty_rows = self.state.locked().indexes.is_none();
        let mut found = Vec::new();
        let mut has_more = true;
        while has_more && found.len() < limit {
            let mut ids = self.journals.ids(after.as_deref(), limit).await?;
            has_more = ids.len() == limit;
            after = ids.last().map(|id| id.slot.clone());
            if may_have_empty_rows {
                let rows = self.journals.read_rows(generation, ids.clone());
                let exist: Vec<_> = rows.map_ok(|row| row.is_some()).try_collect().await?;
                let mut exist = exist.into_iter();
                ids.retain(|_| exist.next() == Some(true));
            }
            found.extend(ids);
        }
        found.truncate(limit);
        self.state.locked().check(generation)?;
        Ok(found)
    }

    /// Returns the place and the row of the first entries of a span.
    pub(super) async fn entries(
        &self,
        generation: u64,
        span: &Span,
    ) -> Result<Vec<(String, RowId)>, Failure> {
        let entries = self.journals.entries(span).await?;
        self.state.locked().check(generation)?;
        Ok(entries)
    }
}

impl State {
    /// Fails if the view was reset during a query.
    fn check(&self, generation: u64) -> Result<(), Failure> {
        if self.generation == Some(generation) {
            Ok(())
        } else {
            Err(Failure::msg("a rebuild of the view has started"))
        }
    }
}
