//! Copies the new part of a log to a backup, concurrently with the log's writer.
//!
//! A log is append-only, so bytes that were read stay valid. If a segment is removed during the
//! copy, the store no longer needs it. The backup then lists the segments again, and continues with
//! the new list.

use std::sync::Arc;

use super::manifest::{Cut, Kept, Manifest};
use super::out::Out;
use super::place::{self, Found};
use super::plan::{self, Diverged, Step};
use super::reading::Reading;
use super::{BackupError, Progress, guard};
use crate::common::error::{Damage, OpenError};
use crate::common::files::file_of;
use crate::common::transaction::now_ms;
use crate::log::format::header::Header;
use crate::log::scan::{self, Expected, ScanError, scan};
use crate::log::source::Buffered;
use crate::log::survey::{OnDamage, PIECE, Survey};
use crate::pool::block_on;
use crate::storage::closing::claim;
use crate::storage::{Epoch, FileInfo, FileName, Reader, Storage, StorageError, StorageErrorKind};

/// The maximum number of attempts while the log keeps changing. Each attempt copies some data, so
/// this limit is never reached in practice.
const ATTEMPTS_MAX: usize = 1000;

/// The log that is copied.
pub(crate) struct Source<'s> {
    pub(crate) reader: Arc<dyn Reader>,
    pub(crate) list: &'s mut dyn FnMut() -> Result<Vec<FileInfo>, StorageError>,
    /// See [`Storage::is_replicated`].
    pub(crate) is_replicated: bool,
    pub(crate) end: SourceEnd,
}

/// What is known about the end of the log before it is copied.
#[derive(Clone, Copy, Debug)]
pub(crate) enum SourceEnd {
    /// Everything before this position was durable, so the backup must contain it.
    AtLeast(u64),
    /// The files ended at this position when they were last read.
    Exactly(u64),
}

/// The result of a backup run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Copied {
    pub(crate) cut: Cut,
    /// The number of new bytes.
    pub(crate) bytes: u64,
    /// The total size of the backup, in bytes.
    pub(crate) bytes_all: u64,
    pub(crate) files: usize,
}

/// The reason why an attempt to copy the log has stopped.
enum Stopped {
    /// A file was removed, or appeared damaged while it was being written.
    Changed(BackupError),
    Failed(BackupError),
}

impl From<BackupError> for Stopped {
    fn from(error: BackupError) -> Self {
        Self::Failed(error)
    }
}

/// Copies everything up to the end of the log.
pub(crate) fn run(
    source: &mut Source<'_>,
    storage: &mut dyn Storage,
    progress: &mut dyn FnMut(Progress),
) -> Result<Copied, BackupError> {
    let headers = read_headers(source)?;
    let newest = headers.last().ok_or(BackupError::NoStore)?;
    // Run the checks before changing anything in the backup's storage.
    let found = place::find(storage)?;
    check(&found, newest, &headers)?;
    if let Some(manifest) = &found.manifest {
        let reader = storage.reader();
        guard::check_files(manifest, &found.files, &headers)?;
        guard::check_continues(&Reading { reader, manifest }, &headers, source.end)?;
    }
    claim(storage, Epoch(0)).map_err(BackupError::Backup)?;
    // Another backup may have finished just before the claim.
    let found = place::find(storage)?;
    check(&found, newest, &headers)?;
    let mut copying = Copying {
        source,
        storage,
        found,
        progress,
        bytes: 0,
        buffer: Vec::new(),
    };
    copying.run(newest)
}

fn check(found: &Found, newest: &Header, headers: &[Header]) -> Result<(), BackupError> {
    if let Some(file) = found.foreign_file() {
        return Err(BackupError::NotEmpty { file: file.clone() });
    }
    let Some(manifest) = &found.manifest else {
        return Ok(());
    };
    if manifest.store != newest.store {
        return Err(BackupError::OtherStore {
            backup: manifest.store,
            store: newest.store,
        });
    }
    plan::check_history(manifest, newest)
        .and_then(|()| plan::check_segments(manifest, headers))
        .map_err(|Diverged { position }| BackupError::OtherHistory { position })?;
    if plan::lacks_opening(manifest, newest) {
        let what = "its files were replaced with an earlier copy of them".into();
        return Err(BackupError::SourceLostData { what });
    }
    Ok(())
}

/// Returns the headers of the log's segments in order. Retries if the segments change.
fn read_headers(source: &mut Source<'_>) -> Result<Vec<Header>, BackupError> {
    let mut before = None;
    for _ in 0..ATTEMPTS_MAX {
        let files = (source.list)().map_err(BackupError::Store)?;
        let mut survey = Survey::new(source.reader.clone(), OnDamage::Refuse);
        survey.is_replicated = source.is_replicated;
        let error = match block_on(survey.members(&files)) {
            Ok(members) => return Ok(members.headers),
            Err(error) => error,
        };
        let text = error.to_string();
        // An error that occurs twice in a row is not caused by a concurrent write.
        if !may_have_changed(&error) || before.as_ref() == Some(&text) {
            return Err(error.into());
        }
        before = Some(text);
    }
    Err(gave_up())
}

fn may_have_changed(error: &OpenError) -> bool {
    match error {
        OpenError::Storage(error) => error.kind == StorageErrorKind::NotFound,
        error => matches!(error, OpenError::Damaged(_)),
    }
}

fn gave_up() -> BackupError {
    let attempt = "read the log: its files are removed faster than they are copied";
    BackupError::Store(StorageError::new(StorageErrorKind::Failed, attempt))
}

struct Copying<'c, 's> {
    source: &'c mut Source<'s>,
    storage: &'c mut dyn Storage,
    found: Found,
    progress: &'c mut dyn FnMut(Progress),
    /// The number of bytes that were copied so far.
    bytes: u64,
    buffer: Vec<u8>,
}

impl Copying<'_, '_> {
    fn run(&mut self, newest: &Header) -> Result<Copied, BackupError> {
        let begun = self.begin(newest);
        begun.map_err(BackupError::Backup)?;
        let mut manifest = self.found.manifest.clone().expect("it was started");
        let mut before = None;
        for _ in 0..ATTEMPTS_MAX {
            let headers = read_headers(self.source)?;
            match self.copy(&mut manifest, &headers) {
                Ok(()) => return self.finish(manifest, &headers),
                Err(Stopped::Failed(error)) => return Err(error),
                Err(Stopped::Changed(error)) => {
                    let text = error.to_string();
                    if before.as_ref() == Some(&text) {
                        return Err(error);
                    }
                    before = Some(text);
                }
            }
        }
        Err(gave_up())
    }

    /// Cleans up, and marks the storage as a backup before anything else is written to it.
    fn begin(&mut self, newest: &Header) -> Result<(), StorageError> {
        self.found.clean(self.storage)?;
        if self.found.manifest.is_none() {
            self.found.publish(self.storage, Manifest::new(newest))?;
        }
        Ok(())
    }

    fn copy(&mut self, manifest: &mut Manifest, headers: &[Header]) -> Result<(), Stopped> {
        let steps = plan::steps(manifest, headers);
        let mut copied = Vec::with_capacity(steps.len());
        for (step, header) in steps.into_iter().zip(headers) {
            copied.push(match step {
                Step::Keep(kept) => kept,
                Step::Copy { from, known, bound } => {
                    let kept = self.copy_segment(header, from, known, bound)?;
                    // If the log changes, the next attempt does not copy these bytes again.
                    manifest.put(kept);
                    kept
                }
            });
        }

        self.check_reaches_durable_end(&copied)?;
        manifest.segments = plan::merge(manifest, &copied);
        Ok(())
    }

    /// Fails if the copy lacks entries that were durable. The caller lists the segments again, and
    /// gives up if the same error repeats.
    fn check_reaches_durable_end(&self, copied: &[Kept]) -> Result<(), Stopped> {
        let reached = copied.last().map_or(0, |last| last.end.position);
        if let SourceEnd::AtLeast(durable) = self.source.end
            && reached < durable
        {
            let what = format!(
                "its files end at position {reached}, but everything before {durable} was durable"
            );
            let error = match copied.last().filter(|_| self.source.is_replicated) {
                Some(last) => {
                    let damage = Damage::new(last.segment, last.end.offset, &what);
                    OpenError::Damaged(damage.served_by_replica(true)).into()
                }
                None => BackupError::SourceLostData { what },
            };
            return Err(Stopped::Changed(error));
        }
        Ok(())
    }

    /// Copies the frames of a segment from `from` on. `known` is the part that the backup has.
    ///
    /// `bound` is the first position of the next segment, if there is one. Entries from there on
    /// are void, and are not copied. Returns the record of the segment for the manifest.
    fn copy_segment(
        &mut self,
        header: &Header,
        from: Expected,
        known: Option<Kept>,
        bound: Option<u64>,
    ) -> Result<Kept, Stopped> {
        let file = file_of(header.segment);
        let mut out = Out::new(self.storage, &file, from.offset, &mut self.buffer);
        match known {
            // An interrupted backup may have left further bytes in the file.
            Some(_) => out.result = out.storage.truncate(&file, from.offset),
            None => {
                out.result = out.storage.create(&file).map(drop);
                // `from` is the first frame, but a new file starts with the header.
                out.at = 0;
                out.put(0, &header.encode());
            }
        }

        let mut latest_ms = known.map_or(0, |known| known.latest_ms);
        let mut take = |frame: &scan::Found| {
            latest_ms = latest_ms.max(frame.head.time_ms);
            out.put(frame.offset, &frame.bytes);
        };
        let mut reading = Buffered::new(self.source.reader.clone(), file.clone(), PIECE);
        let scanned = block_on(scan(header.place(), &mut reading, from, bound, &mut take));
        if let Ok(end) = &scanned
            && let Some(last) = &end.unproven
        {
            // A complete frame can be copied without proof that it is durable. If the store loses
            // the frame, the start position of the next segment makes it void.
            take(last);
        }
        let end = scanned.map(|end| end.expected);
        let end = end.map_err(|error| stopped(&file, self.source.is_replicated, error));

        // After a failed read, the file keeps none of the frames of this attempt.
        out.flush();
        let written = out.result.and_then(|()| {
            let length = end.as_ref().map_or(from.offset, |end| end.offset);
            self.storage.truncate(&file, length)
        });
        let end = match end {
            Ok(end) => end,
            Err(error) => {
                if known.is_none() {
                    // If the log has only changed, the next attempt creates the file again.
                    self.storage.remove(&file).map_err(BackupError::Backup)?;
                }
                return Err(error);
            }
        };
        // A failed read is reported before a failed write, which `Out` only records.
        written.map_err(BackupError::Backup)?;

        self.bytes += end.offset - known.map_or(0, |known| known.end.offset);
        (self.progress)(Progress {
            file: file.clone(),
            bytes: self.bytes,
        });
        Ok(Kept {
            segment: header.segment,
            first: header.position,
            end,
            latest_ms,
        })
    }

    /// Records this run as a cut (a finished backup), and writes the new manifest durably.
    fn finish(
        &mut self,
        mut manifest: Manifest,
        headers: &[Header],
    ) -> Result<Copied, BackupError> {
        // The store may have started a new history since the last run. The next run compares the
        // store's histories with these to detect a divergence.
        if let Some(newest) = headers.last() {
            manifest.histories.clone_from(&newest.histories);
        }
        let latest = manifest.segments.iter().map(|kept| kept.latest_ms).max();
        let cut = Cut {
            position: manifest.position(),
            at_ms: now_ms(),
            written_ms: latest.unwrap_or_default(),
        };
        manifest.cuts.push(cut);
        let copied = Copied {
            cut,
            bytes: self.bytes,
            bytes_all: manifest.bytes(),
            files: manifest.segments.len(),
        };

        // A manifest may list only durable files, and its newest point must be restorable.
        self.storage.sync().map_err(BackupError::Backup)?;
        let reading = Reading {
            reader: self.storage.reader(),
            manifest: &manifest,
        };
        if let Some(segment) = reading.first_missing()? {
            let what = format!(
                "{} is missing, and later files build on it",
                file_of(segment)
            );
            return Err(BackupError::SourceLostData { what });
        }

        let published = self.found.publish(self.storage, manifest);
        published.map_err(BackupError::Backup)?;
        Ok(copied)
    }
}

fn stopped(file: &FileName, is_replicated: bool, error: ScanError) -> Stopped {
    match error {
        ScanError::Storage(error) if error.kind == StorageErrorKind::NotFound => {
            Stopped::Changed(BackupError::Store(error))
        }
        ScanError::Storage(error) => Stopped::Failed(BackupError::Store(error)),
        ScanError::Damaged { expected, .. } => {
            tracing::debug!(%file, offset = expected.offset, "looks damaged; reading it again");
            let what = "a frame that was already durable is invalid";
            let damage = Damage::in_file(file.clone(), expected.offset, what)
                .at_position(Some(expected.position))
                .served_by_replica(is_replicated);
            Stopped::Changed(OpenError::Damaged(damage).into())
        }
    }
}
