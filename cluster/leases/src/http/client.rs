//! Connections to a server's members, failover between them, and HTTP/1.1 requests.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::Request;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{CONTENT_TYPE, HOST, HeaderValue, RETRY_AFTER};
use hyper::http::request::Builder;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use super::url::Endpoint;
use super::{Call, Reply};
use crate::access::Access;
use crate::provider::Failure;

pub(super) const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// The maximum number of idle connections.
const IDLE_MAX: usize = 8;

type Connection = SendRequest<Full<Bytes>>;

/// A client that uses one member of a server until that member fails.
#[derive(Debug)]
pub(crate) struct Http {
    pub(crate) access: Access,
    endpoints: Vec<Endpoint>,
    /// The number of failovers. Its remainder selects the current member.
    current: AtomicUsize,
    idle: Mutex<Vec<(usize, Connection)>>,
}

/// A request to one member. Unless it succeeds, dropping it selects the next member.
pub(super) struct Attempt<'h> {
    http: &'h Http,
    pub(super) number: usize,
    is_healthy: bool,
}

impl Http {
    /// Validates the addresses and the files of `access`.
    pub(crate) fn new(access: Access) -> Result<Self, String> {
        let endpoints = Endpoint::parse_all(access.checked_places()?)?;
        if endpoints.iter().any(|endpoint| endpoint.is_encrypted) {
            access.tls()?;
        } else if access.has_tls_files() {
            return Err("certificates have no effect with http://; use https://".into());
        }
        access.secret.current_token()?;
        Ok(Self {
            access,
            endpoints,
            current: AtomicUsize::new(0),
            idle: Mutex::default(),
        })
    }

    /// Sends a request. After an error, the server may or may not have executed it.
    pub(crate) async fn call(&self, call: &Call<'_>, timeout: Duration) -> Result<Reply, Failure> {
        let attempt = self.attempt();
        let exchange = self.exchange(attempt.number, call);
        attempt
            .run(timeout, exchange, |reply| reply.status < 500)
            .await
    }

    pub(super) fn attempt(&self) -> Attempt<'_> {
        Attempt {
            http: self,
            number: self.current.load(Ordering::Relaxed),
            is_healthy: false,
        }
    }

    async fn exchange(&self, number: usize, call: &Call<'_>) -> Result<Reply, String> {
        let at = number % self.endpoints.len();
        let endpoint = &self.endpoints[at];
        let mut request = request(endpoint, call)?;
        // If the server has closed an idle connection, the request is returned unsent.
        while let Some(mut connection) = self.take_idle(at) {
            match connection.try_send_request(request).await {
                Ok(response) => return self.read(at, connection, response).await,
                Err(mut error) => match error.take_message() {
                    Some(unsent) => request = unsent,
                    None => return Err(explain(&error.into_error())),
                },
            }
        }
        let mut connection = if endpoint.is_encrypted {
            start(self.connect_tls(endpoint, &[]).await?).await?
        } else {
            start(connect(endpoint).await?).await?
        };
        let response = connection.send_request(request).await;
        let response = response.map_err(|error| explain(&error))?;
        self.read(at, connection, response).await
    }

    /// Opens a TLS connection that offers the ALPN `protocols`.
    pub(super) async fn connect_tls(
        &self,
        endpoint: &Endpoint,
        protocols: &[&str],
    ) -> Result<TlsStream<TcpStream>, String> {
        let stream = connect(endpoint).await?;
        let mut config = self.access.tls()?;
        config.alpn_protocols = protocols
            .iter()
            .map(|name| name.as_bytes().into())
            .collect();
        let name =
            ServerName::try_from(endpoint.host.clone()).map_err(|error| error.to_string())?;
        let connecting = TlsConnector::from(std::sync::Arc::new(config)).connect(name, stream);
        connecting
            .await
            .map_err(|error| format!("the TLS handshake failed: {error}"))
    }

    async fn read(
        &self,
        at: usize,
        mut connection: Connection,
        response: hyper::Response<hyper::body::Incoming>,
    ) -> Result<Reply, String> {
        let (head, body) = response.into_parts();
        let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await;
        let body = body.map_err(|error| format!("failed to read the response: {error}"))?;
        if connection.ready().await.is_ok() {
            let mut idle = self.idle.locked();
            if idle.len() < IDLE_MAX {
                idle.push((at, connection));
            }
        }
        let retry_after = head.headers.get(RETRY_AFTER);
        let retry_after = retry_after.and_then(|after| after.to_str().ok()?.parse().ok());
        Ok(Reply {
            status: head.status.as_u16(),
            retry_after: retry_after.map(Duration::from_secs),
            body: body.to_bytes(),
        })
    }

    fn take_idle(&self, at: usize) -> Option<Connection> {
        let mut idle = self.idle.locked();
        idle.retain(|(_, connection)| !connection.is_closed());
        let found = idle.iter().position(|(of, _)| *of == at)?;
        Some(idle.swap_remove(found).1)
    }
}

impl<'h> Attempt<'h> {
    pub(super) fn endpoint(&self) -> &'h Endpoint {
        &self.http.endpoints[self.number % self.http.endpoints.len()]
    }

    /// Runs `exchange`. The member stays selected if `is_healthy` accepts its response.
    pub(super) async fn run<T>(
        mut self,
        timeout: Duration,
        exchange: impl Future<Output = Result<T, String>>,
        is_healthy: impl FnOnce(&T) -> bool,
    ) -> Result<T, Failure> {
        let result = tokio::time::timeout(timeout, exchange).await;
        let result = result.unwrap_or_else(|_| Err(format!("no answer within {timeout:?}")));
        self.is_healthy = result.as_ref().is_ok_and(is_healthy);
        result.map_err(|why| Failure::passing(format!("{}: {why}", self.endpoint().authority)))
    }
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        if !self.is_healthy {
            let number = self.number;
            let next = self.number.wrapping_add(1);
            // A concurrent request may have failed over already.
            let _ = self.http.current.compare_exchange(
                number,
                next,
                Ordering::Relaxed,
                Ordering::Relaxed,
            );
        }
    }
}

async fn connect(endpoint: &Endpoint) -> Result<TcpStream, String> {
    let stream = TcpStream::connect((&*endpoint.host, endpoint.port)).await;
    let stream = stream.map_err(|error| format!("failed to connect: {error}"))?;
    // Requests are small, and a caller waits for each one.
    let _ = stream.set_nodelay(true);
    Ok(stream)
}

/// Starts HTTP/1.1 on a stream.
async fn start<S>(stream: S) -> Result<Connection, String>
where
    S: tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin + Send + 'static,
{
    let begun = handshake(TokioIo::new(stream)).await;
    let (sender, connection) = begun.map_err(|error| explain(&error))?;
    // The task ends with the sender. A pending request receives its error.
    task::spawn(async move { drop(connection.await) });
    Ok(sender)
}

fn request(endpoint: &Endpoint, call: &Call<'_>) -> Result<Request<Full<Bytes>>, String> {
    let request = Request::builder()
        .method(call.method)
        .uri(format!("{}{}", endpoint.base, call.path))
        .header(HOST, &endpoint.authority);
    let mut request = with_secrets(request, call.headers)?;
    let body = match &call.body {
        Some(body) => {
            request = request.header(CONTENT_TYPE, "application/json");
            Bytes::from(body.to_string())
        }
        None => Bytes::new(),
    };
    request
        .body(Full::new(body))
        .map_err(|error| error.to_string())
}

/// Adds headers that are hidden from `Debug` output and from HTTP/2's compression table.
pub(super) fn with_secrets(
    mut request: Builder,
    headers: &[(&'static str, String)],
) -> Result<Builder, String> {
    for (name, value) in headers {
        let mut value = HeaderValue::from_bytes(value.as_bytes())
            .map_err(|error| format!("{name}: {error}"))?;
        value.set_sensitive(true);
        request = request.header(*name, value);
    }
    Ok(request)
}

pub(super) fn explain(error: &dyn std::error::Error) -> String {
    treewarden_base::text::with_sources(error.to_string(), error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_can_have_letters_beyond_ascii() {
        let headers = [("x-consul-token", "Zürich".to_owned())];
        let request = with_secrets(Builder::new(), &headers).unwrap();
        let value = &request.headers_ref().unwrap()["x-consul-token"];
        assert_eq!(value.as_bytes(), "Zürich".as_bytes());
        assert!(value.is_sensitive());
    }
}
