//! Tools for testing actors and supervision trees.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! - [`Probe`], [`expect_end`], [`DeadLetterProbe`] and [`settle`] check expectations. A failed
//!   expectation reports what was received instead.
//! - [`LogCapture`] and [`subscribe`] capture the logs of a test's thread.
//! - [`FaultPlan`] injects faults: delayed, dropped, lost and duplicated messages, and crashes.
//! - [`run`], [`Seeds`] and [`Env`] run a test under many schedules, each of which replays from its
//!   seed.
//!
//! You can use each part alone. All of them use tokio's clock, so with
//! `#[tokio::test(start_paused = true)]` a test can wait for hours instantly.
//!
//! # Expectations
//!
//! A [`Probe`] is an actor that the test controls. It can also answer asks and filter messages.
//!
//! ```
//! use std::time::Duration;
//! use treewarden_runtime::{Actor, Context, Failure, Recipient, System};
//! use treewarden_testkit::{Probe, expect_end};
//!
//! const SECOND: Duration = Duration::from_secs(1);
//!
//! /// Forwards even numbers, and fails on zero.
//! struct Sieve(Recipient<u64>);
//!
//! impl Actor for Sieve {
//!     type Msg = u64;
//!     type Error = Failure;
//!
//!     async fn handle(&mut self, n: u64, _: &mut Context<Self>) -> Result<(), Failure> {
//!         if n == 0 {
//!             return Err(Failure::msg("zero"));
//!         }
//!         if n.is_multiple_of(2) {
//!             self.0.tell(n).await?;
//!         }
//!         Ok(())
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread", start_paused = true)]
//! # async fn main() -> Result<(), Failure> {
//! let system = System::new("test");
//! let mut probe = Probe::<u64>::spawn(&system, "probe");
//! let sieve = system.spawn(Sieve(probe.recipient()));
//! sieve.tell_all([1, 2, 3, 4]).await?;
//! probe.expect_in_order(SECOND, [2, 4]).await;
//! probe.expect_nothing(SECOND).await;
//!
//! let end = expect_end(&sieve, SECOND);
//! sieve.tell(0).await?;
//! assert_eq!(end.await.to_string(), "failed: zero");
//! # Ok(())
//! # }
//! ```
//!
//! # Faults
//!
//! A [`FaultPlan`] wraps an actor. It can also wrap the factory of a child, and then persists
//! across restarts:
//!
//! ```
//! # use std::time::Duration;
//! # use treewarden_runtime::{Failure, System};
//! use treewarden_testkit::{Crash, Fault, FaultPlan, Probe, When};
//!
//! # #[tokio::main(flavor = "current_thread", start_paused = true)]
//! # async fn main() -> Result<(), Failure> {
//! let system = System::new("test");
//! let mut probe = Probe::spawn(&system, "probe");
//! let plan = FaultPlan::seeded(7)
//!     .drop(When::nth(2))
//!     .duplicate(When::nth(3))
//!     .delay(When::nth(4), Duration::from_secs(30));
//!
//! // Faults on the way to the probe. For your own actors, use `plan.wrap(actor)` or
//! // `plan.factory(..)`.
//! let target = plan.between(&system, &probe.actor_ref());
//! target.tell_all(1..=4).await?;
//! probe.expect_in_order(Duration::from_secs(60), [1, 3, 3, 4]).await;
//! assert_eq!(plan.injected()[0].fault, Fault::Dropped);
//! # Ok(())
//! # }
//! ```
//!
//! # Schedules
//!
//! [`run`] runs a test body once per seed. The seed decides which ready task is polled next, among
//! the actors, supervisors and children of [`Env::system`], the tasks of [`Env::spawn`], and the
//! body itself. Here, two clerks check the stock before they take an item. Under some schedules,
//! both take the last one:
//!
//! ```
//! use std::sync::{Arc, atomic::{AtomicU32, Ordering::Relaxed}};
//! use treewarden_testkit::{Env, Failed, Seeds};
//!
//! async fn two_clerks(env: Env) {
//!     let stock = Arc::new(AtomicU32::new(1));
//!     let clerks = [1, 2].map(|_| {
//!         let stock = stock.clone();
//!         let clerk_env = env.clone();
//!         env.spawn(async move {
//!             if stock.load(Relaxed) > 0 {
//!                 clerk_env.yield_now().await; // Anything that awaits.
//!                 assert!(stock.load(Relaxed) > 0, "sold twice");
//!                 stock.fetch_sub(1, Relaxed);
//!             }
//!         })
//!     });
//!     for clerk in clerks {
//!         clerk.await.unwrap();
//!     }
//! }
//!
//! // A test would call `treewarden_testkit::run(100, two_clerks)`, which reports the seed.
//! let failure = Seeds::first(100).find_failure(two_clerks).expect("some seed finds it");
//! let again = Seeds::range(failure.seed..failure.seed + 1).find_failure(two_clerks);
//! assert_eq!(again, Some(failure));
//! ```
//!
//! **Limits.** A schedule varies which task runs at each await, and an actor handles one message
//! per turn. It does not preempt code between awaits, as threads do. Use loom or shuttle for that.
//! A run replays only if it depends on nothing but the seed, so it must not use other threads, I/O,
//! the real clock, hash map order or a `select!` without `biased`. A failure that does not replay is
//! reported as such.
//!
#![doc = include_str!("../docs/helpers.md")]
#![forbid(unsafe_code)]
// A struct with public fields can gain fields only if users cannot construct it as a literal.
#![warn(clippy::exhaustive_structs)]

mod call_site;
mod ends;
mod fault;
mod log;
#[doc(hidden)]
pub mod machines;
mod probe;
mod sim;

pub use ends::{DeadLetterProbe, expect_end, settle};
pub use fault::{Crash, Fault, FaultPlan, Faulty, FaultyStart, Injected, When};
pub use log::{LogCapture, Logged, subscribe};
pub use probe::Probe;
pub use sim::{Env, Failed, Run, Seeds, run};
