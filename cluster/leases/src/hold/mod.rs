//! Holding a lease: [`hold()`] waits for it, keeps it renewed, and says in time that it is over.
//!
//! ```
//! # use std::{sync::Arc, time::Duration};
//! # use treewarden_base::lease::Lease;
//! # async fn run(leases: Arc<dyn Lease>) {
//! let held = treewarden_leases::hold(leases, "invoices", "node-1", Duration::from_secs(15)).await;
//! println!("it is ours, with the token {}", held.token());
//! tokio::select! {
//!     () = work() => {}
//!     end = held.ended() => eprintln!("stopped: {end}"),      // the work was dropped, and has ended with that
//! }
//! if let Err(error) = held.release().await {
//!     eprintln!("the next one has to wait: {error}");
//! }
//! # }
//! # async fn work() {}
//! ```
//!
//! # What it is worth
//!
//! The holder's own clock ends the lease, whatever the server says or a hanging request does, and before anybody else can get it. So two never hold
//! it, **as long as** clocks run at nearly the same rate (within 2 %), and the process runs. One that was stopped (SIGSTOP, a suspended machine, a thread
//! that blocks) is told at its first look that the lease is over; what it does before that look, only the [token](treewarden_base::lease::Token) can
//! refuse.
//!
//! | file | subject |
//! |---|---|
//! | `machine` | when it is asked for, kept and over; pure |
//! | `held` | [`Held`], and the task that renews it |
//! | `tests` | the decisions as a table |

mod held;
mod machine;
#[cfg(test)]
mod tests;

pub use held::{Held, hold};
pub use machine::End;
