//! Takes the replicas of a node out of use when their Raft log is damaged or missing.
//!
//! A replica that may have lost log entries or votes must not vote again. The ID of a node's
//! replicas is the ID of its log, so a node that moves the log away and starts a new one gets a new
//! ID. The other replicas then treat it like a node with a new disk: it receives the data as a
//! learner, and votes only after a membership change.
//!
//! The old files stay in `damaged-N/` until their volume has all its replicas again.
//!
//! All functions block.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use treewarden_base::env::fs;
use treewarden_consensus::host::{create_private_directory, sync_directory};

/// The directory of the Raft log that all replicas of a node share.
pub(crate) const LOG: &str = "log";
/// The directory with one subdirectory for each replica.
pub(crate) const FILES: &str = "files";
const DAMAGED: &str = "damaged-";

/// Returns whether there are files of replicas, but no log that they belong to.
pub(crate) fn is_log_missing(dir: &Path) -> io::Result<bool> {
    let is_segment = |(name, _): &(String, PathBuf)| {
        let number = name.strip_prefix("log-").unwrap_or_default();
        number.len() == 10 && number.bytes().all(|byte| byte.is_ascii_digit())
    };
    let has_log = entries(&dir.join(LOG))?.iter().any(is_segment);
    Ok(!has_log && !replicas(dir)?.is_empty())
}

/// Moves the log and the files into a new directory, and returns that directory.
pub(crate) fn move_all(dir: &Path) -> io::Result<PathBuf> {
    let names = entries(dir)?.into_iter();
    let last = names.filter_map(|(name, _)| damaged_number(&name)).max();
    let target = dir.join(format!("{DAMAGED}{}", last.unwrap_or(0) + 1));
    create_private_directory(&target)?;
    // The log goes first. After a crash in between, the next start finds files without a log.
    for name in [LOG, FILES] {
        match fs::rename(dir.join(name), target.join(name)) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            renamed => renamed?,
        }
        sync_directory(&target)?;
        sync_directory(dir)?;
    }
    Ok(target)
}

/// Deletes the old replicas for which `is_rebuilt(volume, group)` is true, and each old log once it
/// has no replica left. Returns whether any old directory remains.
pub(crate) fn delete_rebuilt(
    dir: &Path,
    is_rebuilt: impl Fn(u16, u64) -> bool,
    all_rebuilt: bool,
) -> io::Result<bool> {
    let mut remains = false;
    for (_, old) in damaged(dir)? {
        for ((volume, group), path) in replicas(&old)? {
            if is_rebuilt(volume, group) {
                fs::remove_dir_all(path)?;
            }
        }
        if all_rebuilt && replicas(&old)?.is_empty() {
            fs::remove_dir_all(old)?;
        } else {
            remains = true;
        }
    }
    Ok(remains)
}

/// Returns the name of a replica's directory, which is also the end of its journal's name.
pub(crate) fn replica_name(volume: u16, group: u64) -> String {
    format!("{volume:05}-{group:016x}")
}

/// Returns the volume and the group in such a name.
pub(crate) fn parse_replica_name(name: &str) -> Option<(u16, u64)> {
    let (volume, group) = name.split_once('-')?;
    let volume = volume.parse().ok()?;
    let group = u64::from_str_radix(group, 16).ok()?;
    (replica_name(volume, group) == name).then_some((volume, group))
}

/// Returns the volume, the group and the directory of each replica in `dir`.
pub(crate) fn replicas(dir: &Path) -> io::Result<Vec<((u16, u64), PathBuf)>> {
    let entries = entries(&dir.join(FILES))?.into_iter();
    let replicas = entries.filter_map(|(name, path)| Some((parse_replica_name(&name)?, path)));
    Ok(replicas.collect())
}

/// Returns the directories that were set aside, with their numbers.
pub(crate) fn damaged(dir: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let entries = entries(dir)?
        .into_iter()
        .filter(|(_, path)| fs::is_dir(path));
    let damaged = entries.filter_map(|(name, path)| Some((damaged_number(&name)?, path)));
    Ok(damaged.collect())
}

fn damaged_number(name: &str) -> Option<u64> {
    name.strip_prefix(DAMAGED)?.parse().ok()
}

/// Lists a directory. One that does not exist has no entries.
fn entries(dir: &Path) -> io::Result<Vec<(String, PathBuf)>> {
    let entries = match fs::read_dir(dir) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let named = |entry: fs::DirEntry| (entry.file_name().to_string_lossy().into(), entry.path());
    entries.map(|entry| entry.map(named)).collect()
}
