//! [`Expiry`]: the time until which a session is certainly valid, readable from any thread.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use treewarden_base::clock::unbroken;
use treewarden_entities::internal::Session;

const EXPIRED: u64 = 0;

/// The deadline of one session, in nanoseconds of a clock that also counts pauses and suspensions.
///
/// Expiry is final. A reader that finds the deadline in the past records that, so a renewal that
/// was delayed cannot revive a session under which messages were already held back.
///
/// The default has expired.
#[derive(Debug, Default)]
pub(crate) struct Expiry(AtomicU64);

impl Expiry {
    /// Starts a session that is valid for the time that `left` returns.
    pub(crate) fn new(left: impl FnOnce() -> Duration) -> Self {
        Self(AtomicU64::new(deadline(left)))
    }

    /// Moves the deadline, unless the session has expired. Returns whether it is still valid.
    pub(crate) fn renew(&self, left: impl FnOnce() -> Duration) -> bool {
        let deadline = deadline(left);
        let renew = |old| (old != EXPIRED).then_some(deadline);
        self.0
            .fetch_update(Ordering::AcqRel, Ordering::Acquire, renew)
            .is_ok()
            && self.is_valid()
    }
}

impl Session for Expiry {
    #[inline]
    fn is_valid(&self) -> bool {
        let now = nanoseconds(unbroken());
        let expire = |deadline| (deadline <= now).then_some(EXPIRED);
        self.0
            .fetch_update(Ordering::AcqRel, Ordering::Acquire, expire)
            .is_err()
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

    #[test]
    fn a_late_renewal_does_not_revive_an_expired_session() {
        let expiry = Expiry::new(|| DAY);
        assert!(expiry.is_valid() && expiry.renew(|| DAY));
        assert!(!expiry.renew(|| Duration::ZERO));
        assert!(!expiry.renew(|| DAY) && !expiry.is_valid());
    }
}
