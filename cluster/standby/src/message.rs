//! The messages between the replicas of a store.

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::{RemoteMessage, SharedBytes};
use treewarden_persistence::standby;
use treewarden_runtime::Reply;

#[derive(Serialize, Deserialize)]
pub(crate) enum Message {
    /// Requests a replica's status. The sender knows of a primary with this epoch, or is becoming
    /// it.
    Greet { epoch: u64, reply: Reply<Greeting> },
    /// Requests the next part of the log.
    Next {
        epoch: u64,
        ask: SharedBytes,
        reply: Reply<Result<SharedBytes, String>>,
    },
}

impl RemoteMessage for Message {
    const NAME: &'static str = "treewarden/standby";
    const VERSION: u32 = 1;
}

/// The status of one replica.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Greeting {
    /// The epoch in which it is the primary, if it is.
    pub(crate) writes_in: Option<u64>,
    /// The highest epoch that it has seen.
    pub(crate) heard_of: u64,
    /// The end of its log, or `None` if its files do not open.
    pub(crate) end: Option<LogEnd>,
}

/// The end of a log. The greater one wins a failover, because the extra entries of an earlier
/// primary's longer log were never replicated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct LogEnd {
    /// The epoch of the store that wrote the last frame. It increases with the epochs of terms, but
    /// is a different number.
    pub(crate) epoch: u64,
    /// The position after the last entry.
    pub(crate) position: u64,
}

impl LogEnd {
    pub(crate) fn of(copy: &standby::StoreReplica) -> Self {
        Self {
            epoch: copy.epoch().0,
            position: copy.position(),
        }
    }
}
