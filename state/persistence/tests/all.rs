//! The integration tests of this crate, in one binary.

mod actors;
mod backup;
mod backup_files;
mod common;
mod conformance;
mod crashes;
mod deletion;
mod directories;
mod failing_projections;
mod files;
mod follow;
mod follow_projection;
mod follow_states;
mod formats;
mod formats_of_parts;
#[cfg(unix)]
mod kill;
#[cfg(unix)]
mod kill_timers;
mod limits;
mod metrics;
mod old_files;
mod outbox;
mod releasing;
mod rows;
mod second_process;
mod shared_pool;
mod standby;
mod timers;
mod tokens;
