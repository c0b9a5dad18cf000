//! Persistent actors: ordinary children whose state outlives a crash of the process.
//!
//! An [`EventSourced`] actor handles commands as any actor does. What it changes it says in events, and its state is what they lead to. After a
//! restart the events are read again. Its address, mailbox, supervision and asks are those of every other child.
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
//! # When others hear of it
//!
//! The state changes at once, and the next command is handled while the disk is still busy. But answers and messages that go through
//! [`Effects`] are held back until every event that they may depend on is durable. So one busy actor is not limited to one command for each sync, and
//! nobody hears of anything that a crash could take back. If the events can't be written, the incarnation ends, the answers are refused, and
//! the next incarnation begins with what is durable. A [receipt](treewarden_runtime::Receipt) waits like an answer: so reminders and acknowledged deliveries come
//! again unless their events are durable.
//!
//! What a handler does by itself (`reply.send`, `tell`, a request to another server) happens at once, whether its events become durable or not.
//!
//! | file | subject |
//! |---|---|
//! | `event_sourced`, `state_stored` | what the user implements: one of both |
//! | `stored` | events and states as bytes |
//! | `effects` | what a handler can do |
//! | `held` | effects that wait for their events |
//! | `persistent` | the actor that runs it all |
//! | `recovery` | from events back to the state |
//! | `model`, `claim` | journals that belong to another model or another actor type |
//! | `snapshots` | when a snapshot is saved |
//! | `child` | how it becomes a child |

mod child;
mod claim;
mod effects;
mod event_sourced;
mod held;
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
pub use self::model::Model;
pub use self::persistent::Persistent;
pub use self::recovery::RecoveryError;
pub use self::snapshots::Snapshots;
pub use self::state_stored::{StateEffects, StateStored, Whole};
pub use self::stored::{CodecError, Stored};
