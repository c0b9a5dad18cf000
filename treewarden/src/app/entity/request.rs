//! The message of every entity type. The order of its fields is part of the wire format.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_runtime::Reply;

#[derive(Serialize, Deserialize)]
pub(in crate::app) struct Request {
    /// The command, as CBOR.
    pub(super) command: Bytes,
    pub(super) reply: Reply<Response>,
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/app/request";
    const VERSION: u32 = 1;
}

/// New variants go to the end.
#[derive(Serialize, Deserialize)]
pub(super) enum Response {
    /// The command's effects are durable. This is its reply, as CBOR.
    Handled(Bytes),
    /// The owner cannot decode the command, probably because it runs another version.
    UnknownCommand(String),
    /// The command was handled, but its effects are invalid and were discarded.
    Rejected(String),
}
