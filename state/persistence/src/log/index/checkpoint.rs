//! What the log's writer does for an index on disk: it loads journals before it changes them, and
//! takes a checkpoint at the end of each segment.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;

use super::Entries;
use super::files::OnMiss;
use super::groups::changed_by;
use super::lookup::prepare;
use super::manifest::{Checkpoint, Covered, history_before};
use super::paging::JOURNAL_BYTES;
use crate::common::error::AppendError;
use crate::common::files::segment_of;
use crate::common::index_step::Step;
use crate::common::record::Kind;
use crate::common::transaction::{Committed, Outcome, Target, Write};
use crate::log::format::header;
use crate::log::{Log, Shared};
use crate::storage::{FileInfo, StorageError, StorageErrorKind};

/// A longer log gets index files however few journals it has, so that it opens quickly.
const SEGMENTS_MAX: usize = 16;
/// A run of a scanned segment keeps up to this many offsets in the index.
const OFFSETS_MAX: usize = 32;

/// Returns the length of each segment's file.
pub(super) fn lengths(files: &[FileInfo]) -> BTreeMap<u64, u64> {
    let length = |file: &FileInfo| Some((segment_of(&file.name)?, file.length));
    files.iter().filter_map(length).collect()
}

impl Log {
    /// Returns whether the changed journals need too much memory.
    pub(in crate::log) fn is_checkpoint_due(&mut self) -> bool {
        self.indexer.as_mut().is_some_and(|indexer| {
            indexer.share.set(self.shared.index().paging.changed_bytes);
            indexer.share.is_exceeded()
        })
    }

    /// Returns whether the index is worth having files, and they are behind the log.
    fn wants_checkpoint(&self) -> bool {
        self.indexer.as_ref().is_some_and(|indexer| {
            let index = self.shared.index();
            let bytes = (index.len() * JOURNAL_BYTES).max(index.paging.changed_bytes);
            let is_large =
                bytes > indexer.disk.cache.small_bytes() || index.finished.len() > SEGMENTS_MAX;
            let saved = indexer
                .manifest
                .as_ref()
                .map_or(0, |(_, manifest)| manifest.position);
            (is_large || index.has_files()) && saved < self.position
        })
    }

    /// Returns whether [`prepare`](Self::prepare) has nothing to do for a write.
    pub(in crate::log) fn is_prepared(&self, write: &Write) -> bool {
        let is_addition = matches!(write.kind, Kind::Events | Kind::State | Kind::Snapshot);
        matches!(&write.target, Target::Named(it) if is_addition && self.shared.is_loaded(it))
    }

    /// Loads everything that a write can change. It stays in memory until the next checkpoint, or
    /// as long as the write exists.
    pub(in crate::log) async fn prepare(&mut self, write: &Write) -> Result<(), StorageError> {
        let (number, kind) = match &write.target {
            Target::Log => return Ok(()),
            Target::Copy { journal, .. } => (*journal, write.kind),
            Target::Named(binding) => {
                self.shared.load(binding, OnMiss::Read).await?;
                match (self.shared.index().find(&binding.name), write.kind) {
                    (Some(number), Kind::Erased) => (number, Kind::Erased),
                    (Some(number), Kind::Deleted | Kind::Journal) => (number, Kind::Deleted),
                    _ => return Ok(()),
                }
            }
        };
        let events = changed_by(kind, write.sequence, write.count);
        prepare(&self.shared.index, number, events).await
    }

    /// Brings the index files up to the end of the log, unless the index is small or the disk is
    /// full. The current segment must be empty or finished. An error must stop the log.
    pub(in crate::log) async fn checkpoint(&mut self) -> Result<(), StorageError> {
        let is_wanted = self.wants_checkpoint();
        let Some(indexer) = self.indexer.as_mut().filter(|_| is_wanted) else {
            return Ok(());
        };
        for segment in std::mem::take(&mut indexer.scanned) {
            self.shared.adopt_table(segment).await?;
        }
        let mut lengths = lengths(&self.storage.io().list().await?);
        // The next open must notice a file that was truncated in the meantime.
        let covered = indexer
            .manifest
            .as_ref()
            .map_or(&[][..], |(_, manifest)| &manifest.segments);
        lengths.extend(
            covered
                .iter()
                .map(|covered| (u64::from(covered.segment), covered.file_length)),
        );
        let checkpoint = self
            .shared
            .checkpoint(&lengths, self.segment.end - header::LENGTH);
        indexer
            .save(&mut *self.storage, &self.shared.index, checkpoint)
            .await
    }

    /// The last step of an open: removes unused index files, and saves a rebuilt index.
    pub(in crate::log) async fn open_index(
        &mut self,
        files: &[FileInfo],
    ) -> Result<(), StorageError> {
        let Some(indexer) = &mut self.indexer else {
            // They would keep the names of purged journals.
            for file in files {
                if file.name.is_index() {
                    self.storage.io().remove(&file.name).await?;
                }
            }
            return Ok(());
        };
        let is_rebuilt = indexer.manifest.is_none();
        if !((self.is_checkpoint_due() || is_rebuilt) && self.wants_checkpoint()) {
            return Ok(());
        }
        if !self.segment.has_entries {
            return self.checkpoint().await;
        }
        let format = self.shared.index().format;
        match self.roll(format).await {
            Err(error) if error.kind == StorageErrorKind::Full => Ok(()),
            rolled => rolled,
        }
    }

    /// Takes the last checkpoint, after the last segment has been finished.
    pub(in crate::log) async fn close_index(&mut self) -> Result<(), StorageError> {
        if let Some(indexer) = &mut self.indexer {
            indexer.abandon_merge();
            indexer.sweep_or_warn(&mut *self.storage).await;
        }
        self.checkpoint().await?;
        self.indexer = None;
        Ok(())
    }

    /// Makes the next open rebuild the index, if any damage has been found. For damage in the log,
    /// that open also rewrites the tables to which the index refers.
    pub(in crate::log) async fn discard_distrusted_index(&mut self) {
        if let Some(indexer) = &self.indexer {
            indexer.disk.recheck(&mut *self.storage).await;
        }
        if let Some(mut indexer) = self
            .indexer
            .take_if(|indexer| indexer.disk.is_distrusted.load(Relaxed))
            && indexer.manifest.is_some()
        {
            indexer.discard_manifest();
            indexer.sweep_or_warn(&mut *self.storage).await;
            if let Err(error) = self.storage.io().sync().await {
                self.fence(&error);
            }
        }
    }

    /// Runs a step. The `sequence` of its outcome is the number of obsolete files that remain.
    pub(in crate::log) async fn run_step(&mut self, step: &Step) -> Outcome {
        let (None, Some(indexer)) = (&self.ended, &mut self.indexer) else {
            return (self.ended.as_ref())
                .map_or(Ok(Committed::NOTHING), |ended| Err(ended.refusal()));
        };
        match indexer
            .run(&mut *self.storage, &self.shared.index, step)
            .await
        {
            Ok(()) => Ok(Committed {
                position: 0,
                sequence: indexer.obsolete.len() as u64,
            }),
            Err(error) if error.kind == StorageErrorKind::Full => Err(AppendError::Full(error)),
            Err(error) => Err(self.end(error).await.refusal()),
        }
    }
}

impl Shared {
    /// Replaces long lists of offsets with their place in the table of a scanned segment.
    async fn adopt_table(&self, segment: u32) -> Result<(), StorageError> {
        let mut long = Vec::new();
        self.mentions(segment, &mut |mention| {
            if mention.events.end - mention.events.start > OFFSETS_MAX as u64 {
                long.extend(
                    mention
                        .offsets_at
                        .map(|at| (mention.journal, mention.events, at)),
                );
            }
        })
        .await?;
        let mut index = self.index();
        for (number, events, at) in long {
            for run in index
                .journal_mut(number)
                .into_iter()
                .flat_map(|journal| &mut journal.runs)
            {
                let is_long = matches!(&run.entries, Entries::Here(all) if all.len() > OFFSETS_MAX);
                if is_long && run.segment == segment && (run.first..run.end) == events {
                    run.entries = Entries::InTable(at);
                }
            }
        }
        Ok(())
    }

    fn checkpoint(&self, lengths: &BTreeMap<u64, u64>, current_bytes: u64) -> Option<Checkpoint> {
        let index = self.index();
        // The next open may replace an empty segment at the end.
        let segments = index
            .begun
            .iter()
            .filter(|(_, first)| **first < index.position);
        let segments = segments.map(|(&segment, &position)| Covered {
            segment,
            position,
            frame_bytes: *index.finished.get(&segment).unwrap_or(&current_bytes),
            file_length: *lengths.get(&segment.into()).unwrap_or(&u64::MAX),
        });
        Some(Checkpoint {
            store: self.store,
            history: history_before(&self.histories, index.position)?,
            position: index.position,
            next_number: index.next_number,
            oldest: index.oldest,
            journals: index.len() as u64,
            segments: Some(segments.collect::<Vec<_>>()).filter(|all| !all.is_empty())?,
            types: self.types().durable(),
            usage: index.usage(),
        })
    }
}
