//! Discovery of the first members, and reconnection to lost ones.
//!
//! Seeds without a known member, unreachable members and members that were declared down are
//! retried forever, so that a partition heals however long it lasted. The live members share this
//! work, so each one's rate falls as their number grows. A member that was itself declared down
//! uses the same addresses to [rejoin](super::rejoin).
//!
//! The addresses of members that are down accumulate, and most of them never respond again. They
//! are therefore drawn separately, so that they do not delay the attempts at the other addresses.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use super::gossip::Extras;
use super::{Life, Machine};
use crate::swim::claim::{DownReason, State};
use crate::swim::event::Event;
use crate::swim::seed_list::Resolved;
use crate::swim::table::{Group, RowIndex};
use crate::swim::timers::Timer;
use crate::swim::wire::Body;

/// The maximum number of addresses in each list of `Contacts`.
const ADDRESSES_MAX: usize = 1024;
/// The number of addresses that are tried at once while no live member is known.
const BURST_ALONE: usize = 4;
/// The number of addresses that are tried at once after seeds were added. If nodes that start
/// together tried only a few of their seeds, they could form separate clusters.
const BURST_FIRST: usize = 64;
/// The number of attempts per lost member and interval, summed over all live members.
const ATTEMPTS_TOGETHER: f64 = 3.0;

/// Addresses at which the cluster may be found.
#[derive(Debug, Default)]
pub(super) struct Contacts {
    /// Seeds that were passed to `join`, oldest first.
    said: Vec<SocketAddr>,
    /// The current results of name resolution.
    resolved: Resolved,
    /// The addresses of members that earlier boots of this process knew, oldest first.
    former: Vec<SocketAddr>,
    spoke_with_somebody: bool,
    /// Whether seeds were added since the last attempt.
    has_new_seeds: bool,
}

/// An address to try, and the row of the member that is known there.
#[derive(Clone, Copy, Debug)]
pub(super) struct Candidate {
    pub(super) addr: SocketAddr,
    pub(super) slot: Option<RowIndex>,
}

/// The addresses to try, without duplicates.
#[derive(Debug)]
pub(super) struct Candidates {
    /// The seeds, and members that are not down.
    pub(super) recent: Vec<Candidate>,
    /// Members that are down, and those that only an earlier boot knew.
    old: Vec<Candidate>,
}

impl Contacts {
    pub(super) fn add(&mut self, addresses: &[SocketAddr]) {
        self.has_new_seeds = true;
        remember(&mut self.said, addresses);
    }

    /// Replaces the result of the previous name resolution, and returns whether it differs.
    pub(super) fn replace_resolved(&mut self, mut resolved: Resolved) -> bool {
        // DNS servers rotate the addresses of a name.
        resolved.addrs.sort_unstable();
        resolved.addrs.dedup();
        resolved.addrs.truncate(ADDRESSES_MAX);
        resolved.changing.sort_unstable();

        let has_changed = self.resolved != resolved;
        self.has_new_seeds |= has_changed;
        self.resolved = resolved;
        has_changed
    }

    pub(super) fn seed_sources(&self) -> (&[SocketAddr], &Resolved) {
        (&self.said, &self.resolved)
    }

    fn seeds(&self) -> impl Iterator<Item = &SocketAddr> {
        self.said.iter().chain(&self.resolved.addrs)
    }

    /// Records a contact with another member, and returns whether it is the first.
    pub(super) fn note_first(&mut self) -> bool {
        !std::mem::replace(&mut self.spoke_with_somebody, true)
    }
}

/// Adds the addresses that are not yet known. At the limit, the oldest are evicted.
fn remember(known: &mut Vec<SocketAddr>, addresses: &[SocketAddr]) {
    for addr in addresses {
        if !known.contains(addr) {
            if known.len() == ADDRESSES_MAX {
                known.remove(0);
            }
            known.push(*addr);
        }
    }
}

impl Machine {
    /// Handles the contact timer: forgets expired state, pings addresses at which no live member is
    /// known, and sets the timer again.
    pub(super) fn contact(&mut self) {
        self.forget_the_departed();
        self.forget_silent_origins();
        let has_new_seeds = std::mem::take(&mut self.contacts.has_new_seeds);

        // The absent seeds could found another cluster. They wait longer before they start any work
        // than this member waits between two attempts.
        self.review_seeds();
        let lacks_seeds =
            matches!(self.life, Life::Up) && self.seeds.lacks_live_majority(&self.table);
        if lacks_seeds {
            self.look_for_seeds();
        }

        // A member outside the cluster has no other work, so it retries more often.
        let interval = match (&self.life, self.table.group(Group::Live).len()) {
            (Life::Downed(_), _) => self.try_to_come_back(),
            // The table does not include this member, so 0 means that it is alone.
            (_, 0) => {
                self.try_some(if has_new_seeds {
                    BURST_FIRST
                } else {
                    BURST_ALONE
                });
                self.config.probe_interval.min(self.config.contact_interval)
            }

            // Under an advisory policy, another authority decides which members serve. No side of a
            // partition goes down, and the cluster may not serve until the sides meet again, so
            // unreachable members are tried more often.
            (_, live) if self.policy.is_advisory() => {
                self.try_the_lost(live, BURST_ALONE);
                self.config.probe_interval.min(self.config.contact_interval)
            }
            (_, live) => {
                self.try_the_lost(live, 1);
                if lacks_seeds {
                    self.config.probe_interval.min(self.config.contact_interval)
                } else {
                    self.config.contact_interval
                }
            }
        };
        let jitter = self.rng.duration_below(interval / 4);
        self.timers
            .set(Timer::Contact, self.now + interval + jitter);
    }

    /// Tries up to `attempts` recent addresses, and as many old ones. Live members are included,
    /// because the table is stale outside the cluster.
    pub(super) fn try_some(&mut self, attempts: usize) {
        let Candidates { recent, old } = self.candidates(&[Group::Live, Group::Unreachable]);
        for mut candidates in [recent, old] {
            for _ in 0..attempts.min(candidates.len()) {
                let drawn = candidates.swap_remove(self.rng.below(candidates.len()));
                self.introduce_to(drawn.addr, drawn.slot);
            }
        }
    }

    /// Tries up to `attempts` recent addresses and one old one, as one of `live` members that share
    /// this work.
    fn try_the_lost(&mut self, live: usize, attempts: usize) {
        let mut candidates = self.candidates(&[Group::Unreachable]);
        for _ in 0..attempts {
            self.try_one_by_chance(live, &mut candidates.recent);
        }
        self.try_one_by_chance(live, &mut candidates.old);
    }

    /// Tries at most one address at which no live member is known.
    ///
    /// If few of many members are lost, only the drawn address is compared with the live members.
    /// That keeps this method cheap in large clusters.
    fn try_one_by_chance(&mut self, live: usize, candidates: &mut Vec<Candidate>) {
        let probability = |count: usize| ATTEMPTS_TOGETHER * count as f64 / live as f64;
        let many = probability(candidates.len()) >= 1.0;
        if many {
            let taken: BTreeSet<SocketAddr> = self.live_addresses().collect();
            candidates.retain(|candidate| !taken.contains(&candidate.addr));
        }
        if candidates.is_empty() || !self.rng.chance(probability(candidates.len())) {
            return;
        }
        let Candidate { addr, slot } = candidates[self.rng.below(candidates.len())];
        if many || !self.live_addresses().any(|taken| taken == addr) {
            self.introduce_to(addr, slot);
        }
    }

    fn live_addresses(&self) -> impl Iterator<Item = SocketAddr> {
        let live = self.table.group(Group::Live).iter();
        live.filter_map(|slot| Some(self.table.get(*slot)?.record.addr))
    }

    /// Returns the addresses of the members in `groups`, of those that are down, and of the
    /// contacts. Members that have left are skipped.
    pub(super) fn candidates(&self, groups: &[Group]) -> Candidates {
        let groups = groups.iter().chain([&Group::Down]);
        let rows = groups.flat_map(|group| self.table.group(*group));
        let members = rows.filter_map(|slot| {
            let member = self.table.get(*slot)?;
            (member.state() != State::Down(DownReason::Left)).then_some(Candidate {
                addr: member.record.addr,
                slot: Some(*slot),
            })
        });
        let contacts = self.contacts.seeds().chain(&self.contacts.former);
        let contacts = contacts.map(|&addr| Candidate { addr, slot: None });

        let seeds: BTreeSet<&SocketAddr> = self.contacts.seeds().collect();
        let is_recent = |candidate: &Candidate| {
            let member = candidate.slot.and_then(|slot| self.table.get(slot));
            seeds.contains(&candidate.addr) || member.is_some_and(|row| !row.state().is_down())
        };
        let mut seen = BTreeSet::from([self.record.addr]);
        let (recent, old) = members
            .chain(contacts)
            .filter(|candidate| seen.insert(candidate.addr))
            .partition(is_recent);
        Candidates { recent, old }
    }

    /// Pings an address, and requests the receiver's record. Includes this member's record unless
    /// it was declared down.
    pub(super) fn introduce_to(&mut self, addr: SocketAddr, slot: Option<RowIndex>) {
        let seq = self.next_seq();
        self.questions.note(seq, self.now, self.table.len());
        self.send(
            addr,
            slot,
            &Body::Ping { seq },
            Extras {
                introduce: true,
                own_record: self.takes_part(),
                ..Extras::default()
            },
        );
    }

    /// Removes the rows of members that have left or were replaced, and of other down members if
    /// the table is crowded. A row stays for `tombstone_for`, so that late updates cannot revive
    /// its member.
    fn forget_the_departed(&mut self) {
        let now = self.now;
        let has_expired = |since: Duration| since + self.config.tombstone_for <= now;
        let is_crowded = self.table.group(Group::Down).len() > self.config.members_max / 2;

        // A member that was declared down may be behind a partition. Its address is still needed to
        // heal that, so it is forgotten only if the table is crowded.
        let forgotten: Vec<RowIndex> = self
            .table
            .group(Group::Down)
            .iter()
            .filter(|slot| {
                self.table.get(**slot).is_some_and(|member| {
                    let never_returns = matches!(
                        member.state(),
                        State::Down(DownReason::Left | DownReason::Replaced)
                    );
                    has_expired(member.since.into()) && (never_returns || is_crowded)
                })
            })
            .copied()
            .collect();

        for slot in forgotten {
            self.forget(slot);
        }
    }

    /// Removes the row of the member that has been down the longest, to make room for a joiner.
    /// Returns `false` if no member is down.
    pub(super) fn forget_oldest_tombstone(&mut self) -> bool {
        let tombstones = self.table.group(Group::Down).iter().copied();
        let since = |slot: &RowIndex| self.table.get(*slot).map(|member| member.since);
        let Some(oldest) = tombstones.min_by_key(since) else {
            return false;
        };
        self.forget(oldest);
        true
    }

    /// Removes the row of a member that is down.
    fn forget(&mut self, slot: RowIndex) {
        if let Some(member) = self.table.get(slot) {
            self.events.push_back(Event::MemberForgotten {
                id: member.id.clone(),
            });
        }

        // The table reuses the slot for another member, so no queue may still refer to it. The
        // suspicion timer was removed when the member went down. The relays and the anti-entropy
        // state contain no slots.
        self.table.forget(slot);
        self.probes.remove(slot);
        self.broadcasts
            .remove(crate::swim::broadcasts::Subject::Member(slot));
    }

    /// Saves the addresses of all known members for the next boot.
    pub(super) fn keep_addresses(&mut self) {
        let addresses: Vec<SocketAddr> = self
            .table
            .iter()
            .map(|(_, member)| member.record.addr)
            .collect();
        remember(&mut self.contacts.former, &addresses);
    }

    pub(super) fn forget_everybody(&mut self) {
        self.table = crate::swim::table::Table::new();
        self.broadcasts.clear();
        self.timers.clear_all();
        self.probes.clear();
        self.relays.clear();
        self.ballot = None;
        self.seeds.end_boot();
        self.sync = super::AntiEntropy::default();
        self.contacts.spoke_with_somebody = false;
        self.gossiped_at = None;
    }
}
