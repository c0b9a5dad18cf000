//! Finds cycles of actors that wait for each other. This module has no side effects.

use std::collections::{HashMap, HashSet};

/// An actor whose handler waits for capacity in another actor's mailbox.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Wait {
    pub(super) who: usize,
    pub(super) target: usize,
}

/// Returns cycles among `waits`, which must be ordered by start time.
///
/// Each cycle lists indices into `waits` in cycle order, starting with the wait that closed it. No
/// actor appears in two cycles: if cycles overlap, the others are found after the first is broken.
/// If any cycle exists, at least one is returned.
pub(super) fn cycles(waits: &[Wait]) -> Vec<Vec<usize>> {
    let mut waits_of: HashMap<usize, Vec<usize>> = HashMap::new();
    for (index, wait) in waits.iter().enumerate() {
        waits_of.entry(wait.who).or_default().push(index);
    }

    // This is a depth-first search with an explicit stack, because a chain can be very long.
    let mut cycles = Vec::new();
    // An actor is done once all its waits were tried, or it was on a path that led to a cycle.
    let mut done = HashSet::new();
    for first in waits {
        let mut path = Path::default();
        path.enter(first.who);
        while let Some(&(who, tried)) = path.steps.last() {
            let next = waits_of.get(&who).and_then(|waits| waits.get(tried));
            let Some(&index) = next.filter(|_| !done.contains(&who)) else {
                path.leave();
                done.insert(who);
                continue;
            };

            path.step(index);
            let target = waits[index].target;
            match path.positions.get(&target) {
                Some(&position) => {
                    cycles.push(from_youngest(path.waits[position..].to_vec()));
                    // This ends the search along the whole path, so no actor is in two cycles.
                    done.extend(path.positions.keys());
                }
                None => path.enter(target),
            }
        }
    }
    cycles
}

/// The current path of the depth-first search.
#[derive(Default)]
struct Path {
    /// Each actor on the path, and the number of its waits that have been tried.
    steps: Vec<(usize, usize)>,
    /// The most recently tried wait of each actor on the path.
    waits: Vec<usize>,
    positions: HashMap<usize, usize>,
}

impl Path {
    fn enter(&mut self, who: usize) {
        self.positions.insert(who, self.steps.len());
        self.steps.push((who, 0));
    }

    fn step(&mut self, wait: usize) {
        if let Some((_, tried)) = self.steps.last_mut() {
            *tried += 1;
        }
        self.waits.truncate(self.steps.len() - 1);
        self.waits.push(wait);
    }

    fn leave(&mut self) {
        if let Some((who, _)) = self.steps.pop() {
            self.positions.remove(&who);
        }
    }
}

fn from_youngest(mut cycle: Vec<usize>) -> Vec<usize> {
    let youngest = cycle.iter().enumerate().max_by_key(|(_, wait)| **wait);
    let at = youngest.map_or(0, |(at, _)| at);
    cycle.rotate_left(at);
    cycle
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::hash::mix;

    fn waits(pairs: &[(usize, usize)]) -> Vec<Wait> {
        let wait = |&(who, target)| Wait { who, target };
        pairs.iter().map(wait).collect()
    }

    #[test]
    fn cycle_of_any_length_is_found_starting_at_its_newest_wait() {
        assert_eq!(cycles(&waits(&[(1, 2), (2, 1)])), [[1, 0]]);
        let long: Vec<_> = (0..10_000).map(|who| (who, (who + 1) % 10_000)).collect();
        let found = cycles(&waits(&long));
        assert_eq!(
            (found.len(), found[0].len(), found[0][0]),
            (1, 10_000, 9_999)
        );
        // A cycle with an incoming edge, an outgoing edge and an unrelated wait.
        let found = cycles(&waits(&[(7, 1), (1, 9), (1, 2), (3, 1), (2, 3), (8, 9)]));
        assert_eq!(found, [[4, 3, 2]]);
    }

    #[test]
    fn only_real_cycles_are_found_and_breaking_them_leaves_none() {
        for seed in 0..300_u64 {
            let mut random = (1..).map(|turn| mix(mix(seed) ^ turn) as usize);
            let mut draw = |below: usize| random.next().expect("there is no end") % below;
            let actors = 2 + draw(12);
            let count = draw(25);
            let mut left: Vec<_> = (0..count)
                .map(|_| (draw(actors), draw(actors)))
                .filter(|(who, target)| who != target)
                .collect();
            while !is_without_circles(left.clone()) {
                let found = cycles(&waits(&left));
                assert!(!found.is_empty(), "seed {seed}: {left:?}");
                let mut seen = HashSet::new();
                for cycle in &found {
                    for (position, &wait) in cycle.iter().enumerate() {
                        let next = cycle[(position + 1) % cycle.len()];
                        assert_eq!(left[wait].1, left[next].0, "seed {seed}");
                        assert!(seen.insert(left[wait].0), "seed {seed}: in two cycles");
                    }
                }
                let broken: HashSet<_> = found.iter().map(|cycle| cycle[0]).collect();
                let mut index = 0..;
                left.retain(|_| !broken.contains(&index.next().expect("there is no end")));
            }
            assert_eq!(cycles(&waits(&left)), Vec::<Vec<usize>>::new());
        }
    }

    /// Checks for cycles by repeatedly removing every wait whose target is not itself waiting.
    fn is_without_circles(mut left: Vec<(usize, usize)>) -> bool {
        loop {
            let waiting: HashSet<_> = left.iter().map(|(who, _)| *who).collect();
            let before = left.len();
            left.retain(|(_, target)| waiting.contains(target));
            if left.len() == before {
                return left.is_empty();
            }
        }
    }
}
