//! An idempotency store, which keeps the results of operations so that a retry gets the same result
//! without repeating the effect.
//!
//! **Source.** Idempotency keys as in Stripe's API and the IETF draft "The Idempotency-Key HTTP
//! Header Field"; "Making retries safe with idempotent APIs" in the Amazon Builders' Library.
//!
//! **Rules.**
//! - A key belongs to one request: the same key with another request ([`Begin::Mismatch`]) is a bug
//!   of the caller.
//! - While an operation is in progress, a retry gets that status, and neither waits nor runs.
//! - An operation that ended without an answer, by a panic or a cancellation, may have had its
//!   effect. A retry gets [`Begin::Interrupted`], and is not run until the application calls
//!   [`IdempotencyStore::forget`], or `keep` has passed. A dropped operation has no timestamp, so
//!   its `keep` starts at the next [`IdempotencyStore::begin`] of any key.
//! - Nothing is forgotten early: a store that is full of answers that have not expired refuses new
//!   operations.
//!
//! **Guarantee.** An operation runs at most once per key, until `keep` has passed since its result.
//! The store is in the memory of one process. For an effect that must happen exactly once across a
//! crash, store the key in the same transaction as the effect.
//!
//! **Defaults.** 10 000 keys; answers are kept for 24 hours.
//!
//! **When not to use it.** Inherently idempotent operations do not need it. It gives no protection
//! if callers keep retrying for longer than `keep`.
//!
//! ```
//! use std::time::Instant;
//! use treewarden_resilience::IdempotencyKey;
//! use treewarden_resilience::idempotency::{Begin, IdempotencyConfig};
//!
//! let store = IdempotencyConfig::default().build::<&str>()?;
//! let key = IdempotencyKey::new(42);
//! let request_hash = 7;
//! let now = Instant::now();
//! match store.begin(key, request_hash, now) {
//!     Begin::New(operation) => operation.finish("charged", now),
//!     other => panic!("{other:?}"),
//! }
//! assert!(matches!(store.begin(key, request_hash, now), Begin::Done("charged")));
//! # Ok::<(), treewarden_resilience::ConfigError>(())
//! ```

mod config;
mod key;
mod machine;
#[cfg(test)]
mod tests;

pub use config::IdempotencyConfig;
pub use key::IdempotencyKey;
pub use machine::{Begin, IdempotencyStore, Operation};
