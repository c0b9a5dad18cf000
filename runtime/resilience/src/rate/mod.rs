//! A rate limit with a number of permits per period, a burst size and weighted requests.
//!
//! **Source.** The generic cell rate algorithm (GCRA, ITU-T I.371) is a token bucket that stores
//! only the time at which it will be full again. It needs one atomic word and no refill timer.
//!
//! **Guarantee.** In any stretch of time `t` the weights admitted never exceed
//! `burst + t * permits / period`. The time for one permit is rounded up to whole nanoseconds, so
//! that the rate is missed by at most 0.1 %, and always downwards. A caller that waits counts at
//! the time of its turn, even if its task runs later.
//!
//! **Waiting.** `Rate::acquire` (feature `tokio`) waits in the queue, first come, first served. A
//! cancelled caller leaves the queue, and later callers move up. A caller that is polled late,
//! because its task was busy, does not delay later callers. After a pause of the runtime, all
//! callers whose turns have passed therefore continue together. Add a
//! [`bulkhead`](crate::bulkhead) to bound how many of them run at once.
//!
//! **Defaults.** None for the rate: you must know it. The burst is the permits of one period.
//!
//! **When not to use it.** To protect a service whose speed varies, use a
//! [`limiter`](crate::limiter), which adapts to it. A rate limit applies to one process, and is not
//! shared between processes.
//!
//! ```
//! use std::time::{Duration, Instant};
//! use treewarden_resilience::rate::RateConfig;
//!
//! let rate = RateConfig::new(10, Duration::from_secs(1)).burst(2).build()?;
//! let now = Instant::now();
//! assert!(rate.try_acquire(2, now).is_ok());
//! assert!(rate.try_acquire(1, now).is_err());
//! assert!(rate.try_acquire(1, now + Duration::from_millis(100)).is_ok());
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! ```

mod config;
mod machine;
mod pace;
#[cfg_attr(not(feature = "tokio"), allow(dead_code))]
mod queue;
#[cfg(feature = "tokio")]
mod shell;
#[cfg(test)]
mod tests;

pub use config::RateConfig;
pub use machine::{Limited, Rate};
