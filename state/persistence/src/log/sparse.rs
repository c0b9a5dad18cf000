//! [`Sparse`]: an ordered map for keys that are mostly consecutive.
//!
//! It is nearly as compact as a vector while few keys are missing, and its memory shrinks with the
//! number of values.

use std::collections::BTreeMap;

const PAGE: u64 = u64::BITS as u64;

#[derive(Clone, Debug)]
pub(super) struct Sparse<T> {
    pages: BTreeMap<u64, Page<T>>,
}

/// The values of 64 consecutive keys. A page is never empty.
#[derive(Clone, Debug)]
struct Page<T> {
    /// One bit for each key that has a value.
    present: u64,
    values: Vec<T>,
}

impl<T> Default for Sparse<T> {
    fn default() -> Self {
        Self {
            pages: BTreeMap::new(),
        }
    }
}

impl<T> Page<T> {
    /// Returns the index of the value of `key`, or the index at which it would be inserted.
    fn search(&self, key: u64) -> Result<usize, usize> {
        let at = (self.present & (bit(key) - 1)).count_ones() as usize;
        match self.present & bit(key) {
            0 => Err(at),
            _ => Ok(at),
        }
    }
}

fn bit(key: u64) -> u64 {
    1 << (key % PAGE)
}

impl<T> Sparse<T> {
    pub(super) fn get(&self, key: u64) -> Option<&T> {
        let page = self.pages.get(&(key / PAGE))?;
        page.values.get(page.search(key).ok()?)
    }

    pub(super) fn get_mut(&mut self, key: u64) -> Option<&mut T> {
        let page = self.pages.get_mut(&(key / PAGE))?;
        let at = page.search(key).ok()?;
        page.values.get_mut(at)
    }

    pub(super) fn get_or_insert_with(&mut self, key: u64, new: impl FnOnce() -> T) -> &mut T {
        let page = self.pages.entry(key / PAGE).or_insert_with(|| Page {
            present: 0,
            values: Vec::with_capacity(1),
        });
        let at = page.search(key).unwrap_or_else(|at| {
            page.present |= bit(key);
            page.values.insert(at, new());
            at
        });
        &mut page.values[at]
    }

    pub(super) fn remove(&mut self, key: u64) -> Option<T> {
        let page = self.pages.get_mut(&(key / PAGE))?;
        let value = page.values.remove(page.search(key).ok()?);
        page.present &= !bit(key);
        if page.values.is_empty() {
            self.pages.remove(&(key / PAGE));
        } else if page.values.len() <= page.values.capacity() / 4 {
            page.values.shrink_to_fit();
        }
        Some(value)
    }

    /// Returns the keys from `first` on with their values, in ascending order.
    pub(super) fn iter_from(&self, first: u64) -> impl Iterator<Item = (u64, &T)> {
        let all = self.pages.range(first / PAGE..).flat_map(|(number, page)| {
            let keys = (0..PAGE).map(move |at| number * PAGE + at);
            keys.filter(|key| page.present & bit(*key) != 0)
                .zip(&page.values)
        });
        all.skip_while(move |(key, _)| *key < first)
    }

    /// Returns the number of values for which memory is allocated.
    #[cfg(test)]
    pub(super) fn capacity(&self) -> usize {
        self.pages.values().map(|page| page.values.capacity()).sum()
    }
}

#[cfg(test)]
mod tests {
    use treewarden_test_support::seeds::{Random, for_seeds};

    use super::*;

    #[test]
    fn sparse_map_behaves_like_an_ordered_map_and_shrinks() {
        for_seeds(20, |seed| {
            let mut random = Random::new(seed);
            let mut sparse = Sparse::default();
            let mut model = BTreeMap::new();
            for step in 0..1000 {
                let key = random.below(200) + (random.below(2) << 40);
                assert_eq!(sparse.get(key), model.get(&key));
                if random.below(1000) < step {
                    assert_eq!(sparse.remove(key), model.remove(&key));
                } else {
                    sparse.get_or_insert_with(key, || step);
                    model.entry(key).or_insert(step);
                }
                if step % 50 == 0 {
                    let expected = model.range(key..).map(|(key, value)| (*key, value));
                    assert!(sparse.iter_from(key).eq(expected));
                    assert!(sparse.capacity() <= 4 * model.len());
                }
            }
        });
    }
}
