//! Breaks a service on purpose, safely: faults that end by themselves, and experiments with them.
//!
//! **Maturity: experimental.** It is maintained, but not being extended.
//!
//! ```no_run
//! use treewarden_chaos::{Chaos, Settings};
//! use treewarden_runtime::{Actor, Context, Failure, System};
//!
//! # struct Mail;
//! # impl Actor for Mail {
//! #     type Msg = ();
//! #     type Error = Failure;
//! #     async fn handle(&mut self, _: (), _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
//! # }
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let system = System::new("shop");
//! let chaos = Chaos::attach(&system, Settings::on());
//! let mail = system.spawn_named("mail", Mail)?;
//!
//! let order = "slow path=/mail by=200ms for=60s last=true".parse()?;
//! let fault = chaos.begin(&order, "a test")?;
//! // ... look at how the service takes it
//! chaos.end(fault.id);
//! # Ok(())
//! # }
//! ```
//!
//! # What it promises
//!
//! - **Every fault ends by itself**, by a thread where it acts: when its time is over, or when the experiment that it belongs to is gone. It is never
//!   written to a disk, so a new process has none.
//! - **Off costs nothing**: no hook is installed, and a message takes the same way as ever.
//! - **Not too much at once**: so many faults, one experiment, a share of those that are alike, and never the last healthy one unless that is said.
//! - **Nobody wonders**: each fault is an event before and after, with who ordered it, and `faults_active` among the metrics.
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `cluster` | links between nodes that are cut, slow or throttled: `Chaos::gated` |
//! | `persistence` | stores whose disk is slow, full or broken: `Chaos::storage` |
//!
//! # Files
//!
//! | file | subject |
//! |---|---|
//! | `attached`, `settings` | what a program has |
//! | `order/`, `fields`, `pattern` | what can be ordered, as text |
//! | `lease/`, `targets` | when faults end, and whom they hit: pure |
//! | `keeper` | the thread that ends them |
//! | `effect/` | faults at work |
//! | `offer` | actions and figures |
//! | [`experiment`] | experiments as files, with a report |
//! | `window`, `monkey` | when people are there to look, and experiments at random meanwhile |
//! | `node`, `storage` | what a program wraps, so that it can be hit |

#![forbid(unsafe_code)]

mod attached;
mod effect;
pub mod experiment;
mod fields;
mod keeper;
mod lease;
mod monkey;
#[cfg(feature = "cluster")]
mod node;
mod offer;
mod order;
mod pattern;
mod settings;
#[cfg(feature = "persistence")]
mod storage;
mod targets;
mod window;

pub use attached::{BeginError, Chaos};
pub use experiment::Experiment;
pub use fields::FieldError;
pub use keeper::Begun;
pub use lease::FaultId;
pub use monkey::{Monkey, MonkeyError};
pub use order::Order;
pub use settings::{Settings, SettingsError};
pub use window::{Window, WindowError};

/// A time as people write it: `200ms`, `1m 30s`. For the `treewarden` command.
#[doc(hidden)]
pub use fields::time;
