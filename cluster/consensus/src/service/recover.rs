//! [`recover`], which an operator runs after the loss of a majority.

use std::fmt;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;
use treewarden_base::plural::counted;
use treewarden_base::random::fresh_seed;
use treewarden_persistence::storage::{Files, StorageError, StorageErrorKind};

use super::identity::{self, Found, Identity, log_dir};
use crate::engine::{self, OpenError, VoterId};
use crate::log::{self, DurableState, Salvaged};

/// The result of [`recover`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Recovered {
    /// The node that is now the only voter.
    pub node: String,
    /// The previous voters. The directories of the other ones can no longer be used.
    pub voters_before: Vec<String>,
    /// The number of leases that are held.
    pub leases: usize,
    /// The number of entries in the map.
    pub entries: usize,
    /// The directory of the previous log, which is unchanged.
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
            "{node} is the only voter now, with {} and {}.",
            counted(self.leases as u64, "lease", "leases"),
            counted(self.entries as u64, "entry", "entries")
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
                "Changes that only {} had are lost; check the most recent grants and \
                 writes.\nStart {node}. Then, for each other voter, empty its directory, start \
                 it, and run `treewarden voters add NAME` on {node}.",
                others.join(" and ")
            )?;
        }
        write!(f, "The previous log is kept in {}", self.kept.display())
    }
}

/// The error of [`recover`]. The directory is unchanged.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RecoverError {
    /// The voter is running. Make sure that the majority is lost, and stop the voter first.
    #[error("{}: its voter runs; check `treewarden voters status`, and stop the voter only \
         if the majority is permanently lost", dir.display())]
    Runs {
        /// The voter's directory.
        dir: PathBuf,
    },
    /// The directory holds no voter that has ever been part of a store.
    #[error("{}: this directory holds no voter that has ever voted", dir.display())]
    Nothing {
        /// The directory.
        dir: PathBuf,
    },
    /// The directory or its identity file could not be read or written.
    #[error("{0}")]
    Folder(#[source] io::Error),
    /// The log files could not be accessed.
    #[error("{0}")]
    Files(#[source] StorageError),
    /// The log could not be read or rewritten.
    #[error("{0}")]
    Log(#[source] OpenError),
}

impl RecoverError {
    /// Returns whether the caller chose the wrong directory or the wrong time, as opposed to a
    /// failure of the disk.
    pub fn is_usage_error(&self) -> bool {
        matches!(self, Self::Runs { .. } | Self::Nothing { .. })
    }
}

/// Makes the voter in `dir` the only voter of its store. Use this after the permanent loss of a
/// majority, while this voter is stopped.
///
/// Changes that only the other voters had are lost. New fencing tokens are higher than all earlier
/// ones. A new log is written beside the old one, which is kept, and the voter switches to it
/// atomically.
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

    // While a node replaces its damaged voter, it has two logs: that of the successor, and the
    // damaged one, which `replaces` names.
    //
    // `salvage` claims each log, and fails if its voter is running. The claims last until the
    // recovery is complete, so that the voter cannot start meanwhile.
    let ids = [Some(identity.id), identity.replaces].into_iter().flatten();
    let logs = ids.map(|id| log_dir(dir, id)).filter(|log| log.is_dir());
    let mut logs: Vec<Files> = logs.map(Files::at).collect();
    let mut salvaged = Vec::new();
    for files in &mut logs {
        salvaged.push((salvage(dir, files)?, files.directory().to_owned()));
    }

    // A successor that has not caught up may have less than is readable of the damaged log.
    let last = |log: &Salvaged| log.kept.as_ref().and_then(DurableState::last);
    let best = salvaged.into_iter().max_by_key(|(log, _)| last(log));
    let (Salvaged { kept, damage }, old_log_dir) = best.ok_or_else(nothing)?;

    // Without any entry, there is nothing to recover. Damage, if there is any, is the reason.
    let Some(kept) = kept.filter(|kept| kept.last().is_some()) else {
        return Err(damage.map_or_else(nothing, RecoverError::Log));
    };

    // The intact log of an unfinished successor also gets a warning, because it may lack writes
    // that the damaged voter acknowledged.
    let damage = match damage {
        Some(OpenError::Damaged { file, offset, why }) => {
            Some(format!("{file} at byte {offset}: {why}"))
        }
        _ => (identity.is_recovering).then(|| "its voter was still being replaced".to_owned()),
    };

    // The identity file is written last, so that an earlier failure leaves the old log in use.
    let new = Identity::existing(&identity.node, fresh_seed());
    let log = log_dir(dir, new.id);
    let recovered = engine::recover_from(kept, Files::at(&log), VoterId(new.id), &new.node);
    let recovered = recovered.map_err(|error| {
        // The identity file does not refer to this log yet.
        let _ = fs::remove_dir_all(&log);
        RecoverError::Log(error)
    })?;
    new.write(dir).map_err(RecoverError::Folder)?;

    Ok(Recovered {
        node: new.node,
        voters_before: recovered.voters.into_values().collect(),
        leases: recovered.leases,
        entries: recovered.keys,
        kept: old_log_dir,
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
