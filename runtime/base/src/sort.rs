//! Stable sorts that share one compiled copy of the algorithm.
//!
//! The standard library compiles about fifty functions for each call of a sort. These functions
//! sort indexes through a `dyn` comparison instead. They allocate and are slower, so hot paths use
//! the standard sorts.

use std::cmp::Ordering;

/// Sorts like [`slice::sort`].
pub fn ascending<T: Ord>(items: &mut [T]) {
    by(items, T::cmp);
}

/// Sorts like [`slice::sort_by_key`].
pub fn by_key<T, K: Ord>(items: &mut [T], mut key: impl FnMut(&T) -> K) {
    by(items, |left, right| key(left).cmp(&key(right)));
}

/// Sorts like [`slice::sort_by`].
pub fn by<T>(items: &mut [T], mut compare: impl FnMut(&T, &T) -> Ordering) {
    let sources = sorted_indexes(items.len(), &mut |left, right| {
        compare(&items[left], &items[right])
    });
    permute(sources, &mut |left, right| items.swap(left, right));
}

fn sorted_indexes(length: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    let mut indexes: Vec<usize> = (0..length).collect();
    indexes.sort_by(|left, right| compare(*left, *right));
    indexes
}

/// Moves the item at `sources[index]` to `index`, one cycle of the permutation at a time.
fn permute(mut sources: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut index = start;
        loop {
            let source = std::mem::replace(&mut sources[index], index);
            if source == start {
                break;
            }
            swap(index, source);
            index = source;
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_short_sequence_is_sorted_like_the_stable_sort() {
        for length in 0..=6 {
            for number in 0..4_u32.pow(length) {
                let digit = |place| (number / 4_u32.pow(place) % 4, place);
                let mut items: Vec<_> = (0..length).map(digit).collect();
                let mut expected = items.clone();
                expected.sort_by_key(|(key, _)| *key);
                super::by_key(&mut items, |(key, _)| *key);
                assert_eq!(items, expected);
            }
        }
    }
}
