//! One policy for each key, such as a rate limit for each tenant or a dependency for each host.
//!
//! A key gets its policy at its first use. The number of keys is bounded, so clients can choose the
//! keys. Limit the length of such keys, because each one is stored.
//!
//! **Rules.**
//! - A key expires when it was not used for the idle timeout, unless its policy is
//!   [busy](Policy::is_busy) or a caller still holds it. A clone of a bulkhead, a limiter or a
//!   dependency holds it too. Expiry therefore never frees a permit or closes a breaker. An open
//!   breaker that gets no more calls stays until it is evicted.
//! - An expired key starts with a new policy. It loses the limit that a limiter has learned, and
//!   any setting that was changed at run time. Set lasting limits in [`PerKeyConfig::build_with`].
//! - A new key is never rejected. At the maximum, it evicts the least recently used key that is not
//!   busy. If the 16 oldest keys are all busy, it evicts the oldest one. An evicted key starts with
//!   a new policy, so choose a maximum above the number of active keys, and monitor `evicted`.
//! - There is no background task. Lookups remove the expired keys.
//!
//! **Defaults.** At most 10,000 keys, which expire after 10 minutes.
//!
//! **When not to use it.** For a few keys that are known at the start, use a plain map. The
//! policies apply to one process.
//!
//! ```
//! use std::time::{Duration, Instant};
//! use treewarden_resilience::keyed::{PerKey, PerKeyConfig};
//! use treewarden_resilience::rate::{Rate, RateConfig};
//!
//! let rate = RateConfig::new(1, Duration::from_secs(1));
//! let tenants: PerKey<String, Rate> = PerKeyConfig::default().build(rate)?;
//! let now = Instant::now();
//! assert!(tenants.get("ann", now).try_acquire(1, now).is_ok());
//! assert!(tenants.get("ann", now).try_acquire(1, now).is_err());
//! assert!(tenants.get("bob", now).try_acquire(1, now).is_ok());
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! ```

mod config;
mod machine;
mod policies;
#[cfg(test)]
mod tests;

pub use config::PerKeyConfig;
pub use machine::PerKey;
pub use policies::{Policy, Template};
