//! Metrics, health probes, logs, traces, alerts and a live dashboard for a Treewarden service.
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
//! This serves the dashboard at `http://127.0.0.1:9465/`, and `/metrics`, `/livez`, `/startupz` and
//! `/readyz` on port 9464. Metrics are computed on request, and add no cost to sending a message.
//!
//! [`Operate::attach`] provides [events](Operate::events), [metrics](Operate::reading) and
//! [health](Operate::ready) without a server, and can [notify systemd](Operate::notify_systemd).
//!
//! Each of these modules can be used alone:
//!
//! - [`traces`]: distributed tracing of requests, across actors and nodes.
//! - [`logs`]: JSON logs that identify the actor, request and trace, with temporary level changes.
//! - [`edge`]: an HTTP server that shuts down without losing requests.
//! - [`alerts`]: alert rules, with or without Prometheus.
//! - [`audit`]: a check for single points of failure and risky settings.
//!
//! # Features
//!
//! No feature is enabled by default.
//!
//! - `otlp` exports [traces] and [metrics] to an OpenTelemetry collector.
//! - `tls` serves the dashboard over TLS; see [`Listen::tls`].
//! - `webhook` sends [alerts] to a URL.
//! - `api-client` is internal. It adds the HTTP client of the `treewarden` command.
//!
#![doc = include_str!("health/conditions.md")]
//!
#![doc = include_str!("page/dashboard.md")]
//!
#![doc = include_str!("http/api.md")]
//!
#![doc = include_str!("../docs/troubleshooting.md")]
//!
#![doc = include_str!("../docs/platforms.md")]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]

mod abort;
mod actions;
pub mod address;
pub mod alerts;
#[cfg(feature = "api-client")]
#[doc(hidden)]
pub mod api_client;
mod attached;
pub mod audit;
#[cfg(any(feature = "otlp", feature = "webhook"))]
mod client;
pub mod edge;
mod event;
mod health;
mod history;
mod http;
#[doc(hidden)]
pub mod keys;
pub mod logs;
mod memory;
pub mod metrics;
#[cfg(feature = "otlp")]
mod otlp;
mod page;
mod reading;
mod requests;
mod rows;
mod service;
mod systemd;
mod text;
#[doc(hidden)]
pub mod token_file;
pub mod traces;
mod verdict;

pub use actions::{ActError, report_progress};
pub use attached::Operate;
pub use event::{Cursor, Event, EventPage};
pub use health::{HealthReason, HealthReport, HealthStatus};
pub use history::Point;
pub use http::{Listen, Server, child, serve};
pub use reading::{ClusterNode, GroupReading, ProcessReading, Reading, WorkersReading};
pub use requests::{BOUNDS, Outcome, Requests, RequestsReading};
pub use verdict::{Diagnosis, Finding};

/// The parts that other crates use. This is an internal API, and can change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::audit::inventory::declare_self_renewal;
    pub use crate::memory::{MemoryLimit, memory_limits};
    pub use crate::service::peers::{PEER_TIMEOUT, PEERS, PeerReply, node_report};
}
