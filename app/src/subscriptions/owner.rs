//! The owner's side of the long polls.
//!
//! A *session* has the entities of one store that one node watches, each with the position up to
//! which it was sent. A commit only marks a watch as changed, and the next poll reads the journal.
//! After any error the node starts a new session, so no response is ever repeated.
//!
//! Lock order: an entry of `by_journal`, and then the state of a session.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use dashmap::DashMap;
use futures_util::future::try_join_all;
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_persistence::follow::Cursor;
use treewarden_runtime::Failure;

use super::Position;
use super::page::{End, Page, Source, Start, read, read_last};
use crate::App;
use crate::shared::Shared;

pub(super) const WATCH: &str = "subscriptions/watch";
pub(super) const POLL: &str = "subscriptions/poll";
/// A poll returns after this time even without a change, so that a lost owner is noticed.
pub(super) const HEARTBEAT: Duration = Duration::from_secs(3);
/// A session ends when it has had no poll for at least this long.
const UNUSED_MAX: Duration = Duration::from_secs(30);
/// How often a poll checks whether a busy store was closed.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// How long the last events of a deleted entity may delay the other watches.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(1);
const CONCURRENT_READS: usize = 16;
/// A response ends with the page that exceeds this size, or with the reads that exceed this time.
const RESPONSE_MAX: (usize, Duration) = (2 << 20, Duration::from_millis(250));

/// Changes the watches of a session.
#[derive(Serialize, Deserialize)]
pub(super) struct Changes {
    pub(super) session: u64,
    pub(super) is_first: bool,
    pub(super) added: Vec<(u64, Source, Position)>,
    pub(super) removed: Vec<u64>,
}

#[derive(Default)]
pub(super) struct Watchers {
    sessions: Mutex<BTreeMap<u64, Arc<Session>>>,
    /// The number of sessions. Commits take no lock while it is 0.
    count: AtomicUsize,
    by_journal: DashMap<Box<str>, Vec<(Arc<Session>, u64)>>,
    pub(super) sent: AtomicU64,
}

struct Session {
    /// It identifies the opening of the store, without keeping it open.
    durable: watch::Receiver<u64>,
    changed: Notify,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Rising IDs leave the nodes of a map half empty, so the box saves memory.
    watches: BTreeMap<u64, Box<Watch>>,
    changed: VecDeque<u64>,
    is_used: bool,
}

#[derive(Clone)]
struct Watch {
    source: Source,
    position: Position,
    /// Earlier entries of the log may belong to a previous entity with the same key.
    floor: u64,
    /// It is set while the watch is in [`State::changed`].
    change: Option<Change>,
}

#[derive(Clone, Copy)]
struct Change {
    /// A position of the log before the change.
    since: u64,
    deletes: bool,
}

impl State {
    fn mark(&mut self, id: u64, change: Change) {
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

    fn take_changed(&mut self, count: usize) -> Vec<(u64, Change, Watch)> {
        let ids = self.changed.drain(..count.min(self.changed.len()));
        let take = |id| {
            let watch = self.watches.get_mut(&id)?;
            Some((id, watch.change.take()?, Watch::clone(watch)))
        };
        ids.filter_map(take).collect()
    }
}

/// An entity's key and its app.
pub(crate) trait Writer: AsRef<str> + Send + Sync {
    fn shared(&self) -> &Shared;
}

/// The write of one command. It notifies the entity's watchers when it is dropped.
pub(crate) struct Commit {
    entity_type: &'static str,
    writer: Arc<dyn Writer>,
    change: Change,
    /// It is set while the write may still become durable.
    pending_in: Option<Store>,
}

impl Commit {
    pub(crate) fn new(
        entity_type: &'static str,
        writer: Arc<dyn Writer>,
        deletes: bool,
        store: Store,
    ) -> Self {
        let is_watched = writer.shared().subscriptions.watchers.has_sessions();
        let since = if is_watched { store.position() } else { 0 };
        Self {
            entity_type,
            writer,
            change: Change { since, deletes },
            pending_in: Some(store),
        }
    }

    pub(crate) fn finish(mut self) {
        self.pending_in = None;
    }
}

impl Drop for Commit {
    fn drop(&mut self) {
        let Some(store) = self.pending_in.take() else {
            let name = [self.entity_type, "/", (*self.writer).as_ref()];
            return (self.writer.shared().subscriptions.watchers).notify(name, self.change);
        };
        // The entity may have been killed. An empty commit waits for the outcome of its write.
        if let Ok(runtime) = Handle::try_current() {
            let later = Self {
                writer: self.writer.clone(),
                pending_in: None,
                ..*self
            };
            runtime.spawn(async move {
                let settled = store.transaction().commit();
                drop(store);
                drop((settled.await, later));
            });
        }
    }
}

impl Watchers {
    fn has_sessions(&self) -> bool {
        self.count.load(Ordering::SeqCst) > 0
    }

    fn notify(&self, name: [&str; 3], change: Change) {
        if self.has_sessions()
            && let Some(watches) = self.by_journal.get(&*name.concat())
        {
            for (session, id) in watches.iter() {
                session.state.locked().mark(*id, change);
                session.changed.notify_one();
            }
        }
    }

    pub(super) fn count_sent(&self, page: &Page) {
        let records = page.records.len() as u64;
        self.sent.fetch_add(records, Ordering::Relaxed);
    }

    fn session(&self, id: u64, store: &Store) -> Result<Arc<Session>, Failure> {
        let session = self.sessions.locked().get(&id).cloned();
        let session = session.filter(|it| it.durable.same_channel(&store.durable()));
        let session = session.ok_or_else(|| Failure::msg("the owner has changed"))?;
        session.state.locked().is_used = true;
        Ok(session)
    }

    fn add(&self, session: &Arc<Session>, id: u64, watch: Watch) {
        let (since, deletes) = (watch.floor, false);
        let listed = self.by_journal.entry(watch.source.journal.clone());
        let mut listed = listed.or_insert_with(|| Vec::with_capacity(1));
        listed.push((session.clone(), id));
        let mut state = session.state.locked();
        state.watches.insert(id, Box::new(watch));
        state.mark(id, Change { since, deletes });
    }

    fn remove(&self, session: &Arc<Session>, id: u64) {
        let Some(watch) = session.state.locked().watches.remove(&id) else {
            return;
        };
        self.by_journal
            .remove_if_mut(&watch.source.journal, |_, watches| {
                watches.retain(|it| !(Arc::ptr_eq(&it.0, session) && it.1 == id));
                watches.is_empty()
            });
    }

    fn close(&self, id: u64) {
        let Some(session) = self.sessions.locked().remove(&id) else {
            return;
        };
        self.count.fetch_sub(1, Ordering::SeqCst);
        self.remove_all(&session);
    }

    fn remove_all(&self, session: &Arc<Session>) {
        let watches: Vec<_> = session.state.locked().watches.keys().copied().collect();
        watches.into_iter().for_each(|id| self.remove(session, id));
    }

    /// Waits for changes, and returns a page for each changed watch.
    async fn poll(&self, store: &Store, id: u64) -> Result<Vec<(u64, Page)>, Failure> {
        let session = self.session(id, store)?;
        if let Ok(waited) = timeout(HEARTBEAT, session.until_changed()).await {
            waited?;
        }
        let (begun, mut pages, mut bytes) = (Instant::now(), Vec::new(), 0);
        let mut left = session.state.locked().changed.len();
        while left > 0 && bytes < RESPONSE_MAX.0 && begun.elapsed() < RESPONSE_MAX.1 {
            let count = left.min(CONCURRENT_READS);
            left -= count;
            let changed = session.state.locked().take_changed(count);
            let reads = Vec::from_iter(changed.iter().map(|it| it.2.read(store, it.1)));
            let read = try_join_all(reads).await?;
            let mut state = session.state.locked();
            for ((id, change, before), page) in changed.into_iter().zip(read) {
                if bytes >= RESPONSE_MAX.0 || page.has_more {
                    state.mark(id, change);
                }
                // At 0, a subscriber may have read an entity that came and went unseen by its feed.
                let is_news = !page.records.is_empty()
                    || page.position.sequence == 0
                    || page.end.is_some()
                    || page.position.history() != before.position.history();
                if let Some(watch) = state.watches.get_mut(&id)
                    && is_news
                    && bytes < RESPONSE_MAX.0
                {
                    watch.position = page.position;
                    bytes += page.size();
                    self.count_sent(&page);
                    pages.push((id, page));
                }
            }
        }
        for (id, _) in pages.iter().filter(|it| it.1.end.is_some()) {
            self.remove(&session, *id);
        }
        Ok(pages)
    }
}

impl Session {
    async fn until_changed(&self) -> Result<(), Failure> {
        let mut durable = self.durable.clone();
        durable.mark_unchanged();
        while self.state.locked().changed.is_empty() {
            let closed = async {
                while durable.changed().await.is_ok() {
                    sleep(CHECK_EVERY).await;
                }
            };
            tokio::select! {
                biased;
                () = self.changed.notified() => {}
                () = closed => return Err(Failure::msg("the store was closed")),
            }
        }
        Ok(())
    }
}

impl Watch {
    async fn read(&self, store: &Store, change: Change) -> Result<Page, Failure> {
        let page = read(store, &self.source, Start::After(self.position)).await?;
        let is_unseen = change.deletes && self.position.sequence == 0;
        if page.end != Some(End::Deleted) && !is_unseen {
            return Ok(page);
        }
        let since = change.since.max(self.floor);
        let last = Box::pin(read_last(store, &self.source, self.position, since));
        Ok(timeout(SEARCH_TIMEOUT, last)
            .await
            .ok()
            .flatten()
            .unwrap_or(page))
    }
}

fn open(shared: &Arc<Shared>, store: &Store, id: u64) {
    let session = Arc::new(Session {
        durable: store.durable(),
        changed: Notify::new(),
        state: Mutex::default(),
    });
    let watchers = &shared.subscriptions.watchers;
    watchers.count.fetch_add(1, Ordering::SeqCst);
    watchers.sessions.locked().insert(id, session.clone());
    let shared = Arc::downgrade(shared);
    tokio::spawn(async move {
        sleep(UNUSED_MAX).await;
        while std::mem::take(&mut session.state.locked().is_used) {
            sleep(UNUSED_MAX).await;
        }
        if let Some(shared) = shared.upgrade() {
            shared.subscriptions.watchers.close(id);
        }
    });
}

async fn change(shared: Arc<Shared>, store: Store, changes: Changes) -> Result<(), Failure> {
    if changes.is_first {
        open(&shared, &store, changes.session);
    }
    let watchers = &shared.subscriptions.watchers;
    let session = watchers.session(changes.session, &store)?;
    for (id, source, position) in changes.added {
        let origin = position
            .origin
            .filter(|it| Cursor::log(it.history, it.end).belongs_to(&store));
        let watch = Watch {
            source,
            position,
            floor: origin.map_or_else(|| Cursor::end_of(&store), |it| it.end),
            change: None,
        };
        watchers.add(&session, id, watch);
    }
    for id in changes.removed {
        watchers.remove(&session, id);
    }
    session.changed.notify_one();
    // A failed poll may have closed the session in the meantime.
    let listed = watchers.session(changes.session, &store).map(drop);
    listed.inspect_err(|_| watchers.remove_all(&session))
}

pub(super) fn serve(app: &mut App) {
    let (shared, services) = (app.shared.clone(), &mut app.range_services);
    services.add(WATCH, move |_, store, it| change(shared.clone(), store, it));
    let shared = app.shared.clone();
    services.add(POLL, move |_, store, session: u64| {
        let shared = shared.clone();
        async move {
            let watchers = &shared.subscriptions.watchers;
            let polled = watchers.poll(&store, session).await;
            polled.inspect_err(|_| watchers.close(session))
        }
    });
}
