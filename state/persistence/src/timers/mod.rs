//! Durable timers, which survive a restart of the process.
//!
//! With [`treewarden::app`][app-guide], use `Context::timer` instead, which also activates its
//! entity.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/durable-messages.md
//!
//! A persistent actor sets them through its [`Effects`](crate::actor::Effects), atomically with its
//! events. A timer that becomes due while the process is down fires once at the next start, and
//! reports how late it is.
//!
//! ```
//! # use std::time::Duration;
//! # use treewarden_persistence::actor::{Effects, EventSourced, PersistentChild};
//! # use treewarden_persistence::{Store, storage::SimulatedDisk};
//! # use treewarden_runtime::{ActorRef, Failure, System};
//! # use treewarden_supervisor::{Child, Supervisor};
//! use treewarden_persistence::timers::{Due, Timers};
//!
//! struct Cart {
//!     timers: Timers<Msg>,
//! }
//!
//! enum Msg {
//!     CheckOut,
//!     Paid,
//!     Due(Due),
//! }
//!
//! impl EventSourced for Cart {
//!     # type Msg = Msg;
//!     # type Event = ();
//!     # type State = ();
//!     # type Error = Failure;
//!     # fn apply(_: &mut (), _: &()) {}
//!     // ...
//!     async fn handle(&mut self, msg: Msg, _state: &(), cx: &mut Effects<'_, Self>) -> Result<(), Failure> {
//!         match msg {
//!             Msg::CheckOut => cx.timer(&mut self.timers, "unpaid", Duration::from_secs(24 * 3600))?,
//!             Msg::Paid => drop(cx.cancel_timer(&mut self.timers, "unpaid")),
//!             Msg::Due(due) => {
//!                 if let Some(timer) = cx.due(&mut self.timers, due) {
//!                     println!("{} is due, {:?} late", timer.name, timer.late_by);
//!                 }
//!             }
//!         }
//!         Ok(())
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Failure> {
//! # let store = Store::open(SimulatedDisk::seeded(1).storage()).await?;
//! let timers = store.clone();
//! let cart = Child::persistent("cart-7", &store, move |init| {
//!     let store = timers.clone();
//!     async move {
//!         let timers = Timers::load(&store, "cart-7", init.myself(), Msg::Due).await?;
//!         Ok(Cart { timers })
//!     }
//! });
//! # let tree = Supervisor::one_for_one("app").child(cart).start(&System::new("demo")).await?;
//! # let cart: ActorRef<Msg> = tree.actor("cart-7")?;
//! # cart.tell(Msg::CheckOut).await?;
//! # cart.tell(Msg::Paid).await?;
//! # tree.shutdown().await;
//! # Ok(())
//! # }
//! ```
//!
//! # Clocks
//!
//! A running process uses the monotonic clock, so jumps of the wall clock have no effect. Time
//! during which the machine is suspended may not count. The wall clock only measures how long the
//! process was down.
//!
//! # Limits
//!
//! An actor has at most 1000 timers, whose names total at most 16 MiB. A message that changes a
//! timer rewrites all of them, which takes a few dozen bytes each. Delays are rounded up to
//! milliseconds.
//!
#![doc = include_str!("../../docs/timers.md")]

mod effects;
mod error;
#[doc(hidden)]
pub mod pending;
mod schedule;
#[expect(clippy::module_inception, reason = "it is what the module is about")]
mod timers;

pub use self::error::TimersError;
pub(crate) use self::schedule::TIMERS_MAX;
pub use self::timers::{Due, Fired, Timers};
