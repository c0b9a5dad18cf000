//! When a lease is asked for, kept, and over. Pure: `now` comes in, by a clock that counts through a suspension.
//!
//! Order of calls: [`Machine::next`] says what to do; [`Machine::answered`] when an answer came, or none in its time. [`Machine::look`] may be
//! called at any moment, by anybody who wants to know whether the lease is still held.
//!
//! All times count from the moment in which the last request that succeeded was *sent*, because whoever grants the lease counts from when it
//! came, which is later:
//!
//! | after | what |
//! |---|---|
//! | a third of the ttl | it is renewed, again and again until that succeeds; a request that takes as long again is given up |
//! | three quarters | it is over for the holder: the last quarter is for stopping the work |
//! | 98 % | it can be somebody else's, by a clock that is 2 % slower |

use std::fmt;
use std::time::Duration;

use treewarden_base::lease::{LeaseError, Token};

/// The longest pause between two requests of somebody who waits.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// Less would be over before it has begun.
pub(super) const TTL_LEAST: Duration = Duration::from_millis(100);

/// Why a lease is no longer held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum End {
    /// It was not renewed in time: whoever grants it could not be asked, or this process did not run.
    NotRenewed,
    /// Somebody else has it, or had it.
    Lost,
}

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotRenewed => "it was not renewed in time",
            Self::Lost => "somebody else got it",
        })
    }
}

/// What to do next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// Ask for the lease, and give up the request when it takes longer than this.
    Ask(Duration),
    /// Nothing for so long.
    Sleep(Duration),
    /// Nothing any more.
    Done,
}

/// What an answer has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    /// Nothing.
    None,
    /// The lease is held from now on.
    Began(Token),
    /// It is held no longer.
    Ended(End),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Waits,
    Holds(Token),
    Ended(End),
}

/// One lease of one holder.
#[derive(Debug)]
pub(super) struct Machine {
    ttl: Duration,
    phase: Phase,
    /// When the last request was sent, and the last one that succeeded.
    asked_at: Duration,
    kept_since: Duration,
    ask_again_at: Duration,
    /// The latest token that was granted, also if it came too late to be of use.
    latest: Option<Token>,
    is_closed: bool,
}

impl Machine {
    /// Waits for the lease.
    pub(super) fn new(ttl: Duration) -> Self {
        Self {
            ttl: ttl.max(TTL_LEAST),
            phase: Phase::Waits,
            asked_at: Duration::ZERO,
            kept_since: Duration::ZERO,
            ask_again_at: Duration::ZERO,
            latest: None,
            is_closed: false,
        }
    }

    /// What is to be done now.
    pub(super) fn next(&mut self, now: Duration) -> Next {
        let request_max = match self.phase {
            _ if self.is_done() => return Next::Done,
            _ if self.ask_again_at > now => return Next::Sleep(self.ask_again_at - now),
            // Whoever waits may have to connect first.
            Phase::Waits | Phase::Ended(_) => self.ttl / 2,
            Phase::Holds(_) => (self.ttl / 3).min(self.ends_at().saturating_sub(now)),
        };
        self.asked_at = now;
        Next::Ask(request_max)
    }

    /// The request that was sent last has this outcome.
    pub(super) fn answered(&mut self, now: Duration, answer: Result<Token, &LeaseError>) -> Change {
        self.latest = answer.ok().or(self.latest);
        if let Some(end) = self.look(now) {
            // Whatever was answered, it came too late.
            return Change::Ended(end);
        }
        match (self.phase, answer) {
            (Phase::Ended(_), _) => Change::None,
            (Phase::Waits, Ok(token)) => match now < self.asked_at + self.usable() {
                true => {
                    self.keep(token);
                    Change::Began(token)
                }
                // Nothing is left of it. Asked again, it begins anew.
                false => Change::None,
            },
            (Phase::Holds(held), Ok(token)) if token == held => {
                self.keep(token);
                Change::None
            }
            (Phase::Holds(_), Ok(_) | Err(LeaseError::Held)) => {
                self.phase = Phase::Ended(End::Lost);
                Change::Ended(End::Lost)
            }
            (Phase::Waits | Phase::Holds(_), Err(_)) => {
                // One that took longer is followed at once.
                self.ask_again_at = self.asked_at + (self.ttl / 16).min(PAUSE_MAX);
                Change::None
            }
        }
    }

    /// Notices that time has passed: why the lease has ended, if that was noticed just now.
    pub(super) fn look(&mut self, now: Duration) -> Option<End> {
        let is_over = matches!(self.phase, Phase::Holds(_)) && now >= self.ends_at();
        is_over.then(|| {
            self.phase = Phase::Ended(End::NotRenewed);
            End::NotRenewed
        })
    }

    /// Whether nothing is to be done any more.
    pub(super) fn is_done(&self) -> bool {
        self.is_closed || self.ended().is_some()
    }

    /// The holder is about to give the lease back: nothing is asked any more.
    pub(super) fn close(&mut self) {
        self.is_closed = true;
    }

    /// Why the lease has ended, if that was noticed.
    pub(super) fn ended(&self) -> Option<End> {
        match self.phase {
            Phase::Ended(end) => Some(end),
            Phase::Waits | Phase::Holds(_) => None,
        }
    }

    /// When the holder has to begin to stop, unless the lease is renewed before.
    pub(super) fn ends_at(&self) -> Duration {
        self.kept_since + self.usable()
    }

    /// From when on the lease can be somebody else's, unless it is renewed before.
    pub(super) fn lapses_at(&self) -> Duration {
        match self.phase {
            Phase::Ended(End::Lost) => Duration::ZERO,
            _ => self.kept_since + (self.ttl - self.ttl / 50),
        }
    }

    /// The token to give back.
    pub(super) fn latest(&self) -> Option<Token> {
        self.latest
    }

    fn usable(&self) -> Duration {
        self.ttl - self.ttl / 4
    }

    fn keep(&mut self, token: Token) {
        self.phase = Phase::Holds(token);
        self.kept_since = self.asked_at;
        self.ask_again_at = self.asked_at + self.ttl / 3;
    }
}
