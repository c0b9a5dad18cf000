//! A bulkhead: a pool of permits that keeps one dependency or subtree from using all resources of
//! the process.
//!
//! **Source.** Nygard, "Release It!" (bulkheads), as a counting semaphore with two measures: how
//! many calls, and how many bytes (or any other weight) they hold.
//!
//! **Rules.**
//! - First come, first served: not even a light request overtakes a heavy one, so none starves.
//! - The queue is bounded: further callers are rejected immediately.
//! - A caller that leaves the queue, by cancellation or a time-out, frees its slot. A permit that
//!   it was granted in the meantime goes to the next caller.
//! - Dropping a permit releases its capacity.
//! - The number of permits can be [changed](Bulkhead::set_permits) at any time.
//!
//! **Defaults.** None for the permits. There is no queue, and weight is not counted.
//!
//! **When not to use it.** If the right number of permits is unknown, use a
//! [`limiter`](crate::limiter). An actor needs no bulkhead, because its mailbox is bounded and it
//! handles one message at a time. A bulkhead that is larger than the capacity behind it has no
//! effect. A bulkhead cannot be closed: queued callers wait for their turn or their own timeout.
//!
//! ```
//! use treewarden_resilience::bulkhead::BulkheadConfig;
//!
//! let pool = BulkheadConfig::new(10).weight_max(1 << 20).waiting_max(100).build()?;
//! let permit = pool.try_acquire(64 * 1024)?; // one call that holds 64 KiB
//! assert_eq!((pool.permits_left(), pool.weight_left()), (9, Some(960 * 1024)));
//! drop(permit);
//! assert_eq!(pool.permits_left(), 10);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod acquire;
mod config;
mod machine;
mod pool;
#[cfg(feature = "tokio")]
mod shell;
#[cfg(test)]
mod tests;

pub use acquire::Acquire;
pub use config::BulkheadConfig;
pub use machine::Full;
pub use pool::{Bulkhead, Permit, WeakBulkhead};
