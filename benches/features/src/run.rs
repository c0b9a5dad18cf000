//! The result of one run, which a worker or an Erlang node prints as a line of JSON.

use serde::{Deserialize, Serialize};

/// The number of operations in a run, and the cost of each.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Run {
    pub(crate) ops: u64,
    pub(crate) wall_ns: f64,
    /// The CPU time of all processes that take part. For Erlang, the driver adds it.
    #[serde(default)]
    pub(crate) cpu_ns: f64,
    /// The growth of the measuring process.
    pub(crate) resident_bytes: f64,
}
