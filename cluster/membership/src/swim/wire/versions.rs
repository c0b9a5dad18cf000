//! Protocol version negotiation.
//!
//! Every packet states its own version and the versions that its sender reads. A record states the
//! supported versions too, so they are known for members that have not been contacted directly. A
//! sender uses the newest version that the receiver reads, or its own oldest version if the
//! receiver is unknown. Members of two versions can therefore coexist, and the newer version's
//! features are used among the members that support them.

use super::PacketError;
use super::{VERSION_MAX, VERSION_MIN};

/// An inclusive range of protocol versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Versions {
    oldest: u8,
    newest: u8,
}

impl Versions {
    /// Only the first version. It is assumed for a member that announces no versions.
    pub const FIRST: Self = Self {
        oldest: 1,
        newest: 1,
    };

    /// The versions that this build reads and writes.
    pub const SUPPORTED: Self = Self {
        oldest: VERSION_MIN,
        newest: VERSION_MAX,
    };

    /// Returns the oldest version.
    pub fn oldest(self) -> u8 {
        self.oldest
    }

    /// Returns the newest version.
    pub fn newest(self) -> u8 {
        self.newest
    }

    /// Returns whether `version` is in the range.
    pub fn contain(self, version: u8) -> bool {
        (self.oldest..=self.newest).contains(&version)
    }

    /// Returns the newest version that is in both this range and `theirs`.
    ///
    /// Without a common version, the members cannot communicate. The result is then the nearest
    /// version, whose packets the peer rejects and counts.
    pub fn to_speak_with(self, theirs: Self) -> u8 {
        self.newest.min(theirs.newest).max(self.oldest)
    }

    pub(super) fn to_byte(self) -> u8 {
        self.oldest << 4 | self.newest
    }

    pub(super) fn from_byte(byte: u8) -> Result<Self, PacketError> {
        let oldest = byte >> 4;
        let newest = byte & 0x0f;
        if oldest == 0 || oldest > newest {
            return Err(PacketError::Value);
        }
        Ok(Self { oldest, newest })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_members_speak_the_newest_version_that_both_read() {
        let check = |ours: (u8, u8), theirs: (u8, u8), expected| {
            let range = |(oldest, newest)| Versions { oldest, newest };
            assert_eq!(
                range(ours).to_speak_with(range(theirs)),
                expected,
                "{ours:?} to {theirs:?}"
            );
        };
        check((1, 2), (1, 2), 2);
        check((1, 2), (1, 1), 1);
        check((1, 1), (1, 2), 1);
        check((1, 2), (2, 5), 2);
        check((2, 3), (1, 1), 2); // The peer rejects this version.
        check((1, 1), (2, 3), 1); // The peer rejects this version.
    }

    #[test]
    fn valid_range_round_trips_and_invalid_byte_is_rejected() {
        for byte in 0..=u8::MAX {
            match Versions::from_byte(byte) {
                Ok(range) => assert_eq!(range.to_byte(), byte),
                Err(error) => {
                    assert_eq!(error, PacketError::Value);
                    assert!(byte >> 4 == 0 || byte >> 4 > byte & 0x0f, "{byte:x}");
                }
            }
        }
    }
}
