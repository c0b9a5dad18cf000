//! The integration tests of this crate. They share one binary, because each further binary would
//! compile the generic code again.
#![allow(clippy::disallowed_methods, reason = "tests spawn as programs do")]
#![allow(missing_docs)]

mod ask;
mod ask_cycles;
mod blocking;
mod common;
mod cycle_model;
mod deadlock;
mod exits;
mod fan_out;
mod forwarding;
mod groups;
mod hosting;
#[cfg(feature = "metrics")]
mod metrics;
mod observed;
mod overload;
mod panic_locations;
mod protection;
mod resync;
mod router;
mod shared;
mod spans;
mod stash;
mod streams;
mod system;
mod tasks;
mod tell;
mod timer_model;
mod timers;
#[cfg(feature = "tower")]
mod tower;
mod work;
