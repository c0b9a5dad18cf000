//! [`IndexCache`]: one limit for the memory of the indexes of many stores.
//!
//! A quarter of it holds blocks of index files. The rest holds the journals that have changed since
//! the last checkpoint of their store. All other thresholds follow from the limit, so a tiny cache
//! exercises everything with little data.

use std::collections::HashMap;
use std::fmt;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;

use super::tree::Block;

/// The memory that a cached block needs in addition to its bytes.
const BLOCK_OVERHEAD: usize = 96;

/// The memory of the stores that keep their index on disk. Not part of the public API.
#[derive(Clone)]
pub struct IndexCache(Arc<Cache>);

struct Cache {
    bytes: usize,
    blocks: Mutex<Blocks>,
    /// The sum and the number of all shares.
    changed: AtomicUsize,
    stores: AtomicUsize,
}

/// The ID of a file, and an offset in it.
type Place = (u64, u64);

/// An approximate LRU cache. A block is dropped if it was not used during a whole generation.
#[derive(Default)]
struct Blocks {
    young: HashMap<Place, Block>,
    young_bytes: usize,
    old: HashMap<Place, Block>,
}

impl IndexCache {
    /// Creates a cache of about this size.
    #[must_use]
    pub fn new(bytes: u64) -> Self {
        Self(Arc::new(Cache {
            bytes: usize::try_from(bytes).unwrap_or(usize::MAX),
            blocks: Mutex::default(),
            changed: AtomicUsize::new(0),
            stores: AtomicUsize::new(0),
        }))
    }

    /// Returns the size at which a block ends.
    pub(super) fn block_bytes(&self) -> usize {
        (self.0.bytes / 256).clamp(64, 4096)
    }

    /// Returns the number of journals that a pass over all of them reads at a time.
    pub(super) fn page(&self) -> usize {
        (self.0.bytes / 1024).clamp(2, super::PAGE)
    }

    /// Returns the size up to which an index gets no files.
    pub(super) fn small_bytes(&self) -> usize {
        self.0.bytes / 1024
    }

    pub(super) fn get(&self, place: Place) -> Option<Block> {
        let mut blocks = self.0.blocks.locked();
        if let Some(block) = blocks.young.get(&place) {
            return Some(block.clone());
        }
        let block = blocks.old.remove(&place)?;
        drop(blocks);
        self.insert(place, block.clone());
        Some(block)
    }

    pub(super) fn insert(&self, place: Place, block: Block) {
        let mut blocks = self.0.blocks.locked();
        let bytes = block.size() + BLOCK_OVERHEAD;
        if blocks.young.insert(place, block).is_none() {
            blocks.young_bytes += bytes;
        }
        if blocks.young_bytes > self.0.bytes / 8 {
            let unused = std::mem::take(&mut *blocks);
            blocks.old = unused.young;
            // The unused blocks are freed without the lock.
            drop(blocks);
        }
    }
}

/// The memory that a checkpoint of one store would free.
pub(super) struct Share {
    cache: IndexCache,
    bytes: usize,
}

impl Share {
    pub(super) fn new(cache: IndexCache) -> Self {
        cache.0.stores.fetch_add(1, Relaxed);
        Self { cache, bytes: 0 }
    }

    pub(super) fn set(&mut self, bytes: usize) {
        if bytes != self.bytes {
            let difference = bytes.wrapping_sub(self.bytes);
            self.cache.0.changed.fetch_add(difference, Relaxed);
            self.bytes = bytes;
        }
    }

    /// Returns whether the stores together are above their allowance, and this one is above an
    /// equal part of it. Idle stores keep what they have, so the sum can reach twice the allowance.
    pub(super) fn is_exceeded(&self) -> bool {
        let cache = &self.cache.0;
        let allowance = cache.bytes / 8 * 3;
        self.bytes > self.cache.small_bytes()
            && cache.changed.load(Relaxed) > allowance
            && self.bytes > allowance / cache.stores.load(Relaxed)
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.set(0);
        self.cache.0.stores.fetch_sub(1, Relaxed);
    }
}

impl fmt::Debug for IndexCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "IndexCache({} bytes)", self.0.bytes)
    }
}
