//! What the singletons and keyed sets of this node tell its callers, so that these do not wait in
//! vain. Each hint belongs to the name of a singleton or a keyed set, and replaces an earlier one.

use std::{
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::time::timeout;
use treewarden_base::{
    env::{HashMap, HashSet},
    sync::MutexExt,
};
use treewarden_runtime::plumbing::{guest, waits::Inspected};

use crate::{
    groups::{ClusterGroups, directory::Directory},
    membership::NodeId,
    remote::Awaiting,
};

/// How long a node that leaves waits for the answers to the replies in the tells that it has passed on.
const RELAY_TIMEOUT: Duration = Duration::from_secs(5);

type IsDeserted = Arc<dyn Fn() -> bool + Send + Sync>;
type FindSelfCall = Arc<dyn Fn() -> SelfCall + Send + Sync>;
type IsOwnKey = Arc<dyn Fn(&str) -> bool + Send + Sync>;
type LocateKey = Arc<dyn Fn(&str) -> Option<KeyLocation> + Send + Sync>;

/// What a host knows about the actor of a key.
#[derive(Debug, Default)]
pub struct KeyLocation {
    /// The actor on this host.
    pub actor: Option<Inspected>,
    /// The previous hosts of its bucket, which may still run an actor of the key.
    pub predecessors: Vec<NodeId>,
}

/// Whether the current actor is the singleton that it calls.
#[derive(Clone, Copy, Debug)]
pub enum SelfCall {
    /// It is another actor.
    No,
    /// It is, and a reception accepts its tells.
    WithReception,
    /// It is, and stops without an heir.
    WithoutReception,
}

/// Marks an actor as moving until it is dropped.
#[derive(Debug)]
pub struct Moving {
    groups: ClusterGroups,
    identity: usize,
}

impl Drop for Moving {
    fn drop(&mut self) {
        let moving = &self.groups.directory.hints.moving;
        moving.locked().remove(&self.identity);
    }
}

/// The functions are called outside of these locks.
#[derive(Default)]
pub(crate) struct Hints {
    is_deserted: Mutex<HashMap<String, IsDeserted>>,
    is_own_key: Mutex<HashMap<String, IsOwnKey>>,
    locate_key: Mutex<HashMap<String, LocateKey>>,
    self_call: Mutex<HashMap<String, FindSelfCall>>,
    singletons: Mutex<HashMap<String, Weak<()>>>,
    /// The identities of the actors for which a successor waits.
    moving: Mutex<HashSet<usize>>,
    /// The actors of other nodes that have got tells with replies in a handover.
    heirs: Mutex<HashSet<(NodeId, String)>>,
}

impl Directory {
    /// Waits for the answers that heirs send through this node.
    pub(crate) async fn relay_answers(&self) {
        let heirs = Vec::from_iter(self.hints.heirs.locked().iter().cloned());
        let Some(links) = self.links() else {
            return;
        };
        let relaying = async {
            for (node, target) in heirs {
                let targets = Some(&[target][..]);
                links
                    .deliver_accepted(&node, targets, Awaiting::Replies)
                    .await;
            }
        };
        let _ = timeout(RELAY_TIMEOUT, relaying).await;
    }
}

impl ClusterGroups {
    /// Records that this node provides the singleton `name`, until the result is dropped. Returns
    /// `None` if it already does.
    #[doc(hidden)]
    #[must_use]
    pub fn declare_singleton(&self, name: &str) -> Option<Arc<()>> {
        let mut singletons = self.directory.hints.singletons.locked();
        let declared = singletons.entry(name.to_owned()).or_default();
        (declared.strong_count() == 0).then(|| {
            let declaration = Arc::new(());
            *declared = Arc::downgrade(&declaration);
            declaration
        })
    }

    /// Makes a leave of this node wait for the replies that it has sent to this actor.
    #[doc(hidden)]
    pub fn hint_heir(&self, node: &NodeId, target: String) {
        let mut heirs = self.directory.hints.heirs.locked();
        heirs.retain(|(other, _)| other.name != node.name || other == node);
        heirs.insert((node.clone(), target));
    }

    /// Makes calls that wait for a holder of `name` fail while `is_deserted` returns `true`.
    #[doc(hidden)]
    pub fn hint_desertion(&self, name: &str, is_deserted: IsDeserted) {
        let hints = &self.directory.hints.is_deserted;
        hints.locked().insert(name.to_owned(), is_deserted);

        // This wakes the calls that are already waiting.
        self.directory.touch();
    }

    /// Sets the function that returns whether the current actor is that of a key of `name`.
    #[doc(hidden)]
    pub fn hint_own_key(&self, name: &str, is_own_key: IsOwnKey) {
        let hints = &self.directory.hints.is_own_key;
        hints.locked().insert(name.to_owned(), is_own_key);
    }

    /// Sets the function that returns whether the current actor is the singleton `name`.
    #[doc(hidden)]
    pub fn hint_self_call(&self, name: &str, self_call: FindSelfCall) {
        let hints = &self.directory.hints.self_call;
        hints.locked().insert(name.to_owned(), self_call);
    }

    /// Spares the tells of an actor their wait for a busy key, which may be waiting for its move.
    #[doc(hidden)]
    #[must_use]
    pub fn hint_moving(&self, actor: &Inspected) -> Moving {
        let identity = actor.identity();
        self.directory.hints.moving.locked().insert(identity);
        let groups = self.clone();
        Moving { groups, identity }
    }

    pub(super) fn is_caller_moving(&self) -> bool {
        let moving = self.directory.hints.moving.locked();
        moving.contains(&guest::current())
    }

    pub(super) fn self_call(&self, name: &str) -> SelfCall {
        let hint = self.directory.hints.self_call.locked().get(name).cloned();
        hint.map_or(SelfCall::No, |self_call| self_call())
    }

    /// Sets the function that finds the actor of a key of `name`.
    #[doc(hidden)]
    pub fn hint_key_location(&self, name: &str, locate_key: LocateKey) {
        let hints = &self.directory.hints.locate_key;
        hints.locked().insert(name.to_owned(), locate_key);
    }

    pub(in crate::groups) fn locate_key(&self, name: &str, key: &str) -> KeyLocation {
        let hint = self.directory.hints.locate_key.locked().get(name).cloned();
        hint.and_then(|locate_key| locate_key(key))
            .unwrap_or_default()
    }

    /// Returns whether `name` gets no further holder, or `None` if this node has no hint.
    pub(super) fn is_deserted(&self, name: &str) -> Option<bool> {
        let hint = self.directory.hints.is_deserted.locked().get(name).cloned();
        hint.map(|is_deserted| is_deserted())
    }

    pub(super) fn is_own_key(&self, name: &str, key: &str) -> bool {
        if guest::current() == 0 {
            return false;
        }
        let hint = self.directory.hints.is_own_key.locked().get(name).cloned();
        hint.is_some_and(|is_own_key| is_own_key(key))
    }
}
