//! The logic that all server-backed providers share.
//!
//! A [`Server`] handles single attempts, and [`Provider`] turns it into a
//! [`Lease`](treewarden_base::lease::Lease) with these rules:
//!
//! - A request ends within a third of the TTL, so a holder has time for another one. Transient
//!   failures are retried until then.
//! - The error is [`Unknown`](LeaseError::Unknown) if the lease may have been granted, and
//!   [`Unavailable`](LeaseError::Unavailable) only if it certainly was not.
//! - A release with an unknown outcome is repeated before the same owner acquires the lease again,
//!   so that it cannot arrive late and end the new grant.
//! - A token that is lower than an earlier one shows that the server was restored from a backup. It
//!   is never reported as a grant.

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

/// The timeout for a release, including retries. After it, the lease expires instead.
const RELEASE_MAX: Duration = Duration::from_secs(5);
/// The timeout for each request of a release.
pub(crate) const RELEASE_EACH: Duration = Duration::from_millis(2500);
const PAUSE: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The default offset that turns a server's revision numbers into fencing tokens.
///
/// It exceeds the wall-clock time in milliseconds until the year 2039, because a resource may have
/// seen such timestamps as epochs.
pub const TOKENS_FROM: u64 = 1 << 41;

/// Makes single attempts. Its futures are dropped when they time out.
pub(crate) trait Server: Debug + Send + Sync {
    /// Acquires or renews a lease.
    fn acquire(&self, ask: &Ask<'_>) -> impl Future<Output = Result<Token, Failure>> + Send;

    /// Releases a lease if this owner holds it with this token. It is idempotent.
    fn release(
        &self,
        name: &str,
        owner: &str,
        token: Token,
    ) -> impl Future<Output = Result<(), Failure>> + Send;
}

/// Adds validation, timeouts and retries to a server.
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
        let name = ask.name;
        let owner = ask.owner;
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
        // A release has no TTL, so any valid one will do.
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
        let name = ask.name;
        let highest = ask.highest;
        self.remembered.locked().see(name, token);
        if token >= highest {
            Ok(token)
        } else {
            Err(LeaseError::Unavailable {
                why: format!(
                    "the server granted token {token} for {name:?} after {highest}, so it was restored from an older state; \
                     raise its tokens with tokens_from"
                ),
            })
        }
    }
}

/// Retries until an attempt succeeds, fails permanently, or the deadline passes.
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

    /// Returns the final result, or waits and returns `None` if the caller should retry.
    async fn outcome<T>(
        &mut self,
        attempt: Result<Result<T, Failure>, Elapsed>,
    ) -> Option<Result<T, Failure>> {
        let Ok(outcome) = attempt else {
            let silence = format!("no answer within {:?}", self.time);
            return Some(Err(Failure::Lasting(match self.last.take() {
                Some(last) => format!("{silence}; the last error was: {last}"),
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

/// Implements [`Lease`](treewarden_base::lease::Lease) for a type with a [`Provider`] in its field
/// `provider`.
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
