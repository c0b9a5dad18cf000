//! Detects whether a directory is a copy of another one.
//!
//! Two running copies of one store would both do its work. The directory therefore has a file
//! `HOME`, which records its own inode and creation time. A copy has another inode, however it was
//! made. But moving a store, or putting it back by hand, looks the same as copying it, so a copy is
//! refused only while the original is in use. Otherwise it is accepted and starts a new history,
//! which is harmless for a store that was only moved.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use treewarden_base::env::fs::{self, File, Metadata};

use super::claim::LOCK;
use super::{Mode, sync_directory};
use crate::storage::{StorageError, StorageErrorKind};

const HOME: &str = "HOME";
const HOME_NEW: &str = "HOME.new";

/// The attributes that distinguish a file from its copies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Identity {
    inode: u64,
    /// The creation time in Unix nanoseconds, or 0 if the file system does not provide it.
    created: u128,
}

/// The content of the file `HOME`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Record {
    identity: Identity,
    directory: PathBuf,
}

/// The state of the directory that the record names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Original {
    identity: Identity,
    /// Whether it is the directory that was claimed, under another path.
    is_here: bool,
    is_in_use: bool,
}

/// Whether a claimed directory is the original or a copy.
#[derive(Debug, PartialEq, Eq)]
enum Residence {
    /// It is the original.
    Home,
    /// It was moved or copied, and the original is not in use.
    Copy,
    /// It is a copy, and the original is in use.
    Twin,
}

fn judge(record: Option<&Record>, here: Option<Identity>, original: Option<Original>) -> Residence {
    let Some(record) = record else {
        // The directory is new, or was assembled by hand.
        return Residence::Home;
    };
    // A file system snapshot gives the copy the same inode as the original.
    let other = original.filter(|found| found.identity == record.identity && !found.is_here);
    match (here == Some(record.identity), other) {
        (_, Some(other)) if other.is_in_use => Residence::Twin,
        (true, None) => Residence::Home,
        _ => Residence::Copy,
    }
}

/// The state of the record of a directory.
#[derive(Debug)]
pub(super) struct Home {
    pub(super) is_copy: bool,
    /// Whether the record has to be written.
    is_stale: bool,
}

impl Home {
    /// Checks whether a claimed directory is a copy. Fails with `InUse` if it is a copy of a store
    /// that is running.
    pub(super) fn find(directory: &Path) -> Result<Self, StorageError> {
        // An unreadable record counts as a missing one, so the directory counts as the original.
        let record = fs::read_to_string(directory.join(HOME))
            .ok()
            .and_then(|text| parse(&text));
        let here = fs::metadata(directory.join(HOME)).ok();
        let original = record
            .as_ref()
            .and_then(|record| inspect_original(record, &here));
        let identity = here.as_ref().and_then(identity_of);
        let verdict = judge(record.as_ref(), identity, original);

        // A renamed directory is still the original, but its record needs the new path. Otherwise a
        // later copy could not find it.
        let is_stale = match (&record, fs::canonicalize(directory)) {
            (Some(record), Ok(path)) => record.directory != path,
            _ => true,
        };

        match (verdict, record) {
            (Residence::Twin, Some(record)) => {
                let attempt = format!(
                    "write to {}, which is a copy of {}; that store is running, and both would do the same work. For a second store, make a backup and \
                     restore it: treewarden store restore. To use this copy, stop the other one",
                    directory.display(),
                    record.directory.display()
                );
                Err(StorageError::new(StorageErrorKind::InUse, attempt))
            }
            // The record describes the original, so it is stale even if the path is the same.
            (Residence::Copy, _) => Ok(Self {
                is_copy: true,
                is_stale: true,
            }),
            _ => Ok(Self {
                is_copy: false,
                is_stale,
            }),
        }
    }

    /// Records the current location as the original location of the directory.
    pub(super) fn settle(&mut self, directory: &Path, mode: Mode) -> Result<(), StorageError> {
        if self.is_stale {
            write(directory, mode).map_err(|error| {
                let path = directory.join(HOME);
                StorageError::io(format!("write {}", path.display()), error)
            })?;
            sync_directory(directory)?;
        }
        self.is_copy = false;
        self.is_stale = false;
        Ok(())
    }
}

/// Returns whether the directory was ever settled.
pub(super) fn exists(directory: &Path) -> bool {
    fs::exists(&directory.join(HOME))
}

fn inspect_original(record: &Record, here: &Option<Metadata>) -> Option<Original> {
    let found = fs::metadata(record.directory.join(HOME)).ok()?;
    let is_here = here.as_ref().is_some_and(|here| is_same(here, &found));
    let lock = File::open(record.directory.join(LOCK));
    let is_in_use = !is_here
        && lock.is_ok_and(|lock| matches!(lock.try_lock(), Err(fs::TryLockError::WouldBlock)));
    Some(Original {
        identity: identity_of(&found)?,
        is_here,
        is_in_use,
    })
}

fn write(directory: &Path, mode: Mode) -> io::Result<()> {
    let new = directory.join(HOME_NEW);
    let place = fs::canonicalize(directory)?;
    let mut file = mode.writing().create(true).truncate(true).open(&new)?;
    let Some(Identity { inode, created }) = identity_of(&file.metadata()?) else {
        return fs::remove_file(&new);
    };
    let place = place.to_string_lossy();
    write!(
        file,
        "inode {inode}\ncreated {created}\ndirectory {place}\n"
    )?;
    file.sync_all()?;
    fs::rename(new, directory.join(HOME))
}

fn parse(text: &str) -> Option<Record> {
    let mut lines = text.lines();
    let mut value = |name: &str| lines.next()?.strip_prefix(name)?.strip_prefix(' ');
    Some(Record {
        identity: Identity {
            inode: value("inode")?.parse().ok()?,
            created: value("created")?.parse().ok()?,
        },
        directory: value("directory")?.into(),
    })
}

#[cfg(unix)]
fn identity_of(metadata: &Metadata) -> Option<Identity> {
    let created = metadata.created().ok();
    let created = created.and_then(|created| created.duration_since(UNIX_EPOCH).ok());
    Some(Identity {
        inode: metadata.id().1,
        created: created.map_or(0, |created| created.as_nanos()),
    })
}

#[cfg(unix)]
fn is_same(a: &Metadata, b: &Metadata) -> bool {
    a.id() == b.id()
}

/// Other systems provide no file identity, so copies are not detected there.
#[cfg(not(unix))]
fn identity_of(_: &Metadata) -> Option<Identity> {
    let _ = UNIX_EPOCH;
    None
}

#[cfg(not(unix))]
fn is_same(_: &Metadata, _: &Metadata) -> bool {
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: Identity = Identity {
        inode: 1,
        created: 10,
    };
    const B: Identity = Identity {
        inode: 2,
        created: 20,
    };

    fn original(identity: Identity, is_here: bool, is_in_use: bool) -> Option<Original> {
        Some(Original {
            identity,
            is_here,
            is_in_use,
        })
    }

    #[test]
    fn only_a_copy_whose_original_is_in_use_is_refused() {
        let record = Record {
            identity: A,
            directory: "/data".into(),
        };
        let check = |here, original, verdict| {
            assert_eq!(judge(Some(&record), Some(here), original), verdict);
        };
        check(A, original(A, true, false), Residence::Home);
        // Moved within a file system, or seen under another path.
        check(A, None, Residence::Home);
        // A copy whose original is running, is stopped, was replaced by this copy, was replaced by
        // another store, or is gone.
        check(B, original(A, false, true), Residence::Twin);
        check(B, original(A, false, false), Residence::Copy);
        check(B, original(B, true, false), Residence::Copy);
        check(B, original(B, false, true), Residence::Copy);
        check(B, None, Residence::Copy);
        // A snapshot of the file system.
        check(A, original(A, false, true), Residence::Twin);
        check(A, original(A, false, false), Residence::Copy);
        assert_eq!(judge(None, None, None), Residence::Home);
    }

    #[test]
    fn home_record_is_parsed() {
        let text = "inode 7\ncreated 9\ndirectory /srv/my data\n";
        let record = Record {
            identity: Identity {
                inode: 7,
                created: 9,
            },
            directory: "/srv/my data".into(),
        };
        assert_eq!(parse(text), Some(record));
        assert_eq!(parse("inode 7\n"), None);
        assert_eq!(parse(""), None);
    }
}
