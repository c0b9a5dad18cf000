//! Adapters to other libraries: HTTP servers, tower, and the crates `tracing` and `metrics`.

#[cfg(feature = "http")]
pub mod http;
pub(crate) mod observed;
#[cfg(feature = "tower")]
pub(crate) mod tower;
