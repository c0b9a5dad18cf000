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
//! - A fallback that fails gives the error of the primary, which is the one to be repaired.
//!
//! **Defaults.** None. You choose the maximum age of a response.
//!
//! **When not to use it.** When the fallback shares what broke the primary. When it costs more than
//! the primary: it will be called for all requests at once. When it is never exercised: a path that
//! runs once a year does not work. For writes.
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
