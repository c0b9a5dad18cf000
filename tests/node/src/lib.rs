//! Starts cluster nodes on loopback, for Treewarden's own tests. This crate is not published.
//!
//! The tests of `App` use `TestCluster` instead.
#![forbid(unsafe_code)]

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use treewarden_cluster::node::{Key, Preset};
use treewarden_cluster::{Node, NodeConfig};
use treewarden_runtime::System;

/// Returns the gossip key of the current test. Call it on the test's own thread.
///
/// A node can get a port to which another test's node still sends. With a shared key, their two
/// clusters would merge.
pub fn key() -> Key {
    let test = (std::process::id(), std::thread::current().id());
    let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(test);
    let mut bytes = [7; 32];
    bytes[..8].copy_from_slice(&hash.to_le_bytes());
    Key::from_bytes(bytes)
}

/// Returns the configuration of a node in the cluster `test`, with a free port, short timeouts,
/// plaintext links and the test's [`key`].
pub fn config(name: &str) -> NodeConfig {
    NodeConfig::new("test", name)
        .preset(Preset::Local)
        .key(key())
        .plaintext_links_on_loopback()
}

/// Starts a node with its own system. It joins `seeds` in the background.
pub async fn start(name: &str, seeds: &[&Node]) -> Node {
    let config = config(name).seeds(seeds.iter().map(|seed| seed.local_addr()));
    start_with(name, config).await
}

/// Starts a node with this configuration, in a new system with this name.
///
/// # Panics
///
/// Panics if the node cannot start.
pub async fn start_with(system: &str, config: NodeConfig) -> Node {
    let started = Node::start(&System::new(system), config).await;
    started.expect("failed to start a node")
}
