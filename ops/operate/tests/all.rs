//! All integration tests of this crate, in one binary.

mod actions;
mod alerts;
mod common;
mod deploy;
mod drills;
mod edge;
mod figures;
mod health;
mod logs;
mod page;
#[cfg(target_os = "linux")]
mod pods;
#[cfg(feature = "otlp")]
mod push;
#[cfg(target_os = "linux")]
mod rolling_restart;
mod scrape;
#[cfg(feature = "tls")]
mod tls;
#[cfg(feature = "otlp")]
mod traces;
#[cfg(feature = "webhook")]
mod webhook;
