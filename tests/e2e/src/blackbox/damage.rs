//! Damage to the files of one node.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use treewarden_base::random::Random;

const SECTOR: usize = 512;

/// A group of files in the data directory of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Target {
    /// The files of the node's volume replicas.
    Files,
    /// The Raft log of the node's volume replicas.
    Log,
    /// The Raft log of the node's voter.
    Voter,
}

/// What happens to a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Damage {
    FlipBit,
    ZeroSector,
    Truncate,
    Remove,
}

/// Damages every file of the target, or removes at least one. Returns the number of changed files.
pub(super) fn inflict(
    dir: &Path,
    target: Target,
    damage: Damage,
    random: &mut Random,
) -> io::Result<usize> {
    let (below, prefix) = match target {
        Target::Files => ("volumes/files", "f-"),
        Target::Log => ("volumes/log", "log-"),
        Target::Voter => ("consensus", "raft-"),
    };
    let mut files = Vec::new();
    find(&dir.join(below), prefix, &mut files)?;
    if target == Target::Voter {
        // A node keeps the log directories of its earlier voters.
        let modified = |file: &&PathBuf| {
            file.metadata()
                .and_then(|metadata| metadata.modified())
                .ok()
        };
        let newest = files.iter().max_by_key(modified).cloned();
        files.retain(|file| file.parent() == newest.as_deref().and_then(Path::parent));
    }
    files.sort();
    if damage == Damage::Remove {
        random.shuffle(&mut files);
        files.truncate(1 + random.below(files.len().max(1)));
    }
    let mut changed = 0;
    for file in files {
        match damage_file(&file, damage, random) {
            Ok(is_changed) => changed += usize::from(is_changed),
            // A running node has deleted it.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    match changed {
        0 => Err(io::Error::other(format!(
            "found no file {prefix}* to damage in {}",
            dir.join(below).display()
        ))),
        _ => Ok(changed),
    }
}

fn find(dir: &Path, prefix: &str, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            find(&entry.path(), prefix, found)?;
        } else if entry.file_name().to_string_lossy().starts_with(prefix) {
            found.push(entry.path());
        }
    }
    Ok(())
}

fn damage_file(path: &Path, damage: Damage, random: &mut Random) -> io::Result<bool> {
    let bytes = fs::read(path)?;
    // Preallocated space and padding are zeros, where most damage would change nothing.
    let sectors = bytes.chunks(SECTOR).enumerate();
    let used: Vec<_> = sectors
        .filter(|(_, sector)| **sector != [0; SECTOR][..sector.len()])
        .collect();
    if used.is_empty() {
        return Ok(false);
    }
    // Damage at the end is the hardest to detect, because it resembles a torn write.
    let (index, sector) = if random.one_in(2) {
        used[used.len() - 1]
    } else {
        used[random.below(used.len())]
    };
    let start = (index * SECTOR) as u64;
    let file = File::options().write(true).open(path)?;
    match damage {
        Damage::FlipBit => {
            let last = sector.iter().rposition(|byte| *byte != 0).unwrap_or(0);
            let at = random.below(last + 1);
            file.write_all_at(&[sector[at] ^ 1 << random.below(8)], start + at as u64)?;
        }
        Damage::ZeroSector => file.write_all_at(&[0; SECTOR][..sector.len()], start)?,
        Damage::Truncate => file.set_len(start)?,
        Damage::Remove => fs::remove_file(path)?,
    }
    Ok(true)
}
