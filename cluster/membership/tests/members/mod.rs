//! What members find out about each other, over real sockets on loopback. Each test's name is the promise.

mod agent;
mod dual_stack;
mod notices;
mod partition;
mod seeds;

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use treewarden_membership::datagram::Key;

/// A key of this test's own, by its thread. Members keep trying the port of one that is gone, and a test beside this one may get that port: with
/// one key the two clusters would become one.
fn key(byte: u8) -> Key {
    let test = BuildHasherDefault::<DefaultHasher>::default().hash_one(std::thread::current().id());
    let mut bytes = [byte; 32];
    bytes[..8].copy_from_slice(&test.to_le_bytes());
    Key::from_bytes(bytes)
}
