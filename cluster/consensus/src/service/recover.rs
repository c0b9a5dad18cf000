//! A store from its last survivor, for the command of an operator: [`recover`].

use std::fmt;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;
use treewarden_base::random::fresh_seed;
use treewarden_persistence::storage::{Files, StorageError, StorageErrorKind};

use super::identity::{self, Found, Identity, log_dir};
use crate::engine::{self, OpenError, VoterId};
use crate::log::{self, Kept, Salvaged};

/// What came out of a recovery.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Recovered {
    /// The only voter there is now.
    pub node: String,
    /// Who voted before. The folders of the others can't be used any more.
    pub voters_before: Vec<String>,
    /// How many leases are taken.
    pub leases: usize,
    /// How many entries the map has.
    pub entries: usize,
    /// The log before the recovery, as it was.
    pub kept: PathBuf,
    /// Describes the damage if that log was damaged. Whatever came after the damage is lost.
    pub damage: Option<String>,
}

impl fmt::Display for Recovered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = &self.node;
        let others = self.voters_before.iter().filter(|voter| *voter != node);
        let others: Vec<&str> = others.map(String::as_str).collect();
        writeln!(
            f,
            "{node} is the only voter now, with {} leases and {} entries.",
            self.leases, self.entries
        )?;
        if let Some(damage) = &self.damage {
            writeln!(
                f,
                "WARNING: acknowledged writes may be lost, because the log is damaged ({damage})."
            )?;
        }
        if !others.is_empty() {
            writeln!(
                f,
                "What only {} had is gone: look at what was granted and written last.\n\
                 Start {node}; then, for each other voter: empty its folder, start it, and run `treewarden voters add NAME` beside {node}.",
                others.join(" and ")
            )?;
        }
        write!(f, "The log from before is kept in {}", self.kept.display())
    }
}

/// Why nothing was recovered. The folder is as it was.
#[derive(Debug)]
#[non_exhaustive]
pub enum RecoverError {
    /// The voter runs. Stop it first, and be sure that the majority is lost.
    Runs {
        /// Its folder.
        dir: PathBuf,
    },
    /// There is no voter in this folder, or none that has ever voted.
    Nothing {
        /// Which folder.
        dir: PathBuf,
    },
    /// The folder can't be read or written.
    Folder(io::Error),
    /// The files can't be read or written.
    Files(StorageError),
    /// The log can't be read or written.
    Log(OpenError),
}

impl RecoverError {
    /// Whether another folder, or another moment, is needed.
    pub fn is_of_input(&self) -> bool {
        matches!(self, Self::Runs { .. } | Self::Nothing { .. })
    }
}

impl fmt::Display for RecoverError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Runs { dir } => write!(
                f,
                "{}: its voter runs; look at `treewarden voters status`, and stop it if the majority is really lost",
                dir.display()
            ),
            Self::Nothing { dir } => {
                write!(
                    f,
                    "{}: there is no voter that has ever voted",
                    dir.display()
                )
            }
            Self::Folder(error) => error.fmt(f),
            Self::Files(error) => error.fmt(f),
            Self::Log(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for RecoverError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Runs { .. } | Self::Nothing { .. } => None,
            Self::Folder(source) => Some(source),
            Self::Files(source) => Some(source),
            Self::Log(source) => Some(source),
        }
    }
}

/// Makes the voter with the folder `dir` the only one, with all that it has. For when more than half of the voters are gone for good, and this one has
/// stopped.
///
/// What only the others had is gone. Tokens go on above all that were ever given. The log is written anew beside the old one, which stays, and takes its place in
/// one step.
///
/// A damaged log is used up to the damage, which [`Recovered::damage`] then describes. Prefer a
/// survivor whose log is intact.
///
/// # Errors
///
/// See [`RecoverError`].
pub fn recover(dir: &Path) -> Result<Recovered, RecoverError> {
    let nothing = || RecoverError::Nothing {
        dir: dir.to_owned(),
    };
    let identity = match identity::read(dir).map_err(RecoverError::Folder)? {
        Found::Identity(identity) => identity,
        Found::Nothing => return Err(nothing()),
        Found::Damaged(damage) => return Err(RecoverError::Folder(identity::unusable(&damage))),
    };
    // The claims last until the recovery is complete, so that the voter cannot start meanwhile.
    let ids = [Some(identity.id), identity.replaces].into_iter().flatten();
    let logs = ids.map(|id| log_dir(dir, id)).filter(|log| log.is_dir());
    let mut logs: Vec<Files> = logs.map(Files::at).collect();
    let mut salvaged = Vec::new();
    for files in &mut logs {
        salvaged.push((salvage(dir, files)?, files.directory().to_owned()));
    }
    // A successor that has not caught up may have less than is readable of the damaged log.
    let last = |log: &Salvaged| log.kept.as_ref().and_then(Kept::last);
    let best = salvaged.into_iter().max_by_key(|(log, _)| last(log));
    let (Salvaged { kept, damage }, old) = best.ok_or_else(nothing)?;
    let Some(kept) = kept.filter(|kept| kept.last().is_some()) else {
        return Err(damage.map_or_else(nothing, RecoverError::Log));
    };
    let damage = match damage {
        Some(OpenError::Damaged { file, offset, why }) => {
            Some(format!("{file} at byte {offset}: {why}"))
        }
        _ => (identity.is_recovering).then(|| "its voter was still being replaced".to_owned()),
    };
    let new = Identity::existing(&identity.node, fresh_seed());
    let log = log_dir(dir, new.id);
    let recovered = engine::recover_from(kept, Files::at(&log), VoterId(new.id), &new.node);
    let recovered = recovered.map_err(|error| {
        // Nobody would look for it there.
        let _ = fs::remove_dir_all(&log);
        RecoverError::Log(error)
    })?;
    new.write(dir).map_err(RecoverError::Folder)?;
    Ok(Recovered {
        node: new.node,
        voters_before: recovered.voters.into_values().collect(),
        leases: recovered.leases,
        entries: recovered.keys,
        kept: old,
        damage,
    })
}

fn salvage(dir: &Path, files: &mut Files) -> Result<Salvaged, RecoverError> {
    log::salvage(files).map_err(|error| match error {
        OpenError::Storage(error) if error.kind == StorageErrorKind::InUse => RecoverError::Runs {
            dir: dir.to_owned(),
        },
        OpenError::Storage(error) => RecoverError::Files(error),
        other => RecoverError::Log(other),
    })
}
