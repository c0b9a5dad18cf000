//! [`Overdraft`]: lets the messages of one node enter a full mailbox, to end a deadlock across nodes.

use std::sync::{
    Arc, Mutex, Weak,
    atomic::{AtomicBool, Ordering},
};

use treewarden_base::sync::MutexExt;
use treewarden_membership::swim::NodeId;

/// While it exists, the messages from one node to one name do not wait for capacity.
#[derive(Debug)]
pub struct Overdraft {
    name: Arc<str>,
    sender: NodeId,
    is_used_up: AtomicBool,
}

impl Overdraft {
    /// Returns whether the mailbox has reached its limit, so that the messages wait again.
    pub fn is_used_up(&self) -> bool {
        self.is_used_up.load(Ordering::Relaxed)
    }

    pub(super) fn use_up(&self) {
        self.is_used_up.store(true, Ordering::Relaxed);
    }
}

/// The overdrafts that a node has granted.
#[derive(Default)]
pub(super) struct Overdrafts(Mutex<Vec<Weak<Overdraft>>>);

impl Overdrafts {
    pub(super) fn grant(&self, name: &str, sender: &NodeId) -> Arc<Overdraft> {
        let overdraft = Arc::new(Overdraft {
            name: name.into(),
            sender: sender.clone(),
            is_used_up: AtomicBool::new(false),
        });
        self.0.locked().push(Arc::downgrade(&overdraft));
        overdraft
    }

    /// Returns an overdraft that is not used up, and forgets those that have ended.
    pub(super) fn find(&self, name: &str, sender: &NodeId) -> Option<Arc<Overdraft>> {
        let mut granted = self.0.locked();
        granted.retain(|overdraft| overdraft.strong_count() > 0);
        let mut granted = granted.iter().filter_map(Weak::upgrade);
        granted.find(|one| *one.name == *name && one.sender == *sender && !one.is_used_up())
    }
}
