//! [`Link`]: the long poll of this node for the entities of one store.
//!
//! A *feed* is an entity with subscribers on this node. It has no task or request of its own.
//! Subscribers are woken only outside the lock.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{Instant, sleep};
use treewarden_base::backoff::grown;
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::Failure;

use super::Hub;
use super::owner::HEARTBEAT;
use super::window::Window;
use crate::base::{Range, SubscriptionError};
use crate::protocol::subscriptions::{Changes, Page, Source};
use crate::protocol::{POLL, Position, WATCH};

/// The most reads of subscribers that are behind, for each store.
const CONCURRENT_READS: usize = 16;
/// The most feeds that one request adds.
const ADDED_MAX: usize = 512;
const BACKOFF_MIN: Duration = Duration::from_millis(20);
const BACKOFF_MAX: Duration = Duration::from_secs(1);
/// The timeout of a request grows after failures, in case the owner is only slow.
const TIMEOUT_MIN: Duration = HEARTBEAT.saturating_mul(2);
const TIMEOUT_MAX: Duration = Duration::from_secs(30);

/// The number of consecutive requests that have failed.
#[derive(Clone, Copy, Default)]
pub(super) struct Failures(u32);

impl Failures {
    pub(super) fn timeout(self) -> Duration {
        (TIMEOUT_MIN + HEARTBEAT * self.0).min(TIMEOUT_MAX)
    }

    /// Counts a failure, and returns the pause before the next attempt.
    pub(super) fn add(&mut self) -> Duration {
        self.0 = self.0.saturating_add(1);
        grown(BACKOFF_MIN, BACKOFF_MAX, 2.0, self.0)
    }

    /// An ordinary move of a range also fails a request or two.
    pub(super) fn is_outage(self) -> bool {
        self.0 > 2
    }
}

pub(super) struct Link {
    home: Range,
    pub(super) reads: Semaphore,
    changed: Notify,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    feeds: BTreeMap<u64, Feed>,
    ids: BTreeMap<Box<str>, u64>,
    last_id: u64,
    /// The session has been sent the feeds up to this ID.
    announced: u64,
    removed: Vec<u64>,
    failures: Failures,
    is_running: bool,
    is_closed: bool,
}

struct Feed {
    source: Source,
    subscribers: usize,
    window: watch::Sender<Window>,
}

impl State {
    fn remove(&mut self, id: u64) -> Option<Feed> {
        let feed = self.feeds.remove(&id)?;
        self.ids.remove(&feed.source.journal);
        self.removed.extend((id <= self.announced).then_some(id));
        Some(feed)
    }

    fn take_changes(&mut self, session: u64, is_first: bool) -> Changes {
        if is_first {
            self.announced = 0;
            self.removed = Vec::new();
        }
        let added = self.feeds.range(self.announced + 1..).take(ADDED_MAX);
        let added = added.map(|(id, feed)| (*id, feed.source.clone(), feed.window.borrow().head));
        let added: Vec<_> = added.collect();
        self.announced = added.last().map_or(self.announced, |feed| feed.0);
        Changes {
            session,
            is_first,
            added,
            removed: std::mem::take(&mut self.removed),
        }
    }
}

impl Link {
    pub(super) fn new(home: Range) -> Self {
        Self {
            home,
            reads: Semaphore::new(CONCURRENT_READS),
            changed: Notify::new(),
            state: Mutex::default(),
        }
    }

    /// Adds a subscriber to the feed of an entity, and returns its ID and its window. A new feed
    /// starts at `position`.
    pub(super) fn join(
        &self,
        hub: &Arc<Hub>,
        source: &Source,
        position: Position,
    ) -> Result<(u64, watch::Receiver<Window>), SubscriptionError> {
        let mut guard = self.state.locked();
        let state = &mut *guard;
        if state.is_closed {
            return Err(SubscriptionError::Stopped);
        }

        let id = *state.ids.entry(source.journal.clone()).or_insert_with(|| {
            state.last_id += 1;
            state.last_id
        });
        let feed = state.feeds.entry(id).or_insert_with(|| Feed {
            source: source.clone(),
            subscribers: 0,
            window: watch::Sender::new(Window::new(position, source.is_state)),
        });
        feed.subscribers += 1;
        let window = feed.window.subscribe();

        // The flag changes under the lock, so that only one subscriber starts the task.
        let was_running = std::mem::replace(&mut state.is_running, true);
        drop(guard);

        // A running session announces a new feed to the owner when it is woken.
        self.changed.notify_one();
        if !was_running {
            let own = hub.clone();
            let home = self.home;
            hub.spawn(Box::pin(async move { own.link(home).run(&own).await }));
        }

        Ok((id, window))
    }

    pub(super) fn leave(&self, id: u64) {
        let mut state = self.state.locked();
        let Some(feed) = state.feeds.get_mut(&id) else {
            return;
        };
        feed.subscribers -= 1;
        if feed.subscribers == 0 {
            let _feed = state.remove(id);
            drop(state);
            self.changed.notify_one();
        }
    }

    pub(super) fn close(&self) {
        let mut state = self.state.locked();
        state.is_closed = true;
        let _feeds = std::mem::take(&mut state.feeds);
        drop(state);
    }

    pub(super) fn is_interrupted(&self) -> bool {
        let state = self.state.locked();
        state.failures.is_outage() && !state.feeds.is_empty()
    }

    /// Visits the journal and the number of subscribers of each feed.
    pub(super) fn for_each_feed(&self, mut visit: impl FnMut(&str, usize)) {
        for feed in self.state.locked().feeds.values() {
            visit(&feed.source.journal, feed.subscribers);
        }
    }

    /// Runs one session after another, until there is no feed.
    async fn run(&self, hub: &Hub) {
        loop {
            if let Err(error) = self.run_session(hub).await {
                hub.counts.note_outage(&error);
                let pause = self.state.locked().failures.add();
                sleep(pause).await;
            }
            let mut state = self.state.locked();
            if state.feeds.is_empty() {
                state.is_running = false;
                state.failures = Failures::default();
                return;
            }
        }
    }

    async fn run_session(&self, hub: &Hub) -> Result<(), Failure> {
        let session = fresh_seed();
        let first = self.state.locked().take_changes(session, true);
        self.send(hub, &first).await?;
        drop(first);
        tokio::select! {
            biased;
            ended = self.announce(hub, session) => ended,
            ended = self.poll(hub, session) => ended,
        }
    }

    async fn send(&self, hub: &Hub, changes: &Changes) -> Result<(), Failure> {
        let timeout = self.state.locked().failures.timeout();
        let call = (hub.shared).call_range_within(self.home, WATCH, changes, timeout);
        call.await
    }

    async fn announce(&self, hub: &Hub, session: u64) -> Result<(), Failure> {
        loop {
            let changes = self.state.locked().take_changes(session, false);
            if changes.added.is_empty() && changes.removed.is_empty() {
                self.changed.notified().await;
            } else {
                self.send(hub, &changes).await?;
            }
        }
    }

    async fn poll(&self, hub: &Hub, session: u64) -> Result<(), Failure> {
        let mut expired_at = Instant::now();
        loop {
            let timeout = self.state.locked().failures.timeout();
            let call = (hub.shared).call_range_within(self.home, POLL, &session, timeout);
            let pages: Vec<(u64, Page)> = call.await?;
            pages
                .into_iter()
                .for_each(|(id, page)| self.publish(id, page));
            let mut state = self.state.locked();
            state.failures = Failures::default();
            if expired_at.elapsed() < HEARTBEAT {
                continue;
            }
            // The session has lasted until now, so that short subscriptions can share it.
            if state.feeds.is_empty() {
                return Ok(());
            }
            expired_at = Instant::now();
            for feed in state.feeds.values() {
                feed.window.send_if_modified(|window| {
                    window.expire();
                    false
                });
            }
        }
    }

    fn publish(&self, id: u64, page: Page) {
        let mut state = self.state.locked();
        let window = match page.end {
            Some(_) => state.remove(id).map(|feed| feed.window),
            None => state.feeds.get(&id).map(|feed| feed.window.clone()),
        };
        drop(state);
        if let Some(window) = window {
            window.send_modify(|window| window.push(page));
        }
    }
}
