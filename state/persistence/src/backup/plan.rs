//! What a backup copies, and which part of a backup a moment needs. Decides, and touches no file.

use super::manifest::{Kept, Manifest};
use crate::log::format::header::Header;
use crate::log::scan::Expected;
use crate::log::survey::start_of;

/// What happens to one segment of the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// The backup has all of it.
    Keep(Kept),
    /// What follows this place is new. `known` is what the backup has already.
    Copy {
        from: Expected,
        known: Option<Kept>,
        /// Where the next segment begins, if there is one.
        bound: Option<u64>,
    },
}

/// The store went another way than the backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Diverged {
    /// From which position on.
    pub(super) position: u64,
}

/// Whether a backup can go on with this store: what the backup has must be what the store has at the same positions.
pub(super) fn check_history(backup: &Manifest, newest: &Header) -> Result<(), Diverged> {
    let Some(last) = backup.histories.last() else {
        return Ok(());
    };
    let store = &newest.histories;
    let Some(at) = store.iter().position(|history| history == last) else {
        // Either one went on without the other.
        let common = backup.histories.iter().zip(store);
        let common = common.take_while(|(ours, theirs)| ours == theirs).count();
        let first = |histories: &[crate::History]| histories.get(common).map(|one| one.first);
        let position = first(&backup.histories).or(first(store));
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

/// Whether the segments that the backup has are those of the store with the same numbers. A copy that takes over numbers its segments by itself, and
/// the original may have begun one of that number without writing anything new: positions do not show that.
pub(super) fn check_segments(backup: &Manifest, store: &[Header]) -> Result<(), Diverged> {
    let (Some(last), Some(newest)) = (backup.histories.last(), store.last()) else {
        return Ok(());
    };
    let Some(at) = newest.histories.iter().position(|history| history == last) else {
        return Ok(());
    };
    let later = &newest.histories[at + 1..];
    for header in store {
        if let Some(history) = header.histories.last()
            && later.contains(history)
            && backup.find(header.segment).is_some()
        {
            let position = history.first;
            return Err(Diverged { position });
        }
    }
    Ok(())
}

/// What to do for each segment of the store.
pub(super) fn steps(backup: &Manifest, store: &[Header]) -> Vec<Step> {
    let step = |(at, header): (usize, &Header)| {
        let bound = store.get(at + 1).map(|next| next.position);
        let known = backup.find(header.segment).copied();
        match known {
            // What it has beyond the bound is void: the next segment has it.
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

/// The segments that the backup has afterwards: older ones that the store needs no more, and those of the store.
pub(super) fn merge(backup: &Manifest, copied: &[Kept]) -> Vec<Kept> {
    let first = copied.first().map_or(u64::MAX, |first| first.segment);
    let older = backup.segments.iter().filter(|kept| kept.segment < first);
    older.chain(copied).copied().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::{History, StoreId};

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
    fn only_what_is_new_is_copied() {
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
    fn a_backup_keeps_what_the_store_has_deleted_and_drops_what_is_void() {
        let backup = backup(&[], &[kept(1, 0, 10), kept(2, 10, 20), kept(3, 20, 20)]);
        let copied = [kept(2, 10, 20), kept(4, 20, 30)];
        let segments: Vec<u64> = merge(&backup, &copied).iter().map(|k| k.segment).collect();
        assert_eq!(segments, [1, 2, 4]);
    }

    #[test]
    fn a_store_that_went_another_way_is_refused() {
        let (a, b, c) = (history(1, 0), history(2, 15), history(3, 12));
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
