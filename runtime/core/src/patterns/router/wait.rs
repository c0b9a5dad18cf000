//! The wait of a tell at a full target, and the rule for leaving that target.
//!
//! The mailbox of a crashed target stays full for its whole backoff. A tell without a key therefore
//! leaves a target that is not running, as soon as the router would select another one. Awaited
//! and blocking tells of all routers share this rule.

use std::{
    future::{Future, pending, poll_fn},
    pin::{Pin, pin},
    ptr,
    task::Poll,
    time::Duration,
};

use tokio::sync::oneshot;
use treewarden_base::env::thread;

use super::{
    balancer::{Routes, Tier},
    target::{Refusal, Target},
    targets::Targets,
};
use crate::actor::{blocking::is_async_context, monitor::Monitor, withdrawal::DirectTell};

/// How often a tell at an unavailable target checks for another one. No single event reports a
/// start, an addition and the end of an ejection.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The state of one message over all the targets at which it waits.
pub(super) struct Wait<'a, R> {
    router: &'a R,
    key: Option<u64>,
    /// The identities of the targets that must not be selected again.
    pub(super) unreachable: Vec<u64>,
    /// How long the message stays at a target that has no monitor.
    remote_stay: Duration,
}

impl<'a, R: Routes> Wait<'a, R> {
    pub(super) fn new(router: &'a R, key: Option<u64>) -> Self {
        Self {
            router,
            key,
            unreachable: Vec::new(),
            remote_stay: CHECK_INTERVAL,
        }
    }

    /// Completes when the message should leave `target`, and be routed again.
    pub(super) async fn until_replaced(&mut self, target: &R::Target) {
        // A key stays with its owner, which has its earlier messages.
        if self.key.is_some() {
            return pending().await;
        }
        match target.monitor() {
            Some(exits) => self.until_local_is_replaced(target, exits).await,
            None => self.until_remote_is_replaced(target).await,
        }
    }

    async fn until_local_is_replaced(&self, target: &R::Target, mut exits: Monitor) {
        loop {
            // The ordinary wait at a running target needs no timer.
            while target.is_available() && exits.next().await.is_some() {}

            // The router selects a failing target again if no other one is eligible.
            let targets = self.router.targets();
            if !Tier::of(&targets).admits(target) && self.has_substitute(target, &targets) {
                return;
            }
            pause(CHECK_INTERVAL).await;
        }
    }

    /// The router cannot distinguish a crashed remote target from a slow one, so it tries the
    /// others at intervals.
    async fn until_remote_is_replaced(&mut self, target: &R::Target) {
        pause(self.remote_stay).await;
        while !self.has_substitute(target, &self.router.targets()) {
            pause(CHECK_INTERVAL).await;
        }

        // The message loses its place in the queue. With a limit on its stay, it might never reach
        // the front at a slow target.
        self.remote_stay = self.remote_stay.saturating_mul(2);
    }

    /// Returns whether the message could be routed to another target than `target`.
    fn has_substitute(&self, target: &R::Target, targets: &Targets<R::Target>) -> bool {
        let tier = Tier::of(targets);
        targets.iter().any(|other| {
            // Identities can be equal. Measurements are unique, and outlast a new list of targets.
            let is_same = ptr::eq(other.measured(), target.measured());

            // The sender's own mailbox gains no capacity while the sender waits.
            tier.admits(other)
                && !is_same
                && !other.is_current()
                && !self.unreachable.contains(&other.identity())
        })
    }
}

/// Sleeps for `length`. Blocking callers and other executors may have no tokio timer, so a thread
/// wakes them.
async fn pause(length: Duration) {
    if is_async_context() {
        return tokio::time::sleep(length).await;
    }

    // Dropping this future closes the channel, which ends the thread at once.
    let (_keep_alive, cancelled) = thread::channel::<()>();
    let (wake, woken) = oneshot::channel();
    let spawned = thread::spawn("treewarden-router", move || {
        let _ = cancelled.recv_timeout(length);
        let _ = wake.send(());
    });
    if let Err(error) = spawned {
        tracing::warn!(%error, "failed to start a timer thread; a routed tell stays at its worker");
        return pending().await;
    }
    let _ = woken.await;
}

/// Implements [`Target::tell_until`] for the tell of a reference. `refusal` converts its error.
///
/// # Errors
///
/// See [`Refusal`].
pub async fn tell_until<T, M, E, F>(
    mut tell: DirectTell<T, M>,
    leave: impl Future<Output = ()>,
    refusal: impl FnOnce(E) -> Refusal<M, F>,
) -> Result<(), Refusal<M, F>>
where
    T: Future<Output = Result<(), E>> + Unpin,
{
    let mut leave = pin!(leave);
    let told = poll_fn(|cx| match Pin::new(&mut tell).poll(cx) {
        Poll::Ready(told) => Poll::Ready(Some(told)),
        Poll::Pending => leave.as_mut().poll(cx).map(|()| None),
    });
    if let Some(told) = told.await {
        return told.map_err(refusal);
    }

    // The target can take the message until the moment of its withdrawal.
    tell.cancel()
        .map_or(Ok(()), |unsent| Err(Refusal::Ended(unsent)))
}
