//! Holds new requests back while the runtime of a node is saturated.
//!
//! Raft and the renewal of the session share the runtime with all requests. If each round of its
//! tasks takes long, the session expires. A probe therefore measures how often it is scheduled.
//! When that is too seldom, the node limits the requests that it has in progress, and the others
//! wait in a queue that sheds load as that of an entity does.
//!
//! A request counts only during the epoch in which it started, so slow entities cannot use up the
//! limit.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, sleep, timeout_at};
use treewarden_base::sync::MutexExt;
use treewarden_entities::internal::{Backlog, Terms};
use treewarden_runtime::{AskError, Criticality};
use treewarden_supervisor::Child;

use super::Supervision;
use crate::node::Shared;

const PROBE_EVERY: Duration = Duration::from_millis(20);
/// The runtime is saturated if the probe runs this seldom on average.
const SATURATED_AT: Duration = Duration::from_millis(60);
/// The limit is adjusted after this time.
const EPOCH: Duration = Duration::from_millis(250);
const LIMIT_MIN: usize = 4;
/// The limit is removed when no request has waited for this many epochs.
const CALM_EPOCHS: u32 = 8;
/// The most calls that wait under a lasting overload.
const QUEUE_MAX: usize = 1024;
const HASHES: usize = 4096;

/// Receives the epoch in which a request is admitted, or `None` if it is refused.
type Waiter = oneshot::Sender<Option<u64>>;

#[derive(Default)]
pub(crate) struct Admission {
    /// The requests of the current epoch.
    arrivals: AtomicUsize,
    arrived: Notify,
    is_limited: AtomicBool,
    limiter: Mutex<Option<Limiter>>,
}

struct Limiter {
    limit: usize,
    epoch: u64,
    in_progress: usize,
    /// The most requests that were in progress in this epoch.
    peak: usize,
    calm_epochs: u32,
    waiting: Backlog<Waiter>,
    /// The recent calls by a hash of their key, and their sum. Each epoch halves them.
    recent: (Vec<u32>, u32),
}

impl Limiter {
    /// Counts a call. The calls to a hot key become sheddable, so that other keys go first.
    fn class_of(&mut self, key: &str, class: Criticality) -> Criticality {
        let (by_hash, all) = &mut self.recent;
        let own = &mut by_hash
            [BuildHasherDefault::<DefaultHasher>::new().hash_one(key) as usize % HASHES];
        *own += 1;
        *all += 1;
        match class {
            Criticality::Default if *own > *all / 8 + 8 => Criticality::Sheddable,
            class => class,
        }
    }
}

/// Frees the place of a request when it is dropped.
pub(crate) struct Permit<'a>(&'a Admission, u64);

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        self.0.update(|limiter, _| {
            if limiter.epoch == self.1 {
                limiter.in_progress = limiter.in_progress.saturating_sub(1);
            }
        });
    }
}

impl Admission {
    pub(super) fn is_limited(&self) -> bool {
        self.is_limited.load(Ordering::Relaxed)
    }

    /// Waits until a request to the entity `key` may be sent. Returns a permit to hold during the
    /// request, or `None` if the node has no limit.
    ///
    /// Only a call has a `criticality`, and a delivery passes `None`. The result is `Shed` if the
    /// queue refuses the request, or if the deadline passes first.
    pub(crate) async fn enter(
        &self,
        key: &str,
        criticality: Option<Criticality>,
        deadline: Instant,
    ) -> Result<Option<Permit<'_>>, AskError> {
        // Epochs are not measured while the node is idle, so the first arrival resumes them.
        if self.arrivals.fetch_add(1, Ordering::Relaxed) == 0 {
            self.arrived.notify_one();
        }
        if !self.is_limited() {
            return Ok(None);
        }

        // If the limiter was removed in the meantime, `update` drops the waiter, which admits the
        // request.
        let (waiter, admitted) = oneshot::channel();
        self.update(|limiter, shed| {
            let terms = Terms {
                criticality: criticality.map(|class| limiter.class_of(key, class)),
                deadline: Some(deadline.into_std()),
                id: None,
                bytes: 0,
            };
            limiter
                .waiting
                .push(Instant::now().into_std(), waiter, terms, shed);
        });

        match timeout_at(deadline, admitted).await {
            Ok(Ok(Some(epoch))) => Ok(Some(Permit(self, epoch))),
            Ok(Ok(None)) | Err(_) => Err(AskError::Shed),
            // The limit has been removed.
            Ok(Err(_)) => Ok(None),
        }
    }

    /// Changes the limiter, if there is one, and admits the requests that then fit.
    fn update(&self, change: impl FnOnce(&mut Limiter, &mut Vec<Waiter>)) {
        let mut admitted = Vec::new();
        let mut shed = Vec::new();
        if let Some(limiter) = &mut *self.limiter.locked() {
            change(limiter, &mut shed);
            while limiter.in_progress < limiter.limit
                && let Some((waiter, _)) = limiter.waiting.pop(Instant::now().into_std(), &mut shed)
            {
                limiter.in_progress += usize::from(!waiter.is_closed());
                admitted.push((waiter, Some(limiter.epoch)));
            }
            limiter.peak = limiter.peak.max(limiter.in_progress);
        }
        for (waiter, epoch) in admitted
            .into_iter()
            .chain(shed.into_iter().map(|request| (request, None)))
        {
            // The caller may have gone.
            let _ = waiter.send(epoch);
        }
    }

    /// Creates, adjusts or removes the limit, and returns whether the next epoch needs to be
    /// measured.
    fn end_epoch(&self, is_saturated: bool) -> bool {
        let arrivals = self.arrivals.swap(0, Ordering::Relaxed);

        // A limit is at least `LIMIT_MIN`, so it has no effect unless more requests arrive. Without
        // a limiter no peak was measured, so the arrivals stand in for it, and are halved below.
        if is_saturated && arrivals > LIMIT_MIN && !self.is_limited() {
            self.set(Some(Limiter {
                limit: arrivals,
                epoch: 0,
                in_progress: 0,
                peak: arrivals,
                calm_epochs: 0,
                recent: (vec![0; HASHES], 0),
                waiting: Backlog::new(Instant::now().into_std(), QUEUE_MAX),
            }));
        }

        // The peak is halved instead of the limit, which may be far above the load. The limit grows
        // only while requests reach it.
        let mut is_overload_over = false;
        self.update(|limiter, _| {
            if is_saturated {
                limiter.limit = LIMIT_MIN.max(limiter.peak / 2);
                limiter.calm_epochs = 0;
            } else if limiter.peak >= limiter.limit {
                limiter.limit += limiter.limit / 4 + 1;
                limiter.calm_epochs = 0;
            } else {
                limiter.calm_epochs += 1;
            }

            limiter.epoch += 1;
            // Requests that are still running no longer count. Their permits have the old epoch,
            // and free nothing.
            limiter.in_progress = 0;
            limiter.peak = 0;
            limiter.recent.0.iter_mut().for_each(|count| *count /= 2);
            limiter.recent.1 /= 2;
            is_overload_over = limiter.calm_epochs >= CALM_EPOCHS;
        });

        if is_overload_over {
            self.set(None);
        }
        arrivals > 0 || self.is_limited()
    }

    fn set(&self, limiter: Option<Limiter>) {
        self.is_limited.store(limiter.is_some(), Ordering::Relaxed);
        let previous = std::mem::replace(&mut *self.limiter.locked(), limiter);
        drop(previous);
    }

    async fn probe(&self) {
        struct Unlimit<'a>(&'a Admission);
        impl Drop for Unlimit<'_> {
            fn drop(&mut self) {
                self.0.set(None);
            }
        }
        let _unlimit = Unlimit(self);
        loop {
            let begun = Instant::now();
            let mut probes = 0;
            while probes == 0 || begun.elapsed() < EPOCH {
                sleep(PROBE_EVERY).await;
                probes += 1;
            }
            if !self.end_epoch(begun.elapsed() / probes >= SATURATED_AT) {
                self.arrived.notified().await;
            }
        }
    }
}

pub(super) fn child(shared: Arc<Shared>) -> Child {
    Child::future("$admission", move || {
        let shared = shared.clone();
        async move { shared.get::<Supervision>().admission.probe().await }
    })
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn saturated_runtime_limits_requests_until_it_has_recovered() {
        let admission = Admission::default();
        // Returns how many of these concurrent requests start at once.
        let offer = |count| {
            let enter = || {
                admission.enter(
                    "hot",
                    Some(Criticality::Default),
                    Instant::now() + 100 * EPOCH,
                )
            };
            let permits = (0..count).filter_map(|_| enter().now_or_never());
            permits.collect::<Vec<_>>()
        };
        let load = async {
            assert_eq!(offer(64).len(), 64);
            let mut hung = Vec::new();
            for limit in [32, 16, 8, 4, 4] {
                // The probe does not run during this time.
                tokio::time::advance(EPOCH).await;
                tokio::task::yield_now().await;
                let permits = offer(64);
                assert_eq!(permits.len(), limit);
                hung.push(permits);
            }
            let enter = |key| {
                Box::pin(admission.enter(
                    key,
                    Some(Criticality::Default),
                    Instant::now() + 100 * EPOCH,
                ))
            };
            let mut hot = enter("hot");
            let mut other = enter("other");
            assert!((&mut hot).now_or_never().is_none() && (&mut other).now_or_never().is_none());
            hung[4].pop();
            assert!(hot.now_or_never().is_none() && other.now_or_never().is_some());
            sleep(2 * CALM_EPOCHS * EPOCH).await;
            assert_eq!(offer(64).len(), 64);
        };
        tokio::select! {
            biased;
            () = admission.probe() => {}
            () = load => {}
        }
    }
}
