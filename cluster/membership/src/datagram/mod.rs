//! Encryption and replay protection for gossip datagrams.
//!
//! Every datagram is *sealed* (encrypted and authenticated) with XChaCha20-Poly1305 and a key of
//! the [`Keyring`]. The seal also covers the name of the cluster, the boots of the sender and the
//! receiver, and a sequence number:
//!
//! ```text
//! datagram = version_and_kind:u8 key_id:u8 sender_boot:u64 receiver_boot:u64 nonce(sequence:u64 random:[u8;16]) ciphertext tag:[u8;16]
//! ```
//!
//! A receiver accepts a payload only if it is addressed to its own boot, comes from an address that
//! has answered a challenge, and has a new sequence number. A recorded datagram therefore cannot be
//! replayed to the same member, another member or a restarted member. A sender with a forged
//! address cannot make a member send more bytes than it received.
//!
//! This handshake runs at first contact, and after a restart:
//!
//! ```text
//! A -> B  hello                        "my boot is a"; as long as the answer
//! B -> A  challenge (echo, cookie)     bound to a; B keeps nothing
//! A -> B  proof (cookie) payload       bound to a and b; B opens a session
//! A -> B  payload ...                  once B has answered with a payload of its own, without the cookie
//! ```
//!
//! If datagrams are lost, members fall back to a TCP stream with the same keys.
//!
//! The key proves only membership of the cluster, and not identity: one member can impersonate
//! another.

mod key_file;
mod keyring;
mod seal;
mod sessions;
mod stream;

pub use key_file::KeyFileError;
pub use keyring::{Key, KeyError, Keyring};
pub use seal::OVERHEAD_BYTES_MAX;
pub use sessions::Refusals;
// Internal API for the tests of the wire format and the fuzz targets.
#[doc(hidden)]
pub use sessions::{Opened, Refusal, SecureSessions};
pub(crate) use stream::{GREETING, SEAL_BYTES};
#[doc(hidden)]
pub use stream::{NONCE_BYTES, OPENING_BYTES, SecureStream, opening, read_opening};
