//! Restores a backup, up to a restore point, into a store with a new identity.
//!
//! Checksums include the identity of the store, so every frame is read, verified and written again.
//! A marker file prevents the store from being opened until the restore is complete.

use std::sync::Arc;

use super::manifest::Kept;
use super::out::Out;
use super::place::{self, list};
use super::reading::{End, Reading};
use super::{BackupError, Moment, Progress, guard};
use crate::common::files::{RESTORING, file_of};
use crate::common::identity::{StoreId, new_store_id};
use crate::log::format::ChecksumSeed;
use crate::log::format::entry::Entry;
use crate::log::format::frame::{FrameBuilder, FrameHead};
use crate::log::format::header::Header;
use crate::log::scan::Expected;
use crate::log::segment::{Finished, use_table, write_table};
use crate::log::survey::{OnDamage, start_of, take_over};
use crate::log::{Log, Opening, Shared, is_own};
use crate::pool::block_on;
use crate::storage::closing::claim;
use crate::storage::{Epoch, FileName, Storage, StorageError};

/// The result of a restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Written {
    pub(crate) store: StoreId,
    pub(crate) position: u64,
    pub(crate) written_ms: u64,
    pub(crate) bytes: u64,
    /// The first segment that was needed. Only earlier restore points need the segments before it.
    pub(crate) first: u64,
    pub(crate) skipped: Option<FileName>,
}

/// Restores the backup up to `moment` into `storage`, as a store with a new ID.
pub(crate) fn run(
    backup: &mut dyn Storage,
    mut storage: Box<dyn Storage>,
    moment: Moment,
    progress: &mut dyn FnMut(Progress),
) -> Result<Written, BackupError> {
    let found = place::find(backup)?;
    let manifest = found.manifest.ok_or(BackupError::NoBackup)?;
    // A cut is the record of a finished backup run. Without one, the first run is incomplete.
    if manifest.cuts.is_empty() {
        return Err(BackupError::NoBackup);
    }
    let reading = Reading {
        reader: backup.reader(),
        manifest: &manifest,
    };
    let last = reading.segment_of(moment)?;
    let mut end = reading.end(last, moment)?;
    // The members are the segments that the restored log needs, from the oldest to `last`.
    let members = reading.members(last, &end, moment)?;
    if end.written_ms == 0 {
        // No entry of the last segment is restored, so the time comes from the earlier segments.
        let before = members.iter().rev().skip(1).map(|(kept, _)| kept.latest_ms);
        end.written_ms = before.max().unwrap_or_default();
    }

    // A restore never overwrites the files of a store or a backup. Other files may be present.
    let existing = list(&mut *storage).map_err(BackupError::Store)?;
    if let Some(file) = existing.into_iter().find(|file| is_own(&file.name)) {
        return Err(BackupError::NotEmpty { file: file.name });
    }
    let store = new_store_id()?;

    // `mark` claims the storage, and creates a marker that prevents a partial restore from being
    // opened.
    mark(&mut *storage).map_err(BackupError::Store)?;
    let mut writing = Writing {
        shared: Arc::new(Shared::new(store, storage.reader())),
        storage: &mut *storage,
        end,
        // The seed is a placeholder, because each frame starts with that of its segment.
        frame: FrameBuilder::new(ChecksumSeed::new(store, 0)),
        buffer: Vec::new(),
        bytes: 0,
    };
    for (kept, header) in &members {
        writing.restore_segment(&reading, kept, header)?;
        progress(Progress {
            file: file_of(kept.segment),
            bytes: writing.bytes,
        });
    }
    let bytes = writing.bytes;
    // The segments must be durable before the marker is removed.
    storage.sync().map_err(BackupError::Store)?;

    // `finish` opens the log once to start its new history, and then removes the marker.
    finish(storage)?;
    Ok(Written {
        store,
        position: end.position,
        written_ms: end.written_ms,
        bytes,
        first: members.first().map_or(0, |(kept, _)| kept.segment),
        skipped: found.broken,
    })
}

/// Creates the marker that prevents the store from being opened.
fn mark(storage: &mut dyn Storage) -> Result<(), StorageError> {
    claim(storage, Epoch(0))?;
    storage.create(&marker())?;
    storage.truncate(&marker(), 0)?;
    storage.sync()
}

fn marker() -> FileName {
    FileName::new(RESTORING).expect("a valid name")
}

/// Opens the log once to start its new history, and then removes the marker.
fn finish(storage: Box<dyn Storage>) -> Result<(), BackupError> {
    let opening = Opening {
        on_damage: OnDamage::Refuse,
        reads_all: false,
        begins_history: true,
        is_restoring: true,
        is_internal: false,
        token: None,
        index_cache: None,
    };
    let (mut log, _) = Log::open(storage, opening)?;
    let closed = block_on(log.close()).and_then(|()| block_on(log.remove_file(&marker())));
    closed.map_err(BackupError::Store)
}

/// Writes the segments of the restored store.
struct Writing<'w> {
    storage: &'w mut dyn Storage,
    shared: Arc<Shared>,
    end: End,
    frame: FrameBuilder,
    buffer: Vec<u8>,
    bytes: u64,
}

impl Writing<'_> {
    /// Writes one segment under the ID of the new store, followed by its index table, which lists
    /// the entries of the segment by journal.
    fn restore_segment(
        &mut self,
        backup: &Reading<'_>,
        kept: &Kept,
        header: &Header,
    ) -> Result<(), BackupError> {
        let file = file_of(kept.segment);
        self.storage.create(&file).map_err(BackupError::Store)?;
        let new = Header {
            store: self.shared.store,
            ..header.clone()
        };
        self.shared.index().format = new.format;

        let end = self.rewrite_frames(backup, kept, header, &new)?;
        self.bytes += end.offset;

        // The table describes the restored entries, which can be fewer than the original ones.
        let shared = &self.shared;
        let touched = shared.index().take_touched();
        let finished = Finished {
            number: kept.segment,
            place: new.place(),
            end,
            touched: &touched,
        };
        let written = block_on(write_table(self.storage, shared, &finished, header.epoch));
        use_table(shared, written.map_err(BackupError::Store)?);
        Ok(())
    }

    /// Writes the header `new` and the segment's frames up to the restore point, and adds their
    /// entries to the index. Returns the end of the last frame.
    fn rewrite_frames(
        &mut self,
        backup: &Reading<'_>,
        kept: &Kept,
        header: &Header,
        new: &Header,
    ) -> Result<Expected, BackupError> {
        let file = file_of(kept.segment);
        let place = new.place();
        let limit = self.end.position;
        let shared = &self.shared;
        let frame = &mut self.frame;
        let mut out = Out::new(self.storage, &file, 0, &mut self.buffer);
        out.put(0, &new.encode());

        let mut expected = start_of(new);
        let mut is_internal = false;
        backup.scan(kept, header, |found| {
            is_internal |= guard::names_internal_journal(found);

            // The restore point can be inside a frame, which then keeps only its first entries.
            let entries = limit.saturating_sub(expected.position);
            let entries = entries.min(found.head.count.into());
            let is_past_end = entries == 0 && found.head.count > 0;
            // Frames after the restore point are skipped, but the scan still verifies them. After a
            // shortened or skipped frame, the positions differ, which also skips frames without
            // entries.
            if is_past_end || found.head.position != expected.position {
                return Some(());
            }

            // Entries keep their offsets. Only the checksums change.
            let offset = expected.offset;
            frame.begin(place, offset);
            let mut body = found.body();
            for _ in 0..entries {
                let (entry, _) = Entry::take(&mut body)?;
                let offset = frame.push(&entry);
                let mut index = shared.index();
                let mut types = shared.types_mut();
                take_over(&mut index, &mut types, &entry, kept.segment as u32, offset)?;
            }

            // Each frame contains the checksum of its predecessor, which has changed too.
            let head = FrameHead {
                previous: expected.previous,
                ..found.head
            };
            let (bytes, checksum) = frame.finish(head);
            out.put(offset, bytes);
            expected = Expected {
                offset: offset + bytes.len() as u64,
                position: expected.position + entries,
                previous: checksum,
            };
            Some(())
        })?;
        // An internal journal is the Raft log of one node's volumes, which cannot restore the data
        // of the cluster. The marker stays, so the partial store cannot be opened.
        if is_internal {
            return Err(BackupError::Internal);
        }

        out.flush();
        out.result.map_err(BackupError::Store)?;
        Ok(expected)
    }
}
