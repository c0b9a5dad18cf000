//! All integration tests of this crate, in one binary.

mod actions;
mod alerts;
mod common;
mod deploy;
mod edge;
mod edge_limits;
mod health;
mod logs;
#[cfg(all(feature = "otlp", feature = "tls", feature = "webhook"))]
mod outgoing;
mod page;
#[cfg(feature = "otlp")]
mod push;
mod scrape;
#[cfg(target_os = "linux")]
mod systemd;
#[cfg(feature = "tls")]
mod tls;
mod token;
#[cfg(feature = "otlp")]
mod traces;
#[cfg(feature = "webhook")]
mod webhook;
