//! A transactional outbox, which stores messages durably and then delivers them at least once.
//!
//! With [`treewarden::app`][app-guide], use `App::outbox` instead, which runs the sender for you.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/outbox.md
//!
//! A call to another service or machine cannot be part of a transaction. Instead, the message is
//! written to an [`Outbox`], atomically with the related events. A *sender* then delivers it, and
//! retries if necessary. Every attempt carries the same idempotency key, so the receiver can
//! discard duplicates.
//!
//! ```
//! # use treewarden_persistence::{Store, storage::SimulatedDisk};
//! # use treewarden_runtime::{Failure, System};
//! # use treewarden_supervisor::Supervisor;
//! use treewarden_persistence::outbox::{NotDelivered, Outbox, Outgoing};
//! # use treewarden_persistence::actor::{CodecError, Stored};
//! # struct Charge { cents: u32 }
//! # impl Stored for Charge {
//! #     fn format(&self) -> (&'static str, u32) { ("charge", 1) }
//! #     fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> { into.extend(self.cents.to_le_bytes()); Ok(()) }
//! #     fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> { Ok(Self { cents: u32::from_le_bytes(bytes.try_into()?) }) }
//! # }
//! # async fn call(key: String, cents: u32) -> Result<(), std::io::Error> { Ok(()) }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Failure> {
//! # let store = Store::open(SimulatedDisk::seeded(1).storage()).await?;
//! let payments = Outbox::new(&store, "payments");
//! let sender = payments.sender("payments", |charge| async move {
//!     let Charge { cents } = charge.message;
//!     if cents == 0 {
//!         return Err(NotDelivered::permanent("nothing to pay")); // a dead letter at once
//!     }
//!     call(charge.key.to_string(), cents).await?; // any error is retried
//!     Ok(())
//! });
//! let tree = Supervisor::one_for_one("app").child(sender).start(&System::new("demo")).await?;
//!
//! payments.send(Charge { cents: 1250 }).await?; // durable from here on
//! payments.send(Outgoing::new(Charge { cents: 99 }).in_order("customer-7")).await?;
//! # tree.shutdown().await;
//! # Ok(())
//! # }
//! ```
//!
//! In a persistent actor, [`Effects::deliver`](crate::actor::Effects::deliver) writes the message
//! with the events of the handler.
//!
//! # Limits
//!
//! A message can have up to 4 MiB. The number of pending messages is limited by the disk. Each
//! takes about 200 bytes of memory, and their payloads take up to 16 MiB in total. Dead letters
//! take no memory.
//!
#![doc = include_str!("../../docs/outbox.md")]

#[doc(hidden)]
mod attempt;
mod backlog;
mod dead_letters;
mod delivery;
mod effects;
mod error;
mod journals;
mod options;
#[expect(clippy::module_inception, reason = "it is what the module is about")]
mod outbox;
mod outgoing;
#[doc(hidden)]
pub mod plumbing;
#[doc(hidden)]
mod queue;
#[doc(hidden)]
mod record;
mod sender;

pub use self::backlog::Backlog;
pub use self::dead_letters::DeadLetter;
pub use self::delivery::{Delivery, NotDelivered};
pub use self::error::OutboxError;
pub use self::options::SenderOptions;
pub use self::outbox::Outbox;
pub use self::outgoing::Outgoing;
