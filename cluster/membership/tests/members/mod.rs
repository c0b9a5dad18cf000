//! Tests of membership guarantees, over real loopback sockets.

mod agent;
mod lease;
mod notices;
mod partition;
mod seeds;

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use treewarden_membership::datagram::Key;

/// Returns a key that is unique to the test's thread.
///
/// Members keep contacting the port of a departed member, and a concurrent test may reuse that
/// port. With a shared key, the two clusters would merge.
fn key(byte: u8) -> Key {
    let test = BuildHasherDefault::<DefaultHasher>::default().hash_one(std::thread::current().id());
    let mut bytes = [byte; 32];
    bytes[..8].copy_from_slice(&test.to_le_bytes());
    Key::from_bytes(bytes)
}
