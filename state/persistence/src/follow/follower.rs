//! [`Follower`]: returns batches of events, and waits for new ones.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::batch::Batch;
use super::cursor::{Cursor, Stage};
use super::lag::{Lag, Progress};
use super::reading::Reading;
use super::selection::Follow;
use super::{FollowError, tail};
use crate::storage::{StorageError, StorageErrorKind};
use crate::store::bookmarks::Bookmark;
use crate::{AppendError, ReadError, Store};

/// The delay between a commit and the next read. A busy store commits thousands of times per
/// second. Reading after each commit would take time from the writers, and usually find no selected
/// event.
const GATHER: Duration = Duration::from_millis(1);

/// Reads each selected event once, in order, and waits for new events.
///
/// It first returns the events that existed when the reader began, journal by journal. It then
/// returns all later events in commit order. The events of one journal are always in order.
///
/// If appends [wait for a standby](crate::StoreOptions::standby), batches wait for it too.
pub struct Follower {
    store: Store,
    follow: Follow,
    /// The cursor after the last batch that was returned.
    cursor: Cursor,
    /// `None` during a read, and after the future of a read was dropped.
    reading: Option<Reading>,
    /// The segment in which the last batch ended.
    segment: u32,
    bookmark: Arc<Bookmark>,
    durable: watch::Receiver<u64>,
    pub(super) progress: Arc<Progress>,
}

impl Follower {
    /// Creates a follower that starts after `cursor`, and a *bookmark*, which makes the store
    /// retain the log from there on, up to the limit of `Follow::keep`. The follower reads nothing
    /// yet.
    ///
    /// Fails if the cursor belongs to a history that this store does not have.
    pub(super) fn new(store: Store, follow: Follow, cursor: Cursor) -> Result<Self, FollowError> {
        let shared = &store.inner.shared;
        if !cursor.is_of(&shared.histories) {
            return Err(FollowError::OtherHistory {
                cursor: cursor.to_string(),
            });
        }

        // A new reader gets the existing events through the index, so it needs the log only from
        // its current end on.
        let needed = match cursor.stage {
            Stage::Start => shared.index().position,
            stage => stage.position(),
        };
        // If the log no longer has this position, the first read reports the error.
        let segment = tail::segment_at(shared, needed).map_or(0, |(segment, _)| segment);
        let bookmark = store.bookmark(follow.name.as_ref(), segment, follow.keep);
        let stage = match cursor.stage {
            // Read the position after creating the bookmark, so that its file is retained.
            Stage::Start => Stage::Existing {
                history: shared.opening(),
                begun: shared.index().position,
                // These zeros stand for the first event of the first journal.
                journal: 0,
                sequence: 0,
            },
            stage => stage,
        };
        let cursor = Cursor { stage };

        // An earlier follower may have left its reader in the bookmark for reuse.
        let parked = bookmark.take_parked();
        let parked = parked.and_then(|parked| parked.downcast::<Reading>().ok());
        let parked = parked.filter(|parked| parked.fits(&follow, &cursor));
        Ok(Self {
            cursor,
            reading: parked.map(|parked| *parked),
            segment,
            bookmark,
            durable: store.durable(),
            progress: Arc::default(),
            follow,
            store,
        })
    }

    /// Waits for the next batch of events. Returns `None` if the store was closed.
    ///
    /// Calling this acknowledges the previous batch: the store assumes that its cursor was saved,
    /// and may delete files that only an older cursor needs. There may be one empty batch per log
    /// file. Save its cursor too, because the files before it are not retained.
    ///
    /// # Errors
    ///
    /// See [`FollowError`].
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime that has timers enabled.
    ///
    /// # Cancel safety
    ///
    /// No event is lost if the future is dropped.
    pub async fn next(&mut self) -> Result<Option<Batch>, FollowError> {
        loop {
            let batch = match self.page().await {
                Err(FollowError::Read(ReadError::Storage(_))) if self.store.is_closed() => {
                    return Ok(None);
                }
                batch => batch?,
            };
            if !batch.is_empty() || batch.is_milestone {
                return Ok(Some(batch));
            }
            if !self.wait().await {
                return Ok(None);
            }
        }
    }

    /// Waits for a commit after the last page. Returns `false` if the store was closed.
    pub(super) async fn wait(&mut self) -> bool {
        if self.durable.changed().await.is_err() {
            return false;
        }
        tokio::time::sleep(GATHER).await;
        true
    }

    /// Returns the next events without waiting for new ones. At the [end of the
    /// log](Batch::is_last) the batch may be empty, although its cursor may have advanced.
    ///
    /// # Errors
    ///
    /// See [`FollowError`].
    pub async fn page(&mut self) -> Result<Batch, FollowError> {
        self.mark_processed();
        let shared = &self.store.inner.shared;
        let keep = self.follow.keep;
        self.bookmark.move_to(shared, self.segment, keep);
        if let Some(name) = &self.follow.name {
            self.store.remember(name, &self.bookmark).await;
        }
        loop {
            self.durable.mark_unchanged();
            let mut batch = self.read().await?;
            let segment = self.reading.as_ref().map(|reading| reading.position().1);
            let segment = segment.unwrap_or(self.segment);
            batch.is_milestone = segment != self.segment;
            if !batch.is_empty() || batch.is_milestone || batch.is_last {
                self.segment = segment;
                if batch.is_empty() {
                    self.mark_processed();
                } else {
                    self.progress.record_busy(batch.written_ms);
                }
                return Ok(batch);
            }
        }
    }

    /// Records that the caller has processed all batches that were returned.
    pub(super) fn mark_processed(&self) {
        if let Some(reading) = &self.reading {
            self.progress.record_position(reading);
        }
    }

    /// Reads one batch of the available events.
    async fn read(&mut self) -> Result<Batch, FollowError> {
        let reading = self.reading.take();
        let store = self.store.clone();
        let follow = self.follow.clone();
        let cursor = self.cursor.clone();
        let read = async move {
            let shared = &store.inner.shared;
            let mut reading = match reading {
                Some(reading) => reading,
                None => Reading::new(shared, follow, &cursor).await?,
            };
            let batch = reading.read(shared).await?;
            Ok::<_, FollowError>((reading, batch))
        };
        let (reading, batch) = self.store.run_read(read).await?;
        if let Some(copying) = self.store.copying() {
            copying.await.map_err(not_copied)?;
        }
        self.reading = Some(reading);
        self.cursor = batch.cursor().clone();
        Ok(batch)
    }

    /// Returns the cursor after the last batch.
    #[must_use]
    pub fn cursor(&self) -> &Cursor {
        &self.cursor
    }

    /// Returns the position before which all events were returned, once the existing ones were.
    #[cfg(feature = "actors")]
    pub(super) fn reached(&self) -> Option<u64> {
        let cursor = Some(&self.cursor).filter(|cursor| cursor.is_past_existing());
        cursor.map(|cursor| cursor.stage.position())
    }

    /// Returns how far the reader is behind the writers.
    #[must_use]
    pub fn lag(&self) -> Lag {
        self.progress.lag(&self.store.inner.shared)
    }
}

/// Converts the error of a store that has stopped before a replica had the events that were read.
fn not_copied(error: AppendError) -> ReadError {
    ReadError::Storage(match error {
        AppendError::Fenced(error) | AppendError::Unknown(error) | AppendError::Failed(error) => {
            error
        }
        other => StorageError::new(
            StorageErrorKind::Failed,
            format!("wait for a standby: {other}"),
        ),
    })
}

impl Drop for Follower {
    /// Caches the read position. A service that polls opens a follower for each request, and the
    /// next one then resumes without a search.
    fn drop(&mut self) {
        if let Some(reading) = self.reading.take() {
            self.bookmark.park(Box::new(reading));
        }
    }
}

impl fmt::Debug for Follower {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Follower")
            .field("follow", &self.follow)
            .field("cursor", &self.cursor)
            .finish_non_exhaustive()
    }
}
