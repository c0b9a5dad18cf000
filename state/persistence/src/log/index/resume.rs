//! Opens a log from its last checkpoint, or rebuilds the index if there is no usable one.
//!
//! A checkpoint is used only if the log still has the history and the files that it covers. The
//! later segments are then read as usual, whichever release has written them. Anything doubtful
//! leads to a survey of the whole log, so only that survey can refuse a store.
//!
//! A *survey* reads a log's files to build its index. A *checkpoint* describes the log at the end
//! of a segment. A *manifest* is the file that has a checkpoint and lists the index files for it.

use std::mem::take;
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};

use super::checkpoint::lengths;
use super::files::{Disk, Files};
use super::lookup::prepare;
use super::manifest::{self, Checkpoint, history_before};
use super::merge::Merge;
use super::{Index, IndexCache, IndexWriter, Mark, tree};
use crate::common::error::OpenError;
use crate::common::files::segment_of;
use crate::common::record::Kind;
use crate::log::format::entry::Entry;
use crate::log::format::table;
use crate::log::scan::Found;
use crate::log::survey::{Segments, Survey};
use crate::storage::{FileInfo, Storage, StorageError, StorageErrorKind};

/// Lets a survey move journals to index files, so that a rebuild needs little memory.
pub(crate) struct Spill<'s> {
    storage: &'s mut dyn Storage,
    writer: &'s mut IndexWriter,
}

/// The reason why a checkpoint is not used.
enum Unusable {
    /// The segment after it has been retired, so all remaining segments must be read anyway.
    Outdated,
    Invalid(String),
    Failed(OpenError),
}

impl<E: Into<OpenError>> From<E> for Unusable {
    fn from(error: E) -> Self {
        match error.into() {
            OpenError::Damaged(damage) => Self::Invalid(damage.to_string()),
            error => Self::Failed(error),
        }
    }
}

fn require(is_true: bool, otherwise: &str) -> Result<(), Unusable> {
    is_true
        .then_some(())
        .ok_or_else(|| Unusable::Invalid(otherwise.into()))
}

fn unlocked(index: Mutex<Index>) -> Index {
    index.into_inner().unwrap_or_else(PoisonError::into_inner)
}

impl Survey {
    /// Like [`run`](Self::run), for a store whose index is on disk.
    ///
    /// If `may_resume` is set, it starts from the last checkpoint. Otherwise, or if that is
    /// unusable, it rebuilds the index from all segments. If the index files fill the disk, it
    /// builds the index in memory instead.
    pub(in crate::log) async fn run_indexed(
        &mut self,
        storage: &mut dyn Storage,
        files: &[FileInfo],
        cache: IndexCache,
        may_resume: bool,
    ) -> Result<(Segments, IndexWriter), OpenError> {
        let mut files = files.to_vec();
        // The reason why the index was unusable. An absent or outdated one is not a problem.
        let mut problem = None;

        if may_resume && files.iter().any(|file| file.name.is_index()) {
            let was_rebuilt = false;
            let disk = Disk::new(self.reader.clone(), cache.clone(), was_rebuilt);
            let mut writer = IndexWriter::new(disk, &files);
            let fresh_survey = self.unused();
            let spill = Spill {
                storage,
                writer: &mut writer,
            };
            problem = match self.resume(&files, spill).await {
                Ok(segments) => return Ok((segments, writer)),
                Err(Unusable::Outdated) => None,
                Err(Unusable::Invalid(reason)) => Some(reason),
                Err(Unusable::Failed(error)) => {
                    // A rebuild helps only if the index is damaged. Any other error fails the open.
                    // `recheck` repeats a failed read to tell the two apart.
                    writer.disk.recheck(storage).await;
                    Some(writer.disk.damage.get().ok_or(error)?.to_string())
                }
            };

            // The attempt may have filled a part of the index, and created or removed index files.
            files = storage.io().list().await?;
            *self = fresh_survey;
        }

        if let Some(reason) = &problem {
            crate::log_limited!(warn, reason, "rebuilding the index of a store from its log");
        }
        let was_rebuilt = problem.is_some();
        let disk = Disk::new(self.reader.clone(), cache, was_rebuilt);
        let mut writer = IndexWriter::new(disk, &files);
        let fresh_survey = self.unused();
        let members = self.members(&files).await?;
        let spill = Spill {
            storage,
            writer: &mut writer,
        };
        // Without a checkpoint, no segment is covered.
        let segments = self.run_from(&files, members, None, Some(spill)).await?;

        // `save` does not fail on a full disk, but records the error in `unsaved`.
        if writer.unsaved.is_some() && self.index.has_files() {
            // The index has filled the disk, and the log needs that space to open.
            writer.remove_all(storage).await?;
            *self = fresh_survey;
            return Ok((self.run(&files).await?, writer));
        }

        Ok((segments, writer))
    }

    /// Restores the index from its newest checkpoint, and adds the later segments. A segment is
    /// *covered* if the checkpoint includes it.
    async fn resume(&mut self, files: &[FileInfo], spill: Spill<'_>) -> Result<Segments, Unusable> {
        let (checkpoint, index_files) = spill.writer.read_manifest(files).await?;
        let last = checkpoint
            .segments
            .last()
            .map_or(0, |covered| covered.segment.into());

        // The last covered segment is included. If no segment follows it, its table must show that
        // the log ends at the checkpoint.
        let mut later = files.to_vec();
        later.retain(|file| segment_of(&file.name) >= Some(last));
        let mut members = self.members(&later).await?;

        let headers = &members.headers;
        let position = checkpoint.position;
        // A copy of a store has the same ID, but may have other entries at these positions. The
        // history tells them apart.
        let is_same_log = headers.last().is_some_and(|newest| {
            newest.store == checkpoint.store
                && history_before(&newest.histories, position) == Some(checkpoint.history)
        });
        require(is_same_log, "it belongs to another log")?;

        // The end is needed only if no segment follows, because the survey finds the end of each
        // segment that it reads.
        let (end, is_continued) = match headers.iter().find(|header| header.segment > last) {
            // The segment that followed the checkpoint has been retired.
            Some(next) if next.previous > last => return Err(Unusable::Outdated),
            Some(next) => (None, (next.previous, next.position) == (last, position)),
            None => {
                let table = self.find_table(&headers[0], Some(position)).await?;
                (table.as_ref().map(Found::end_of_table), table.is_some())
            }
        };
        require(is_continued, "the log does not continue where it ends")?;

        self.index.format = headers[0].format;
        self.restore(&checkpoint, index_files).await?;
        // The first of these segments can seem to lack its predecessor, because the earlier ones
        // were left out. `check_covered` checks them instead.
        members.missing = None;
        let mut segments = self
            .run_from(files, members, Some((last, end)), Some(spill))
            .await?;
        self.check_covered(&checkpoint, files, &mut segments.strays)?;
        Ok(segments)
    }

    async fn restore(&mut self, checkpoint: &Checkpoint, files: Files) -> Result<(), StorageError> {
        let index = &mut self.index;
        index.next_number = checkpoint.next_number;
        index.oldest = checkpoint.oldest;
        for covered in &checkpoint.segments {
            index.begin(covered.segment, covered.position);
            index.finish(covered.segment, covered.frame_bytes);
        }
        for (number, name, home) in &checkpoint.types {
            self.types.define(*number, name.clone(), *home);
        }
        let paging = &mut index.paging;
        paging.files = Some(files.clone());
        paging.end = checkpoint.next_number;
        paging.usage = checkpoint.usage.clone();
        paging.evicted = checkpoint.journals as usize;
        for (number, journal) in files.resident().await? {
            index.load(number, journal);
        }
        Ok(())
    }

    /// Compares the segments that were not read with the checkpoint.
    ///
    /// It adds the leftover files of retired segments to `strays`, for the caller to remove. It
    /// must run after the later segments have been read, because they may have retired covered
    /// ones.
    fn check_covered(
        &mut self,
        checkpoint: &Checkpoint,
        files: &[FileInfo],
        strays: &mut Vec<u64>,
    ) -> Result<(), Unusable> {
        let mut lengths = lengths(files);
        let oldest = self.index.oldest;

        // A covered segment must have its recorded length, unless it was retired since.
        let mut last = 0;
        for covered in &checkpoint.segments {
            last = covered.segment.into();
            let length = lengths.remove(&last);
            let is_intact = last < oldest || length == Some(covered.file_length);
            require(is_intact, "a log file has changed since it was indexed")?;
            if length.is_none() {
                self.index.drop_finished(covered.segment);
            }
        }

        // An earlier segment that the checkpoint does not list must be a leftover of a retirement.
        for (&segment, _) in lengths.range(..last) {
            require(segment < oldest, "it lacks a log file")?;
            strays.push(segment);
        }

        let mut usage = self.index.usage();
        // The usage is what the journals need of each segment. Segment 0 stands for the journals
        // that no entry names. These names are waiting to be written again, so they need no retired
        // file.
        usage.0.remove(&0);
        require(
            !usage.needs_before(oldest),
            "it refers to a retired log file",
        )
    }

    /// Loads the journals that are about to change, with the events that will.
    async fn prepare(&mut self, changes: Vec<(u64, Range<u64>)>) -> Result<(), StorageError> {
        let index = Mutex::new(take(&mut self.index));
        for (number, events) in changes {
            self.cancellation.check()?;
            prepare(&index, number, events).await?;
        }
        self.index = unlocked(index);
        Ok(())
    }

    pub(in crate::log) async fn prepare_table(&mut self, table: &[u8]) -> Result<(), StorageError> {
        let mut changes = Vec::new();
        let end = self.index.paging.end;
        if self.index.has_files() {
            table::mentions(0, table, &mut |mention| {
                changes
                    .extend((mention.journal < end).then_some((mention.journal, mention.events)));
            });
        }
        Box::pin(self.prepare(changes)).await
    }

    pub(in crate::log) async fn prepare_frame(
        &mut self,
        mut body: &[u8],
    ) -> Result<(), StorageError> {
        let mut deferred = Deferred::default();
        while self.index.has_files()
            && let Some((entry, _)) = Entry::take(&mut body)
        {
            deferred.push(&entry, 0, 0);
        }
        Box::pin(self.prepare(deferred.changes(self.index.paging.end))).await
    }

    /// Applies the entries of a scan. Returns the offset of a malformed one.
    pub(in crate::log) async fn apply(
        &mut self,
        deferred: Deferred,
    ) -> Result<Option<u64>, StorageError> {
        Box::pin(self.prepare(deferred.changes(self.index.paging.end))).await?;
        let malformed = deferred
            .entries()
            .find(|(mark, records)| self.index.read(*mark, records).is_none());
        Ok(malformed.map(|(mark, _)| mark.offset.into()))
    }

    /// Moves the journals to an index file if they need too much memory.
    ///
    /// The survey calls this between two segments. `files_left` is only for the log message.
    pub(in crate::log) async fn spill(
        &mut self,
        spill: &mut Spill<'_>,
        files_left: usize,
    ) -> Result<(), StorageError> {
        let Spill { storage, writer } = spill;
        // The share is this store's part of a memory limit that several stores can have in common.
        writer.share.set(self.index.paging.changed_bytes);
        if !writer.share.is_exceeded() {
            return Ok(());
        }

        // A missing table is written later, but can only be encoded from memory.
        self.encode_missing_tables();

        let journals = self.index.len();
        crate::log_limited!(info, journals, files_left, "building the index of a store");
        writer.sweep_or_warn(*storage).await;
        // The writer expects the index behind a lock. After an error, the survey is abandoned, so
        // the index need not be put back.
        let index = Mutex::new(take(&mut self.index));
        // There is no checkpoint, because the survey has not reached the end of the log.
        writer.save(*storage, &index, None).await?;

        // The index is complete without the merge, so a full disk only ends the merge.
        let of_all_files = false;
        if let Some(mut merge) = Merge::start(&index, of_all_files).await? {
            while let Some(step) = merge.next().await? {
                self.cancellation.check()?;
                match writer.run(*storage, &index, &step).await {
                    Err(error) if error.kind == StorageErrorKind::Full => break,
                    result => result?,
                }
            }
        }

        self.index = unlocked(index);
        Ok(())
    }

    fn encode_missing_tables(&mut self) {
        for segment in &mut self.untabled {
            let touched = &mut segment.touched;
            if touched.table.is_none() {
                let number = segment.number as u32;
                let mut body = Vec::new();
                table::encode(&self.index, &self.types, number, touched, 0, &mut body);
                touched.table = Some(body);
            }
        }
    }
}

impl IndexWriter {
    /// Continues from the newest manifest that is intact and has all its files.
    ///
    /// Returns its checkpoint and its index files, and makes it this writer's current manifest.
    async fn read_manifest(
        &mut self,
        files: &[FileInfo],
    ) -> Result<(Arc<Checkpoint>, Files), Unusable> {
        // The files are sorted by name, and the generation in a name has a fixed width.
        for FileInfo { name, length } in files.iter().rev() {
            if manifest::generation_of(name).is_none() {
                continue;
            }

            // A crash can leave a partial manifest. The previous one is then still valid.
            let bytes = self.disk.read(name, 0, *length).await?;
            let Some((checkpoint, trees)) = manifest::decode(&bytes) else {
                continue;
            };

            let needed: Vec<_> = trees
                .iter()
                .map(|tree| FileInfo {
                    name: tree::file_of(tree.id),
                    length: tree.length(),
                })
                .collect();
            // This compares the lengths too, so a truncated file counts as missing.
            if needed.iter().all(|file| files.contains(file)) {
                let checkpoint = Arc::new(checkpoint);
                // A new writer treats all index files as obsolete, and would remove these.
                self.obsolete.retain(|(obsolete, _)| {
                    obsolete != name && needed.iter().all(|file| file.name != *obsolete)
                });
                self.manifest = Some((name.clone(), checkpoint.clone()));
                return Ok((checkpoint, Files::new(&self.disk, trees)));
            }
        }

        Err(Unusable::Invalid(
            "an index file is missing or damaged".into(),
        ))
    }
}

/// The entries of a scan, which cannot wait for the index files itself.
#[derive(Default)]
pub(crate) struct Deferred {
    marks: Vec<Mark>,
    /// The records of the entries that name a journal.
    records: Vec<u8>,
}

impl Deferred {
    pub(crate) fn push(&mut self, entry: &Entry<'_>, segment: u32, offset: u64) {
        self.marks.push(Mark::new(entry, segment, offset));
        if entry.kind == Kind::Journal {
            self.records.extend_from_slice(entry.records);
        }
    }

    fn entries(&self) -> impl Iterator<Item = (Mark, &[u8])> {
        let mut rest = &self.records[..];
        self.marks.iter().map(move |mark| {
            let length = if mark.kind == Kind::Journal {
                mark.length
            } else {
                0
            };
            let (records, later) = rest.split_at(length as usize);
            rest = later;
            (*mark, records)
        })
    }

    /// Returns the changes of the journals below the number `end`, in the order of the files.
    fn changes(&self, end: u64) -> Vec<(u64, Range<u64>)> {
        let filed = self
            .entries()
            .filter(|(mark, _)| mark.kind.is_of_a_journal() && mark.subject < end);
        let mut changes: Vec<_> = filed
            .map(|(mark, records)| (mark.subject, mark.changes(records)))
            .collect();
        changes.sort_by_key(|(number, _)| *number);
        changes
    }
}
