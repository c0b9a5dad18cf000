//! JSON and gRPC requests to one of a server's members, with failover to the next.

mod client;
#[cfg(feature = "etcd")]
pub(crate) mod grpc;
mod url;

use std::time::Duration;

use bytes::Bytes;
use serde::de::DeserializeOwned;

use crate::provider::Failure;

pub(crate) use client::Http;

/// One request. It does not implement `Debug`, because it contains credentials.
pub(crate) struct Call<'c> {
    pub(crate) method: &'static str,
    /// The path and the query, relative to the member's URL.
    pub(crate) path: &'c str,
    pub(crate) headers: &'c [(&'static str, String)],
    pub(crate) body: Option<serde_json::Value>,
}

/// A response with any status.
#[derive(Clone, Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    /// The value of the `Retry-After` header.
    pub(crate) retry_after: Option<Duration>,
    pub(crate) body: Bytes,
}

impl Reply {
    /// Decodes the body.
    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        serde_json::from_slice(&self.body).map_err(|error| {
            let status = self.status;
            Failure::Lasting(format!(
                "failed to decode the response ({status}): {error}; check the address"
            ))
        })
    }

    /// Returns the start of the body, for an error message.
    pub(crate) fn text(&self) -> String {
        let text = String::from_utf8_lossy(&self.body);
        let text = text.trim();
        match text.char_indices().nth(300) {
            Some((end, _)) => format!("{}…", &text[..end]),
            None => text.to_owned(),
        }
    }

    /// Classifies the server's error by its status, and adds the remedy.
    pub(crate) fn failure(&self, said: &str, remedy: &str) -> Failure {
        let status = self.status;
        let why = match remedy {
            "" => format!("{said} ({status})"),
            _ => format!("{said} ({status}); {remedy}"),
        };
        match status {
            408 | 425 | 429 | 500.. => Failure::Passing {
                why,
                after: self.retry_after.unwrap_or_default(),
            },
            _ => Failure::Lasting(why),
        }
    }
}
