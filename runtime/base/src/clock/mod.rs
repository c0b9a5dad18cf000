//! The clocks of this machine, each for what it is good for.
//!
//! | clock | used for | not used for |
//! |---|---|---|
//! | tokio's, monotonic | timers | it stands still while the machine is suspended |
//! | `Moment`, which counts through a suspension (feature `clock`) | noticing that this process did not run | |
//! | [`now`], [`wall_clock`], which people and programs set | what outlives this process: when a durable timer is due, when a certificate ends, boots and epochs that rise across restarts | how long something took; which of two came first |
//!
//! All that the runtime does by the wall clock, it reads here: so [`set_off`] shows what becomes of a service whose clock is wrong. Who only watches a
//! service (logs, events, figures, experiments) reads the clock of the machine itself: what is told of a wrong clock has the right time.
//!
//! | file | subject |
//! |---|---|
//! | `wall` | the wall clock, and how it is set wrong on purpose |
//! | `moment` | time that counts through a suspension |

#[cfg(feature = "clock")]
mod moment;
mod wall;

#[cfg(feature = "clock")]
pub use moment::{Clock, Moment, unbroken};
pub use wall::{Off, now, set_off, wall_clock};

/// What a test does to the clocks of its own thread.
#[cfg(any(test, feature = "skewed-clocks"))]
pub mod skew {
    use std::{cell::Cell, time::Duration};

    thread_local! {
        /// By how much the wall clock is ahead.
        pub static AHEAD: Cell<Duration> = const { Cell::new(Duration::ZERO) };
        /// For how long the machine was suspended in all.
        pub static SUSPENDED: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    }
}
