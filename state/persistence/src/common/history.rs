//! Decides whether a store still has the entries that a cursor or a backup has seen.
//!
//! A store cannot tell that its disk was rolled back while it was closed. So each *opening* adds an
//! entry to the list of histories, and a reader remembers the ID of the last entry. After a
//! rollback, the list lacks that ID, or has a later entry that starts before the reader's position.
//!
//! The ID of an opening has the low 32 bits of its history's ID.

use super::error::OpenError;
use super::identity::{History, random};

/// The number of histories that fit into the header of a log's segment.
pub(crate) const HISTORIES_MAX: usize = 121;
/// The number of openings that the header of a log retains.
pub(crate) const LOG_OPENINGS: usize = 96;
/// The same for rows, whose header is written with each commit.
pub(crate) const ROW_OPENINGS: usize = 32;

/// Returns whether two IDs belong to one history.
pub(crate) fn is_same(one: u64, other: u64) -> bool {
    one as u32 == other as u32
}

/// Records an opening at the position `first`. It starts a new history if `is_new` is set.
pub(crate) fn open(
    histories: &mut Vec<History>,
    (first, is_new): (u64, bool),
    openings_max: usize,
) -> Result<(), OpenError> {
    let id = match histories.last().filter(|_| !is_new) {
        Some(last) => random()? << 32 | u64::from(last.id as u32),
        None => random()?,
    };
    histories.push(History { id, first });
    loop {
        let is_opening = |at: &usize| is_same(histories[at - 1].id, histories[*at].id);
        let mut openings = (1..histories.len()).filter(is_opening);
        if openings.clone().count() <= openings_max && histories.len() <= HISTORIES_MAX {
            return Ok(());
        }
        let oldest = openings.next().filter(|at| at + 1 < histories.len());
        histories.remove(oldest.unwrap_or(0));
    }
}

/// Returns only the first entry of each history.
pub(crate) fn without_openings(histories: &[History]) -> Vec<History> {
    let mut histories = histories.to_vec();
    histories.dedup_by(|later, earlier| is_same(later.id, earlier.id));
    histories
}

/// Returns whether the store has the entries before `position` that a reader saw in the opening
/// `id`. An opening that is too old to be listed must precede all listed openings of its history.
pub(crate) fn has(histories: &[History], id: u64, position: u64) -> bool {
    let listed = histories.iter().position(|history| history.id == id);
    let start = || histories.iter().position(|history| is_same(history.id, id));
    let at = listed.or_else(|| start().filter(|at| at + 1 < histories.len()));
    at.is_some_and(|at| {
        histories[at + 1..]
            .iter()
            .all(|history| position <= history.first)
    })
}

/// Like [`has`], but returns `false` unless all openings since `id` are listed.
#[cfg(feature = "service-backup")]
pub(crate) fn proves(histories: &[History], id: u64, position: u64) -> bool {
    let mut recent = histories.iter().rev().take(ROW_OPENINGS);
    recent.any(|history| history.id == id) && has(histories, id, position)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_openings_are_forgotten_without_refusing_their_readers() {
        let mut histories = Vec::new();
        let mut seen = Vec::new();
        for first in 0..300 {
            open(&mut histories, (first * 10, first % 100 == 0), LOG_OPENINGS).unwrap();
            seen.push((histories.last().unwrap().id, first * 10 + 10));
        }
        assert_eq!(histories.len(), 3 + LOG_OPENINGS);
        assert_eq!(without_openings(&histories).len(), 3);
        assert!(seen.iter().all(|place| has(&histories, place.0, place.1)));
    }
}
