//! A circuit breaker, which stops calls to a failing dependency and detects its recovery with a few
//! probes.
//!
//! **Source.** Nygard, "Release It!" (2007), with the windows, the slow-call ratio and the limited
//! probes of Resilience4j. Here the wait grows with each failed round of probes, as Envoy's
//! ejection time does.
//!
//! **States.** *Closed*: calls pass, their outcomes are counted. *Open*: calls are rejected until
//! the wait is over. *Half-open*: `probes` calls pass; as soon as their failures reach the ratio it
//! opens again, for twice as long; if all complete with failures below the ratio, it closes.
//! *Forced open* and *forced closed* are set by an operator, and last until [`Breaker::release`].
//!
//! **Rules.**
//! - Only a bad outcome opens a breaker: a success never does, even if it brings the calls to the
//!   minimum.
//! - An outcome counts for the period in which its call was admitted. An outcome that arrives after
//!   a change of state is ignored.
//! - A permit that is dropped without an outcome is released and not counted, because a
//!   cancellation is not a failure. [`Outcome::NotCounted`] does the same for a call that never
//!   reached the dependency.
//! - A permit that is never returned (a hung probe) does not block the breaker permanently: a new
//!   round begins `probe_timeout` after the last probe was admitted. If a probe of an earlier round
//!   ends while the breaker is still half-open, it counts for the current round.
//! - A retry around an open breaker ends at once, unless it is configured to wait
//!   ([`Rejected::wait_for_probe`]).
//! - Admission is never random: the half-open state admits exactly `probes` calls in each round.
//!
//! **Cost.** A call through a closed breaker costs two loads and one atomic addition, without a
//! lock or an allocation. The clock is read only for a time window or a slow-call ratio. A
//! rejection costs one load and a clock read. The time window counts calls in stripes, so that
//! threads do not share a cache line. The count window has a single cursor, because "the last 100
//! calls" needs a total order.
//!
//! **Defaults.** The breaker opens if 50% of the last 100 calls failed, with a minimum of 20 calls,
//! and ignores slow calls. It stays open for 5 s, doubling up to 60 s, and then admits 5 probes
//! with a timeout of 30 s.
//!
//! **When not to use it.** At one call per minute, the window is always stale. Errors that are the
//! caller's fault should be classified as successes with [`Breaker::call_with`]. Independent
//! backends behind one name need a breaker each, or the healthy ones are cut off with the failing
//! one. The breaker has no jitter, so callers that opened together also probe together.
//!
//! ```
//! use std::time::Instant;
//! use treewarden_resilience::breaker::{BreakerConfig, State};
//!
//! let breaker = BreakerConfig::default().min_calls(3).build()?;
//! let now = Instant::now();
//! for _ in 0..3 {
//!     breaker.try_acquire(now).expect("closed").failure(now);
//! }
//! assert_eq!(breaker.state(), State::Open);
//! assert!(breaker.try_acquire(now).is_err());
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! ```

mod config;
mod count_window;
mod machine;
mod permit;
#[cfg(feature = "tokio")]
mod shell;
mod sync;
#[cfg(test)]
mod tests;
mod time_window;
mod transition;
mod window;
mod word;

pub use config::BreakerConfig;
pub use machine::{Breaker, Rejected};
pub use permit::{Outcome, Permit};
#[cfg(feature = "tokio")]
pub use shell::BreakerError;
pub use transition::{Cause, State, Transition};
pub use window::Counts;
