//! Hedged requests, which reduce tail latency by starting a second attempt while the first is in
//! flight.
//!
//! **Source.** Dean and Barroso, "The Tail at Scale" (CACM 2013): send a second request when the
//! first has taken longer than most requests do, use the first response, and cancel the other
//! request.
//!
//! **Rules.**
//! - Only idempotent operations are hedged ([`Idempotency`](crate::retry::Idempotency)); anything
//!   else is attempted once.
//! - A hedge is not a retry: a failed attempt does not start another one. The operation fails when
//!   all attempts under way have failed.
//! - Hedges are paid from a [`budget`](crate::budget), if there is one: in an overload every
//!   request is slow, and hedging all of them would double the load just then.
//!
//! **Delay.** The delay is fixed, or a percentile of the last 128 latencies (the 95th by default).
//! A losing attempt is recorded with its elapsed time, which is less than its real latency. The
//! percentile therefore tends to be too low, which makes the budget important.
//!
//! **Defaults.** There are two attempts and no budget. The delay is the 95th percentile, and 100 ms
//! until 32 latencies are known.
//!
//! **When not to use it.** Hedging does not help if all replicas are slow for the same reason, or
//! if an attempt is expensive even when it is cancelled. With a single machine as the destination,
//! the hedge only queues behind the first attempt.
//!
//! ```
//! # #[cfg(feature = "tokio")] {
//! # tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?.block_on(async {
//! use std::time::Duration;
//! use treewarden_resilience::hedge::{HedgeConfig, HedgeDelay};
//! use treewarden_resilience::retry::Idempotency;
//!
//! let hedge = HedgeConfig::default().delay(HedgeDelay::Fixed(Duration::from_millis(20))).build()?;
//! let fetch = |attempt: u32| async move {
//!     let latency = Duration::from_millis(if attempt == 1 { 900 } else { 5 });
//!     tokio::time::sleep(latency).await;
//!     Ok::<_, std::io::Error>(attempt)
//! };
//! let begun = tokio::time::Instant::now();
//! assert_eq!(hedge.run(Idempotency::Natural, fetch).await.ok(), Some(2));
//! assert_eq!(begun.elapsed(), Duration::from_millis(25));
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! # })?; }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod config;
#[cfg(feature = "tokio")]
pub(crate) mod doubt;
mod latencies;
mod machine;
#[cfg(feature = "tokio")]
mod shell;
#[cfg(test)]
mod tests;

pub use config::{HedgeConfig, HedgeDelay};
pub use machine::{Hedge, Race};
