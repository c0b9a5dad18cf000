//! The presence on one node, as a sans-I/O state machine: the members of its own actors, and the
//! feeds of the topics that it watches. It runs under the lock of the directory.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};

use treewarden_base::{log_limit::LogLimit, sync::MutexExt};

use super::feed::{Feed, Reader, Record};
use crate::groups::{Address, Change, GroupError, Replica};

/// Separates the target of an actor from the number of its member, in the target of an entry.
const SEPARATOR: char = '#';

/// Returns whether an actor has stopped without a restart.
pub(super) type HasEnded = Box<dyn Fn() -> bool + Send>;

pub(crate) struct Roster {
    /// The local actors that have joined a topic and are not gone, by their targets.
    actors: BTreeMap<String, Actor>,
    /// The number of members that this node has created.
    members_created: u64,
    /// The feed of each group that has a watch. Its lock is taken under that of the directory.
    feeds: BTreeMap<Arc<str>, Arc<Mutex<Feed>>>,
    is_closed: bool,
    pub(super) warnings: LogLimit<()>,
}

pub(super) struct Actor {
    has_ended: HasEnded,
    /// The target of the entry for each group and key.
    entries: BTreeMap<(Arc<str>, String), String>,
}

impl Roster {
    pub(crate) fn new() -> Self {
        Self {
            actors: BTreeMap::new(),
            members_created: 0,
            feeds: BTreeMap::new(),
            is_closed: false,
            warnings: LogLimit::new(3, Duration::from_mins(1)),
        }
    }

    // The members of local actors.

    pub(super) fn knows(&self, target: &str) -> bool {
        self.actors.contains_key(target)
    }

    pub(super) fn add_actor(&mut self, target: &str, has_ended: HasEnded) {
        let entries = BTreeMap::new();
        (self.actors).insert(target.to_owned(), Actor { has_ended, entries });
    }

    pub(super) fn remove_actor(&mut self, replica: &mut Replica, target: &str) -> Option<Actor> {
        let mut actor = self.actors.remove(target)?;
        actor.withdraw(replica);
        Some(actor)
    }

    /// Removes the members of an actor, unless it has been started again in the meantime.
    pub(super) fn withdraw_if_ended(&mut self, replica: &mut Replica, target: &str) {
        if let Some(actor) = self.actors.get_mut(target)
            && (actor.has_ended)()
        {
            actor.withdraw(replica);
        }
    }

    pub(super) fn join(
        &mut self,
        replica: &mut Replica,
        target: &str,
        group: &Arc<str>,
        key: &str,
        note: String,
    ) -> Result<(), GroupError> {
        let actor = self.actors.get_mut(target);
        let Some(actor) = actor.filter(|actor| !(actor.has_ended)()) else {
            return Ok(());
        };

        let place = (group.clone(), key.to_owned());
        if let Some(earlier) = actor.entries.get(&place)
            && replica.note(group, &replica.at(earlier)) == Some(&note)
        {
            return Ok(());
        }

        // An entry never changes. A new value gets a new one, so its join and the leave of the old
        // one have the same result in any order.
        self.members_created += 1;
        let entry = format!("{target}{SEPARATOR}{}", self.members_created);
        replica.join_with_note(group, &entry, note)?;
        if let Some(earlier) = actor.entries.insert(place, entry) {
            replica.leave(group, &earlier);
        }
        Ok(())
    }

    pub(super) fn leave(
        &mut self,
        replica: &mut Replica,
        target: &str,
        group: &Arc<str>,
        key: &str,
    ) -> bool {
        let place = (group.clone(), key.to_owned());
        let actor = self.actors.get_mut(target);
        let entry = actor.and_then(|actor| actor.entries.remove(&place));
        entry.is_some_and(|entry| replica.leave(group, &entry))
    }

    // Lists and watches.

    /// Returns the members of a group on the reachable nodes.
    pub(super) fn records(&self, replica: &Replica, group: &str) -> Vec<Arc<Record>> {
        // A caller that has awaited an actor's end can run before the task that follows the actor.
        let has_ended = |address: &Address| {
            let target = address.target.rsplit_once(SEPARATOR);
            let actor = target.and_then(|(target, _)| self.actors.get(target));
            address.node == *replica.id() && actor.is_some_and(|actor| (actor.has_ended)())
        };

        let mut records = all_records(replica, group);
        records.retain(|record| !has_ended(&record.address));
        records
    }

    pub(super) fn watch(
        &mut self,
        replica: &Replica,
        group: &Arc<str>,
    ) -> (Arc<Mutex<Feed>>, Reader) {
        let feed = self.feeds.get(group).cloned().unwrap_or_else(|| {
            // A feed follows the entries alone. An actor that has ended may be started again before
            // its entries are removed, and no change would then report it.
            let feed = Feed::new(all_records(replica, group), self.is_closed);
            Arc::new(Mutex::new(feed))
        });
        self.feeds.insert(group.clone(), feed.clone());

        let reader = feed.locked().add_reader();
        (feed, reader)
    }

    pub(super) fn unwatch(&mut self, group: &str, reader: &mut Reader) {
        let Some(feed) = self.feeds.get(group) else {
            return;
        };
        let readers_left = feed.locked().remove_reader(reader);
        if readers_left == 0 {
            self.feeds.remove(group);
        }
    }

    /// Updates the feeds after a step of the replica, which has emitted these changes.
    pub(crate) fn observe(&mut self, replica: &Replica, changes: &[Change]) {
        let mut touched: BTreeMap<&str, BTreeSet<Address>> = BTreeMap::new();
        for change in changes {
            match change {
                Change::Joined { group, member } | Change::Left { group, member } => {
                    if self.feeds.contains_key(group.as_str()) {
                        touched.entry(group).or_default().insert(member.clone());
                    }
                }
                Change::Unreachable { node } | Change::Reachable { node } => {
                    for group in self.feeds.keys() {
                        let members = replica.members_on(group, node);
                        touched.entry(group).or_default().extend(members);
                    }
                }
                Change::Name { .. } | Change::NameLost { .. } => {}
            }
        }

        for (group, addresses) in touched {
            let current = addresses.into_iter().map(|address| {
                let record = record(replica, group, &address);
                (address, record)
            });
            self.feeds[group].locked().update(current);
        }
    }

    /// Ends all watches, because the node has stopped.
    pub(crate) fn close(&mut self) {
        self.is_closed = true;
        for feed in self.feeds.values() {
            feed.locked().close();
        }
    }
}

impl Actor {
    fn withdraw(&mut self, replica: &mut Replica) {
        for ((group, _), entry) in std::mem::take(&mut self.entries) {
            replica.leave(&group, &entry);
        }
    }
}

fn all_records(replica: &Replica, group: &str) -> Vec<Arc<Record>> {
    let found = replica.group(group).into_iter();
    found
        .filter_map(|found| record(replica, group, &found.address))
        .collect()
}

/// Returns the member at this address, unless it has left or its node is not reachable.
fn record(replica: &Replica, group: &str, address: &Address) -> Option<Arc<Record>> {
    if address.node != *replica.id() && !replica.is_reachable(&address.node) {
        return None;
    }
    Some(Arc::new(Record {
        address: address.clone(),
        note: replica.note(group, address)?.to_owned(),
    }))
}
