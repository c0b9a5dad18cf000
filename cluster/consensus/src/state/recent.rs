//! The recent changes to the map, from which watches also learn of deletions.

use std::collections::VecDeque;

/// How many changes are kept. A watch that is further behind lists all entries again.
const CHANGES_KEPT: usize = 4096;

/// The latest changes that this voter has applied since it started. They are not replicated state,
/// so a clone is empty and all values compare equal.
#[derive(Debug, Default)]
pub(super) struct Recent {
    /// The revision of the map before the first kept change.
    since: u64,
    changes: VecDeque<(u64, String)>,
}

impl Recent {
    pub(super) fn note(&mut self, before: u64, revision: u64, key: &str) {
        if self.changes.is_empty() {
            self.since = before;
        }
        if self.changes.len() == CHANGES_KEPT
            && let Some((forgotten, _)) = self.changes.pop_front()
        {
            self.since = forgotten;
        }
        self.changes.push_back((revision, key.to_owned()));
    }

    /// Returns the changes after an earlier revision, or `None` if some are no longer known.
    pub(super) fn after(&self, revision: u64) -> Option<impl Iterator<Item = (&str, u64)>> {
        let is_known = !self.changes.is_empty() && self.since <= revision;
        let first = self.changes.partition_point(|(at, _)| *at <= revision);
        let changes = self.changes.range(first..);
        is_known.then(|| changes.map(|(at, key)| (key.as_str(), *at)))
    }
}

impl Clone for Recent {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl PartialEq for Recent {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Recent {}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(recent: &Recent, revision: u64) -> Option<Vec<u64>> {
        Some(recent.after(revision)?.map(|(_, at)| at).collect())
    }

    #[test]
    fn recent_changes_are_kept_since_start_up_to_a_limit() {
        let mut recent = Recent::default();
        assert_eq!(
            after(&recent, 0),
            None,
            "nothing is known of what was before"
        );
        recent.note(7, 9, "a");
        recent.note(9, 12, "b");
        assert_eq!(after(&recent, 6), None);
        assert_eq!(after(&recent, 7), Some(vec![9, 12]));
        assert_eq!(after(&recent, 9), Some(vec![12]));
        for revision in 13..13 + CHANGES_KEPT as u64 {
            recent.note(revision - 1, revision, "c");
        }
        assert_eq!(after(&recent, 11), None);
        assert_eq!(after(&recent, 12).unwrap().len(), CHANGES_KEPT);
    }
}
