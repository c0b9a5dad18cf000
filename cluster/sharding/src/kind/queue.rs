//! The outgoing messages of each range, and the fast path that sends them.
//!
//! The fast path takes one lock. It is *armed* only while the route is settled: the route lock is
//! free, no message is pending, and the latest message went to the current owner.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, TryLockError};

use tokio::sync::MutexGuard;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef, RemoteTellError};

use super::versions::Relation;
use super::wire::IngressMsg;
use super::{Counts, Envelope, RemoteKey};
use crate::route::Route;
use crate::table::{Owner, Range};

/// The queues of one entity type.
pub(super) struct Outbound<K, M> {
    queues: Vec<SendQueue<K, M>>,
    /// Counts the changes that invalidate a [`Target`].
    pub(super) changes: AtomicU64,
    counts: Arc<Counts>,
}

/// The outgoing messages of one range.
pub(super) struct SendQueue<K, M> {
    route: tokio::sync::Mutex<RouteState<K, M>>,
    /// Set when the range has been opened here, which proves that all messages sent for it have
    /// arrived. The next holder of the route lock applies it, so opening never waits for the lock.
    is_flushed: AtomicBool,
    /// Whether a background task is flushing the range.
    pub(super) is_flushing: AtomicBool,
    pending: Mutex<Pending<K, M>>,
}

pub(super) struct Pending<K, M> {
    /// Messages that were accepted on this node. They are sent before any other message.
    pub(super) messages: VecDeque<Envelope<K, M>>,
    /// The target of the fast path.
    armed: Option<Arc<Target<K, M>>>,
}

/// The destination of a range's messages.
pub(super) struct RouteState<K, M> {
    pub(super) history: Route,
    pub(super) target: Option<Arc<Target<K, M>>>,
}

/// A cached routing decision.
pub(super) struct Target<K, M> {
    pub(super) owner: Owner,
    pub(super) relation: Relation,
    pub(super) ingress: RemoteRef<IngressMsg<K, M>>,
    /// The version of the assignment that it is based on.
    pub(super) version: u64,
    /// It is valid while [`Outbound::changes`] has this value.
    pub(super) changes: u64,
}

impl<K: RemoteKey, M: RemoteMessage> Outbound<K, M> {
    pub(super) fn new(counts: Arc<Counts>) -> Self {
        Self {
            queues: Range::all().map(|_| SendQueue::new()).collect(),
            changes: AtomicU64::new(0),
            counts,
        }
    }

    #[inline]
    pub(super) fn queue(&self, range: Range) -> &SendQueue<K, M> {
        &self.queues[range.index()]
    }

    /// Invalidates the cached targets of all ranges.
    pub(super) fn invalidate(&self) {
        self.changes.fetch_add(1, Ordering::Release);
    }

    /// The fast path: sends a message to the owner if that needs no waiting.
    #[inline]
    pub(super) fn send_at_once(
        &self,
        range: Range,
        mut envelope: Envelope<K, M>,
    ) -> Result<(), Envelope<K, M>> {
        let Some(mut pending) = self.queue(range).try_pending() else {
            return Err(envelope);
        };
        let changes = self.changes.load(Ordering::Acquire);
        let is_usable =
            |target: &&Arc<Target<K, M>>| target.changes == changes && pending.messages.is_empty();
        let Some(target) = pending.armed.as_ref().filter(is_usable) else {
            return Err(envelope);
        };
        let travelling = std::mem::take(&mut envelope.travelling);
        let message = IngressMsg::envelope(envelope, target.version);
        let offered = target.ingress.offer(message, travelling.get());
        if !matches!(offered, Ok(true)) {
            pending.armed = None;
        }
        drop(pending);
        if let Err(error) = offered {
            let mut envelope = returned(error);
            envelope.travelling = travelling;
            return Err(envelope);
        }
        self.counts.sent.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }
}

impl<K, M> SendQueue<K, M> {
    fn new() -> Self {
        Self {
            route: tokio::sync::Mutex::new(RouteState {
                history: Route::default(),
                target: None,
            }),
            is_flushed: AtomicBool::new(false),
            is_flushing: AtomicBool::new(false),
            pending: Mutex::new(Pending {
                messages: VecDeque::new(),
                armed: None,
            }),
        }
    }

    #[inline]
    pub(super) fn pending(&self) -> std::sync::MutexGuard<'_, Pending<K, M>> {
        self.pending.locked()
    }

    /// Senders use this, because the fast path encodes and drops a message under the lock, and the
    /// message's own code may send to the same range.
    #[inline]
    fn try_pending(&self) -> Option<std::sync::MutexGuard<'_, Pending<K, M>>> {
        match self.pending.try_lock() {
            Ok(pending) => Some(pending),
            Err(TryLockError::Poisoned(poisoned)) => Some(poisoned.into_inner()),
            Err(TryLockError::WouldBlock) => None,
        }
    }

    pub(super) async fn lock(&self) -> MutexGuard<'_, RouteState<K, M>> {
        self.acquired(self.route.lock().await)
    }

    /// Returns the route lock if no message is ahead of a new one.
    pub(super) fn try_lock_idle(&self) -> Option<MutexGuard<'_, RouteState<K, M>>> {
        let route = self.route.try_lock().ok()?;
        let is_idle = self.try_pending()?.messages.is_empty();
        is_idle.then(|| self.acquired(route))
    }

    /// Arms the fast path after a message was sent, unless other tasks wait for the route lock.
    pub(super) fn arm(&self) {
        if let Some(route) = self.try_lock_idle()
            && let Some(target) = &route.target
            && target.relation == Relation::Same
            && route.history.sent_to() == Some(&target.owner)
        {
            self.pending().armed = Some(target.clone());
        }
    }

    pub(super) fn mark_flushed(&self) {
        self.is_flushed.store(true, Ordering::Release);
    }

    fn acquired<'g>(
        &self,
        mut route: MutexGuard<'g, RouteState<K, M>>,
    ) -> MutexGuard<'g, RouteState<K, M>> {
        self.pending().armed = None;
        if self.is_flushed.load(Ordering::Acquire) {
            self.is_flushed.store(false, Ordering::Relaxed);
            route.flushed();
        }
        route
    }
}

impl<K, M> RouteState<K, M> {
    /// Records that all messages sent so far have arrived or are lost.
    pub(super) fn flushed(&mut self) {
        self.history.flushed();
        self.target = None;
    }
}

/// Returns the message that a link has not taken, without its context.
pub(super) fn returned<K, M>(error: RemoteTellError<IngressMsg<K, M>>) -> Envelope<K, M> {
    let Ok((envelope, _)) = error.into_message().into_envelope() else {
        unreachable!("the error returns the message that was sent");
    };
    envelope
}
