//! Backups of a whole service: the journals of all its ranges at one point in time.
//!
//! Such a backup is logical. It holds journals rather than log files, so it can be restored into
//! another deployment. An app takes them according to its settings, and a sharding with
//! `Sharding::backups`. See [Backup and restore](https://github.com/treewarden/treewarden/blob/main/docs/operations/backup.md) for the procedures.
//!
//! - [`Backups`] takes backups inside a service, on a schedule or on request.
//! - [`Archive`] is the directory or the S3 prefix that holds them.
//! - [`ServiceBackup`] verifies, drills and restores one of them.
//!
//! ```no_run
//! use treewarden_persistence::backup::service::{Archive, ServiceBackupError};
//!
//! # async fn example() -> Result<(), ServiceBackupError> {
//! let newest = Archive::at("/mnt/backup/shop").open(None).await?;
//! newest.verify(|_bytes| {}).await?;
//! println!("{} has {} journals", newest.info().id, newest.info().journals);
//! # Ok(())
//! # }
//! ```
//!
#![doc = include_str!("archives.md")]
//!
#![doc = include_str!("resources.md")]

mod ages;
mod archive;
mod chain;
mod cut;
mod drill;
mod error;
mod format;
mod frozen;
mod listing;
mod location;
mod monitor;
mod names;
mod restoring;
mod retention;
mod rows;
mod runner;
mod taking;
#[cfg(test)]
mod tests;
mod upgraded;
mod windows;

pub use self::archive::Archive;
pub use self::chain::{ServiceBackup, ServiceBackupInfo};
pub use self::error::ServiceBackupError;
pub use self::restoring::{RestoreSource, RestoreState};
pub use self::runner::{BackupConfig, Backups};

/// What a deployment provides so that it can be backed up. It is not part of the stable API.
#[doc(hidden)]
pub mod internal {
    pub use super::cut::{Cut, LocalCut, OneStore, Placement, Source, pause};
    pub use super::format::{Mark, PartId};
    pub use super::upgraded::{level_of, mark_level};
}
