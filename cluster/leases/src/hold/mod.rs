//! Holding a lease. [`hold()`] waits for the lease, renews it, and signals its loss in time.
//!
//! ```
//! # use std::{sync::Arc, time::Duration};
//! # use treewarden_base::lease::Lease;
//! # async fn run(leases: Arc<dyn Lease>) {
//! let held = treewarden_leases::hold(leases, "invoices", "node-1", Duration::from_secs(15)).await;
//! println!("acquired with fencing token {}", held.token());
//! tokio::select! {
//!     () = work() => {}
//!     end = held.ended() => eprintln!("stopped: {end}"), // This cancels the work.
//! }
//! if let Err(error) = held.release().await {
//!     eprintln!("failed to release the lease: {error}");
//! }
//! # }
//! # async fn work() {}
//! ```
//!
//! # Guarantees
//!
//! The holder's own clock ends the lease before another owner can acquire it, even if the server
//! hangs. Two owners therefore never hold a lease at the same time, provided that their clocks run
//! at the same rate within 2% and that neither process is paused.
//!
//! A paused process (`SIGSTOP`, a suspended machine or a blocked thread) learns of the loss at its
//! next check. Only a resource that checks the [fencing token](treewarden_base::lease::Token) can
//! reject what the process does before that check.

mod held;
mod machine;
#[cfg(test)]
mod tests;

pub use held::{Held, hold};
pub use machine::End;
