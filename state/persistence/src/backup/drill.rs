//! Restore drills. A drill restores a backup into a scratch location, opens it, reads all journals,
//! compares them with the live store, and reports the durations.
//!
//! A drill opens only the store, so it sends no outbox messages and fires no timers.

use std::fs;
use std::io::Write;
use std::ops::{ControlFlow, RangeInclusive};
use std::path::Path;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use super::files::{journals_of, newest_snapshot, read};
use super::{Backup, BackupError, JournalInfo, Moment, Restored, StoreFiles};
use crate::common::error::{Damage, ReadError};
use crate::log::Shared;
use crate::storage::{Files, Storage, StorageError, StorageErrorKind};
use crate::{Snapshot, StoreOptions};
use treewarden_base::clock;

/// The file in a backup that has the time of the last drill, in Unix milliseconds. No file of a
/// store can have this name.
const NOTE: &str = "LAST_DRILL";

/// The result of a successful restore drill.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Drill {
    /// The result of the restore, including its duration.
    pub restored: Restored,
    /// The time that it took to open the restored store.
    pub open: Duration,
    /// The time that it took to read all journals.
    pub replay: Duration,
    /// The number of journals that were read.
    pub journals: usize,
    /// The number of events that were read.
    pub events: u64,
    /// How far the backup is behind the live store, if they were compared.
    pub live: Option<Live>,
}

/// The difference between a live store and its backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Live {
    /// The position after the last entry of the store.
    pub position: u64,
    /// The number of entries that the backup lacks.
    pub missing: u64,
    /// The time between the last event of the backup and that of the store. Writes of this period
    /// would be lost.
    pub behind: Duration,
}

impl Drill {
    /// Returns the recovery time: the total duration of the restore, the open and the replay.
    #[must_use]
    pub fn recovery(&self) -> Duration {
        self.restored.took + self.open + self.replay
    }
}

impl Backup {
    /// Tests the backup: restores it into `scratch`, reads all journals, and deletes `scratch`
    /// again.
    ///
    /// `scratch` must not exist, and is created owner-only. With `live`, the drill also compares
    /// the backup with the live store. It sends no outbox messages and fires no timers.
    ///
    /// # Errors
    ///
    /// See [`BackupError`]. An unfinished or damaged last run is an error, even if the run before
    /// it can be restored.
    pub fn drill(
        &mut self,
        scratch: &Path,
        live: Option<&mut StoreFiles>,
    ) -> Result<Drill, BackupError> {
        if scratch.exists() {
            let attempt = format!(
                "restore into {}, which exists; a drill removes what it has restored, so it needs a directory of its own",
                scratch.display()
            );
            let error = StorageError::new(StorageErrorKind::Failed, attempt);
            return Err(BackupError::Store(error));
        }
        let drill = self.drill_on(|| Files::at(scratch).file_length(super::FILE_LENGTH), live);
        if let Err(error) = std::fs::remove_dir_all(scratch)
            && error.kind() != std::io::ErrorKind::NotFound
        {
            tracing::warn!(%error, directory = %scratch.display(), "failed to remove the temporary copy of a drill");
        }
        if drill.is_ok() {
            self.note_drill();
        }
        drill
    }

    /// Returns the time of the last successful [`drill`](Self::drill) of this backup.
    #[must_use]
    pub fn drilled_at(&self) -> Option<SystemTime> {
        let text = fs::read_to_string(self.directory.as_ref()?.join(NOTE)).ok()?;
        let at = Duration::from_millis(text.trim().parse().ok()?);
        UNIX_EPOCH.checked_add(at)
    }

    fn note_drill(&self) {
        let Some(directory) = &self.directory else {
            return;
        };
        let text = format!("{}\n", clock::wall_clock().as_millis());
        // The backup directory may be writable only by the backup job, so a failure is tolerated.
        let mut options = self.mode.writing();
        let file = options
            .create(true)
            .truncate(true)
            .open(directory.join(NOTE));
        if let Err(error) = file.and_then(|mut file| file.write_all(text.as_bytes())) {
            tracing::debug!(%error, directory = %directory.display(), "failed to record the time of the drill in the backup");
        }
    }

    /// Runs a [`drill`](Self::drill) on any storage. Each call of `scratch` must return the same
    /// storage, which must be empty at first and is not cleared afterwards.
    ///
    /// # Errors
    ///
    /// See [`drill`](Self::drill).
    pub fn drill_on<S: Storage>(
        &mut self,
        scratch: impl Fn() -> S,
        mut live: Option<&mut StoreFiles>,
    ) -> Result<Drill, BackupError> {
        // A comparison with another store is meaningless, so this fails before the long restore.
        if let Some(live) = live.as_deref_mut() {
            let backup = self.info()?.store;
            let store = live.view()?.store();
            if backup != store {
                return Err(BackupError::OtherStore { backup, store });
            }
        }

        let restored = self.restore_and_check(scratch())?;

        let begun = Instant::now();
        let store = StoreOptions::new().open_blocking(scratch())?;
        let open = begun.elapsed();

        let begun = Instant::now();
        // Computing the digest of a journal reads all its events and its newest snapshot. Only the
        // number of events is needed here.
        let copy = store.inner.shared.clone();
        let journals = journals_of(&copy);
        let mut events = 0;
        for journal in &journals {
            let all = Digest::of(&copy, journal, 1..=u64::MAX);
            events += all.map_err(|error| unread(journal, &error))?.events;
        }
        let replay = begun.elapsed();

        // Opening the store must recover exactly the entries that the restore has written.
        let position = *store.durable().borrow();
        if position != restored.position {
            let what = format!("it ends at position {position}, not {}", restored.position);
            return Err(BackupError::Different { what });
        }
        let live = match live {
            Some(live) => Some(compare(&restored, &copy, &journals, live)?),
            None => None,
        };

        store.close_blocking().map_err(BackupError::Store)?;
        Ok(Drill {
            restored,
            open,
            replay,
            journals: journals.len(),
            events,
            live,
        })
    }

    /// Restores the newest point. Unlike a plain restore, it also fails for a broken last run and
    /// for damage that affects only earlier points.
    fn restore_and_check(&mut self, scratch: impl Storage) -> Result<Restored, BackupError> {
        let (restored, first) = self.restore_from(scratch, Moment::Newest)?;
        if let Some(file) = restored.broken.clone() {
            let what =
                "it was never finished, or is damaged; the backup before it could be restored";
            return Err(BackupError::Damaged(Damage::in_file(file, 0, what)));
        }

        // Earlier restore points need the segments that this restore has not read.
        if let Some(damage) = self.check_before(first)?.damages.into_iter().next() {
            return Err(BackupError::Damaged(damage));
        }
        Ok(restored)
    }
}

/// A summary of a range of a journal's events.
#[derive(Debug, Default, PartialEq, Eq)]
struct Digest {
    events: u64,
    checksum: u32,
    /// The newest snapshot, or the state.
    whole: Option<Snapshot>,
}

impl Digest {
    fn of(
        shared: &Shared,
        journal: &JournalInfo,
        sequences: RangeInclusive<u64>,
    ) -> Result<Self, ReadError> {
        let mut digest = Self {
            whole: newest_snapshot(shared, &journal.name)?,
            ..Self::default()
        };
        read(shared, &journal.name, *sequences.start(), &mut |event| {
            if event.sequence > *sequences.end() {
                return ControlFlow::Break(());
            }
            digest.events += 1;
            let numbers = [
                event.sequence,
                event.version.into(),
                event.name.len() as u64,
            ];
            for number in numbers {
                digest.add(&number.to_le_bytes());
            }
            digest.add(event.name.as_bytes());
            digest.add(event.payload);
            ControlFlow::Continue(())
        })?;
        Ok(digest)
    }

    fn add(&mut self, bytes: &[u8]) {
        self.checksum = crc32c::crc32c_append(self.checksum, bytes);
    }
}

fn unread(journal: &JournalInfo, error: &ReadError) -> BackupError {
    let what = format!("journal {:?} cannot be read: {error}", journal.name);
    BackupError::Different { what }
}

/// Checks that the live store has everything in its backup, and returns how far ahead the store is.
fn compare(
    restored: &Restored,
    copy: &Shared,
    journals: &[JournalInfo],
    live: &mut StoreFiles,
) -> Result<Live, BackupError> {
    let mut view = live.view()?;
    for journal in journals {
        let mut before = None;
        while let Err(error) = compare_journal(copy, view.shared(), journal) {
            // The store may have moved or deleted the data in the meantime. Only an error that
            // occurs twice in a row is real.
            let text = error.to_string();
            if before.as_ref() == Some(&text) {
                return Err(error);
            }
            before = Some(text);
            view = live.view()?;
        }
    }
    let behind_ms = view.written_ms().unwrap_or_default();
    Ok(Live {
        position: view.position(),
        missing: view.position().saturating_sub(restored.position),
        behind: Duration::from_millis(behind_ms.saturating_sub(restored.written_ms)),
    })
}

/// Checks that a journal of the restored `copy` agrees with the `live` store. The live store may
/// have appended or deleted events since the backup, or deleted the journal.
fn compare_journal(copy: &Shared, live: &Shared, journal: &JournalInfo) -> Result<(), BackupError> {
    let different = |what: String| {
        let what = format!("journal {:?} {what}", journal.name);
        Err(BackupError::Different { what })
    };

    // A restore keeps the numbers of the journals.
    let restored_number = copy.index().find(&journal.name);
    let (last, deleted) = {
        let index = live.index();
        let number = index.find(&journal.name);

        // `has_erased` only means that the log's format allows deletions. Numbers are not reused,
        // so a number below `next_number` shows that the store has had this journal.
        if index.has_erased()
            && number != restored_number
            && restored_number < Some(index.next_number)
        {
            // The store has deleted it since the backup.
            return Ok(());
        }
        let in_store = number.and_then(|number| index.journal(number));
        // A journal that the store lacks counts as empty, and fails the next check.
        in_store.map_or((0, 0), |in_store| (in_store.last, in_store.deleted))
    };
    if last < journal.last {
        return different(format!(
            "ends at sequence {last} in the store, and at {} in the backup",
            journal.last
        ));
    }

    // The store may have appended and deleted events since, so only those that both have are
    // compared.
    let common = deleted.max(journal.deleted) + 1..=journal.last;
    let in_backup = Digest::of(copy, journal, common.clone());
    let in_store = Digest::of(live, journal, common.clone());
    let mut in_backup = in_backup.map_err(|error| unread(journal, &error))?;
    let mut in_store = in_store.map_err(|error| unread(journal, &error))?;

    let sequence = |digest: &Digest| digest.whole.as_ref().map(|whole| whole.sequence);
    if sequence(&in_backup) != sequence(&in_store) {
        // The store has a newer snapshot or state.
        in_backup.whole = None;
        in_store.whole = None;
    }
    if in_backup != in_store {
        let (first, last) = common.into_inner();
        return different(format!(
            "has other events in the store, between the sequences {first} and {last}"
        ));
    }
    Ok(())
}
