//! The exporter's requests, sent by our client. They block the thread that exports, which has nothing else to do.

use std::io::Read;

use opentelemetry_http::{Bytes, HttpClient, HttpError, Request, Response, ResponseBodyTooLarge};
use ureq::Agent;

/// A longer answer is an error.
const ANSWER_BYTES_MAX: usize = 64 * 1024;

#[derive(Debug)]
pub(super) struct Client(pub(super) Agent);

#[async_trait::async_trait]
impl HttpClient for Client {
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let (head, body) = request.into_parts();
        let request = Request::from_parts(head, &*body);
        let (head, answer) = self.0.run(request)?.into_parts();
        let mut body = Vec::new();
        let mut answer = answer.into_reader().take(ANSWER_BYTES_MAX as u64 + 1);
        answer.read_to_end(&mut body)?;
        if body.len() > ANSWER_BYTES_MAX {
            return Err(ResponseBodyTooLarge::new().into());
        }
        Ok(Response::from_parts(head, body.into()))
    }
}
