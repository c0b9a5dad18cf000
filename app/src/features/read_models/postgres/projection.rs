//! Applies the events of one store to the user's tables.
//!
//! All stores share those tables, and a row does not show which store it came from. So a reset for
//! any store resets the tables and the cursors of all stores. The others notice that with
//! their next batch, or through [`watch_cursors`] if they are idle.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{sleep, timeout};
use tokio_postgres::Transaction;
use treewarden_base::join::join_all;
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::follow::{Change, Cursor, FollowError, Followed, Projection};
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_postgres::pool::Share;
use treewarden_runtime::Failure;

use super::cursors::{Cursors, Saved};
use super::writer::{Sweep, Writer};
use crate::base::{Range, Ranges};
use crate::features::read_models::parts::{Parts, Target};

/// How often a process compares the cursors of its stores with the database, in one query.
const WATCH_EVERY: Duration = Duration::from_secs(5);
const WATCH_TIMEOUT: Duration = Duration::from_secs(60);
const HAS_RESUMED: &str = "a projection resumes or resets before it handles events";

pub(super) struct Database<W> {
    pub(super) cursors: Cursors,
    pub(super) pool: Share,
    pub(super) writer: W,
}

impl<W: Writer> Database<W> {
    /// Locks the row of a store, and fails if another process has changed it.
    async fn lock(&self, transaction: &Transaction<'_>, saved: &Saved) -> Result<(), Failure> {
        if !self.cursors.lock(transaction, saved).await? {
            return Err(FollowError::CursorChanged.into());
        }
        Ok(())
    }
}

pub(super) struct PostgresPart<W> {
    database: Arc<Database<W>>,
    store: Store,
    ranges: Ranges,
    home: Range,
    /// The row that the projection continues from. It is `None` during a write and after a failure.
    saved: Mutex<Option<Saved>>,
    /// The generation that the requested rebuild is to have.
    requested: Mutex<Option<i64>>,
}

pub(super) struct PostgresProjection<W: Writer> {
    part: Arc<PostgresPart<W>>,
    /// The generation that this instance found when it resumed.
    generation: Option<i64>,
    cache: W::Cache,
}

impl<W> PostgresPart<W> {
    pub(super) fn new(database: Arc<Database<W>>, ranges: Ranges, store: Store) -> Self {
        Self {
            database,
            store,
            ranges,
            home: ranges.home(),
            saved: Mutex::default(),
            requested: Mutex::default(),
        }
    }

    fn saved(&self) -> Option<Saved> {
        self.saved.locked().clone()
    }

    /// Returns whether another process wrote `found`, which was read after `before`.
    fn differs(&self, before: Option<Saved>, found: Option<&Saved>) -> bool {
        before.is_some() && before.as_ref() != found && before == self.saved()
    }

    /// Fails if another process has taken over the store. A former owner can mistake the current
    /// owner's cursor for an invalid one, and must not empty the tables because of that.
    async fn check_ownership(&self) -> Result<(), Failure> {
        let journal = self.store.journal(self.home.journal("read-model-reset"));
        let marker = NewEvent::new("read-model-reset", 1, &[]);
        journal.put(Expected::Any, marker).await?;
        Ok(())
    }
}

impl<W: Writer> PostgresPart<W> {
    /// Removes the outdated rows that a reset has left. The build has begun, so it receives the
    /// deletion of each entity that the sweep still finds.
    async fn sweep(&self) -> Result<(), Failure> {
        let database = &self.database;
        let saved = self.saved().expect(HAS_RESUMED);
        let mut next = self.ranges.iter().last().map(|last| Sweep {
            range: self.home.0.cast_signed(),
            key: String::new(),
            last_range: last.0.cast_signed(),
        });
        while let Some(sweep) = next {
            let mut client = database.pool.get().await?;
            let sweeping = client.transact(|transaction, _| {
                Box::pin(async {
                    database.lock(transaction, &saved).await?;
                    database.writer.sweep(transaction, &self.store, sweep).await
                })
            });
            next = sweeping.await?;
        }
        Ok(())
    }
}

impl<W: Writer> Target for PostgresPart<W> {
    type Projection = PostgresProjection<W>;

    fn projection(self: Arc<Self>) -> Self::Projection {
        *self.saved.locked() = None;
        PostgresProjection {
            part: self,
            generation: None,
            cache: W::Cache::default(),
        }
    }

    fn expect_rebuild(&self, id: i64) {
        *self.requested.locked() = Some(id);
    }

    async fn has_changed(&self) -> Result<bool, Failure> {
        let client = self.database.pool.get().await?;
        let before = self.saved();
        let found = client
            .watch(self.database.cursors.load(&client, self.home))
            .await??;
        Ok(self.differs(before, found.as_ref()))
    }
}

impl<W: Writer> Projection for PostgresProjection<W> {
    type Event = Change<W::Event>;
    type Error = Failure;

    async fn resume(&mut self) -> Result<Cursor, Failure> {
        let Database { cursors, pool, .. } = &*self.part.database;
        let client = pool.get().await?;
        let saved = client
            .watch(cursors.load(&client, self.part.home))
            .await??;
        self.generation = saved.as_ref().map(|saved| saved.generation);
        let saved = check(cursors, self.part.home, saved)?;
        let cursor = saved.cursor.parse()?;
        *self.part.saved.locked() = Some(saved);
        Ok(cursor)
    }

    async fn reset(&mut self, why: FollowError) -> Result<(), Failure> {
        let part = &self.part;
        let database = &self.part.database;
        *part.saved.locked() = None;
        let is_requested = matches!(why, FollowError::RebuildRequested);
        let requested = is_requested.then(|| part.requested.locked().take());
        if !is_requested && !matches!(why, FollowError::Outdated(_)) {
            part.check_ownership().await?;
        }
        let first = Saved {
            store: part.home.0.into(),
            stores: database.cursors.stores,
            version: database.cursors.version,
            generation: requested.flatten().unwrap_or(fresh_seed().cast_signed()),
            cursor: Cursor::start().to_string(),
        };

        let mut client = database.pool.get().await?;
        let resetting = client.transact(|transaction, _| {
            Box::pin(async {
                // Many stores have the same reason to reset, and only the first one does.
                let current = database.cursors.lock_for_reset(transaction).await?;
                if current == Some(first.generation) {
                    return Ok(None);
                }
                if !is_requested && current != self.generation {
                    return Err(Failure::from(FollowError::CursorChanged));
                }

                database.cursors.delete_all(transaction).await?;
                database.writer.reset(transaction).await?;
                database.cursors.insert_all(transaction, &first).await?;
                Ok(Some(first))
            })
        });
        let saved = resetting.await?;
        *part.saved.locked() = saved;
        Ok(())
    }

    async fn handle(
        &mut self,
        events: Vec<Followed<Self::Event>>,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        let database = &self.part.database;
        if self.needs_batch() {
            self.part.sweep().await?;
        }
        let store = &self.part.store;
        let batch = database.writer.prepare(&self.cache, store, events).await?;
        let saved = self.part.saved.locked().take();
        let mut saved = saved.expect(HAS_RESUMED);

        let mut client = database.pool.get().await?;
        let writing = client.transact(|transaction, _| {
            Box::pin(async move {
                database.lock(transaction, &saved).await?;
                database.writer.write(transaction, batch).await?;
                // This fails if the handler has ignored an SQL error. The commit would roll back
                // silently.
                saved.cursor = cursor.to_string();
                database.cursors.save(transaction, &saved).await?;
                Ok::<_, Failure>(saved)
            })
        });
        let saved = writing.await?;
        *self.part.saved.locked() = Some(saved);
        Ok(())
    }

    /// A store without events may have rows to sweep too.
    fn needs_batch(&self) -> bool {
        let is_at_start = |saved: Saved| saved.cursor.parse() == Ok(Cursor::start());
        W::SWEEPS && self.part.saved().is_some_and(is_at_start)
    }
}

/// Returns the row if this process can continue from it.
fn check(cursors: &Cursors, home: Range, saved: Option<Saved>) -> Result<Saved, Failure> {
    let outdated = |reason: String| Err(FollowError::Outdated(reason).into());
    let Some(saved) = saved else {
        return outdated("the database has no cursors for it".into());
    };
    let found = saved.version;
    let own = cursors.version;
    if found > own {
        // A reset here would alternate with those of the upgraded nodes.
        return Err(Failure::msg(format!(
            "the database has version {found} of the read model, and this process has version \
             {own}; upgrade this process, or rebuild the read model after a rollback"
        )));
    }
    if found < own {
        return outdated(format!("its version has changed from {found} to {own}"));
    }
    if saved.stores != cursors.stores || saved.store != i32::from(home.0) {
        return outdated("its cursors belong to a deployment with other stores".into());
    }
    Ok(saved)
}

/// Makes idle projections resume after another process has changed their cursors. That happens
/// after a reset, and when the database was restored or has failed over to an older state.
pub(super) async fn watch_cursors<W>(
    database: Arc<Database<W>>,
    parts: Arc<Parts<PostgresPart<W>>>,
) {
    let compare = || async {
        let client = database.pool.get().await?;
        let parts = parts.all();
        let before: Vec<_> = parts.iter().map(|part| part.target.saved()).collect();
        let found = client.watch(database.cursors.load_all(&client)).await??;
        drop(client);
        let mut resuming = Vec::new();
        for (part, before) in parts.iter().zip(before) {
            let own = found.get(&part.target.home.0.into());
            if part.target.differs(before, own) {
                resuming.push(part.projection.resume());
            }
        }
        // A projection that has stopped in the meantime needs nothing.
        join_all(resuming).await;
        Ok::<_, Failure>(())
    };
    loop {
        sleep(WATCH_EVERY).await;
        // A projection reports an outage itself as soon as it has events to apply.
        if let Ok(Err(error)) = timeout(WATCH_TIMEOUT, compare()).await {
            tracing::debug!(
                target: "treewarden::app",
                %error, "failed to check the cursors of a read model"
            );
        }
    }
}
