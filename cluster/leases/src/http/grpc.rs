//! gRPC calls with one request and one response, over HTTP/2 with TLS.

use std::sync::Mutex;
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use h2::client::SendRequest;
use hyper::header::{CONTENT_TYPE, TE};
use hyper::{HeaderMap, Request};
use percent_encoding::percent_decode;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use super::client::{RESPONSE_BYTES_MAX, explain, with_secrets};
use super::{Http, url::Endpoint};
use crate::provider::Failure;

const GRPC: &str = "application/grpc";
/// The status of a member that has no leader or is shutting down.
const UNAVAILABLE: u32 = 14;

/// One connection that all calls share.
#[derive(Debug, Default)]
pub(crate) struct Grpc {
    /// The connection with the number of its attempt. Any failure advances the current number, so
    /// a connection that has failed or timed out is not used again.
    connection: Mutex<Option<(usize, SendRequest<Bytes>)>>,
}

pub(crate) enum Response {
    Message(Bytes),
    /// A status other than `OK`, with its message.
    Status(u32, String),
    /// The server speaks only HTTP.
    NotGrpc,
}

impl Grpc {
    /// Calls a method on the current member of `http`.
    ///
    /// After an error, the server may or may not have executed the call.
    pub(crate) async fn call(
        &self,
        http: &Http,
        method: &str,
        headers: &[(&'static str, String)],
        message: &[u8],
        timeout: Duration,
    ) -> Result<Response, Failure> {
        let attempt = http.attempt();
        let number = attempt.number;
        let endpoint = attempt.endpoint();
        let exchange = async {
            let Some(sender) = self.sender(http, number, endpoint).await? else {
                return Ok(Response::NotGrpc);
            };
            let request = Request::post(format!("https://{}{method}", endpoint.authority));
            let request = request.header(CONTENT_TYPE, GRPC).header(TE, "trailers");
            let request = with_secrets(request, headers)?.body(());
            let request = request.map_err(|error| error.to_string())?;
            exchange(sender, request, message).await
        };
        let is_healthy = |response: &_| !matches!(response, Response::Status(UNAVAILABLE, _));
        attempt.run(timeout, exchange, is_healthy).await
    }

    /// Returns a connection that is ready for a call, or `None` if the server cannot serve gRPC.
    async fn sender(
        &self,
        http: &Http,
        number: usize,
        endpoint: &Endpoint,
    ) -> Result<Option<SendRequest<Bytes>>, String> {
        let cached = self.connection.locked().clone();
        if let Some((_, sender)) = cached.filter(|(of, _)| *of == number)
            && let Ok(sender) = sender.ready().await
        {
            return Ok(Some(sender));
        }
        // gRPC has no path prefixes.
        if !endpoint.is_encrypted || !endpoint.base.is_empty() {
            return Ok(None);
        }
        // A server aborts the handshake if it supports none of the offered protocols.
        let stream = http.connect_tls(endpoint, &["h2", "http/1.1"]).await?;
        if stream.get_ref().1.alpn_protocol() != Some(b"h2") {
            return Ok(None);
        }
        let connected = h2::client::handshake(stream).await;
        let (sender, connection) = connected.map_err(|error| explain(&error))?;
        // The task ends with the last sender. Pending calls receive its error.
        task::spawn(async move { drop(connection.await) });
        let sender = sender.ready().await.map_err(|error| explain(&error))?;
        *self.connection.locked() = Some((number, sender.clone()));
        Ok(Some(sender))
    }
}

/// Sends `message` on a new HTTP/2 stream, and reads the whole response.
async fn exchange(
    mut sender: SendRequest<Bytes>,
    request: Request<()>,
    message: &[u8],
) -> Result<Response, String> {
    let failed = |error: h2::Error| explain(&error);

    // gRPC prefixes a message with five bytes: a compression flag and the length.
    let mut frame = BytesMut::with_capacity(5 + message.len());
    frame.put_u8(0); // Not compressed.
    frame.put_u32(message.len() as u32);
    frame.put_slice(message);

    // The boolean arguments mean "end of stream": the request ends with its one message, and not
    // with its headers.
    let (response, mut stream) = sender.send_request(request, false).map_err(failed)?;
    // If the server has already closed the stream, its response has the reason.
    let _ = stream.send_data(frame.freeze(), true);

    let (head, mut body) = response.await.map_err(failed)?.into_parts();

    // An address that serves only HTTP responds with another content type. The etcd provider then
    // switches to the JSON gateway.
    let content_type = head.headers.get(CONTENT_TYPE);
    if !content_type.is_some_and(|value| value.as_bytes().starts_with(GRPC.as_bytes())) {
        return Ok(Response::NotGrpc);
    }
    let mut bytes = BytesMut::new();
    while let Some(chunk) = body.data().await {
        let chunk = chunk.map_err(failed)?;
        bytes.put_slice(&chunk);
        if bytes.len() > RESPONSE_BYTES_MAX {
            return Err(format!("the response exceeds {RESPONSE_BYTES_MAX} bytes"));
        }

        // The server stops sending when the HTTP/2 flow control window is used up.
        body.flow_control()
            .release_capacity(chunk.len())
            .map_err(failed)?;
    }
    // A response without a message can have its status in the headers.
    let trailers = body.trailers().await.map_err(failed)?;
    decode(&trailers.unwrap_or(head.headers), bytes.freeze())
}

fn decode(trailers: &HeaderMap, mut body: Bytes) -> Result<Response, String> {
    let code = trailers.get("grpc-status");
    match code.and_then(|code| code.to_str().ok()?.parse().ok()) {
        None => Err("the response has no gRPC status".into()),
        Some(0) => match (body.try_get_u8(), body.try_get_u32()) {
            (Ok(0), Ok(length)) if length as usize == body.len() => Ok(Response::Message(body)),
            _ => Err("the response is not one uncompressed gRPC message".into()),
        },
        Some(code) => {
            let message = trailers
                .get("grpc-message")
                .map(|message| message.as_bytes());
            let message = percent_decode(message.unwrap_or_default()).decode_utf8_lossy();
            Ok(Response::Status(code, message.into_owned()))
        }
    }
}
