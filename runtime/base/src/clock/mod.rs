//! The three clocks of a machine, and their uses.
//!
//! - Tokio's monotonic clock is for timers. It stops while the machine is suspended.
//! - `Moment` (feature `clock`) keeps counting during a suspend. It detects that this process did
//!   not run.
//! - The wall clock ([`now`], [`wall_clock`]) is for times that outlive this process: the due time
//!   of a durable timer, the expiry of a certificate, and boots and epochs that increase across
//!   restarts. It can be set at any time, so it must not measure durations or order events.
//!
//! The runtime reads the wall clock only through this module, so [`set_off`] can test a service
//! with a wrong clock. Observers of a service (logs, events, metrics and experiments) read the
//! system clock directly, so their reports about a wrong clock have correct timestamps.
//!
//! | File | Subject |
//! |---|---|
//! | `wall` | The wall clock, and deliberate offsets |
//! | `moment` | Time that keeps counting during a suspend |

#[cfg(feature = "clock")]
mod moment;
mod wall;

#[cfg(feature = "clock")]
pub use moment::{Clock, Moment, unbroken};
pub use wall::{Off, now, set_off, wall_clock};

/// Offsets that a test can apply to the clocks of its own thread.
#[cfg(any(test, feature = "skewed-clocks"))]
pub mod skew {
    use std::{cell::Cell, time::Duration};

    thread_local! {
        /// How far the wall clock is ahead.
        pub static AHEAD: Cell<Duration> = const { Cell::new(Duration::ZERO) };
        /// The total time for which the machine appears to have been suspended.
        pub static SUSPENDED: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    }
}
