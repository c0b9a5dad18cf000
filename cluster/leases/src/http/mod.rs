//! Requests in JSON, to one of several members of a server.
//!
//! | file | subject |
//! |---|---|
//! | `url` | addresses |
//! | `client` | connections, and one request over them |

mod client;
mod url;

use std::time::Duration;

use bytes::Bytes;
use serde::de::DeserializeOwned;

use crate::provider::Failure;

pub(crate) use client::Http;

/// One request.
#[derive(Debug)]
pub(crate) struct Call<'c> {
    pub(crate) method: &'static str,
    /// Behind the address, with its query.
    pub(crate) path: &'c str,
    pub(crate) headers: &'c [(&'static str, String)],
    pub(crate) body: Option<serde_json::Value>,
}

/// An answer, whatever it says.
#[derive(Clone, Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    /// How long the server wants to be left alone.
    pub(crate) retry_after: Option<Duration>,
    pub(crate) body: Bytes,
}

impl Reply {
    /// What the body says.
    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        serde_json::from_slice(&self.body).map_err(|error| {
            let status = self.status;
            Failure::Lasting(format!(
                "the answer ({status}) is none of this server: {error}; is the address right?"
            ))
        })
    }

    /// The beginning of the body, for a message.
    pub(crate) fn text(&self) -> String {
        let text = String::from_utf8_lossy(&self.body);
        let text = text.trim();
        match text.char_indices().nth(300) {
            Some((end, _)) => format!("{}…", &text[..end]),
            None => text.to_owned(),
        }
    }

    /// An error that the server says, with what to do about it.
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
