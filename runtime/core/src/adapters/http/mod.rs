//! HTTP and gRPC integration (feature `http`). The context of a request is propagated to the
//! actors, and their errors become responses that clients and proxies understand.
//!
//! With axum (feature `axum`) a reference, a router or a pool is the state, and the errors of asks
//! and tells convert into responses:
//!
//! ```
//! # use treewarden_runtime::{ActorRef, AskError, Reply};
//! # struct Visit(Reply<u64>);
//! # struct State<S>(S); // as axum's
//! async fn visit(State(visits): State<ActorRef<Visit>>) -> Result<String, AskError> {
//!     let count = visits.ask(Visit).await?; // 503, 504, 502 or 500
//!     Ok(format!("visit {count}"))
//! }
//! ```
//!
//! With tonic (feature `tonic`) the same errors become a `Status` with `?`. [`RequestLayer`] wraps
//! either kind of service:
//!
//! ```
//! use std::time::Duration;
//! use treewarden_runtime::http::RequestLayer;
//!
//! let requests = RequestLayer::new().timeout(Duration::from_secs(2));
//! # let _ = requests; // router.layer(requests)
//! ```
//!
//! # Incoming headers
//!
//! - `grpc-timeout`, `connect-timeout-ms` and `x-envoy-expected-rq-timeout-ms` set the deadline.
//!   The earliest one applies, including that of the layer.
//! - `priority` (RFC 9218) makes a request sheddable with `u=5` to `u=7`, unless the layer is
//!   critical. If the callers are [trusted](RequestLayer::trust_priority), it sets the criticality:
//!   `u=0` to `u=2` is critical, `u=3` is the default, and `u=4` to `u=7` is sheddable.
//! - `traceparent` sets the trace, unless an outer layer has started a span.
//!
//! All asks that are made while the request is handled inherit these values. The actors that receive
//! them pass on all but the deadline. A request that arrives after its deadline gets a 504, and is not
//! started. Invalid headers are ignored. [`outgoing_headers`] writes the same headers for a request
//! to another service.

#[cfg(feature = "axum")]
mod axum;
mod headers;
mod layer;
mod refusal;
#[cfg(feature = "tonic")]
mod tonic;

pub use headers::outgoing_headers;
#[doc(hidden)]
pub use headers::{is_grpc, time_left};
#[doc(hidden)]
pub use layer::CallersDeadline;
pub use layer::{Answering, RequestLayer, RequestService};
pub use refusal::Refusal;
