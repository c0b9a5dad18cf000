//! An actor that watches the presence of a topic for another node.

use std::collections::HashMap;

use treewarden::cluster::Node;
use treewarden::cluster::presence::{Member, PresenceUpdate, PresenceWatch};

/// The topic that the witness watches.
pub(crate) const LOBBY: &str = "lobby";

pub(crate) struct Witness {
    watch: PresenceWatch<String>,
    /// The size of each member's value, by the member's ID.
    sizes: HashMap<String, u64>,
}

impl Witness {
    pub(crate) fn new(node: &Node) -> Witness {
        let watch = node.presence::<String>(LOBBY).unwrap().watch();
        Witness {
            watch,
            sizes: HashMap::new(),
        }
    }

    fn apply(&mut self, update: PresenceUpdate<String>) {
        let entry = |member: Member<String>| (member.id, member.value.len() as u64);
        match update {
            PresenceUpdate::Snapshot(all) => self.sizes = all.into_iter().map(entry).collect(),
            PresenceUpdate::Joined(member) => self.sizes.extend([entry(member)]),
            PresenceUpdate::Left(member) => assert!(self.sizes.remove(&member.id).is_some()),
        }
    }
}

#[treewarden::actor(remote = "features/witness")]
impl Witness {
    /// Waits until exactly this many members are present, and returns the size of all their values.
    #[ask]
    pub(crate) async fn wait_for(&mut self, members: u64) -> u64 {
        while self.sizes.len() as u64 != members {
            let update = self.watch.next().await.unwrap();
            self.apply(update);
        }
        self.sizes.values().sum::<u64>()
    }
}
