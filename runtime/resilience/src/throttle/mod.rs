//! Adaptive client-side throttling, which sends fewer requests to a server that rejects most of
//! them.
//!
//! **Source.** "Handling Overload" in the SRE book (client-side throttling): a request is rejected
//! locally with probability `max(0, (requests - k * accepted) / (requests + 1))` over a window.
//! Rejections also cost the server resources, and this keeps them at a constant share under any
//! load. With the formula alone, almost nothing is sent to an overloaded destination, so detecting
//! its recovery can take many windows. The probability is therefore capped, as in Envoy's admission
//! control.
//!
//! A request that is cancelled before its response is not counted. For example, a search box
//! cancels most of its requests although the server is healthy. Give each request its own timeout,
//! and classify that error as overload.
//!
//! **Defaults.** `k` is 2, so the server rejects about one request for each one that it accepts.
//! The window is 30 s (the book uses 2 minutes). At most 90% of the requests are rejected locally,
//! so all are sent again about four windows after a recovery.
//!
//! **When not to use it.** It is ineffective at a few requests per minute. If rejections are cheap
//! for the server, a [`retry budget`](crate::budget) is enough. For a server that is down, use a
//! [`breaker`](crate::breaker), because a throttle never stops sending.
//!
//! ```
//! use std::time::Instant;
//! use treewarden_resilience::Dice;
//! use treewarden_resilience::throttle::ThrottleConfig;
//!
//! let throttle = ThrottleConfig::default().build()?;
//! let dice = Dice::unseeded();
//! let now = Instant::now();
//! match throttle.admit(now, dice.roll()) {
//!     Ok(()) => { /* ask; unless the answer is "overloaded": */ throttle.accepted(now) }
//!     Err(throttled) => eprintln!("{throttled}"),
//! }
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! ```

mod config;
mod machine;
#[cfg(feature = "tokio")]
mod shell;
#[cfg(test)]
mod tests;

pub use config::ThrottleConfig;
pub use machine::{Throttle, Throttled};
#[cfg(feature = "tokio")]
pub use shell::ThrottleError;
