//! The integration tests of this crate. They share one binary, because each further binary would
//! compile the generic code again.
#![allow(clippy::disallowed_methods, reason = "tests spawn as programs do")]
#![allow(missing_docs)]

mod actions;
mod calls;
mod certificates;
mod consensus_hint;
mod containment;
mod environment;
mod exclusive;
mod group_router;
mod groups;
mod log;
mod node;
mod node_file;
mod operations;
mod partition_by_lease;
mod released_files;
mod secrets;
mod singleton;
mod wire;

use treewarden_test_support::lease_server as server;

use treewarden_test_node::key;
