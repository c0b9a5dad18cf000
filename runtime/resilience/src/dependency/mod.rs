//! All the policies for the calls to one dependency, such as another service, in the right order.
//!
//! A call makes attempts until one succeeds, the [`retry`](crate::retry) policy gives up, or the
//! request's deadline passes. Each attempt passes these steps:
//!
//! | Step | Rejects the attempt if | By default |
//! |---|---|---|
//! | [`breaker`](crate::breaker) | too many attempts have failed | on |
//! | [`throttle`](crate::throttle) | the dependency asks too many callers to retry later | on |
//! | [`bulkhead`](crate::bulkhead) | too many attempts are in flight | off |
//! | [`rate`](crate::rate) | the agreed rate is used up | off |
//! | timeout | | required |
//!
//! **Rules.**
//! - The caller's closure runs only after every step has admitted the attempt.
//! - A rejection ends the call at once. No policy counts it as an outcome of the dependency, and it
//!   neither earns nor spends retry budget.
//! - A call that may have been handled is retried only if its
//!   [`Idempotency`](crate::retry::Idempotency) allows it. The caller learns whether it may have
//!   been.
//! - A timeout and an error are failures for the breaker, with two exceptions. An error that is the
//!   caller's fault ([`Class::Permanent`](crate::retry::Class)) shows that the dependency works. An
//!   error with a [delay](crate::retry::Class::after) means "retry later", and only feeds the
//!   throttle, because an open breaker would waste the capacity that the dependency still has.
//! - "Retry later" is not retried while the throttle's window has at least 100 attempts, of which a
//!   third were shed or held back. The caller gets the delay instead.
//! - An opening of the breaker is logged as a warning, and its closing as information.
//!
//! **The request's deadline.** Behind a `RequestLayer` or in a
//! `MessageContext::scope`, a call ends at the deadline of the current request, so that a fallback
//! can still answer. An attempt waits in a queue for at most half of the time that is left. An
//! attempt that a deadline ends is a failure for the breaker only if it had at least half of its
//! timeout, so impatient callers cannot open the breaker for everyone. Keep the timeout below that
//! of the requests.
//!
//! **Defaults.** Those of [`breaker`](crate::breaker) and [`retry`](crate::retry), with a default
//! [`budget`](crate::budget). No default cuts the timeout short: the deadline of all attempts is at
//! least four times the timeout and the wait in the queues, and the breaker waits for its probes
//! for at least twice the timeout. The throttle has a `k` of 4 and a window of 10 s.
//!
//! **When not to use it.** Several backends that can stand in for each other need a breaker each,
//! and the next attempt goes to another one. For many hosts, keep one dependency for each in a
//! [`PerKey`](crate::keyed::PerKey).
//!
//! ```
//! # tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?.block_on(async {
//! use std::{io, time::Duration};
//! use treewarden_resilience::bulkhead::BulkheadConfig;
//! use treewarden_resilience::dependency::DependencyConfig;
//! use treewarden_resilience::retry::{Class, Idempotency};
//!
//! # async fn charge(_order: u64) -> io::Result<&'static str> { Ok("paid") }
//! let bank = DependencyConfig::new(Duration::from_secs(2))
//!     .name("bank")
//!     .bulkhead(BulkheadConfig::new(32).waiting_max(64))
//!     .build()?;
//! let classify = |error: &io::Error| match error.kind() {
//!     io::ErrorKind::ConnectionRefused => Class::NotHandled.into(),
//!     io::ErrorKind::ResourceBusy => Class::NotHandled.after(Duration::from_secs(1)),
//!     _ => Class::MaybeHandled.into(),
//! };
//! match bank.run(Idempotency::No, classify, |_attempt| charge(7)).await {
//!     Ok(receipt) => println!("{receipt}"),
//!     Err(failed) if failed.maybe_handled => println!("ask the bank before you try again"),
//!     Err(_) => println!("nothing was charged"),
//! }
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! # })?;
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod call;
mod config;
mod error;
mod monitoring;
mod shell;
#[cfg(test)]
mod tests;
mod timer;

pub use config::DependencyConfig;
pub use error::{NoAnswer, Reason};
pub use monitoring::Counts;
pub use shell::Dependency;
