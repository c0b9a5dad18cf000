//! Decides which segment to retire next. Sans-I/O.
//!
//! Segments are retired whole, oldest first. Their live data is first copied to the end of the log.
//! That costs writes, so it happens only when the log is more than twice as long as its live data.
//! Compaction therefore writes at most as many bytes as the new appends do.

/// A finished segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Census {
    pub(crate) segment: u32,
    pub(crate) bytes: u64,
    /// The size of its live data, in bytes.
    pub(crate) needed: u64,
}

/// Copying live data pays only if there are more finished segments than this.
const SEGMENTS_MIN: usize = 2;

/// Returns the segment to retire, if any. `finished` is sorted oldest first. A reader of the log's
/// files needs the segments from `held` on.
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

    /// Checks the decision for segments of 100 bytes, with these numbers of live bytes.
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
    fn segment_without_live_data_is_retired_at_once() {
        check(&[], None, None);
        check(&[0], None, Some(1));
        check(&[0, 90], None, Some(1));
        check(&[1, 0], None, None);
    }

    #[test]
    fn live_data_is_copied_once_half_of_the_log_is_garbage() {
        check(&[90, 0, 0], None, Some(1));
        check(&[90, 50, 20], None, None);
        check(&[90, 0, 0, 0], Some(1), None);
        check(&[90, 0, 0, 0], Some(2), Some(1));
    }
}
