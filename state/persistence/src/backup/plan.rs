//! Decides which parts of a log a backup run copies, and whether it may continue a backup.
//! Sans-I/O.

use super::manifest::{Kept, Manifest};
use crate::common::history;
use crate::common::history::{is_same, without_openings};
use crate::log::format::header::Header;
use crate::log::scan::Expected;
use crate::log::survey::start_of;

/// The action for one segment of the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// The backup already has the whole segment.
    Keep(Kept),
    /// The frames from `from` on are new. `known` is the part that the backup already has.
    Copy {
        from: Expected,
        known: Option<Kept>,
        /// The first position of the next segment, if there is one.
        bound: Option<u64>,
    },
}

/// The store and the backup have diverged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Diverged {
    /// The first position at which they differ.
    pub(super) position: u64,
}

/// Checks that the backup can continue with this store. The store must have the same entries as the
/// backup at the same positions.
pub(super) fn check_history(backup: &Manifest, newest: &Header) -> Result<(), Diverged> {
    let own = without_openings(&backup.histories);
    let store = without_openings(&newest.histories);
    let Some(last) = own.last() else {
        return Ok(());
    };
    let Some(at) = store.iter().position(|history| history == last) else {
        // The store lacks the backup's last history, so one of them continued without the other.
        let common = own.iter().zip(&store);
        let common = common.take_while(|(ours, theirs)| ours == theirs).count();
        let first = |histories: &[crate::History]| histories.get(common).map(|one| one.first);
        let position = first(&own).or(first(&store));
        return Err(Diverged {
            position: position.unwrap_or_default(),
        });
    };
    match store.get(at + 1) {
        Some(next) if next.first < backup.position() => Err(Diverged {
            position: next.first,
        }),
        _ => Ok(()),
    }
}

/// Returns whether the store was rolled back to before the opening that the backup has last seen.
pub(super) fn lacks_opening(backup: &Manifest, newest: &Header) -> bool {
    backup.histories.last().is_some_and(|last| {
        !newest.histories.contains(last)
            && !history::has(&newest.histories, last.id, backup.position())
    })
}

/// Checks that the backup's segments are the same as the store's segments with the same numbers.
///
/// A replica that takes over numbers its segments independently. The original store may have
/// started a segment with the same number without writing a new entry, which positions alone do not
/// reveal.
pub(super) fn check_segments(backup: &Manifest, store: &[Header]) -> Result<(), Diverged> {
    let (Some(last), Some(newest)) = (backup.histories.last(), store.last()) else {
        return Ok(());
    };
    let histories = without_openings(&newest.histories);
    let Some(at) = histories
        .iter()
        .position(|history| is_same(history.id, last.id))
    else {
        return Ok(());
    };
    let later = &histories[at + 1..];
    for header in store {
        if let Some(history) = without_openings(&header.histories).last()
            && later.contains(history)
            && backup.find(header.segment).is_some()
        {
            let position = history.first;
            return Err(Diverged { position });
        }
    }
    Ok(())
}

/// Returns the action for each segment of the store.
pub(super) fn steps(backup: &Manifest, store: &[Header]) -> Vec<Step> {
    let step = |(at, header): (usize, &Header)| {
        let bound = store.get(at + 1).map(|next| next.position);
        let known = backup.find(header.segment).copied();
        match known {
            // Any entries beyond the bound are void, because the next segment has those positions.
            Some(kept) if bound.is_some_and(|bound| kept.end.position >= bound) => Step::Keep(kept),
            Some(kept) => Step::Copy {
                from: kept.end,
                known,
                bound,
            },
            None => Step::Copy {
                from: start_of(header),
                known,
                bound,
            },
        }
    };
    store.iter().enumerate().map(step).collect()
}

/// Returns the segments that the backup has after a run: the older ones that the store has retired,
/// followed by those of the store.
pub(super) fn merge(backup: &Manifest, copied: &[Kept]) -> Vec<Kept> {
    let first = copied.first().map_or(u64::MAX, |first| first.segment);
    let older = backup.segments.iter().filter(|kept| kept.segment < first);
    older.chain(copied).copied().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::identity::{History, StoreId};

    const fn history(id: u64, first: u64) -> History {
        History { id, first }
    }

    fn header(segment: u64, position: u64, histories: &[History]) -> Header {
        Header {
            format: 1,
            store: StoreId(1),
            segment,
            previous: segment - 1,
            position,
            epoch: 1,
            oldest: 0,
            histories: histories.to_vec(),
        }
    }

    fn kept(segment: u64, first: u64, position: u64) -> Kept {
        Kept {
            segment,
            first,
            end: Expected {
                offset: 5000,
                position,
                previous: 9,
            },
            latest_ms: 0,
        }
    }

    fn backup(histories: &[History], segments: &[Kept]) -> Manifest {
        Manifest {
            segments: segments.to_vec(),
            ..Manifest::new(&header(1, 0, histories))
        }
    }

    #[test]
    fn only_new_data_is_copied() {
        let backup = backup(&[], &[kept(2, 10, 20), kept(3, 20, 25)]);
        let store = [header(2, 10, &[]), header(3, 20, &[]), header(4, 30, &[])];
        let [keep, go_on, begin] = steps(&backup, &store)[..] else {
            panic!("a step for each")
        };
        assert_eq!(keep, Step::Keep(kept(2, 10, 20)));
        assert!(matches!(go_on, Step::Copy { from, bound: Some(30), .. } if from.position == 25));
        assert!(
            matches!(begin, Step::Copy { from, known: None, bound: None } if from.position == 30)
        );
    }

    #[test]
    fn backup_keeps_retired_segments_and_drops_void_ones() {
        let backup = backup(&[], &[kept(1, 0, 10), kept(2, 10, 20), kept(3, 20, 20)]);
        let copied = [kept(2, 10, 20), kept(4, 20, 30)];
        let segments: Vec<u64> = merge(&backup, &copied).iter().map(|k| k.segment).collect();
        assert_eq!(segments, [1, 2, 4]);
    }

    #[test]
    fn diverged_store_is_refused() {
        let a = history(1, 0);
        let b = history(2, 15);
        let c = history(3, 12);
        let check = |backup_has: &[History], store_has: &[History]| {
            let backup = backup(backup_has, &[kept(1, 0, 15)]);
            check_history(&backup, &header(2, 20, store_has)).map_err(|error| error.position)
        };
        assert_eq!(check(&[a], &[a]), Ok(()));
        assert_eq!(check(&[a], &[a, b]), Ok(()), "it begins behind the backup");
        assert_eq!(check(&[a], &[a, c]), Err(12), "it went back");
        assert_eq!(check(&[a, b], &[a]), Err(15), "an earlier copy of it");
        assert_eq!(check(&[a, b], &[a, c]), Err(15));
        assert_eq!(check(&[b], &[b, history(4, 16)]), Ok(()));
    }
}
