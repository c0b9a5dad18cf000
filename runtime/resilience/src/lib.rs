//! Circuit breakers, retries, rate limits and other policies for calls that fail, are slow or are
//! overloaded. They do not need actors.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! | to | use |
//! |---|---|
//! | wait between attempts | [`backoff`] |
//! | retry a limited number of times | [`retry`] |
//! | keep the retries of many callers from adding to the load | [`budget`] |
//! | stop calling a failing dependency | [`breaker`] |
//! | combine a timeout, a breaker and retries for one dependency | `dependency` (feature `tokio`) |
//! | admit only as much as can be served now | [`limiter`] |
//! | send fewer requests to a server that rejects many | [`throttle`] |
//! | keep to an agreed rate | [`rate`] |
//! | limit how much of the process one dependency can use | [`bulkhead`] |
//! | cut tail latency with a second request | [`hedge`] |
//! | return a degraded response instead of an error | [`fallback`] |
//! | stop when the caller has stopped waiting | [`timeout`] |
//! | switch off optional features under pressure | [`degradation`] |
//! | execute a repeated request only once | [`idempotency`] |
//! | see which policies are restricting calls | [`status`] |
//!
//! # Combining them
//!
//! The order from the outside in is the deadline of the request, and then the retries with their
//! budget. Each attempt then passes through the throttle or rate limit, the breaker, the bulkhead,
//! and the timeout of the call itself. `dependency` combines the most common policies in this
//! order.
//!
//! - Each retry asks the breaker again. If it rejects the call, the operation ends at once, unless
//!   it is configured to wait.
//! - A call that the breaker rejects takes no place in the bulkhead.
//! - The timeout is *inside* the breaker. Outside, it would cancel the call, which the breaker does
//!   not count, so a dependency that hangs would never open it. The same applies to the throttle.
//! - A cancelled call releases its queue position, permits, probes and unused retries.
//!
//! ```
//! # #[cfg(feature = "tokio")] {
//! # tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?.block_on(async {
//! use std::sync::Arc;
//! use std::time::Duration;
//! use tokio::time::timeout;
//! use treewarden_resilience::breaker::{BreakerConfig, CallError};
//! use treewarden_resilience::budget::BudgetConfig;
//! use treewarden_resilience::bulkhead::BulkheadConfig;
//! use treewarden_resilience::retry::{Class, Failed, Idempotency, RetryConfig};
//!
//! enum Error { Refused(Failed), Server(&'static str) }
//! # async fn ask() -> Result<u32, &'static str> { std::future::pending().await }
//!
//! let budget = Arc::new(BudgetConfig::default().build()?);
//! let retry = RetryConfig::default().budget(budget).build()?;
//! let breaker = BreakerConfig::default().min_calls(2).build()?;
//! let bulkhead = BulkheadConfig::new(32).waiting_max(64).build()?;
//!
//! let classify = |error: &Error| match error {
//!     Error::Refused(failed) => *failed,
//!     Error::Server(_) => Class::MaybeHandled.into(),
//! };
//! let answer = retry.run(Idempotency::Natural, classify, |_attempt| {
//!     let is_failure = |outcome: &Result<u32, Error>| matches!(outcome, Err(Error::Server(_)));
//!     let call = async {
//!         let place = bulkhead.acquire_within(0, Duration::from_millis(500)).await;
//!         let _place = place.map_err(|full| Error::Refused(full.into()))?;
//!         let answer = timeout(Duration::from_secs(1), ask()).await;
//!         answer.unwrap_or(Err("timed out")).map_err(Error::Server)
//!     };
//!     let guarded = breaker.call_with(is_failure, call);
//!     async {
//!         guarded.await.map_err(|error| match error {
//!             CallError::Rejected(rejected) => Error::Refused(rejected.into()),
//!             CallError::Failed(error) => error,
//!         })
//!     }
//! });
//! assert!(answer.await.is_err());
//! assert_eq!(breaker.state(), treewarden_resilience::breaker::State::Open);
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! # })?; }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Time and randomness
//!
//! Each policy has a builder with defaults, and a [`ConfigError`] names a value that is out of
//! bounds. The policy itself is given the time (`now`) and its random values, and never waits. With
//! the `tokio` feature, it also has async methods that use tokio's clock, so paused time works.
//! Each module's documentation gives the source of the policy, its defaults, and when not to use
//! it.
//!
//! `now` is a [`std::time::Instant`]: `Instant::now()` in plain threads,
//! `tokio::time::Instant::now().into_std()` under tokio, any fixed instant plus a duration in a
//! simulation. A `now` earlier than a previous one counts as no time having passed. Random values
//! are `u64`, uniform over the whole range; [`Dice`] makes them from a seed.
//!
//! This crate spawns nothing, logs nothing, has no global state, and reads the clock only in the
//! async methods.
//!
#![doc = include_str!("../docs/policies.md")]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]
// A struct with public fields can gain fields only if users cannot construct it as a literal.
#![warn(clippy::exhaustive_structs)]

pub mod backoff;
pub mod breaker;
pub mod budget;
pub mod bulkhead;
pub mod degradation;
#[cfg(feature = "tokio")]
pub mod dependency;
pub mod fallback;
pub mod hedge;
pub mod idempotency;
pub mod limiter;
pub mod rate;
pub mod retry;
pub mod status;
pub mod throttle;
pub mod timeout;

mod bounds;
mod dice;
mod padded;
#[cfg(test)]
mod testing;
mod window;

pub use bounds::ConfigError;
pub use dice::Dice;
pub use idempotency::IdempotencyKey;
