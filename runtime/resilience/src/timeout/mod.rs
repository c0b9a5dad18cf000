//! One deadline for a whole request, handed down from step to step and from service to service.
//!
//! **Source.** Deadline propagation in the SRE book ("Addressing Cascading Failures") and in gRPC.
//! Separate timeouts for each step can add up to more than the caller waits. A single deadline
//! cannot, and it keeps later steps from starting work whose caller has given up.
//!
//! **Rules.**
//! - A deadline is an instant in a process and a remaining duration on the wire
//!   ([`Deadline::remaining`]): clocks of two machines are never compared.
//! - A step can only bring it forward ([`Deadline::at_most`]).
//! - No work starts after the deadline: the future is not even polled.
//!
//! **Defaults.** None.
//!
//! **When not to use it.** Do not use it for work that must continue after its caller is cancelled.
//! No timeout can stop a future that blocks its thread.
//!
//! ```
//! use std::time::{Duration, Instant};
//! use treewarden_resilience::timeout::Deadline;
//!
//! let now = Instant::now();
//! let request = Deadline::after(Duration::from_secs(1), now);
//! let lookup = request.at_most(Duration::from_millis(200), now);
//! assert_eq!(lookup.remaining(now), Duration::from_millis(200));
//! assert!(request.keep_back(Duration::from_millis(100)).is_over(now + Duration::from_millis(950)));
//! ```

mod machine;
#[cfg(feature = "tokio")]
mod shell;
#[cfg(test)]
mod tests;

pub use machine::{Deadline, DeadlineOver};
