//! What the singletons and keyed sets of this node tell its callers, so that these do not wait in
//! vain. Each hint belongs to the name of a singleton or a keyed set, and replaces an earlier one.

use std::sync::{Arc, Mutex, Weak};

use treewarden_base::{env::HashMap, sync::MutexExt};
use treewarden_runtime::plumbing::{guest, waits::Inspected};

use crate::{groups::ClusterGroups, membership::NodeId};

type IsDeserted = Arc<dyn Fn(Option<&NodeId>) -> bool + Send + Sync>;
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

/// The functions are called outside of these locks.
#[derive(Default)]
pub(crate) struct Hints {
    is_deserted: Mutex<HashMap<String, IsDeserted>>,
    is_own_key: Mutex<HashMap<String, IsOwnKey>>,
    locate_key: Mutex<HashMap<String, LocateKey>>,
    singletons: Mutex<HashMap<String, Weak<()>>>,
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

    /// Makes calls that wait for a holder of `name` fail while `is_deserted` returns `true`. Its
    /// argument is a member that does not count as a candidate.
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

    /// Returns whether `name` gets no further holder, or `None` if this node has no hint. The
    /// member `retiring` is known to give up the name.
    pub(super) fn is_deserted(&self, name: &str, retiring: Option<&NodeId>) -> Option<bool> {
        let hint = self.directory.hints.is_deserted.locked().get(name).cloned();
        hint.map(|is_deserted| is_deserted(retiring))
    }

    pub(super) fn is_own_key(&self, name: &str, key: &str) -> bool {
        if guest::current() == 0 {
            return false;
        }
        let hint = self.directory.hints.is_own_key.locked().get(name).cloned();
        hint.is_some_and(|is_own_key| is_own_key(key))
    }
}
