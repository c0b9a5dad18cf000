//! An axum server as a supervised child, which breaks no connection when the service stops.
//!
//! axum's `with_graceful_shutdown` finishes the requests in flight. But it cuts off clients that
//! have connected without sending a request yet, and clients that send one at that moment on a
//! keep-alive connection. So [`serve`] first drains its clients: it responds to `/ready` with 503
//! for the load balancer, and adds `Connection: close` to every other response. It shuts the server
//! down only when no more requests arrive.
//!
//! Each incarnation binds the address itself. A listener that the child's factory kept would stay
//! open after the server has stopped. Clients would keep connecting, get no response, and be cut
//! off when the process exits.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, header::CONNECTION};
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use axum::routing::get;
use tokio::{net::TcpListener, sync::watch, time::timeout};
use treewarden::supervisor::TaskContext;

/// The conditions under which the clients count as drained.
#[derive(Clone, Copy, Debug)]
pub struct Farewell {
    /// The time without a request. It must be longer than the load balancer takes to notice
    /// `/ready`.
    pub quiet: Duration,
    /// The limit on the whole drain. The child's `shutdown` timeout must exceed it by the duration
    /// of the longest request.
    pub at_most: Duration,
}

/// Serves until the tree stops the child. Use it with `Child::task`.
///
/// # Errors
///
/// Fails if the address cannot be bound.
pub async fn serve(
    cx: TaskContext,
    address: SocketAddr,
    router: Router,
    farewell: Farewell,
) -> io::Result<()> {
    let listener = TcpListener::bind(address).await?;
    println!("serving on http://{}", listener.local_addr()?);

    let (request_came, requests) = watch::channel(());
    let for_probes = cx.clone();
    let for_requests = cx.clone();
    let router = router
        .layer(from_fn(move |request: Request, next: Next| {
            request_came.send_replace(());
            respond(for_requests.clone(), request, next)
        }))
        // This route is added after the layer, so a readiness probe does not delay the shutdown.
        .route("/ready", get(async move || ready(&for_probes)));

    // The listener already queues connections, so the next child can start.
    cx.ready();
    axum::serve(listener, router)
        .with_graceful_shutdown(gone(cx, requests, farewell))
        .await
}

/// Handles a request. During the drain, the response tells the client to close its connection.
async fn respond(cx: TaskContext, request: Request, next: Next) -> Response {
    let mut response = next.run(request).await;
    if cx.is_cancelled() {
        let close = HeaderValue::from_static("close");
        response.headers_mut().insert(CONNECTION, close);
    }
    response
}

fn ready(cx: &TaskContext) -> StatusCode {
    if cx.is_cancelled() {
        StatusCode::SERVICE_UNAVAILABLE
    } else {
        StatusCode::OK
    }
}

/// Resolves when the child is asked to stop and the clients are drained.
async fn gone(cx: TaskContext, mut requests: watch::Receiver<()>, farewell: Farewell) {
    cx.cancelled().await;
    let quiet = async { while timeout(farewell.quiet, requests.changed()).await.is_ok() {} };
    let _ = timeout(farewell.at_most, quiet).await;
}
