//! [`StoreFiles`]: read-only access to a store's files, whether or not a process is writing them.

use std::fmt;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;

use treewarden_base::lease::Token;

use super::place::list;
use super::{Backup, BackupError, BackupReport, Progress, copy, guard};
use crate::common::error::{Damage, DamageKind, OpenError, ReadError};
use crate::common::files::{RESTORING, file_of};
use crate::common::identity::{History, StoreId};
use crate::common::results::Checked;
use crate::log::Shared;
use crate::log::format::header::Header;
use crate::log::index::Journal;
use crate::log::read::{Batch, Cursor, read_snapshot};
use crate::log::verify::{VerifyError, verify};
use crate::log::view::View;
use crate::pool::block_on;
use crate::storage::{FileName, Files, Storage, StorageErrorKind};
use crate::{Event, Snapshot};

/// The limits of one read, in bytes and in events.
const BATCH_BYTES: usize = 512 << 10;
const BATCH_EVENTS: usize = 8192;

/// Read-only access to the files of a store. It does not disturb a process that is writing them.
pub struct StoreFiles {
    storage: Box<dyn Storage>,
}

/// A read-only view of a store at one point in time.
pub struct StoreView {
    view: View,
    histories: Vec<History>,
}

/// A description of one log file.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SegmentInfo {
    /// The name of the file.
    pub file: FileName,
    /// The position of its first entry.
    pub position: u64,
    /// The epoch of the writer that created it.
    pub epoch: u64,
}

/// A description of one journal.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct JournalInfo {
    /// The name of the journal.
    pub name: Arc<str>,
    /// The last sequence number, or the revision of the state.
    pub last: u64,
    /// The sequence number up to which events were deleted.
    pub deleted: u64,
    /// The sequence number of the newest snapshot.
    pub snapshot: Option<u64>,
    /// Whether it has a state instead of events.
    pub is_state: bool,
}

impl StoreFiles {
    /// Refers to the store in `directory`.
    pub fn at(directory: impl Into<PathBuf>) -> Self {
        Self::on(Files::at(directory))
    }

    /// Refers to the store in any storage.
    pub fn on(storage: impl Storage) -> Self {
        Self {
            storage: Box::new(storage),
        }
    }

    /// Returns a view of the store's current contents. It reads the index tables of the log, and
    /// the events of its last file.
    ///
    /// # Errors
    ///
    /// Fails with [`NoStore`](BackupError::NoStore), or if the storage cannot be read. Damage is
    /// reported by the [`StoreView`], not as an error.
    pub fn view(&mut self) -> Result<StoreView, BackupError> {
        let view = View::new(&mut *self.storage)?;
        let view = view.ok_or(BackupError::NoStore)?;
        let histories = crate::common::history::without_openings(&view.shared.histories);
        Ok(StoreView { view, histories })
    }

    /// Returns the highest [fencing token](crate::StoreOptions::token) that the store was opened
    /// with. It only lists the files.
    ///
    /// The result is `None` for a store that was never opened with a token, which includes one
    /// that was just restored from a backup.
    ///
    /// # Errors
    ///
    /// [`NoStore`](BackupError::NoStore) if there is no log file, or the storage cannot be listed.
    pub fn last_token(&mut self) -> Result<Option<Token>, BackupError> {
        let files = list(&mut *self.storage).map_err(BackupError::Store)?;
        Self::last_token_in(&files)
    }

    /// Like [`last_token`](Self::last_token), for a listing. Not part of the public API.
    #[doc(hidden)]
    pub fn last_token_in(files: &[crate::storage::FileInfo]) -> Result<Option<Token>, BackupError> {
        let is_data = |file: &crate::storage::FileInfo| {
            crate::common::files::segment_of(&file.name).is_some()
                || file.name.as_str() == crate::common::files::MARKER
        };
        if files.iter().any(is_data) {
            Ok(crate::common::token::seen(files).max())
        } else {
            Err(BackupError::NoStore)
        }
    }

    /// Verifies the checksums of every file. `tell` is called after each file.
    ///
    /// # Errors
    ///
    /// Fails like [`view`](Self::view), and also for intact files that are not a usable store: an
    /// unfinished restore, or an [internal](BackupError::Internal) store.
    pub fn check(&mut self, tell: &mut dyn FnMut(Progress)) -> Result<Checked, BackupError> {
        self.refuse_unfinished()?;
        let mut current = self.view()?;
        let mut checked = Checked {
            // Only the damage that the view has found prevents opening the store. Further damage
            // fails only the reads of the affected events.
            opens: current.view.damages.is_empty(),
            damages: std::mem::take(&mut current.view.damages),
            torn: current.view.torn,
            ..Checked::default()
        };

        // The view has read mostly index tables, so it has not seen all damage.
        let reader = self.storage.reader();
        for (at, header) in current.view.headers.iter().enumerate() {
            let file = file_of(header.segment);
            // The bound is the first position of the next segment, if there is one. The last
            // argument is the rate limit, which this check does not have.
            let read = || block_on(verify(&reader, header, current.view.bound(at), None));
            // A frame that is being written can appear damaged, but not in two consecutive reads.
            let verified = read().or_else(|_| read());
            match verified {
                Ok(verified) => checked.bytes += verified.bytes,
                Err(VerifyError::Damaged(damage)) => {
                    // The view may have reported the same damage.
                    let known =
                        |other: &Damage| other.file == damage.file && other.offset == damage.offset;
                    if !checked.damages.iter().any(known) {
                        checked.damages.push(damage);
                    }
                }
                // The store no longer needs the file, and has removed it.
                Err(VerifyError::Storage(error))
                    if error.kind == StorageErrorKind::NotFound && self.is_gone(&file)? =>
                {
                    continue;
                }
                Err(VerifyError::Storage(error)) => {
                    let what = format!("it cannot be read: {error}");
                    checked.damages.push(Damage::new(header.segment, 0, &what));
                }
            }

            checked.files += 1;
            tell(Progress {
                file,
                bytes: checked.bytes,
            });
        }

        if checked.damages.is_empty() {
            guard::refuse_internal(current.shared())?;
        }
        Ok(checked)
    }

    fn refuse_unfinished(&mut self) -> Result<(), BackupError> {
        let mut files = list(&mut *self.storage)
            .map_err(BackupError::Store)?
            .into_iter();
        match files.find(|file| file.name.as_str() == RESTORING) {
            Some(marker) => Err(OpenError::Unfinished { file: marker.name }.into()),
            None => Ok(()),
        }
    }

    fn is_gone(&mut self, file: &FileName) -> Result<bool, BackupError> {
        let files = list(&mut *self.storage).map_err(BackupError::Store)?;
        Ok(files.iter().all(|other| other.name != *file))
    }

    /// Copies all new data to a backup, as [`Store::backup`](crate::Store::backup) does inside the
    /// writing process.
    ///
    /// # Errors
    ///
    /// See [`BackupError`].
    pub fn backup(&mut self, to: impl Into<Backup>) -> Result<BackupReport, BackupError> {
        self.refuse_unfinished()?;
        let current = self.view()?;
        guard::refuse_internal(current.shared())?;
        let is_replicated = self.storage.is_replicated();
        let end = match current.damages().first() {
            None => copy::SourceEnd::Exactly(current.position()),
            Some(damage) if is_replicated => {
                return Err(OpenError::Damaged(damage.clone()).into());
            }
            // The backup may already have these bytes intact. If not, copying them fails.
            Some(damage) if damage.kind == DamageKind::Corrupt => copy::SourceEnd::AtLeast(0),
            Some(damage) => {
                let what = damage.to_string();
                return Err(BackupError::SourceLostData { what });
            }
        };
        drop(current);
        let reader = self.storage.reader();
        to.into().take(&mut copy::Source {
            reader,
            list: &mut || list(&mut *self.storage),
            is_replicated,
            end,
        })
    }
}

impl StoreView {
    /// Returns the identity of the store.
    #[must_use]
    pub fn store(&self) -> StoreId {
        self.shared().store
    }

    /// Returns the store's histories, the oldest first.
    #[must_use]
    pub fn histories(&self) -> &[History] {
        &self.histories
    }

    /// Returns the position after the last entry.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.view.position
    }

    /// Returns when the last entry was written, in Unix milliseconds. This reads the last file.
    #[must_use]
    pub fn written_ms(&self) -> Option<u64> {
        self.view.written_ms()
    }

    /// Returns the damage that was found. The view has the entries before the damage, and none
    /// after it.
    #[must_use]
    pub fn damages(&self) -> &[Damage] {
        &self.view.damages
    }

    /// Returns the log files in order.
    pub fn segments(&self) -> impl ExactSizeIterator<Item = SegmentInfo> {
        self.view.headers.iter().map(|header: &Header| SegmentInfo {
            file: file_of(header.segment),
            position: header.position,
            epoch: header.epoch,
        })
    }

    /// Returns all journals, sorted by name.
    #[must_use]
    pub fn journals(&self) -> Vec<JournalInfo> {
        journals_of(self.shared())
    }

    /// Calls `visit` with the events of a journal, from a sequence number on, until it breaks.
    ///
    /// # Errors
    ///
    /// See [`ReadError`]. `visit` has received all events before the error.
    pub fn read(
        &self,
        journal: &str,
        from: u64,
        mut visit: impl FnMut(Event<'_>) -> ControlFlow<()>,
    ) -> Result<(), ReadError> {
        read(self.shared(), journal, from, &mut visit)
    }

    /// Reads the newest snapshot or the state of a journal.
    ///
    /// # Errors
    ///
    /// See [`ReadError`].
    pub fn snapshot(&self, journal: &str) -> Result<Option<Snapshot>, ReadError> {
        newest_snapshot(self.shared(), journal)
    }

    pub(super) fn shared(&self) -> &Shared {
        &self.view.shared
    }
}

/// Returns all journals, sorted by name.
pub(super) fn journals_of(shared: &Shared) -> Vec<JournalInfo> {
    let index = shared.index();
    // A last sequence number of 0 means that the journal has a name but was never written to.
    let written = index.journals().filter(|journal| journal.last > 0);
    let mut journals: Vec<JournalInfo> = written.map(JournalInfo::of).collect();
    journals.sort_by(|a, b| a.name.cmp(&b.name));
    journals
}

/// Calls `visit` with each event from the sequence number `from` on, until it breaks.
///
/// Deleted events are skipped, and a journal that does not exist has no events.
pub(super) fn read(
    shared: &Shared,
    journal: &str,
    from: u64,
    visit: &mut dyn FnMut(Event<'_>) -> ControlFlow<()>,
) -> Result<(), ReadError> {
    let (number, first) = {
        let index = shared.index();
        let Some(number) = index.find(journal) else {
            return Ok(());
        };
        let deleted = index.journal(number).map_or(0, |journal| journal.deleted);
        (number, from.max(deleted + 1))
    };

    let mut cursor = Cursor::new(number, first);
    let mut batch = Batch::default();
    loop {
        batch.clear();
        let read = block_on(cursor.read(shared, &mut batch, BATCH_BYTES, BATCH_EVENTS));
        let types = shared.types();
        for (sequence, record) in batch.events() {
            let name = types.name(record.kind).map_or("", |name| name);
            let event = Event {
                sequence,
                name,
                version: record.version,
                payload: record.payload,
            };
            if visit(event).is_break() {
                return Ok(());
            }
        }

        // A failed read can leave events in the batch, which `visit` gets before the error.
        read?;
        if batch.len() == 0 {
            return Ok(());
        }
    }
}

pub(super) fn newest_snapshot(
    shared: &Shared,
    journal: &str,
) -> Result<Option<Snapshot>, ReadError> {
    let located = {
        let index = shared.index();
        let journal = index.find(journal).and_then(|number| index.journal(number));
        journal.and_then(|journal| journal.snapshots[0])
    };
    let Some(located) = located else {
        return Ok(None);
    };
    let (kind, version, payload) = block_on(read_snapshot(shared, located))?;
    Ok(Some(Snapshot {
        sequence: located.sequence,
        name: shared.types().name(kind).cloned().unwrap_or_default(),
        version,
        payload,
    }))
}

impl JournalInfo {
    fn of(journal: &Journal) -> Self {
        let newest = journal.snapshots[0];
        let is_state = newest.is_some_and(|newest| newest.is_state);
        Self {
            name: journal.name.clone(),
            last: journal.last,
            deleted: journal.deleted,
            snapshot: newest.filter(|_| !is_state).map(|newest| newest.sequence),
            is_state,
        }
    }
}

impl fmt::Debug for StoreFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StoreFiles").finish_non_exhaustive()
    }
}

impl fmt::Debug for StoreView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "StoreView({} up to {})", self.store(), self.position())
    }
}
