//! The actor runtime of Treewarden: actors, mailboxes and references on tokio.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! - An [`Actor`] has one message type and handles one message at a time.
//! - A [`System`] spawns actors and owns what they share: names, groups, dead letters.
//! - An [`ActorRef`] sends messages: [`tell`](ActorRef::tell), [`ask`](ActorRef::ask). It stays
//!   valid across restarts.
//!
//! ```
//! use treewarden_runtime::{Actor, Context, Failure, Reply, System};
//!
//! struct Counter(u64);
//!
//! enum Msg {
//!     Add(u64),
//!     Total(Reply<u64>),
//! }
//!
//! impl Actor for Counter {
//!     type Msg = Msg;
//!     type Error = Failure;
//!
//!     async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
//!         match msg {
//!             Msg::Add(amount) => self.0 += amount,
//!             Msg::Total(reply) => reply.send(self.0),
//!         }
//!         Ok(())
//!     }
//! }
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Failure> {
//!     let counter = System::new("demo").spawn(Counter(0));
//!     counter.tell(Msg::Add(2)).await?;
//!     assert_eq!(counter.ask(Msg::Total).await?, 2);
//!     Ok(())
//! }
//! ```
//!
//! # Tasks
//!
//! | To | Use |
//! |---|---|
//! | send a message, or wait for a reply | [`ActorRef::tell`], [`ActorRef::ask`] |
//! | call an actor from a thread | [`ActorRef::blocking_ask`] |
//! | run slow work beside the handler | [`Context::pipe`], [`Context::pipe_blocking`] |
//! | get a message later, or periodically | [`Context::send_after`], [`Context::send_every`] |
//! | find an actor by its name | [`System::spawn_named`], [`System::actor`] |
//! | learn that an actor has exited | [`ActorRef::closed`], [`Context::monitor`] |
//! | choose what a full mailbox does | [`Mailbox`] |
//! | log with the caller's span | [`SystemBuilder::propagate_spans`] |
//! | see what is running | [`System::snapshot`] |
//!
//! # Items by purpose
//!
//! - **Writing an actor:** [`Actor`], [`Context`], [`Reply`], [`Failure`], [`Stash`], [`Timer`].
//! - **Starting it:** [`System`], [`SpawnOptions`], [`Mailbox`], [`Dispatcher`].
//! - **Calling it:** [`ActorRef`], [`Recipient`], [`MessageContext`], [`TellError`], [`AskError`].
//! - **Many actors:** [`Router`], [`WorkQueue`], [`Topic`], [`Groups`], [`Registry`].
//! - **Monitoring:** [`Observed`], [`Snapshot`], [`DeadLetters`], [`HandlerBudget`].
//!
//! # Guarantees
//!
//! Mailboxes are bounded unless you say otherwise. Stop and kill never wait behind messages. No
//! message is lost silently: it is handled, returned, or counted in [`DeadLetters`].
//!
//! This crate restarts nothing; `treewarden-supervisor` does. It installs nothing process-wide
//! unless you call [`record_panic_locations`]. Panics are isolated only if they unwind: with
//! `panic = "abort"` the first one ends the process.
//!
//! # Features
//!
//! None is on by default.
//!
//! | feature | adds |
//! |---|---|
//! | `wire` | replies that can be serialized, for actors on other nodes |
//! | `tower` | an ask as a tower `Service` |
//! | `http` | a tower layer that propagates the deadline, criticality and trace of a request; includes `tower` |
//! | `axum`, `tonic` | errors of actors as axum responses, and as a status of tonic; include `http` |
//! | `console` | names each task by its path for tokio-console; needs `--cfg tokio_unstable` |
//! | `metrics` | reports what [`Observed`] measures, and the state of [`protection`]s, to a recorder of the `metrics` crate |

#![cfg_attr(docsrs, feature(doc_cfg))]

mod action;
mod actor;
mod ask;
mod blocking;
mod cell;
mod context;
mod coop;
mod dead_letter;
mod deadlock;
mod envelope;
mod event;
mod exit;
mod failure;
mod failure_handle;
mod groups;
mod guest;
mod health;
#[doc(hidden)]
pub mod host;
#[cfg(feature = "http")]
pub mod http;
mod id;
mod idle;
#[doc(hidden)]
pub mod injection;
mod insertion_map;
#[doc(hidden)]
pub mod keys;
mod mailbox;
mod metric;
mod monitor;
mod observed;
mod owned_task;
mod panics;
#[doc(hidden)]
pub mod plumbing;
pub mod protection;
mod receipt;
mod recipient;
mod reference;
mod registry;
mod reply;
mod roots;
mod router;
mod scope;
mod scoped;
#[cfg(feature = "tower")]
mod service;
mod setup;
mod sharded_map;
mod shared;
mod snapshot;
mod stash;
mod stream;
mod system;
mod task_scheduler;
mod tasks;
mod tell;
mod timer;
mod topic;
mod watchdog;
#[cfg(feature = "wire")]
#[doc(hidden)]
pub mod wire;
mod work;

pub use action::{Acting, Action, ActionInput, ActionOrder, Actions};
pub use actor::Actor;
pub use ask::{Ask, AskError};
pub use blocking::{BlockingAskError, BlockingTellError};
pub use context::{Context, Init};
pub use dead_letter::{DeadLetter, DeadLetterReason, DeadLetters};
pub use envelope::{Criticality, MessageContext};
pub use event::{EventSink, Severity, SystemEvent};
pub use exit::{ExitReason, Panic, Suspect};
pub use failure::Failure;
pub use failure_handle::FailureHandle;
pub use groups::{GroupChange, GroupEvent, Groups};
pub use health::{HealthChecks, HealthProblem};
pub use id::ActorId;
pub use mailbox::{
    ByClass, Mailbox, MailboxLoad, OnFull, Overflow, OverflowPolicy, Shedding, WeighsOtherMessages,
};
pub use metric::{MetricFamily, MetricKind, Metrics, Sample};
pub use monitor::{Monitor, MonitorEvent, MonitorHandle, Monitorable};
pub use observed::Observed;
pub use panics::record_panic_locations;
pub use receipt::Receipt;
pub use recipient::{Deliver, Recipient, RecipientTell};
pub use reference::{ActorRef, AddressState, WeakActorRef};
pub use registry::{LookupError, NameTaken, Registry};
pub use reply::Reply;
pub use router::{
    Broadcast, Ejection, Gather, Gathered, Leaving, PeakEwma, RouteError, RoutedAsk,
    RoutedAskError, Router, RouterBuilder, Routing, TooFew, WorkerLoad,
};
#[cfg(feature = "tower")]
pub use service::AskService;
pub use setup::{Setting, Setup, Setups};
pub use shared::{Access, Shared, SharedState};
pub use snapshot::{
    Exits, Inspect, NodeReading, Reader, Slice, Snapshot, Totals, TotalsByGroup, TreeSnapshot,
    group_of,
};
pub use stash::{Stash, StashFull};
pub use stream::{ActorSink, Attachment, ReceiverStream, of_receiver};
pub use system::{Dispatcher, SpawnError, SpawnOptions, System, SystemBuilder};
pub use tell::{Tell, TellAllError, TellError, Unsent};
pub use timer::{MissedTicks, Timer};
pub use topic::{Published, SlowSubscriber, Subscription, Topic};
pub use watchdog::{HandlerBudget, HandlerOverran, Measure, Overrun, OverrunLocation};
pub use work::{PushError, Work, WorkCounts, WorkQueue, WorkQueueBuilder};

/// Internal API, re-exported under its old paths; see [`plumbing`].
#[doc(hidden)]
pub use plumbing::{
    Root, RootAttachment, Task, TaskScheduler, TaskScheduler as Turnstile, routing,
};

/// The old name of [`Dispatcher`]. It is not a type alias, so that its variants can be imported.
#[doc(hidden)]
pub use Dispatcher as Placement;

/// The old name of [`OverrunLocation`]. It is not a type alias, so that its variants can be
/// imported.
#[doc(hidden)]
pub use OverrunLocation as Whereabouts;

/// The old name of [`SystemEvent`].
#[deprecated(since = "0.1.0", note = "renamed to `SystemEvent`")]
#[doc(hidden)]
pub type Occurrence = SystemEvent;

/// The old name of [`TreeSnapshot`].
#[doc(hidden)]
#[deprecated(since = "0.1.0", note = "renamed to `TreeSnapshot`")]
pub type NodeSnapshot = TreeSnapshot;

/// Marks a branch as unlikely, like `std::hint::cold_path` of Rust 1.95.
#[cold]
#[inline(always)]
fn cold_path() {}
