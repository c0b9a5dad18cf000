//! Reads the files of a voter and decides whether they hold everything that was acknowledged.
//!
//! A torn write and a lost end look the same inside a file. Two things tell them apart: a later
//! frame that records the sync of the invalid one, and the high-water mark ([`DurableEnd`]) that
//! is stored outside the files. The mark can lag behind the log, after a power cut or when an
//! earlier release has written to it, but it is never ahead of an intact log.

use std::fmt;

use treewarden_persistence::storage::{DurableEnd, Epoch, FileName, Reader, Storage, StorageError};
use treewarden_runtime::wire::codec;

use super::format::{self, Head, VERSION};
use super::{DurableState, OpenError};

/// The result of reading a voter's files.
pub(super) struct Scan {
    /// The log files with their numbers, oldest first.
    pub(super) files: Vec<(u64, FileName)>,
    /// The valid part of the newest file that has one.
    pub(super) read: Option<ValidPrefix>,
    /// The first sign that acknowledged data is missing from `read`.
    damage: Option<OpenError>,
}

/// The valid part of one file.
pub(super) struct ValidPrefix {
    pub(super) voter: u64,
    pub(super) kept: DurableState,
    /// The number of the next frame.
    pub(super) next: u64,
    /// The number of the file, and the offset at which its valid frames end.
    end: (u64, u64),
}

impl Scan {
    /// Counts the absence of a log as damage.
    pub(super) fn required(mut self) -> Self {
        if self.read.is_none() {
            let why = "no log file is readable, although this voter has had a log";
            self.damage.get_or_insert(damaged(&"the log", 0, &why));
        }
        self
    }

    /// Fails if the log is damaged.
    pub(super) fn intact(mut self) -> Result<Self, OpenError> {
        match self.damage.take() {
            Some(damage) => Err(damage),
            None => Ok(self),
        }
    }

    /// Compares the log with the high-water mark.
    fn check_end(&mut self, mark: &DurableEnd) {
        let Some(number) = number_of(&mark.file) else {
            return;
        };
        let end = self.read.as_ref().map(|read| read.end);
        if end >= Some((number, mark.length)) {
            return;
        }
        let offset = end.filter(|end| end.0 == number).map_or(0, |end| end.1);
        let why = if self.files.iter().any(|(found, _)| *found == number) {
            format!("its data ends there, but {} bytes were synced", mark.length)
        } else {
            "the file is missing".to_owned()
        };
        self.damage.get_or_insert(damaged(&mark.file, offset, &why));
    }

    /// Reads the valid part of a file. Returns `None` if it has none, which is no damage if the
    /// file was still being created.
    ///
    /// Damage is recorded in `self` and is not an error, so that a recovery can still use the valid
    /// part. This fails only if the file cannot be read or has a newer format.
    fn read_file(
        &mut self,
        reader: &dyn Reader,
        (number, file): &(u64, FileName),
    ) -> Result<Option<ValidPrefix>, OpenError> {
        let bytes = read_all(reader, file)?;
        let mut note_damage = |offset: usize, why: &dyn fmt::Display| {
            self.damage.get_or_insert(damaged(file, offset as u64, why));
        };

        let Some(first) = format::frame_at(&bytes, 0) else {
            // A frame is proven if a later frame records its sync, which rules out a torn write.
            // The number of the first frame is unreadable, so the lowest number, 1, stands in for
            // it. That is enough, because no other frame is written before the first is synced.
            if format::is_proven(&bytes, 0, 1) {
                note_damage(0, &"its first frame is corrupt");
            }
            return Ok(None);
        };

        // The version is read first, so that a head in a newer format is not taken for damage.
        if let Ok((found, _)) = postcard::take_from_bytes::<u32>(first.content)
            && found > VERSION
        {
            let known = VERSION;
            return Err(OpenError::Newer { found, known });
        }

        let Head {
            voter, mut kept, ..
        } = match postcard::from_bytes(first.content) {
            Ok(head) => head,
            Err(error) => {
                note_damage(0, &codec::Error::from(error));
                return Ok(None);
            }
        };
        let index = |at: Option<super::Position>| at.map(|at| at.index);
        if index(kept.purged) > index(kept.covered()) {
            // Earlier releases could replace a snapshot with an older one.
            note_damage(0, &"entries were purged that its snapshot does not cover");
            return Ok(None);
        }

        // The first frame, the head, has the whole log at the creation of the file. Each later
        // frame has changes to it, and their numbers are consecutive.
        let mut next = first.number + 1;
        let mut offset = first.end;
        while let Some(frame) = format::frame_at(&bytes, offset).filter(|f| f.number == next) {
            let changes = format::changes(frame.content).map_err(|error| error.to_string());
            let apply = |changes: Vec<_>| changes.into_iter().try_for_each(|one| kept.apply(one));
            if let Err(why) = changes.and_then(apply) {
                note_damage(offset, &why);
                break;
            }
            next += 1;
            offset = frame.end;
        }

        // An invalid frame counts as a torn write, unless a later frame records its sync.
        if format::is_proven(&bytes, offset, next) {
            let why =
                format!("frame {next} is corrupt, although later frames show that it was synced");
            note_damage(offset, &why);
        }

        Ok(Some(ValidPrefix {
            voter,
            kept,
            next,
            end: (*number, offset as u64),
        }))
    }
}

/// Claims the storage and reads its log. The log files are not changed.
pub(super) fn scan(storage: &mut dyn Storage) -> Result<Scan, OpenError> {
    storage.claim(Epoch(0))?;
    let mut files: Vec<(u64, FileName)> = storage
        .list()?
        .into_iter()
        .filter_map(|info| Some((number_of(&info.name)?, info.name)))
        .collect();
    files.sort();
    let mut scan = Scan {
        files: files.clone(),
        read: None,
        damage: None,
    };
    let reader = storage.reader();
    for file in files.iter().rev() {
        scan.read = scan.read_file(&*reader, file)?;
        if scan.read.is_some() {
            break;
        }
    }
    if let Some(mark) = storage.recorded_end()? {
        scan.check_end(&mark);
    }
    Ok(scan)
}

/// The readable part of the log of a stopped voter.
pub(crate) struct Salvaged {
    /// `None` if nothing is readable.
    pub(crate) kept: Option<DurableState>,
    /// Set if acknowledged data is missing from `kept`.
    pub(crate) damage: Option<OpenError>,
}

/// Reads the log of a stopped voter up to the first damage. Fails if the voter is running.
pub(crate) fn salvage(storage: &mut dyn Storage) -> Result<Salvaged, OpenError> {
    let Scan { read, damage, .. } = scan(storage)?;
    let kept = read.map(|read| read.kept);
    Ok(Salvaged { kept, damage })
}

fn damaged(file: &dyn fmt::Display, offset: u64, why: &dyn fmt::Display) -> OpenError {
    OpenError::Damaged {
        file: file.to_string(),
        offset,
        why: why.to_string(),
    }
}

fn read_all(reader: &dyn Reader, file: &FileName) -> Result<Vec<u8>, StorageError> {
    const PIECE: usize = 1 << 20;
    let mut bytes = Vec::new();
    loop {
        let start = bytes.len();
        bytes.resize(start + PIECE, 0);
        let read = reader.read(file, start as u64, &mut bytes[start..])?;
        bytes.truncate(start + read);
        if read < PIECE {
            return Ok(bytes);
        }
    }
}

pub(super) fn file_of(number: u64) -> FileName {
    FileName::new(&format!("raft-{number:010}")).expect("only letters and digits")
}

fn number_of(file: &FileName) -> Option<u64> {
    let number = file.as_str().strip_prefix("raft-")?.parse().ok()?;
    (file_of(number) == *file).then_some(number)
}
