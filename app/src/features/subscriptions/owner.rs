//! The owner's side of the long polls.
//!
//! After any error the subscribing node starts a new session, so no response is ever repeated.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::join::try_join_all;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_persistence::Store;
use treewarden_persistence::follow::Cursor;
use treewarden_runtime::Failure;

use super::page::{read, read_last};
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::subscriptions::{Changes, End, Page, Start};
use crate::protocol::{POLL, WATCH};
use crate::tables::{Change, Session, Watch, Watchers};

/// A poll returns after this time even without a change, so that a lost owner is noticed.
pub(super) const HEARTBEAT: Duration = Duration::from_secs(3);
/// A session ends when it has had no poll for at least this long.
const UNUSED_MAX: Duration = Duration::from_secs(30);
/// How often a poll checks whether a busy store was closed.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// How long the last events of a deleted entity may delay the other watches.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(1);
const CONCURRENT_READS: usize = 16;
/// A response ends with the page that exceeds this size.
const RESPONSE_BYTES_MAX: usize = 2 << 20;
/// A response ends with the reads that exceed this time.
const RESPONSE_TIME_MAX: Duration = Duration::from_millis(250);

impl Watchers {
    /// Waits for changes, and returns a page for each changed watch.
    ///
    /// `id` is that of the session, and each page comes with the ID of its *watch*: one entity that
    /// the subscribing node follows. The list is empty if nothing has changed within [`HEARTBEAT`].
    async fn poll(&self, store: &Store, id: u64) -> Result<Vec<(u64, Page)>, Failure> {
        let session = self.session(id, store)?;
        if let Ok(waited) = timeout(HEARTBEAT, session.until_changed()).await {
            waited?;
        }

        // The changes are counted once, so that a busy entity cannot prolong the response.
        let begun = Instant::now();
        let mut pages = Vec::new();
        let mut bytes = 0;
        let mut left = session.state.locked().changed.len();
        while left > 0 && bytes < RESPONSE_BYTES_MAX && begun.elapsed() < RESPONSE_TIME_MAX {
            let count = left.min(CONCURRENT_READS);
            left -= count;
            let changed = session.state.locked().take_changed(count);
            let reads: Vec<_> = changed
                .iter()
                .map(|(_, change, watch)| watch.read(store, *change))
                .collect();
            let read = try_join_all(reads).await?;

            let mut state = session.state.locked();
            for ((id, change, before), page) in changed.into_iter().zip(read) {
                // Records that this response omits are read again by a later poll.
                let is_full = bytes >= RESPONSE_BYTES_MAX;
                if is_full || page.has_more {
                    state.mark(id, change);
                }

                // At 0, a subscriber may have read an entity that came and went unseen by its feed.
                let is_news = !page.records.is_empty()
                    || page.position.sequence == 0
                    || page.end.is_some()
                    || page.position.history() != before.position.history();

                // The node may have removed the watch during the read. The position advances only
                // with a page that is sent.
                if let Some(watch) = state.watches.get_mut(&id)
                    && is_news
                    && !is_full
                {
                    watch.position = page.position;
                    bytes += page.size();
                    self.count_sent(&page);
                    pages.push((id, page));
                }
            }
        }

        // No page follows one with an `end`, so its watch is no longer needed.
        for (id, _) in pages.iter().filter(|(_, page)| page.end.is_some()) {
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
    let watchers = shared.get::<Watchers>();
    watchers.count.fetch_add(1, Ordering::SeqCst);
    watchers.sessions.locked().insert(id, session.clone());
    let shared = Arc::downgrade(shared);
    task::detach(async move {
        sleep(UNUSED_MAX).await;
        while std::mem::take(&mut session.state.locked().is_used) {
            sleep(UNUSED_MAX).await;
        }
        if let Some(shared) = shared.upgrade() {
            shared.get::<Watchers>().close(id);
        }
    });
}

async fn change(shared: Arc<Shared>, store: Store, changes: Changes) -> Result<(), Failure> {
    if changes.is_first {
        open(&shared, &store, changes.session);
    }
    let watchers = shared.get::<Watchers>();
    let session = watchers.session(changes.session, &store)?;
    for (id, source, position) in changes.added {
        let origin = position
            .origin
            .filter(|origin| Cursor::log(origin.history, origin.end).belongs_to(&store));
        let watch = Watch {
            source,
            position,
            floor: origin.map_or_else(|| Cursor::end_of(&store), |origin| origin.end),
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

pub(super) fn serve(wiring: &mut Wiring) {
    let shared = wiring.shared.clone();
    let services = &mut wiring.services;
    services.add(WATCH, move |_, store, request| {
        change(shared.clone(), store, request)
    });
    let shared = wiring.shared.clone();
    services.add(POLL, move |_, store, session: u64| {
        let shared = shared.clone();
        async move {
            let watchers = shared.get::<Watchers>();
            let polled = watchers.poll(&store, session).await;
            polled.inspect_err(|_| watchers.close(session))
        }
    });
}
