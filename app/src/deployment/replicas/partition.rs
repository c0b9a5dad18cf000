//! Decides which replicas stand aside when they reach the database but not each other. Sans-I/O.
//!
//! Both sides of such a partition could renew their sessions, and each would then own ranges that
//! the other cannot use. Each replica therefore publishes the peers that it does not reach, and its
//! *group* while it takes part. A replica founds a group if none serves, and otherwise adopts the
//! oldest one that it reaches. Of two replicas without contact, the lower [rank](Rank) wins.
//!
//! A newcomer joins only in contact with all serving replicas, and never counts against them. The
//! best replica never stands aside, so some replica always serves. Safety does not depend on this.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

use crate::protocol::replicas::Row;

/// The rows that have not expired, by the names of their replicas.
pub(super) type Rows = BTreeMap<String, Row>;

#[derive(Debug)]
pub(super) struct Partition {
    name: String,
    /// It exceeds the TTL of a row, so a replica that has died is never confirmed.
    confirm_after: Duration,
    /// Since when each peer has been without contact.
    lost: BTreeMap<String, Instant>,
    group: Option<u64>,
}

/// The fields are compared in this order.
#[derive(PartialEq, PartialOrd)]
struct Rank<'a> {
    /// The highest number stands for a replica that waits.
    group: u64,
    /// A replica that cannot join must not keep others from joining.
    is_shut_out: bool,
    /// The number of replicas of the same group with which it has no contact.
    broken_links: usize,
    revision: u64,
    name: &'a str,
}

fn serves(row: &Row) -> bool {
    row.standing.group.is_some()
}

fn without_contact<'a>(
    rows: &'a Rows,
    name: &'a str,
) -> impl Iterator<Item = (&'a String, &'a Row)> {
    // A newcomer waits for the report of each serving replica, which may be unable to dial it.
    let is_unseen =
        |row: &Row, by: &Row| !serves(row) && serves(by) && by.standing.seen < row.revision;
    let own = &rows[name];
    rows.iter().filter(move |(peer, row)| {
        row.unreached.contains(name) || own.unreached.contains(*peer) || is_unseen(own, row)
    })
}

/// Returns whether a serving replica is missed by another one, and also misses one. One that has
/// died misses none.
pub(super) fn is_split(rows: &Rows) -> bool {
    let missed = |row| missed_by(rows, row);
    let serving = rows.values().filter(|row| serves(row));
    serving
        .flat_map(missed)
        .any(|row| missed(row).next().is_some())
}

fn missed_by<'a>(rows: &'a Rows, row: &'a Row) -> impl Iterator<Item = &'a Row> {
    let missed = row.unreached.iter().filter_map(|peer| rows.get(peer));
    missed.filter(|peer| serves(peer))
}

fn rank<'a>(rows: &'a Rows, name: &'a str) -> Rank<'a> {
    let group_of = |row: &Row| row.standing.group.unwrap_or(u64::MAX);
    let own = &rows[name];
    let lost = || without_contact(rows, name).map(|(_, row)| row);
    Rank {
        group: group_of(own),
        is_shut_out: !serves(own) && lost().any(serves),
        broken_links: lost().filter(|row| group_of(row) == group_of(own)).count(),
        revision: own.revision,
        name,
    }
}

impl Partition {
    pub(super) fn new(name: String, confirm_after: Duration) -> Self {
        Self {
            name,
            confirm_after,
            lost: BTreeMap::new(),
            group: None,
        }
    }

    /// Returns this replica's group if it takes part.
    pub(super) fn group(&self) -> Option<u64> {
        self.group
    }

    /// Takes the latest rows, which include this replica's own. `has_lost_links` means that its
    /// probes of a peer have failed for seconds, which rules out a short suspicion by gossip.
    pub(super) fn update(&mut self, now: Instant, rows: &Rows, has_lost_links: bool) {
        let before = std::mem::take(&mut self.lost);
        let own = rank(rows, &self.name);
        // If all others report this replica, they are alive, and no later report changes the ranks.
        let is_missed_by_all = rows
            .iter()
            .all(|(peer, row)| *peer == self.name || row.unreached.contains(&self.name));
        let delay = match (is_missed_by_all, has_lost_links) {
            (true, true) => Duration::ZERO,
            (true, false) => self.confirm_after / 3,
            (false, _) => self.confirm_after,
        };
        let mut takes_part = true;
        for (peer, _) in without_contact(rows, &self.name) {
            let since = before.get(peer).copied().unwrap_or(now);
            self.lost.insert(peer.clone(), since);
            let may_yield = self.group.is_none() || now - since >= delay;
            takes_part &= !(may_yield && rank(rows, peer) < own);
        }
        let reached = rows
            .iter()
            .filter(|(peer, _)| !self.lost.contains_key(*peer));
        let groups = reached.filter_map(|(_, row)| row.standing.group);
        self.group = takes_part.then(|| groups.min().unwrap_or(own.revision));
    }

    /// Returns whether a contact was lost so recently that the reports of the others are still due.
    pub(super) fn expects_reports(&self, now: Instant) -> bool {
        let is_recent = |since: &Instant| now - *since < self.confirm_after / 3;
        self.lost.values().any(is_recent)
    }

    /// Returns the peers that are running, and have no contact with this replica.
    pub(super) fn confirmed(&self, now: Instant) -> impl Iterator<Item = &String> {
        let lost = self
            .lost
            .iter()
            .filter(move |(_, since)| now - **since >= self.confirm_after);
        lost.map(|(peer, _)| peer)
    }
}
