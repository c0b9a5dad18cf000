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

#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests spawn as programs do")
)]
#![cfg_attr(docsrs, feature(doc_cfg))]

mod actor;
mod adapters;
mod base;
mod failure;
mod mailbox;
mod message;
mod monitoring;
mod patterns;
#[doc(hidden)]
pub mod plumbing;
mod system;
#[cfg(feature = "wire")]
#[doc(hidden)]
pub mod wire;

#[doc(hidden)]
pub use actor::{host, injection};
#[cfg(feature = "http")]
pub use adapters::http;
#[doc(hidden)]
pub use base::keys;
pub use monitoring::protection;

pub use actor::Actor;
pub use actor::ask::Ask;
pub use actor::blocking::{BlockingAskError, BlockingTellError};
pub use actor::cell::moving::StopCause;
pub use actor::context::{Context, Init};
pub use actor::failure_handle::FailureHandle;
pub use actor::monitor::{Monitor, MonitorEvent, MonitorHandle, Monitorable};
pub use actor::recipient::{Deliver, Recipient, RecipientTell};
pub use actor::reference::{ActorClient, ActorRef, AddressState, WeakActorRef};
pub use actor::tasks::TaskHandle;
pub use actor::tell::{Tell, TellAllError, Unsent};
pub use actor::timer::{MissedTicks, Timer};
pub use actor::watchdog::{HandlerBudget, HandlerOverran, Measure, Overrun, OverrunLocation};
pub use adapters::observed::Observed;
#[cfg(feature = "tower")]
pub use adapters::tower::AskService;
pub use base::criticality::Criticality;
pub use base::dead_letter_reason::DeadLetterReason;
pub use base::id::ActorId;
pub use failure::Failure;
pub use failure::exit::{ExitReason, Panic};
pub use failure::panics::record_panic_locations;
pub use mailbox::{
    ByClass, Mailbox, MailboxLoad, OnFull, Overflow, OverflowPolicy, Shedding, WeighsOtherMessages,
};
pub use message::dead_letter::{DeadLetter, DeadLetters};
pub use message::envelope::MessageContext;
pub use message::error::{AskError, TellError};
pub use message::receipt::Receipt;
pub use message::reply::Reply;
pub use message::suspect::Suspect;
pub use monitoring::action::{Acting, Action, ActionInput, ActionOrder, Actions};
pub use monitoring::event::{EventSink, Severity, SystemEvent};
pub use monitoring::health::{HealthChecks, HealthProblem};
pub use monitoring::metric::{MetricFamily, MetricKind, Metrics, Sample};
pub use monitoring::setup::{Setting, Setup, Setups};
pub use monitoring::snapshot::{
    Exits, Inspect, NodeReading, Reader, Slice, Snapshot, Totals, TotalsByGroup, TreeSnapshot,
    group_of,
};
pub use patterns::router::{
    Broadcast, Ejection, Gather, Gathered, Leaving, PeakEwma, RouteError, RoutedAsk,
    RoutedAskError, Router, RouterBuilder, Routing, TooFew, WorkerLoad,
};
pub use patterns::shared::{Access, Shared, SharedState};
pub use patterns::stash::{Stash, StashFull};
pub use patterns::stream::{ActorSink, Attachment, ReceiverStream, of_receiver};
pub use patterns::topic::{Published, Resync, SlowSubscriber, Subscription, Topic};
pub use patterns::work::{PushError, Work, WorkCounts, WorkQueue, WorkQueueBuilder};
pub use system::groups::{GroupChange, GroupEvent, Groups};
pub use system::registry::{LookupError, NameTaken, Registry};
pub use system::{Dispatcher, SpawnError, SpawnOptions, System, SystemBuilder};
