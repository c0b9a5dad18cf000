//! Timers that outlive the process.
//!
//! A persistent actor sets them through its [`Effects`](crate::actor::Effects), together with its events. One that is due while the process is away
//! fires at the next start, once, and says how late it is.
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
//! **Time.** While the process runs, real time counts, whatever the wall clock does; the time that the machine itself sleeps may not count. How long the
//! process was away only the wall clock knows.
//!
//! **Limits.** An actor has up to 1000 timers, and each change writes them all: some dozen bytes for each. Delays count in milliseconds, rounded up.
//!
//! | file | subject |
//! |---|---|
//! | `schedule` | which timer is due when; no clock, no I/O |
//! | `timers` | what the actor keeps, and the task that tells it what is due |
//! | `effects` | setting, cancelling and hearing them |

mod effects;
mod error;
mod schedule;
#[expect(clippy::module_inception, reason = "it is what the module is about")]
mod timers;

pub use self::error::TimersError;
pub(crate) use self::schedule::TIMERS_MAX;
pub use self::timers::{Due, Fired, Timers};
