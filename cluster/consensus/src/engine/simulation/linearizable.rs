//! Checks that the history of a key is linearizable.
//!
//! This is the search of Wing and Gong with Lowe's memoization. It tries each operation that may
//! come next, and never revisits a set of finished operations with the same value.

use std::collections::{BTreeMap, HashSet};
use std::fmt;
use std::time::Duration;

use crate::state::Expected;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// Each put has a unique value.
    Put {
        value: u64,
        expected: Expected,
    },
    Delete {
        expected: Expected,
    },
    Read,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Seen {
    /// There was no response. The operation may take effect at any later time.
    Nothing,
    Written(u64),
    /// The precondition failed, because the key had this revision.
    Changed(Option<u64>),
    /// A value and its revision.
    Value(Option<(u64, u64)>),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Operation {
    pub(super) client: usize,
    pub(super) invoked: Duration,
    pub(super) returned: Option<Duration>,
    pub(super) action: Action,
    pub(super) seen: Seen,
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            client,
            invoked,
            returned,
            action,
            seen,
        } = self;
        write!(f, "{client}: {invoked:.3?} to ")?;
        match returned {
            Some(returned) => write!(f, "{returned:.3?}")?,
            None => f.write_str("?")?,
        }
        write!(f, " {action:?} -> {seen:?}")
    }
}

struct Search<'o> {
    /// The operations, ordered by their invocation time.
    operations: &'o [Operation],
    /// The revision of each value, if a client has seen it.
    revisions: BTreeMap<u64, u64>,
    tried: HashSet<(Vec<u64>, Option<u64>)>,
}

/// Checks that some order of the operations on one key respects their times and explains all their
/// results. The error describes the violation.
pub(super) fn check(operations: &[Operation]) -> Result<(), String> {
    let mut sorted = operations.to_vec();
    sorted.sort_by_key(|operation| operation.invoked);

    // Each put has a unique value, so all clients must have seen it with the same revision.
    let mut revisions = BTreeMap::new();
    for operation in &sorted {
        let (value, revision) = match (operation.action, operation.seen) {
            (Action::Put { value, .. }, Seen::Written(revision)) => (value, revision),
            (_, Seen::Value(Some(found))) => found,
            _ => continue,
        };
        if revisions
            .insert(value, revision)
            .is_some_and(|other| other != revision)
        {
            return Err(format!("value {value} has two revisions"));
        }
    }

    let mut search = Search {
        operations: &sorted,
        revisions,
        tried: HashSet::new(),
    };

    // `done` is a bit set of the operations that have been ordered. The key starts out absent.
    let mut done = vec![0; sorted.len().div_ceil(64)];
    if search.explains(&mut done, None) {
        return Ok(());
    }

    let lines = sorted.iter().map(|operation| format!("\n  {operation}"));
    Err(format!(
        "no order explains this:{}",
        lines.collect::<String>()
    ))
}

impl Search<'_> {
    /// Returns whether the remaining operations can be linearized after `done`, starting from
    /// `value`.
    fn explains(&mut self, done: &mut Vec<u64>, value: Option<u64>) -> bool {
        let is_done = |done: &[u64], place: usize| done[place / 64] >> (place % 64) & 1 == 1;
        let rest = (0..self.operations.len()).filter(|&place| !is_done(done, place));
        let first_end = rest
            .filter_map(|place| self.operations[place].returned)
            .min();
        let Some(first_end) = first_end else {
            return true;
        };
        for place in 0..self.operations.len() {
            let operation = self.operations[place];
            // An operation that was invoked after another one returned must come after it.
            if operation.invoked > first_end {
                break;
            }
            if is_done(done, place) {
                continue;
            }
            let Some(next) = self.step(operation, value) else {
                continue;
            };
            done[place / 64] |= 1 << (place % 64);
            if self.tried.insert((done.clone(), next)) && self.explains(done, next) {
                return true;
            }
            done[place / 64] &= !(1 << (place % 64));
        }
        false
    }

    /// Returns the value after an operation, or `None` if its observed result is impossible. In
    /// `value` and inside the result, `None` is an absent key.
    fn step(&self, operation: Operation, value: Option<u64>) -> Option<Option<u64>> {
        let (expected, next) = match operation.action {
            Action::Read => {
                let Seen::Value(seen) = operation.seen else {
                    return None;
                };
                return (seen.map(|(seen, _)| seen) == value).then_some(value);
            }
            Action::Put {
                value: next,
                expected,
            } => (expected, Some(next)),
            Action::Delete { expected } => (expected, None),
        };

        // The outer `None` is an absent key, and the inner one a revision that no client has seen.
        let revision = value.map(|value| self.revisions.get(&value).copied());
        let is_met = match expected {
            Expected::Any => true,
            Expected::Absent => value.is_none(),
            Expected::Revision(expected) => revision == Some(Some(expected)),
        };

        let is_possible = match operation.seen {
            // Any outcome is possible without a response. `explains` covers the case that the
            // request never arrived, because it need not order such an operation.
            Seen::Nothing => true,
            Seen::Written(_) => is_met,
            Seen::Changed(None) => !is_met && value.is_none(),
            // An unknown revision may belong to a write whose reply was lost.
            Seen::Changed(Some(seen)) => {
                let is_known = || self.revisions.values().any(|known| *known == seen);
                !is_met
                    && match revision {
                        None => false,
                        Some(Some(revision)) => revision == seen,
                        Some(None) => !is_known(),
                    }
            }
            // Only a read returns a value, and reads were handled above.
            Seen::Value(_) => false,
        };
        is_possible.then_some(if is_met { next } else { value })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn operation(times: (u64, Option<u64>), action: Action, seen: Seen) -> Operation {
        Operation {
            client: 0,
            invoked: Duration::from_secs(times.0),
            returned: times.1.map(Duration::from_secs),
            action,
            seen,
        }
    }

    const fn put(value: u64) -> Action {
        let expected = Expected::Any;
        Action::Put { value, expected }
    }

    #[test]
    fn stale_read_is_detected() {
        let first = operation((0, Some(1)), put(1), Seen::Written(1));
        let second = operation((2, Some(4)), put(2), Seen::Written(2));
        let read = |times, seen| operation(times, Action::Read, Seen::Value(seen));
        let old = Some((1, 1));
        check(&[first, second, read((3, Some(5)), old)]).unwrap();
        check(&[first, second, read((5, Some(6)), old)]).unwrap_err();
        check(&[first, second, read((5, Some(6)), None)]).unwrap_err();
    }

    #[test]
    fn unanswered_write_takes_effect_at_most_once_at_any_later_time() {
        let lost = operation((0, None), put(1), Seen::Nothing);
        let other = operation((1, Some(2)), put(2), Seen::Written(5));
        let read = |at, seen| operation((at, Some(at + 1)), Action::Read, Seen::Value(seen));
        check(&[lost, other, read(3, Some((2, 5))), read(5, Some((1, 7)))]).unwrap();
        let back = [
            lost,
            other,
            read(3, Some((1, 7))),
            read(5, Some((2, 5))),
            read(7, Some((1, 7))),
        ];
        check(&back).unwrap_err();
    }

    #[test]
    fn two_writes_with_the_same_precondition_cannot_both_succeed() {
        let expected = Expected::Absent;
        let take = |value, revision| {
            operation(
                (0, Some(1)),
                Action::Put { value, expected },
                Seen::Written(revision),
            )
        };
        check(&[take(1, 1)]).unwrap();
        check(&[take(1, 1), take(2, 2)]).unwrap_err();
    }
}
