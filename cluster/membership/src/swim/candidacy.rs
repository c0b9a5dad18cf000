//! The singletons for which a member is a candidate, as its record publishes them.

use std::net::SocketAddr;

use super::machine::check_record;
use super::metadata::{Metadata, MetadataError, Record};
use super::wire::{Versions, candidacies_of, trailing_bytes};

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

    /// Returns a member's candidacies, or `None` if its record has no list of them.
    pub fn all_of(record: &Record) -> Option<impl Iterator<Item = Self>> {
        candidacies_of(record)
    }

    /// Checks that the metadata leaves room for `count` candidacies and `spare` further bytes, however
    /// the epoch and the record's version grow.
    pub(crate) fn check_room(
        addr: SocketAddr,
        metadata: &Metadata,
        count: usize,
        spare: usize,
    ) -> Result<(), MetadataError> {
        let any = Self {
            singleton: 0,
            is_running: false,
        };
        let list = trailing_bytes(u64::MAX, Some(&vec![any; count]));
        check_record(&Record {
            version: u64::MAX,
            addr,
            metadata: metadata.clone(),
            versions: Versions::SUPPORTED,
            unknown: vec![0; list.len() + spare].into(),
        })
    }
}
