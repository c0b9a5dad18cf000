//! A copy of the membership view, which handles read without waiting for the driver task.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, Weak};

use tokio::sync::watch;

use super::handle::AgentStats;
use crate::swim::{
    BootUid, Candidacy, DownReason, Machine, MemberInfo, Metadata, MetadataError, NodeId, NodeName,
    State,
};
use treewarden_base::sync::MutexExt;

/// The part of a record that a new candidacy leaves free for the values that a node adds while it runs,
/// such as a short note of a cordon.
const SPARE_BYTES: usize = 40;

/// Shared between the task, which writes, and the handles.
pub(super) type SharedView = Arc<Mutex<View>>;

/// Shows this member as down if the driver panics, for example in the program's partition policy.
/// The policies of the other members reach the same verdict, because it no longer responds.
pub(super) struct DownOnPanic(pub(super) SharedView);

impl Drop for DownOnPanic {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let mut view = lock(&self.0);
            view.my_state = State::Down(DownReason::Policy);
            view.stays_down = true;
        }
    }
}

#[derive(Debug)]
pub(super) struct View {
    pub(super) me: NodeId,
    pub(super) my_state: State,
    /// Whether this member was declared down, and its process will never rejoin.
    pub(super) stays_down: bool,
    pub(super) my_metadata: Metadata,
    /// Signals a change of `my_metadata`, for which there is no event.
    pub(super) my_metadata_changed: watch::Sender<()>,
    /// The singletons that have room in this member's record, each for as long as its guard exists.
    rooms: BTreeMap<u32, Weak<()>>,
    addr: SocketAddr,
    pub(super) stats: AgentStats,
    /// The greatest singleton epoch that this node knows.
    pub(super) epoch_seen: u64,
    /// Whether this boot has known another member, even one that is forgotten by now.
    pub(super) has_met_a_member: bool,
    pub(super) has_quorum_of_seeds: bool,
    pub(super) has_lost_contact: bool,
    members: BTreeMap<NodeName, MemberInfo>,
    /// An index of `members` by boot, for readers that need only the oldest members.
    by_age: BTreeSet<(BootUid, NodeName)>,
}

impl View {
    pub(super) fn new(machine: &Machine) -> Self {
        Self {
            me: machine.id().clone(),
            my_state: machine.state(),
            stays_down: false,
            my_metadata: machine.record().metadata.clone(),
            my_metadata_changed: watch::Sender::new(()),
            rooms: BTreeMap::new(),
            addr: machine.record().addr,
            stats: AgentStats::default(),
            epoch_seen: machine.epoch_seen(),
            has_met_a_member: false,
            has_lost_contact: false,
            has_quorum_of_seeds: machine.has_quorum_of_seeds(),
            members: BTreeMap::new(),
            by_age: BTreeSet::new(),
        }
    }

    /// Copies the values that change without an event.
    pub(super) fn update(&mut self, machine: &Machine, stats: AgentStats) {
        self.stats = stats;
        self.has_lost_contact = machine.has_lost_contact();
        self.has_quorum_of_seeds = machine.has_quorum_of_seeds();
    }

    /// See [`AgentHandle::reserve_candidacy`](super::AgentHandle::reserve_candidacy).
    pub(super) fn reserve_candidacy(&mut self, singleton: u32) -> Result<Arc<()>, MetadataError> {
        if let Some(room) = self.rooms.get(&singleton).and_then(Weak::upgrade) {
            return Ok(room);
        }

        self.rooms.retain(|_, room| room.strong_count() > 0);
        let count = self.rooms.len() + 1;
        Candidacy::check_room(self.addr, &self.my_metadata, count, SPARE_BYTES)?;
        let room = Arc::new(());
        self.rooms.insert(singleton, Arc::downgrade(&room));
        Ok(room)
    }

    /// Checks that this metadata leaves the room that singletons have reserved.
    pub(super) fn check_metadata(&self, metadata: &Metadata) -> Result<(), MetadataError> {
        let reserved = self.rooms.values().filter(|room| room.strong_count() > 0);
        Candidacy::check_room(self.addr, metadata, reserved.count(), 0)
    }

    /// Sets the row of a name, or removes it if `row` is `None`.
    pub(super) fn set(&mut self, name: &NodeName, row: Option<MemberInfo>) {
        self.has_met_a_member |= row.is_some();

        let boot = row.as_ref().map(|row| row.id.boot);
        let before = match row {
            Some(row) => self.members.insert(name.clone(), row),
            None => self.members.remove(name),
        };
        let before = before.map(|row| row.id.boot);
        if before == boot {
            return;
        }
        if let Some(before) = before {
            self.by_age.remove(&(before, name.clone()));
        }
        if let Some(boot) = boot {
            self.by_age.insert((boot, name.clone()));
        }
    }

    pub(super) fn clear(&mut self) {
        self.has_met_a_member = false;
        self.members.clear();
        self.by_age.clear();
    }

    pub(super) fn member(&self, name: &str) -> Option<&MemberInfo> {
        self.members.get(name)
    }

    /// Iterates over the members, sorted by name.
    pub(super) fn members(&self) -> impl Iterator<Item = &MemberInfo> {
        self.members.values()
    }

    /// Iterates over the members, smallest boot first.
    pub(super) fn by_age(&self) -> impl Iterator<Item = &MemberInfo> {
        let names = self.by_age.iter().map(|(_, name)| name);
        names.filter_map(|name| self.members.get(name))
    }
}

pub(super) fn lock(view: &SharedView) -> MutexGuard<'_, View> {
    view.locked()
}
