//! The files that hold the reserve. All functions block.
//!
//! Their space is allocated but never written, so creating them takes almost no time. An empty
//! file for the work part records across restarts that the reserve is released.

use std::io;
use std::path::{Path, PathBuf};

use fs4::FileExt;
use treewarden_base::env::fs::{self, File, OpenOptions};

use super::space::{MIB, Parts};
use crate::base::data_dir::VOLUMES;

/// How much of the volumes' Raft log counts as data. Its entries soon become obsolete, so it needs
/// space for its next file rather than for a copy of itself.
const RAFT_LOG_MAX: u64 = 16 * MIB;

pub(super) struct Reserve {
    start: PathBuf,
    work: PathBuf,
    raft_log: PathBuf,
}

impl Reserve {
    pub(super) fn in_dir(dir: &Path) -> Self {
        Self {
            start: dir.join("start.reserve"),
            work: dir.join("work.reserve"),
            raft_log: dir.join(VOLUMES).join("log"),
        }
    }

    pub(super) fn is_released(&self) -> bool {
        fs::metadata(&self.work).is_ok_and(|file| file.len() == 0)
    }

    /// Returns the space that the files really occupy. A copy of them may be sparse.
    pub(super) fn held(&self) -> Parts {
        let size = |path| -> io::Result<u64> {
            let file = File::open(path)?;
            let length = file.metadata()?.len();
            match file {
                File::Os(file) => Ok(file.allocated_size()?.min(length)),
                File::Simulated(..) => Ok(length),
            }
        };
        Parts {
            start: size(&self.start).unwrap_or(0),
            work: size(&self.work).unwrap_or(0),
        }
    }

    pub(super) fn resize(&self, parts: Parts) -> io::Result<()> {
        resize(&self.start, parts.start)?;
        resize(&self.work, parts.work)
    }

    pub(super) fn release_work(&self) -> io::Result<()> {
        let emptied = OpenOptions::new()
            .write(true)
            .truncate(true)
            .open(&self.work);
        unless_missing(emptied.map(drop))
    }

    pub(super) fn release_all(&self) -> io::Result<()> {
        resize(&self.start, 0).and(self.release_work())
    }

    /// Returns the size of the other files under `dir`. It stops counting at `enough` bytes, and
    /// skips files that disappear or cannot be read.
    pub(super) fn data_in(&self, dir: &Path, enough: u64) -> u64 {
        let mut bytes = 0;
        for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
            let path = entry.path();
            bytes += match entry.metadata() {
                _ if bytes >= enough => break,
                Ok(_) if path == self.raft_log => {
                    self.data_in(&path, RAFT_LOG_MAX).min(RAFT_LOG_MAX)
                }
                Ok(it) if it.is_dir() => self.data_in(&path, enough - bytes),
                Ok(it) if path != self.start && path != self.work => it.len(),
                _ => 0,
            };
        }
        bytes
    }
}

fn resize(path: &Path, bytes: u64) -> io::Result<()> {
    if bytes == 0 {
        return unless_missing(fs::remove_file(path));
    }
    let file = private_file().open(path)?;
    // A simulated file is never sparse.
    let File::Os(file) = file else {
        return file.set_len(bytes);
    };
    match file.allocate(bytes) {
        Err(error) if super::probe::lacks_space(&error) => Err(error),
        // On a file system that cannot allocate space, the metric shows an empty reserve.
        _ => file.set_len(bytes),
    }
}

/// Returns the options to write a file that only its owner can use.
pub(super) fn private_file() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(false);
    options.mode(0o600);
    options
}

fn unless_missing(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
