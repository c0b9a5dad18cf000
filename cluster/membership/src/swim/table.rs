//! The table of other members. It has one row per name, groups the rows by state, and maintains
//! their digests incrementally.
//!
//! Rules:
//! - All changes of a claim go through [`Table::set_claim`] and [`Table::replace`], so that groups,
//!   digests and rows stay consistent.
//! - The order of every list depends only on the order of changes. The hash map is used for
//!   lookups, and is never iterated.
//! - A row's digest does not depend on the accuser, and a member that is down has no digest. Tables
//!   that differ only in which down members they have forgotten are therefore equal.

use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::time::Duration;

use super::claim::{Claim, State, Update};
use super::event::MemberInfo;
use super::identity::{BootUid, NodeId, NodeName};
use super::metadata::Record;
use super::suspicion::Suspicion;
use super::timers::Moment;
use super::wire::BUCKETS;
use hashbrown::HashTable;
use treewarden_base::random::mix;

/// The index of a row. It is valid until the row is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct RowIndex(u32);

impl RowIndex {
    fn index(self) -> usize {
        self.0 as usize
    }
}

/// A coarse classification of a member's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Group {
    /// Alive or suspect: probed, gossiped to, counted.
    Live,
    /// Unreachable: re-contacted.
    Unreachable,
    /// Down: remembered, so that late updates do not revive the member.
    Down,
}

fn group_of(claim: &Claim) -> Group {
    match claim.state() {
        State::Alive | State::Suspect => Group::Live,
        State::Unreachable => Group::Unreachable,
        State::Down(_) => Group::Down,
    }
}

/// A row of the table.
#[derive(Debug)]
pub(super) struct Member {
    pub(super) id: NodeId,
    pub(super) incarnation: u64,
    pub(super) claim: Claim,
    pub(super) record: Arc<Record>,
    pub(super) unknown: Box<[u8]>,
    /// Present exactly while the claim is `Suspect`.
    pub(super) suspicion: Option<Box<Suspicion>>,
    /// When this boot last sent a packet whose fingerprint or roster matched the local view, by
    /// arrival time.
    pub(super) agreed_at: Option<Moment>,
    /// When the most recent ping that this boot has answered was sent.
    pub(super) answered_at: Option<Moment>,
    /// Whether this boot has answered its latest probe over a stream, but not by datagram.
    pub(super) answers_by_stream_alone: bool,
    /// Whether the host reported that the process is gone. Set only while the member is
    /// unreachable.
    pub(super) refused: bool,
    /// Whether the local member has voted in a ballot to declare this boot down, and has not seen it
    /// reachable since.
    pub(super) is_voted_out: bool,
    /// When the local member last cast such a vote.
    pub(super) voted_out_at: Option<Moment>,
    /// The number of recoveries from a suspicion since the member was last stable for a long time.
    pub(super) returns: u8,
    /// When the member entered its current state.
    pub(super) since: Moment,
    /// When this boot became known.
    pub(super) known_since: Moment,
    position_in_group: u32,
}

impl Member {
    pub(super) fn state(&self) -> State {
        self.claim.state()
    }

    /// Returns whether the member was known before it entered its current state. For an unreachable
    /// member, this means that this process observed the loss.
    pub(super) fn was_known_otherwise(&self) -> bool {
        self.since > self.known_since
    }

    pub(super) fn info(&self) -> MemberInfo {
        MemberInfo {
            id: self.id.clone(),
            state: self.state(),
            incarnation: self.incarnation,
            record: self.record.clone(),
            since: self.since.into(),
        }
    }

    /// Returns the row as an update.
    pub(super) fn update(&self, with_record: bool) -> Update {
        Update {
            name: self.id.name.clone(),
            boot: self.id.boot,
            incarnation: self.incarnation,
            claim: self.claim.clone(),
            record: with_record.then(|| self.record.clone()),
            unknown: self.unknown.clone(),
        }
    }

    fn digest(&self) -> u64 {
        match group_of(&self.claim) {
            Group::Live => row_digest(&self.id, self.incarnation, false, self.record.version),
            Group::Unreachable => row_digest(&self.id, self.incarnation, true, self.record.version),
            Group::Down => 0,
        }
    }

    fn roster_digest(&self) -> u64 {
        match group_of(&self.claim) {
            Group::Live => roster_digest(&self.id, self.incarnation, false, &self.record),
            Group::Unreachable => roster_digest(&self.id, self.incarnation, true, &self.record),
            Group::Down => 0,
        }
    }
}

/// Computes FNV-1a with a final mix. All members must compute the same buckets and digests from it.
/// It does not protect against forgery.
fn hash_bytes(bytes: &[u8]) -> u64 {
    let mut hash = 0xcbf2_9ce4_8422_2325u64;
    for byte in bytes {
        hash = (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3);
    }
    mix(hash)
}

/// Returns the fingerprint of a row.
pub(super) fn row_digest(
    id: &NodeId,
    incarnation: u64,
    unreachable: bool,
    record_version: u64,
) -> u64 {
    let word = mix(hash_bytes(id.name.as_str().as_bytes()) ^ id.boot.0);
    let word = mix(word ^ (incarnation << 1) ^ u64::from(unreachable));
    mix(word ^ record_version.rotate_left(32))
}

/// Returns the fingerprint of a row for the vote of a partition policy. Of the record, it covers
/// only the roles.
pub(super) fn roster_digest(
    id: &NodeId,
    incarnation: u64,
    unreachable: bool,
    record: &Record,
) -> u64 {
    let roles = record.metadata.roles.iter();
    let roles = roles.fold(0, |sum, role| mix(sum ^ hash_bytes(role.as_bytes())));
    row_digest(id, incarnation, unreachable, roles)
}

/// Returns the anti-entropy bucket of a name.
pub(super) fn bucket_of(name: &NodeName) -> usize {
    hash_bytes(name.as_str().as_bytes()) as usize % BUCKETS
}

#[derive(Debug)]
pub(super) struct Table {
    rows: Vec<Option<Member>>,
    free: Vec<RowIndex>,
    /// An index by the hash of the name. The names themselves are stored in the rows.
    by_name: HashTable<RowIndex>,
    hasher: RandomState,
    groups: [Vec<RowIndex>; 3],
    buckets: [u64; BUCKETS],
    /// The XOR of the [`roster_digest`] of all rows.
    roster: u64,
}

impl Table {
    pub(super) fn new() -> Self {
        Self {
            rows: Vec::new(),
            free: Vec::new(),
            by_name: HashTable::new(),
            hasher: RandomState::new(),
            groups: Default::default(),
            buckets: [0; BUCKETS],
            roster: 0,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.by_name.len()
    }

    pub(super) fn find(&self, name: &NodeName) -> Option<RowIndex> {
        let hash = self.hasher.hash_one(name);
        self.by_name
            .find(hash, |slot| self.is_named(*slot, name))
            .copied()
    }

    fn is_named(&self, slot: RowIndex, name: &NodeName) -> bool {
        self.get(slot).is_some_and(|member| member.id.name == *name)
    }

    /// Reserves capacity for exactly `rows` more rows.
    pub(super) fn reserve(&mut self, rows: usize) {
        self.rows.reserve_exact(rows);
        self.groups[Group::Live as usize].reserve_exact(rows);
    }

    /// Returns the row with exactly this name and boot.
    pub(super) fn find_boot(&self, id: &NodeId) -> Option<RowIndex> {
        self.find(&id.name)
            .filter(|slot| self.boot(*slot) == id.boot)
    }

    pub(super) fn get(&self, slot: RowIndex) -> Option<&Member> {
        self.rows.get(slot.index())?.as_ref()
    }

    pub(super) fn get_mut(&mut self, slot: RowIndex) -> Option<&mut Member> {
        self.rows.get_mut(slot.index())?.as_mut()
    }

    fn boot(&self, slot: RowIndex) -> BootUid {
        self.get(slot).map_or(BootUid(0), |member| member.id.boot)
    }

    /// Returns the members of a group, in an arbitrary order.
    pub(super) fn group(&self, group: Group) -> &[RowIndex] {
        &self.groups[group as usize]
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (RowIndex, &Member)> {
        self.rows
            .iter()
            .enumerate()
            .filter_map(|(index, row)| Some((RowIndex(index as u32), row.as_ref()?)))
    }

    pub(super) fn buckets(&self) -> &[u64; BUCKETS] {
        &self.buckets
    }

    pub(super) fn roster(&self) -> u64 {
        self.roster
    }

    /// Inserts a row. The name must not have one yet.
    pub(super) fn insert(
        &mut self,
        update: &Update,
        record: Arc<Record>,
        now: Duration,
    ) -> RowIndex {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.rows.push(None);
            RowIndex((self.rows.len() - 1) as u32)
        });

        let group = group_of(&update.claim);
        let member = Member {
            id: NodeId {
                name: update.name.clone(),
                boot: update.boot,
            },
            incarnation: update.incarnation,
            claim: update.claim.clone(),
            record,
            unknown: update.unknown.clone(),
            // If the claim is `Suspect`, the caller starts the suspicion together with its timer.
            suspicion: None,
            agreed_at: None,
            answered_at: None,
            answers_by_stream_alone: false,
            refused: false,
            is_voted_out: false,
            voted_out_at: None,
            returns: 0,
            since: now.into(),
            known_since: now.into(),
            position_in_group: self.groups[group as usize].len() as u32,
        };

        self.groups[group as usize].push(slot);

        // A bucket is the XOR of its rows' digests, so it does not depend on their order.
        self.buckets[bucket_of(&update.name)] ^= member.digest();
        self.roster ^= member.roster_digest();
        self.rows[slot.index()] = Some(member);

        // The index stores only slots, so it reads the names from the rows when it grows.
        let rows = &self.rows;
        let hasher = &self.hasher;
        let hash_of = |slot: &RowIndex| {
            let row = rows.get(slot.index()).and_then(Option::as_ref);
            row.map_or(0, |member| hasher.hash_one(&member.id.name))
        };
        self.by_name
            .insert_unique(hasher.hash_one(&update.name), slot, hash_of);
        slot
    }

    /// Replaces the boot in a row with a greater one.
    pub(super) fn replace(
        &mut self,
        slot: RowIndex,
        update: &Update,
        record: Arc<Record>,
        now: Duration,
    ) {
        self.change(slot, |member| {
            member.id.boot = update.boot;
            member.incarnation = update.incarnation;
            member.claim = update.claim.clone();
            member.record = record;
            member.unknown = update.unknown.clone();
            member.suspicion = None;
            member.agreed_at = None;
            member.answered_at = None;
            member.answers_by_stream_alone = false;
            member.refused = false;
            member.is_voted_out = false;
            member.voted_out_at = None;
            member.since = now.into();
            member.known_since = now.into();
        });
    }

    /// Changes the claim about the boot in a row.
    pub(super) fn set_claim(
        &mut self,
        slot: RowIndex,
        incarnation: u64,
        claim: Claim,
        now: Duration,
    ) {
        self.change(slot, |member| {
            if member.claim.state() != claim.state() {
                member.since = now.into();
            }
            if claim.state() != State::Unreachable {
                member.refused = false;
            }
            if claim.state().is_reachable() {
                member.is_voted_out = false;
            }
            if claim.state() != State::Suspect {
                member.suspicion = None;
            }
            // A down verdict may come from a member that knows only an older incarnation.
            member.incarnation = member.incarnation.max(incarnation);
            member.claim = claim;
        });
    }

    pub(super) fn set_record(&mut self, slot: RowIndex, record: Arc<Record>) {
        self.change(slot, |member| member.record = record);
    }

    fn change(&mut self, slot: RowIndex, change: impl FnOnce(&mut Member)) {
        let Some(member) = self.rows.get_mut(slot.index()).and_then(Option::as_mut) else {
            return;
        };
        let bucket = bucket_of(&member.id.name);
        let digest_before = member.digest();
        let roster_before = member.roster_digest();
        let group_before = group_of(&member.claim);
        change(member);
        self.buckets[bucket] ^= digest_before ^ member.digest();
        self.roster ^= roster_before ^ member.roster_digest();
        let group = group_of(&member.claim);
        if group != group_before {
            self.leave_group(slot, group_before);
            let joined = &mut self.groups[group as usize];
            joined.push(slot);
            let position = (joined.len() - 1) as u32;
            if let Some(member) = self.get_mut(slot) {
                member.position_in_group = position;
            }
        }
    }

    fn leave_group(&mut self, slot: RowIndex, group: Group) {
        let Some(position) = self.get(slot).map(|member| member.position_in_group) else {
            return;
        };
        let list = &mut self.groups[group as usize];
        list.swap_remove(position as usize);
        if let Some(moved) = list.get(position as usize).copied()
            && let Some(member) = self.get_mut(moved)
        {
            member.position_in_group = position;
        }
    }

    /// Removes a row.
    pub(super) fn forget(&mut self, slot: RowIndex) {
        let Some(member) = self.get(slot) else { return };
        let name = member.id.name.clone();
        let digest = member.digest();
        let group = group_of(&member.claim);
        self.roster ^= member.roster_digest();
        self.leave_group(slot, group);
        self.buckets[bucket_of(&name)] ^= digest;
        let hash = self.hasher.hash_one(&name);
        if let Ok(entry) = self.by_name.find_entry(hash, |other| *other == slot) {
            entry.remove();
        }
        self.rows[slot.index()] = None;
        self.free.push(slot);
    }
}

/// Invariant checks. See `machine/invariants`.
#[cfg(debug_assertions)]
impl Table {
    pub(super) fn check_sizes(&self) {
        let grouped: usize = self.groups.iter().map(Vec::len).sum();
        assert_eq!(grouped, self.len(), "each row is in one group");
        let rows = self.rows.len() - self.free.len();
        assert_eq!(rows, self.len(), "each row has a name, and each name a row");
    }

    pub(super) fn check_row(&self, slot: RowIndex) {
        let Some(member) = self.get(slot) else { return };
        let group = self.group(group_of(&member.claim));
        assert_eq!(
            group.get(member.position_in_group as usize),
            Some(&slot),
            "{} is in the group of its state",
            member.id
        );
        assert_eq!(
            self.find(&member.id.name),
            Some(slot),
            "{} is found by its name",
            member.id
        );
    }

    /// Maps a random number to a slot, which may be empty.
    pub(super) fn some_slot(&self, random: u64) -> Option<RowIndex> {
        let rows = self.rows.len();
        (rows > 0).then(|| RowIndex(treewarden_base::random::below(random, rows) as u32))
    }
}

#[cfg(test)]
mod tests {
    use super::super::claim::DownReason;
    use super::super::metadata::Metadata;
    use super::*;

    fn record(version: u64) -> Arc<Record> {
        let addr = "127.0.0.1:1".parse().unwrap();
        Arc::new(Record {
            version,
            addr,
            metadata: Metadata::default(),
            versions: super::super::wire::Versions::FIRST,
            unknown: [].into(),
        })
    }

    fn update(name: &str, boot: u64, incarnation: u64, claim: Claim) -> Update {
        let name = NodeName::new(name).unwrap();
        Update {
            name,
            boot: BootUid(boot),
            incarnation,
            claim,
            record: None,
            unknown: [].into(),
        }
    }

    fn total(table: &Table) -> u64 {
        table.buckets().iter().fold(0, |sum, bucket| sum ^ bucket)
    }

    #[test]
    fn groups_and_digests_follow_the_claims() {
        let now = Duration::ZERO;
        let b = NodeName::new("b").unwrap();
        let mut table = Table::new();
        let slots: Vec<RowIndex> = ["a", "b", "c"]
            .map(|name| table.insert(&update(name, 1, 0, Claim::Alive), record(0), now))
            .into();
        let all_alive = total(&table);
        table.set_claim(slots[0], 0, Claim::Suspect { accuser: b.clone() }, now);
        assert_eq!(
            total(&table),
            all_alive,
            "a mere suspicion is not a difference"
        );
        table.set_claim(slots[0], 0, Claim::Unreachable { accuser: b.clone() }, now);
        assert_eq!(
            (
                table.group(Group::Live).len(),
                table.group(Group::Unreachable).len()
            ),
            (2, 1)
        );
        assert_ne!(total(&table), all_alive);
        table.set_claim(slots[0], 1, Claim::Alive, now);
        table.set_claim(
            slots[2],
            0,
            Claim::Down {
                reason: DownReason::Left,
                decider: b,
            },
            now,
        );
        assert_eq!(table.group(Group::Down), [slots[2]]);
        table.forget(slots[2]);
        table.forget(slots[0]);
        table.forget(slots[1]);
        assert_eq!((total(&table), table.len()), (0, 0));
        assert!(table.group(Group::Live).is_empty());
    }

    #[test]
    fn digest_depends_on_the_rows_and_not_on_their_history() {
        let now = Duration::ZERO;
        let mut one = Table::new();
        one.insert(&update("a", 2, 3, Claim::Alive), record(1), now);
        let mut other = Table::new();
        let slot = other.insert(&update("a", 1, 9, Claim::Alive), record(7), now);
        other.replace(slot, &update("a", 2, 0, Claim::Alive), record(0), now);
        other.set_record(slot, record(1));
        other.set_claim(slot, 3, Claim::Alive, now);
        assert_eq!(total(&one), total(&other));
        assert_eq!(one.roster(), other.roster());

        other.set_record(slot, record(2));
        assert_ne!(total(&one), total(&other));
        assert_eq!(one.roster(), other.roster());

        let mut with_role = Record::clone(&record(3));
        with_role.metadata.roles.push("voter".into());
        other.set_record(slot, with_role.into());
        assert_ne!(one.roster(), other.roster());
    }
}
