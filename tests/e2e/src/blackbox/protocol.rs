//! The messages between the test driver and a node. Each message is one line of JSON.

use std::fmt;
use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

/// The number of volumes. It is small so that a few megabytes take each volume past a checkpoint.
pub const VOLUMES: u16 = 3;

/// The environment variable with a factor for a node's heartbeat, election and session times.
/// Nodes that get too little processor time lose their sessions constantly with the defaults.
pub const SLOWDOWN: &str = "TREEWARDEN_SLOWDOWN";

/// The environment variable that makes an app run as a single process.
pub const ALONE: &str = "BLACKBOX_ALONE";

/// While this file exists in the cluster's directory, an app's messages, timers and outbox fail.
pub const HOLD_FILE: &str = "hold";

/// The file in the cluster's directory to which an app's outbox appends each value as a line.
pub const DELIVERED_FILE: &str = "delivered";

/// The file in the cluster's directory that an activity creates once it has saved its progress.
pub const SAVED_FILE: &str = "saved";

/// If the cluster's directory has this file, the app `jobs` also has the lists of the sample `sql`.
pub const LISTS_FILE: &str = "lists";

/// The file in the cluster's directory to which the feed of those lists appends each number.
pub const FED_FILE: &str = "fed";

/// The environment variable with the URL for the exports and the inbox of `app-sql`.
pub const TARGET_URL: &str = "BLACKBOX_TARGET_URL";

/// The number of connections for its exports.
pub const TARGET_CONNECTIONS: usize = 3;

/// The table to which it exports the lists.
pub const LIST_EXPORT: &str = "list_export";

/// The table to which it exports the receivers of messages.
pub const MIRROR_EXPORT: &str = "mirror_export";

/// The schema of its inbox.
pub const INBOX_SCHEMA: &str = "lab_inbox";

/// Returns whether an app writes this value with an idempotency key.
pub fn has_idempotency_key(value: u64) -> bool {
    value.is_multiple_of(2)
}

/// The values of an app's list, and the effects that their appends have had so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Effects {
    /// The values of the list.
    pub values: Vec<u64>,
    /// The values that another entity has received as messages.
    pub received: Vec<u64>,
    /// The values whose timers have fired.
    pub fired: Vec<u64>,
    /// The values in the list's row of a view.
    pub viewed: Vec<u64>,
}

/// An object under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Key {
    /// An append-only list: a sharded, event-sourced entity with snapshots.
    List(u32),
    /// A compare-and-swap register: a sharded entity that stores its state.
    Register(u32),
    /// A compare-and-swap register: an entry of the Raft store. An app stores it as an entity.
    Entry(u32),
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::List(number) => write!(f, "list-{number}"),
            Self::Register(number) => write!(f, "register-{number}"),
            Self::Entry(number) => write!(f, "entry-{number}"),
        }
    }
}

/// A read or a write. Every write has a unique value, which is never 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Call {
    /// Reads a list or a register.
    Read,
    /// Appends a value to a list.
    Append(u64),
    /// Sets a register if it holds the expected value. A register starts at 0.
    Swap {
        /// The expected value.
        from: u64,
        /// The new value.
        to: u64,
    },
}

/// The result of a [`Call`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The list that was read.
    List(Vec<u64>),
    /// The length of the list after the append.
    Appended(usize),
    /// The value of a register: it was read, or it made a swap fail.
    Value(u64),
    /// The swap succeeded.
    Swapped,
    /// The call failed, and the library reports that it had no effect.
    Rejected(String),
    /// The call may take effect at any later time, or never.
    Unknown(String),
}

/// A request to the app of the sample `jobs`. A repetition has no further effect on its entities.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Step {
    /// Returns the format level.
    FormatLevel,
    /// Increments the counter with this number as the idempotency key, and returns the count.
    Count(u64),
    /// Sets the distant timers.
    SetTimers,
    /// Pauses the inbox, starts the other pending work, and cancels one distant timer.
    StartWork,
    /// Lists the pauses.
    Paused,
    /// Resumes the inbox.
    Resume,
    /// Reads all entities.
    Read,
    /// Returns the rows of the view in the order of its index.
    Index,
    /// Returns the value of a metric, if the node has it.
    Metric(String),
    /// Runs an operator's action on the backups.
    Backup {
        /// `start` or `progress`.
        verb: String,
        /// The kind of backup, or the number of the run.
        value: String,
    },
    /// A step of the sample `sql`.
    Lists(ListStep),
}

/// A request to the lists of the sample `sql`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum ListStep {
    /// Returns the list with this key.
    Read(u64),
    /// Appends a number without an idempotency key, so that the call's ID is stored. Unlike the other
    /// steps, it takes effect again if it is repeated.
    Push {
        /// The key of the list.
        key: u64,
        /// The number to append.
        number: u64,
    },
    /// Makes one list request an append from another.
    Request {
        /// The list that appends the reply, which is the next number.
        from: u64,
        /// The list that appends the number.
        to: u64,
        /// The number to append.
        number: u64,
    },
    /// Pauses the deliveries to a list.
    Pause(u64),
    /// Resumes the deliveries to a list.
    Resume(u64),
    /// Waits for the exports and the feed.
    CatchUp,
}

/// A request to a node. A node handles requests concurrently.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Runs a step. The reply is a `Result<Value, String>`.
    Jobs(Step),
    /// Runs a call. The reply is an [`Outcome`].
    Call {
        /// The position of the call in the history.
        id: usize,
        /// The object.
        key: Key,
        /// The read or write.
        call: Call,
        /// The timeout of the call.
        timeout_ms: u64,
        /// The number of zero bytes that a write to a list or an entry stores with its value.
        padding: usize,
    },
    /// Asks for the node that owns an entity. The reply is an `Option<String>`.
    Owner(Key),
    /// Asks whether a cluster of this many nodes is fully replicated. The reply is a
    /// `Vec<String>` of problems.
    Problems(usize),
    /// Replaces the set of broken links. The reply is `()`.
    Cut {
        /// The peers whose traffic to this node is dropped.
        incoming: Vec<SocketAddr>,
        /// The peers to which this node's traffic is dropped.
        outgoing: Vec<SocketAddr>,
    },
    /// Asks an app for the [`Effects`] of the appends to a list. The reply is a
    /// `Result<Effects, String>`.
    Effects(Key),
    /// Asks an app to repeat the append of a value that [has a key](has_idempotency_key). The reply
    /// is an [`Outcome`].
    Repeat(Key, u64),
    /// Asks an app for its health problems. The reply is a `Vec<String>`.
    Health,
    /// Shuts the node down gracefully. There is no reply.
    Leave,
}
