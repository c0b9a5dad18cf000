//! Decides when a session is requested and when it has ended. Sans-I/O. The times come from a clock
//! that keeps counting while the machine is suspended.

#[cfg(test)]
mod exhaustive;

use std::time::Duration;

use treewarden_base::lease::{LeaseError, Token};
use treewarden_persistence::storage::cluster_table::EVICTION_SILENCE;

/// The time between two renewals of a session that can be evicted.
const EVICTABLE_INTERVAL: Duration = Duration::from_millis(100);
/// How long after a successful request was sent its session cannot be evicted. The margin allows
/// for a clock that is 3% slower than that of the database.
const CONFIRMED_FOR: Duration = EVICTION_SILENCE.saturating_sub(Duration::from_millis(10));

/// The next step of the driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// Request the lease, with this timeout.
    Ask(Duration),
    /// Wait for this long.
    Sleep(Duration),
}

/// A change of the session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    None,
    /// The node has a session now.
    Began(Token),
    /// The session has ended.
    Ended,
}

#[derive(Debug)]
#[cfg_attr(test, derive(Clone, PartialEq, Eq, Hash))]
pub(crate) struct Machine {
    ttl: Duration,
    /// The time between two successful renewals.
    interval: Duration,
    is_evictable: bool,
    /// The time after which a renewal without a response is repeated.
    renewal_timeout: Duration,
    /// The token, and when the last request that succeeded was sent.
    has: Option<(Token, Duration)>,
    /// The [extension](Self::extend) of the last request that succeeded.
    granted_extension: Duration,
    asked_at: Duration,
    asked_extension: Duration,
    ask_at: Duration,
}

impl Machine {
    pub(crate) fn new(ttl: Duration) -> Self {
        Self {
            ttl,
            interval: ttl / 8,
            is_evictable: false,
            renewal_timeout: ttl / 3,
            has: None,
            granted_extension: Duration::ZERO,
            asked_at: Duration::ZERO,
            asked_extension: Duration::ZERO,
            ask_at: Duration::ZERO,
        }
    }

    /// Lets a renewal take as long as the session lasts. It suits a provider that sends requests in
    /// order on one connection, where a repeated request would only wait behind the slow one.
    pub(crate) fn wait_for_slow_renewals(&mut self) {
        self.renewal_timeout = self.ttl;
    }

    /// Follows the rules for a session that the provider may end after a short silence.
    pub(crate) fn allow_eviction(&mut self) {
        self.is_evictable = true;
        self.interval = self.interval.min(EVICTABLE_INTERVAL);
    }

    /// Returns the time before which the session was certainly not evicted, or `None` if it cannot
    /// be. A handler that has started earlier may reply, even if that time has passed.
    pub(crate) fn confirmed_until(&self) -> Option<Duration> {
        // The extension has the same margin for a slow clock.
        let span = CONFIRMED_FOR + self.granted_extension - self.granted_extension / 30;
        let until = self.has.map_or(Duration::ZERO, |(_, since)| since + span);
        self.is_evictable.then_some(until)
    }

    /// Returns the TTL for the request that [`next`](Self::next) has just demanded.
    ///
    /// An eviction cuts off only a fixed part of a lease, so a renewal with a longer TTL postpones
    /// it by `extension`. The node's own deadlines do not change.
    pub(crate) fn extend(&mut self, extension: Duration) -> Duration {
        if self.is_evictable && self.has.is_some() {
            self.asked_extension = extension;
        }
        self.ttl + self.asked_extension
    }

    pub(crate) fn next(&mut self, now: Duration) -> Next {
        if self.ask_at > now {
            return Next::Sleep(self.ask_at - now);
        }
        self.asked_at = now;
        self.asked_extension = Duration::ZERO;
        Next::Ask(match self.has {
            // The first request may have to connect first.
            None => self.ttl / 2,
            Some((_, since)) => {
                let left = (since + self.usable()).saturating_sub(now);
                left.min(self.renewal_timeout).max(Duration::from_millis(1))
            }
        })
    }

    /// Takes the outcome of the latest request. `None` means that it timed out.
    pub(crate) fn answered(
        &mut self,
        now: Duration,
        answer: Option<Result<Token, LeaseError>>,
    ) -> Change {
        if self.check(now) == Change::Ended {
            return Change::Ended;
        }
        match (self.has, answer) {
            (None, Some(Ok(token))) if now < self.asked_at + self.usable() => {
                self.keep(token);
                Change::Began(token)
            }
            (Some((had, _)), Some(Ok(token))) if had == token => {
                self.keep(token);
                Change::None
            }
            // The lease has expired, and has had another holder since.
            (Some(_), Some(Ok(_) | Err(LeaseError::Held))) => {
                self.has = None;
                Change::Ended
            }
            _ => {
                self.ask_at = self.asked_at + self.interval / 3;
                Change::None
            }
        }
    }

    /// Checks whether the session has ended by `now`.
    pub(crate) fn check(&mut self, now: Duration) -> Change {
        match self.has {
            Some((_, since)) if now >= since + self.usable() => Change::Ended,
            _ => Change::None,
        }
    }

    /// Returns the earliest time at which other nodes can consider the session expired.
    pub(crate) fn lapses_at(&self) -> Duration {
        let lapse = |(_, since)| since + self.ttl - self.ttl / 50;
        self.has.map_or(Duration::ZERO, lapse)
    }

    fn usable(&self) -> Duration {
        self.ttl - self.ttl / 8
    }

    fn keep(&mut self, token: Token) {
        self.has = Some((token, self.asked_at));
        self.granted_extension = self.asked_extension;
        self.ask_at = self.asked_at + self.interval;
    }
}

/// How long the last two successful requests have taken.
#[derive(Default)]
pub(crate) struct Latencies([Duration; 2]);

impl Latencies {
    pub(crate) fn record(&mut self, latency: Duration) {
        self.0 = [self.0[1], latency];
    }

    /// Returns the [extension](Machine::extend) with which a renewal confirms the session until the
    /// next one has been answered, so that no reply waits. It is zero on a quick database.
    pub(crate) fn extension(&self, ttl: Duration) -> Duration {
        // An extension also delays a failover. A single stall therefore causes none, and it covers
        // only the latencies with which a session can be kept.
        let latency = self.0[0].min(self.0[1]).min(ttl / 3);
        (2 * latency + latency / 4).saturating_sub(CONFIRMED_FOR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TTL: Duration = Duration::from_millis(2400);

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    fn with_session() -> Machine {
        let mut machine = Machine::new(TTL);
        assert_eq!(machine.next(ms(1000)), Next::Ask(TTL / 2));
        let began = machine.answered(ms(1050), Some(Ok(Token(7))));
        assert_eq!(began, Change::Began(Token(7)));
        machine
    }

    #[test]
    fn session_renews_after_an_eighth_of_the_ttl_from_the_request() {
        let mut machine = with_session();
        assert_eq!(machine.next(ms(1050)), Next::Sleep(ms(250)));
        assert_eq!(machine.next(ms(1300)), Next::Ask(ms(800)));
        assert_eq!(machine.answered(ms(1400), Some(Ok(Token(7)))), Change::None);
        assert_eq!(machine.check(ms(3399)), Change::None);
        assert_eq!(machine.check(ms(3400)), Change::Ended);
        assert_eq!(machine.lapses_at(), ms(1300 + 2352));
    }

    #[test]
    fn session_outlasts_an_election_of_the_store() {
        let mut machine = with_session();
        let away = || {
            let why = "no leader".into();
            Some(Err(LeaseError::Unavailable { why }))
        };
        let mut now = ms(1300);
        while now < ms(2900) {
            match machine.next(now) {
                Next::Ask(_) => assert_eq!(machine.answered(now, away()), Change::None),
                Next::Sleep(time) => now += time,
            }
        }
        machine.next(now + ms(100));
        assert_eq!(
            machine.answered(now + ms(100), Some(Ok(Token(7)))),
            Change::None
        );
        assert_eq!(machine.check(ms(4900)), Change::None);
    }

    #[test]
    fn session_ends_if_its_lease_had_another_holder() {
        for answer in [Ok(Token(8)), Err(LeaseError::Held)] {
            let mut machine = with_session();
            machine.next(ms(1300));
            assert_eq!(machine.answered(ms(1310), Some(answer)), Change::Ended);
            assert_eq!(machine.lapses_at(), Duration::ZERO);
        }
    }

    #[test]
    fn only_lasting_slowness_extends_a_renewal() {
        let mut latencies = Latencies::default();
        let extensions = [100, 100, 2000, 400, 2000, 2000, 100].map(|latency| {
            latencies.record(ms(latency));
            latencies.extension(TTL).as_millis()
        });
        assert_eq!(extensions, [0, 0, 0, 610, 610, 1510, 0]);
    }

    #[test]
    fn late_grant_starts_no_session() {
        let mut machine = Machine::new(TTL);
        machine.next(ms(0));
        assert_eq!(machine.answered(ms(2100), Some(Ok(Token(7)))), Change::None);
        assert!(matches!(machine.next(ms(2100)), Next::Ask(_)));
    }
}
