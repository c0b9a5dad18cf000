//! Shows a service, and lets people act on it.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! ```no_run
//! use treewarden_runtime::System;
//!
//! # async fn run() -> std::io::Result<()> {
//! let system = System::new("shop");
//! treewarden_operate::serve(&system, "0.0.0.0:9464".parse::<std::net::SocketAddr>().unwrap())?;
//! // ... start your trees
//! # Ok(()) }
//! ```
//!
//! From then on, `http://127.0.0.1:9465/` is a page for people, and port 9464 has what machines ask for: `/metrics`, `/livez`, `/startupz` and
//! `/readyz`. Nothing runs while nobody asks, and a message costs nothing more than before.
//!
//! [`Operate::attach`] has the same without a server: [events](Operate::events), [figures](Operate::reading), [health](Operate::ready).
//!
//! Beside that, each usable alone:
//!
//! | module | what |
//! |---|---|
//! | [`traces`] | who asked whom for what, also on other nodes |
//! | [`logs`] | JSON lines that name actor, request and trace; levels that change for a time |
//! | [`edge`] | HTTP requests, and nodes that leave without losing one |
//! | [`alerts`] | when somebody is woken, with Prometheus or without |
//! | [`audit`] | weak places of a service, before they are felt |
//!
//! # Features
//!
//! None is on by default.
//!
//! | feature | adds |
//! |---|---|
//! | `otlp` | sends [traces] and [metrics] to a collector |
//! | `tls` | serves the page over TLS: [`Listen::tls`] |
//! | `webhook` | sends [alerts] to an address |

#![forbid(unsafe_code)]

mod abort;
mod actions;
pub mod alerts;
mod attached;
pub mod audit;
#[cfg(any(feature = "otlp", feature = "webhook"))]
mod client;
pub mod edge;
mod event;
mod health;
mod history;
mod http;
pub mod logs;
pub mod metrics;
#[cfg(feature = "otlp")]
mod otlp;
mod page;
mod reading;
mod requests;
mod rows;
mod systemd;
mod text;
pub mod traces;
mod verdict;

pub use actions::ActError;
pub use attached::Operate;
pub use event::{Cursor, Event, EventPage};
pub use health::{HealthReport, HealthStatus, Why};
pub use history::Point;
pub use http::{Listen, Server, child, serve};
pub use reading::{ClusterNode, GroupReading, ProcessReading, Reading, WorkersReading};
pub use requests::{BOUNDS, Outcome, Requests, RequestsReading};
pub use verdict::{Diagnosis, Finding};
