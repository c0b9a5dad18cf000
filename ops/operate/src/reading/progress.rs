//! Compares a reading with earlier ones, to find failing requests and mailboxes without progress.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
    time::{Duration, Instant},
};

use treewarden_runtime::{Criticality, DeadLetterReason, Slice};

use super::Reading;
use crate::Outcome;

/// A failure stays recent for at least this long.
const RECENT: Duration = Duration::from_secs(30);
/// A mailbox is stuck once its actor has taken no message for this long.
const STUCK_AFTER: Duration = Duration::from_secs(30);
/// The most mailboxes with a backlog that are followed.
const BACKLOGS_MAX: usize = 10_000;

/// Counts of the calls that the verdict judges.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Calls {
    pub(crate) requests: u64,
    /// Requests that have ended in a server error, or were refused.
    pub(crate) failed: u64,
    /// Critical messages that overload has dropped.
    pub(crate) critical_lost: u64,
}

impl Calls {
    fn of(reading: &Reading) -> Self {
        let mut calls = Self::default();
        for service in &reading.requests {
            calls.requests += service.buckets.iter().sum::<u64>();
            calls.failed += service.count(Outcome::Error) + service.count(Outcome::Refused);
        }

        for &(reason, class, count) in &reading.dead_letters {
            let is_overload = matches!(
                reason,
                DeadLetterReason::DroppedNewest
                    | DeadLetterReason::DroppedOldest
                    | DeadLetterReason::Expired
                    | DeadLetterReason::OverShare
                    | DeadLetterReason::Shed
            );
            if is_overload && class == Criticality::Critical {
                calls.critical_lost += count;
            }
        }
        calls
    }

    fn since(self, earlier: Self) -> Self {
        Self {
            requests: self.requests.saturating_sub(earlier.requests),
            failed: self.failed.saturating_sub(earlier.failed),
            critical_lost: self.critical_lost.saturating_sub(earlier.critical_lost),
        }
    }
}

/// The counts of the recent readings, and of the newest one before them.
pub(crate) struct RecentCalls(VecDeque<(Instant, Calls)>);

impl RecentCalls {
    pub(crate) fn new(now: Instant) -> Self {
        Self([(now, Calls::default())].into())
    }

    /// Adds a reading, and returns the calls since the oldest one that is kept.
    pub(crate) fn add(&mut self, reading: &Reading) -> Calls {
        let is_old = |(at, _): &(Instant, Calls)| reading.instant.duration_since(*at) >= RECENT;
        while self.0.get(1).is_some_and(is_old) {
            self.0.pop_front();
        }

        let calls = Calls::of(reading);
        self.0.push_back((reading.instant, calls));
        calls.since(self.0[0].1)
    }
}

/// A mailbox whose actor has taken no message since `since`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Backlog {
    pub(crate) queued: usize,
    pub(crate) since: Instant,
    handled: u64,
}

/// The mailboxes of running actors that were not empty in one reading.
#[derive(Default)]
pub(super) struct Backlogs(HashMap<Arc<str>, Backlog>);

impl Backlogs {
    /// Adds the mailboxes of a slice. `before` has those of the previous reading.
    pub(super) fn add(&mut self, slice: &Slice, before: &Self, now: Instant) {
        for node in &slice.nodes {
            let queued = node.queued.unwrap_or(0);
            if queued == 0 || node.state != "running" || self.0.len() >= BACKLOGS_MAX {
                continue;
            }

            let handled = node.totals.handled;
            let unchanged = before
                .0
                .get(&node.path)
                .filter(|old| old.handled == handled);
            let backlog = Backlog {
                queued,
                since: unchanged.map_or(now, |old| old.since),
                handled,
            };
            self.0.insert(node.path.clone(), backlog);
        }
    }

    /// Returns the stuck mailboxes, the oldest first.
    pub(super) fn stuck(&self, now: Instant) -> Vec<(Arc<str>, Backlog)> {
        let mut stuck: Vec<_> = (self.0.iter())
            .filter(|(_, backlog)| now.duration_since(backlog.since) >= STUCK_AFTER)
            .map(|(path, backlog)| (path.clone(), *backlog))
            .collect();
        stuck.sort_by(|a, b| (a.1.since, &a.0).cmp(&(b.1.since, &b.0)));
        stuck
    }
}

#[cfg(test)]
mod tests {
    use treewarden_runtime::NodeReading;

    use super::*;
    use crate::{reading::nothing, requests::Requests};

    #[test]
    fn failed_request_is_recent_for_thirty_seconds_after_its_reading() {
        let start = Instant::now();
        let requests = Requests::new("shop".into());
        let mut recent = RecentCalls::new(start);
        let mut failed_at = |second| {
            let mut reading = nothing();
            reading.instant = start + Duration::from_secs(second);
            reading.requests = vec![requests.reading()];
            recent.add(&reading).failed
        };

        requests.record(Outcome::Error, Duration::ZERO);
        requests.record(Outcome::ClientError, Duration::ZERO);
        assert_eq!([5, 20, 34, 35].map(&mut failed_at), [1, 1, 1, 0]);

        requests.record(Outcome::Refused, Duration::ZERO);
        assert_eq!([500, 530].map(&mut failed_at), [1, 0]);
    }

    #[test]
    fn mailbox_is_stuck_only_while_its_actor_takes_no_message() {
        let start = Instant::now();
        let mut backlogs = Backlogs::default();
        let mut is_stuck = |(second, queued, handled)| {
            let mut node = NodeReading::new("/app/clerk", "actor", "running");
            node.queued = Some(queued);
            node.totals.handled = handled;
            let mut slice = Slice::of("/app".into());
            slice.nodes.push(node);

            let now = start + Duration::from_secs(second);
            let before = std::mem::take(&mut backlogs);
            backlogs.add(&slice, &before, now);
            !backlogs.stuck(now).is_empty()
        };

        let readings = [(0, 0, 1), (60, 3, 1), (89, 4, 1), (90, 4, 1), (200, 9, 2)];
        assert_eq!(
            readings.map(&mut is_stuck),
            [false, false, false, true, false]
        );
    }
}
