//! The implementation of the `treewarden` command, for programs that want to do the same work.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! [`run`] executes a whole command line. Each module implements the subcommand of the same name.
//! The feature `s3` lets `backup` and `restore` read backups in object storage.

#![forbid(unsafe_code)]

pub mod act;
pub mod audit;
mod backup;
mod call;
pub mod chaos;
pub mod check;
mod command;
#[cfg(unix)]
mod dev;
pub mod entities;
pub mod entity;
mod escape;
mod formats;
pub mod member;
pub mod new;
mod nodes;
mod pending;
pub mod store;
pub mod top;
pub mod voters;

#[doc(inline)]
pub use treewarden_certs as certs;

#[doc(hidden)]
pub use command::definition;
pub use command::run;
