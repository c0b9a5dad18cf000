//! The HTTP entry point of a service, with a graceful shutdown that loses no request.
//!
//! ```no_run
//! # async fn run(system: treewarden_runtime::System) -> Result<(), Box<dyn std::error::Error>> {
//! use axum::{Router, routing::get};
//! use treewarden_operate::Operate;
//!
//! let edge = Operate::attach(&system).edge("shop");
//! let router = Router::new().route("/", get(async || "hello")).layer(edge.layer());
//! let server = axum::serve(edge.listen("0.0.0.0:8080").await?, router)
//!     .with_graceful_shutdown(edge.left());
//! let server = tokio::spawn(server.into_future());
//! // At SIGTERM:
//! edge.leave().await;
//! server.await??;
//! # Ok(()) }
//! ```
//!
//! # Graceful shutdown
//!
//! [`Edge::leave`] takes three steps:
//!
//! 1. It makes `/readyz` return 503, so that load balancers stop sending requests. It keeps serving
//!    in the meantime, and adds `Connection: close` to each response.
//! 2. After the [`notice`](Edge::notice) period, it ignores new connection attempts, accepts those
//!    in progress, and closes the port. Closing it at once would reset requests in transit.
//! 3. It waits for clients to close their connections, up to the
//!    [`drain_timeout`](Edge::drain_timeout). Closing an idle connection could lose a request in
//!    transit, so a proxy must close idle connections sooner. Those in `ops/operate/deploy` do.
//!
//! [`Edge::child`] runs a server in a tree, and takes these steps when the child is stopped. A
//! route that streams should end at its [`ShutdownSignal`].
//!
//! # Requests
//!
//! [`Edge::layer`] runs each request in a span and a
//! [`MessageContext`](treewarden_runtime::MessageContext), which all asks in its handler inherit.
//! The context has a request ID, and the trace from the `traceparent` and `tracestate` headers. The
//! response has the ID in `x-request-id`. [`trace_headers`] propagates the trace to other services.
//!
#![doc = include_str!("servers.md")]

mod attached;
mod clients;
mod http2;
mod layer;
mod leave;
mod limits;
mod listener;
mod presence;
mod server;
mod signal;
mod tracking;

pub use layer::{EdgeLayer, EdgeService, trace_headers};
pub use leave::{Edge, Left};
pub use listener::{Connection, EdgeListener};
pub use server::EdgeUsing;
pub use signal::ShutdownSignal;
