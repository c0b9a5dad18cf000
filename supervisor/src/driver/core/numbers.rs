//! An index from the number at the end of a dynamic child's path to its key. Lookups stay cheap
//! with any number of children.
//!
//! Numbers are assigned in order and never reused, so they are stored in pages that are allocated
//! and freed whole. This costs little more than one key per child, and no table is copied on
//! growth.

use core::fmt::NumBuffer;
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::machine::ChildKey;

/// The number of entries in a page.
const PAGE: u64 = 64;

/// A paged map from child numbers to keys. See the [module](self).
#[derive(Default)]
pub(super) struct Numbers {
    pages: BTreeMap<u64, Box<Page>>,
}

struct Page {
    taken: u32,
    children: [Option<ChildKey>; PAGE as usize],
}

impl Numbers {
    pub(super) fn insert(&mut self, number: u64, child: ChildKey) {
        let page = self.pages.entry(number / PAGE).or_insert_with(|| {
            Box::new(Page {
                taken: 0,
                children: [None; PAGE as usize],
            })
        });
        let before = page.children[(number % PAGE) as usize].replace(child);
        page.taken += u32::from(before.is_none());
    }

    pub(super) fn get(&self, number: u64) -> Option<ChildKey> {
        self.pages.get(&(number / PAGE))?.children[(number % PAGE) as usize]
    }

    pub(super) fn remove(&mut self, number: u64) {
        let Some(page) = self.pages.get_mut(&(number / PAGE)) else {
            return;
        };
        let before = page.children[(number % PAGE) as usize].take();
        page.taken -= u32::from(before.is_some());
        if page.taken == 0 {
            self.pages.remove(&(number / PAGE));
        }
    }
}

/// Joins the parts of a path or an ID, and appends `#` and the number. It avoids `format!`, because
/// millions of children may be started.
pub(super) fn numbered(parts: &[&str], number: u64) -> Arc<str> {
    let mut buffer = NumBuffer::new();
    let digits = number.format_into(&mut buffer);
    let length: usize = parts.iter().map(|part| part.len()).sum();

    let mut text = String::with_capacity(length + 1 + digits.len());
    text.extend(parts.iter().copied());
    text.push('#');
    text.push_str(digits);
    text.into()
}

/// The number at the end of the path of a dynamic child.
pub(super) fn number_in(path: &str) -> Option<u64> {
    path.rsplit_once('#')?.1.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::{ChildSpec, Flags, Machine, Strategy};

    #[test]
    fn the_path_of_a_dynamic_child_ends_with_its_number() {
        for number in [0, 7, 10, u64::MAX, 1_000_000] {
            let path = numbered(&["/app/workers", "/", "w"], number);
            assert_eq!(*path, *format!("/app/workers/w#{number}"));
            assert_eq!(number_in(&path), Some(number));
        }
    }

    #[test]
    fn numbers_map_to_keys_and_empty_pages_are_freed() {
        let mut machine =
            Machine::<(), treewarden_runtime::ExitReason>::new(Flags::new(Strategy::Dynamic), 0);
        let mut numbers = Numbers::default();
        let add = |_| {
            machine
                .add(ChildSpec::worker("a"), ())
                .expect("ids need not differ")
        };
        let keys: Vec<_> = (0..3 * PAGE).map(add).collect();
        for (number, key) in keys.iter().enumerate() {
            numbers.insert(number as u64 + 1, *key);
        }
        for (number, key) in keys.iter().enumerate() {
            assert_eq!(numbers.get(number as u64 + 1), Some(*key));
            numbers.remove(number as u64 + 1);
            numbers.remove(number as u64 + 1);
            assert_eq!(numbers.get(number as u64 + 1), None);
        }
        assert!(numbers.pages.is_empty());
    }
}
