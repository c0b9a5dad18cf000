//! Begins and finishes segments.

use super::format::ChecksumSeed;
use super::format::frame::{FrameBuilder, FrameHead, Holds};
use super::format::header::{self, Header};
use super::format::table::{self, TabledRun};
use super::index::Touched;
use super::scan::Expected;
use super::{Log, Shared, file_of};
use crate::storage::{FileName, Storage, StorageError, StorageErrorKind};

/// The segment that is being written.
#[derive(Debug)]
pub(super) struct Segment {
    pub(super) number: u64,
    pub(super) file: FileName,
    pub(super) place: ChecksumSeed,
    /// Where the next frame goes.
    pub(super) end: u64,
    /// Checksum of the last frame.
    pub(super) previous: u32,
    /// From this length on another segment is begun.
    pub(super) length: u64,
    /// Whether it has entries.
    pub(super) has_entries: bool,
}

/// A table takes about this many bytes for each entry.
const TABLE_SHARE: u64 = 32;

impl Segment {
    /// Whether a frame of so many bytes still belongs here. A segment takes at least one, however large.
    pub(super) fn has_room(&self, bytes: u64) -> bool {
        let table = self.end / TABLE_SHARE;
        !self.has_entries || self.end + bytes + table <= self.length
    }
}

/// Creates a segment with its header. That has to be durable before anything that is written to it.
///
/// After an error the file may exist with a part of its header: as if it did not.
pub(super) async fn begin(
    storage: &mut dyn Storage,
    header: &Header,
) -> Result<Segment, StorageError> {
    let file = file_of(header.segment);
    let length = storage.io().create(&file).await?;
    let written = storage.io().append(&file, 0, &header.encode()).await;
    if let Err(error) = written {
        // Otherwise it would stand in the way of the next attempt.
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

/// A segment that gets its table.
pub(crate) struct Finished<'s> {
    pub(crate) number: u64,
    pub(crate) place: ChecksumSeed,
    pub(crate) end: Expected,
    /// The journals with entries in it.
    pub(crate) touched: &'s Touched,
}

/// Writes the table of a segment behind its last frame, and cuts what was reserved. Returns where the runs of the segment are in it.
///
/// Without a table the segment is scanned when the store is opened, so a full disk is no error here.
pub(crate) async fn write_table(
    storage: &mut dyn Storage,
    shared: &Shared,
    finished: &Finished<'_>,
    epoch: u64,
) -> Result<Vec<TabledRun>, StorageError> {
    let Finished { place, end, .. } = *finished;
    let mut frame = FrameBuilder::new(place);
    frame.begin(place, end.offset);
    let start = end.offset + frame.len() as u64;
    let segment = finished.number as u32;
    let mut body = Vec::new();
    let runs = {
        let (index, types) = (shared.index(), shared.types());
        table::encode(&index, &types, segment, finished.touched, start, &mut body)
    };
    frame.body().append(&mut body);
    let (bytes, _) = frame.finish(FrameHead {
        checksum: 0,
        length: 0,
        count: 0,
        position: end.position,
        epoch,
        previous: end.previous,
        holds: Holds::Table,
        time_ms: 0,
    });
    let mut bytes = bytes.to_vec();
    let at = end.offset + bytes.len() as u64;
    bytes.extend_from_slice(&table::trailer(place, end.offset, at));
    let file = file_of(finished.number);
    // Nobody must find the old bytes of a torn tail behind the table.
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

/// The offsets of these runs are in a table now, and need no memory.
pub(crate) fn use_table(shared: &Shared, runs: Vec<TabledRun>) {
    let mut index = shared.index();
    for TabledRun { journal, run, at } in runs {
        index.use_table(journal, run, at);
    }
}

impl Log {
    /// Goes on in another segment, which has this format version.
    ///
    /// # Errors
    ///
    /// [`Full`](crate::storage::StorageErrorKind::Full): the log goes on in this one when there is room.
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
        // No mere barrier: copies and backups see it from here on, and no later owner may use its number again.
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

    /// Removes segments that nobody needs.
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

    /// Removes a file that is no segment.
    pub(crate) async fn remove_file(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.storage.io().remove(file).await?;
        self.storage.io().sync().await
    }

    /// Whether a segment was finished since the last call, so that there may be something to tidy up.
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
