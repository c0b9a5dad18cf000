//! The log: one sequence of entries for all journals of a store, in segments.
//!
//! | file | subject |
//! |---|---|
//! | `format/` | the file formats |
//! | `scan` | which bytes of a segment are valid, torn or damaged (pure) |
//! | `chain` | which segments belong to the log (pure) |
//! | `end` | whether the log has lost its end |
//! | `survey` | reads the files of a log without changing them |
//! | `opening` | opens a log for writing |
//! | `batch` | lets a replica write many frames with one sync |
//! | `gap` | which files of a replica are valid while it lacks retired segments |
//! | `commit` | writes a group of appends as one frame |
//! | `compose` | checks appends, and turns them into entries |
//! | `segment` | starts and finishes segments |
//! | `index/` | where the entries of each journal are |
//! | `sparse` | the map that holds the journals of the index |
//! | `read` | reads the events of one journal |
//! | `prefetch` | fetches scattered entries in batches |
//! | `retention` | which segment to retire next (pure) |
//! | `tidy` | compaction: copies the live data of a segment, and retires it |
//! | `view` | a read-only view of a log |
//! | `verify` | verifies the checksums of a whole segment |
//! | `scrub` | verifies all finished segments in the background |
//! | `damages` | the damage that was found since the log was opened |
//! | `hold` | retains files for backups, replicas and followers |
//!
//! Rules:
//!
//! - One task writes. It writes a frame only after the previous one is synced, so a frame proves
//!   that all earlier frames are durable.
//! - An entry reaches the index only once it is durable, so readers never see data that a power cut
//!   could undo.
//! - Opening changes an old segment only after the new segment is durable. The new segment records
//!   where the old one ends.

pub(crate) mod batch;
mod chain;
mod commit;
pub(crate) mod compose;
mod damages;
pub(crate) mod end;
pub(crate) mod format;
pub(crate) mod gap;
mod hold;
pub(crate) mod index;
mod opening;
pub(crate) mod prefetch;
pub(crate) mod read;
mod retention;
pub(crate) mod scan;
pub(crate) mod scrub;
pub(crate) mod segment;
pub(crate) mod source;
mod sparse;
pub(crate) mod survey;
mod takeover;
#[cfg(test)]
mod tests;
pub(crate) mod tidy;
pub(crate) mod verify;
pub(crate) mod view;
pub(crate) mod written;

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{
    Arc, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard, Weak,
};
use std::time::Instant;

use self::format::frame::FrameBuilder;
pub use self::hold::Hold;
use self::index::{Disk, Index, IndexWriter};
pub(crate) use self::opening::{INTERNAL, Opening, STANDBY, is_own};
use self::segment::Segment;
pub(crate) use self::survey::OnDamage;
use crate::common::binding::JournalCache;
use crate::common::error::Damage;
use crate::common::files::file_of;
use crate::common::identity::{History, StoreId};
use crate::common::transaction::Ended;
use crate::common::types::Types;
use crate::storage::{Epoch, FileInfo, FileName, Reader, Storage, StorageError, StorageErrorKind};
use treewarden_base::sync::MutexExt;

/// The state that the writer shares with readers.
pub(crate) struct Shared {
    pub(crate) store: StoreId,
    pub(crate) reader: Arc<dyn Reader>,
    index: Mutex<Index>,
    /// It is set if the index may have files.
    pub(crate) disk: Option<Arc<Disk>>,
    types: RwLock<Types>,
    /// The holds of the readers of the log's files.
    holds: Mutex<Vec<Weak<hold::Held>>>,
    /// When a follower was last found to have no hold, although it may return.
    unheld_at: Mutex<Option<Instant>>,
    damaged: Mutex<BTreeMap<FileName, Damage>>,
    /// Held while segments are being retired.
    pub(crate) compacting: tokio::sync::Mutex<()>,
    /// It is notified when a pin of the index is dropped.
    pub(crate) unpinned: tokio::sync::Notify,
    /// Whether a conversion to rows has stopped this log. Its files can then no longer be read.
    pub(crate) is_converted: AtomicBool,
    /// The error of the last compaction, if it has failed.
    pub(crate) compaction_error: Mutex<Option<String>>,
    /// The histories and their [openings](crate::common::history), oldest first. The last one is current.
    pub(crate) histories: Vec<History>,
    /// See [`Storage::is_replicated`].
    pub(crate) is_replicated: bool,
    /// Whether the store is labeled as [internal](crate::StoreOptions::internal).
    pub(crate) is_internal: bool,
}

impl Shared {
    /// Creates the state of a log that is empty, or is about to be read.
    pub(crate) fn new(store: StoreId, reader: Arc<dyn Reader>) -> Self {
        Self {
            store,
            reader,
            index: Mutex::default(),
            disk: None,
            types: RwLock::default(),
            holds: Mutex::default(),
            unheld_at: Mutex::default(),
            damaged: Mutex::default(),
            compacting: tokio::sync::Mutex::default(),
            unpinned: tokio::sync::Notify::new(),
            is_converted: AtomicBool::new(false),
            compaction_error: Mutex::default(),
            histories: Vec::new(),
            is_replicated: false,
            is_internal: false,
        }
    }

    /// Returns the ID of this [opening](crate::common::history), which readers remember with their positions.
    pub(crate) fn opening(&self) -> u64 {
        self.histories.last().map_or(0, |last| last.id)
    }

    /// Returns the files of the log.
    pub(crate) fn files(&self) -> Vec<FileInfo> {
        let index = self.index();
        let info = |&segment: &u32| FileInfo {
            name: file_of(segment.into()),
            // Callers do not need the length, because each frame records its own.
            length: 0,
        };
        index.begun().keys().map(info).collect()
    }

    /// Locks the index. The guard must never be held during I/O.
    pub(crate) fn index(&self) -> MutexGuard<'_, Index> {
        self.index.locked()
    }

    /// Returns the damage that was found in the index files. The store has failed then.
    pub(crate) fn index_damage(&self) -> Option<&StorageError> {
        self.disk.as_ref()?.damage.get()
    }

    pub(crate) fn types(&self) -> RwLockReadGuard<'_, Types> {
        self.types.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn types_mut(&self) -> RwLockWriteGuard<'_, Types> {
        self.types.write().unwrap_or_else(PoisonError::into_inner)
    }
}

impl JournalCache for Shared {
    fn release(&self, name: &str) {
        self.index().release(name);
    }
}

/// The writer of a log.
pub(crate) struct Log {
    storage: Box<dyn Storage>,
    shared: Arc<Shared>,
    epoch: Epoch,
    segment: Segment,
    /// The position of the next entry.
    position: u64,
    frame: FrameBuilder,
    /// The index changes of the current frame. It is a field so that its allocation is reused.
    marks: Vec<index::Mark>,
    /// Whether the last frame has entries that no other frame proves.
    is_unproven: bool,
    /// Whether a segment was finished, or a segment's worth of data was deleted, since the last
    /// compaction.
    has_finished: bool,
    /// Retired segments whose files could not be removed.
    unremoved: Vec<u64>,
    ended: Option<Ended>,
    recorder: end::Recorder,
    indexer: Option<Box<IndexWriter>>,
    /// The clock for the timestamps of frames, in Unix milliseconds.
    now_ms: fn() -> u64,
}

impl Log {
    pub(crate) fn shared(&self) -> &Arc<Shared> {
        &self.shared
    }

    /// Returns the position of the next entry.
    pub(crate) fn position(&self) -> u64 {
        self.position
    }

    pub(crate) fn epoch(&self) -> Epoch {
        self.epoch
    }

    pub(crate) fn has_failed(&self) -> bool {
        matches!(self.ended, Some(Ended::Failed(_) | Ended::Fenced(_)))
    }

    /// Frees the buffers, and lets the storage release what an idle log does not need.
    pub(crate) fn release_idle(&mut self) {
        self.frame = FrameBuilder::new(self.segment.place);
        self.marks = Vec::new();
        if self.ended.is_none()
            && let Err(error) = self
                .storage
                .release_idle(&self.segment.file, self.segment.end)
        {
            tracing::warn!(%error, "failed to release the files of an idle store");
        }
    }

    /// Stops the log, because a writer on another machine has taken over.
    pub(crate) fn fence(&mut self, error: &StorageError) {
        if self.ended.is_none() {
            self.ended = Some(match error.kind {
                StorageErrorKind::Fenced => Ended::new(error.clone()),
                // See `Store::stop_writing`.
                _ => Ended::Closed,
            });
        }
    }
}
