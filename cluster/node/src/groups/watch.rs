//! [`Watch`], which signals that one lookup may have another result.
//!
//! Calls by name use it instead of a subscription, so that a change of the directory
//! costs nothing for those that it does not concern.

use std::sync::{Arc, Mutex};

use tokio::sync::watch;
use treewarden_base::{env::HashMap, sync::MutexExt};

use super::{
    change::Change,
    drain::{STOPPED, WHOLE_NODE},
    entry::Address,
};

/// The part of the directory that a [`Watch`] follows. Each also follows the states of all nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Subject {
    Name(String),
    Group(String),
    /// Whether this actor is announced as stopped.
    Stop(Address),
}

impl Subject {
    /// Returns the subject of a change, or `None` if it concerns a whole node.
    fn of(change: &Change) -> Option<Self> {
        match change {
            Change::Name { name, .. } | Change::NameLost { name, .. } => {
                Some(Self::Name(name.clone()))
            }
            Change::Joined { group, member } | Change::Left { group, member } => {
                if group != STOPPED {
                    return Some(Self::Group(group.clone()));
                }
                (member.target != WHOLE_NODE).then(|| Self::Stop(member.clone()))
            }
            Change::Unreachable { .. } | Change::Reachable { .. } => None,
        }
    }
}

/// The watched subjects, or `None` after the node has stopped. No other lock is taken under this one.
#[derive(Clone)]
pub(super) struct Watches(Arc<Mutex<Option<HashMap<Subject, Watched>>>>);

struct Watched {
    changed: watch::Sender<()>,
    watches: usize,
}

impl Watches {
    pub(super) fn new() -> Self {
        Self(Arc::new(Mutex::new(Some(HashMap::default()))))
    }

    pub(super) fn watch(&self, subject: Subject) -> Watch {
        let changed = match &mut *self.0.locked() {
            Some(subjects) => {
                let watched = subjects.entry(subject.clone()).or_insert_with(|| Watched {
                    changed: watch::Sender::new(()),
                    watches: 0,
                });
                watched.watches += 1;
                watched.changed.subscribe()
            }
            None => watch::channel(()).1,
        };
        Watch {
            all: self.clone(),
            subject,
            changed,
        }
    }

    pub(super) fn signal(&self, change: &Change) {
        let Some(subject) = Subject::of(change) else {
            return self.signal_all();
        };
        let subjects = self.0.locked();
        if let Some(watched) = subjects.as_ref().and_then(|all| all.get(&subject)) {
            watched.changed.send_replace(());
        }
    }

    pub(super) fn signal_all(&self) {
        for watched in self.0.locked().iter().flat_map(HashMap::values) {
            watched.changed.send_replace(());
        }
    }

    pub(super) fn close(&self) {
        *self.0.locked() = None;
    }
}

pub(super) struct Watch {
    all: Watches,
    subject: Subject,
    changed: watch::Receiver<()>,
}

impl Watch {
    /// Waits for a change since the last call. Returns `None` after the node has stopped.
    pub(super) async fn changed(&mut self) -> Option<()> {
        self.changed.changed().await.ok()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        if let Some(subjects) = &mut *self.all.0.locked()
            && let Some(watched) = subjects.get_mut(&self.subject)
        {
            watched.watches -= 1;
            if watched.watches == 0 {
                subjects.remove(&self.subject);
            }
        }
    }
}
