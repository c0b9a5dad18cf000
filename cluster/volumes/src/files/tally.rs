//! Decides which bytes replace a block that failed verification (sans-I/O).
//!
//! If the block has a checksum, any bytes that match it are right. Otherwise the bytes must have
//! passed verification on another replica, or be identical on a majority of the replicas.

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::SharedBytes;

use super::checksums::{Block, Check};

/// What a replica has of a range of a file. Sent to other nodes: add new variants at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Offer {
    /// The replica lacks the range, or the range is damaged there.
    Nothing,
    /// The bytes match the replica's checksums.
    Verified(SharedBytes),
    /// The replica has no checksum for some of the bytes.
    Unconfirmed(SharedBytes),
}

/// The offers for one block so far.
pub(crate) struct Tally {
    block: Block,
    replicas: usize,
    votes: Vec<SharedBytes>,
}

impl Tally {
    pub(crate) fn new(block: Block, replicas: usize) -> Self {
        let votes = Vec::new();
        Self {
            block,
            replicas,
            votes,
        }
    }

    /// Counts the offer of one replica, and returns the right bytes once they are known.
    pub(crate) fn add(&mut self, offer: Offer) -> Option<SharedBytes> {
        let (bytes, is_verified) = match offer {
            Offer::Nothing => return None,
            Offer::Verified(bytes) => (bytes, true),
            Offer::Unconfirmed(bytes) => (bytes, false),
        };
        if bytes.len() != self.block.length() {
            return None;
        }
        if self.block.check.is_crc() {
            return (Check::of(&bytes) == self.block.check).then_some(bytes);
        }
        self.votes.push(bytes.clone());
        let equal = self.votes.iter().filter(|vote| **vote == bytes).count();
        (is_verified || 2 * equal > self.replicas).then_some(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tally(check: Check) -> Tally {
        let start = 0;
        let end = 4;
        Tally::new(Block { start, end, check }, 3)
    }

    fn bytes(text: &'static str) -> SharedBytes {
        text.as_bytes().into()
    }

    #[test]
    fn a_checksum_decides_against_any_number_of_replicas() {
        let mut tally = tally(Check::of(b"good"));
        assert_eq!(tally.add(Offer::Verified(bytes("evil"))), None);
        assert_eq!(tally.add(Offer::Verified(bytes("evil"))), None);
        let chosen = tally.add(Offer::Unconfirmed(bytes("good")));
        assert_eq!(chosen, Some(bytes("good")));
    }

    #[test]
    fn without_any_checksum_a_majority_decides() {
        let mut tally = tally(Check::Unconfirmed);
        assert_eq!(tally.add(Offer::Unconfirmed(bytes("evil"))), None);
        assert_eq!(tally.add(Offer::Unconfirmed(bytes("good"))), None);
        let chosen = tally.add(Offer::Unconfirmed(bytes("good")));
        assert_eq!(chosen, Some(bytes("good")));
    }

    #[test]
    fn one_verified_offer_of_the_right_length_replaces_a_lost_block() {
        let mut tally = tally(Check::Lost);
        assert_eq!(tally.add(Offer::Nothing), None);
        assert_eq!(tally.add(Offer::Verified(bytes("goo"))), None);
        let chosen = tally.add(Offer::Verified(bytes("good")));
        assert_eq!(chosen, Some(bytes("good")));
    }
}
