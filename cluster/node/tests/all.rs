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

/// A key of this test's own, by its thread. Members keep trying the port of one that is gone, and a test beside this one may get that port: with
/// one key the two clusters would become one.
fn key() -> Key {
    let test = BuildHasherDefault::<DefaultHasher>::default().hash_one(std::thread::current().id());
    let mut bytes = [7; 32];
    bytes[..8].copy_from_slice(&test.to_le_bytes());
    Key::from_bytes(bytes)
}
