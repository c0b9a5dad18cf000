//! Fallbacks, which replace an error with the last good response or with one from another source.
//! The result identifies its source.
//!
//! **Source.** "Addressing Cascading Failures" in the SRE book (serve degraded results),
//! stale-if-error of RFC 5861; the warning of the Amazon Builders' Library, "Avoiding fallback in
//! distributed systems".
//!
//! **Rules.**
//! - An [`Answer`] carries its [`Source`], so that a caller cannot mistake a stale price for a
//!   current one.
//! - The caller chooses which errors allow a fallback: a wrong password has no fallback.
//! - If the fallback also fails, the caller gets the primary's error, which is the one to fix.
//!
//! **Defaults.** None. You choose the maximum age of a response.
//!
//! **When not to use it.** Do not use a fallback for writes, or one that shares the primary's cause
//! of failure. A fallback that costs more than the primary is dangerous, because all requests
//! switch to it at once. A fallback that is rarely exercised is unlikely to work when it is needed.
//!
//! ```
//! use std::time::{Duration, Instant};
//! use treewarden_resilience::fallback::{LastGoodConfig, Source};
//!
//! let prices = LastGoodConfig::new(Duration::from_secs(60)).build()?;
//! let now = Instant::now();
//! prices.store(17, now);
//! let answer = prices.get(now + Duration::from_secs(10)).expect("young enough");
//! assert_eq!((answer.value, answer.source), (17, Source::Stale { age: Duration::from_secs(10) }));
//! assert!(prices.get(now + Duration::from_secs(61)).is_none());
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! ```

mod config;
mod machine;
mod shell;
#[cfg(test)]
mod tests;

pub use config::LastGoodConfig;
pub use machine::{Answer, LastGood, Source};
pub use shell::or_else;
