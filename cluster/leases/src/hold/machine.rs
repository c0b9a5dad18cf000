//! A sans-I/O state machine that decides when to request, renew and give up a lease.
//!
//! The driver calls [`Machine::next`] for a command, and [`Machine::answered`] with each response
//! or timeout. [`Machine::look`] can be called at any time. `now` comes from a clock that keeps
//! counting while the machine is suspended.
//!
//! All times count from when the last successful request was *sent*. The provider counts from when
//! it arrived, which is later.
//!
//! | Elapsed part of the TTL | Decision |
//! |---|---|
//! | One third | Renew until that succeeds. Each request times out after another third. |
//! | Three quarters | The holder must stop. |
//! | 98% | Another owner can acquire the lease, if this clock is 2% slow. |
//!
//! The table shows the defaults. After `await_slow_requests`, renewal starts at one quarter, the
//! holder must stop at 95%, and a renewal times out only then.
//!
//! A response after the end of the lease cannot revive it, but its token is saved for the release.

use std::fmt;
use std::time::Duration;

use treewarden_base::lease::{LeaseError, Token};

/// The longest pause between two requests.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// A shorter lease would expire before it could be used.
pub(super) const TTL_LEAST: Duration = Duration::from_millis(100);

/// The reason why a lease is no longer held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum End {
    /// The lease was not renewed in time, because the provider was unavailable or this process was
    /// paused.
    NotRenewed,
    /// Another owner holds the lease, or has held it since the last renewal.
    Lost,
}

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotRenewed => "it was not renewed in time",
            Self::Lost => "another owner acquired it",
        })
    }
}

/// The next command for the driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// Request the lease with this timeout.
    Ask(Duration),
    /// Wait for this long.
    Sleep(Duration),
    /// Stop.
    Done,
}

/// The effect of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    /// Nothing.
    None,
    /// The lease is held from now on.
    Began(Token),
    /// The lease is no longer held.
    Ended(End),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Waits,
    Holds(Token),
    Ended(End),
}

/// The times of a lease, each from the moment at which a request is sent.
#[derive(Debug)]
struct Timing {
    first_timeout: Duration,
    /// A later grant is renewed before it is used.
    granted_within: Duration,
    renew_after: Duration,
    renewal_timeout: Duration,
    usable: Duration,
}

/// The state of one lease for one holder.
#[derive(Debug)]
pub(super) struct Machine {
    ttl: Duration,
    timing: Timing,
    phase: Phase,
    /// When the last request was sent. `kept_since` is the same for the last successful request.
    asked_at: Duration,
    kept_since: Duration,
    ask_again_at: Duration,
    /// The latest granted token, even if the grant arrived too late to be used.
    latest: Option<Token>,
    is_closed: bool,
}

impl Machine {
    /// Creates a machine that is waiting for the lease.
    pub(super) fn new(ttl: Duration) -> Self {
        let ttl = ttl.max(TTL_LEAST);
        let usable = ttl - ttl / 4;
        Self {
            ttl,
            timing: Timing {
                // The first request may have to connect.
                first_timeout: ttl / 2,
                granted_within: usable,
                renew_after: ttl / 3,
                renewal_timeout: ttl / 3,
                usable,
            },
            phase: Phase::Waits,
            asked_at: Duration::ZERO,
            kept_since: Duration::ZERO,
            ask_again_at: Duration::ZERO,
            latest: None,
            is_closed: false,
        }
    }

    /// Keeps the lease while each request takes up to nearly half of the TTL.
    pub(super) fn await_slow_requests(&mut self) {
        let usable = self.ttl - self.ttl / 20;
        self.timing = Timing {
            first_timeout: usable,
            granted_within: usable / 2,
            renew_after: self.ttl / 4,
            renewal_timeout: usable,
            usable,
        };
    }

    /// Returns the next command.
    pub(super) fn next(&mut self, now: Duration) -> Next {
        let request_max = match self.phase {
            _ if self.is_done() => return Next::Done,
            _ if self.ask_again_at > now => return Next::Sleep(self.ask_again_at - now),
            Phase::Waits | Phase::Ended(_) => self.timing.first_timeout,
            Phase::Holds(_) => self
                .timing
                .renewal_timeout
                .min(self.ends_at().saturating_sub(now)),
        };
        self.asked_at = now;
        Next::Ask(request_max)
    }

    /// Handles the outcome of the last request.
    pub(super) fn answered(&mut self, now: Duration, answer: Result<Token, &LeaseError>) -> Change {
        self.latest = answer.ok().or(self.latest);
        if let Some(end) = self.look(now) {
            // The lease has already ended, so the response is irrelevant.
            return Change::Ended(end);
        }

        match (self.phase, answer) {
            // An earlier call of `look` has detected and reported the end.
            (Phase::Ended(_), _) => Change::None,
            (Phase::Waits, Ok(token)) => {
                if now < self.asked_at + self.timing.granted_within {
                    self.keep(token);
                    Change::Began(token)
                } else {
                    // The grant has too little time left. The next request renews it.
                    Change::None
                }
            }
            (Phase::Holds(held), Ok(token)) if token == held => {
                self.keep(token);
                Change::None
            }

            // A different token is a new grant, so another owner may have held the lease in
            // between.
            (Phase::Holds(_), Ok(_) | Err(LeaseError::Held)) => {
                self.phase = Phase::Ended(End::Lost);
                Change::Ended(End::Lost)
            }

            (Phase::Waits | Phase::Holds(_), Err(_)) => {
                // A failed renewal does not end the lease; only `look` does, when its time is up. A
                // request that took longer than the pause is retried immediately.
                self.ask_again_at = self.asked_at + (self.ttl / 16).min(PAUSE_MAX);
                Change::None
            }
        }
    }

    /// Checks the clock. Returns the reason if this call finds that the lease has ended.
    pub(super) fn look(&mut self, now: Duration) -> Option<End> {
        let is_over = matches!(self.phase, Phase::Holds(_)) && now >= self.ends_at();
        is_over.then(|| {
            self.phase = Phase::Ended(End::NotRenewed);
            End::NotRenewed
        })
    }

    /// Returns whether the machine sends no more requests.
    pub(super) fn is_done(&self) -> bool {
        self.is_closed || self.ended().is_some()
    }

    /// Stops all requests, because the holder is about to release the lease.
    pub(super) fn close(&mut self) {
        self.is_closed = true;
    }

    /// Returns why the lease has ended, if its end has been detected.
    pub(super) fn ended(&self) -> Option<End> {
        match self.phase {
            Phase::Ended(end) => Some(end),
            Phase::Waits | Phase::Holds(_) => None,
        }
    }

    /// Returns when the holder must start to stop its work, unless the lease is renewed first.
    pub(super) fn ends_at(&self) -> Duration {
        self.kept_since + self.timing.usable
    }

    /// Returns when another owner can acquire the lease, unless it is renewed first.
    pub(super) fn lapses_at(&self) -> Duration {
        match self.phase {
            Phase::Ended(End::Lost) => Duration::ZERO,
            _ => self.kept_since + (self.ttl - self.ttl / 50),
        }
    }

    /// Returns the token to release.
    pub(super) fn latest(&self) -> Option<Token> {
        self.latest
    }

    fn keep(&mut self, token: Token) {
        self.phase = Phase::Holds(token);
        self.kept_since = self.asked_at;
        self.ask_again_at = self.asked_at + self.timing.renew_after;
    }
}
