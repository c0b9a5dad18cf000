//! Keeps the timers that are due in over an hour on disk, ordered by their due times.
//!
//! Entities write only to the journal `timers`. The dispatcher of that journal *evicts* distant
//! timers from its scheduler into [rows], and *returns* them shortly before they are due. Each move
//! is one transaction, keeps the timer's ID, and activates no entity. The migration from format
//! level 1 is an ordinary eviction.
//!
//! - A row is dead once the journal has a later event for its timer's name. The scheduler's
//!   [`Tracker`](crate::scheduler::Tracker) keeps that event from being deleted until the row has
//!   been *swept*.
//! - Each move also writes the [`Lanes`], which are all that a new owner reads.
//! - A reader of both the rows and the scheduler holds a [`Steady`], so it cannot miss a moving
//!   timer.
//!
//! Lock order: `moves`, `revision`, the scheduler, `lanes`.

mod mover;
mod rows;

use std::sync::{Arc, Mutex};

use tokio::sync::{RwLock, RwLockReadGuard};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::{
    AppendError, Expected, Journal, NewEvent, Store, Transaction, shortcuts,
};
use treewarden_runtime::Failure;

pub(crate) use self::mover::{EVICTIONS_MAX, Mover};
pub(crate) use self::rows::Row;
use self::rows::Rows;
use super::Queue;
use crate::base::{Now, Range};
use crate::protocol::{LANES, Lanes, Place, Record, TimerSet};

/// No timer moves while this is held. Its value changes with each move.
pub(crate) type Steady<'a> = RwLockReadGuard<'a, Option<u64>>;

/// The timers of one range that are on disk.
pub(crate) struct DiskTimers {
    timers: Arc<Queue>,
    rows: Rows,
    /// Its state is the [`Lanes`].
    journal: Journal,
    opened: Now,
    /// It is held from the selection of timers until they have been moved or discarded.
    pub(crate) moves: tokio::sync::Mutex<()>,
    /// The revision of `journal` that `lanes` and the scheduler reflect. `None` if a move is in
    /// doubt.
    revision: RwLock<Option<u64>>,
    lanes: Mutex<Lanes>,
}

impl DiskTimers {
    pub(crate) fn new(range: Range, timers: &Arc<Queue>) -> Self {
        let store = timers.journal.store();
        Self {
            timers: timers.clone(),
            rows: Rows::new(range, store),
            journal: store.journal(range.journal(LANES)),
            opened: Now::read(),
            moves: Default::default(),
            revision: RwLock::new(Some(0)),
            lanes: Mutex::default(),
        }
    }

    fn store(&self) -> &Store {
        self.journal.store()
    }

    /// Returns whether the range has ever had a timer on disk.
    pub(crate) fn is_used(&self) -> bool {
        self.journal.last_sequence() > 0
    }

    /// Returns the number of rows, including dead ones that have not been swept yet.
    pub(crate) fn count(&self) -> usize {
        self.lanes.locked().count() as usize
    }

    /// Returns whether the count shows that no entity has a row.
    pub(crate) fn needs_no_read(&self) -> bool {
        self.count() == 0 && !shortcuts::are_verified()
    }

    /// Returns when the most overdue row was due.
    pub(crate) fn oldest_ms(&self) -> Option<u64> {
        let now = Now::read();
        Some(
            now.unix_ms
                .saturating_sub(self.lanes.locked().overdue_ms(now)?),
        )
    }

    /// Returns the IDs and the errors of the rows that cannot be read.
    pub(crate) fn unreadable(&self) -> Vec<(u64, String)> {
        let lanes = self.lanes.locked();
        lanes
            .unreadable
            .iter()
            .map(|(&id, timer)| (id, timer.error.clone()))
            .collect()
    }

    /// Returns a time before which no timer on disk is due.
    #[cfg(feature = "testkit")]
    pub(crate) fn next_at(&self) -> Option<std::time::Instant> {
        let now = Now::read();
        Some(now.instant + self.lanes.locked().next(now)?.1)
    }

    /// Waits for a running move, and reads the lanes if they are not known.
    pub(crate) async fn steady(&self) -> Result<Steady<'_>, Failure> {
        let revision = self.revision.read().await;
        if *revision == Some(self.journal.last_sequence()) {
            return Ok(revision);
        }
        drop(revision);
        Box::pin(self.load()).await
    }

    async fn load(&self) -> Result<Steady<'_>, Failure> {
        let mut revision = self.revision.write().await;
        if revision.is_none() {
            self.store().transaction().commit().await?;
        }
        let last = self.journal.last_sequence();
        if *revision != Some(last) {
            let stored = self.journal.snapshot(u64::MAX).await;
            if stored
                .as_ref()
                .is_err_and(|failure| failure.error.is_damage())
            {
                let rebuilt = self.rows.lanes().await?;
                self.lanes.locked().adopt(rebuilt, self.opened);
            } else if let Some(it) = stored? {
                let stored = Lanes::decode(&it.name, it.version, &it.payload).map_err(|cause| {
                    Failure::msg(format!("failed to read {:?}: {cause}", self.journal.name()))
                })?;
                self.lanes.locked().adopt(stored, self.opened);
            }
            self.timers.catch_up().await?;
            *revision = Some(last);
        }
        Ok(revision.downgrade())
    }

    /// Replaces the unreadable revision of a derived journal, or discards an unreadable timer.
    pub(super) async fn repair(&self, name: &str, revision: u64) -> Result<(), Failure> {
        let _moves = self.moves.lock().await;
        drop(self.steady().await?);
        if name == LANES {
            let lanes = self.lanes.locked().clone();
            return self.commit(self.store().transaction(), lanes).await;
        }
        match self.rows.repair(name, revision).await? {
            Some(id) => self.discard_one(id).await.map(drop),
            None => Ok(()),
        }
    }

    /// Commits a move with the lanes that result from it. The caller holds `moves`.
    async fn commit(&self, transaction: Transaction, lanes: Lanes) -> Result<(), Failure> {
        let mut revision = self.revision.write().await;
        let before = revision
            .take()
            .ok_or_else(|| Failure::msg("an earlier move of timers is in doubt"))?;
        let state = lanes.encode();
        let state = NewEvent::new(Lanes::NAME, 1, &state);
        if let Err(error) = transaction
            .put(&self.journal, Expected::At(before), state)
            .commit()
            .await
        {
            *revision = matches!(error, AppendError::Full(_)).then_some(before);
            return Err(error.into());
        }
        *self.lanes.locked() = lanes;
        self.timers.catch_up().await?;
        *revision = Some(before + 1);
        Ok(())
    }

    /// Returns the rows of the entity `type/key`, including dead ones.
    pub(crate) async fn rows_of(&self, _: &Steady<'_>, entity: &str) -> Result<Vec<Row>, Failure> {
        if self.needs_no_read() {
            return Ok(Vec::new());
        }
        let rows = self.rows.of(entity, None).await?;
        if shortcuts::are_verified() && self.count() == 0 && !rows.is_empty() {
            shortcuts::report_missed(format_args!("a timer of {entity}"));
        }
        Ok(rows)
    }

    /// Returns the record of a row, or `None` if the row is gone.
    pub(crate) async fn record(&self, row: &Row) -> Result<Option<Vec<u8>>, Failure> {
        self.rows.record(row.place).await
    }

    /// Returns the next rows, with the timers of the live ones. An empty page is the last.
    pub(crate) async fn page(
        &self,
        after: Option<Place>,
    ) -> Result<Vec<(Place, Option<TimerSet>)>, Failure> {
        if !self.is_used() {
            return Ok(Vec::new());
        }

        let mut page = self.rows.page(after).await?;
        self.timers.with(|queue, _| {
            for (place, timer) in &mut page {
                timer.take_if(|timer| !Row::new(timer, *place).is_live(queue));
            }
        });
        Ok(page)
    }

    /// Deletes the timers of an entity, and returns their number. The caller holds `moves`.
    pub(crate) async fn discard_entity(&self, entity: &str) -> Result<usize, Failure> {
        let rows = self.rows_of(&self.steady().await?, entity).await?;
        self.delete(&rows).await
    }

    /// Does the same for one ID. It lists all rows of the range to find it.
    pub(crate) async fn discard_one(&self, id: u64) -> Result<usize, Failure> {
        drop(self.steady().await?);
        let Some((place, transaction)) = self.rows.deletion_of(id).await? else {
            return Ok(0);
        };
        let mut lanes = self.lanes.locked().clone();
        lanes.remove(place);
        self.commit(transaction, lanes).await.map(|()| 1)
    }

    /// Deletes rows, and returns the number of those that were live.
    async fn delete(&self, rows: &[Row]) -> Result<usize, Failure> {
        if !rows.is_empty() {
            let mut transaction = self.store().transaction();
            let mut lanes = self.lanes.locked().clone();
            for row in rows {
                transaction = self.rows.delete(transaction, row);
                lanes.remove(row.place);
            }
            self.commit(transaction, lanes).await?;
        }
        Ok(self
            .timers
            .with(|queue, _| rows.iter().filter(|row| row.is_live(queue)).count()))
    }
}
