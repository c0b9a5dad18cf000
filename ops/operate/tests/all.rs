//! All integration tests of this crate, in one binary.

mod actions;
mod alerts;
mod audit;
mod common;
mod deploy;
mod drills;
mod edge;
mod edge_limits;
mod entity;
mod figures;
mod health;
mod logs;
#[cfg(all(feature = "otlp", feature = "tls", feature = "webhook"))]
mod outgoing;
mod page;
#[cfg(target_os = "linux")]
mod pods;
#[cfg(feature = "otlp")]
mod push;
#[cfg(target_os = "linux")]
mod rolling_restart;
mod scrape;
mod server;
mod service;
#[cfg(target_os = "linux")]
mod systemd;
#[cfg(feature = "tls")]
mod tls;
mod token;
#[cfg(feature = "otlp")]
mod traces;
#[cfg(feature = "webhook")]
mod webhook;
