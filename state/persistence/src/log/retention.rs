//! Which segment goes next. Decides, and changes nothing.
//!
//! Segments go as a whole, the oldest first. What is still needed of one is written again at the end of the log before. That costs writing, so it is
//! done only when the log is more than twice as long as what is needed of it: then at most as much is written again as is written anew.

/// A finished segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Census {
    pub(crate) segment: u32,
    pub(crate) bytes: u64,
    /// What some journal still needs of it.
    pub(crate) needed: u64,
}

/// Fewer finished segments than this are never worth the writing.
const SEGMENTS_MIN: usize = 2;

/// The segment to go, if one should. `finished` begins with the oldest; those from `held` on are needed by somebody who reads the log itself.
pub(crate) fn next_to_go(finished: &[Census], held: Option<u32>) -> Option<u32> {
    let oldest = finished.first()?;
    if held.is_some_and(|held| held <= oldest.segment) {
        return None;
    }
    let bytes: u64 = finished.iter().map(|census| census.bytes).sum();
    let needed: u64 = finished.iter().map(|census| census.needed).sum();
    let is_worth_it = finished.len() > SEGMENTS_MIN && bytes > 2 * needed;
    (oldest.needed == 0 || is_worth_it).then_some(oldest.segment)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Segments of 100 bytes, of which so many are needed.
    fn check(needed: &[u64], held: Option<u32>, expected: Option<u32>) {
        let segments = needed.iter().zip(1..);
        let finished: Vec<Census> = segments
            .map(|(&needed, segment)| Census {
                segment,
                bytes: 100,
                needed,
            })
            .collect();
        assert_eq!(next_to_go(&finished, held), expected, "{needed:?}");
    }

    #[test]
    fn a_segment_that_nobody_needs_goes_at_once() {
        check(&[], None, None);
        check(&[0], None, Some(1));
        check(&[0, 90], None, Some(1));
        check(&[1, 0], None, None);
    }

    #[test]
    fn what_is_needed_is_written_again_when_half_of_the_log_is_not() {
        check(&[90, 0, 0], None, Some(1));
        check(&[90, 50, 20], None, None);
        check(&[90, 0, 0, 0], Some(1), None);
        check(&[90, 0, 0, 0], Some(2), Some(1));
    }
}
