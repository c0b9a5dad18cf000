//! Entities that ask each other in their handlers, and so would wait for ever.
//!
//! Each handles one message at a time: if it waits for an answer of another one, which waits for an answer of the first, neither answers. Whoever asks in
//! the handler of an entity notes that here. The one who closes a circle gives up after a while, if it is still there: it may have been asked by somebody
//! who has his answer already, or who gets it from a third.
//!
//! The numbers are those of [guests](treewarden_runtime::plumbing::guest), which are different in the whole process; so circles through several kinds and
//! systems are found as well.

use std::collections::HashMap;
use std::sync::{LazyLock, Mutex};
use std::time::Duration;

use treewarden_base::sync::MutexExt;

/// How long the handler of an entity waits for others that may wait for it.
pub(crate) const PATIENCE: Duration = Duration::from_secs(10);
/// Longer circles are not looked for.
const LENGTH_MAX: usize = 1000;
/// Those who wait are in so many tables, so that they seldom meet.
const TABLES: usize = 64;

/// For whom each waits.
type Table = Mutex<HashMap<usize, Vec<usize>>>;

static WAITING: LazyLock<[Table; TABLES]> =
    LazyLock::new(|| std::array::from_fn(|_| Table::default()));

fn table(who: usize) -> &'static Table {
    // All numbers are odd.
    &WAITING[(who >> 1) % TABLES]
}

/// One waits for another, as long as this lives.
#[derive(Debug)]
pub(crate) struct Wait {
    who: usize,
    whom: usize,
}

impl Wait {
    pub(crate) fn begin(who: usize, whom: usize) -> Self {
        table(who).locked().entry(who).or_default().push(whom);
        Self { who, whom }
    }

    /// Whether whom it waits for waits for it, by however many others.
    pub(crate) fn is_in_circle(&self) -> bool {
        let mut found = vec![self.whom];
        let mut at = 0;
        while let Some(next) = found.get(at).copied() {
            if next == self.who {
                return true;
            }
            let waits_for = table(next).locked().get(&next).cloned();
            for whom in waits_for.unwrap_or_default() {
                if found.len() < LENGTH_MAX && !found.contains(&whom) {
                    found.push(whom);
                }
            }
            at += 1;
        }
        false
    }
}

impl Drop for Wait {
    fn drop(&mut self) {
        let mut table = table(self.who).locked();
        if let Some(waits_for) = table.get_mut(&self.who) {
            let at = waits_for.iter().position(|whom| *whom == self.whom);
            at.map(|at| waits_for.swap_remove(at));
            if waits_for.is_empty() {
                table.remove(&self.who);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_circle_is_there_as_long_as_each_in_it_waits() {
        let first = Wait::begin(101, 103);
        let _beside = Wait::begin(101, 109);
        let second = Wait::begin(103, 105);
        assert!(!first.is_in_circle() && !second.is_in_circle());
        let third = Wait::begin(105, 101);
        assert!(first.is_in_circle() && second.is_in_circle() && third.is_in_circle());
        drop(second);
        assert!(!third.is_in_circle());
        let again = Wait::begin(103, 105);
        assert!(again.is_in_circle());
    }
}
