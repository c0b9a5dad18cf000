//! A router's list of members, which follows the changes of its group one member at a time.

use treewarden_runtime::plumbing::routing::{Balancer, Target, Targets};

use super::member::Member;
use crate::{
    groups::{
        directory::ClusterGroups,
        entry::{Address, Found},
    },
    remote::RemoteMessage,
};

pub(super) struct Members<M> {
    /// Sorted by address.
    list: Targets<Member<M>>,
    /// How the list treats the members whose link has failed. `None` if it has no such member.
    broken_links: Option<BrokenLinks>,
    /// The position in the directory's recent changes.
    position: u64,
    /// `None` until the list is first built.
    checked_at: Option<Counters>,
}

/// A tell to a member whose link has failed would be queued for a dial that may fail too.
/// Membership needs seconds to report a dead node.
#[derive(Clone, Copy, PartialEq)]
enum BrokenLinks {
    Avoided,
    /// No other member is left.
    Used,
}

/// While neither counter changes, the list is current.
#[derive(Clone, Copy, PartialEq)]
struct Counters {
    directory: u64,
    links: u64,
}

impl BrokenLinks {
    fn among<'a, M: RemoteMessage>(mut members: impl Iterator<Item = &'a Member<M>>) -> Self {
        if members.any(|member| !member.has_broken_link && member.is_available()) {
            Self::Avoided
        } else {
            Self::Used
        }
    }

    fn apply_to<M>(self, member: &mut Member<M>) {
        if member.has_broken_link && self == Self::Avoided {
            member.is_open = false;
        }
    }
}

impl<M: RemoteMessage> Members<M> {
    pub(super) fn new() -> Self {
        Self {
            list: Targets::default(),
            broken_links: None,
            position: 0,
            checked_at: None,
        }
    }

    pub(super) fn current(
        &mut self,
        groups: &ClusterGroups,
        group: &str,
        balancer: &Balancer,
    ) -> Targets<Member<M>> {
        let now = Counters {
            directory: groups.generation(),
            links: groups.directory.counters.link_changes(),
        };
        let before = self.checked_at.replace(now);
        if before == Some(now) {
            return self.list.clone();
        }

        // A later change is read again next time, so none is missed between the two steps.
        let changed = groups.directory.recent.read(&mut self.position, group);
        let has_same_links = before.is_some_and(|before| before.links == now.links);
        let Some(changed) = changed.filter(|_| has_same_links) else {
            self.rebuild(groups, group);
            return self.list.clone();
        };

        let version = self.list.version();
        for address in &changed {
            self.update(groups, group, address, balancer);
        }
        let is_outdated = |decided| decided != BrokenLinks::among(self.list.iter());
        if self.list.version() != version && self.broken_links.is_some_and(is_outdated) {
            self.rebuild(groups, group);
        }
        self.list.clone()
    }

    /// Adds, replaces or removes one member, as the directory has it now.
    fn update(
        &mut self,
        groups: &ClusterGroups,
        group: &str,
        address: &Address,
        balancer: &Balancer,
    ) {
        let found = groups.member(group, address);
        let member = found.and_then(|found| self.member(groups, found, &groups.zone()));

        let index = match position(&self.list, address) {
            Ok(index) => {
                balancer.remove(&mut self.list, index);
                index
            }
            Err(index) => index,
        };
        if let Some(mut member) = member {
            if member.has_broken_link {
                let broken_links = self.broken_links.get_or_insert(BrokenLinks::Avoided);
                broken_links.apply_to(&mut member);
            }
            balancer.insert(&mut self.list, index, member);
        }
    }

    fn rebuild(&mut self, groups: &ClusterGroups, group: &str) {
        // The directory lists the members in the order of their addresses.
        let zone = groups.zone();
        let found = groups.addresses(group).into_iter();
        let mut members =
            Vec::from_iter(found.filter_map(|found| self.member(groups, found, &zone)));

        let has_broken_link = members.iter().any(|member| member.has_broken_link);
        self.broken_links = has_broken_link.then(|| BrokenLinks::among(members.iter()));
        if let Some(broken_links) = self.broken_links {
            for member in &mut members {
                broken_links.apply_to(member);
            }
        }
        self.list = members.into_iter().collect();
    }

    /// Creates a member, which keeps the statistics that it has in the current list.
    fn member(&self, groups: &ClusterGroups, found: Found, zone: &str) -> Option<Member<M>> {
        let known = position(&self.list, &found.address).ok();
        let measured = known.map(|index| self.list[index].measured.clone());
        let reference = groups.reference(&found)?;

        // The state of a local member is read at each message, and is more recent.
        let is_stopped = !reference.is_local() && groups.is_stopped(&found.address);
        let is_open = found.takes_work() && !is_stopped;
        Some(Member::new(found, reference, is_open, zone, measured))
    }
}

/// Returns the index of a member in a router's list, or else the index at which it belongs.
pub(super) fn position<M>(list: &Targets<Member<M>>, address: &Address) -> Result<usize, usize> {
    list.binary_search_by(|known| known.address.cmp(address))
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use serde::{Deserialize, Serialize};
    use treewarden_base::random::Random;
    use treewarden_runtime::{Actor, Context, Routing, System, plumbing::routing::Routes};

    use super::*;
    use crate::{Node, NodeConfig, node::Key};

    #[derive(Serialize, Deserialize)]
    struct Note;

    impl RemoteMessage for Note {
        const NAME: &'static str = "test/note";
        const VERSION: u32 = 1;
    }

    struct Session;

    impl Actor for Session {
        type Msg = Note;
        type Error = Infallible;

        async fn handle(&mut self, _: Note, _: &mut Context<Self>) -> Result<(), Infallible> {
            Ok(())
        }
    }

    async fn node() -> Node {
        let config = NodeConfig::new("test", "a")
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback();
        Node::start(&System::new("a"), config).await.unwrap()
    }

    #[tokio::test]
    async fn list_changes_only_with_its_group() {
        let node = node().await;
        let groups = node.groups();
        let [worker, other] = [(); 2].map(|()| node.system().spawn(Session));
        groups.join("workers", &worker).unwrap();
        let router = groups.router::<Note>("workers", Routing::RoundRobin);
        let before = router.targets().version();

        groups.register("workers", &other).unwrap();
        groups.join("sessions", &other).unwrap();
        let target = groups.address(&other).target;
        groups.directory.set_stopped(&target, true);
        assert_eq!(router.targets().version(), before);

        groups.join("workers", &other).unwrap();
        assert_eq!(router.targets().len(), 2);
    }

    #[tokio::test]
    async fn list_equals_its_group_after_any_number_of_changes() {
        let node = node().await;
        let groups = node.groups();
        let actors = Vec::from_iter((0..20).map(|_| node.system().spawn(Session)));
        let router = groups.router::<Note>("workers", Routing::RoundRobin);
        let mut random = Random::new(1);

        // The long run is more than the directory remembers.
        for changes in [1, 1, 2, 3, 5, 40, 1, 12_000, 1, 7, 100] {
            for _ in 0..changes {
                let actor = &actors[random.below(actors.len())];
                let group = if random.one_in(4) { "other" } else { "workers" };
                if !groups.leave(group, actor) {
                    groups.join(group, actor).unwrap();
                }
            }
            let listed = router.members().into_iter().map(|member| member.address);
            let expected = groups.addresses("workers").into_iter();
            assert!(listed.eq(expected.map(|found| found.address)), "{changes}");
        }
    }
}
