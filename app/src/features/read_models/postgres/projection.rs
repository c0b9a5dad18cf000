//! Applies the events of one store to the user's tables.
//!
//! All stores share those tables, and a row does not show which store it came from. So a reset for
//! any store resets the tables and the cursors of all stores. The others notice that with
//! their next batch, or through [`watch_cursors`] if they are idle.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use tokio_postgres::Transaction;
use treewarden_base::join::join_all;
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::follow::{
    Change, Cursor, FollowError, Followed, Projection, Undecoded,
};
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_postgres::pool::Connection;
use treewarden_runtime::Failure;

use super::cursors::{Cursors, Saved};
use super::database::{Batch, Database};
use super::writer::Writer;
use crate::base::{Range, Ranges};
use crate::features::read_models::guard::{Handling, Steps};
use crate::features::read_models::parts::{Parts, Target};

/// How often a process compares the cursors of its stores with the database, in one query.
const WATCH_EVERY: Duration = Duration::from_secs(5);
const WATCH_TIMEOUT: Duration = Duration::from_secs(60);
/// An export reads its store within a batch, so an unrelated kill often falls into one.
const SUSPECT_MAX: usize = 128;
const HAS_RESUMED: &str = "a projection resumes or resets before it handles events";

pub(crate) struct PostgresPart<W: Writer> {
    database: Arc<Database<W>>,
    pub(crate) store: Store,
    pub(crate) ranges: Ranges,
    home: Range,
    /// The row that the projection continues from.
    saved: Mutex<Option<Saved>>,
    /// Whether the projection itself may be changing that row. It stays set after a failure.
    is_writing: AtomicBool,
    /// The generation that the requested rebuild is to have.
    requested: Mutex<Option<i64>>,
    /// A batch before this time has a caller that waits, or is part of a backlog, because the
    /// projection would otherwise still be pausing.
    urgent_until: Mutex<Instant>,
}

pub(crate) struct PostgresProjection<W: Writer> {
    part: Arc<PostgresPart<W>>,
    /// The generation that this instance found when it resumed.
    generation: Option<i64>,
    cache: W::Cache,
    /// The connection for the next batch of the program's own read model.
    client: Option<Connection>,
    /// The batch of an export, until it is queued.
    prepared: Option<Batch<W::Item>>,
}

impl<W: Writer> PostgresPart<W> {
    pub(super) fn new(database: Arc<Database<W>>, ranges: Ranges, store: Store) -> Self {
        Self {
            database,
            store,
            ranges,
            home: ranges.home(),
            saved: Mutex::default(),
            is_writing: false.into(),
            requested: Mutex::default(),
            urgent_until: Instant::now().into(),
        }
    }

    fn saved(&self) -> Option<Saved> {
        self.saved.locked().clone()
    }

    fn set_saved(&self, saved: Option<Saved>) {
        *self.saved.locked() = saved;
        self.is_writing.store(false, Ordering::SeqCst);
    }

    /// Returns whether another process wrote `found`, which was read after `before`.
    fn differs(&self, before: Option<Saved>, found: Option<&Saved>) -> bool {
        let is_idle = !self.is_writing.load(Ordering::SeqCst);
        is_idle && before.is_some() && before.as_ref() != found && before == self.saved()
    }

    /// Fails if another process has taken over the store. A former owner can mistake the current
    /// owner's cursor for an invalid one, and must not empty the tables because of that.
    async fn check_ownership(&self) -> Result<(), Failure> {
        let journal = self.store.journal(self.home.journal("read-model-reset"));
        let marker = NewEvent::new("read-model-reset", 1, &[]);
        journal.put(Expected::Any, marker).await?;
        Ok(())
    }

    /// Returns whether the next batch is the first one of a build.
    pub(crate) fn is_at_start(&self) -> bool {
        self.saved()
            .is_some_and(|saved| saved.cursor.parse() == Ok(Cursor::start()))
    }

    /// Locks the row of the store, and fails unless the projection continues from it.
    pub(crate) async fn lock(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        let stores = [self.home.0.into()];
        let cursors = &self.database.cursors;
        let locked = cursors.lock(transaction, &stores).await?.pop();
        if locked.is_none() || locked != self.saved() {
            return Err(FollowError::CursorChanged.into());
        }
        Ok(())
    }

    /// Rebuilds only the rows of this store, with the version of this process. An export thus
    /// follows a rolling deploy in both directions.
    async fn adopt_version(&self, before: Saved) -> Result<(), Failure> {
        self.check_ownership().await?;
        let batch = Batch {
            before,
            cursor: Cursor::start().to_string(),
            items: Vec::new(),
        };
        self.database.share_commit(batch).await.map(drop)
    }
}

impl<W: Writer> Target for PostgresPart<W> {
    type Projection = PostgresProjection<W>;

    fn projection(self: Arc<Self>) -> Self::Projection {
        self.set_saved(None);
        PostgresProjection {
            part: self,
            generation: None,
            cache: W::Cache::default(),
            client: None,
            prepared: None,
        }
    }

    fn expect_rebuild(&self, id: i64) {
        *self.requested.locked() = Some(id);
    }

    async fn has_changed(&self) -> Result<bool, Failure> {
        self.database.open().await?;
        let before = self.saved();
        let found = self.database.cursors.load(self.home).await?;

        // The caller is about to wait for this store.
        *self.urgent_until.locked() = Instant::now() + self.database.gather;
        self.database.hurry.notify_one();
        Ok(self.differs(before, found.as_ref()))
    }
}

impl<W: Writer> Steps for PostgresProjection<W> {
    fn suspect_events_max(&self) -> usize {
        if W::IS_EXPORT {
            SUSPECT_MAX
        } else {
            usize::MAX
        }
    }

    fn before(&mut self) -> Handling<'_> {
        Box::pin(async {
            let database = &self.part.database;
            if !W::IS_EXPORT {
                self.client = Some(database.cursors.pool.get().await?);
            }
            database.writer.before(&self.part).await
        })
    }

    fn apply<'a>(&'a mut self, events: Undecoded, cursor: &'a Cursor) -> Handling<'a> {
        Box::pin(self.handle_undecoded(events, cursor))
    }

    fn after(&mut self) -> Handling<'_> {
        Box::pin(async {
            let part = &self.part;
            let Some(batch) = self.prepared.take() else {
                return Ok(());
            };
            if Instant::now() < *part.urgent_until.locked() {
                part.database.hurry.notify_one();
            }
            let saved = part.database.share_commit(batch).await?;
            part.set_saved(Some(saved));
            *part.urgent_until.locked() = Instant::now() + part.database.gather;
            Ok(())
        })
    }
}

impl<W: Writer> Projection for PostgresProjection<W> {
    type Event = Change<W::Event>;
    type Error = Failure;

    async fn resume(&mut self) -> Result<Cursor, Failure> {
        self.part.database.open().await?;
        let cursors = &self.part.database.cursors;
        let mut saved = cursors.load(self.part.home).await?;

        let has_other_version = |saved: &mut Saved| {
            let is_own =
                saved.stores == cursors.stores && saved.store == i32::from(self.part.home.0);
            W::IS_EXPORT && is_own && saved.version != cursors.version
        };
        if let Some(before) = saved.take_if(has_other_version) {
            self.part.adopt_version(before).await?;
            saved = cursors.load(self.part.home).await?;
        }

        self.generation = saved.as_ref().map(|saved| saved.generation);
        let saved = check(cursors, self.part.home, saved)?;
        let cursor = saved.cursor.parse()?;
        self.part.set_saved(Some(saved));
        Ok(cursor)
    }

    async fn reset(&mut self, why: FollowError) -> Result<(), Failure> {
        let part = &self.part;
        let database = &self.part.database;
        let cursors = &database.cursors;
        database.open().await?;

        // Without a row in memory, `watch_cursors` does not mistake this reset for that of another
        // process.
        part.set_saved(None);
        let is_requested = matches!(why, FollowError::RebuildRequested);

        // All stores get the same ID for one requested rebuild. It becomes the generation, by which
        // the later stores recognize that the reset has happened.
        let requested = is_requested.then(|| part.requested.locked().take());

        // A former owner of the store can mistake the current owner's cursor for an invalid one,
        // and must not empty the tables because of that.
        if !is_requested && !matches!(why, FollowError::Outdated(_)) {
            part.check_ownership().await?;
        }
        let first = Saved {
            store: part.home.0.into(),
            stores: cursors.stores,
            version: cursors.version,
            generation: requested.flatten().unwrap_or(fresh_seed().cast_signed()),
            cursor: Cursor::start().to_string(),
        };

        let resetting = cursors.transact(|transaction, _| {
            Box::pin(async {
                // Many stores have the same reason to reset, and only the first one does.
                let current = cursors.lock_for_reset(transaction).await?;
                if current == Some(first.generation) {
                    return Ok(None);
                }

                // Another store has reset the tables since this instance resumed. A second reset
                // would discard that build, so the projection resumes from the new cursor instead.
                if !is_requested && current != self.generation {
                    return Err(Failure::from(FollowError::CursorChanged));
                }

                cursors.restart(transaction, first.generation).await?;
                database.writer.reset(transaction).await?;
                Ok(Some(first))
            })
        });
        let saved = resetting.await?;
        part.set_saved(saved);
        Ok(())
    }

    async fn handle(
        &mut self,
        events: Vec<Followed<Self::Event>>,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        let database = &self.part.database;
        let store = &self.part.store;
        let items = database.writer.prepare(&self.cache, store, events).await?;
        self.part.is_writing.store(true, Ordering::SeqCst);
        let batch = Batch {
            before: self.part.saved().expect(HAS_RESUMED),
            cursor: cursor.to_string(),
            items,
        };

        let Some(client) = self.client.take() else {
            self.prepared = Some(batch);
            return Ok(());
        };
        let saved = database.commit(client, vec![batch]).await?.pop();
        self.part
            .set_saved(Some(saved.ok_or(FollowError::CursorChanged)?));
        Ok(())
    }

    /// A store without events may have rows to sweep too.
    fn needs_batch(&self) -> bool {
        W::IS_EXPORT && self.part.is_at_start()
    }
}

/// Returns the row if this process can continue from it.
fn check(cursors: &Cursors, home: Range, saved: Option<Saved>) -> Result<Saved, Failure> {
    let outdated = |reason: String| Err(FollowError::Outdated(reason).into());
    let Some(saved) = saved else {
        return outdated("the database has no cursors for it".into());
    };
    if saved.stores != cursors.stores || saved.store != i32::from(home.0) {
        return outdated("its cursors belong to a deployment with other stores".into());
    }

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
    Ok(saved)
}

/// Makes idle projections resume after another process has changed their cursors. That happens
/// after a reset, and when the database was restored or has failed over to an older state. They
/// also resume after another service has taken the read model, so that they report the refusal.
pub(super) async fn watch_cursors<W: Writer>(
    database: Arc<Database<W>>,
    parts: Arc<Parts<PostgresPart<W>>>,
) {
    let compare = || async {
        let is_open = database.open().await.is_ok();

        // The rows in memory are read first, so that a projection's own write is no difference.
        let parts = parts.all();
        let before: Vec<_> = parts.iter().map(|part| part.target.saved()).collect();

        // `None` means that the read model cannot be opened, for example because another service
        // owns it.
        let stored = if is_open {
            Some(database.cursors.load_all().await?)
        } else {
            None
        };

        let mut resuming = Vec::new();
        for (part, before) in parts.iter().zip(before) {
            let must_resume = match &stored {
                Some(stored) => part
                    .target
                    .differs(before, stored.get(&part.target.home.0.into())),
                // The service has lost the read model. The resume fails, which reports the cause.
                None => before.is_some(),
            };
            if must_resume {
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
