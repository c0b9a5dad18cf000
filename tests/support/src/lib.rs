//! Shared helpers for Treewarden's own tests. This crate is not published.
//!
//! It depends on no Treewarden crate except `treewarden-base`, so every crate can use it.

#![forbid(unsafe_code)]

pub mod browser;
mod files;
pub mod http;
mod isolation;
pub mod lease_server;
#[cfg(target_os = "linux")]
pub mod netns;
#[cfg(unix)]
pub mod pooler;
mod ports;
#[cfg(unix)]
pub mod postgres;
#[cfg(unix)]
pub mod process;
mod programs;
pub mod run;
pub mod seeds;
mod skip;
mod soak;
mod wait;

pub use files::{repository, temp_dir, write_file};
pub use isolation::{in_own_process, this_test};
pub use ports::free_port;
pub use programs::built;
pub use skip::{program, skip};
pub use soak::soak;
pub use tempfile::TempDir;
pub use wait::{DEADLINE, soon, until, until_async, until_blocking, until_some};
