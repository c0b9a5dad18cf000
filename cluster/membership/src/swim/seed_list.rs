//! [`SeedList`], which decides whether one side of a cluster has a quorum of its seeds.
//!
//! A process that restarts has forgotten its cluster, so a majority of the members cannot keep
//! restarted processes from founding a second one. The seeds are the only thing that all processes
//! know. Founding a cluster, holding work and declaring a member down therefore all need a majority
//! of the seeds, and two sides can never both have one.
//!
//! A cluster that has shrunk gracefully may lack that majority. It continues only for as long as it
//! can explain every missing seed, so that no process can be running there unnoticed.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::claim::{DownReason, State};
use super::identity::NodeId;
use super::table::{Member, Table};

/// With fewer seeds, the crash of one could end the majority. They then only find the cluster.
const DECIDING_SEEDS_MIN: usize = 3;

/// The number of contact intervals by which a name may lag behind the nodes. On a LAN, that is the
/// 30 seconds for which the DNS of Kubernetes caches a response.
const NAME_LAG_INTERVALS: u32 = 6;

/// The result of looking up the names and files among the seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Resolved {
    /// All current addresses, without duplicates.
    pub addrs: Vec<SocketAddr>,
    /// The addresses that come from a name of many nodes, which changes as they come and go.
    pub changing: Vec<SocketAddr>,
    /// The number of names that have no address yet. Each counts as a seed that does not respond.
    pub unresolved: usize,
}

/// What one side knows about the seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Quorum {
    /// A majority of the seeds is on this side.
    Majority,
    /// Each seed is on this side, or has no process.
    Explained,
    /// A majority of the seeds may be running elsewhere.
    Missing,
}

#[derive(Debug)]
pub(super) struct Seed {
    is_own: bool,
    is_changing: bool,
    listed_at: Duration,
    /// The boot that was last known at this address.
    pub(super) member: Option<NodeId>,
    /// When the most recent ping that a member has answered from this address was sent.
    pub(super) answered_at: Option<Duration>,
    /// When this address was last known to have no process, or only one that is leaving. That stays
    /// true of that time when a process starts, which has not responded yet.
    vacant_at: Option<Duration>,
}

impl Seed {
    fn row<'t>(&self, table: &'t Table) -> Option<&'t Member> {
        table.get(table.find_boot(self.member.as_ref()?)?)
    }

    pub(super) fn is_live(&self, table: &Table) -> bool {
        self.row(table)
            .is_some_and(|row| row.state().is_reachable())
    }

    /// Returns since when no member is expected at this address. A member that was lost stays
    /// expected, because it may be running behind a firewall that refuses connections.
    fn unexpected_since(&self, table: &Table) -> Option<Duration> {
        let Some(row) = self.row(table) else {
            return Some(self.listed_at);
        };
        let has_ended = matches!(
            row.state(),
            State::Down(DownReason::Left | DownReason::Replaced)
        );
        has_ended.then(|| self.listed_at.max(row.since.into()))
    }
}

#[derive(Debug)]
pub(super) struct SeedList {
    seeds: BTreeMap<SocketAddr, Seed>,
    unresolved: usize,
    /// The contact interval, from which the other times follow.
    interval: Duration,
    /// Whether this member belongs to a cluster that a majority of the seeds has founded, and that
    /// has had a quorum ever since.
    pub(super) is_established: bool,
}

impl SeedList {
    pub(super) fn new(contact_interval: Duration) -> Self {
        Self {
            seeds: BTreeMap::new(),
            unresolved: 0,
            interval: contact_interval,
            is_established: false,
        }
    }

    /// Replaces the list, and keeps what is known about the addresses that remain.
    pub(super) fn replace(
        &mut self,
        now: Duration,
        own: SocketAddr,
        fixed: &[SocketAddr],
        resolved: &Resolved,
    ) {
        // A name with addresses of both IP versions lists each node twice.
        let has_own_version = |addr: &SocketAddr| addr.is_ipv4() == own.is_ipv4();
        let lists_own_version = resolved.addrs.iter().any(has_own_version);
        let named = resolved.addrs.iter();
        let named = named.filter(|addr| has_own_version(addr) || !lists_own_version);

        let mut before = std::mem::take(&mut self.seeds);
        for &addr in fixed.iter().chain(named) {
            // Debian resolves a machine's own name to loopback.
            let is_own_name =
                addr.ip().is_loopback() && !own.ip().is_loopback() && addr.port() == own.port();
            let is_changing = resolved.changing.contains(&addr) && !fixed.contains(&addr);

            // A name lists a new node before its process starts.
            let mut seed = before.remove(&addr).unwrap_or(Seed {
                is_own: addr == own || is_own_name,
                is_changing,
                listed_at: now,
                member: None,
                answered_at: None,
                vacant_at: is_changing.then_some(now),
            });
            seed.is_changing = is_changing;
            self.seeds.entry(addr).or_insert(seed);
        }
        self.unresolved = resolved.unresolved;
    }

    fn len(&self) -> usize {
        self.seeds.len() + self.unresolved
    }

    /// Returns whether there are enough seeds for their quorum to be required.
    pub(super) fn is_deciding(&self) -> bool {
        self.len() >= DECIDING_SEEDS_MIN
    }

    /// Returns whether a majority of the seeds proves that no other side holds work. That is also
    /// true for two seeds if their name lists all nodes.
    pub(super) fn is_conclusive(&self) -> bool {
        let is_changing_pair = self.len() == 2 && self.seeds.values().all(|seed| seed.is_changing);
        self.is_deciding() || is_changing_pair
    }

    /// Records the member at an address. It displaces no live member unless it is live itself.
    pub(super) fn note_member(&mut self, addr: SocketAddr, member: &Member, table: &Table) {
        if let Some(seed) = self.seeds.get_mut(&addr)
            && seed.member.as_ref() != Some(&member.id)
            && (member.state().is_reachable() || seed.row(table).is_none())
        {
            // A new pod can be silent until its process runs, and then needs time to respond.
            if seed.is_changing && seed.unexpected_since(table).is_some() {
                seed.vacant_at = seed.vacant_at.max(Some(member.known_since.into()));
            }
            seed.member = Some(member.id.clone());
        }
    }

    pub(super) fn note_answer(&mut self, addr: SocketAddr, asked_at: Duration) {
        if let Some(seed) = self.seeds.get_mut(&addr) {
            seed.answered_at = seed.answered_at.max(Some(asked_at));
        }
    }

    /// Records a refusal, unless a member is expected at that address.
    pub(super) fn note_vacant(&mut self, addr: SocketAddr, asked_at: Duration, table: &Table) {
        if let Some(seed) = self.seeds.get_mut(&addr)
            && seed.unexpected_since(table).is_some()
        {
            seed.vacant_at = seed.vacant_at.max(Some(asked_at));
        }
    }

    /// Discards what only applied to a boot that has ended.
    pub(super) fn end_boot(&mut self) {
        self.is_established = false;
        for seed in self.seeds.values_mut() {
            seed.answered_at = None;
        }
    }

    /// Iterates over the times of all responses and refusals.
    pub(super) fn evidence(&self) -> impl Iterator<Item = Duration> {
        let seeds = self.seeds.values();
        seeds.flat_map(|seed| seed.answered_at.into_iter().chain(seed.vacant_at))
    }

    pub(super) fn has_member(&self, member: &Member) -> bool {
        self.seeds.contains_key(&member.record.addr)
    }

    /// Returns the other seeds without a live member, and for each whether none is expected there.
    pub(super) fn absent(&self, table: &Table) -> Vec<(SocketAddr, bool)> {
        let seeds = self.seeds.iter();
        let absent = seeds.filter(|(_, seed)| !seed.is_own && !seed.is_live(table));
        let absent = absent.map(|(addr, seed)| (*addr, seed.unexpected_since(table).is_some()));
        absent.collect()
    }

    /// Returns whether at least half of the seeds have no live member.
    pub(super) fn lacks_live_majority(&self, table: &Table) -> bool {
        let is_live = |seed: &&Seed| seed.is_own || seed.is_live(table);
        let live = self.seeds.values().filter(is_live).count();
        !self.seeds.is_empty() && live * 2 <= self.len()
    }

    /// Counts the seeds for this side. `is_here` selects those that are on it, and refusals count
    /// from `since` on.
    pub(super) fn quorum(
        &self,
        table: &Table,
        now: Duration,
        since: Duration,
        is_here: &dyn Fn(&Seed) -> bool,
    ) -> Quorum {
        // The other side must have learned of a new address before that counts for this one. A
        // founder also waits until the other side has stopped excusing the address.
        let name_lag = self.interval * NAME_LAG_INTERVALS;
        let counts_after = if self.is_established {
            self.interval
        } else {
            self.interval + name_lag
        };

        let mut voters = self.unresolved;
        let mut votes = 0;
        let mut has_first_vote = None;
        let mut is_complete = self.unresolved == 0 && !self.seeds.is_empty();
        let mut is_explained = is_complete;
        for seed in self.seeds.values() {
            let is_here = seed.is_own || is_here(seed);
            let unexpected_since = seed.unexpected_since(table);
            let may_be_vacant = unexpected_since.is_some() || seed.is_live(table);
            let is_vacant = may_be_vacant && seed.vacant_at >= Some(since);
            let may_be_outdated =
                seed.is_changing && unexpected_since.is_some_and(|at| at + name_lag > now);
            is_complete &= is_here;
            is_explained &= is_here || is_vacant || may_be_outdated;

            let is_new = if is_here {
                seed.listed_at + counts_after > now
            } else {
                self.is_established && seed.answered_at.is_none() && is_vacant
            };
            if !(seed.is_changing && is_new) {
                voters += 1;
                votes += usize::from(is_here);
                has_first_vote.get_or_insert(is_here);
            }
        }

        // The lowest address breaks a tie. It is unknown while a name is unresolved.
        let wins_tie = has_first_vote == Some(true) && self.unresolved == 0 && self.is_deciding();
        if is_complete || votes * 2 > voters || (votes * 2 == voters && wins_tie) {
            Quorum::Majority
        } else if is_explained {
            Quorum::Explained
        } else {
            Quorum::Missing
        }
    }
}
