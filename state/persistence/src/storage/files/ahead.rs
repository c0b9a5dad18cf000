//! Files made ahead of need.
//!
//! Appending to a file that has its final length, and has been written once, is the fastest way to make bytes durable: the file system has nothing to record
//! but the bytes. So a background task writes zeros into the next file while the one before is in use: piece by piece, and no faster than that one fills, because each
//! sync waits for what else is on its way to the disk.
//!
//! Whoever writes as much as the disk can take has no use for that: each byte would be written twice. His next file gets its length, and no zeros.
//!
//! The files have the epoch of their owner in their name, and are never used by a later one: an owner that was fenced may not know it yet, and go on writing.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use treewarden_base::env::fs::{self, File};
use treewarden_base::sync::MutexExt;

use super::Mode;
use crate::pool::{self, Lane, Task};
use crate::storage::{Epoch, StorageError};

/// No caller can choose a name that begins so.
const AHEAD: &str = "AHEAD";
/// What is written between two syncs.
const PIECE: u64 = 1 << 20;
/// From this average on, appends are limited by how many bytes the disk takes, and not by how often it syncs.
const LARGE_APPEND: u64 = 256 << 10;

/// A durable file of zeros, under a name of its own.
#[derive(Debug)]
pub(super) struct Made {
    pub(super) path: PathBuf,
    pub(super) file: File,
    pub(super) length: u64,
}

/// How far the file in use is filled.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Filled {
    pub(super) bytes: u64,
    pub(super) length: u64,
    pub(super) appends: u64,
}

impl Filled {
    fn is_in_bulk(self) -> bool {
        self.bytes >= LARGE_APPEND * self.appends.max(1)
    }

    /// How many bytes of the next file may be written by now: all when this one is half full.
    fn allows(self, next: u64) -> u64 {
        if self.is_in_bulk() || self.length == 0 {
            return 0;
        }
        let done = (2 * self.bytes).min(self.length);
        let allowed = u128::from(next) * u128::from(done) / u128::from(self.length);
        let allowed = u64::try_from(allowed).unwrap_or(next);
        if allowed == next {
            next
        } else {
            allowed / PIECE * PIECE
        }
    }
}

/// Makes the next file. That file is removed when this is dropped.
#[derive(Debug)]
pub(super) struct Ahead {
    directory: PathBuf,
    owner: Epoch,
    mode: Mode,
    work: Arc<Work>,
    /// The length of the file that was ordered.
    ordered: u64,
    allowed: u64,
    is_in_bulk: bool,
}

/// Lock order: `begun`, then `order`.
#[derive(Debug)]
struct Work {
    path: PathBuf,
    mode: Mode,
    /// The unfinished file and its length. It is locked while a piece is written.
    begun: Mutex<Option<(File, u64)>>,
    order: Mutex<Order>,
}

#[derive(Debug, Default)]
struct Order {
    /// 0 if there is nothing to do.
    length: u64,
    allowed: u64,
    made: Option<Result<Made, StorageError>>,
    has_task: bool,
}

impl Ahead {
    /// Removes what earlier owners have left.
    pub(super) fn start(directory: &Path, owner: Epoch, mode: Mode) -> Result<Self, StorageError> {
        remove_others(directory)?;
        let work = Arc::new(Work {
            path: name(directory, owner, "next"),
            mode,
            begun: Mutex::default(),
            order: Mutex::default(),
        });
        Ok(Self {
            directory: directory.to_owned(),
            owner,
            mode,
            work,
            ordered: 0,
            allowed: 0,
            is_in_bulk: false,
        })
    }

    /// Orders the next file, unless one is on its way. The one before must have got another name by now: the next is made under the same.
    pub(super) fn order(&mut self, length: u64) {
        if self.ordered == 0 {
            (self.ordered, self.allowed) = (length, 0);
            let mut order = self.work.order.locked();
            (order.length, order.allowed) = (length, 0);
        }
    }

    /// The file in use has grown.
    pub(super) fn filled(&mut self, filled: Filled) {
        self.is_in_bulk = filled.is_in_bulk();
        let allowed = filled.allows(self.ordered);
        if allowed > self.allowed {
            self.allowed = allowed;
            let mut order = self.work.order.locked();
            order.allowed = allowed;
            if !std::mem::replace(&mut order.has_task, true) {
                let work = self.work.clone();
                Task::spawn(Lane::Background, async move {
                    while work.write_piece() {
                        pool::yield_now().await;
                    }
                });
            }
        }
    }

    /// Removes what there is of the next file. It is made again when the file in use grows.
    pub(super) fn release(&mut self) {
        self.allowed = 0;
        self.work.order.locked().allowed = 0;
        // At most one piece is under way.
        let mut begun = self.work.begun.locked();
        *begun = None;
        let mut order = self.work.order.locked();
        (order.length, order.made) = (self.ordered, None);
        drop(order);
        // The next owner removes a file that is left.
        let _ = fs::remove_file(&self.work.path);
    }

    /// The file that was ordered, if it is ready.
    ///
    /// # Errors
    ///
    /// Why there is none. Another one can be ordered.
    pub(super) fn take(&mut self) -> Result<Option<Made>, StorageError> {
        let made = self.work.order.locked().made.take();
        if made.is_some() {
            self.ordered = 0;
        }
        made.transpose()
    }

    /// A file that is needed at once: a short one, unless so much is written that zeros would only be in the way.
    pub(super) fn make_now(&self, length: u64, short: u64) -> Result<Made, StorageError> {
        let path = name(&self.directory, self.owner, "now");
        match self.is_in_bulk {
            true => make(&path, self.mode, length, |file| {
                file.set_len(length)?;
                file.sync_all()
            }),
            false => {
                let length = length.min(short);
                make(&path, self.mode, length, |file| {
                    write_zeros(file, 0, length)?;
                    file.sync_all()
                })
            }
        }
    }
}

impl Drop for Ahead {
    fn drop(&mut self) {
        self.release();
    }
}

impl Work {
    /// Writes the next piece. Returns `false` if none is allowed now; the task must stop then.
    fn write_piece(&self) -> bool {
        let mut begun = self.begun.locked();
        let written = begun.as_ref().map_or(0, |(_, written)| *written);
        let mut order = self.order.locked();
        let (length, piece) = (order.length, order.allowed.min(written + PIECE));
        if length == 0 || piece <= written {
            order.has_task = false;
            return false;
        }
        drop(order);
        let grown = begun
            .take()
            .map_or_else(|| create(&self.path, self.mode), |(file, _)| Ok(file));
        let grown = grown.and_then(|file| {
            write_zeros(&file, written, piece)?;
            match piece == length {
                true => file.sync_all()?,
                false => file.sync_data()?,
            }
            Ok(file)
        });
        let made = match grown {
            Ok(file) if piece < length => {
                *begun = Some((file, piece));
                return true;
            }
            Ok(file) => Ok(Made {
                path: self.path.clone(),
                file,
                length,
            }),
            Err(error) => Err(not_made(&self.path, length, error)),
        };
        let mut order = self.order.locked();
        (order.length, order.made) = (0, Some(made));
        true
    }
}

fn name(directory: &Path, owner: Epoch, which: &str) -> PathBuf {
    directory.join(format!("{AHEAD}.{owner}.{which}"))
}

/// Returns whether [`name`] could have produced this file name.
fn is_reserved(file: &str) -> bool {
    match file.split('.').collect::<Vec<_>>()[..] {
        [AHEAD, owner, "next" | "now"] => owner.parse::<u64>().is_ok(),
        _ => false,
    }
}

fn remove_others(directory: &Path) -> Result<(), StorageError> {
    let remove = || {
        for entry in fs::read_dir(directory)? {
            let entry = entry?;
            if entry.file_name().to_str().is_some_and(is_reserved) {
                fs::remove_file(entry.path())?;
            }
        }
        Ok(())
    };
    remove().map_err(|error| {
        let attempt = format!("remove unused files from {}", directory.display());
        StorageError::io(attempt, error)
    })
}

fn create(path: &Path, mode: Mode) -> io::Result<File> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    mode.writing().create_new(true).open(path)
}

fn make(
    path: &Path,
    mode: Mode,
    length: u64,
    fill: impl FnOnce(&File) -> io::Result<()>,
) -> Result<Made, StorageError> {
    let made = create(path, mode).and_then(|file| fill(&file).map(|()| file));
    match made {
        Ok(file) => Ok(Made {
            path: path.to_owned(),
            file,
            length,
        }),
        Err(error) => Err(not_made(path, length, error)),
    }
}

/// Gives back the room that it took.
fn not_made(path: &Path, length: u64, error: io::Error) -> StorageError {
    // What matters is the first error.
    let _ = fs::remove_file(path);
    let attempt = format!("reserve {length} bytes as {}", path.display());
    StorageError::io(attempt, error)
}

pub(super) fn write_zeros(file: &File, from: u64, to: u64) -> io::Result<()> {
    // Linux caches a file in units as large as the write that made them, and each later append and sync goes through all blocks of its unit.
    const UNIT: u64 = 32 << 10;
    static ZEROS: [u8; UNIT as usize] = [0; UNIT as usize];
    let mut offset = from;
    while offset < to {
        let piece = (to - offset).min(UNIT);
        file.write_all_at(&ZEROS[..piece as usize], offset)?;
        offset += piece;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LENGTH: u64 = 64 << 20;

    fn filled(bytes: u64, appends: u64) -> Filled {
        Filled {
            bytes,
            length: LENGTH,
            appends,
        }
    }

    #[test]
    fn the_next_file_grows_with_the_one_in_use_and_is_whole_when_that_is_half_full() {
        assert_eq!(filled(100, 1).allows(LENGTH), 0);
        assert_eq!(filled(10 << 20, 100_000).allows(LENGTH), 20 << 20);
        assert_eq!(filled(32 << 20, 300_000).allows(LENGTH), LENGTH);
        assert_eq!(filled(LENGTH, 600_000).allows(LENGTH), LENGTH);
        // A short first file is followed by a longer one.
        let short = Filled {
            bytes: 1 << 20,
            length: 4 << 20,
            appends: 1000,
        };
        assert_eq!(short.allows(8 << 20), 4 << 20);
    }

    #[test]
    fn whoever_writes_as_much_as_the_disk_takes_gets_no_zeros() {
        assert_eq!(filled(32 << 20, 32).allows(LENGTH), 0);
    }
}
