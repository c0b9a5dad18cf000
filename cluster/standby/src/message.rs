//! What replicas of a store say to each other.

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::{RemoteMessage, SharedBytes};
use treewarden_persistence::standby;
use treewarden_runtime::Reply;

#[derive(Serialize, Deserialize)]
pub(crate) enum Message {
    /// Who are you? Whoever asks knows of a writer with this epoch, or is about to be one.
    Greet { epoch: u64, reply: Reply<Greeting> },
    /// What comes next for a copy?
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

/// One replica, as it is now.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Greeting {
    /// Of the term in which it writes, if it does.
    pub(crate) writes_in: Option<u64>,
    /// The highest epoch that it has heard of.
    pub(crate) heard_of: u64,
    /// `None`: its files do not open, so it cannot say.
    pub(crate) end: Option<LogEnd>,
}

/// How a log ends. The greater one takes over: a longer log of an earlier writer has only what that writer went on with alone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct LogEnd {
    /// Of the store that wrote the last frame. It rises with the epochs of terms, and is not the same number.
    pub(crate) epoch: u64,
    /// Behind the last entry.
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
