//! Persistent actors: event-sourced or state-stored children whose state survives a crash of the
//! process.
//!
//! For a new service, prefer the durable entities of [`treewarden::app`][app-guide], which are
//! simpler to write and also run on a cluster.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/guides/durable-entities.md
//!
//! An [`EventSourced`] actor handles commands like any other actor, and records each change as an
//! event. After a restart, it recovers its state by replaying these events. Its address, mailbox
//! and supervision are those of an ordinary child.
//!
//! ```
//! use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentChild, Stored};
//! use treewarden_persistence::{Store, storage::SimulatedDisk};
//! use treewarden_runtime::{ActorRef, Failure, Reply, System};
//! use treewarden_supervisor::{Child, Supervisor};
//!
//! struct Counter;
//!
//! enum Msg {
//!     Add(u64, Reply<u64>),
//! }
//!
//! struct Added(u64);
//!
//! impl EventSourced for Counter {
//!     type Msg = Msg;
//!     type Event = Added;
//!     type State = u64;
//!     type Error = Failure;
//!
//!     fn apply(total: &mut u64, event: &Added) {
//!         *total += event.0;
//!     }
//!
//!     async fn handle(&mut self, msg: Msg, _total: &u64, cx: &mut Effects<'_, Self>) -> Result<(), Failure> {
//!         let Msg::Add(n, reply) = msg;
//!         cx.persist(Added(n));
//!         cx.reply_with(reply, |total| *total); // once the event is durable
//!         Ok(())
//!     }
//! }
//! # impl Stored for Added {
//! #     fn format(&self) -> (&'static str, u32) { ("added", 1) }
//! #     fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> { into.extend(self.0.to_le_bytes()); Ok(()) }
//! #     fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> { Ok(Self(u64::from_le_bytes(bytes.try_into()?))) }
//! # }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Failure> {
//! # let storage = SimulatedDisk::seeded(1).storage();
//! let store = Store::open(storage).await?;
//! let counter = Child::persistent("counter", &store, |_init| async { Ok(Counter) });
//! let tree = Supervisor::one_for_one("app").child(counter).start(&System::new("demo")).await?;
//!
//! let counter: ActorRef<Msg> = tree.actor("counter")?;
//! assert_eq!(counter.ask(|reply| Msg::Add(2, reply)).await?, 2);
//! # tree.shutdown().await;
//! # Ok(())
//! # }
//! ```
//!
//! # When effects take place
//!
//! The state changes at once, and the actor handles the next command while the disk is still busy.
//! Replies and messages that go through [`Effects`] are deferred until every event that they may
//! depend on is durable. A busy actor is therefore not limited to one command per sync, and no
//! caller sees a result that a crash could undo.
//!
//! If the events cannot be written, the incarnation fails, its pending replies become errors, and
//! the next incarnation recovers the durable state. A [receipt](treewarden_runtime::Receipt) is
//! deferred like a reply, so reminders and acknowledged deliveries are repeated unless their
//! events are durable.
//!
//! Anything that a handler does directly, such as `reply.send`, `tell` or a request to another
//! server, happens at once, even if its events never become durable.
//!
//! # Rejected messages
//!
//! If the writes of a message exceed a limit or fail to encode, the actor rejects the message and
//! keeps running. It writes nothing, and its state and timers are unchanged. The caller gets
//! [`TooLarge`](treewarden_runtime::AskError::TooLarge),
//! [`TooMany`](treewarden_runtime::AskError::TooMany) or
//! [`NotEncoded`](treewarden_runtime::AskError::NotEncoded), and the actor logs a warning. The
//! writes of one message are limited to 16 MiB, and names to 1024 bytes.
//!
#![doc = include_str!("../../docs/actors.md")]

#[cfg(feature = "serde")]
pub mod cbor;
mod child;
mod claim;
mod deferred;
mod effects;
mod event_sourced;
mod host;
mod model;
mod persistent;
mod recovery;
mod rejection;
mod snapshots;
mod state_stored;
mod stored;

pub use self::child::{PersistentChild, PersistentOptions};
pub use self::effects::Effects;
pub use self::event_sourced::EventSourced;
#[doc(hidden)]
pub use self::host::{Host, Release};
pub use self::model::Model;
pub use self::persistent::Persistent;
pub use self::recovery::RecoveryError;
pub use self::snapshots::Snapshots;
pub use self::state_stored::{StateEffects, StateStored, Whole};
#[doc(hidden)]
pub use self::stored::UnknownFields;
pub use self::stored::{CodecError, Stored};
