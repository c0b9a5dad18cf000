//! Sends one request over gRPC or through etcd's JSON gateway.
//!
//! The gateway works through any HTTP proxy, so it is the default. But with authentication
//! enabled, it rejects every client certificate that has a common name. A client with a
//! certificate therefore uses gRPC, unless the address turns out to be a proxy without gRPC.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use prost::Message as _;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::messages::Method;
use super::replies::Status;
use crate::http::grpc::{Grpc, Response};
use crate::http::{Call, Http, Reply};
use crate::provider::Failure;

#[derive(Debug)]
pub(super) struct Transport {
    pub(super) http: Http,
    grpc: Grpc,
    uses_grpc: AtomicBool,
}

/// The first element of a stream from the gateway.
#[derive(Deserialize)]
struct Element<T> {
    result: Option<T>,
    error: Option<Status>,
}

impl Transport {
    pub(super) fn new(http: Http) -> Self {
        Self {
            uses_grpc: AtomicBool::new(http.access.has_certificate()),
            grpc: Grpc::default(),
            http,
        }
    }

    /// Returns etcd's response or its error status. The outer error means that there was neither.
    pub(super) async fn call<M: Method>(
        &self,
        request: &M,
        token: Option<&str>,
        timeout: Duration,
    ) -> Result<Result<M::Response, Status>, Failure> {
        let token = token.filter(|token| !token.is_empty());
        let headers: Vec<_> = token
            .map(|token| ("authorization", token.to_owned()))
            .into_iter()
            .collect();

        if self.uses_grpc.load(Ordering::Relaxed) {
            self.call_grpc(request, &headers, timeout).await
        } else {
            self.call_gateway(request, &headers, timeout).await
        }
    }

    /// Calls the JSON gateway. If that rejects the client certificate, the next attempt uses gRPC.
    async fn call_gateway<M: Method>(
        &self,
        request: &M,
        headers: &[(&'static str, String)],
        timeout: Duration,
    ) -> Result<Result<M::Response, Status>, Failure> {
        let call = Call {
            method: "POST",
            path: M::GATEWAY,
            headers,
            body: Some(serde_json::json!(request)),
        };
        let reply = self.http.call(&call, timeout).await?;

        let is_rejected = reply.status == 400 && reply.text().contains("CommonName");
        if is_rejected && self.http.access.has_certificate() {
            // This is etcd itself, so an earlier request reached a different kind of server.
            self.uses_grpc.store(true, Ordering::Relaxed);
            return Err(Failure::passing(reply.text()));
        }
        from_gateway(&reply, M::IS_STREAM)
    }

    /// Calls the gRPC API. If the server has none, the next attempt uses the JSON gateway.
    async fn call_grpc<M: Method>(
        &self,
        request: &M,
        headers: &[(&'static str, String)],
        timeout: Duration,
    ) -> Result<Result<M::Response, Status>, Failure> {
        let message = request.encode_to_vec();
        let call = self
            .grpc
            .call(&self.http, M::GRPC, headers, &message, timeout);

        match call.await? {
            Response::Message(bytes) => M::Response::decode(bytes).map(Ok).map_err(|error| {
                Failure::passing(format!("failed to decode etcd's response: {error}"))
            }),
            Response::Status(code, message) => Ok(Err(Status { code, message })),
            Response::NotGrpc => {
                self.uses_grpc.store(false, Ordering::Relaxed);
                tracing::info!("the address of etcd does not serve gRPC; using its JSON gateway");
                Err(Failure::passing("the server does not support gRPC"))
            }
        }
    }
}

pub(super) fn from_gateway<T: DeserializeOwned>(
    reply: &Reply,
    is_stream: bool,
) -> Result<Result<T, Status>, Failure> {
    if reply.status == 200 && !is_stream {
        return reply.json().map(Ok);
    }
    match serde_json::from_slice(&reply.body) {
        Ok(Element {
            error: Some(status),
            ..
        }) => return Ok(Err(status)),
        Ok(Element {
            result: Some(result),
            ..
        }) if reply.status == 200 => return Ok(Ok(result)),
        _ => {}
    }
    match serde_json::from_slice(&reply.body) {
        Ok(status @ Status { code: 1..=16, .. }) => Ok(Err(status)),
        _ if reply.status == 404 => Err(reply.failure(
            &reply.text(),
            "the server must be etcd 3.4 or later, with its JSON gateway enabled",
        )),
        _ => Err(reply.failure(&reply.text(), "")),
    }
}
