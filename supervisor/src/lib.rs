//! Supervision trees for tokio, with the semantics of Erlang/OTP.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! A [`Supervisor`] starts its [children](Child) in order, restarts those that fail, and stops them
//! in reverse order. Its strategy decides which siblings are restarted too. If children fail too
//! often, the supervisor gives up and fails itself, and its parent decides what happens next.
//!
//! A new program needs three ways to supervise a future: [`Tree::spawn`] for a background loop,
//! [`Tree::spawn_once`] for a job, and [`Tree::serve`] for a listener and its connections. This
//! program lists its children instead, which gives them a start order and a restart limit:
//!
//! ```
//! use std::time::Duration;
//! use treewarden_runtime::{ActorRef, Actor, Context, Failure, System};
//! use treewarden_supervisor::{Child, Restart, Supervisor};
//!
//! struct Greeter;
//!
//! impl Actor for Greeter {
//!     type Msg = String;
//!     type Error = Failure;
//!     async fn handle(&mut self, name: String, _cx: &mut Context<Self>) -> Result<(), Failure> {
//!         println!("hello {name}");
//!         Ok(())
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Failure> {
//! let system = System::new("demo");
//! let tree = Supervisor::one_for_one("app")
//!     .intensity(5, Duration::from_secs(10))
//!     .child(Child::actor("greeter", |_init| async { Ok(Greeter) }))
//!     .child(
//!         Child::task("ticker", |cx| async move {
//!             cx.ready(); // later siblings start now
//!             cx.cancelled().await; // until the supervisor stops this task
//!             Ok::<(), Failure>(())
//!         })
//!         .restart(Restart::Transient),
//!     )
//!     .start(&system)
//!     .await?;
//!
//! // This reference stays valid across restarts.
//! let greeter: ActorRef<String> = tree.actor("greeter")?;
//! greeter.tell("world".into()).await?;
//!
//! let report = tree.shutdown().await;
//! assert!(report.is_clean(), "{report}");
//! # Ok(())
//! # }
//! ```
//!
//! # Tasks
//!
//! | To | Use |
//! |---|---|
//! | restart a loop when it fails | [`Tree::spawn`], or [`Child::spawned`] in a start order |
//! | run a job, and wait for it at the shutdown | [`Tree::spawn_once`] |
//! | serve TCP or Unix connections | [`Tree::serve`], or [`Child::server`] in a start order |
//! | supervise an actor, and call it | [`Child::actor`], [`Tree::actor`] |
//! | pass one child to another | [`Child::using`] |
//! | limit or delay restarts | [`Supervisor::intensity`], [`Child::backoff`], [`Child::waits_for`] |
//! | add and remove children at run time | [`Tree::start_child`], [`Tree::terminate_child`] |
//! | spread work over identical actors | [`Pool`], [`PartitionSupervisor`] |
//! | end `main`, with a failure if the tree gives up | [`Tree::run_until`], [`run`] |
//! | see what is running | [`Tree::inspect`], [`Tree::events`] |
//!
//! # Items by purpose
//!
//! - **Describing a tree:** [`Supervisor`], [`Child`], [`Restart`], [`Shutdown`], [`Backoff`],
//!   [`Need`], [`Recycle`].
//! - **Handles:** [`Tree`], [`Spawned`], [`ChildHandle`], [`Workers`], [`Partitions`].
//! - **Inside a child:** [`TaskContext`], [`BlockingContext`], [`Kept`].
//! - **Reports and errors:** [`ShutdownReport`], [`TreeEvent`], [`StartError`], [`TreeFailed`].
//! - **Extension points:** [`ChildKind`], [`Listener`].
//!
//! # Guarantees
//!
//! - **Order.** Children start one at a time, each after the previous one has started. They stop in
//!   reverse order, after the [intake and the work in flight](Tree::shutdown). A
//!   [recycled](Child::recycle) child starts again without waiting for its siblings. So does a
//!   failed `one_for_one` child that the starting or stopping sibling [uses](Child::using).
//! - **Restarts.** The old incarnation is cleaned up and dropped before the next one starts.
//! - **References** stay valid when the actor or the supervisors above it restart.
//! - **Messages.** A restart keeps the queued and stashed messages, and a final stop handles the
//!   queued ones. A report or a warning names a child whose stop has lost accepted work.
//! - **Limits.** There are never more restarts than the [intensity](Supervisor::intensity) allows.
//! - **Shutdown** takes priority over everything, even a start that hangs. It
//!   [reports](ShutdownReport) the children that did not stop in time.
//! - **Handles.** Dropping a [`Tree`] stops nothing.
//!   [`System::shutdown`](treewarden_runtime::System::shutdown) stops the system's trees.
//! - **Runtime.** When the tokio runtime is dropped, everything in it is dropped. [`Tree::wait`]
//!   then returns `Killed`.
//!
//! Rust cannot interrupt code that does not await, so a child that blocks its thread exits only
//! when it returns. You can have it [reported](Supervisor::report_hung_after) and, at shutdown,
//! [abandoned](Supervisor::abandon_hung_on_shutdown).
//!
//! # If you know OTP
//!
//! The defaults and semantics are those of OTP, and tests compare them with OTP's own supervisor.
//! These differences are deliberate:
//!
//! - A supervisor that gives up exits with a failure, so its parent restarts it if it is
//!   *transient*. For OTP's behavior, set [`Escalation::Shutdown`].
//! - Mailboxes survive restarts.
//! - A shutdown interrupts a start in progress when it is that child's turn to stop.
//! - `which_children` lists in start order.
//! - Time is measured exactly instead of in whole seconds ([`Resolution`]).
//! - A dynamic child that declines its restart is removed, which OTP does only since release 27.
//!
//! # Features
//!
//! None is on by default.
//!
//! | feature | adds |
//! |---|---|
//! | `signal` | [`run`] runs a tree as a program; [`terminated`] waits for `SIGTERM` or Ctrl-C |
//! | `cancellation` | tokio-util's `CancellationToken`, for tasks and to shut down a tree |
//! | `server` | [`Tree::serve`] accepts and drains TCP or Unix connections; includes `cancellation` |
//! | `process` | OS processes as children (Unix) |
//! | `config` | [settings](crate::config) of a program and its tree, from TOML and the environment |
//! | `console` | names the tasks for tokio-console |
//! | `ractor` | actors of the ractor crate as children |
//! | `unstable-machines` | the sans-I/O state machine as public items, for tests. It may change with any version |

#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests spawn as programs do")
)]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]
// A struct with public fields can gain fields only if users cannot construct it as a literal.
#![warn(clippy::exhaustive_structs)]

mod child;
#[cfg(feature = "config")]
pub mod config;
mod driver;
mod error;
mod events;
#[doc(hidden)]
pub mod keys;
#[cfg(feature = "unstable-machines")]
pub mod machine;
#[cfg(not(feature = "unstable-machines"))]
#[allow(unreachable_pub, dead_code, unused_imports)]
mod machine;
mod policy;
mod pool;
mod program;
#[cfg(feature = "signal")]
mod run;
mod siblings;
mod spawn;
mod spec;
mod tree;

pub use child::{BlockingContext, CloneFactory, Kept, TaskContext, cloning};
#[cfg(all(unix, feature = "process"))]
pub use child::{GroupKilled, Output, Process, ProcessFailed};
pub use error::{GaveUp, SiblingError, StartError, SupervisorError, TreeFailed};
pub use events::report::{ShutdownReport, Stall, TreeEvent};
pub use machine::{
    AdminError, AutoShutdown, Backoff, ChildCounts, ChildInfo, ChildKey, ChildRole, Escalation,
    Exceeded, Limit, QueueFate, Report, Resolution, Restart, Shutdown, SpecError, Status, Target,
};
pub use policy::{Due, Need, Recycle};
pub use pool::partition::{PartitionSupervisor, Partitions};
pub use pool::{Autoscale, Pool, Workers};
#[cfg(feature = "signal")]
pub use run::{Signal, run, terminated};
pub use siblings::{Siblings, Using};
#[cfg(feature = "server")]
pub use spawn::Listener;
pub use spawn::{Outcome, Spawned};
pub use spec::{Child, ChildContext, ChildKind, Found, Supervisor};
pub use tree::{ChildHandle, PhaseReport, PlanReport, ShutdownPlan, Tree};
