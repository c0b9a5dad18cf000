//! Ordered maps and sets in sorted vectors, for collections with a small bound.
//!
//! The standard library compiles one to two hundred functions for each type of `BTreeMap`. These
//! types need a fraction of that, and have the same methods, order and serialized form.
//!
//! An insertion or a removal takes linear time. Use them where the number of nodes, ranges or
//! registered names bounds the length, and a `BTreeMap` where it grows with the data or the load.

mod map;
#[cfg(feature = "serde")]
mod serialize;
mod set;
#[cfg(test)]
mod tests;

use std::borrow::Borrow;
use std::cmp::Ordering;

pub use self::map::{Entry, Pairs, SortedMap};
pub use self::set::SortedSet;

/// Returns the index of `wanted`, or the index at which it belongs.
fn search<K: Borrow<Q>, Q: Ord + ?Sized>(keys: &[K], wanted: &Q) -> Result<usize, usize> {
    let mut low = 0;
    let mut high = keys.len();
    while low < high {
        let middle = low + (high - low) / 2;
        match keys[middle].borrow().cmp(wanted) {
            Ordering::Less => low = middle + 1,
            Ordering::Equal => return Ok(middle),
            Ordering::Greater => high = middle,
        }
    }
    Err(low)
}
