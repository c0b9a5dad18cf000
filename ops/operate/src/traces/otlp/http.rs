//! Sends the exporter's requests with our blocking client, on the export thread.
//!
//! The exporter library quotes its URL in errors and hides the cause of network failures. So it is
//! given a placeholder URL, and this client adds the real URL and headers and keeps the cause.

use std::{
    fmt,
    io::Read,
    sync::{Arc, Mutex},
};

use opentelemetry_http::{Bytes, HttpClient, HttpError, Request, Response, ResponseBodyTooLarge};
use treewarden_base::sync::MutexExt;

use crate::{client::describe, otlp::Exporter};

/// The URL that the exporter library sees. No request is sent to it.
pub(super) const PLACEHOLDER_URL: &str = "http://localhost/v1/traces";

/// A longer response is an error.
const RESPONSE_BYTES_MAX: usize = 64 * 1024;

/// Why the latest request got no response, if it got none.
pub(super) type LastError = Arc<Mutex<Option<String>>>;

pub(super) struct Client {
    pub(super) exporter: Exporter,
    pub(super) last_error: LastError,
}

#[async_trait::async_trait]
impl HttpClient for Client {
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let (mut head, body) = request.into_parts();
        head.uri = self.exporter.uri.clone();
        head.headers.extend(self.exporter.headers.clone());
        let response = self.exporter.client.run(Request::from_parts(head, &*body));
        let response = response.map_err(|error| describe(&error));
        *self.last_error.locked() = response.as_ref().err().cloned();
        let (head, response) = response?.into_parts();
        let mut body = Vec::new();
        let mut response = response.into_reader().take(RESPONSE_BYTES_MAX as u64 + 1);
        response.read_to_end(&mut body)?;
        if body.len() > RESPONSE_BYTES_MAX {
            return Err(ResponseBodyTooLarge::new().into());
        }
        Ok(Response::from_parts(head, body.into()))
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Client").field(&self.exporter.url).finish()
    }
}
