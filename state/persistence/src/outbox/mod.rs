//! What is to be done elsewhere, written first, and done at least once after that.
//!
//! A call to another service, or a message to another machine, can't be part of a transaction. So the message is written to an [`Outbox`], together with
//! what it belongs to, and a *sender* delivers it afterwards: again and again, if need be, and always with the same key, by which the receiver
//! knows repetitions.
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
//!         return Err(NotDelivered::for_good("nothing to pay")); // a dead letter at once
//!     }
//!     call(charge.key.to_string(), cents).await?; // tried again after any error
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
//! In a persistent actor, [`Effects::deliver`](crate::actor::Effects::deliver) writes the message with the events of the handler.
//!
//! **Limits.** A message has up to 4 MiB. What waits is limited by the disk; in memory it takes about 200 bytes for each message, and up to 16 MiB for
//! payloads. Dead letters are on the disk alone.
//!
//! | file | subject |
//! |---|---|
//! | `outbox` | the end that is written to |
//! | `outgoing` | a message with its order and key |
//! | `effects` | how persistent actors use it |
//! | `backlog` | what waits, for those who look |
//! | `dead_letters` | what failed for good |
//! | `options` | how the sender works |
//! | `delivery` | what the user's function gets and returns |
//! | `queue` | which message is sent when; no clock, no I/O |
//! | `sender` | the task that acts on that |
//! | `attempt` | one attempt |
//! | `journals` | what the sender writes |
//! | `record` | the format |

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
mod queue;
mod record;
mod sender;

pub use self::backlog::Backlog;
pub use self::dead_letters::DeadLetter;
pub use self::delivery::{Delivery, NotDelivered};
pub use self::error::OutboxError;
pub use self::options::SenderOptions;
pub use self::outbox::Outbox;
pub use self::outgoing::Outgoing;
