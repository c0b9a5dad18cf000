//! The integration tests of this crate. They share one binary, because each binary is slow to link.
#![allow(missing_docs)]

mod blocking;
mod change;
mod common;
mod embedding;
mod events;
mod in_place;
mod kept;
mod last_words;
mod limits;
mod log;
mod matrix;
mod needs;
mod partition;
mod pool;
#[cfg(all(unix, feature = "process"))]
mod process;
#[cfg(all(target_os = "linux", feature = "process"))]
mod process_group;
#[cfg(all(target_os = "linux", feature = "process"))]
mod process_inherited;
#[cfg(all(unix, feature = "process"))]
mod processes;
mod properties;
#[cfg(feature = "ractor")]
mod ractor;
mod reading;
mod recycle;
mod restart;
mod schedules;
#[cfg(all(target_os = "linux", feature = "process", feature = "signal"))]
mod service_signal;
mod setup;
mod shutdown;
mod siblings;
#[cfg(all(unix, feature = "signal"))]
mod signal;
mod spawn;
mod storm;
mod tasks;
mod transcripts;
mod trees;
mod watchdog;
