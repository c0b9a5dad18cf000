//! An adaptive concurrency limit for the entry point of a subtree or a service.
//!
//! **Source.** *Gradient*: Envoy's adaptive concurrency filter (compare the latency now with the
//! latency when nothing queues, which is measured by briefly admitting very few calls), after
//! Netflix's concurrency-limits. *AIMD*: Chiu and Jain, "Analysis of the Increase and Decrease
//! Algorithms" (1989), as in TCP. Both are judged once for each window of calls, not for each call.
//!
//! **Why in flight, and not a rate.** By Little's law calls in flight are rate times latency: when
//! the service slows down, a limit in flight automatically admits fewer calls; a rate limit keeps
//! admitting them at the same rate.
//!
//! **Cancelled calls** release their slots and are not measured. If all calls are cancelled, or hung
//! calls fill the lowest limit, a gradient cannot measure its baseline. It then keeps the old
//! baseline, and returns to the limit before. The first measurement gives up after `baseline_every`
//! without a response, and later ones after ten times the mean latency, but at least 100 ms.
//!
//! **Criticality.** [`Limiter::try_acquire_within`] lets a class of calls use only a share of the
//! limit, so that sheddable calls are rejected before critical ones.
//!
//! **Defaults.** The gradient algorithm has a tolerance of 1.25. It measures its baseline with the
//! first calls. While it refuses calls, it measures again if their latency exceeds the tolerance,
//! or has been below half of the baseline. Measurements are at least 30 s and 20 mean latencies
//! apart. The limit starts at 20 and stays between 4 and 1000. A window lasts at least 100 ms and
//! 10 calls.
//!
//! **When not to use it.** The gradient algorithm needs comparable latencies, so give calls of 1 ms
//! and calls of 10 s separate limiters. If only errors indicate overload, use AIMD. If the capacity
//! is known and fixed, a [`bulkhead`](crate::bulkhead) is simpler. A bulkhead can also queue
//! callers, which a limiter never does.
//!
//! ```
//! use std::time::{Duration, Instant};
//! use treewarden_resilience::limiter::{Algorithm, LimiterConfig};
//!
//! let limiter = LimiterConfig::default().algorithm(Algorithm::aimd()).begin(2).limits(1, 100).build()?;
//! let now = Instant::now();
//! let first = limiter.try_acquire(now)?;
//! let second = limiter.try_acquire(now)?;
//! assert!(limiter.try_acquire(now).is_err());
//! first.success(now + Duration::from_millis(5));
//! assert!(limiter.try_acquire(now).is_ok());
//! # drop(second);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod algorithm;
mod config;
mod machine;
#[cfg(feature = "tokio")]
mod shell;
#[cfg(test)]
mod tests;

pub use algorithm::Algorithm;
pub use config::LimiterConfig;
pub use machine::{InFlight, Limiter, Saturated, WeakLimiter};
#[cfg(feature = "tokio")]
pub use shell::LimitedError;
