//! The integration tests of this crate. They share one binary, because each binary is slow to link.
#![allow(missing_docs)]

mod actions;
mod consensus_hint;
mod containment;
mod exclusive;
mod group_router;
mod groups;
mod log;
mod node;
#[cfg(feature = "file")]
mod node_file;
mod operations;
mod partition_by_lease;
mod released;
#[cfg(feature = "file")]
mod released_files;
mod singleton;

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use treewarden_cluster::node::Key;
use treewarden_test_support::lease_server as server;

/// Returns a key that is unique to the test's thread.
///
/// Members keep contacting the port of a departed member, and a concurrent test may reuse that
/// port. With a shared key, the two clusters would merge.
fn key() -> Key {
    let test = BuildHasherDefault::<DefaultHasher>::default().hash_one(std::thread::current().id());
    let mut bytes = [7; 32];
    bytes[..8].copy_from_slice(&test.to_le_bytes());
    Key::from_bytes(bytes)
}
