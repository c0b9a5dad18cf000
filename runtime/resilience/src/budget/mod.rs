//! A retry budget, which limits retries to a share of the first attempts so that they cannot
//! overload a dependency.
//!
//! **Source.** Finagle's `RetryBudget` (tokens earned by requests, spent by retries, both forgotten
//! after a while, and a small reserve for quiet times); Envoy's retry budget; "Addressing Cascading
//! Failures" in the SRE book. The hazard is in Bronson et al., "Metastable Failures in Distributed
//! Systems" (HotOS 2021).
//!
//! **Defaults.** Retries are allowed for 20% of the requests of the last 10 s, plus one per second.
//! Finagle reserves ten per second, which does not limit a small service at all.
//!
//! **Giving back.** A retry that was granted and is not made, because its caller was cancelled, is
//! refunded ([`Budget::give_back`]); [`retry`](crate::retry) does this automatically.
//!
//! **Sharing.** One budget serves every caller below one point of a tree, behind an `Arc`. Where
//! layers retry inside layers, share one budget and let only the outermost layer earn
//! ([`RetryConfig::budget`](crate::retry::RetryConfig::budget)); inner layers only spend
//! ([`RetryConfig::shared_budget`](crate::retry::RetryConfig::shared_budget)). Three layers of
//! three attempts then cost 1.2 times the load under a total outage, and not 27 times.
//!
//! **When not to use it.** Work that must eventually be done, however late, belongs in a queue. At
//! a few requests per minute, only the reserve matters.
//!
//! ```
//! use std::time::Instant;
//! use treewarden_resilience::budget::BudgetConfig;
//!
//! let budget = BudgetConfig::default().ratio(0.1).reserve_per_second(0.0).build()?;
//! let now = Instant::now();
//! assert!(budget.withdraw(now).is_err());
//! for _ in 0..10 {
//!     budget.deposit(now);
//! }
//! assert!(budget.withdraw(now).is_ok());
//! assert!(budget.withdraw(now).is_err());
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! ```

mod config;
mod machine;
#[cfg(test)]
mod tests;

pub use config::BudgetConfig;
pub use machine::{Budget, BudgetExhausted};
