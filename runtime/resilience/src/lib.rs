//! Circuit breakers, retries, rate limits and other policies for calls that fail, are slow or are
//! overloaded. They do not need actors.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! | to | use |
//! |---|---|
//! | call another service with all the policies that it needs | `dependency` (feature `tokio`) |
//! | wait between attempts | [`backoff`] |
//! | retry a limited number of times | [`retry`] |
//! | keep the retries of many callers from adding to the load | [`budget`] |
//! | stop calling a failing dependency | [`breaker`] |
//! | admit only as much as can be served now | [`limiter`] |
//! | send fewer requests to a server that rejects many | [`throttle`] |
//! | keep to an agreed rate | [`rate`] |
//! | limit how much of the process one dependency can use | [`bulkhead`] |
//! | cut tail latency with a second request | [`hedge`] |
//! | return a degraded response instead of an error | [`fallback`] |
//! | stop when the caller has stopped waiting | [`timeout`] |
//! | switch off optional features under pressure | [`degradation`] |
//! | execute a repeated request only once | [`idempotency`] |
//! | give each tenant or host its own policy | [`keyed`] |
//! | see which policies are restricting calls | [`status`] |
//!
//! # Combining them
//!
//! Use a `Dependency` instead of nesting policies by hand. From the outside in, it applies the
//! deadline of the request, the retries with their budget, the breaker, the throttle, the bulkhead,
//! the rate limit and the timeout of the attempt. Put a [`fallback`] or a [`hedge`] around it.
//!
//! ```
//! # #[cfg(feature = "tokio")] {
//! # tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?.block_on(async {
//! use std::time::Duration;
//! use treewarden_resilience::bulkhead::BulkheadConfig;
//! use treewarden_resilience::dependency::DependencyConfig;
//! use treewarden_resilience::fallback::LastGoodConfig;
//! use treewarden_resilience::rate::RateConfig;
//! use treewarden_resilience::retry::{Class, Idempotency};
//!
//! # async fn fetch_price() -> Result<u32, &'static str> { Ok(450) }
//! let prices = DependencyConfig::new(Duration::from_secs(1))
//!     .bulkhead(BulkheadConfig::new(32).waiting_max(64))
//!     .rate(RateConfig::new(100, Duration::from_secs(1)))
//!     .build()?;
//! let last_price = LastGoodConfig::new(Duration::from_secs(300)).build()?;
//!
//! let fetched = prices.call(Idempotency::Natural, |_| Class::MaybeHandled, fetch_price);
//! let price = last_price.or_last_good(|_| true, fetched).await;
//! assert_eq!(price.map(|price| price.value), Ok(450));
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! # })?; }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! A combination of your own must keep these rules:
//!
//! - The timeout is *inside* the breaker. Outside, it would cancel the call, which the breaker does
//!   not count, so a dependency that hangs would never open it. The same applies to the throttle.
//! - A rejection by a policy inside the breaker is [not counted](breaker::Outcome::NotCounted).
//! - Each retry asks the breaker again.
//!
//! A cancelled call releases its queue position, permits, probes and unused retries.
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
//! This crate spawns nothing, and reads the clock only in the async methods. Only a `Dependency`
//! logs, and reads the deadline of the current request.
//!
#![doc = include_str!("../docs/policies.md")]
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests spawn as programs do")
)]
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
pub mod keyed;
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
