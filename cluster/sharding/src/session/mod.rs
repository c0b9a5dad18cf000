//! The session of a node: a lease under the node's name, which it needs to own ranges. A
//! coordinator that acquires this lease knows that the node's entities have stopped.
//!
//! A session is renewed more often and given up later than [other
//! leases](treewarden_leases::hold()). It must outlast an election of the Raft store, and still be
//! short, because the ranges of a lost node are unavailable until it expires.
//!
//! | Time since the last successful request was sent | Event |
//! |---|---|
//! | 1/8 of the TTL | The node renews the lease, and retries until that succeeds. |
//! | 7/8 of the TTL | The node ends the session, closes its ranges and releases the lease. |
//! | 98% of the TTL | Entities receive no more messages, and their replies are withheld. |
//!
//! The last 2% allow for a clock that is slower than that of the lease provider.
//!
//! A database can also end a session early, by [eviction].

mod eviction;
mod expiry;
pub(crate) mod machine;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::clock::{Clock, unbroken};
use treewarden_base::env::PerProcess;
use treewarden_base::lease::{Lease, LeaseError, Token};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::NodeId;

pub(crate) use self::expiry::Expiry;
use self::expiry::Renewed;
use self::machine::{Change, Latencies, Machine, Next};
use crate::state::NodeState;
use crate::table::Owner;

/// The longest time between two checks whether the node has rejoined with a new boot.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// How long the release of the session's lease may take.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(1);

/// A session that this node has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Session {
    pub(crate) owner: Owner,
    lease_name: String,
    lease_holder: String,
}

/// Returns the name of a node's session lease.
pub(crate) fn lease_name(space: &str, node: &str) -> String {
    format!("sharding/{space}/node/{node}")
}

/// Returns a name for the holder of a lease that no earlier session or term of this node has used.
/// A holder that reused a name would get the old lease while its work may still be running.
pub(crate) fn unique_holder(node: &NodeId) -> String {
    static NEXT: PerProcess<AtomicU64> = PerProcess::new(|| AtomicU64::new(1));
    format!("{node}/{}", NEXT.get().fetch_add(1, Ordering::Relaxed))
}

impl Session {
    /// Releases the lease, so that other nodes need not wait for it. All ranges must be closed.
    /// Returns `false` if the request has failed.
    pub(crate) async fn release(&self, leases: &dyn Lease) -> bool {
        let token = Token(self.owner.session);
        let releasing = leases.release(&self.lease_name, &self.lease_holder, token);
        match timeout(RELEASE_TIMEOUT, releasing).await {
            Ok(Ok(())) => return true,
            Ok(Err(error)) => {
                tracing::debug!(%error, "failed to release the session; it will expire")
            }
            Err(_) => tracing::debug!("failed to release the session; it will expire"),
        }
        false
    }
}

/// Keeps a session whenever possible, and publishes it in `state`. After a session has ended, its
/// lease is released and the next one starts only when `emptied` has closed all ranges.
///
/// `emptied` gets the deadline for closing the ranges. This function never returns.
pub(crate) async fn keep<F: Future<Output = ()>>(
    state: &NodeState,
    emptied: impl Fn(Instant) -> F,
) {
    let node = &state.node;
    let assignment = state.config.assignment.as_ref();
    let evictable = assignment.and_then(|key| key.authority.evictable_leases());
    let leases = &**evictable.as_ref().unwrap_or(&state.config.leases);
    let space = state.config.name.as_str();
    let ttl = state.config.session;
    let mut stands_aside = state.stands_aside.subscribe();
    // The previous session, if its release has failed. A delayed renewal may have extended it.
    let mut unreleased: Option<Session> = None;
    let clock = Clock::start();

    // Each round of this loop is one session, which the inner loop acquires and renews.
    loop {
        // The sender outlives this call.
        let _ = stands_aside.wait_for(|is_aside| !is_aside).await;
        let id = node.id();
        let name = lease_name(space, id.name.as_str());
        let holder = unique_holder(&id);
        let mut machine = Machine::new(ttl);
        // A database gets the requests in order on one connection, so a repeated renewal would only
        // wait behind the slow one.
        if state.config.is_on_database() {
            machine.wait_for_slow_renewals();
        }
        if evictable.is_some() {
            machine.allow_eviction();
        }

        // This is the deadline that the entities check. It is `None` until the session has begun.
        let mut expiry: Option<Renewed> = None;
        let mut latencies = Latencies::default();
        loop {
            // In this order, a pause between the two readings only shortens a confirmation.
            let unbroken_now = unbroken();
            let now = clock.now();
            let confirmed_before = machine.confirmed_until();

            let mut change = match machine.next(now) {
                Next::Ask(within) => {
                    let ttl = machine.extend(latencies.extension(ttl));
                    let asked = timeout(within, leases.acquire(&name, &holder, ttl)).await;
                    // `None` tells the machine that the request has timed out.
                    let answer = asked.ok();
                    match &answer {
                        Some(Ok(_)) => latencies.record(clock.now() - now),
                        Some(Err(error)) => {
                            tracing::debug!(lease = name, %error, "failed to acquire or renew the session");
                        }
                        None => {}
                    }

                    // The holder may be this node's previous session.
                    if matches!(answer, Some(Err(LeaseError::Held)))
                        && let Some(previous) = &unreleased
                        && previous.release(leases).await
                    {
                        unreleased = None;
                    }
                    machine.answered(clock.now(), answer)
                }
                Next::Sleep(time) => {
                    sleep(time.min(CHECK_INTERVAL)).await;
                    machine.check(clock.now())
                }
            };

            // An expired session never becomes valid again, even if a late renewal succeeds.
            let left = || machine.lapses_at().saturating_sub(clock.now());
            if expiry.as_ref().is_some_and(|expiry| !expiry.0.renew(left)) {
                change = Change::Ended;
            }

            match change {
                Change::None => {}
                Change::Began(token) => {
                    let session = Session {
                        owner: Owner {
                            node: id.clone(),
                            session: token.0,
                        },
                        lease_name: name.clone(),
                        lease_holder: holder.clone(),
                    };
                    tracing::info!(
                        space,
                        session = token.0,
                        "this node has a session and can own ranges"
                    );

                    // The expiry is set first, because publishing the session lets ranges open.
                    unreleased = None;
                    let begun = Arc::new(Expiry::new(left, evictable.is_some()));
                    expiry = Some(Renewed(begun.clone()));
                    *state.expiry.locked() = begun;
                    state.session.send_replace(Some(session));
                }
                Change::Ended => {
                    tracing::warn!(
                        space,
                        "the session of this node has expired or was evicted; closing all ranges and requesting a new session"
                    );
                    break;
                }
            }

            // If the session can be evicted, replies wait for proof that it was not. A renewal
            // provides that proof for the handlers that start before `until`.
            if let Some(Renewed(expiry)) = &expiry
                && let Some(until) = machine.confirmed_until()
                && Some(until) > confirmed_before
            {
                expiry.confirm_until(unbroken_now + until - now);
            }

            // A node stands aside, and does without a session, while it cannot use its storage.
            if *stands_aside.borrow() {
                break;
            }
            if node.id() != id {
                // The assignment names an owner by its boot, so the new boot needs a new session.
                if state.session().is_some() {
                    tracing::warn!(
                        space,
                        "this node was declared down and has rejoined with a new boot; closing all ranges"
                    );
                }
                break;
            }
        }

        // The handlers of a node that stands aside cannot commit, so it does not wait for them.
        let left = if *stands_aside.borrow() {
            Duration::ZERO
        } else {
            machine.lapses_at().saturating_sub(clock.now())
        };
        let ended = state.session.send_replace(None);
        drop(expiry);
        emptied(Instant::now() + left).await;

        // A coordinator that acquires the lease assumes that the entities have stopped, so it is
        // released only after the ranges have closed.
        if let Some(ended) = ended
            && !ended.release(leases).await
        {
            unreleased = Some(ended);
        }
    }
}
