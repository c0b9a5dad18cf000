//! A timeout, a circuit breaker and retries for the calls to one dependency, such as another
//! service. The breaker wraps the timeout, and the retries wrap the breaker.
//!
//! **Rules.**
//! - The time-out is inside the breaker, so a dependency that hangs opens it.
//! - An open breaker ends a call immediately, without a retry.
//! - A call that may have been handled is retried only if its
//!   [`Idempotency`](crate::retry::Idempotency) allows it. The caller learns whether it may have
//!   been.
//! - An error that is the caller's fault ([`Class::Permanent`](crate::retry::Class)) is neither
//!   retried nor counted as a failure of the dependency.
//!
//! **Defaults.** Those of [`breaker`](crate::breaker) and [`retry`](crate::retry), with a default
//! [`budget`](crate::budget).
//!
//! **When not to use it.** For several backends that can stand in for each other: they need a
//! breaker each, and the next attempt goes to another one. For calls that need a
//! [`bulkhead`](crate::bulkhead) or a [`rate`](crate::rate) as well: the [front
//! page](crate#combining-them) shows how to combine them by hand.
//!
//! ```
//! # tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?.block_on(async {
//! use std::{io, time::Duration};
//! use treewarden_resilience::dependency::DependencyConfig;
//! use treewarden_resilience::retry::{Class, Idempotency};
//!
//! # async fn charge(_order: u64) -> io::Result<&'static str> { Ok("paid") }
//! let bank = DependencyConfig::new(Duration::from_secs(2)).build()?;
//! let classify = |error: &io::Error| match error.kind() {
//!     io::ErrorKind::ConnectionRefused => Class::NotHandled,
//!     _ => Class::MaybeHandled,
//! };
//! match bank.call(Idempotency::No, classify, || charge(7)).await {
//!     Ok(receipt) => println!("{receipt}"),
//!     Err(failed) if failed.maybe_handled => println!("ask the bank before you try again"),
//!     Err(_) => println!("nothing was charged"),
//! }
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! # })?;
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod config;
mod shell;
#[cfg(test)]
mod tests;

pub use config::DependencyConfig;
pub use shell::{Dependency, NoAnswer};
