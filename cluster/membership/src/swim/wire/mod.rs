//! The wire format of packets. The codec is explicit, so that every length has one visible check.
//!
//! ```text
//! packet  = version:u8 min_and_max_version:u4,u4 kind_and_flags:u4,u4 name boot:u64 digest:u32 body items [0 trailing]
//! name    = length:u8 bytes
//! body    = length:varint fields [standing]     unknown trailing bytes of a body are skipped
//! standing = flags:u8 [roster:u32]              optional in every version
//! items   = *( length:varint>0 item )           until a length of 0 or the end; what follows a 0 is skipped
//! item    = update | notice                     a notice from version 2 on
//! update  = name boot:u64 tag:u8 incarnation:varint [author:name] [length:varint record] trailing
//! record  = version:varint addr flags:u8 [stream_addr] health:u8 zone roles values [min_and_max_version:u4,u4 [epoch:varint [candidacies]] trailing]
//! candidacies = length:varint (hash_of_singleton:u31,is_running:u1)* [1:u8]     the last byte follows a list that is not empty
//! notice  = 0:u8 name boot:u64 number:varint name length:varint payload trailing
//! ```
//!
//! Versions:
//!
//! 1. The first version. An item that begins with a 0 has no name, so the packet is rejected.
//! 2. Items that begin with a 0 are notices. A packet without notices differs from version 1 only
//!    in its first byte.
//!
//! A member sends version 1 to an address whose versions it does not know, such as a seed. A record
//! without a version range stands for version 1 alone.
//!
//! The epoch is the greatest singleton epoch that the record's member knows.
//!
//! Integers are little-endian, and varints are LEB128 of at most 10 bytes. Trailing bytes of
//! updates and records are preserved and forwarded, so that the fields of a newer version survive a
//! path through other members. Decoding never panics, and its allocations are bounded by the
//! packet's size. An invalid packet causes a [`PacketError`] and changes nothing.

mod notice;
mod packet;
mod primitives;
mod standing;
#[cfg(test)]
mod tests;
mod update;
mod versions;

pub(crate) use packet::Received;
pub use packet::{Body, Header, Packet, PacketWriter, Phase};
pub use primitives::PacketError;
pub(crate) use standing::Standing;
pub use update::record_bytes;
pub(crate) use update::{candidacies_of, epoch_of, trailing_bytes};
pub use versions::Versions;

/// The oldest version this build reads and writes.
pub const VERSION_MIN: u8 = 1;
/// The newest version it reads and writes.
pub const VERSION_MAX: u8 = 2;
/// The first version that has notices.
pub const VERSION_OF_NOTICES: u8 = 2;
/// How many buckets anti-entropy compares.
pub const BUCKETS: usize = 64;
