//! Starts and finishes segments.
//!
//! The *table* is the last frame of a finished segment. It lists what the segment adds to the
//! index, including the entry offsets of each *run*, which is a series of consecutive events of one
//! journal.

use super::format::ChecksumSeed;
use super::format::frame::{FrameBuilder, FrameHead, FrameKind};
use super::format::header::{self, Header};
use super::format::table::{self, TabledRun};
use super::index::Touched;
use super::scan::Expected;
use super::{Log, Shared};
use crate::common::files::file_of;
use crate::storage::{FileName, Storage, StorageError, StorageErrorKind};

/// The segment that is being written.
#[derive(Debug)]
pub(super) struct Segment {
    pub(super) number: u64,
    pub(super) file: FileName,
    pub(super) place: ChecksumSeed,
    /// The offset of the next frame.
    pub(super) end: u64,
    /// Checksum of the last frame.
    pub(super) previous: u32,
    /// The length at which the next segment is started.
    pub(super) length: u64,
    /// Whether it has entries.
    pub(super) has_entries: bool,
}

/// A table is estimated to take one byte for this many bytes of frames.
const TABLE_SHARE: u64 = 32;

impl Segment {
    /// Returns whether a frame of this size fits. A segment accepts at least one frame of any size.
    pub(super) fn has_room(&self, bytes: u64) -> bool {
        let table = self.end / TABLE_SHARE;
        !self.has_entries || self.end + bytes + table <= self.length
    }
}

/// Creates a segment with its header. The header must be durable before any frame of the segment.
///
/// After an error, the file may exist with a partial header. Such a file counts as absent.
pub(super) async fn begin(
    storage: &mut dyn Storage,
    header: &Header,
) -> Result<Segment, StorageError> {
    let file = file_of(header.segment);
    let length = storage.io().create(&file).await?;
    let written = storage.io().append(&file, 0, &header.encode()).await;
    if let Err(error) = written {
        // Otherwise the file would make the next attempt fail.
        storage.io().remove(&file).await?;
        return Err(error);
    }
    Ok(Segment {
        number: header.segment,
        file,
        place: header.place(),
        end: header::LENGTH,
        previous: 0,
        length,
        has_entries: false,
    })
}

/// A segment whose table is about to be written.
pub(crate) struct Finished<'s> {
    pub(crate) number: u64,
    pub(crate) place: ChecksumSeed,
    pub(crate) end: Expected,
    /// The journals with entries in it.
    pub(crate) touched: &'s Touched,
}

/// Writes the table of a segment after its last frame, and releases the preallocated space. Returns
/// the locations of the segment's runs in the table. It does not sync.
///
/// A full disk is not an error here, because the next open scans a segment that has no table. The
/// result is empty then, so the index keeps the offsets in memory.
pub(crate) async fn write_table(
    storage: &mut dyn Storage,
    shared: &Shared,
    finished: &Finished<'_>,
    epoch: u64,
) -> Result<Vec<TabledRun>, StorageError> {
    let Finished { place, end, .. } = *finished;
    let mut frame = FrameBuilder::new(place);
    frame.begin(place, end.offset);

    // The runs refer to their offsets by a place in the file, so the encoder needs the place at
    // which the body starts.
    let start = end.offset + frame.len() as u64;
    let segment = finished.number as u32;
    let mut body = Vec::new();
    let runs = {
        let index = shared.index();
        let types = shared.types();
        table::encode(&index, &types, segment, finished.touched, start, &mut body)
    };

    frame.body().append(&mut body);
    // `finish` computes the checksum and the length. A table has no entries, and so no time.
    let (bytes, _) = frame.finish(FrameHead {
        checksum: 0,
        length: 0,
        count: 0,
        position: end.position,
        epoch,
        previous: end.previous,
        kind: FrameKind::Table,
        time_ms: 0,
    });

    // The trailer ends the file, so that an open finds the table without a scan.
    let mut bytes = bytes.to_vec();
    let at = end.offset + bytes.len() as u64;
    bytes.extend_from_slice(&table::trailer(place, end.offset, at));

    let file = file_of(finished.number);
    // Truncate first, so that no bytes of a torn tail remain after the table.
    let written = match storage.io().truncate(&file, end.offset).await {
        Ok(()) => storage.io().append(&file, end.offset, &bytes).await,
        failed => failed,
    };

    match written {
        Ok(()) => Ok(runs),
        Err(error) if error.kind == StorageErrorKind::Full => {
            tracing::warn!(%file, %error, "failed to write the index table of a log file; the next open scans that file");
            Ok(Vec::new())
        }
        Err(error) => Err(error),
    }
}

/// Drops the in-memory offsets of these runs, because a table has them now.
pub(crate) fn use_table(shared: &Shared, runs: Vec<TabledRun>) {
    let mut index = shared.index();
    for TabledRun { journal, run, at } in runs {
        index.use_table(journal, run, at);
    }
}

impl Log {
    /// Continues in a new segment with this format version.
    ///
    /// # Errors
    ///
    /// After [`Full`](crate::storage::StorageErrorKind::Full), the log continues in the current
    /// segment once there is space.
    pub(super) async fn roll(&mut self, format: u32) -> Result<(), StorageError> {
        let header = Header {
            format,
            store: self.shared.store,
            segment: self.segment.number + 1,
            previous: self.segment.number,
            position: self.position,
            epoch: self.epoch.0,
            oldest: self.shared.index().oldest,
            histories: self.shared.histories.clone(),
        };
        let next = begin(&mut *self.storage, &header).await?;
        // A barrier is not enough. Replicas and backups see the segment from now on, so no later
        // owner may reuse its number.
        self.storage.io().sync().await?;
        self.finish_segment().await?;
        let finished = std::mem::replace(&mut self.segment, next);
        {
            let mut index = self.shared.index();
            index.finish(finished.number as u32, finished.end - header::LENGTH);
            index.format = format;
            index.begin(self.segment.number as u32, self.position);
        }
        self.has_finished = true;
        Box::pin(self.checkpoint()).await
    }

    /// Removes obsolete segments.
    pub(super) async fn remove(&mut self, segments: Vec<u64>) -> Result<(), StorageError> {
        for segment in segments {
            self.storage.io().remove(&file_of(segment)).await?;
        }
        Ok(())
    }

    /// Removes the files of retired segments, including those whose removal has failed before.
    pub(super) async fn remove_retired(&mut self, retired: Vec<u64>) -> Result<(), StorageError> {
        self.unremoved.extend(retired);
        while let Some(&segment) = self.unremoved.first() {
            match self.storage.io().remove(&file_of(segment)).await {
                Err(error) if error.kind != StorageErrorKind::NotFound => return Err(error),
                _ => self.unremoved.remove(0),
            };
        }
        Ok(())
    }

    /// Durably removes a file that is not a segment.
    pub(crate) async fn remove_file(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.storage.io().remove(file).await?;
        self.storage.io().sync().await
    }

    /// Returns whether a segment was finished since the last call, so that compaction may be due.
    pub(crate) fn take_finished(&mut self) -> bool {
        std::mem::take(&mut self.has_finished)
    }

    /// Writes the table of the current segment.
    pub(super) async fn finish_segment(&mut self) -> Result<(), StorageError> {
        let touched = self.shared.index().take_touched();
        let finished = Finished {
            number: self.segment.number,
            place: self.segment.place,
            end: Expected {
                offset: self.segment.end,
                position: self.position,
                previous: self.segment.previous,
            },
            touched: &touched,
        };
        let storage = &mut *self.storage;
        let runs = write_table(storage, &self.shared, &finished, self.epoch.0).await?;
        use_table(&self.shared, runs);
        Ok(())
    }
}
