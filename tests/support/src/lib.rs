//! Shared helpers for Treewarden's own tests. This crate is not published.
//!
//! It depends on no Treewarden crate except `treewarden-base`, so every crate can use it.

#![forbid(unsafe_code)]

mod isolation;
pub mod lease_server;
mod ports;
#[cfg(unix)]
pub mod postgres;
#[cfg(unix)]
pub mod process;
pub mod seeds;
mod skip;
mod wait;

pub use isolation::{in_own_process, this_test};
pub use ports::free_port;
pub use skip::skip;
pub use tempfile::TempDir;
pub use wait::{DEADLINE, soon, until, until_async, until_blocking, until_some};

/// Creates an empty directory that is removed when the value is dropped.
pub fn temp_dir() -> TempDir {
    tempfile::Builder::new()
        .prefix("treewarden-")
        .tempdir()
        .expect("failed to create a temporary directory")
}
