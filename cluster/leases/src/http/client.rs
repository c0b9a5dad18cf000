//! Connections, and one request over them.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::Request;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{CONTENT_TYPE, HOST, RETRY_AFTER};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;
use treewarden_base::sync::MutexExt;

use super::url::Endpoint;
use super::{Call, Reply};
use crate::access::Access;
use crate::provider::Failure;

/// No answer that is asked for is longer.
const ANSWER_BYTES_MAX: usize = 1 << 20;
/// More connections aren't kept for later.
const IDLE_MAX: usize = 8;

type Connection = SendRequest<Full<Bytes>>;

/// Speaks to one member of a server, and to the next one when that doesn't answer.
#[derive(Debug)]
pub(crate) struct Http {
    pub(crate) access: Access,
    endpoints: Vec<Endpoint>,
    /// Counts on; the member to ask is the remainder.
    current: AtomicUsize,
    idle: Mutex<Vec<(usize, Connection)>>,
}

/// A request to one member. When it is dropped without an answer, the next request goes to another.
struct Turn<'h> {
    http: &'h Http,
    number: usize,
    is_answered: bool,
}

impl Http {
    /// # Errors
    ///
    /// An address or a file that can't be used.
    pub(crate) fn new(access: Access) -> Result<Self, String> {
        let endpoints = Endpoint::parse_all(&access.places)?;
        match endpoints.iter().any(|endpoint| endpoint.is_encrypted) {
            true => drop(access.tls()?),
            false if access.has_tls_files() => {
                return Err("certificates are of no use with http://; write https://".into());
            }
            false => {}
        }
        access.secret.current_token()?;
        Ok(Self {
            access,
            endpoints,
            current: AtomicUsize::new(0),
            idle: Mutex::default(),
        })
    }

    /// Makes a request, which takes no longer than `time`.
    ///
    /// # Errors
    ///
    /// There was no answer. The request may have been carried out.
    pub(crate) async fn call(&self, call: &Call<'_>, time: Duration) -> Result<Reply, Failure> {
        let mut turn = Turn {
            http: self,
            number: self.current.load(Ordering::Relaxed),
            is_answered: false,
        };
        let endpoint = turn.endpoint();
        let failed = |why: String| Failure::passing(format!("{}: {why}", endpoint.authority));
        match timeout(time, self.exchange(turn.number, call)).await {
            Ok(Ok(reply)) => {
                // Whoever is out of order may be so alone.
                turn.is_answered = reply.status < 500;
                Ok(reply)
            }
            Ok(Err(why)) => Err(failed(why)),
            Err(_) => Err(failed(format!("no answer within {time:?}"))),
        }
    }

    async fn exchange(&self, number: usize, call: &Call<'_>) -> Result<Reply, String> {
        let at = number % self.endpoints.len();
        let endpoint = &self.endpoints[at];
        let mut request = request(endpoint, call)?;
        // A connection that has waited may have ended meanwhile. Then the request comes back unsent.
        while let Some(mut connection) = self.take_idle(at) {
            match connection.try_send_request(request).await {
                Ok(response) => return self.read(at, connection, response).await,
                Err(mut error) => match error.take_message() {
                    Some(unsent) => request = unsent,
                    None => return Err(explain(&error.into_error())),
                },
            }
        }
        let mut connection = self.connect(endpoint).await?;
        let response = connection.send_request(request).await;
        let response = response.map_err(|error| explain(&error))?;
        self.read(at, connection, response).await
    }

    async fn connect(&self, endpoint: &Endpoint) -> Result<Connection, String> {
        let stream = TcpStream::connect((&*endpoint.host, endpoint.port)).await;
        let stream = stream.map_err(|error| format!("connect: {error}"))?;
        // Requests are short, and somebody waits for each.
        let _ = stream.set_nodelay(true);
        if !endpoint.is_encrypted {
            return begin(stream).await;
        }
        let config = self.access.tls()?;
        let name =
            ServerName::try_from(endpoint.host.clone()).map_err(|error| error.to_string())?;
        let stream = TlsConnector::from(std::sync::Arc::new(config))
            .connect(name, stream)
            .await
            .map_err(|error| format!("TLS: {error}"))?;
        begin(stream).await
    }

    async fn read(
        &self,
        at: usize,
        mut connection: Connection,
        response: hyper::Response<hyper::body::Incoming>,
    ) -> Result<Reply, String> {
        let (head, body) = response.into_parts();
        let body = Limited::new(body, ANSWER_BYTES_MAX).collect().await;
        let body = body.map_err(|error| format!("read the answer: {error}"))?;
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

impl<'h> Turn<'h> {
    fn endpoint(&self) -> &'h Endpoint {
        &self.http.endpoints[self.number % self.http.endpoints.len()]
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        if !self.is_answered {
            let (number, next) = (self.number, self.number.wrapping_add(1));
            // Somebody else may have moved on already.
            let _ = self.http.current.compare_exchange(
                number,
                next,
                Ordering::Relaxed,
                Ordering::Relaxed,
            );
        }
    }
}

/// Speaks HTTP over a stream.
async fn begin<S>(stream: S) -> Result<Connection, String>
where
    S: tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin + Send + 'static,
{
    let begun = handshake(TokioIo::new(stream)).await;
    let (sender, connection) = begun.map_err(|error| explain(&error))?;
    // Ends with the sender. Whoever waits for an answer gets the error as well.
    tokio::spawn(async move { drop(connection.await) });
    Ok(sender)
}

fn request(endpoint: &Endpoint, call: &Call<'_>) -> Result<Request<Full<Bytes>>, String> {
    let mut request = Request::builder()
        .method(call.method)
        .uri(format!("{}{}", endpoint.base, call.path))
        .header(HOST, &endpoint.authority);
    for (name, value) in call.headers {
        request = request.header(*name, value);
    }
    let body = match &call.body {
        Some(body) => {
            request = request.header(CONTENT_TYPE, "application/json");
            Bytes::from(body.to_string())
        }
        None => Bytes::new(),
    };
    // A header's value is not repeated: it may be a secret.
    request
        .body(Full::new(body))
        .map_err(|error| error.to_string())
}

fn explain(error: &hyper::Error) -> String {
    let mut text = error.to_string();
    let mut source = std::error::Error::source(error);
    while let Some(cause) = source {
        text += ": ";
        text += &cause.to_string();
        source = cause.source();
    }
    text
}
