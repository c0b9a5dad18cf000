//! Decides which replicas stand aside when they reach the database but not each other. Sans-I/O.
//!
//! Both sides of such a partition could renew their sessions, and each would then own ranges that
//! the other cannot use. Each replica therefore publishes the peers that it does not reach. Of two
//! replicas without contact, the one with more broken links stands aside, or else the younger one.
//! The best replica never does, so some replica always serves. Safety does not depend on this.

use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::sorted::SortedMap;

use crate::protocol::replicas::Row;

/// The rows that have not expired, by the names of their replicas.
pub(super) type Rows = SortedMap<String, Row>;

#[derive(Debug)]
pub(super) struct Partition {
    name: String,
    /// It exceeds the TTL of a row, so a replica that has died is never confirmed.
    confirm_after: Duration,
    /// Since when each peer has been without contact, and since when it has also ranked higher.
    lost: SortedMap<String, (Instant, Option<Instant>)>,
    takes_part: bool,
}

fn without_contact<'a>(rows: &'a Rows, name: &'a str) -> impl Iterator<Item = &'a String> {
    let is_cut = move |(peer, row): &(&String, &Row)| {
        row.unreached.contains(name) || rows[name].unreached.contains(*peer)
    };
    rows.iter().filter(is_cut).map(|(peer, _)| peer)
}

impl Partition {
    pub(super) fn new(name: String, ttl: Duration) -> Self {
        Self {
            name,
            confirm_after: ttl + ttl / 2,
            lost: SortedMap::new(),
            takes_part: false,
        }
    }

    /// Takes the latest rows, which include this replica's own. Returns whether it takes part.
    pub(super) fn update(&mut self, now: Instant, rows: &Rows) -> bool {
        let rank = |name: &str| {
            (
                without_contact(rows, name).count(),
                rows[name].revision,
                name.to_owned(),
            )
        };
        let own = rank(&self.name);
        let before = std::mem::take(&mut self.lost);
        for peer in without_contact(rows, &self.name) {
            let (since, higher_since) = before.get(peer).copied().unwrap_or((now, None));
            let higher_since = (rank(peer) < own).then(|| higher_since.unwrap_or(now));
            self.lost.insert(peer.clone(), (since, higher_since));
        }
        let mut higher = self.lost.values().filter_map(|loss| loss.1);
        self.takes_part = higher.all(|since| self.takes_part && now - since < self.confirm_after);
        self.takes_part
    }

    /// Returns the peers that are running, and have no contact with this replica.
    pub(super) fn confirmed(&self, now: Instant) -> impl Iterator<Item = &String> {
        let lost = self
            .lost
            .iter()
            .filter(move |(_, loss)| now - loss.0 >= self.confirm_after);
        lost.map(|(peer, _)| peer)
    }
}
