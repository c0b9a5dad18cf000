//! The receipts of the SQL inbox, and the request that transfers the rows of a lane.

use serde::{Deserialize, Serialize};

use super::Record;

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
    Some,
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
