//! The messages between the coordinator and the nodes' actors.
//!
//! Local and remote actors receive the same messages. A message carries its chunk's text, so
//! workers do not need a shared disk.

use serde::{Deserialize, Serialize};
use treewarden::{cluster::remote::RemoteMessage, runtime::Reply};

use super::{
    archive::{Page, Superseded, Ticket},
    blob::Blob,
    chaos::Fault,
};

/// A message to a worker.
#[derive(Debug, Serialize, Deserialize)]
pub enum WorkerMsg {
    /// Count the words of `text`, and reply with the output of
    /// [`count_chunk`](super::tally::count_chunk).
    Count {
        /// Identifies the chunk and the coordinator.
        ticket: Ticket,
        /// Whole words.
        text: Blob,
        /// The fault to inject before replying.
        fault: Fault,
        /// Receives the counts, or an error if a newer coordinator has taken over.
        reply: Reply<Result<Blob, Superseded>>,
    },
    /// Crash, at the user's request in interactive mode.
    Crash,
}

impl RemoteMessage for WorkerMsg {
    const NAME: &'static str = "wordcount/worker";
    const VERSION: u32 = 2;
}

/// A node's confirmation that it works for a coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Enlisted {
    /// The number of workers. Their names are [`worker_name`] of 1 up to this number.
    pub workers: u32,
    /// The epoch of the node's previous coordinator, or 0 if there was none.
    pub former: u64,
}

/// A message to a node's foreman.
#[derive(Debug, Serialize, Deserialize)]
pub enum ForemanMsg {
    /// Work for the coordinator of this epoch, and reject older coordinators.
    Enlist {
        /// The epoch.
        epoch: u64,
        /// Receives the confirmation, or an error if a newer coordinator has taken over.
        reply: Reply<Result<Enlisted, Superseded>>,
    },
    /// Request a page of the node's archived counts.
    Counted {
        /// The number of the first chunk to return.
        from: u64,
        /// Receives the page.
        reply: Reply<Page>,
    },
}

impl RemoteMessage for ForemanMsg {
    const NAME: &'static str = "wordcount/foreman";
    const VERSION: u32 = 2;
}

/// The name of a foreman.
pub const FOREMAN: &str = "foreman";

/// Returns the name of a worker. Workers are numbered from 1.
pub fn worker_name(number: u32) -> String {
    format!("worker-{number}")
}
