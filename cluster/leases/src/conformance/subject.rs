//! The interface between the suite and a provider.

use std::future::ready;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::lease::{Lease, LeaseError, Token};
use treewarden_base::random::fresh_seed;

use crate::limits::TTL_MAX;

/// A boxed future.
type Coming<'s, T> = Pin<Box<dyn Future<Output = T> + Send + 's>>;

/// A provider under test.
pub trait Subject: Sync {
    /// Creates an independent client of the same server, as a separate process would.
    fn client(&self) -> Arc<dyn Lease>;

    /// Returns a short TTL that the server grants unchanged. The suite waits for it several times.
    fn ttl(&self) -> Duration;

    /// Returns the longest TTL that the provider grants. It must refuse longer ones.
    ///
    /// The default is [`TTL_MAX`]. It should be at least six times [`ttl`](Self::ttl).
    fn ttl_max(&self) -> Duration {
        TTL_MAX
    }

    /// Returns how long an expired lease may remain unavailable to others. The default is zero.
    fn slack(&self) -> Duration {
        Duration::ZERO
    }

    /// Lets `time` pass. The default implementation sleeps.
    fn pass(&self, time: Duration) -> Coming<'_, ()> {
        Box::pin(tokio::time::sleep(time))
    }

    /// Returns whether [`pass`](Self::pass) advances a clock that all cases share.
    fn is_clock_moved(&self) -> bool {
        false
    }

    /// Crashes the server, or starts it again.
    ///
    /// The default implementation returns `false` for "not supported", which skips the cases that
    /// need it.
    fn set_running(&self, _is_running: bool) -> Coming<'_, bool> {
        Box::pin(ready(false))
    }

    /// Deletes a lease from the server, as an operator could.
    ///
    /// The default implementation returns `false` for "not supported", which skips the case that
    /// needs it.
    fn delete<'s>(&'s self, _name: &'s str) -> Coming<'s, bool> {
        Box::pin(ready(false))
    }
}

/// The case is inconclusive, because a lease may have expired while it ran.
#[derive(Debug)]
pub(super) struct TooSlow;

/// The context of one run of a case.
pub(super) struct Bench<'s> {
    pub(super) subject: &'s dyn Subject,
    pub(super) ttl: Duration,
    id: u64,
}

/// A process that requests leases: a client and its owner name.
pub(super) struct Asker {
    pub(super) client: Arc<dyn Lease>,
    pub(super) owner: String,
}

/// A lease that was granted.
#[derive(Clone, Copy, Debug)]
pub(super) struct Grant {
    pub(super) token: Token,
    /// When the request was sent.
    pub(super) since: Instant,
}

/// The maximum number of retries of a failed request.
const RETRIES_MAX: u32 = 200;
const PAUSE: Duration = Duration::from_millis(100);

impl<'s> Bench<'s> {
    pub(super) fn new(subject: &'s dyn Subject, ttl: Duration) -> Self {
        let id = fresh_seed();
        let ttl = ttl.min(subject.ttl_max());
        Self { subject, ttl, id }
    }

    /// Returns a TTL that outlasts a case.
    pub(super) fn long_ttl(&self) -> Duration {
        (60 * self.ttl).min(self.subject.ttl_max())
    }

    /// Returns a lease name that is unique to this case.
    pub(super) fn name(&self, name: &str) -> String {
        format!("conformance/{:x}/{name}", self.id)
    }

    pub(super) fn asker(&self, owner: &str) -> Asker {
        let client = self.subject.client();
        let owner = owner.to_owned();
        Asker { client, owner }
    }

    /// Retries until there is a response. Returns `None` if another owner holds the lease.
    pub(super) async fn ask(&self, asker: &Asker, name: &str, ttl: Duration) -> Option<Grant> {
        for _ in 0..RETRIES_MAX {
            let since = Instant::now();
            match asker.client.acquire(name, &asker.owner, ttl).await {
                Ok(token) => return Some(Grant { token, since }),
                Err(LeaseError::Held) => return None,
                Err(_) => self.subject.pass(PAUSE).await,
            }
        }
        let last = asker.client.acquire(name, &asker.owner, ttl).await;
        panic!("{} got no response for {name:?}: {last:?}", asker.owner);
    }

    /// Acquires a lease that must be free.
    pub(super) async fn take(&self, asker: &Asker, name: &str) -> Grant {
        for _ in 0..super::TRIES {
            let started = Instant::now();
            match self.ask(asker, name, self.ttl).await {
                Some(grant) => return grant,
                // An attempt that has timed out may still lock the lease on a slow server.
                None if started.elapsed() >= self.ttl / 8 => self.run_out().await,
                None => break,
            }
        }
        panic!("{} did not get {name:?}, which is free", asker.owner)
    }

    /// Asserts that a lease is refused, because another owner has held it since `grant`.
    pub(super) async fn is_refused(
        &self,
        asker: &Asker,
        name: &str,
        grant: Grant,
    ) -> Result<(), TooSlow> {
        let taken = self.ask(asker, name, self.ttl).await;
        self.is_in_time(grant)?;
        assert!(
            taken.is_none(),
            "{} acquired a lease that is held",
            asker.owner
        );
        Ok(())
    }

    /// Fails with `TooSlow` if the lease may have expired by now.
    pub(super) fn is_in_time(&self, grant: Grant) -> Result<(), TooSlow> {
        if grant.since.elapsed() < self.ttl {
            Ok(())
        } else {
            Err(TooSlow)
        }
    }

    /// Releases a lease, and retries until the server confirms the release.
    pub(super) async fn release(&self, asker: &Asker, name: &str, token: Token) {
        for _ in 0..RETRIES_MAX {
            let released = asker.client.release(name, &asker.owner, token).await;
            match released {
                Ok(()) => return,
                Err(_) => self.subject.pass(PAUSE).await,
            }
        }
        panic!("{} failed to release {name:?}", asker.owner);
    }

    /// Waits until a lease has expired.
    pub(super) async fn run_out(&self) {
        let end = self.ttl + self.subject.slack();
        self.subject.pass(end).await;
    }
}
