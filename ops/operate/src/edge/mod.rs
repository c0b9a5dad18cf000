//! The edge of a service: where HTTP requests come in, and how a node leaves without losing one.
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
//! # Leaving
//!
//! [`Edge::leave`] does this, in this order:
//!
//! | | what | why |
//! |---|---|---|
//! | 1 | says that it leaves (`/readyz` answers 503), and **goes on answering**, now with `Connection: close` | whoever sends requests has to notice first, and no connection is to be left over |
//! | 2 | after [`notice`](Edge::notice), takes no new connections: new ones are not answered, those under way are accepted, and only then the port is closed | a port that is closed at once breaks connections whose request is on its way |
//! | 3 | waits until all connections have ended, for at most [`patience`](Edge::patience) | the client ends those that are idle; a request could be on its way |
//!
//! In a tree, [`Edge::child`] is a server that does this when it is stopped.
//!
//! A proxy must therefore end idle connections earlier than `patience`: the files in `ops/operate/deploy` do.
//!
//! # Requests
//!
//! [`Edge::layer`] puts each request into a span and a [`MessageContext`](treewarden_runtime::MessageContext) with a request id and the trace of the
//! header `traceparent`, which all asks in its handler inherit. Answers have the id in `x-request-id`. [`trace_headers`] takes the trace along to
//! other services.
//!
//! | file | subject |
//! |---|---|
//! | `leave` | the order of leaving |
//! | `server` | a server as a child of a tree |
//! | `listener` | connections, and a port that closes without breaking any |
//! | `layer` | spans and contexts of requests |
//! | `presence` | who is told that a server leaves, and that it is back |
//! | `attached` | counts requests, and has `/readyz` say that the node leaves |

mod attached;
mod layer;
mod leave;
mod listener;
mod presence;
mod server;

pub use layer::{EdgeLayer, EdgeService, trace_headers};
pub use leave::{Edge, Left};
pub use listener::{Connection, EdgeListener};
pub use server::EdgeUsing;
