//! [`Buffer`]: keeps the tells of an actor that a singleton without its name waits for.
//!
//! Those tells cannot wait for the next holder in their caller's task, because that holder exists only
//! after the caller has continued. Each of them waits in a separate task instead.
//!
//! A [search](crate::groups::cycles) opens the first buffer of a name. The other actors of that node
//! then get buffers without a search, because a singleton may wait for thousands of them in turn.

use std::{
    pin::Pin,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::{
    sync::{Notify, OwnedSemaphorePermit, Semaphore, watch},
    time::{sleep, timeout},
};
use treewarden_base::{env::HashMap, sync::MutexExt};
use treewarden_runtime::plumbing::waits::Caller;

use crate::groups::{Address, ClusterGroups, cycles::Diversion, drain::RETIRING};

/// The number of tells that a buffer holds. The buffers that were opened without a search share it.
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
    has_any: AtomicBool,
    by_name: Mutex<HashMap<String, OfName>>,
}

struct OfName {
    origin: Arc<Origin>,
    shared_capacity: Arc<Semaphore>,
    by_caller: HashMap<Caller, Weak<Buffer>>,
}

/// The singleton that has waited for a caller.
pub(super) struct Origin {
    pub(super) singleton: Diversion,
    /// Is notified whenever the full mailbox of a local holder refuses a buffered tell.
    pub(super) refusals: Notify,
    /// Whether a tell that was buffered for it has failed.
    is_closed: AtomicBool,
    /// Whether this node has confirmed its last flush, and so must send it no further tell.
    is_flushed: AtomicBool,
    has_warned: AtomicBool,
}

impl Origin {
    fn new(singleton: &Diversion) -> Arc<Self> {
        Arc::new(Self {
            singleton: singleton.clone(),
            refusals: Notify::new(),
            is_closed: AtomicBool::new(false),
            is_flushed: AtomicBool::new(false),
            has_warned: AtomicBool::new(false),
        })
    }

    /// Returns whether this node steps down, and the name gets no holder after this singleton. A node
    /// stays a candidate during its handover, but is not its own successor.
    pub(super) fn has_no_successor(&self, groups: &ClusterGroups) -> bool {
        let Diversion { name, address } = &self.singleton;
        let retiring = groups.is_member(RETIRING, address).then_some(&address.node);
        let has_holder = groups.whereis(name).is_some_and(|found| found.is_reachable);
        !has_holder && groups.is_deserted(name, retiring) == Some(true)
    }

    /// Returns whether the buffered tells go back to this singleton, because it has no successor and
    /// still handles its backlog.
    pub(super) fn takes_tells_back(&self, groups: &ClusterGroups) -> bool {
        let address = &self.singleton.address;
        !self.is_flushed.load(Ordering::Relaxed)
            && self.has_no_successor(groups)
            && groups.is_member(RETIRING, address)
            && !groups.is_stopped(address)
    }

    /// Makes the callers wait again. One that never pauses would otherwise keep its buffer, and never
    /// get an error for its tells.
    pub(super) fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::Relaxed)
    }
}

impl Buffers {
    #[inline]
    pub(super) fn has_any(&self) -> bool {
        self.has_any.load(Ordering::Relaxed)
    }

    /// Returns the buffer that has the calling actor's earlier tells to `name`.
    #[inline]
    pub(super) fn of_caller(&self, name: &str) -> Option<Arc<Buffer>> {
        if !self.has_any() {
            return None;
        }
        let caller = Caller::current()?;
        let by_name = self.by_name.locked();
        by_name.get(name)?.by_caller.get(&caller)?.upgrade()
    }

    /// Returns a buffer for the calling actor, for which the singleton `origin` waits.
    pub(super) fn open(self: &Arc<Self>, origin: &Diversion) -> Option<Arc<Buffer>> {
        let name = &*origin.name;
        let caller = Caller::current()?;
        let mut by_name = self.by_name.locked();
        let of_name = by_name.entry(name.to_owned()).or_insert_with(|| OfName {
            origin: Origin::new(origin),
            shared_capacity: Arc::new(Semaphore::new(CAPACITY)),
            by_caller: HashMap::default(),
        });
        if of_name.origin.singleton != *origin {
            of_name.origin = Origin::new(origin);
        }
        self.has_any.store(true, Ordering::Relaxed);

        let capacity = Arc::new(Semaphore::new(CAPACITY));
        Some(self.add(of_name, name, caller, capacity))
    }

    /// Returns a buffer for the calling actor if another actor has one for `name`.
    pub(super) fn join(self: &Arc<Self>, name: &str) -> Option<Arc<Buffer>> {
        let caller = Caller::current()?;
        let mut by_name = self.by_name.locked();
        let of_name = by_name.get_mut(name)?;

        // Without capacity, the caller waits as usual, and a search can give it its own.
        let capacity = of_name.shared_capacity.clone();
        let is_open = capacity.available_permits() > 0 && !of_name.origin.is_closed();
        is_open.then(|| self.add(of_name, name, caller, capacity))
    }

    fn add(
        self: &Arc<Self>,
        of_name: &mut OfName,
        name: &str,
        caller: Caller,
        capacity: Arc<Semaphore>,
    ) -> Arc<Buffer> {
        if let Some(buffer) = of_name.by_caller.get(&caller).and_then(Weak::upgrade) {
            return buffer;
        }

        let buffer = Arc::new(Buffer {
            buffers: self.clone(),
            name: name.to_owned(),
            caller,
            origin: of_name.origin.clone(),
            capacity,
            newest: Mutex::default(),
        });
        of_name.by_caller.insert(caller, Arc::downgrade(&buffer));
        buffer
    }

    /// Waits while tells go back to `old_holder`. The remaining ones then wait for another holder.
    pub(in crate::groups) async fn finish_for(&self, groups: &ClusterGroups, old_holder: &Address) {
        let find = || {
            let by_name = self.by_name.locked();
            let mut origins = by_name.values().map(|of_name| &of_name.origin);
            origins
                .find(|origin| origin.singleton.address == *old_holder)
                .cloned()
        };

        // The origin is removed when its last tell has been sent.
        while let Some(origin) = find() {
            if !origin.takes_tells_back(groups) {
                return origin.is_flushed.store(true, Ordering::Relaxed);
            }
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Waits until all tells are sent, for at most [`LEAVE_TIMEOUT`]. The others fail when the links
    /// close, and are counted then.
    pub(in crate::groups) async fn finish(&self) {
        let sent = async {
            while self.has_any() {
                sleep(CHECK_INTERVAL).await;
            }
        };
        if timeout(LEAVE_TIMEOUT, sent).await.is_err() {
            let singletons = Vec::from_iter(self.by_name.locked().keys().cloned());
            tracing::warn!(
                ?singletons,
                "this node leaves although its buffered tells have found no holder within \
                 {LEAVE_TIMEOUT:?}; they are lost, and counted in `messages_unsent`"
            );
        }
    }
}

/// The tells of one handler or task to one name.
pub(super) struct Buffer {
    buffers: Arc<Buffers>,
    name: String,
    caller: Caller,
    pub(super) origin: Arc<Origin>,
    capacity: Arc<Semaphore>,
    /// Closes when the newest tell has been sent.
    newest: Mutex<Option<watch::Receiver<()>>>,
}

impl Buffer {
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
                self.origin.close();
                if !self.origin.has_warned.swap(true, Ordering::Relaxed) {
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

impl Drop for Buffer {
    fn drop(&mut self) {
        let mut by_name = self.buffers.by_name.locked();
        let Some(OfName { by_caller, .. }) = by_name.get_mut(&self.name) else {
            return;
        };

        // The caller may already have its next buffer.
        let has_ended = |buffer: &Weak<Self>| buffer.strong_count() == 0;
        if by_caller.get(&self.caller).is_some_and(has_ended) {
            by_caller.remove(&self.caller);
        }
        if by_caller.is_empty() {
            by_name.remove(&self.name);
        }
        self.buffers
            .has_any
            .store(!by_name.is_empty(), Ordering::Relaxed);
    }
}

async fn until_closed(sent: Option<watch::Receiver<()>>) {
    if let Some(mut sent) = sent {
        // Its value never changes.
        let _ = sent.changed().await;
    }
}
