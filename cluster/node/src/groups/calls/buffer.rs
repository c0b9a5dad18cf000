//! [`Buffer`]: keeps the tells of an actor that a singleton without its name waits for.
//!
//! Those tells cannot wait for the next holder in their caller's task, because that holder exists only
//! after the caller has continued. Each of them waits in a separate task instead.

use std::{
    collections::BTreeMap,
    pin::Pin,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, watch},
    time::{sleep, timeout},
};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::waits::Caller;

use crate::groups::ClusterGroups;

/// The number of tells that one buffer holds.
const CAPACITY: usize = 10_000;

/// How long a node that leaves waits for its buffers.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);

const CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// Sends one tell, and returns the reason if that has failed.
pub(super) type Delivery = Pin<Box<dyn Future<Output = Result<(), String>> + Send>>;

/// The buffers of a node. A buffer ends when its last tell is sent.
#[derive(Default)]
pub(crate) struct Buffers {
    /// Spares the calls the lock while the node has no buffer.
    may_have_any: AtomicBool,
    all: Mutex<BTreeMap<Route, Weak<Buffer>>>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Route {
    caller: Caller,
    name: String,
}

impl Route {
    fn from_caller_to(name: &str) -> Option<Self> {
        Some(Self {
            caller: Caller::current()?,
            name: name.to_owned(),
        })
    }
}

impl Buffers {
    /// Returns the buffer that has the calling actor's earlier tells to `name`.
    #[inline]
    pub(super) fn of_caller(&self, name: &str) -> Option<Arc<Buffer>> {
        if !self.may_have_any.load(Ordering::Relaxed) {
            return None;
        }
        let route = Route::from_caller_to(name)?;
        self.with_open(|all| all.get(&route)?.upgrade())
    }

    /// Returns that buffer, or creates it. Returns `None` outside of an actor.
    pub(super) fn open(&self, name: &str) -> Option<Arc<Buffer>> {
        let route = Route::from_caller_to(name)?;
        self.with_open(|all| {
            let entry = all.entry(route).or_default();
            let buffer = entry.upgrade().unwrap_or_else(|| Buffer::new(name));
            *entry = Arc::downgrade(&buffer);
            Some(buffer)
        })
    }

    /// Waits until all tells are sent, for at most [`LEAVE_TIMEOUT`]. The others fail when the links
    /// close, and are counted then.
    pub(in crate::groups) async fn finish(&self) {
        let sent = async {
            while !self.with_open(|all| all.is_empty()) {
                sleep(CHECK_INTERVAL).await;
            }
        };
        if timeout(LEAVE_TIMEOUT, sent).await.is_ok() {
            return;
        }

        let buffers = self.with_open(|all| Vec::from_iter(all.values().filter_map(Weak::upgrade)));
        for buffer in buffers {
            tracing::warn!(
                singleton = buffer.name,
                tells = CAPACITY - buffer.capacity.available_permits(),
                "this node leaves although the singleton has not taken its buffered tells within \
                 {LEAVE_TIMEOUT:?}; they are lost"
            );
        }
    }

    /// Removes the buffers that have ended, and runs `act` on the others.
    fn with_open<R>(&self, act: impl FnOnce(&mut BTreeMap<Route, Weak<Buffer>>) -> R) -> R {
        let mut all = self.all.locked();
        all.retain(|_, buffer| buffer.strong_count() > 0);
        let result = act(&mut all);
        self.may_have_any.store(!all.is_empty(), Ordering::Relaxed);
        result
    }
}

/// The tells of one handler or task to one name.
pub(super) struct Buffer {
    name: String,
    capacity: Arc<Semaphore>,
    /// Closes when the newest tell has been sent.
    newest: Mutex<Option<watch::Receiver<()>>>,
    has_warned: AtomicBool,
}

impl Buffer {
    fn new(name: &str) -> Arc<Self> {
        Arc::new(Self {
            name: name.to_owned(),
            capacity: Arc::new(Semaphore::new(CAPACITY)),
            newest: Mutex::default(),
            has_warned: AtomicBool::new(false),
        })
    }

    /// Waits for the capacity for one tell.
    pub(super) async fn reserve(&self) -> OwnedSemaphorePermit {
        let permit = self.capacity.clone().acquire_owned().await;
        permit.expect("the semaphore is never closed")
    }

    /// Waits until the tells that the buffer has now are sent.
    pub(super) async fn until_sent(&self) {
        let newest = self.newest.locked().clone();
        until_closed(newest).await;
    }

    /// Adds a tell, which is sent after the earlier ones.
    pub(super) fn push(
        self: Arc<Self>,
        groups: &ClusterGroups,
        permit: OwnedSemaphorePermit,
        delivery: Delivery,
    ) {
        let (unsent, sent) = watch::channel(());
        let previous = self.newest.locked().replace(sent);
        let counters = groups.directory.counters.clone();

        groups.detach(async move {
            until_closed(previous).await;
            if let Err(error) = delivery.await {
                counters.note_unsent();
                if !self.has_warned.swap(true, Ordering::Relaxed) {
                    tracing::warn!(
                        singleton = self.name,
                        error,
                        "failed to send a tell that was buffered for the next holder; it and any \
                         further ones are counted in `messages_unsent`"
                    );
                }
            }
            drop((permit, unsent));
        });
    }
}

async fn until_closed(sent: Option<watch::Receiver<()>>) {
    if let Some(mut sent) = sent {
        // Its value never changes.
        let _ = sent.changed().await;
    }
}
