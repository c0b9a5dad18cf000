//! The implementation of the `treewarden` command. This is an internal API, and can change in any
//! release.
//!
//! [`run`] executes a whole command line. Each module implements the subcommand of the same name.
//! The feature `s3` lets `backup` and `restore` read backups in object storage.
//!
#![doc = include_str!("../docs/commands.md")]
#![forbid(unsafe_code)]

mod act;
mod backup;
mod call;
mod chaos;
mod check;
mod command;
#[cfg(unix)]
mod dev;
mod entities;
mod escape;
mod formats;
mod member;
mod new;
mod nodes;
mod pending;
mod store;
mod voters;

// Tests in other packages render reports with these modules.
#[doc(hidden)]
pub mod audit;
#[doc(hidden)]
pub mod entity;
#[doc(hidden)]
pub mod top;

#[doc(hidden)]
pub use command::definition;
pub use command::run;
