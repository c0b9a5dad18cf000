//! Discovery of the first members, and reconnection to lost ones.
//!
//! Seeds without a known member, unreachable members and members that were declared down are
//! retried forever, so that a partition heals however long it lasted. The live members share this
//! work, so each one's rate falls as their number grows. A member that was itself declared down
//! uses the same addresses to [rejoin](super::rejoin).

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use super::gossip::Extras;
use super::{Life, Machine};
use crate::swim::claim::{DownReason, State};
use crate::swim::event::Event;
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
    resolved: Vec<SocketAddr>,
    /// The addresses of members that earlier boots of this process knew, oldest first.
    former: Vec<SocketAddr>,
    spoke_with_somebody: bool,
    /// Whether seeds were added since the last attempt.
    has_new_seeds: bool,
}

impl Contacts {
    pub(super) fn add(&mut self, addresses: &[SocketAddr]) {
        self.has_new_seeds = true;
        remember(&mut self.said, addresses);
    }

    /// Replaces the addresses from the previous name resolution.
    pub(super) fn replace_resolved(&mut self, addresses: &[SocketAddr]) {
        self.has_new_seeds |= self.resolved != addresses;
        self.resolved.clear();
        remember(&mut self.resolved, addresses);
    }

    fn all(&self) -> impl Iterator<Item = &SocketAddr> {
        [&self.said, &self.resolved, &self.former]
            .into_iter()
            .flatten()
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
                for _ in 0..BURST_ALONE {
                    self.try_one_by_chance(live, &[Group::Unreachable]);
                }
                self.try_one_by_chance(live, &[Group::Down]);
                self.config.probe_interval.min(self.config.contact_interval)
            }
            (_, live) => {
                self.try_one_by_chance(live, &[Group::Unreachable, Group::Down]);
                self.config.contact_interval
            }
        };
        let jitter = self.rng.duration_below(interval / 4);
        self.timers
            .set(Timer::Contact, self.now + interval + jitter);
    }

    /// Tries random addresses in any state, because the table is stale outside the cluster.
    pub(super) fn try_some(&mut self, attempts: usize) {
        let mut all = self.addresses(&[Group::Live, Group::Unreachable, Group::Down]);
        for _ in 0..attempts.min(all.len()) {
            let (addr, slot) = all.swap_remove(self.rng.below(all.len()));
            self.introduce_to(addr, slot);
        }
    }

    /// Tries at most one address at which no live member is known.
    ///
    /// If few of many members are lost, only the drawn address is compared with the live members.
    /// That keeps this method cheap in large clusters.
    fn try_one_by_chance(&mut self, live: usize, groups: &[Group]) {
        let mut candidates = self.addresses(groups);
        let probability = |count: usize| ATTEMPTS_TOGETHER * count as f64 / live as f64;
        let many = probability(candidates.len()) >= 1.0;
        if many {
            let taken: BTreeSet<SocketAddr> = self.live_addresses().collect();
            candidates.retain(|(addr, _)| !taken.contains(addr));
        }
        if candidates.is_empty() || !self.rng.chance(probability(candidates.len())) {
            return;
        }
        let (addr, slot) = candidates[self.rng.below(candidates.len())];
        if many || !self.live_addresses().any(|taken| taken == addr) {
            self.introduce_to(addr, slot);
        }
    }

    fn live_addresses(&self) -> impl Iterator<Item = SocketAddr> {
        let live = self.table.group(Group::Live).iter();
        live.filter_map(|slot| Some(self.table.get(*slot)?.record.addr))
    }

    /// Returns the addresses of the members in `groups` and of the seeds, without duplicates.
    /// Members that have left are skipped.
    fn addresses(&self, groups: &[Group]) -> Vec<(SocketAddr, Option<RowIndex>)> {
        let mut seen: BTreeSet<SocketAddr> = BTreeSet::from([self.record.addr]);
        let mut found = Vec::new();
        for slot in groups.iter().flat_map(|group| self.table.group(*group)) {
            let Some(member) = self.table.get(*slot) else {
                continue;
            };
            let departed = matches!(member.state(), State::Down(DownReason::Left));
            if !departed && seen.insert(member.record.addr) {
                found.push((member.record.addr, Some(*slot)));
            }
        }
        let seeds = self.contacts.all();
        found.extend(
            seeds
                .filter(|addr| seen.insert(**addr))
                .map(|addr| (*addr, None)),
        );
        found
    }

    /// Pings an address, and requests the receiver's record. Includes this member's record unless
    /// it was declared down.
    pub(super) fn introduce_to(&mut self, addr: SocketAddr, slot: Option<RowIndex>) {
        let seq = self.next_seq();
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
    /// the table is crowded. A row stays for at least `tombstone_for`, so that late updates cannot
    /// revive its member.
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
            if let Some(member) = self.table.get(slot) {
                self.events.push_back(Event::MemberForgotten {
                    id: member.id.clone(),
                });
            }

            // The table reuses the slot for another member, so no queue may still refer to it. The
            // suspicion timer was removed when the member went down. The relays and the
            // anti-entropy state contain no slots.
            self.table.forget(slot);
            self.probes.remove(slot);
            self.broadcasts
                .remove(crate::swim::broadcasts::Subject::Member(slot));
        }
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
        self.sync = super::AntiEntropy::default();
        self.contacts.spoke_with_somebody = false;
        self.gossiped_at = None;
    }
}
