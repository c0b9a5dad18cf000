//! Reads the index files of a store as one ordered map, in which newer files hide older entries.
//!
//! A key counts as absent only if intact blocks prove it. Any other outcome is an error.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock};

use treewarden_base::sync::MutexExt;

use super::IndexCache;
use super::tree;
use super::tree::Block;
use crate::common::index_step::{Pointer, Tree};
use crate::shortcuts;
use crate::storage::{FileName, Reader, Storage, StorageError, StorageErrorKind};

/// The number of blocks that a sequential reader fetches at a time.
const AHEAD: usize = 16;
/// The error number of an unreadable sector on Unix.
const EIO: i32 = 5;

/// What all users of one store's index files share.
pub(crate) struct Disk {
    reader: Arc<dyn Reader>,
    pub(super) cache: IndexCache,
    /// Set when an index file is found to be damaged. The store has failed then.
    pub(crate) damage: OnceLock<StorageError>,
    /// The file, offset and length of the last read that has failed, perhaps only temporarily.
    pub(super) unreadable: Mutex<Option<(FileName, u64, u64)>>,
    /// Whether the next open must rebuild the index.
    pub(crate) is_distrusted: AtomicBool,
    /// Whether this opening has found an unusable index.
    pub(crate) was_rebuilt: bool,
    /// From the close on, the next owner may remove the files.
    pub(super) is_closed: AtomicBool,
}

impl Disk {
    pub(crate) fn new(reader: Arc<dyn Reader>, cache: IndexCache, was_rebuilt: bool) -> Arc<Self> {
        Arc::new(Self {
            reader,
            cache,
            damage: OnceLock::new(),
            unreadable: Mutex::default(),
            is_distrusted: false.into(),
            was_rebuilt,
            is_closed: false.into(),
        })
    }

    /// Records damage, and returns the error for the reader that has found it.
    pub(super) fn damaged(&self, what: impl fmt::Display) -> StorageError {
        let attempt = format!(
            "read the index of the store: {what}; no data is lost, and the next open rebuilds the \
             index from the log"
        );
        let error = StorageError::new(StorageErrorKind::Failed, attempt);
        if !self.is_closed.load(Relaxed) {
            self.is_distrusted.store(true, Relaxed);
            if self.damage.set(error.clone()).is_ok() {
                crate::log_limited!(warn, %error, "the index of a store is damaged");
            }
        }
        error
    }

    pub(super) async fn read(
        &self,
        file: &FileName,
        offset: u64,
        length: u64,
    ) -> Result<Vec<u8>, StorageError> {
        let mut bytes = vec![0; length as usize];
        let read = self.reader.read_at(file, offset, &mut bytes).await;
        bytes.truncate(read.map_err(|error| {
            *self.unreadable.locked() = Some((file.clone(), offset, length));
            let code = error.cause.as_ref().and_then(|cause| cause.raw_os_error());
            if error.kind == StorageErrorKind::NotFound || cfg!(unix) && code == Some(EIO) {
                self.damaged(error)
            } else {
                error
            }
        })?);
        Ok(bytes)
    }

    /// Treats a failed read as damage if it fails again although the storage responds. A storage
    /// with its own checksums reports damage like any other failure.
    pub(super) async fn recheck(&self, storage: &mut dyn Storage) {
        let unreadable = self.unreadable.locked().take();
        if let Some((file, offset, length)) = unreadable
            && let Ok(files) = storage.io().list().await
            && files.iter().any(|info| info.name == file)
            && let Err(error) = self.read(&file, offset, length).await
        {
            self.damaged(error);
        }
    }

    /// Reads the intact blocks within `length` bytes. It fails unless there is one.
    async fn blocks(
        &self,
        tree: &Tree,
        offset: u64,
        length: u64,
    ) -> Result<Vec<Block>, StorageError> {
        let file = tree::file_of(tree.id);
        let length = length.min(tree.length() - offset);
        let bytes = self.read(&file, offset, length).await?;
        let mut blocks = Vec::new();
        let mut at = 0;
        while let Some(block) = Block::check(tree.id, offset + at as u64, &bytes[at..]) {
            at += block.size();
            blocks.push(block);
        }
        if blocks.is_empty() {
            Err(self.damaged(format_args!("{file} is damaged at offset {offset}")))
        } else {
            Ok(blocks)
        }
    }

    /// Verifies some blocks from `offset` on without the cache, and returns their length.
    pub(super) async fn verify(&self, tree: &Tree, offset: u64) -> Result<u64, StorageError> {
        let head = self
            .read(&tree::file_of(tree.id), offset, tree::HEAD as u64)
            .await?;
        let length = Block::length(&head)
            .unwrap_or(0)
            .max(crate::log::survey::PIECE);
        let blocks = self.blocks(tree, offset, length as u64).await?;
        Ok(blocks.iter().map(|block| block.size() as u64).sum())
    }
}

impl fmt::Debug for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Disk").finish_non_exhaustive()
    }
}

/// What a reader does about a block that is not in the cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnMiss {
    /// It fails, so its future neither blocks nor waits.
    Fail,
    Read,
    ReadAhead,
}

/// The index files at one moment. They are not removed while this exists.
#[derive(Clone, Debug)]
pub(crate) struct Files {
    pub(super) disk: Arc<Disk>,
    /// The oldest first.
    pub(super) trees: Arc<[Arc<Tree>]>,
    on_miss: OnMiss,
    /// It replaces the shared cache.
    own_cache: Option<IndexCache>,
}

/// An entry of a leaf.
pub(super) struct Found {
    block: Block,
    at: usize,
}

impl Found {
    pub(super) fn key(&self) -> &[u8] {
        self.block.entry(self.at).0
    }

    pub(super) fn value(&self) -> &[u8] {
        self.block.entry(self.at).1
    }
}

impl Files {
    pub(super) fn new(disk: &Arc<Disk>, trees: Vec<Arc<Tree>>) -> Self {
        Self {
            disk: disk.clone(),
            trees: trees.into(),
            on_miss: OnMiss::Read,
            own_cache: None,
        }
    }

    pub(super) fn on_miss(self, on_miss: OnMiss) -> Self {
        Self { on_miss, ..self }
    }

    /// Prepares for one pass over all entries, which must not displace the blocks of other readers.
    pub(super) fn for_one_pass(self) -> Self {
        // A generation of this cache holds four reads of each file.
        let bytes = 32 * self.trees.len() * AHEAD * self.disk.cache.block_bytes();
        Self {
            on_miss: OnMiss::ReadAhead,
            own_cache: Some(IndexCache::new(bytes as u64)),
            ..self
        }
    }

    async fn block(&self, tree: &Tree, at: Pointer) -> Result<Block, StorageError> {
        let cache = self.own_cache.as_ref().unwrap_or(&self.disk.cache);
        if let Some(block) = cache.get((tree.id, at.offset)) {
            return Ok(block);
        }
        let length = match self.on_miss {
            OnMiss::Fail => return Err(StorageError::new(StorageErrorKind::Failed, "")),
            OnMiss::Read => at.length,
            OnMiss::ReadAhead => at
                .length
                .max((AHEAD * self.disk.cache.block_bytes()) as u64),
        };
        let blocks = Box::pin(self.disk.blocks(tree, at.offset, length)).await?;
        let mut offset = at.offset;
        for block in &blocks {
            cache.insert((tree.id, offset), block.clone());
            offset += block.size() as u64;
        }
        Ok(blocks[0].clone())
    }

    /// Returns the newest entry with this key, unless it is a tombstone.
    pub(super) async fn get(&self, key: &[u8]) -> Result<Option<Found>, StorageError> {
        let hash = tree::hash(key);
        for tree in self.trees.iter().rev() {
            let found = self.at_least(tree, key, Some(hash)).await?;
            if let Some(found) = found.filter(|found| found.key() == key) {
                return Ok(Some(found).filter(|found| !found.value().is_empty()));
            }

            if shortcuts::are_verified() {
                let unfiltered = Box::pin(self.at_least(tree, key, None)).await?;
                if unfiltered.is_some_and(|found| found.key() == key) {
                    shortcuts::report_missed(format_args!("the index key {}", key.escape_ascii()));
                }
            }
        }
        Ok(None)
    }

    /// Returns the first entry from `key` on. With the key's `hash`, it omits a leaf without it.
    async fn at_least(
        &self,
        tree: &Tree,
        key: &[u8],
        hash: Option<u64>,
    ) -> Result<Option<Found>, StorageError> {
        let mut next = tree.root;
        loop {
            let block = self.block(tree, next).await?;
            let at = block.rank(key);
            if at == block.count() {
                return Ok(None);
            }
            if block.is_leaf() {
                return Ok(Some(Found { block, at }));
            }
            let (child, filter) = block.child(at);
            if hash.is_some_and(|hash| !tree::may_contain(filter, hash)) {
                return Ok(None);
            }
            next = child;
        }
    }

    /// Returns the last entry below `key`.
    async fn below(&self, tree: &Tree, key: &[u8]) -> Result<Option<Found>, StorageError> {
        // `left` is the nearest subtree that is entirely below the key.
        let mut next = Some(tree.root);
        let mut left = None;
        while let Some(pointer) = next.take().or_else(|| left.take()) {
            let block = self.block(tree, pointer).await?;
            let at = block.rank(key);
            if !block.is_leaf() {
                left = at.checked_sub(1).map(|at| block.child(at).0).or(left);
                next = (at < block.count()).then(|| block.child(at).0);
            } else if at > 0 {
                return Ok(Some(Found { block, at: at - 1 }));
            }
        }
        Ok(None)
    }

    /// Returns a reader of the entries from `key` on, or backward of those below it.
    pub(super) async fn seek(self, key: &[u8], is_backward: bool) -> Result<Walk, StorageError> {
        let mut heads = Vec::new();
        for tree in &*self.trees {
            heads.push(if is_backward {
                self.below(tree, key).await?
            } else {
                self.at_least(tree, key, None).await?
            });
        }
        Ok(Walk {
            files: self,
            heads,
            is_backward,
        })
    }
}

/// Reads the newest entry of each key in order, including tombstones.
pub(super) struct Walk {
    pub(super) files: Files,
    /// The next entry of each file.
    heads: Vec<Option<Found>>,
    is_backward: bool,
}

impl Walk {
    /// Returns the newest entry of the next key, which may be a tombstone, or `None` at the end.
    pub(super) async fn next(&mut self) -> Result<Option<Found>, StorageError> {
        let heads = self.heads.iter().flatten();
        // The newest file must win, and it comes last. Of equal elements, `max` returns the last
        // one, and `min` the first.
        let next = if self.is_backward {
            heads.max_by_key(|head| head.key())
        } else {
            heads.rev().min_by_key(|head| head.key())
        };
        let Some(next) = next.map(|next| Found {
            block: next.block.clone(),
            at: next.at,
        }) else {
            return Ok(None);
        };

        // Every file with this key advances, so that its older entries are skipped.
        let files = &self.files;
        let key = next.key();
        for (head, tree) in self.heads.iter_mut().zip(&*files.trees) {
            let Some(Found { block, at }) = head.as_mut().filter(|head| head.key() == key) else {
                continue;
            };
            // Leaves are not linked, so at the edge of one, the search starts again at the root.
            if self.is_backward {
                if *at > 0 {
                    *at -= 1;
                } else {
                    *head = files.below(tree, key).await?;
                }
            } else if *at + 1 < block.count() {
                *at += 1;
            } else {
                // Appending a zero byte gives the smallest key above `key`.
                *head = files.at_least(tree, &[key, &[0]].concat(), None).await?;
            }
        }

        Ok(Some(next))
    }
}
