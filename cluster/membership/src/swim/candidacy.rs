//! The singletons for which a member is a candidate, as its record publishes them.

use super::metadata::Record;
use super::wire::candidacies_of;

/// A member's participation in the election of one singleton.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candidacy {
    /// The [hash](Self::hash) of the singleton's name.
    pub singleton: u32,
    /// Whether the member has started the work, and has not finished stopping it.
    pub is_running: bool,
}

impl Candidacy {
    /// Returns the upper 31 bits of the FNV-1a hash of a name. This is part of the wire format.
    pub fn hash(name: &str) -> u32 {
        let step = |hash: u32, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
        name.bytes().fold(0x811c_9dc5, step) >> 1
    }

    /// Returns a member's candidacies, or `None` if they do not fit beside its metadata.
    pub fn all_of(record: &Record) -> Option<impl Iterator<Item = Self>> {
        candidacies_of(record)
    }
}
