//! Process groups: named sets of addresses, for finding any actor with a given role (OTP's `pg`).
//!
//! A group exists while it has members or subscribers. All its members have the same message type.
//! An address remains a member across restarts, and leaves when it is gone.

use std::any::{Any, type_name};
use std::fmt;
use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use tokio::sync::broadcast;

use crate::actor::reference::ActorRef;
use crate::base::id::ActorId;
use crate::base::insertion_map::InsertionMap;
use crate::base::sharded_map::ShardedMap;
use crate::system::registry::{LookupError, NamesByActor};

/// How many events a listener can be behind before it misses some.
const FEED_CAPACITY: usize = 1024;

/// The groups of one [`System`](crate::System).
///
/// ```
/// # use treewarden_runtime::{Actor, Context, Failure, System};
/// # struct Worker;
/// # impl Actor for Worker {
/// #     type Msg = u64;
/// #     type Error = Failure;
/// #     async fn handle(&mut self, _: u64, _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
/// # }
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// let system = System::new("demo");
/// for _ in 0..3 {
///     system.groups().join("workers", &system.spawn(Worker))?;
/// }
/// for worker in system.groups().members::<u64>("workers")? {
///     worker.tell(7).await?;
/// }
/// # Ok(())
/// # }
/// ```
#[doc(alias = "pg")]
#[derive(Default)]
pub struct Groups {
    groups: ShardedMap<Arc<str>, Group>,
    /// The groups of each address, which it leaves when it ends. Never locked together with
    /// `groups`.
    groups_of: NamesByActor,
    /// The number of groups at which unused groups are next removed.
    looked_through_at: AtomicUsize,
}

#[derive(Default)]
struct Group {
    /// The message type of the members, or `None` while the group has only subscribers.
    message_type: Option<&'static str>,
    members: InsertionMap<ActorId, Member>,
    /// Created for the first subscriber.
    feed: Option<broadcast::Sender<GroupEvent>>,
}

struct Member {
    path: Arc<str>,
    reference: Box<dyn Any + Send + Sync>,
}

/// An actor joined or left a group.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupEvent {
    /// The group.
    pub group: Arc<str>,
    /// The address.
    pub member: ActorId,
    /// Its path.
    pub path: Arc<str>,
    /// Whether the actor joined or left.
    pub change: GroupChange,
}

/// A change of a group membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupChange {
    /// It joined.
    Joined,
    /// It left, or is gone.
    Left,
}

impl Groups {
    /// Adds `member`, which must be an actor of this system, to a group. Returns false if it is
    /// already a member.
    ///
    /// # Errors
    ///
    /// [`LookupError::OtherType`]: the members of this group take messages of another type. Nothing was changed.
    pub fn join<M: Send + 'static>(
        &self,
        group: impl Into<Arc<str>>,
        member: &ActorRef<M>,
    ) -> Result<bool, LookupError> {
        let name = group.into();
        {
            let mut groups = self.groups.write(&name);
            let group = groups.entry(name.clone()).or_default();
            check_type::<M>(&name, group.message_type)?;
            let is_new = group.members.add(member.id(), || Member {
                path: member.path(),
                reference: Box::new(member.clone()),
            });
            if !is_new {
                return Ok(false);
            }
            group.message_type = Some(type_name::<M>());
            group.tell(&name, member.id(), member.path(), GroupChange::Joined);
        }
        self.groups_of.add(member.id(), name);
        member.cell.core.set_registered();
        // The address may have ended before it was marked as registered, and then skipped the
        // cleanup.
        if member.is_gone() {
            self.forget(member.id());
        }
        Ok(true)
    }

    /// Removes a member from a group. Returns false if it was not a member.
    pub fn leave<M: Send + 'static>(&self, group: &str, member: &ActorRef<M>) -> bool {
        let has_left = self.remove(group, member.id());
        self.groups_of.remove(member.id(), group);
        has_left
    }

    /// Returns the members in the order in which they joined, including those that are restarting.
    /// The list is empty if the group does not exist.
    ///
    /// # Errors
    ///
    /// [`LookupError::OtherType`]: they take messages of another type.
    pub fn members<M: Send + 'static>(&self, group: &str) -> Result<Vec<ActorRef<M>>, LookupError> {
        let groups = self.groups.read(group);
        let Some(found) = groups.get(group) else {
            return Ok(Vec::new());
        };
        check_type::<M>(group, found.message_type)?;
        let references = found.members.values();
        Ok(references
            .filter_map(|member| member.reference.downcast_ref::<ActorRef<M>>().cloned())
            .collect())
    }

    /// Subscribes to future joins and leaves. A listener that is more than 1024 events behind
    /// misses the oldest, and learns how many.
    pub fn subscribe(&self, group: impl Into<Arc<str>>) -> broadcast::Receiver<GroupEvent> {
        self.forget_the_unheard();
        let name = group.into();
        let mut groups = self.groups.write(&name);
        let group = groups.entry(name).or_default();
        let feed = group
            .feed
            .get_or_insert_with(|| broadcast::channel(FEED_CAPACITY).0);
        feed.subscribe()
    }

    /// Removes groups without members or subscribers. Dropping a subscriber does not notify the
    /// group, so `subscribe` sweeps whenever the number of groups has doubled.
    fn forget_the_unheard(&self) {
        if self.groups.len() >= self.looked_through_at.load(Ordering::Relaxed) {
            for mut groups in self.groups.write_all() {
                groups.retain(|_, group| !group.is_of_no_interest());
            }
            let next = 2 * self.groups.len() + 16;
            self.looked_through_at.store(next, Ordering::Relaxed);
        }
    }

    /// The names of the groups that have members, in no particular order.
    pub fn names(&self) -> Vec<Arc<str>> {
        let mut names = Vec::new();
        for groups in self.groups.read_all() {
            let with_members = groups.iter().filter(|(_, group)| group.members.len() > 0);
            names.extend(with_members.map(|(name, _)| name.clone()));
        }
        names
    }

    /// Removes an ended address from all its groups.
    pub(crate) fn forget(&self, id: ActorId) {
        for group in self.groups_of.take(id) {
            self.remove(&group, id);
        }
    }

    fn remove(&self, name: &str, id: ActorId) -> bool {
        let mut groups = self.groups.write(name);
        let Some(group) = groups.get_mut(name) else {
            return false;
        };
        let removed = group.members.remove(id);
        if let Some(member) = &removed {
            group.tell(&name.into(), id, member.path.clone(), GroupChange::Left);
        }
        if group.members.len() == 0 {
            group.message_type = None;
        }
        if group.is_of_no_interest() {
            groups.remove(name);
        }
        drop(groups);
        // Dropped after the lock: it may be the last reference.
        removed.is_some()
    }
}

fn check_type<M>(name: &str, found: Option<&'static str>) -> Result<(), LookupError> {
    match found {
        Some(found) if found != type_name::<M>() => Err(LookupError::OtherType {
            name: name.into(),
            expected: type_name::<M>(),
            found,
        }),
        _ => Ok(()),
    }
}

impl Group {
    fn tell(&self, group: &Arc<str>, member: ActorId, path: Arc<str>, change: GroupChange) {
        if let Some(feed) = &self.feed {
            // Fails only if there are no subscribers.
            let _ = feed.send(GroupEvent {
                group: group.clone(),
                member,
                path,
                change,
            });
        }
    }

    fn is_of_no_interest(&self) -> bool {
        let is_heard = self
            .feed
            .as_ref()
            .is_some_and(|feed| feed.receiver_count() > 0);
        self.members.len() == 0 && !is_heard
    }
}

impl fmt::Debug for Groups {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.names()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unused_groups_do_not_accumulate() {
        let groups = Groups::default();
        let heard = groups.subscribe("heard");
        for number in 0..1000 {
            drop(groups.subscribe(format!("unheard {number}")));
        }
        assert!(groups.groups.len() < 50, "{}", groups.groups.len());
        assert!(groups.groups.read("heard").contains_key("heard"));
        drop(heard);
    }
}
