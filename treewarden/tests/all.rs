//! The integration tests. They share one binary, because each binary takes seconds to link.
#![allow(missing_docs)]

#[cfg(all(feature = "app", feature = "testkit"))]
mod app;
#[cfg(all(feature = "axum", feature = "tonic"))]
mod http;
#[cfg(feature = "cluster")]
mod placement;
mod protection;
mod released_placement;
#[cfg(feature = "cluster")]
mod singleton;
mod steps;
#[cfg(all(feature = "app", feature = "testkit"))]
mod stored;
