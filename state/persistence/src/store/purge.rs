//! [`Store::purge`]: removes deleted data from the files at once.
//!
//! 1. Start a new log file, and wait until the followers have reached it. They may have derived
//!    data from a deleted journal, which they remove when they read the deletion.
//! 2. Start another file, so that all deleted data is in finished files.
//! 3. Copy the live data of each finished file to the end of the log, and retire the file.
//! 4. Merge all index files, which removes the names of deleted journals.
//! 5. Start another file. Its header tells standby replicas to remove the retired files, and its
//!    sync makes the removals durable.
//!
//! A store with rows sweeps its finished segments instead of the steps 3 to 5.
//!
//! Every step is an ordinary commit, so a crash at any point leaves a complete log.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::{Appending, Store};
use crate::common::error::{AppendError, ReadError};
use crate::common::index_step;
use crate::common::polled::keep_polled;
use crate::common::transaction::Submit;
use crate::common::transaction::{Committed, Outcome, Transaction};
use crate::log::index;
use crate::log::tidy;
use crate::log::tidy::{PIECE, Stopped};
use crate::rows::sweep;
use crate::rows::unfinished;

/// How often a purge checks whether the readers have released a file.
const CHECK_EVERY: Duration = Duration::from_millis(20);

/// The reason why a [purge](Store::purge) did not finish. Deleted data may remain in the files.
/// No live data is lost, and a retry is safe.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PurgeError {
    /// A follower, a backup or a [`Hold`](crate::Hold) still needs an old log file.
    #[error(
        "failed to purge the store: {} still needs an old log file; retry when it has caught up",
        reader(.followers)
    )]
    Retained {
        /// The names of the followers that are behind. Other readers have no name.
        followers: Vec<Arc<str>>,
    },
    /// The live data could not be written to a new file.
    #[error("failed to purge the store: {0}")]
    Append(#[from] AppendError),
    /// The live data of an old file could not be read.
    #[error("failed to purge the store, because live data cannot be read: {0}")]
    Read(#[from] ReadError),
}

fn reader(followers: &[Arc<str>]) -> String {
    match followers {
        [] => "a backup or an unnamed reader".into(),
        names => format!("the follower {}", names.join(" or ")),
    }
}

impl Store {
    /// Removes everything that was deleted or replaced before this call from the store's files.
    ///
    /// Compaction does the same over time, but only when it frees enough space. A purge rewrites
    /// all live data, so its duration grows with the size of the store. Reads and appends continue
    /// in the meantime.
    ///
    /// The purge first waits until the followers have read the deletions. It waits up to `timeout`
    /// each time that a follower or a backup still needs a log file.
    /// A standby replica removes its files when it has caught up. Existing backups do not change.
    ///
    /// # Errors
    ///
    /// See [`PurgeError`].
    ///
    /// # Panics
    ///
    /// Panics if it has to wait outside a tokio runtime that has timers enabled.
    ///
    /// # Cancel safety
    ///
    /// Dropping the future stops the purge, at the latest after the current file.
    pub async fn purge(&self, timeout: Duration) -> Result<(), PurgeError> {
        // Its steps hold the lock that compaction and other purges need.
        let store = self.clone();
        keep_polled(async move { store.purge_in_steps(timeout).await }).await
    }

    async fn purge_in_steps(&self, timeout: Duration) -> Result<(), PurgeError> {
        // Followers remove their derived data when they read a deletion, so they go first.
        let waiting_since = Instant::now();
        let last = self.finish_segment().await?;
        self.until_released(last, waiting_since, timeout).await?;

        // After this, the data that they have removed is in finished segments too.
        let last = self.finish_segment().await?;
        let waiting_since = Instant::now();
        let shared = &self.inner.shared;
        if let Some(table) = self.rows() {
            self.until_released(last, waiting_since, timeout).await?;
            let _compacting = shared.compacting.lock().await;
            return Ok(sweep::retire(shared, table, last + 1, &mut &*self).await?);
        }

        self.retire_through(last, waiting_since, timeout).await?;
        self.discard_unfinished_conversion().await?;
        if shared.disk.is_some() {
            self.purge_index(timeout).await?;
        }

        // The new header tells replicas to remove the retired files.
        self.finish_segment().await.map(drop)
    }

    /// Waits until no reader holds `segment`, or fails after the timeout.
    async fn until_released(
        &self,
        segment: u32,
        since: Instant,
        timeout: Duration,
    ) -> Result<(), PurgeError> {
        while self.inner.shared.is_held(segment) {
            self.wait_for_readers(segment, since, timeout).await?;
        }
        Ok(())
    }

    /// Retires all segments up to `last`. The timeout starts again after each of them.
    async fn retire_through(
        &self,
        last: u32,
        mut waiting_since: Instant,
        timeout: Duration,
    ) -> Result<(), PurgeError> {
        loop {
            match self
                .run_compaction(self.clone().retire_oldest(last))
                .await?
            {
                Step::Done => return Ok(()),
                Step::Retired => waiting_since = Instant::now(),
                Step::Retained(oldest) => {
                    self.wait_for_readers(oldest, waiting_since, timeout)
                        .await?;
                }
            }
        }
    }

    /// Removes the rows of an interrupted conversion, which has copies of the deleted data.
    async fn discard_unfinished_conversion(&self) -> Result<(), PurgeError> {
        if let Some(backend) = &self.inner.convertible
            && backend.has_tables().await.map_err(AppendError::Failed)?
        {
            let _compacting = self.inner.shared.compacting.lock().await;
            self.transaction().commit().await?;
            unfinished::discard(&**backend)
                .await
                .map_err(AppendError::Failed)?;
        }
        Ok(())
    }

    /// Replaces the index files, which have the names of deleted journals.
    async fn purge_index(&self, timeout: Duration) -> Result<(), PurgeError> {
        // The last checkpoint may have lacked the space that has been freed since.
        if self.sweep_index().await.is_err() {
            self.finish_segment().await?;
        }
        self.run_compaction(self.clone().merge_index()).await?;

        let waiting_since = Instant::now();
        while self.sweep_index().await? > 0 {
            self.wait_for_readers(0, waiting_since, timeout).await?;
        }
        Ok(())
    }

    async fn merge_index(self) -> Result<(), PurgeError> {
        let shared = &self.inner.shared;
        let _compacting = shared.compacting.lock().await;
        // This fails unless the index files have the deletions.
        (&self)
            .submit(Transaction::Index(Box::new(index_step::Step::Sweep)))
            .await?;
        match index::merge(shared, true, &mut &self).await {
            Ok(()) => Ok(()),
            Err(Stopped::Append(error)) => Err(error.into()),
            Err(Stopped::Read(error)) => Err(error.into()),
            Err(Stopped::Held | Stopped::Needed(_)) => unreachable!("a merge retires no segment"),
        }
    }

    /// Removes obsolete index files, and returns the number of those that still have readers.
    async fn sweep_index(&self) -> Result<u64, PurgeError> {
        let _compacting = self.inner.shared.compacting.lock().await;
        let sweep = Transaction::Index(Box::new(index_step::Step::Sweep));
        Ok(Appending::new(self, sweep).await?.sequence)
    }

    /// Starts a new segment, and returns the highest number that an earlier one can have.
    async fn finish_segment(&self) -> Result<u32, PurgeError> {
        Appending::new(self, Transaction::new_segment()).await?;
        let index = self.inner.shared.index();
        Ok(index.begun().keys().next_back().map_or(0, |new| new - 1))
    }

    /// Waits a moment for the readers of `segment`, or fails after the timeout.
    async fn wait_for_readers(
        &self,
        segment: u32,
        since: Instant,
        timeout: Duration,
    ) -> Result<(), PurgeError> {
        // The followers of a closed store never continue.
        if self.is_closed() {
            return Err(AppendError::Closed.into());
        }
        if since.elapsed() >= timeout {
            let followers = self.followers_that_need(segment);
            return Err(PurgeError::Retained { followers });
        }
        tokio::time::sleep(CHECK_EVERY).await;
        Ok(())
    }

    /// Retires the oldest segment, unless it is newer than `last`.
    async fn retire_oldest(self, last: u32) -> Result<Step, PurgeError> {
        let shared = &self.inner.shared;
        let _compacting = shared.compacting.lock().await;
        if self.can_convert_to_rows() {
            // This fails with `Closed` if a conversion has had the lock.
            self.transaction().commit().await?;
        }
        let oldest = shared.index().finished().next();
        let Some((oldest, _)) = oldest.filter(|(oldest, _)| *oldest <= last) else {
            return Ok(Step::Done);
        };
        if shared.is_held(oldest) {
            return Ok(Step::Retained(oldest));
        }
        match tidy::retire(shared, oldest, PIECE, &mut &self).await {
            Ok(()) => Ok(Step::Retired),
            // A failed commit has undone a copy, which the next attempt repeats.
            Err(Stopped::Needed(_)) => Ok(Step::Retained(oldest)),
            Err(Stopped::Held) => Ok(Step::Retained(oldest)),
            Err(Stopped::Append(error)) => Err(error.into()),
            Err(Stopped::Read(error)) => Err(error.into()),
        }
    }
}

enum Step {
    Retired,
    Retained(u32),
    Done,
}

impl Submit for &Store {
    async fn submit(&mut self, transaction: Transaction) -> Outcome {
        let appended = Appending::new(self, transaction).await?;
        Ok(Committed {
            position: appended.position,
            sequence: appended.sequence,
        })
    }
}
