//! [`Windows`]: a cache of aligned parts of packs, so that small blocks share requests to object
//! storage.
//!
//! A pack has its blocks roughly in the order of their ranges, and readers follow that order. They
//! therefore need about two windows for each backup of the chain.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::OnceCell;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use super::archive::Archive;
use super::error::Result;
use super::format::Block;
use super::names::Name;

/// The memory for the windows of one backup, in bytes.
const CAPACITY: u64 = 32 << 20;
/// Transferring this many bytes takes about as long as a further request.
const LENGTH_MAX: u64 = 1 << 20;
/// The cache is emptied after this time, because a node keeps the backup that it has restored.
const KEPT: Duration = Duration::from_secs(60);

/// A pack, and the offset of a window in it.
type Key = (Name, u64);
type Window = Arc<OnceCell<Vec<u8>>>;
/// The least recently used window is first.
type Recent = Mutex<VecDeque<(Key, Window)>>;

pub(super) struct Windows {
    length: u64,
    recent: Arc<Recent>,
}

impl Windows {
    /// Creates the cache for a chain of this many backups.
    pub(super) fn new(links: usize) -> Self {
        Self {
            length: LENGTH_MAX.min(CAPACITY / (2 * links.max(1) as u64)),
            recent: Arc::default(),
        }
    }

    /// Returns whether a block is small enough to share a window with others.
    pub(super) fn suit(&self, block: Block) -> bool {
        block.length() <= self.length / 4
    }

    /// Returns the bytes of a range, or fewer if the pack ends. They are not verified.
    pub(super) async fn read(
        &self,
        archive: &Archive,
        pack: Name,
        range: Range<u64>,
    ) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let first = range.start - range.start % self.length;
        for start in (first..range.end).step_by(self.length as usize) {
            let window = self.window((pack, start));
            let fetch = || archive.read(pack, start..start.saturating_add(self.length));
            let window = window.get_or_try_init(fetch).await?;
            let within = |offset: u64| (offset.saturating_sub(start) as usize).min(window.len());
            bytes.extend_from_slice(&window[within(range.start)..within(range.end)]);
        }
        Ok(bytes)
    }

    /// Discards the windows of a damaged pack, so that a retry sees a repair.
    pub(super) fn forget(&self, pack: Name) {
        self.recent.locked().retain(|(key, _)| key.0 != pack);
    }

    fn window(&self, key: Key) -> Window {
        let mut recent = self.recent.locked();
        if recent.is_empty() {
            task::detach(expire(Arc::downgrade(&self.recent)));
        }
        let cached = recent.iter().position(|(other, _)| *other == key);
        let cached = cached.and_then(|at| recent.remove(at));
        let window = cached.map(|(_, window)| window).unwrap_or_default();
        if recent.len() as u64 >= CAPACITY / self.length {
            recent.pop_front();
        }
        recent.push_back((key, window.clone()));
        window
    }
}

async fn expire(recent: Weak<Recent>) {
    tokio::time::sleep(KEPT).await;
    if let Some(recent) = recent.upgrade() {
        recent.locked().clear();
    }
}

#[cfg(test)]
mod tests {
    use super::super::names::{Id, Kind};
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn memory_is_bounded_and_released() {
        let id = Id {
            number: 1,
            at_ms: 0,
        };
        let pack = Name {
            id,
            chain: id,
            kind: Kind::Pack(0),
        };
        let windows = Windows::new(1);
        let used = windows.window((pack, 0));
        for start in 1..100 {
            windows.window((pack, start));
            assert!(Arc::ptr_eq(&used, &windows.window((pack, 0))));
        }
        assert_eq!(
            windows.recent.locked().len() as u64 * windows.length,
            CAPACITY
        );
        tokio::time::sleep(2 * KEPT).await;
        assert!(windows.recent.locked().is_empty());
    }
}
