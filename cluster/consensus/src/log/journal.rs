//! The file of a voter on a [`Storage`]: opening, writing, beginning another one.

use std::fmt;

use treewarden_persistence::storage::{
    DurableEnd, FileName, Storage, StorageError, StorageErrorKind,
};

use super::format::{self, HeadOf, VERSION};
use super::scan::{Scan, file_of, scan};
use super::{Change, Kept};

/// Another file begins when the present one is this many times as long as what its first frame held.
const GROWTH: u64 = 4;

/// Why the log of a voter could not be opened. Nothing was changed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum OpenError {
    /// Bytes that had been written have changed or are gone. This voter may have forgotten what it promised, so it must not go on.
    Damaged {
        /// In which file.
        file: String,
        /// Where in it.
        offset: u64,
        /// What is wrong.
        why: String,
    },
    /// The files belong to another voter.
    OtherVoter {
        /// Whose files they are.
        found: u64,
        /// Who was to open them.
        expected: u64,
    },
    /// A later version has written them.
    Newer {
        /// The version of the format.
        found: u32,
        /// The latest that this program reads.
        known: u32,
    },
    /// Another process uses them, or the disk fails.
    Storage(StorageError),
    /// A setting can't be as it is.
    Setting(&'static str),
    /// Anything else.
    Failed(String),
}

impl fmt::Display for OpenError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Damaged { file, offset, why } => write!(
                f,
                "{file} is damaged at byte {offset}: {why}; this voter may have lost entries or \
                 votes that it acknowledged, so a new voter must replace it"
            ),
            Self::OtherVoter { found, expected } => write!(
                f,
                "these are the files of voter {found}, and not of {expected}: check the directory"
            ),
            Self::Newer { found, known } => write!(
                f,
                "a later version wrote these files, in format {found}; this one reads up to {known}: use the later version"
            ),
            Self::Storage(error) => error.fmt(f),
            Self::Setting(why) => f.write_str(why),
            Self::Failed(why) => write!(f, "this voter can't start: {why}"),
        }
    }
}

impl std::error::Error for OpenError {}

impl From<StorageError> for OpenError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

/// The writing end.
pub(crate) struct Journal {
    storage: Box<dyn Storage>,
    voter: u64,
    /// The same as on the disk.
    kept: Kept,
    number: u64,
    file: FileName,
    /// Where the next frame goes.
    offset: u64,
    /// Where another file begins.
    full_at: u64,
    /// Of the next frame.
    frame: u64,
    /// The last frame that was synced.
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
            None => (Kept::default(), 1),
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

    /// Begins a log with this content where there is none.
    pub(crate) fn create(
        mut storage: Box<dyn Storage>,
        voter: u64,
        kept: Kept,
    ) -> Result<Self, OpenError> {
        let found = scan(&mut storage)?.intact()?;
        if found.read.is_some() {
            return Err(OpenError::Failed(
                "there are files of a voter already".into(),
            ));
        }
        Self::begin(storage, voter, kept, 1, found.files)
    }

    fn begin(
        storage: Box<dyn Storage>,
        voter: u64,
        kept: Kept,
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
            offset: 0,
            full_at: 0,
            frame,
            synced: frame - 1,
            buffer: Vec::new(),
        };
        journal.begin_file()?;
        for (_, old) in files {
            journal.storage.remove(&old)?;
        }
        journal.storage.sync()?;
        Ok(journal)
    }

    /// What is on the disk.
    pub(crate) fn kept(&self) -> &Kept {
        &self.kept
    }

    /// Makes the changes durable, all of them or none.
    ///
    /// # Errors
    ///
    /// After [`Full`](StorageErrorKind::Full), the same changes can be tried again. After all others nothing more must be written.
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
        if self.offset >= self.full_at {
            let old = self.file.clone();
            self.begin_file()?;
            self.storage.remove(&old)?;
        }
        self.buffer.clear();
        format::write_frame(self.frame, self.synced, &mut self.buffer, |buffer| {
            changes
                .iter()
                .try_fold(buffer, |buffer, change| postcard::to_extend(change, buffer))
        })
        .map_err(|error| self.unwritable(&error))?;
        self.append()?;
        self.storage.sync()?;
        (self.synced, self.frame) = (self.frame, self.frame + 1);
        self.record_end()
    }

    /// Records how far the log is synced, so that the next start notices if that part is gone.
    fn record_end(&mut self) -> Result<(), StorageError> {
        let end = DurableEnd::new(self.file.clone(), self.offset);
        // The frame is durable. A `Full` error would make the caller write it a second time.
        let recorded = self.storage.record_end(&end);
        recorded.map_err(|error| self.unwritable(&error))
    }

    /// Writes a frame without content: it proves the one before, so that damage to that one is not taken for a torn write. It needs no sync.
    pub(crate) fn prove(&mut self) -> Result<(), StorageError> {
        self.buffer.clear();
        format::write_frame(self.frame, self.synced, &mut self.buffer, Ok)
            .map_err(|error| self.unwritable(&error))?;
        self.append()?;
        self.frame += 1;
        Ok(())
    }

    fn append(&mut self) -> Result<(), StorageError> {
        if let Err(error) = self.storage.append(&self.file, self.offset, &self.buffer) {
            if error.kind == StorageErrorKind::Full {
                // A part may have been written, and must not be in the way of the next attempt.
                self.storage.truncate(&self.file, self.offset)?;
            }
            return Err(error);
        }
        self.offset += self.buffer.len() as u64;
        Ok(())
    }

    /// Begins a file with all that is kept, durably.
    fn begin_file(&mut self) -> Result<(), StorageError> {
        let head = HeadOf {
            version: VERSION,
            voter: self.voter,
            kept: &self.kept,
        };
        let mut buffer = Vec::new();
        format::write_frame(self.frame, self.synced, &mut buffer, |buffer| {
            postcard::to_extend(&head, buffer)
        })
        .map_err(|error| self.unwritable(&error))?;
        self.number += 1;
        let file = file_of(self.number);
        let length = self.storage.create(&file)?;
        let written = self.storage.append(&file, 0, &buffer);
        if let Err(error) = written {
            if error.kind == StorageErrorKind::Full {
                self.storage.remove(&file)?;
            }
            return Err(error);
        }
        self.storage.sync()?;
        (self.synced, self.frame) = (self.frame, self.frame + 1);
        self.file = file;
        self.offset = buffer.len() as u64;
        self.full_at = length.max(GROWTH * self.offset);
        // Before any older file goes: a first frame that is damaged must not look like one that was never finished.
        self.prove()?;
        self.storage.sync()?;
        self.record_end()
    }

    fn unwritable(&self, why: &dyn fmt::Display) -> StorageError {
        let attempt = format!("write frame {} of {}: {why}", self.frame, self.file);
        StorageError::new(StorageErrorKind::Failed, attempt)
    }
}
