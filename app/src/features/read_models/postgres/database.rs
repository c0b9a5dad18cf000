//! [`Database`]: commits the batches of one read model with their cursors.
//!
//! The stores of an export share their commits. Each one queues its batch, and the first to get
//! the turn commits the whole queue.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{Notify, OnceCell, oneshot};
use tokio::time::{Instant, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::follow::FollowError;
use treewarden_postgres::pool::{Connection, Work};
use treewarden_runtime::Failure;

use super::cursors::{Cursors, Saved};
use super::owner::Owned;
use super::writer::Writer;

/// The longest pause between two shared commits.
const GATHER_MAX: Duration = Duration::from_millis(500);

/// What one store writes, if its row is still `before`.
pub(super) struct Batch<Item> {
    pub(super) before: Saved,
    pub(super) cursor: String,
    pub(super) items: Vec<Item>,
}

struct Queued<Item> {
    batch: Batch<Item>,
    /// It is dropped if the row has changed, or if the outcome is unknown.
    reply: oneshot::Sender<Result<Saved, String>>,
}

pub(crate) struct Database<W: Writer> {
    pub(crate) cursors: Arc<Cursors>,
    pub(crate) writer: W,
    /// The pause between two shared commits.
    pub(super) gather: Duration,
    /// Ends that pause.
    pub(super) hurry: Notify,
    queue: Mutex<Vec<Queued<W::Item>>>,
    /// The turn to commit, with the end of the last commit.
    turn: tokio::sync::Mutex<Instant>,
    started: OnceCell<()>,
}

impl<W: Writer> Database<W> {
    pub(crate) fn new(cursors: Arc<Cursors>, writer: W, interval: Duration) -> Self {
        Self {
            cursors,
            writer,
            gather: interval.min(GATHER_MAX),
            hurry: Notify::new(),
            queue: Mutex::default(),
            turn: Instant::now().into(),
            started: OnceCell::new(),
        }
    }

    /// Waits until this service owns the read model, and has checked its tables.
    pub(crate) fn open(&self) -> Work<'_, (), Failure> {
        Box::pin(async {
            self.cursors.ownership.confirm().await?;
            let start = || async {
                self.cursors.prepare().await?;
                self.writer.start().await
            };
            self.started.get_or_try_init(start).await.copied()
        })
    }

    /// Commits the batches whose rows are unchanged, and returns their new rows.
    ///
    /// The rows are those of the cursors. If a row has changed, another process has reset or
    /// continued that store, so its batch is omitted without an error.
    pub(super) async fn commit(
        &self,
        mut client: Connection,
        batches: Vec<Batch<W::Item>>,
    ) -> Result<Vec<Saved>, Failure> {
        let committing = client.transact(|transaction, _| {
            Box::pin(async move {
                let stores: Vec<_> = batches.iter().map(|batch| batch.before.store).collect();
                let locked = self.cursors.lock(transaction, &stores).await?;

                let mut items = Vec::new();
                let mut rows = Vec::new();
                for batch in batches {
                    if locked.contains(&batch.before) {
                        let mut row = batch.before;
                        row.cursor = batch.cursor;
                        rows.push(row);
                        items.extend(batch.items);
                    }
                }

                if !rows.is_empty() {
                    self.writer.write(transaction, items).await?;
                    // This fails if the handler has ignored an SQL error. The commit would roll
                    // back silently.
                    self.cursors.save(transaction, &rows).await?;
                }
                Ok(rows)
            })
        });
        committing.await
    }

    /// Commits a batch together with those of other stores, and returns its new row.
    pub(super) async fn share_commit(&self, batch: Batch<W::Item>) -> Result<Saved, Failure> {
        let (reply, mut outcome) = oneshot::channel();
        self.queue.locked().push(Queued { batch, reply });

        let outcome = loop {
            let mut last_commit = tokio::select! {
                biased;
                outcome = &mut outcome => break outcome,
                turn = self.turn.lock() => turn,
            };
            let pause = self.gather.saturating_sub(last_commit.elapsed());
            let _ = timeout(pause, self.hurry.notified()).await;
            self.commit_queue().await;
            *last_commit = Instant::now();
        };
        outcome
            .map_err(|_| FollowError::CursorChanged)?
            .map_err(Failure::msg)
    }

    async fn commit_queue(&self) {
        // The batch of a projection that has stopped could follow that of its successor.
        let queue = std::mem::take(&mut *self.queue.locked());
        let (batches, replies): (Vec<_>, Vec<_>) = queue
            .into_iter()
            .filter(|queued| !queued.reply.is_closed())
            .map(|queued| (queued.batch, queued.reply))
            .unzip();
        let stores: Vec<_> = batches.iter().map(|batch| batch.before.store).collect();

        let committed = async { self.commit(self.cursors.pool.get().await?, batches).await }.await;
        for (store, reply) in stores.into_iter().zip(replies) {
            let outcome = match &committed {
                Ok(rows) => rows.iter().find(|row| row.store == store).cloned().map(Ok),
                Err(error) => Some(Err(format!("{error:#}"))),
            };
            drop(outcome.map(|outcome| reply.send(outcome)));
        }
    }
}
