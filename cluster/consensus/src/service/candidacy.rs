//! A lease provider for a candidate that may wait a long time for its lease.
//!
//! Each request for a held lease takes a round of heartbeats. On a voter, a candidate therefore
//! watches the local replica instead of polling the leader. The replica only decides when the next
//! request is sent. Every result still comes from the leader.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::time::{Instant, timeout_at};
use treewarden_base::lease::{Lease, LeaseError, LeaseFuture, Token};

use super::handle::Consensus;
use super::leases::Leases;

/// See [`Consensus::candidacy`].
#[derive(Debug)]
pub(super) struct Candidacy {
    leases: Leases,
    /// A holder must learn of the loss of its lease without delay.
    has_won: AtomicBool,
}

impl Candidacy {
    pub(super) fn new(consensus: Consensus) -> Self {
        Self {
            leases: Leases(consensus),
            has_won: AtomicBool::new(false),
        }
    }

    /// Waits while this node has a replica in which the lease is held.
    async fn until_free(&self, name: &str) {
        let voter = || self.leases.0.voter();
        let Some(mut changes) = voter().map(|voter| voter.engine.changes()) else {
            return;
        };
        let is_held = || {
            voter()
                .is_some_and(|voter| voter.engine.read_stale(|store| store.lease(name).is_some()))
        };
        while is_held() && changes.changed().await.is_ok() {}
    }
}

impl Lease for Candidacy {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move {
            let started = Instant::now();
            let result = self.leases.acquire(name, owner, ttl).await;
            let has_won = self.has_won.fetch_or(result.is_ok(), Ordering::Relaxed);
            if result == Err(LeaseError::Held) && !has_won {
                // The replica may be cut off from the leader, and `hold` times out at half the TTL.
                let _ = timeout_at(started + ttl / 3, self.until_free(name)).await;
            }
            result
        })
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        self.leases.release(name, owner, token)
    }
}
