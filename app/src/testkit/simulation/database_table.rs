//! [`ClusterTable`]: the simulated counterpart of the SQL function `cluster_exchange`.
//!
//! A row is a key, or a lease with an end. A *timeline* is one history of the database. A lease of
//! another timeline is neither listed nor renewed.
//!
//! Its revisions do not follow a clock, so after a failover they behave like those of a standby
//! whose clock is far behind.

use std::collections::BTreeMap;
use std::time::Duration;

use treewarden_persistence::storage::cluster_table::{
    EVICTION, Entry, Request, Verb, evictable_part,
};

/// The shortest time between two ticks, which mark the expired leases.
const TICK: Duration = Duration::from_millis(250);

#[derive(Clone)]
struct Row {
    revision: u64,
    value: Vec<u8>,
    ends: Option<Duration>,
    /// It is `None` once a lease is released or marked as expired.
    timeline: Option<u64>,
}

#[derive(Clone, Default)]
pub(super) struct ClusterTable {
    rows: BTreeMap<String, Row>,
    /// The sum of the backward steps of the server's clock.
    ahead: Duration,
    tick: Duration,
}

/// The start of the names of all sessions, and of the coordinator's lease.
const SHARDING: &str = "sharding/";

impl ClusterTable {
    /// Returns the table as a copy has it, whose timeline is another one.
    pub(super) fn copy(&self) -> Self {
        let mut copy = self.clone();
        copy.rows.values_mut().for_each(|row| row.timeline = None);
        copy
    }

    /// Returns the time by which leases expire.
    fn moment(&mut self, server_time: Duration) -> Duration {
        self.ahead = self.ahead.max(self.tick.saturating_sub(server_time));
        let now = server_time + self.ahead;
        if now > self.tick + TICK {
            self.tick = now;
            for row in self.rows.values_mut() {
                if row.ends.is_some_and(|ends| ends <= now) {
                    row.timeline = None;
                }
            }
        }
        now
    }

    /// Ends the leases of a replica that has stopped renewing its session, before they expire.
    ///
    /// `replica` is the name of its row, and `holder` is the start of the values of its session and
    /// its coordinator's lease. Returns the fencing token of the session, or `None` if there is no
    /// session that may be evicted.
    fn evict(
        &mut self,
        now: Duration,
        replica: &str,
        holder: &[u8],
        timeline: Option<u64>,
    ) -> Option<u64> {
        let is_held =
            |name: &str, row: &Row| name.starts_with(SHARDING) && row.value.starts_with(holder);

        // The value of a lease states how much of its remaining time an eviction may cut off. A
        // session with no more than that left has missed its renewals.
        let is_silent = |row: &Row| {
            let part = evictable_part(&row.value).unwrap_or_default();
            !part.is_zero() && row.timeline == timeline && row.ends <= Some(now + part)
        };
        let mut rows = self.rows.iter();
        let (_, session) = rows.find(|(name, row)| is_held(name, row) && is_silent(row))?;
        let token = session.revision;

        // The row `EVICTION` lasts until all evicted sessions would have expired.
        let earlier = self.rows.get(EVICTION).and_then(|row| row.ends);
        let eviction = Row {
            revision: 0,
            value: Vec::new(),
            ends: session.ends.max(earlier),
            timeline,
        };
        self.rows.insert(EVICTION.into(), eviction);

        for (name, row) in &mut self.rows {
            if name == replica || is_held(name, row) {
                row.ends = Some(self.tick);
                row.timeline = None;
            }
        }
        Some(token)
    }

    /// Performs one request. A change returns its entry without the value, or nothing if it is
    /// refused.
    ///
    /// `highest` is the highest revision that the caller has seen. A new revision exceeds it, so
    /// fencing tokens keep increasing even if the database has lost commits.
    pub(super) fn execute(
        &mut self,
        server_time: Duration,
        request: Request,
        timeline: u64,
        highest: u64,
    ) -> Vec<Entry> {
        let now = self.moment(server_time);
        let timeline = Some(timeline);
        let Request {
            verb,
            name,
            value,
            revision,
            ttl,
        } = request;
        // `Write` creates a key, which never expires.
        let ends = (verb != Verb::Write).then_some(now + ttl);
        let entry = |name: &str, revision, value: &[u8]| Entry {
            name: name.into(),
            revision,
            value: value.into(),
        };
        let is_valid = |row: &Row| row.ends > Some(now);

        let reply_revision = match (verb, self.rows.get_mut(&name)) {
            // `moment` clears the timeline of expired leases at each tick, so a lease stays listed
            // until the first tick after its expiry.
            (Verb::List, _) => {
                // For this verb, `ttl` is how long expired leases are kept in the table.
                self.rows
                    .retain(|_, row| row.ends.is_none_or(|ends| ends + ttl >= now));
                let valid = self
                    .rows
                    .iter()
                    .filter(|(key, row)| key.starts_with(&name) && row.timeline == timeline);
                return valid
                    .map(|(name, row)| entry(name, row.revision, &row.value))
                    .collect();
            }

            (Verb::Evict, _) => self.evict(now, &name, &value, timeline),
            // The value of this row is the remaining time in milliseconds, rounded up.
            (Verb::Read, Some(row)) if name == EVICTION => {
                let left = row.ends.unwrap_or(now).saturating_sub(now);
                let millis = left.as_micros().div_ceil(1000).to_string();
                return vec![entry(&name, row.revision, millis.as_bytes())];
            }

            // A caller that has the current revision does not need the value again.
            (Verb::Read, Some(row)) if revision == Some(row.revision) => Some(row.revision),
            (Verb::Read, Some(row)) => return vec![entry(&name, row.revision, &row.value)],

            (Verb::Release, Some(row)) if revision == Some(row.revision) => {
                row.ends = Some(self.tick);
                row.timeline = None;
                revision
            }
            // An announcement writes a lease unconditionally, and keeps its revision.
            (Verb::Announce, Some(row)) => {
                row.value = value;
                row.ends = row.ends.max(ends);
                row.timeline = timeline;
                Some(row.revision)
            }
            // A valid lease can only be renewed: by its holder, in the timeline that granted it.
            (Verb::Acquire, Some(row)) if is_valid(row) => {
                (row.value == value && row.timeline == timeline).then(|| {
                    row.ends = row.ends.max(ends);
                    row.revision
                })
            }

            // The row is missing, the lease to renew has expired, or the revision does not match.
            (Verb::Read | Verb::Release, _) => None,
            (Verb::Acquire, _) if revision.is_some() => None,
            (Verb::Write, row) if row.as_ref().map(|row| row.revision) != revision => None,

            (Verb::Write | Verb::Acquire | Verb::Announce, _) => {
                let revisions = self.rows.values().map(|row| row.revision);
                let revision = 1 + revisions.fold(highest, u64::max);
                self.rows.insert(
                    name.clone(),
                    Row {
                        revision,
                        value,
                        ends,
                        timeline,
                    },
                );
                Some(revision)
            }
        };

        reply_revision
            .map(|revision| entry(&name, revision, &[]))
            .into_iter()
            .collect()
    }
}
