//! [`Expiry`]: the time until which a session is certainly valid, readable from any thread.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::oneshot;
use treewarden_base::clock::unbroken;
use treewarden_base::sync::MutexExt;
use treewarden_entities::internal::{OnConfirmed, Session};

const EXPIRED: u64 = 0;

/// The deadline of one session, in nanoseconds of a clock that also counts pauses and suspensions.
///
/// Expiry is final. A reader that finds the deadline in the past records that, so a renewal that
/// was delayed cannot revive a session under which messages were already held back.
///
/// The default has expired.
#[derive(Default)]
pub(crate) struct Expiry {
    deadline: AtomicU64,
    is_evictable: bool,
    /// The session was not evicted before this time. It changes under the lock of `waiting`.
    confirmed_until: AtomicU64,
    /// The replies that need a later confirmation. It is `None` once the renewals have stopped.
    waiting: Mutex<Option<Vec<Waiting>>>,
}

struct Waiting {
    started: u64,
    then: OnConfirmed,
}

/// The expiry of a session that is being renewed. Dropping it fails the waiting replies.
pub(super) struct Renewed(pub(super) Arc<Expiry>);

impl Drop for Renewed {
    fn drop(&mut self) {
        let waiting = self.0.waiting.locked().take();
        for reply in waiting.unwrap_or_default() {
            (reply.then)(false);
        }
    }
}

impl Expiry {
    /// Starts a session that is valid for the time that `left` returns.
    pub(crate) fn new(left: impl FnOnce() -> Duration, is_evictable: bool) -> Self {
        Self {
            deadline: AtomicU64::new(deadline(left)),
            is_evictable,
            confirmed_until: AtomicU64::new(0),
            waiting: Mutex::new(Some(Vec::new())),
        }
    }

    /// Releases the replies of the handlers that start before this time of the [`unbroken`] clock.
    pub(super) fn confirm_until(&self, until: Duration) {
        let until = nanoseconds(until);
        let mut confirmed = Vec::new();
        if let Some(waiting) = &mut *self.waiting.locked() {
            self.confirmed_until.store(until, Ordering::Release);
            confirmed.extend(waiting.extract_if(.., |reply| reply.started < until));
        }

        for reply in confirmed {
            (reply.then)(self.is_valid());
        }
    }

    /// Returns whether the node has the session at the time of this call. The result may have to
    /// wait for a renewal.
    pub(crate) fn is_held(&self) -> impl Future<Output = bool> + use<> {
        let (send, confirmed) = oneshot::channel();
        let then = move |is_held| _ = send.send(is_held);
        match self.unconfirmed_now() {
            Some(now) => self.when_confirmed(now, Box::new(then)),
            None => then(self.is_valid()),
        }
        async move { confirmed.await.unwrap_or(false) }
    }

    /// Moves the deadline, unless the session has expired. Returns whether it is still valid.
    pub(crate) fn renew(&self, left: impl FnOnce() -> Duration) -> bool {
        let deadline = deadline(left);
        let renew = |old| (old != EXPIRED).then_some(deadline);
        self.deadline
            .try_update(Ordering::AcqRel, Ordering::Acquire, renew)
            .is_ok()
            && self.is_valid()
    }
}

impl Session for Expiry {
    #[inline]
    fn is_valid(&self) -> bool {
        let now = nanoseconds(unbroken());
        let expire = |deadline| (deadline <= now).then_some(EXPIRED);
        self.deadline
            .try_update(Ordering::AcqRel, Ordering::Acquire, expire)
            .is_err()
    }

    #[inline]
    fn unconfirmed_now(&self) -> Option<u64> {
        let now = self.is_evictable.then(|| nanoseconds(unbroken()))?;
        (now >= self.confirmed_until.load(Ordering::Acquire)).then_some(now)
    }

    fn when_confirmed(&self, started: u64, then: OnConfirmed) {
        let mut waiting = self.waiting.locked();
        let is_confirmed = started < self.confirmed_until.load(Ordering::Acquire);
        if !is_confirmed && let Some(waiting) = &mut *waiting {
            return waiting.push(Waiting { started, then });
        }

        drop(waiting);
        then(is_confirmed && self.is_valid());
    }
}

/// The clock is read before `left`, so a pause between the two makes the deadline earlier.
fn deadline(left: impl FnOnce() -> Duration) -> u64 {
    let now = unbroken();
    nanoseconds(now.saturating_add(left()))
}

#[inline]
fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: Duration = Duration::from_secs(86_400);

    #[tokio::test]
    async fn reply_waits_for_a_renewal_that_covers_its_start() {
        let expiry = Arc::new(Expiry::new(|| DAY, true));
        let renewed = Renewed(expiry.clone());
        let covered = expiry.is_held();
        let until = unbroken() + Duration::from_nanos(1);
        while unbroken() < until {}
        let later = expiry.is_held();

        expiry.confirm_until(until);
        assert!(covered.await);
        drop(renewed);
        assert!(!later.await && !expiry.is_held().await);
    }

    #[test]
    fn a_late_renewal_does_not_revive_an_expired_session() {
        let expiry = Expiry::new(|| DAY, false);
        assert!(expiry.is_valid() && expiry.renew(|| DAY));
        assert!(!expiry.renew(|| Duration::ZERO));
        assert!(!expiry.renew(|| DAY) && !expiry.is_valid());
    }
}
