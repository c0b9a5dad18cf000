//! [`Table`]: the rows and the cursor of a view in one store.
//!
//! Each row is the state of the journal `$range/N/view/NAME/SLOT`, and an empty state is a removed
//! row. The [`Checkpoint`] commits with the rows. A row counts only if it has the checkpoint's
//! *generation*, a random number. So a reset takes effect with one write, and rows that a restore
//! has brought from other stores are ignored.
//!
//! Only the projection writes. Queries run concurrently with it.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout};
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::cbor;
use treewarden_persistence::follow::{Cursor, FollowError, ProjectionHandle};
use treewarden_persistence::{Expected, Journal, NewEvent, Store, Transaction};
use treewarden_runtime::Failure;

use super::row::{RowData, RowId};
use crate::ranges::{Range, Ranges};
use crate::read_models::parts::home;
use crate::read_models::status::why_behind;

const ROW: (&str, u32) = ("view-row", 1);
const CHECKPOINT: (&str, u32) = ("view-checkpoint", 1);
const CONCURRENT_READS: usize = 16;
const DELETIONS_PER_COMMIT: usize = 1024;
/// A response ends with the row that exceeds this size.
const RESPONSE_BYTES: usize = 4 << 20;
/// How often a query that waits for a build checks the projection.
const CHECK_EVERY: Duration = Duration::from_millis(100);

#[derive(Serialize, Deserialize)]
struct Checkpoint {
    version: u32,
    generation: u64,
    cursor: String,
    /// Whether the build has finished.
    is_built: bool,
}

pub(super) struct Table {
    store: Store,
    name: Arc<str>,
    version: u32,
    checkpoint: Journal,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// It is `None` until the checkpoint has been read, and during a reset.
    generation: Option<u64>,
    is_built: bool,
    /// The slots that may have a row. The first list creates this from the names of the journals.
    slots: Option<BTreeMap<Box<str>, Slot>>,
}

#[derive(Clone, Copy)]
struct Slot {
    range: Range,
    /// Whether the row is known to exist. Otherwise a list reads it once to find out.
    is_verified: bool,
}

impl Table {
    pub(super) fn new(store: Store, ranges: Ranges, name: Arc<str>, version: u32) -> Self {
        Self {
            checkpoint: store.journal(home(ranges).journal(&format!("view/{name}"))),
            store,
            name,
            version,
            state: Mutex::default(),
        }
    }

    fn journal(&self, id: &RowId) -> Journal {
        let name = format!("view/{}/{}", self.name, id.slot);
        self.store.journal(id.range.journal(&name))
    }

    pub(super) async fn resume(&self) -> Result<Cursor, Failure> {
        // A commit of the previous instance may still be pending.
        if self.state.locked().generation.is_some() {
            self.store.transaction().commit().await?;
        }
        let checkpoint = read::<Checkpoint>(&self.checkpoint, CHECKPOINT).await?;
        // A reset may have been interrupted.
        let start = Cursor::start().to_string();
        if checkpoint.as_ref().is_some_and(|it| it.cursor == start) {
            self.delete_rows().await?;
        }
        let mut state = self.state.locked();
        let before = std::mem::take(&mut *state);
        let Some(checkpoint) = checkpoint else {
            state.generation = before.generation.or_else(|| Some(fresh_seed()));
            state.is_built = before.is_built;
            return Ok(Cursor::start());
        };
        if checkpoint.version != self.version {
            let (old, new) = (checkpoint.version, self.version);
            let reason = format!("its version has changed from {old} to {new}");
            return Err(FollowError::Outdated(reason).into());
        }
        let cursor: Cursor = checkpoint.cursor.parse()?;
        // The projection resets a cursor of another history, and its rows must not be served.
        if cursor.belongs_to(&self.store) {
            state.generation = Some(checkpoint.generation);
            state.is_built =
                checkpoint.is_built || before.is_built && before.generation == state.generation;
        }
        Ok(cursor)
    }

    pub(super) async fn reset(&self) -> Result<(), Failure> {
        let generation = fresh_seed();
        *self.state.locked() = State::default();
        let transaction = self.store.transaction();
        self.save(transaction, generation, &Cursor::start(), false)
            .await?;
        self.delete_rows().await?;
        self.state.locked().generation = Some(generation);
        Ok(())
    }

    /// Deletes all rows before a build. A build does not receive earlier deletions, so the rows of
    /// those entities would stay on the disk permanently.
    async fn delete_rows(&self) -> Result<(), Failure> {
        let mut slots = self.find_slots().into_iter();
        while slots.len() > 0 {
            let mut transaction = self.store.transaction();
            for (slot, Slot { range, .. }) in slots.by_ref().take(DELETIONS_PER_COMMIT) {
                let slot = slot.into_string();
                let journal = self.journal(&RowId { slot, range });
                transaction = transaction.delete(&journal, Expected::Any);
            }
            transaction.commit().await?;
        }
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
        self.read_rows(self.generation(), ids).boxed()
    }

    /// Writes changed rows, and deletes the journals of the rows whose entities were deleted.
    pub(super) async fn commit(
        &self,
        mut changes: Vec<(RowId, Option<RowData>)>,
        deleted: Vec<RowId>,
        cursor: &Cursor,
        is_built: bool,
    ) -> Result<(), Failure> {
        let generation = self.generation();
        let mut transaction = self.store.transaction();
        for (id, row) in &changes {
            let mut payload = Vec::new();
            if let Some(row) = row {
                cbor::encode(&(generation, row), &mut payload).map_err(Failure::boxed)?;
            }
            let row = NewEvent::new(ROW.0, ROW.1, &payload);
            transaction = transaction.put(&self.journal(id), Expected::Any, row);
        }
        for id in deleted {
            let journal = self.journal(&id);
            if journal.last_sequence() > 0 {
                transaction = transaction.delete(&journal, Expected::Any);
            }
            changes.push((id, None));
        }
        let is_built = is_built || self.state.locked().is_built;
        self.save(transaction, generation, cursor, is_built).await?;
        let mut state = self.state.locked();
        state.is_built |= is_built;
        if let Some(slots) = &mut state.slots {
            for (RowId { slot, range }, row) in changes {
                let is_verified = true;
                match row {
                    Some(_) => slots.insert(slot.into(), Slot { range, is_verified }),
                    None => slots.remove(&*slot),
                };
            }
        }
        Ok(())
    }

    /// Commits a transaction together with the checkpoint.
    async fn save(
        &self,
        transaction: Transaction,
        generation: u64,
        cursor: &Cursor,
        is_built: bool,
    ) -> Result<(), Failure> {
        let checkpoint = Checkpoint {
            version: self.version,
            generation,
            cursor: cursor.to_string(),
            is_built,
        };
        let mut payload = Vec::new();
        cbor::encode(&checkpoint, &mut payload).map_err(Failure::boxed)?;
        let checkpoint = NewEvent::new(CHECKPOINT.0, CHECKPOINT.1, &payload);
        let transaction = transaction.put(&self.checkpoint, Expected::Any, checkpoint);
        transaction.commit().await?;
        Ok(())
    }

    /// Waits until the build has finished, and returns the generation of its rows.
    pub(super) async fn built(
        &self,
        projection: &ProjectionHandle,
        wait: Duration,
    ) -> Result<u64, Failure> {
        let (started, mut caught_up_in) = (Instant::now(), None);
        loop {
            let generation = {
                let mut state = self.state.locked();
                state.is_built |= caught_up_in.is_some() && caught_up_in == state.generation;
                match state.generation {
                    Some(generation) if state.is_built => return Ok(generation),
                    generation => generation,
                }
            };
            if projection.failure().is_some() || started.elapsed() >= wait {
                let why = why_behind(projection);
                return Err(Failure::msg(format!("the view is being built, and {why}")));
            }
            let caught_up = timeout(CHECK_EVERY, projection.caught_up()).await;
            caught_up_in = caught_up.ok().transpose()?.and(generation);
        }
    }

    /// Returns the first rows of `ids`, at least one.
    pub(super) async fn rows(
        &self,
        generation: u64,
        ids: Vec<RowId>,
    ) -> Result<Vec<Option<RowData>>, Failure> {
        let mut reads = std::pin::pin!(self.read_rows(generation, ids));
        let (mut rows, mut bytes) = (Vec::new(), 0);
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
        let mut found = Vec::new();
        while found.len() < limit {
            let candidates = self.candidates(generation, after.as_deref(), limit)?;
            let Some((last, _)) = candidates.last() else {
                break;
            };
            after = Some(last.slot.clone());
            let verify = |(id, is_verified): (RowId, bool)| async move {
                let exists = is_verified || self.verify(generation, &id).await?;
                Ok::<_, Failure>(exists.then_some(id))
            };
            let verified = stream::iter(candidates).map(verify);
            let verified: Vec<_> = verified.buffered(CONCURRENT_READS).try_collect().await?;
            found.extend(verified.into_iter().flatten());
        }
        found.truncate(limit);
        Ok(found)
    }

    /// Returns the next slots that may have a row, each with whether that is certain.
    fn candidates(
        &self,
        generation: u64,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<(RowId, bool)>, Failure> {
        let mut state = self.state.locked();
        state.check(generation)?;
        let slots = state.slots.get_or_insert_with(|| self.find_slots());
        let start = after.map_or(Bound::Unbounded, Bound::Excluded);
        let next = slots.range::<str, _>((start, Bound::Unbounded)).take(limit);
        let candidates = next.map(|(slot, &Slot { range, is_verified })| {
            let slot = slot.to_string();
            (RowId { slot, range }, is_verified)
        });
        Ok(candidates.collect())
    }

    fn find_slots(&self) -> BTreeMap<Box<str>, Slot> {
        let view = format!("view/{}/", self.name);
        let parse = |journal: &Arc<str>| {
            let (range, rest) = Range::of_journal(journal)?;
            let is_verified = false;
            Some((
                rest.strip_prefix(&view)?.into(),
                Slot { range, is_verified },
            ))
        };
        let journals = self.store.journals(Range::JOURNAL_PREFIX);
        journals.iter().filter_map(parse).collect()
    }

    /// Reads whether a row exists, and remembers the result unless the projection has a newer one.
    async fn verify(&self, generation: u64, id: &RowId) -> Result<bool, Failure> {
        let exists = self.read_row(generation, id).await?.is_some();
        let mut state = self.state.locked();
        state.check(generation)?;
        if let Some(slots) = &mut state.slots
            && let Some(slot) = slots.get_mut(&*id.slot).filter(|slot| !slot.is_verified)
        {
            slot.is_verified = exists;
            if !exists {
                slots.remove(&*id.slot);
            }
        }
        Ok(exists)
    }

    fn read_rows(
        &self,
        generation: u64,
        ids: Vec<RowId>,
    ) -> impl Stream<Item = Result<Option<RowData>, Failure>> + Send {
        let read = move |id: RowId| async move { self.read_row(generation, &id).await };
        stream::iter(ids).map(read).buffered(CONCURRENT_READS)
    }

    async fn read_row(&self, generation: u64, id: &RowId) -> Result<Option<RowData>, Failure> {
        let stored = read::<(u64, RowData)>(&self.journal(id), ROW).await?;
        Ok(stored.and_then(|(of, row)| (of == generation).then_some(row)))
    }
}

impl State {
    /// Fails if the view was reset during a query.
    fn check(&self, generation: u64) -> Result<(), Failure> {
        match self.generation == Some(generation) {
            true => Ok(()),
            false => Err(Failure::msg("a rebuild of the view has started")),
        }
    }
}

/// Reads the state of a journal. Returns `None` if it has none, or an empty one.
async fn read<T: DeserializeOwned>(
    journal: &Journal,
    format: (&str, u32),
) -> Result<Option<T>, Failure> {
    let state = journal.snapshot(u64::MAX).await?;
    let Some(state) = state.filter(|state| !state.payload.is_empty()) else {
        return Ok(None);
    };
    let decoded = match (&*state.name, state.version) == format {
        true => cbor::decode(&state.payload),
        false => Err(format!("{:?} version {} is unknown", state.name, state.version).into()),
    };
    let failed = |error| Failure::msg(format!("failed to decode {journal:?}: {error}"));
    decoded.map(Some).map_err(failed)
}
