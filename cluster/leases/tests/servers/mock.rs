//! An in-process mock server, and its clock.

use std::convert::Infallible;
use std::future::Future;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

/// A request to a mock.
pub(crate) struct Asked {
    pub(crate) method: String,
    /// The path, including the query.
    pub(crate) path: String,
    pub(crate) secret: Option<String>,
    pub(crate) body: Value,
}

/// A response of a mock.
pub(crate) struct Said {
    pub(crate) status: u16,
    pub(crate) retry_after: Option<u64>,
    pub(crate) body: String,
}

impl Said {
    pub(crate) fn json(status: u16, body: &Value) -> Self {
        Self::text(status, body.to_string())
    }

    pub(crate) fn text(status: u16, body: impl Into<String>) -> Self {
        Self {
            status,
            retry_after: None,
            body: body.into(),
        }
    }
}

/// The behavior of a mock.
pub(crate) trait Answers: Send + 'static {
    /// The name of the header that carries the credential.
    const SECRET: &'static str;

    fn answer(&mut self, asked: Asked) -> Said;
}

/// A mock that listens on loopback.
pub(crate) struct Mock<A> {
    pub(crate) port: u16,
    pub(crate) state: Arc<Mutex<A>>,
    is_running: Arc<AtomicBool>,
    connections: Arc<Mutex<JoinSet<()>>>,
}

impl<A: Answers> Mock<A> {
    pub(crate) async fn start(state: A, tls: Option<TlsAcceptor>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let mock = Self {
            port: listener.local_addr().expect("an address").port(),
            state: Arc::new(Mutex::new(state)),
            is_running: Arc::new(AtomicBool::new(true)),
            connections: Arc::default(),
        };
        let state = mock.state.clone();
        let is_running = mock.is_running.clone();
        let connections = mock.connections.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                if is_running.load(Ordering::Relaxed) {
                    let connection = accept(stream, tls.clone(), state.clone());
                    connections.lock().expect("no panic").spawn(connection);
                }
            }
        });
        mock
    }

    /// Stops or resumes the mock. Stopping closes all connections and refuses new ones, but keeps
    /// the state.
    pub(crate) fn set_running(&self, is_running: bool) {
        self.is_running.store(is_running, Ordering::Relaxed);
        if !is_running {
            self.connections.lock().expect("no panic").abort_all();
        }
    }
}

async fn accept<A: Answers>(stream: TcpStream, tls: Option<TlsAcceptor>, state: Arc<Mutex<A>>) {
    match tls {
        None => serve(stream, state).await,
        // An untrusted client gets no response.
        Some(tls) => {
            if let Ok(stream) = tls.accept(stream).await {
                serve(stream, state).await;
            }
        }
    }
}

async fn serve<A: Answers>(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    state: Arc<Mutex<A>>,
) {
    let service = service_fn(|request: Request<Incoming>| {
        let state = state.clone();
        async move {
            let (head, body) = request.into_parts();
            let body = body.collect().await.expect("a whole request").to_bytes();
            let secret = head.headers.get(A::SECRET);
            let asked = Asked {
                method: head.method.to_string(),
                path: head.uri.to_string(),
                secret: secret.and_then(|secret| Some(secret.to_str().ok()?.to_owned())),
                body: serde_json::from_slice(&body).unwrap_or_default(),
            };
            let said = state.lock().expect("no panic").answer(asked);
            let mut response = Response::builder().status(said.status);
            if let Some(after) = said.retry_after {
                response = response.header("retry-after", after);
            }
            let response = response.body(Full::new(Bytes::from(said.body)));
            Ok::<_, Infallible>(response.expect("a good answer"))
        }
    });
    // The client may close the connection at any time.
    let _ = http1::Builder::new()
        .serve_connection(TokioIo::new(stream), service)
        .await;
}

impl<A> Mock<A> {
    /// Runs `test` while the paused clock follows real time, so that sockets have time to respond.
    ///
    /// While the mock is stopped, clients only wait for their timeouts, so the clock runs faster.
    pub(crate) async fn with_moving_clock(&self, test: impl Future<Output = ()>) {
        const STEP: Duration = Duration::from_millis(2);
        let flow = async {
            loop {
                // tokio does not auto-advance the clock while a blocking task runs.
                let slept = tokio::task::spawn_blocking(|| std::thread::sleep(STEP));
                slept.await.expect("it sleeps");
                let is_running = self.is_running.load(Ordering::Relaxed);
                tokio::time::advance(if is_running { STEP } else { 50 * STEP }).await;
            }
        };
        tokio::select! {
            () = test => {}
            () = flow => {}
        }
    }
}
