//! Tower layers that apply the policies of [`resilience`](crate::resilience) to clients and servers.
//!
//! | Type | Feature | Purpose |
//! |---|---|---|
//! | [`DependencyLayer`] | `tower` | Sends each request of a client through a dependency's policies |
//! | `AdmissionLayer` | `http` | Admits the requests of a server through rate limits, bulkheads and limiters |
//! | `Rejection` | `http` | A handler's error, which becomes a response with a true `Retry-After` |
//!
//! [HTTP and gRPC](https://github.com/treewarden/treewarden/blob/main/docs/guides/http-and-grpc.md#a-gateway)
//! shows them in a gateway.

#[cfg(feature = "http")]
mod admission;
mod dependency;
pub mod protocol;
#[cfg(feature = "http")]
mod rejection;
#[cfg(feature = "http")]
mod slowest;

use std::pin::Pin;

#[cfg(feature = "http")]
pub use admission::{AdmissionLayer, AdmissionService, Gate};
pub use dependency::{DependencyLayer, DependencyService};
#[cfg(feature = "http")]
pub use rejection::Rejection;

type BoxFuture<T> = Pin<Box<dyn Future<Output = T> + Send>>;
