//! Fault injection and chaos experiments for Treewarden services.
//!
//! [`Chaos`] injects faults into the current process. An [`Experiment`] injects them into running
//! services and checks that a steady state holds, and `treewarden chaos monkey` runs experiments at
//! random.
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
//! // ... observe how the service copes
//! chaos.end(fault.id);
//! # Ok(())
//! # }
//! ```
//!
//! # Guarantees
//!
//! - **Every fault expires.** A dedicated thread in the affected process ends it when its time is
//!   over, or when its experiment stops renewing it. Faults are never stored, so a new process has
//!   none.
//! - **Disabled faults cost nothing.** No hook is installed on the message path.
//! - **The blast radius is limited.** [`Settings`] bounds the number of faults and the share of
//!   similar children that they affect. Only one experiment runs at a time, and the last healthy
//!   child is spared unless the fault has `last=true`.
//! - **Every fault is visible.** Its start and end are events that name the operator, and the
//!   `faults_active` metric counts it.
//!
//! # Features
//!
//! | Feature | Faults |
//! |---|---|
//! | `cluster` | Cut, delayed or throttled links between nodes: `Chaos::gated` |
//! | `persistence` | Slow, full or broken disks: `Chaos::storage` |

#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]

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
#[doc(hidden)]
pub use monkey::{Monkey, MonkeyError};
pub use order::Order;
pub use settings::{Settings, SettingsError};
pub use window::{Window, WindowError};

/// Parses a duration of at most a year.
#[doc(hidden)]
pub use fields::time;
