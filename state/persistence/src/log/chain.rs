//! Determines which segments belong to the log. Sans-I/O.
//!
//! Each segment names its predecessor. Opening a log starts a new segment, and can be interrupted
//! at any step. There can therefore be segments that were created but never used, and segments that
//! should have been removed. Neither kind has acknowledged data.

use std::collections::BTreeMap;

use super::format::header::{Header, Unreadable};

/// A segment that was found.
#[derive(Clone, Debug)]
pub(super) struct Candidate {
    pub(super) header: Result<Header, Unreadable>,
    /// Whether a valid frame follows the header. Only such a segment counts as used.
    pub(super) is_used: bool,
    /// Whether nothing but zeros follows the header.
    pub(super) is_blank: bool,
}

/// The segments that belong to a log, and the stray ones.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Chain {
    /// The segments of the log, in order.
    pub(super) members: Vec<u64>,
    /// The other segments, which are to be removed.
    pub(super) strays: Vec<u64>,
    /// The segment before the first member, if there was one. It must have been retired.
    pub(super) missing: Option<u64>,
}

/// The number of a segment that has data, but no readable header.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct HeaderDamaged(pub(super) u64);

/// Follows the chain from the newest segment that was used.
pub(super) fn follow(found: &BTreeMap<u64, Candidate>) -> Result<Chain, HeaderDamaged> {
    let mut chain = Chain::default();
    let newest = found.iter().rev().find_map(|(&number, candidate)| {
        match (&candidate.header, candidate.is_used, candidate.is_blank) {
            (Ok(_), true, _) => Some(Ok(number)),
            // A header is durable before anything is written after it.
            (Err(_), _, false) => Some(Err(HeaderDamaged(number))),
            _ => None,
        }
    });
    let mut next = newest.transpose()?;
    while let Some(number) = next {
        let Some(candidate) = found.get(&number) else {
            chain.missing = Some(number);
            break;
        };
        let Ok(header) = &candidate.header else {
            return Err(HeaderDamaged(number));
        };
        chain.members.push(number);
        next = Some(header.previous).filter(|&previous| previous != 0 && previous < number);
    }
    chain.members.reverse();
    let is_stray = |number: &&u64| chain.members.binary_search(number).is_err();
    chain.strays = found.keys().filter(is_stray).copied().collect();
    Ok(chain)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::identity::StoreId;

    fn segment(number: u64, previous: u64, is_used: bool) -> (u64, Candidate) {
        let header = Header {
            format: 1,
            store: StoreId(1),
            segment: number,
            previous,
            position: 0,
            epoch: 1,
            oldest: 0,
            histories: Vec::new(),
        };
        let candidate = Candidate {
            header: Ok(header),
            is_used,
            is_blank: !is_used,
        };
        (number, candidate)
    }

    fn check(found: &[(u64, Candidate)], members: &[u64], strays: &[u64], missing: Option<u64>) {
        let found = found.iter().cloned().collect();
        let expected = Chain {
            members: members.to_vec(),
            strays: strays.to_vec(),
            missing,
        };
        assert_eq!(follow(&found), Ok(expected));
    }

    #[test]
    fn unused_segment_is_not_part_of_the_log() {
        check(&[], &[], &[], None);
        check(&[segment(1, 0, false)], &[], &[1], None);
        let left = [
            segment(1, 0, true),
            segment(2, 1, false),
            segment(3, 1, true),
        ];
        check(&left, &[1, 3], &[2], None);
    }

    #[test]
    fn a_missing_segment_is_noticed() {
        let found = [segment(3, 2, true), segment(4, 3, true)];
        check(&found, &[3, 4], &[], Some(2));
        let found = [segment(1, 0, true), segment(4, 3, true)];
        check(&found, &[4], &[1], Some(3));
    }

    #[test]
    fn segment_with_data_but_no_header_is_damaged() {
        let mut damaged = segment(2, 1, false).1;
        damaged.header = Err(Unreadable::Damaged);
        let mut found: BTreeMap<_, _> = [segment(1, 0, true), (2, damaged.clone())].into();
        assert!(follow(&found).is_ok());
        damaged.is_blank = false;
        found.insert(2, damaged);
        assert_eq!(follow(&found), Err(HeaderDamaged(2)));
    }
}
