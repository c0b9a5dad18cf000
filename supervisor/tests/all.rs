//! The integration tests of this crate. They share one binary, because each further binary would
//! compile the generic code again.
#![allow(clippy::disallowed_methods, reason = "tests spawn as programs do")]
#![allow(missing_docs)]

mod actions;
mod actor_drain;
mod blocking;
mod busy;
mod change;
mod combined;
mod common;
mod contained;
mod defaults;
mod dispatchers;
mod draining;
mod embedding;
mod events;
mod group_backoff;
mod hung;
mod in_place;
mod intake;
mod kept;
mod last_words;
mod late_work;
mod life;
mod limits;
mod log;
mod matrix;
mod needs;
mod one_shots;
mod out_of_turn;
mod partition;
mod plans;
mod pool;
#[cfg(all(unix, feature = "process"))]
mod process;
mod properties;
mod reading;
mod recycle;
mod reports;
mod restart;
mod schedules;
mod servers;
mod setup;
mod shutdown;
mod siblings;
#[cfg(all(unix, feature = "signal"))]
mod signal;
mod slashes;
mod slices;
mod spawn;
mod spawn_shutdown;
mod start_meets_crash;
mod stop_meets_crash;
mod stop_meets_start;
mod stop_order;
mod stop_ways;
mod stopped_health;
mod storm;
mod subtrees;
mod tasks;
mod transcripts;
mod trees;
mod watchdog;
