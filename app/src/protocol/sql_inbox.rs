//! The receipts of the SQL inbox, and the request that transfers the rows of a lane.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::{CodecError, cbor};

use super::{Record, command_name};

/// The service of a lane's range that handles a [`Request`].
pub(crate) const SERVICE: &str = "sql-inbox/transfer";

#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) lane: u16,
    /// Whether to search behind the rows of receivers that do not keep up, which can take long.
    pub(crate) may_skip: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Transferred {
    /// The lane has no rows that are due.
    Nothing,
    /// Rows have left the table, and more may be due.
    #[serde(rename = "Some")]
    Batch,
    /// The queue has no capacity for the next rows.
    Full,
}

/// The rows of the inbox that one commit has added to a queue of messages, stored by column.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Receipt {
    pub(crate) at_ms: u64,
    pub(crate) ids: Vec<i64>,
    /// The column `sent_at`, in Unix microseconds.
    pub(crate) sent_us: Vec<i64>,
}

impl Record for Receipt {
    const NAME: &str = "sql-received";
}

/// The start of the name of a deferred command. No receiver knows such a name.
const DEFERRED: &str = "json:";

/// Returns a command that keeps its JSON, because only another release has the types to decode it.
pub(crate) fn deferred(command: &str, arguments: &str) -> Result<Vec<u8>, CodecError> {
    let mut bytes = Vec::new();
    cbor::encode(
        &BTreeMap::from([(format!("{DEFERRED}{command}"), arguments)]),
        &mut bytes,
    )?;
    Ok(bytes)
}

/// Gets a receiver, the name of a command and its JSON, and returns its CBOR.
type Decode = dyn Fn(&str, &str, &str) -> Result<Vec<u8>, CodecError> + Send + Sync;

/// Decodes [`deferred`] commands at each attempt of their delivery.
pub(crate) struct DeferredDecoder(pub(crate) Box<Decode>);

impl DeferredDecoder {
    /// Returns the command to send. One that is not deferred stays as it is.
    pub(crate) fn resolve(&self, receiver: &str, command: Bytes) -> Result<Bytes, CodecError> {
        let Some(name) = command_name(&command).strip_prefix(DEFERRED) else {
            return Ok(command);
        };
        let mut stored: BTreeMap<String, String> = cbor::decode(&command)?;
        let (_, arguments) = stored.pop_first().ok_or("the command is empty")?;
        Ok((self.0)(receiver, name, &arguments)?.into())
    }
}
