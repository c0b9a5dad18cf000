//! Reads exact byte ranges of files, or whole blocks where the cache admits them.

use std::sync::Arc;

use super::batch::CALLS_MAX;
use super::cache::{BLOCK, Block};
use super::failure::Failure;
use super::link::Link;
use super::operations::{Chunks, Read};
use super::{block_on, storage_error};
use crate::common::polled::keep_polled;
use crate::storage::StorageErrorKind::{Failed, NotFound};
use crate::storage::{
    AsyncReader, FileName, FileRange, RangeReader, Reader, Revocable, StorageError, StorageFuture,
};

/// The approximate maximum size of one response. The server keeps it in `work_mem`.
const RESPONSE_MAX: usize = 1 << 20;
/// The approximate protocol overhead of a statement, and of each range in it, in bytes.
const STATEMENT_OVERHEAD: usize = 1024;
const RANGE_OVERHEAD: usize = 128;

pub(super) struct PostgresReader(pub(super) Result<Arc<Link>, Failure>);

impl Reader for PostgresReader {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        block_on(AsyncReader::read(self, file, offset, into))
    }

    fn as_async(&self) -> Option<&dyn AsyncReader> {
        Some(self)
    }

    fn as_ranges(&self) -> Option<&dyn RangeReader> {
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

impl RangeReader for PostgresReader {
    fn read_ranges<'a>(&'a self, ranges: &'a [FileRange]) -> StorageFuture<'a, Vec<Vec<u8>>> {
        Box::pin(async move {
            let mut all = Vec::with_capacity(ranges.len());
            // One batch at a time, so that other readers do not wait behind all of them.
            for ranges in ranges.chunks(CALLS_MAX) {
                let read = async { read_batch(&self.0.clone()?, ranges).await }.await;
                all.extend(read.map_err(|failure| {
                    let FileRange { file, offset, .. } = &ranges[0];
                    let count = ranges.len();
                    let attempt = format!("read {count} ranges from {file} at offset {offset} on");
                    storage_error(&self.0, failure, &attempt)
                })?);
            }
            Ok(all)
        })
    }
}

async fn read_batch(link: &Arc<Link>, ranges: &[FileRange]) -> Result<Vec<Vec<u8>>, Failure> {
    let overhead = STATEMENT_OVERHEAD / ranges.len() + RANGE_OVERHEAD;
    let mut all = vec![Vec::new(); ranges.len()];
    let mut reads = Vec::new();
    let mut targets = Vec::new();
    for (range, bytes) in ranges.iter().zip(&mut all) {
        let name = &range.file;
        let offset = range.offset;
        let length = range.length;
        bytes.resize(length, 0);
        match link.cache.id(name).map(|id| File { link, name, id }) {
            Some(file) if length <= RESPONSE_MAX && !file.uses_cache(offset, length, overhead) => {
                reads.push(file.range(offset, length));
                targets.push((offset, bytes));
            }
            _ => {
                let filled = read(link, name, offset, bytes).await?;
                bytes.truncate(filled);
            }
        }
    }
    if !reads.is_empty() {
        for (chunks, (offset, bytes)) in link.read(reads.into()).await?.iter().zip(targets) {
            let filled = copy(chunks, offset, bytes)?;
            bytes.truncate(filled);
        }
    }
    Ok(all)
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
        if self.uses_cache(offset, into.len(), STATEMENT_OVERHEAD) {
            let skipped = (offset % BLOCK as u64) as usize;
            let block = self
                .block(offset - skipped as u64, skipped + into.len())
                .await?;
            let bytes = block.get(skipped..).unwrap_or_default();
            let read = bytes.len().min(into.len());
            into[..read].copy_from_slice(&bytes[..read]);
            return Ok(read);
        }
        let mut filled = 0;
        for piece in into.chunks_mut(RESPONSE_MAX) {
            let read = self.fetch(offset + filled as u64, piece).await?;
            filled += read;
            if read < piece.len() {
                break;
            }
        }
        Ok(filled)
    }

    /// Counts a read, and returns whether it is within one block that the cache admits.
    fn uses_cache(&self, offset: u64, length: usize, overhead: usize) -> bool {
        let skipped = offset % BLOCK as u64;
        skipped as usize + length <= BLOCK
            && self.link.cache.admits(self.id, offset - skipped, overhead)
    }

    fn range(&self, offset: u64, length: usize) -> Read {
        Read {
            file: self.name.clone(),
            id: self.id,
            range: (offset as i64, offset as i64 + length as i64),
        }
    }

    async fn fetch(&self, offset: u64, into: &mut [u8]) -> Result<usize, Failure> {
        let chunks = self
            .link
            .read([self.range(offset, into.len())].into())
            .await?;
        copy(&chunks[0], offset, into)
    }

    /// Returns the block at `start`, with at least `length` bytes if the file has that many.
    async fn block(&self, start: u64, length: usize) -> Result<Block, Failure> {
        let cached = self.link.cache.block(self.id, start);
        if let Some(block) = cached.filter(|block| block.len() >= length) {
            return Ok(block);
        }

        // The other readers of the store wait for this fetch.
        let (link, name, id) = (self.link.clone(), self.name.clone(), self.id);
        keep_polled(async move {
            let (link, name) = (&link, &name);
            File { link, name, id }.fetch_block(start, length).await
        })
        .await
    }

    async fn fetch_block(&self, start: u64, length: usize) -> Result<Block, Failure> {
        let cache = &self.link.cache;
        let _fetching = cache.fetching.lock().await;
        let cached = cache.block(self.id, start).unwrap_or_default();
        if cached.len() >= length {
            return Ok(cached);
        }
        // Only the bytes that were appended since are fetched.
        let from = start + cached.len() as u64;
        let mut bytes = cached.to_vec();
        bytes.resize(BLOCK, 0);
        let read = self.fetch(from, &mut bytes[cached.len()..]).await?;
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
