//! A router's cached list of members. It is rebuilt only after a change that concerns its group.

use treewarden_runtime::plumbing::routing::Targets;

use super::member::{Member, avoid_broken_links};
use crate::{
    groups::{
        directory::ClusterGroups,
        drain::STOPPED,
        entry::{Address, Found},
        watch::{Subject, Watch},
    },
    remote::RemoteMessage,
};

pub(super) struct Members<M> {
    /// Sorted by address.
    list: Targets<Member<M>>,
    /// The remote members that were announced as stopped when the list was built, sorted.
    stopped: Vec<Address>,
    group: Watch,
    /// `None` until the list is first built.
    checked_at: Option<Counters>,
}

/// While neither counter changes, the list is current.
#[derive(Clone, Copy, PartialEq)]
struct Counters {
    directory: u64,
    links: u64,
}

impl<M: RemoteMessage> Members<M> {
    pub(super) fn new(groups: &ClusterGroups, group: &str) -> Self {
        let watches = &groups.directory.watches;
        Self {
            list: Targets::default(),
            stopped: Vec::new(),
            group: watches.watch(Subject::Group(group.to_owned())),
            checked_at: None,
        }
    }

    pub(super) fn current(&mut self, groups: &ClusterGroups, group: &str) -> Targets<Member<M>> {
        let now = Counters {
            directory: groups.generation(),
            links: groups.directory.counters.link_changes(),
        };
        let before = self.checked_at.replace(now);
        if before == Some(now) {
            return self.list.clone();
        }

        let is_outdated = self.group.take_change()
            || before.is_none_or(|before| before.links != now.links)
            || self.stopped_members(groups) != self.stopped;
        if is_outdated {
            self.rebuild(groups, group);
        }
        self.list.clone()
    }

    /// Returns the remote members that are announced as stopped now. Few actors are at any time.
    fn stopped_members(&self, groups: &ClusterGroups) -> Vec<Address> {
        let stopped = groups.addresses(STOPPED).into_iter();
        let stopped = stopped.map(|found| found.address);
        stopped
            .filter(|address| self.find(address).is_some_and(Member::is_remote))
            .collect()
    }

    fn find(&self, address: &Address) -> Option<&Member<M>> {
        let index = self
            .list
            .binary_search_by(|known| known.address.cmp(address));
        self.list.get(index.ok()?)
    }

    fn rebuild(&mut self, groups: &ClusterGroups, group: &str) {
        let zone = groups.zone();
        let mut stopped = Vec::new();
        let member = |found: Found| {
            let measured = self
                .find(&found.address)
                .map(|known| known.measured.clone());
            let reference = groups.reference(&found)?;
            let mut member = Member::new(found, reference, &zone, measured);

            // The state of a local member is read at each message, and is more recent.
            if member.is_remote() && groups.is_stopped(&member.address) {
                member.is_open = false;
                stopped.push(member.address.clone());
            }
            Some(member)
        };

        // The directory lists the members in the order of their addresses.
        let found = groups.addresses(group);
        let mut members: Vec<_> = found.into_iter().filter_map(member).collect();
        avoid_broken_links(&mut members);
        self.list = members.into_iter().collect();
        self.stopped = stopped;
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use serde::{Deserialize, Serialize};
    use treewarden_runtime::{Actor, Context, System};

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

    #[tokio::test]
    async fn list_is_rebuilt_only_after_a_change_of_its_group() {
        let config = NodeConfig::new("test", "a")
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback();
        let node = Node::start(&System::new("a"), config).await.unwrap();
        let groups = node.groups();
        let [worker, other] = [(); 2].map(|()| node.system().spawn(Session));
        groups.join("workers", &worker).unwrap();
        let mut members = Members::<Note>::new(&groups, "workers");
        let before = members.current(&groups, "workers");

        groups.register("workers", &other).unwrap();
        groups.join("sessions", &other).unwrap();
        let target = groups.address(&other).target;
        groups.directory.set_stopped(&target, true);
        let after = members.current(&groups, "workers");
        assert_eq!(after.version(), before.version());

        groups.join("workers", &other).unwrap();
        assert_eq!(members.current(&groups, "workers").len(), 2);
    }
}
