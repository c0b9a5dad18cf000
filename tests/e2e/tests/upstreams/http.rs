//! An axum server with tower-http's timeout, alone and behind NGINX.

use std::future::pending;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::Duration;

use axum::Router;
use axum::http::{Request, StatusCode};
use axum::routing::post;
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use tokio::net::{TcpListener, TcpStream};
use tower::{Layer, ServiceExt};
use tower_http::timeout::TimeoutLayer;
use treewarden::classify;
use treewarden::http::Refusal;
use treewarden::layers::{DependencyLayer, Rejection};
use treewarden::resilience::retry::Class;
use treewarden_test_support::{DEADLINE, free_port, program, temp_dir, until_async};

use super::dependency;
use crate::operate::rolling_restart::start_nginx;

/// Charges a card, and then hangs or crashes. It returns its address and the number of charges.
async fn start_payments() -> (SocketAddr, Arc<AtomicU32>) {
    let charges = Arc::new(AtomicU32::new(0));
    let charge_and = |crashes: bool| {
        let charges = charges.clone();
        post(async move || {
            charges.fetch_add(1, SeqCst);
            if crashes {
                std::panic::resume_unwind(Box::new("crash"));
            }
            pending::<()>().await;
        })
    };

    let mut routes = Router::new()
        .route("/hang", charge_and(false))
        .route("/crash", charge_and(true));
    for status in [408, 499, 500, 503, 504] {
        let code = StatusCode::from_u16(status).unwrap();
        let timeout = TimeoutLayer::with_status_code(code, Duration::from_millis(50));
        routes = routes.route(&format!("/{status}"), charge_and(false).layer(timeout));
    }

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async { axum::serve(listener, routes).await });
    (address, charges)
}

/// Sends a POST without an idempotency key. Returns its status, or 0 if it has no response, and
/// whether the caller or a gateway's client learns that nothing was done.
async fn pay(server: SocketAddr, path: &str) -> (u16, bool) {
    let client = Client::builder(TokioExecutor::new()).build_http();
    let client = DependencyLayer::http(dependency(DEADLINE)).layer(client);
    let request = Request::post(format!("http://{server}{path}")).body("order 17".to_owned());

    let (status, failed, rejection) = match client.oneshot(request.unwrap()).await {
        Ok(response) => (
            response.status().as_u16(),
            classify::http(response.status(), response.headers()).unwrap(),
            Rejection::of_upstream(&response).unwrap(),
        ),
        Err(failure) => (0, classify::error(&failure), failure.into()),
    };
    let denies_effect = failed.class != Class::MaybeHandled || rejection.refusal == Refusal::Busy;
    (status, denies_effect)
}

#[tokio::test]
async fn post_that_a_server_gives_up_on_takes_effect_once() {
    let (server, charges) = start_payments().await;

    for (path, status) in [
        ("/408", 408),
        ("/499", 499),
        ("/500", 500),
        ("/503", 503),
        ("/504", 504),
        ("/crash", 0),
    ] {
        assert_eq!(pay(server, path).await, (status, false), "{path}");
        assert_eq!(charges.swap(0, SeqCst), 1, "{path}");
    }
}

#[tokio::test]
async fn only_a_declared_refusal_of_nginx_is_believed() {
    let Some(nginx) = program("nginx", "nginx") else {
        return;
    };
    let (server, charges) = start_payments().await;
    let front = SocketAddr::from(([127, 0, 0, 1], free_port()));
    let config = format!(
        "limit_req_zone $uri zone=slow:1m rate=1r/m;
         server {{
             listen {front};
             proxy_read_timeout 1s;
             location / {{ proxy_pass http://{server}; }}
             location /large {{ client_max_body_size 1; proxy_pass http://{server}/408; }}
             location /limited {{
                 limit_req zone=slow; limit_req_status 429; proxy_pass http://{server}/408;
             }}
         }}"
    );
    let directory = temp_dir();
    let _nginx = start_nginx(&nginx, &directory, &config);
    until_async("NGINX listens", async || {
        TcpStream::connect(front).await.is_ok()
    })
    .await;

    // The rate limit admits only the first request.
    for (path, status, is_handled) in [
        ("/hang", 504, true),
        ("/crash", 502, true),
        ("/503", 503, true),
        ("/limited", 408, true),
        ("/limited", 429, false),
        ("/large", 413, false),
    ] {
        assert_eq!(pay(front, path).await, (status, !is_handled), "{path}");
        assert_eq!(charges.swap(0, SeqCst), u32::from(is_handled), "{path}");
    }
}
