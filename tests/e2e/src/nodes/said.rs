//! The output format of a node: one [`Line`] of JSON per event.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::{SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

/// One line of a node's output.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Line {
    /// The wall-clock time in microseconds.
    pub at_us: u64,
    /// The event.
    pub said: Said,
}

/// An event that a node reports.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Said {
    /// The node is listening.
    Started {
        /// The node's boot ID.
        boot: u64,
    },
    /// The node has failed and exits.
    Failed {
        /// The error message.
        why: String,
    },
    /// A member was seen for the first time.
    Joined {
        /// The member's name.
        node: String,
        /// The member's boot ID.
        boot: u64,
    },
    /// A member is suspected.
    Suspected {
        /// The member's name.
        node: String,
    },
    /// A member is unreachable.
    Unreachable {
        /// The member's name.
        node: String,
    },
    /// A member is back.
    Reachable {
        /// The member's name.
        node: String,
    },
    /// A member is down.
    Down {
        /// The member's name.
        node: String,
        /// The member's boot ID.
        boot: u64,
    },
    /// This node is down.
    SelfDown,
    /// This node has rejoined the cluster.
    Rejoined {
        /// The new boot ID.
        boot: u64,
    },
    /// This node did not run for a while.
    Paused {
        /// The length of the pause in milliseconds.
        late_ms: u64,
    },
    /// This node has started the singleton.
    Begun {
        /// The epoch of its term.
        epoch: u64,
    },
    /// This node has stopped the singleton.
    Stopped,
    /// The reply to `view`: the states of all members, including this node.
    View {
        /// By name: `alive`, `suspect`, `unreachable` or `down`.
        states: BTreeMap<String, String>,
        /// The reachable nodes in the group `lab`. Every node with traffic joins that group.
        group: Vec<String>,
    },
    /// The reply to a command.
    Answer {
        /// The command.
        order: String,
        /// The command's result.
        answer: Result<String, String>,
    },
    /// A parcel has been handled here.
    Handled(Parcel),
    /// The sender was told that a parcel was handled.
    Acknowledged(Parcel),
}

/// A message between nodes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Parcel {
    /// Whether it is sent until it is acknowledged, or once.
    pub acknowledged: bool,
    /// The process that sends: the name of its node and its first boot.
    pub from: (String, u64),
    /// The boot that it is sent to.
    pub to: (String, u64),
    /// The sequence number, per sending process, receiving boot and kind of parcel.
    pub number: u64,
}

/// The wall clock in microseconds.
pub fn now_us() -> u64 {
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH);
    since_1970.map_or(0, |time| time.as_micros() as u64)
}

/// Writes a line. Errors are ignored, because a process without a reader is about to exit.
pub fn say(said: Said) {
    let line = Line {
        at_us: now_us(),
        said,
    };
    let mut text = serde_json::to_string(&line).expect("a line can be written as JSON");
    text.push('\n');
    let _ = std::io::stdout().lock().write_all(text.as_bytes());
}
