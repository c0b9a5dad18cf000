//! Retries that are bounded by a number of attempts, a deadline and a budget, for operations that
//! are safe to repeat.
//!
//! **Source.** The rules of the SRE book ("Handling Overload", "Addressing Cascading Failures") and
//! of the Amazon Builders' Library ("Timeouts, retries, and backoff with jitter"), put in one
//! order, which is [`Operation::fail`]:
//!
//! 1. A permanent failure is not retried, and neither is one whose receiver forbids that.
//! 2. An operation that may have been handled is retried only if its [`Idempotency`] allows it.
//! 3. No more attempts than `attempts_max`, the first included.
//! 4. No wait longer than `wait_max`, if it is set.
//! 5. No retry that would begin after the deadline: the caller gets the error immediately.
//! 6. No retry without a token from the [`budget`](crate::budget), if there is one.
//!
//! A retry that is not made after all, because its caller was cancelled, gives its token back.
//!
//! The wait is that of the [`backoff`](crate::backoff); a server's "retry after" is added to it, so
//! that callers that got the same delay do not retry together.
//!
//! The rejections of the other policies convert into [`Failed`]. An open breaker ends the operation
//! at once, unless it is configured to [wait](crate::breaker::Rejected::wait_for_probe).
//!
//! **Defaults.** There are 3 attempts within 30 s, with the default backoff, no timeout per
//! attempt, and no budget. A long timeout per attempt extends the 30 s to four times that timeout.
//! Operations are not idempotent by default.
//!
//! **When not to use it.** If the caller also retries, retry at only one layer or share a budget.
//! If a dependency can be down for longer than the deadline, add a breaker. Work that must
//! eventually be done belongs in a queue.
//!
//! ```
//! # #[cfg(feature = "tokio")] {
//! use treewarden_resilience::retry::{Class, Idempotency, RetryConfig};
//!
//! # tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?.block_on(async {
//! let retry = RetryConfig::default().attempts_max(5).build()?;
//! let classify = |error: &std::io::Error| match error.kind() {
//!     std::io::ErrorKind::ConnectionRefused => Class::NotHandled.into(),
//!     std::io::ErrorKind::ConnectionReset => Class::MaybeHandled.into(),
//!     _ => Class::Permanent.into(),
//! };
//! let answer = retry
//!     .run(Idempotency::Natural, classify, |attempt| async move {
//!         match attempt.number {
//!             1 => Err(std::io::Error::from(std::io::ErrorKind::ConnectionReset)),
//!             _ => Ok("answer"),
//!         }
//!     })
//!     .await;
//! assert_eq!(answer.ok(), Some("answer"));
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! # })?; }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod class;
mod config;
mod error;
mod machine;
mod refusals;
#[cfg(feature = "tokio")]
mod shell;
#[cfg(test)]
mod tests;

pub use class::{Class, Failed, Idempotency};
pub use config::RetryConfig;
pub use error::{GiveUp, RetryError};
pub use machine::{Attempt, Decision, Operation, Retry};
#[doc(inline)]
pub use treewarden_base::attempts::MayHaveRun;
