//! Reads files through the cache.

use std::sync::Arc;

use super::cache::{BLOCK, Block};
use super::failure::Failure;
use super::link::Link;
use super::operations::Chunks;
use super::{block_on, storage_error};
use crate::storage::StorageErrorKind::{Failed, NotFound};
use crate::storage::{AsyncReader, FileName, Reader, Revocable, StorageError, StorageFuture};

/// The approximate maximum size of one response. The server keeps it in `work_mem`.
const RESPONSE_MAX: usize = 1 << 20;

pub(super) struct PostgresReader(pub(super) Result<Arc<Link>, Failure>);

impl Reader for PostgresReader {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        block_on(AsyncReader::read(self, file, offset, into))
    }

    fn as_async(&self) -> Option<&dyn AsyncReader> {
        Some(self)
    }

    fn revocable(&self) -> Option<&dyn Revocable> {
        self.0.as_ref().ok()?.member.as_ref()?.revocable()
    }
}

impl AsyncReader for PostgresReader {
    fn read<'a>(
        &'a self,
        file: &'a FileName,
        offset: u64,
        into: &'a mut [u8],
    ) -> StorageFuture<'a, usize> {
        Box::pin(async move {
            let read = async { read(&self.0.clone()?, file, offset, into).await }.await;
            read.map_err(|failure| {
                storage_error(&self.0, failure, &format!("read {file} at offset {offset}"))
            })
        })
    }
}

async fn read(
    link: &Arc<Link>,
    name: &FileName,
    offset: u64,
    into: &mut [u8],
) -> Result<usize, Failure> {
    if let Some(id) = link.cache.id(name) {
        match (File { link, name, id }).read(offset, into).await {
            // There may be another file of that name by now.
            Err(Failure::Found(NotFound, _)) => link.cache.forget_id(name),
            read => return read,
        }
    }
    let id = link.file_id(name).await?;
    link.cache.set_id(name, id);
    File { link, name, id }.read(offset, into).await
}

struct File<'a> {
    link: &'a Arc<Link>,
    name: &'a FileName,
    id: i64,
}

impl File<'_> {
    async fn read(&self, offset: u64, into: &mut [u8]) -> Result<usize, Failure> {
        let mut filled = 0;
        while filled < into.len() {
            let from = offset + filled as u64;
            let rest = into.len() - filled;
            // A large read is a sequential scan, so it bypasses the cache.
            let (wanted, read) = match rest >= BLOCK {
                true => {
                    let wanted = rest.min(RESPONSE_MAX);
                    let chunks = self.link.read(self.name, self.id, from, wanted).await?;
                    (wanted, copy(&chunks, from, &mut into[filled..][..wanted])?)
                }
                false => {
                    let start = from - from % BLOCK as u64;
                    let skipped = (from - start) as usize;
                    let wanted = rest.min(BLOCK - skipped);
                    let block = self.block(start, skipped + wanted).await?;
                    let bytes = block.get(skipped..).unwrap_or_default();
                    let read = bytes.len().min(wanted);
                    into[filled..filled + read].copy_from_slice(&bytes[..read]);
                    (wanted, read)
                }
            };
            filled += read;
            if read < wanted {
                break;
            }
        }
        Ok(filled)
    }

    /// Returns the block at `start`, with at least `length` bytes if the file has that many.
    async fn block(&self, start: u64, length: usize) -> Result<Block, Failure> {
        let cache = &self.link.cache;
        let is_enough = |block: &Block| block.len() >= length;
        if let Some(block) = cache.block(self.id, start).filter(is_enough) {
            return Ok(block);
        }
        let _fetching = cache.fetching.lock().await;
        let cached = cache.block(self.id, start).unwrap_or_default();
        if is_enough(&cached) {
            return Ok(cached);
        }
        // Only the bytes that were appended since are fetched.
        let (from, wanted) = (start + cached.len() as u64, BLOCK - cached.len());
        let chunks = self.link.read(self.name, self.id, from, wanted).await?;
        let mut bytes = cached.to_vec();
        bytes.resize(BLOCK, 0);
        let read = copy(&chunks, from, &mut bytes[cached.len()..])?;
        let block: Block = bytes[..cached.len() + read].into();
        cache.set_block(self.id, start, block.clone());
        Ok(block)
    }
}

/// Copies the bytes from `offset` on, and returns their number.
fn copy(chunks: &Chunks, offset: u64, into: &mut [u8]) -> Result<usize, Failure> {
    let mut filled = 0;
    for (at, bytes) in chunks.in_order()? {
        let next = offset + filled as u64;
        let Some(skipped) = next.checked_sub(at) else {
            let text = format!("the rows from {next} to {at} are missing; restore a backup");
            return Err(Failure::found(Failed, text));
        };
        // Only the first chunk can end before the offset.
        let bytes = bytes.get(skipped as usize..).unwrap_or_default();
        let length = bytes.len().min(into.len() - filled);
        into[filled..filled + length].copy_from_slice(&bytes[..length]);
        filled += length;
    }
    Ok(filled)
}
