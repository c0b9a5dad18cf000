//! Opens, writes and rotates the log file of a voter on a [`Storage`].

use std::fmt;

use treewarden_persistence::storage::{
    DurableEnd, FileName, Storage, StorageError, StorageErrorKind,
};

use super::format::{self, HeadOf, VERSION};
use super::scan::{Scan, file_of, scan};
use super::{Change, DurableState};

/// The log moves to a new file when the current one is this many times as long as its first frame.
const GROWTH: u64 = 4;

/// The reason why the log of a voter could not be opened. The files are unchanged.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OpenError {
    /// Synced data is corrupt or missing. The voter may have forgotten entries or votes, so it must
    /// not run again.
    #[error(
        "{file} is damaged at byte {offset}: {why}; this voter may have lost entries or votes \
         that it acknowledged, so a new voter must replace it"
    )]
    Damaged {
        /// The name of the damaged file.
        file: String,
        /// The offset of the damage in bytes.
        offset: u64,
        /// A description of the damage.
        why: String,
    },
    /// The files belong to another voter.
    #[error("the files belong to voter {found}, not to voter {expected}; check the directory")]
    OtherVoter {
        /// The ID of the voter that wrote the files.
        found: u64,
        /// The ID of the voter that tried to open them.
        expected: u64,
    },
    /// A newer release has written the files.
    #[error(
        "the files have format {found}, but this version reads only up to format {known}; use \
         the release that wrote them"
    )]
    Newer {
        /// The format version of the files.
        found: u32,
        /// The newest format version that this release reads.
        known: u32,
    },
    /// Another process uses the files, or the disk has failed.
    #[error("{0}")]
    Storage(StorageError),
    /// A setting is invalid.
    #[error("{0}")]
    Setting(&'static str),
    /// Any other error.
    #[error("failed to start the voter: {0}")]
    Failed(String),
}

impl From<StorageError> for OpenError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

/// The writer of the log file.
pub(crate) struct Journal {
    storage: Box<dyn Storage>,
    voter: u64,
    /// The content of the log, as it is on disk.
    kept: DurableState,
    number: u64,
    file: FileName,
    /// The previous file, until a rotation has removed it.
    previous: Option<FileName>,
    /// The offset of the next frame.
    offset: u64,
    /// The offset at which the log moves to a new file.
    full_at: u64,
    /// The number of the next frame.
    frame: u64,
    /// The number of the last synced frame.
    synced: u64,
    buffer: Vec<u8>,
}

impl Journal {
    /// Reads the log, or creates an empty one, and continues it in a new file.
    pub(crate) fn open(mut storage: Box<dyn Storage>, voter: u64) -> Result<Self, OpenError> {
        let found = scan(&mut storage)?.intact()?;
        Self::resume(storage, voter, found)
    }

    /// Like [`open`](Self::open), for a log that is known to exist. Its absence is damage.
    pub(crate) fn reopen(mut storage: Box<dyn Storage>, voter: u64) -> Result<Self, OpenError> {
        let found = scan(&mut storage)?.required().intact()?;
        Self::resume(storage, voter, found)
    }

    fn resume(storage: Box<dyn Storage>, voter: u64, found: Scan) -> Result<Self, OpenError> {
        let (kept, frame) = match found.read {
            None => (DurableState::default(), 1),
            Some(read) if read.voter != voter => {
                return Err(OpenError::OtherVoter {
                    found: read.voter,
                    expected: voter,
                });
            }
            Some(read) => (read.kept, read.next),
        };
        Self::begin(storage, voter, kept, frame, found.files)
    }

    /// Creates a log with this content. Fails if the storage already has a log.
    pub(crate) fn create(
        mut storage: Box<dyn Storage>,
        voter: u64,
        kept: DurableState,
    ) -> Result<Self, OpenError> {
        let found = scan(&mut storage)?.intact()?;
        if found.read.is_some() {
            return Err(OpenError::Failed(
                "the storage already holds the log of a voter".into(),
            ));
        }
        Self::begin(storage, voter, kept, 1, found.files)
    }

    fn begin(
        storage: Box<dyn Storage>,
        voter: u64,
        kept: DurableState,
        frame: u64,
        files: Vec<(u64, FileName)>,
    ) -> Result<Self, OpenError> {
        let number = files.last().map_or(0, |(number, _)| *number);
        let mut journal = Self {
            storage,
            voter,
            kept,
            number,
            file: file_of(number),
            previous: None,
            offset: 0,
            full_at: 0,
            frame,
            synced: frame - 1,
            buffer: Vec::new(),
        };
        journal.begin_file()?;
        journal.prove_head()?;
        for (_, old) in files {
            journal.storage.remove(&old)?;
        }
        journal.storage.sync()?;
        Ok(journal)
    }

    /// Returns the content of the log.
    pub(crate) fn kept(&self) -> &DurableState {
        &self.kept
    }

    /// Makes the changes durable, atomically.
    ///
    /// # Errors
    ///
    /// After [`Full`](StorageErrorKind::Full), the same changes can be retried. After any other
    /// error, the journal must not be written again.
    pub(crate) fn write(
        &mut self,
        changes: Vec<Change>,
    ) -> Result<(), (StorageError, Vec<Change>)> {
        match self.try_write(&changes) {
            Ok(()) => {}
            Err(error) => return Err((error, changes)),
        }
        for change in changes {
            if let Err(why) = self.kept.apply(change) {
                return Err((self.unwritable(&why), Vec::new()));
            }
        }
        Ok(())
    }

    fn try_write(&mut self, changes: &[Change]) -> Result<(), StorageError> {
        self.rotate_if_due()?;
        self.buffer.clear();
        format::write_frame(self.frame, self.synced, &mut self.buffer, |buffer| {
            for change in changes {
                postcard::to_extend(change, buffer)?;
            }
            Ok(())
        })
        .map_err(|error| self.unwritable(&error))?;
        self.append()?;
        self.storage.sync()?;
        self.synced = self.frame;
        self.frame += 1;
        self.record_end()
    }

    /// Records how far the log is synced, so that the next start notices if that part is gone.
    fn record_end(&mut self) -> Result<(), StorageError> {
        let end = DurableEnd::new(self.file.clone(), self.offset);
        // The frame is durable. A `Full` error would make the caller write it a second time.
        let recorded = self.storage.record_end(&end);
        recorded.map_err(|error| self.unwritable(&error))
    }

    /// Writes an empty frame that proves the sync of the previous one, so that damage to that frame
    /// is not mistaken for a torn write. It needs no sync itself.
    pub(crate) fn prove(&mut self) -> Result<(), StorageError> {
        self.buffer.clear();
        format::write_frame(self.frame, self.synced, &mut self.buffer, |_| Ok(()))
            .map_err(|error| self.unwritable(&error))?;
        self.append()?;
        self.frame += 1;
        Ok(())
    }

    fn append(&mut self) -> Result<(), StorageError> {
        if let Err(error) = self.storage.append(&self.file, self.offset, &self.buffer) {
            if error.kind == StorageErrorKind::Full {
                // Remove a partial frame before the next attempt.
                self.storage.truncate(&self.file, self.offset)?;
            }
            return Err(error);
        }
        self.offset += self.buffer.len() as u64;
        Ok(())
    }

    /// Moves the log to a new file if the current one is long enough, and removes the old file.
    /// Resumes a rotation that a full disk has interrupted.
    fn rotate_if_due(&mut self) -> Result<(), StorageError> {
        if self.previous.is_none() && self.offset >= self.full_at {
            let old = self.file.clone();
            self.begin_file()?;
            self.previous = Some(old);
        }
        if let Some(old) = self.previous.clone() {
            self.prove_head()?;
            self.previous = None;
            self.storage.remove(&old)?;
        }
        Ok(())
    }

    /// Durably starts a new file with the whole content of the log. The older files are obsolete
    /// afterwards, and the caller removes them after [`prove_head`](Self::prove_head).
    fn begin_file(&mut self) -> Result<(), StorageError> {
        let head = HeadOf {
            version: VERSION,
            voter: self.voter,
            kept: &self.kept,
        };
        let mut buffer = Vec::new();
        format::write_frame(self.frame, self.synced, &mut buffer, |buffer| {
            Ok(postcard::to_extend(&head, buffer)?)
        })
        .map_err(|error| self.unwritable(&error))?;

        self.number += 1;
        let file = file_of(self.number);
        let preferred_length = self.storage.create(&file)?;
        let written = self.storage.append(&file, 0, &buffer);
        if let Err(error) = written {
            // Only a write to a full disk is retried, and the retry creates another file. After any
            // other error, the journal is not written again.
            if error.kind == StorageErrorKind::Full {
                self.storage.remove(&file)?;
            }
            return Err(error);
        }
        self.storage.sync()?;

        // The journal switches only now, so that a full disk above leaves it on the old file.
        self.synced = self.frame;
        self.frame += 1;
        self.file = file;
        self.offset = buffer.len() as u64;

        // Each new file repeats the whole log, so its limit grows with the log to bound that cost.
        self.full_at = preferred_length.max(GROWTH * self.offset);
        Ok(())
    }

    /// Durably records that the first frame of the current file was synced.
    fn prove_head(&mut self) -> Result<(), StorageError> {
        // This precedes the removal of older files, so that a damaged first frame cannot be
        // mistaken for an unfinished one. Here the proof is synced too, because a crash could
        // otherwise keep the removal and lose the proof.
        self.prove()?;
        self.storage.sync()?;
        self.record_end()
    }

    fn unwritable(&self, why: &dyn fmt::Display) -> StorageError {
        let attempt = format!("write frame {} of {}: {why}", self.frame, self.file);
        StorageError::new(StorageErrorKind::Failed, attempt)
    }
}
