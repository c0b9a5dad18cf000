//! The messages between the nodes of a Raft store. New variants go at the end.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::{RemoteMessage, SharedBytes};
use treewarden_runtime::Reply;

use super::bootstrap::Greeting;
use super::report::Report;
use crate::engine::{Answer, Request};

/// The name under which each voter is exposed.
pub(crate) const TARGET: &str = "treewarden/consensus";

#[derive(Serialize, Deserialize)]
pub(crate) enum Message {
    /// Asks a voter for its ID and its store.
    Greet { reply: Reply<Greeting> },
    /// A Raft request between two engines. The reply is `None` if the voter `to` is not on this
    /// node.
    Peer {
        from: u64,
        to: u64,
        request: SharedBytes,
        reply: Reply<Option<SharedBytes>>,
    },
    /// A call from a client.
    Call {
        call: Call,
        reply: Reply<Result<Served, NotServed>>,
    },
    /// A call that the voter passes on to a leader which the client cannot reach.
    Relay {
        leader: String,
        call: Call,
        reply: Reply<Result<Served, NotServed>>,
    },
}

impl RemoteMessage for Message {
    const NAME: &'static str = "treewarden/consensus";
    const VERSION: u32 = 1;
}

/// A client's request to a voter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Call {
    /// A change, which goes through the Raft log.
    Change(Request),
    Get {
        key: String,
    },
    List {
        prefix: String,
    },
    /// A long poll for the changes after a revision. The voter waits up to `wait` for one.
    Changes {
        prefix: String,
        after: u64,
        wait: Duration,
    },
    /// A change of the voters.
    Voters {
        /// The name of the node to remove.
        remove: Option<String>,
        /// The ID and the node name of the voter to add.
        add: Option<(u64, String)>,
    },
    Report,
}

/// An entry of the map, or its deletion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WireEntry {
    pub(crate) key: String,
    /// `None` for a deletion.
    pub(crate) value: Option<SharedBytes>,
    pub(crate) revision: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Served {
    Changed(Answer),
    Entry(Option<WireEntry>),
    /// All matching entries as of `revision`.
    Entries {
        entries: Vec<WireEntry>,
        revision: u64,
    },
    /// The changes up to `revision`.
    Changes {
        entries: Vec<WireEntry>,
        revision: u64,
    },
    /// The voter no longer remembers the changes since the requested revision.
    Forgotten,
    Report(Box<Report>),
    Done,
}

/// The reason why a voter did not serve a call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum NotServed {
    /// The voter is not the leader. The call had no effect.
    Follows {
        leader: Option<String>,
    },
    NoMajority {
        since: Duration,
        waiting_for: Vec<String>,
    },
    NotReady {
        why: String,
    },
    /// The call may have taken effect.
    Unknown {
        why: String,
    },
    // Any other voter would give the same result for the following variants.
    Held,
    Conflict {
        found: Option<u64>,
    },
    Invalid {
        why: String,
    },
}
