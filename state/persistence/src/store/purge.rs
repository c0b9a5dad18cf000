//! [`Store::purge`]: removes deleted data from the files at once.
//!
//! 1. Start a new log file, so that all deleted data is in finished files.
//! 2. Copy the live data of each finished file to the end of the log, and retire the file.
//! 3. Start another file. Its header tells standby replicas to remove the retired files, and its
//!    sync makes the removals durable.
//!
//! Every step is an ordinary commit, so a crash at any point leaves a complete log.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::{Appending, Store};
use crate::log::tidy::{self, PIECE, Stopped, Submit};
use crate::log::{AppendError, Committed, Outcome, ReadError, Transaction};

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
    /// The purge waits up to `timeout` for each log file that a follower or a backup still needs.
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
        let shared = &self.inner.shared;
        Appending::new(self, Transaction::new_segment()).await?;
        let Some((last, _)) = shared.index().finished().last() else {
            return Ok(());
        };
        let mut waiting_since = Instant::now();
        loop {
            let store = self.clone();
            match self.run_read(store.retire_oldest(last)).await? {
                Step::Done => break,
                Step::Retired => waiting_since = Instant::now(),
                Step::Retained(segment) if waiting_since.elapsed() >= timeout => {
                    let followers = self.followers_that_need(segment);
                    return Err(PurgeError::Retained { followers });
                }
                Step::Retained(_) => tokio::time::sleep(CHECK_EVERY).await,
            }
        }
        Appending::new(self, Transaction::new_segment()).await?;
        Ok(())
    }

    /// Retires the oldest segment, unless it is newer than `last`.
    async fn retire_oldest(self, last: u32) -> Result<Step, PurgeError> {
        let shared = &self.inner.shared;
        let _compacting = shared.compacting.lock().await;
        let finished: Vec<_> = shared.index().finished().collect();
        let Some(&(oldest, _)) = finished.first().filter(|(oldest, _)| *oldest <= last) else {
            return Ok(Step::Done);
        };
        if (shared.first_held(&finished)).is_some_and(|held| held <= oldest) {
            return Ok(Step::Retained(oldest));
        }
        match tidy::retire(shared, oldest, PIECE, &mut &self).await {
            Ok(()) => Ok(Step::Retired),
            // A failed commit has undone a copy, which the next attempt repeats.
            Err(Stopped::Needed(_)) => Ok(Step::Retained(oldest)),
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
