//! [`Watchers`]: the entities of this process that have subscribers on any node.
//!
//! A *session* has the entities of one store that one node watches, each with the position up to
//! which it was sent. A commit only marks a watch as changed, and the next poll reads the journal.
//!
//! Lock order: an entry of `by_journal`, and then the state of a session.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use dashmap::DashMap;
use tokio::sync::{Notify, watch};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_runtime::Failure;

use crate::protocol::Position;
use crate::protocol::subscriptions::{Page, Source};

#[derive(Default)]
pub(crate) struct Watchers {
    pub(crate) sessions: Mutex<BTreeMap<u64, Arc<Session>>>,
    /// The number of sessions. Commits take no lock while it is 0.
    pub(crate) count: AtomicUsize,
    by_journal: DashMap<Box<str>, Vec<(Arc<Session>, u64)>>,
    pub(crate) sent: AtomicU64,
}

pub(crate) struct Session {
    /// It identifies the opening of the store, without keeping it open.
    pub(crate) durable: watch::Receiver<u64>,
    pub(crate) changed: Notify,
    pub(crate) state: Mutex<Watches>,
}

#[derive(Default)]
pub(crate) struct Watches {
    /// Rising IDs leave the nodes of a map half empty, so the box saves memory.
    pub(crate) watches: BTreeMap<u64, Box<Watch>>,
    pub(crate) changed: VecDeque<u64>,
    pub(crate) is_used: bool,
}

#[derive(Clone)]
pub(crate) struct Watch {
    pub(crate) source: Source,
    pub(crate) position: Position,
    /// Earlier entries of the log may belong to a previous entity with the same key.
    pub(crate) floor: u64,
    /// It is set while the watch is in [`Watches::changed`].
    pub(crate) change: Option<Change>,
}

#[derive(Clone, Copy)]
pub(crate) struct Change {
    /// A position of the log before the change.
    pub(crate) since: u64,
    pub(crate) deletes: bool,
}

impl Watches {
    pub(crate) fn mark(&mut self, id: u64, change: Change) {
        let Some(watch) = self.watches.get_mut(&id) else {
            return;
        };
        let marked = watch.change.get_or_insert_with(|| {
            self.changed.push_back(id);
            change
        });
        marked.since = marked.since.min(change.since);
        marked.deletes |= change.deletes;
    }

    pub(crate) fn take_changed(&mut self, count: usize) -> Vec<(u64, Change, Watch)> {
        let ids = self.changed.drain(..count.min(self.changed.len()));
        let take = |id| {
            let watch = self.watches.get_mut(&id)?;
            Some((id, watch.change.take()?, Watch::clone(watch)))
        };
        ids.filter_map(take).collect()
    }
}

impl Watchers {
    pub(crate) fn has_sessions(&self) -> bool {
        self.count.load(Ordering::SeqCst) > 0
    }

    pub(crate) fn notify(&self, name: [&str; 3], change: Change) {
        if self.has_sessions()
            && let Some(watches) = self.by_journal.get(&*name.concat())
        {
            for (session, id) in watches.iter() {
                session.state.locked().mark(*id, change);
                session.changed.notify_one();
            }
        }
    }

    pub(crate) fn count_sent(&self, page: &Page) {
        let records = page.records.len() as u64;
        self.sent.fetch_add(records, Ordering::Relaxed);
    }

    pub(crate) fn session(&self, id: u64, store: &Store) -> Result<Arc<Session>, Failure> {
        let session = self.sessions.locked().get(&id).cloned();
        let session = session.filter(|session| session.durable.same_channel(&store.durable()));
        let session = session.ok_or_else(|| Failure::msg("the owner has changed"))?;
        session.state.locked().is_used = true;
        Ok(session)
    }

    pub(crate) fn add(&self, session: &Arc<Session>, id: u64, watch: Watch) {
        let since = watch.floor;
        let deletes = false;
        let listed = self.by_journal.entry(watch.source.journal.clone());
        let mut listed = listed.or_insert_with(|| Vec::with_capacity(1));
        listed.push((session.clone(), id));
        let mut state = session.state.locked();
        state.watches.insert(id, Box::new(watch));
        state.mark(id, Change { since, deletes });
    }

    pub(crate) fn remove(&self, session: &Arc<Session>, id: u64) {
        let Some(watch) = session.state.locked().watches.remove(&id) else {
            return;
        };
        self.by_journal
            .remove_if_mut(&watch.source.journal, |_, watches| {
                watches.retain(|watch| !(Arc::ptr_eq(&watch.0, session) && watch.1 == id));
                watches.is_empty()
            });
    }

    pub(crate) fn close(&self, id: u64) {
        let Some(session) = self.sessions.locked().remove(&id) else {
            return;
        };
        self.count.fetch_sub(1, Ordering::SeqCst);
        self.remove_all(&session);
    }

    pub(crate) fn remove_all(&self, session: &Arc<Session>) {
        let watches: Vec<_> = session.state.locked().watches.keys().copied().collect();
        watches.into_iter().for_each(|id| self.remove(session, id));
    }
}
