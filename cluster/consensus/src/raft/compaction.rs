//! Decides when to take a snapshot and when to purge the log (sans-I/O).
//!
//! Only one of the two is requested at a time. openraft keeps some entries behind each new
//! snapshot, and stops if an earlier request has purged those.

use std::time::Duration;

/// The time after which a snapshot that has not appeared is requested again.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(10);

/// The limits of a log.
#[derive(Clone, Copy, Debug)]
pub struct LogBounds {
    /// The number of entries between two snapshots.
    pub snapshot_every: u64,
    /// How many entries are kept behind a snapshot, for followers that lag a little.
    pub kept_behind: u64,
    /// The size above which a snapshot is taken early, and no entries are kept behind it.
    pub bytes: usize,
}

/// The state of [`Group::compact`](super::Group::compact) between calls.
#[derive(Debug, Default)]
pub struct Compaction {
    /// The end of the snapshot that was current when the next one was requested, and the time.
    requested: Option<(u64, Duration)>,
    /// The end of the requested purge, which waits while those entries are being replicated.
    purging: u64,
    /// Whether the next call should take a snapshot, however few entries it would cover.
    is_early: bool,
}

/// Each field is the index of the first entry that is not in that state.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogEnds {
    pub(super) applied: u64,
    /// Covered by the latest snapshot.
    pub(super) covered: u64,
    pub(super) purged: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Work {
    /// Purge the entries up to and including this index.
    Purge(u64),
    Snapshot,
}

impl Compaction {
    /// Makes a snapshot due in the next call. It is still not taken while a purge is pending.
    pub fn snapshot_early(&mut self) {
        self.is_early = true;
    }

    /// Returns the next step, if one is due. `is_large` means that the log exceeds
    /// [`LogBounds::bytes`].
    ///
    /// A snapshot is due after `snapshot_every` entries, if `is_large`, or after
    /// [`snapshot_early`](Self::snapshot_early). Only a large log needs a purge from here, because
    /// openraft purges all but [`LogBounds::kept_behind`] entries after each snapshot.
    pub(super) fn poll(
        &mut self,
        now: Duration,
        log: LogEnds,
        snapshot_every: u64,
        is_large: bool,
    ) -> Option<Work> {
        let LogEnds {
            applied,
            covered,
            purged,
        } = log;
        let is_early = std::mem::take(&mut self.is_early);

        // openraft stops if a purge takes the entries that it keeps behind a new snapshot, so
        // nothing else is requested while a purge is pending.
        if purged < self.purging {
            return None;
        }

        // A purge shrinks a large log without the cost of another snapshot.
        if is_large && covered > purged {
            self.purging = covered;
            // `covered` is the first index after the snapshot, whereas a purge includes its index.
            return Some(Work::Purge(covered - 1));
        }

        let uncovered = applied.saturating_sub(covered);
        let is_due = uncovered >= snapshot_every || is_large || is_early;
        if uncovered == 0 || !is_due {
            return None;
        }

        // The snapshot is built in the background. While `covered` has not moved since the request,
        // it is still pending, and is requested again only after the timeout.
        let is_requested =
            |(behind, at)| behind == covered && now.saturating_sub(at) < SNAPSHOT_TIMEOUT;
        if self.requested.is_some_and(is_requested) {
            return None;
        }
        self.requested = Some((covered, now));
        Some(Work::Snapshot)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ends(applied: u64, covered: u64, purged: u64) -> LogEnds {
        LogEnds {
            applied,
            covered,
            purged,
        }
    }

    #[test]
    fn snapshot_is_requested_periodically_and_retried() {
        let mut compaction = Compaction::default();
        let seconds = Duration::from_secs;
        let poll =
            |compaction: &mut Compaction, now, log| compaction.poll(seconds(now), log, 100, false);
        assert_eq!(poll(&mut compaction, 0, ends(99, 0, 0)), None);
        assert_eq!(
            poll(&mut compaction, 0, ends(100, 0, 0)),
            Some(Work::Snapshot)
        );
        assert_eq!(poll(&mut compaction, 1, ends(150, 0, 0)), None);
        assert_eq!(
            poll(&mut compaction, 11, ends(150, 0, 0)),
            Some(Work::Snapshot)
        );
        assert_eq!(poll(&mut compaction, 12, ends(150, 140, 0)), None);
    }

    #[test]
    fn large_log_is_fully_purged_before_the_next_snapshot() {
        let mut compaction = Compaction::default();
        let mut poll = |log| compaction.poll(Duration::ZERO, log, 100, true);
        assert_eq!(poll(ends(5, 0, 0)), Some(Work::Snapshot));
        assert_eq!(poll(ends(7, 5, 0)), Some(Work::Purge(4)));
        assert_eq!(poll(ends(9, 5, 0)), None);
        assert_eq!(poll(ends(9, 5, 5)), Some(Work::Snapshot));
    }
}
