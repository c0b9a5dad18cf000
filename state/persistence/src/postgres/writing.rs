//! The storage's operations, and what a writer remembers between them.

use std::collections::HashMap;

use super::failure::Failure;
use super::operations::{Append, Change, Claim};
use super::schema::Format;
use super::{Postgres, block_on};
use crate::storage::{
    AsyncStorage, DurableEnd, Epoch, FileInfo, FileName, Reader, Storage, StorageError,
    StorageErrorKind, StorageFuture,
};

/// The state of a storage since its last claim.
#[derive(Default)]
pub(super) struct Writer {
    claim: Option<Claim>,
    /// The error that has stopped all writes.
    ended: Option<StorageError>,
    /// Whether something was changed since the last sync.
    has_changed: bool,
    /// The lengths of the files that this writer has listed, created or changed.
    lengths: HashMap<FileName, u64>,
    /// The ids of files. The readers' cache can be stale, and an append to a removed file's id
    /// would be lost.
    ids: HashMap<FileName, i64>,
    /// The file that the last recorded mark names.
    marked: Option<FileName>,
}

/// Describes an operation for an error message. It is called only if the operation fails.
type Describe<'a> = &'a (dyn Fn() -> String + Sync);

impl Postgres {
    fn claimed(&self, attempt: Describe<'_>) -> Result<&Claim, StorageError> {
        if let Some(ended) = &self.writer.ended {
            return Err(ended.clone());
        }
        self.writer.claim.as_ref().ok_or_else(|| {
            let text = "the store has not been claimed";
            self.error(Failure::found(StorageErrorKind::Fenced, text), &attempt())
        })
    }

    /// Sends a change, unless this writer has been fenced or has failed.
    async fn change(&mut self, attempt: Describe<'_>, change: Change) -> Result<(), StorageError> {
        let Claim { format, right, .. } = *self.claimed(attempt)?;
        // A mark is not part of the log, so neither its failure nor its success affects a sync.
        let is_mark = matches!(change, Change::Mark(_));
        let changed = async { self.link()?.change(format, right, change).await };
        match changed.await {
            Ok(right) => {
                if let Some(claim) = &mut self.writer.claim {
                    claim.right = right;
                }
                self.writer.has_changed |= !is_mark;
                Ok(())
            }
            Err(failure) => {
                let is_harmless = is_mark || failure.is_certain();
                let error = self.error(failure, &attempt());
                if !is_harmless {
                    self.writer.ended = Some(error.clone());
                }
                Err(error)
            }
        }
    }

    async fn file_id(
        &mut self,
        file: &FileName,
        attempt: Describe<'_>,
    ) -> Result<i64, StorageError> {
        self.claimed(attempt)?;
        if let Some(id) = self.writer.ids.get(file) {
            return Ok(*id);
        }
        let id = async { self.link()?.file_id(file).await }.await;
        let id = id.map_err(|failure| self.error(failure, &attempt()))?;
        self.writer.ids.insert(file.clone(), id);
        Ok(id)
    }
}

impl AsyncStorage for Postgres {
    fn claim(&mut self, floor: Epoch) -> StorageFuture<'_, Epoch> {
        Box::pin(async move {
            let claim = async { self.link()?.claim(floor).await }.await;
            let claim = claim.map_err(|failure| self.error(failure, "claim the store"))?;
            let epoch = Epoch(claim.right.epoch as u64);
            self.writer = Writer {
                claim: Some(claim),
                ..Writer::default()
            };
            Ok(epoch)
        })
    }

    fn list(&mut self) -> StorageFuture<'_, Vec<FileInfo>> {
        Box::pin(async move {
            let files = async { self.link()?.list().await }.await;
            let files = files.map_err(|failure| self.error(failure, "list the files"))?;
            let ids = files.iter().map(|(file, id)| (file.name.clone(), *id));
            if let Ok(link) = self.link() {
                link.cache.set_ids(ids.clone());
            }
            if self.writer.claim.is_some() {
                let lengths = files
                    .iter()
                    .map(|(file, _)| (file.name.clone(), file.length));
                self.writer.ids = ids.collect();
                self.writer.lengths = lengths.collect();
            }
            Ok(files.into_iter().map(|(file, _)| file).collect())
        })
    }

    fn create<'a>(&'a mut self, file: &'a FileName) -> StorageFuture<'a, u64> {
        Box::pin(async move {
            let attempt = || format!("create {file}");
            self.change(&attempt, Change::Create(file.clone())).await?;
            self.writer.lengths.insert(file.clone(), 0);
            let Claim { format, right, .. } = *self.claimed(&attempt)?;
            if let (Format::Two, Ok(link)) = (format, self.link()) {
                link.cache.set_id(file, right.stamp);
                self.writer.ids.insert(file.clone(), right.stamp);
            }
            Ok(self.length)
        })
    }

    fn append<'a>(
        &'a mut self,
        file: &'a FileName,
        offset: u64,
        bytes: &'a [u8],
    ) -> StorageFuture<'a, ()> {
        Box::pin(async move {
            let attempt = || format!("append {} bytes at offset {offset} of {file}", bytes.len());
            let id = self.file_id(file, &attempt).await?;
            if bytes.is_empty() {
                return Ok(());
            }
            let append = Change::Append(Append {
                id,
                offset: offset as i64,
                bytes: bytes.into(),
            });
            self.change(&attempt, append).await?;
            let end = offset + bytes.len() as u64;
            self.writer.lengths.insert(file.clone(), end);
            Ok(())
        })
    }

    /// Each change was durable when it returned.
    fn sync(&mut self) -> StorageFuture<'_, ()> {
        Box::pin(async move {
            let attempt = || "sync".to_owned();
            self.claimed(&attempt)?;
            if !self.writer.has_changed {
                self.change(&attempt, Change::Check).await?;
            }
            self.writer.has_changed = false;
            Ok(())
        })
    }

    /// Changes are durable in the order in which they were made.
    fn barrier(&mut self) -> StorageFuture<'_, ()> {
        Box::pin(async move { self.claimed(&|| "sync".to_owned()).map(drop) })
    }

    fn truncate<'a>(&'a mut self, file: &'a FileName, length: u64) -> StorageFuture<'a, ()> {
        Box::pin(async move {
            // A rejected append leaves no bytes, and no space is reserved, so there is nothing to
            // do.
            if self.writer.lengths.get(file) == Some(&length) {
                return Ok(());
            }
            let attempt = || format!("truncate {file} to {length} bytes");
            let id = self.file_id(file, &attempt).await?;
            let truncate = Change::Truncate {
                file: file.clone(),
                id,
                length: length as i64,
            };
            self.change(&attempt, truncate).await?;
            if let Ok(link) = self.link() {
                link.cache.forget_blocks(id).await;
            }
            self.writer.lengths.insert(file.clone(), length);
            Ok(())
        })
    }

    fn remove<'a>(&'a mut self, file: &'a FileName) -> StorageFuture<'a, ()> {
        Box::pin(async move {
            self.writer.ids.remove(file);
            let remove = Change::Remove {
                file: file.clone(),
                length: self.writer.lengths.remove(file).unwrap_or(self.length),
            };
            self.change(&|| format!("remove {file}"), remove).await?;
            if let Ok(link) = self.link() {
                link.cache.forget_id(file);
            }
            Ok(())
        })
    }

    fn settle(&mut self) -> StorageFuture<'_, ()> {
        Box::pin(async move {
            let claim = self.writer.claim.as_ref();
            if let Some(here) = claim.and_then(|claim| claim.home.unsettled()) {
                let attempt = || "settle".to_owned();
                self.change(&attempt, Change::Settle(here)).await?;
                if let Some(claim) = &mut self.writer.claim {
                    claim.home.settle();
                }
            }
            Ok(())
        })
    }

    /// Records only the first mark of each file, so that a commit stays one round trip.
    ///
    /// The server does not lose part of a transaction, and a failover rolls the mark back together
    /// with the log. The mark only has to detect tables that were emptied or restored in part.
    fn record_end<'a>(&'a mut self, end: &'a DurableEnd) -> StorageFuture<'a, ()> {
        Box::pin(async move {
            if self.writer.marked.as_ref() == Some(&end.file) {
                return Ok(());
            }
            // A failure is not retried with each commit.
            self.writer.marked = Some(end.file.clone());
            let attempt = || "record the end of the log".to_owned();
            self.change(&attempt, Change::Mark(end.clone())).await
        })
    }

    fn recorded_end(&mut self) -> StorageFuture<'_, Option<DurableEnd>> {
        Box::pin(async move {
            let end = async { self.link()?.recorded_end().await }.await;
            end.map_err(|failure| self.error(failure, "read the end of the log"))
        })
    }
}

impl Storage for Postgres {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        block_on(AsyncStorage::claim(self, floor))
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        block_on(AsyncStorage::list(self))
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        block_on(AsyncStorage::create(self, file))
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        block_on(AsyncStorage::append(self, file, offset, bytes))
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        block_on(AsyncStorage::sync(self))
    }

    fn barrier(&mut self) -> Result<(), StorageError> {
        block_on(AsyncStorage::barrier(self))
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        block_on(AsyncStorage::truncate(self, file, length))
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        block_on(AsyncStorage::remove(self, file))
    }

    fn is_copy(&self) -> bool {
        let claim = self.writer.claim.as_ref();
        claim.is_some_and(|claim| claim.home.is_copy())
    }

    fn settle(&mut self) -> Result<(), StorageError> {
        block_on(AsyncStorage::settle(self))
    }

    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        block_on(AsyncStorage::record_end(self, end))
    }

    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        block_on(AsyncStorage::recorded_end(self))
    }

    fn reader(&self) -> std::sync::Arc<dyn Reader> {
        std::sync::Arc::new(super::reading::PostgresReader(self.linked().clone()))
    }

    fn row_backend(&self) -> Option<std::sync::Arc<dyn crate::rows::RowBackend>> {
        let options = self.rows?;
        let link = self.link().ok()?.clone();
        let rows = super::rows::PostgresRows::new(link, options);
        Some(std::sync::Arc::new(rows))
    }

    fn as_async(&mut self) -> Option<&mut dyn AsyncStorage> {
        Some(self)
    }
}
