//! What all providers that ask a server have in common.
//!
//! A [`Server`] answers single requests; [`Provider`] makes a [`Lease`](treewarden_base::lease::Lease) of it. Its rules:
//!
//! - Each request ends within a third of the ttl, so whoever keeps a lease has time for another try. Passing troubles are tried again until then.
//! - What may have been granted is [`Unknown`](LeaseError::Unknown); only what certainly was not is [`Unavailable`](LeaseError::Unavailable).
//! - A release whose outcome nobody knows is made again before the same owner takes the lease anew. So none arrives late and ends the new one.
//! - A server whose tokens fall has been restored from an older state. Nobody is told that he has such a lease.
//!
//! | file | subject |
//! |---|---|
//! | `ask` | one request, and why it came to nothing |
//! | `exchange` | servers whose leases take several requests each |
//! | `remembered` | what a provider remembers of leases |

mod ask;
#[cfg(any(feature = "http", feature = "zookeeper"))]
mod exchange;
mod remembered;
#[cfg(test)]
mod tests;

use std::fmt::Debug;
use std::sync::Mutex;
use std::time::Duration;

use tokio::time::error::Elapsed;
use tokio::time::{Instant, sleep, timeout_at};
use treewarden_base::backoff;
use treewarden_base::lease::{LeaseError, Token};
use treewarden_base::sync::MutexExt;

#[cfg(feature = "http")]
pub(crate) use ask::seconds;
pub(crate) use ask::{Ask, Failure};
#[cfg(any(feature = "http", feature = "zookeeper"))]
pub(crate) use exchange::{Exchange, give_back};
use remembered::Remembered;

use crate::limits;

/// Nobody waits longer for a lease to be given back: it ends by itself.
const RELEASE_MAX: Duration = Duration::from_secs(5);
/// The same for a single request.
pub(crate) const RELEASE_EACH: Duration = Duration::from_millis(2500);
const PAUSE: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The tokens of servers that count from 1 begin above this number.
///
/// It is greater than any wall clock in milliseconds until the year 2039, because resources may have seen such epochs before.
pub const TOKENS_FROM: u64 = 1 << 41;

/// Grants leases, one request at a time. What it does is dropped when it takes too long.
pub(crate) trait Server: Debug + Send + Sync {
    /// Takes or keeps a lease.
    fn acquire(&self, ask: &Ask<'_>) -> impl Future<Output = Result<Token, Failure>> + Send;

    /// Gives a lease back if this owner has it with this token. Safe to do again.
    fn release(
        &self,
        name: &str,
        owner: &str,
        token: Token,
    ) -> impl Future<Output = Result<(), Failure>> + Send;
}

/// A server, with what makes it a lease.
#[derive(Debug)]
pub(crate) struct Provider<S> {
    pub(crate) server: S,
    remembered: Mutex<Remembered>,
    check_ttl: fn(Duration) -> Result<(), String>,
}

impl<S: Server> Provider<S> {
    pub(crate) fn new(server: S) -> Self {
        Self {
            server,
            remembered: Mutex::default(),
            check_ttl: |_| Ok(()),
        }
    }

    /// Refuses the TTLs that `check_ttl` rejects, before any request is sent.
    #[cfg(feature = "consul")]
    pub(crate) fn checking_ttl(self, check_ttl: fn(Duration) -> Result<(), String>) -> Self {
        Self { check_ttl, ..self }
    }

    pub(crate) async fn acquire(
        &self,
        name: &str,
        owner: &str,
        ttl: Duration,
    ) -> Result<Token, LeaseError> {
        let checked = (self.check_ttl)(ttl).and_then(|()| limits::check(name, owner, ttl));
        checked.map_err(|why| LeaseError::Unavailable { why })?;
        let ask = Ask::new(name, owner, ttl, self.remembered.locked().highest(name));
        let mut tries = Tries::new(ask.time());
        let outcome = loop {
            let attempt = timeout_at(tries.end, self.try_acquire(&ask)).await;
            if let Some(outcome) = tries.outcome(attempt).await {
                break outcome;
            }
        };
        match outcome {
            Ok(token) => self.check_risen(&ask, token),
            Err(failure) => Err(ask.explain(failure)),
        }
    }

    async fn try_acquire(&self, ask: &Ask<'_>) -> Result<Token, Failure> {
        let (name, owner) = (ask.name, ask.owner);
        let unfinished = self.remembered.locked().unfinished(name, owner);
        if let Some(token) = unfinished {
            self.server.release(name, owner, token).await?;
            self.remembered.locked().finish(name, owner);
        }
        self.server.acquire(ask).await
    }

    pub(crate) async fn release(
        &self,
        name: &str,
        owner: &str,
        token: Token,
    ) -> Result<(), LeaseError> {
        // The longest ttl: it is not asked for here.
        let checked = limits::check(name, owner, limits::TTL_MAX);
        checked.map_err(|why| LeaseError::Unavailable { why })?;
        self.remembered.locked().begin(name, owner, token);
        let mut tries = Tries::new(RELEASE_MAX);
        let outcome = loop {
            let attempt = timeout_at(tries.end, self.server.release(name, owner, token)).await;
            if let Some(outcome) = tries.outcome(attempt).await {
                break outcome;
            }
        };
        match outcome {
            Ok(()) => {
                self.remembered.locked().finish(name, owner);
                Ok(())
            }
            Err(failure) => Err(LeaseError::Unknown {
                why: failure.text(),
            }),
        }
    }

    fn check_risen(&self, ask: &Ask<'_>, token: Token) -> Result<Token, LeaseError> {
        let (name, highest) = (ask.name, ask.highest);
        self.remembered.locked().see(name, token);
        match token >= highest {
            true => Ok(token),
            false => Err(LeaseError::Unavailable {
                why: format!(
                    "the server gave the token {token} for {name:?} after {highest}, so it was restored from an older state; \
                     raise its tokens with tokens_from"
                ),
            }),
        }
    }
}

/// Attempts until one succeeds, fails for good, or the time is over.
struct Tries {
    time: Duration,
    end: Instant,
    failures: u32,
    last: Option<String>,
}

impl Tries {
    fn new(time: Duration) -> Self {
        Self {
            time,
            end: Instant::now() + time,
            failures: 0,
            last: None,
        }
    }

    /// `None`, after a pause: try again.
    async fn outcome<T>(
        &mut self,
        attempt: Result<Result<T, Failure>, Elapsed>,
    ) -> Option<Result<T, Failure>> {
        let Ok(outcome) = attempt else {
            let silence = format!("no answer within {:?}", self.time);
            return Some(Err(Failure::Lasting(match self.last.take() {
                Some(last) => format!("{silence}; before that: {last}"),
                None => silence,
            })));
        };
        let Err(Failure::Passing { why, after }) = outcome else {
            return Some(outcome);
        };
        self.failures += 1;
        let pause = after.max(backoff::grown(PAUSE, PAUSE_MAX, 2.0, self.failures));
        if Instant::now() + pause >= self.end {
            return Some(Err(Failure::Lasting(why)));
        }
        self.last = Some(why);
        sleep(pause).await;
        None
    }
}

/// Implements [`Lease`](treewarden_base::lease::Lease) for a type with a [`Provider`] in its field `provider`.
macro_rules! impl_lease {
    ($name:ty) => {
        impl treewarden_base::lease::Lease for $name {
            fn acquire<'l>(
                &'l self,
                name: &'l str,
                owner: &'l str,
                ttl: std::time::Duration,
            ) -> treewarden_base::lease::LeaseFuture<'l, treewarden_base::lease::Token> {
                Box::pin(self.provider.acquire(name, owner, ttl))
            }

            fn release<'l>(
                &'l self,
                name: &'l str,
                owner: &'l str,
                token: treewarden_base::lease::Token,
            ) -> treewarden_base::lease::LeaseFuture<'l, ()> {
                Box::pin(self.provider.release(name, owner, token))
            }
        }
    };
}
pub(crate) use impl_lease;
