//! What the server has acknowledged for each store, and whether it still has that. Sans-I/O.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use tokio::sync::SetOnce;

use crate::postgres::operations::Change;
use crate::postgres::right::Right;
use crate::storage::StorageError;

/// The stamp of a store from the end of a timeline until its next claim.
pub(super) const REVOKED: i64 = 0;

/// This process's last claim on each store in the current timeline, including closed stores.
pub(super) type Claims = BTreeMap<Arc<str>, Arc<Tracked>>;

pub(super) struct Tracked {
    pub(super) timeline: i64,
    pub(super) acknowledged: Mutex<Acknowledged>,
    pub(super) revocation: SetOnce<StorageError>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Acknowledged {
    pub(super) right: Right,
    /// The stamp after a change that was sent and is not acknowledged.
    pub(super) pending: Option<i64>,
    /// The file of the last append, and its length. The length is 0 if the file may have shrunk.
    pub(super) file: i64,
    length: i64,
    /// The number of commits of rows.
    pub(super) commits: i64,
}

/// What the server has. The epoch of a missing store is 0.
#[derive(Clone, Copy, Debug)]
pub(super) struct Found {
    pub(super) right: Right,
    pub(super) length: i64,
}

impl Acknowledged {
    pub(super) fn new(right: Right) -> Self {
        Self {
            right,
            ..Self::default()
        }
    }

    pub(super) fn changed(&mut self, change: &Change, right: Right) {
        match change {
            Change::Append(append) => {
                self.file = append.id;
                self.length = append.offset + append.bytes.len() as i64;
            }
            Change::Truncate { .. } | Change::Remove { .. } => self.length = 0,
            Change::Create(_) | Change::Settle(_) | Change::Mark(_) | Change::Check => {}
        }
        self.right = right;
        self.pending = None;
    }

    /// Returns whether the server has certainly lost something.
    pub(super) fn is_lost(&self, Found { right, length }: Found) -> bool {
        if right.epoch != self.right.epoch {
            return right.epoch < self.right.epoch;
        }
        match right.stamp {
            stamp if stamp == self.right.stamp => length < self.length,
            REVOKED => self.pending.is_none() && length < self.length,
            stamp => Some(stamp) != self.pending,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_missing_acknowledged_changes_count_as_lost() {
        for (pending, (epoch, stamp, length), is_lost) in [
            (None, (5, 50, 100), false),
            (None, (5, 50, 140), false),
            (None, (6, 60, 0), false),
            (None, (5, REVOKED, 100), false),
            (Some(51), (5, 51, 0), false),
            (Some(51), (5, REVOKED, 0), false),
            (None, (5, 50, 99), true),
            (Some(51), (5, 50, 99), true),
            (None, (5, REVOKED, 99), true),
            (None, (5, 49, 100), true),
            (None, (4, 40, 100), true),
        ] {
            let right = Right {
                epoch: 5,
                stamp: 50,
            };
            let acknowledged = Acknowledged {
                right,
                pending,
                file: 1,
                length: 100,
                commits: 0,
            };
            let found = Found {
                right: Right { epoch, stamp },
                length,
            };
            assert_eq!(
                acknowledged.is_lost(found),
                is_lost,
                "{pending:?}, {found:?}"
            );
        }
    }
}
