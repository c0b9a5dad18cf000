//! Preallocates the next log file in the background.
//!
//! The fastest way to make bytes durable is to write them into a file that already has its final
//! length and has been written once, because the file system then has no metadata to update. A
//! background task therefore fills the next file with zeros while the current one is in use. It
//! writes in pieces, paced by the growth of the current file, because each sync also waits for
//! other pending writes to the disk.
//!
//! This does not help a writer that saturates the disk, because each byte would be written twice.
//! Its next file only gets its length, and no zeros.
//!
//! The name of a preallocated file has the epoch of its owner, and a later owner never uses the
//! file. A fenced owner may not have noticed yet, and may still be writing to it.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use treewarden_base::env::fs::{self, File};
use treewarden_base::sync::MutexExt;

use super::Mode;
use crate::pool::{self, Lane, Task};
use crate::storage::{Epoch, StorageError};

/// A prefix that is not valid in a `FileName`, so it cannot collide with a caller's file.
const AHEAD: &str = "AHEAD";
/// The number of bytes that are written between two syncs.
const PIECE: u64 = 1 << 20;
/// From this average append size on, the limit is the disk's bandwidth and not its sync rate.
const LARGE_APPEND: u64 = 256 << 10;

/// A durable file of zeros, under a temporary name.
#[derive(Debug)]
pub(super) struct Made {
    pub(super) path: PathBuf,
    pub(super) file: File,
    pub(super) length: u64,
}

/// The fill level of the current file.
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

    /// Returns how many bytes of the next file may have been written by now. The whole file is
    /// allowed once the current one is half full.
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

/// Preallocates the next file. That file is removed when this is dropped.
#[derive(Debug)]
pub(super) struct Ahead {
    directory: PathBuf,
    owner: Epoch,
    mode: Mode,
    work: Arc<Work>,
    /// The length of the requested file.
    ordered: u64,
    allowed: u64,
    is_in_bulk: bool,
}

/// Lock order: `begun`, then `order`.
#[derive(Debug)]
struct Work {
    path: PathBuf,
    mode: Mode,
    /// It is locked while a piece is written.
    begun: Mutex<Option<Unfinished>>,
    order: Mutex<Order>,
}

/// A file whose first `written` bytes are filled with zeros.
#[derive(Debug)]
struct Unfinished {
    file: File,
    written: u64,
}

#[derive(Debug, Default)]
struct Order {
    /// The requested length, or 0 if there is nothing to do.
    length: u64,
    allowed: u64,
    made: Option<Result<Made, StorageError>>,
    has_task: bool,
}

impl Ahead {
    /// Creates the preallocator, and removes the files that earlier owners have left.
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

    /// Requests the next file, unless one is already requested. The previous file must have been
    /// renamed, because the next one uses the same temporary name.
    pub(super) fn order(&mut self, length: u64) {
        if self.ordered == 0 {
            self.ordered = length;
            self.allowed = 0;
            let mut order = self.work.order.locked();
            order.length = length;
            order.allowed = 0;
        }
    }

    /// Records that the current file has grown, and lets the preallocation advance accordingly.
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

    /// Removes the next file, finished or not. It is created again when the current file grows.
    pub(super) fn release(&mut self) {
        self.allowed = 0;
        self.work.order.locked().allowed = 0;
        // This waits for at most one piece.
        let mut begun = self.work.begun.locked();
        *begun = None;
        let mut order = self.work.order.locked();
        order.length = self.ordered;
        order.made = None;
        drop(order);
        // If the removal fails, the next owner removes the file.
        let _ = fs::remove_file(&self.work.path);
    }

    /// Takes the requested file, if it is ready.
    ///
    /// # Errors
    ///
    /// Returns the error of a failed preallocation. Another file can then be requested.
    pub(super) fn take(&mut self) -> Result<Option<Made>, StorageError> {
        let made = self.work.order.locked().made.take();
        if made.is_some() {
            self.ordered = 0;
        }
        made.transpose()
    }

    /// Creates a file that is needed immediately. It is short and filled with zeros, unless the
    /// write rate is so high that zeros would only slow it down.
    pub(super) fn make_now(&self, length: u64, short: u64) -> Result<Made, StorageError> {
        let path = name(&self.directory, self.owner, "now");
        if self.is_in_bulk {
            make(&path, self.mode, length, |file| {
                file.set_len(length)?;
                file.sync_all()
            })
        } else {
            let length = length.min(short);
            make(&path, self.mode, length, |file| {
                write_zeros(file, 0, length)?;
                file.sync_all()
            })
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
        let written = begun.as_ref().map_or(0, |begun| begun.written);

        let mut order = self.order.locked();
        let length = order.length;
        let piece_end = order.allowed.min(written + PIECE);
        if length == 0 || piece_end <= written {
            // This happens under the same lock as the check, so `filled` starts a new task if it
            // allows more.
            order.has_task = false;
            return false;
        }

        // Appends take this lock, and must not wait for the I/O below.
        drop(order);
        let grown = begun
            .take()
            .map_or_else(|| create(&self.path, self.mode), |begun| Ok(begun.file));
        let grown = grown.and_then(|file| {
            write_zeros(&file, written, piece_end)?;
            // The finished file must be durable with all its metadata before it is used.
            if piece_end == length {
                file.sync_all()?;
            } else {
                file.sync_data()?;
            }
            Ok(file)
        });

        let made = match grown {
            Ok(file) if piece_end < length => {
                *begun = Some(Unfinished {
                    file,
                    written: piece_end,
                });
                return true;
            }
            Ok(file) => Ok(Made {
                path: self.path.clone(),
                file,
                length,
            }),
            Err(error) => Err(not_made(&self.path, length, error)),
        };

        // A failure also ends the request. `take` returns the error.
        let mut order = self.order.locked();
        order.length = 0;
        order.made = Some(made);
        // The next call finds nothing to do, and clears `has_task`.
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

/// Removes the partial file to free its space, and returns the error.
fn not_made(path: &Path, length: u64, error: io::Error) -> StorageError {
    // Only the first error is reported.
    let _ = fs::remove_file(path);
    let attempt = format!("reserve {length} bytes as {}", path.display());
    StorageError::io(attempt, error)
}

pub(super) fn write_zeros(file: &File, from: u64, to: u64) -> io::Result<()> {
    // Linux caches a file in units as large as the write that created them. Each later append and
    // sync processes all blocks of its unit, so the writes here are kept small.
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
    fn next_file_is_complete_when_the_current_one_is_half_full() {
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
    fn bulk_writer_gets_no_preallocated_zeros() {
        assert_eq!(filled(32 << 20, 32).allows(LENGTH), 0);
    }
}
