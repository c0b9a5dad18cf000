//! The open connections of a server, and the enforcement of its [`Limits`].

use std::{
    collections::HashMap,
    convert::Infallible,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;

use super::limits::{Activity, Event, Limits, Reason};
use crate::abort::Abort;

const CHECK_EVERY: Duration = Duration::from_secs(1);

/// The state that a connection shares with its server and its requests.
pub(super) struct Client {
    pub(super) abort: Abort,
    activity: Mutex<Activity>,
}

impl Client {
    pub(super) fn record(&self, event: Event) {
        self.activity.locked().record(event, Instant::now());
    }
}

/// The metrics of all incarnations of a server.
#[derive(Default)]
pub(super) struct Meters {
    pub(super) open: AtomicU64,
    pub(super) closed: [AtomicU64; Reason::ALL.len()],
    /// Whether new connections wait because all open ones are in use.
    pub(super) is_full: AtomicBool,
}

#[derive(Default)]
pub(super) struct Clients {
    /// The connections that have not been aborted, by their address in memory.
    open: Mutex<HashMap<usize, Arc<Client>>>,
    pub(super) meters: Arc<Meters>,
}

impl Clients {
    pub(super) fn add(&self) -> Arc<Client> {
        let client = Arc::new(Client {
            abort: Abort::default(),
            activity: Mutex::new(Activity::new(Instant::now())),
        });
        self.meters.open.fetch_add(1, Relaxed);
        self.open
            .locked()
            .insert(Arc::as_ptr(&client).addr(), client.clone());
        client
    }

    pub(super) fn remove(&self, client: &Arc<Client>) {
        self.meters.open.fetch_sub(1, Relaxed);
        self.open.locked().remove(&Arc::as_ptr(client).addr());
    }

    /// Closes the connections for which `reason` returns one.
    pub(super) fn close(&self, reason: impl Fn(&Activity) -> Option<Reason>) {
        self.open.locked().retain(|_, client| {
            let Some(reason) = reason(&client.activity.locked()) else {
                return true;
            };
            self.meters.closed[reason as usize].fetch_add(1, Relaxed);
            client.abort.abort();
            false
        });
    }

    pub(super) async fn enforce_timeouts(&self, limits: &Limits) -> Infallible {
        loop {
            sleep(CHECK_EVERY).await;
            let now = Instant::now();
            self.close(|activity| activity.timed_out(limits, now));
        }
    }

    /// Keeps closing the event streams that cannot end, because their clients do not read.
    pub(super) async fn close_stalled_events(&self) -> Infallible {
        loop {
            let now = Instant::now();
            self.close(|client| client.has_stalled_events(now).then_some(Reason::Shutdown));
            sleep(CHECK_EVERY).await;
        }
    }

    /// Returns whether there is capacity for another connection. At the limit, it closes those that
    /// have waited longest for their clients.
    pub(super) fn make_room(&self, max: usize) -> bool {
        let is_full = || self.open.locked().len() >= max;
        if is_full() {
            let mut times: Vec<_> = (self.open.locked().values())
                .filter_map(|client| client.activity.locked().evictable_at())
                .collect();
            times.sort_unstable();
            // Closing several at once spreads the cost of the search.
            let now = Instant::now();
            let last = times.get(max / 16).map_or(now, |at| now.min(*at));
            self.close(|activity| (activity.evictable_at()? <= last).then_some(Reason::Limit));
        }
        let is_full = is_full();
        self.meters.is_full.store(is_full, Relaxed);
        !is_full
    }
}

/// Returns half of the process's file descriptors, which leaves the rest to stores and other nodes.
pub(super) fn descriptor_share() -> usize {
    #[cfg(unix)]
    if let Some(limit) = rustix::process::getrlimit(rustix::process::Resource::Nofile).current {
        return usize::try_from(limit / 2).unwrap_or(usize::MAX);
    }
    usize::MAX
}
