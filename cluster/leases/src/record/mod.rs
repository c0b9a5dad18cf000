//! Leases that competing clients expire: Kubernetes and ZooKeeper.
//!
//! The server stores a versioned record with the owner and the TTL, and supports compare-and-swap.
//! The holder renews by rewriting the record. A waiting owner treats a record as expired once it
//! has seen it unchanged for its TTL. No two clocks are compared, so clock offsets do not matter.
//! The cost is that a new observer must wait for a full TTL.
//!
//! The new owner chooses a token above both the record's token and the server's revision, so tokens
//! increase even if the record is deleted.
//!
//! [`Acquire`] and [`Release`] are the state machines, and [`acquire`] and [`release`] drive them.
//!
//! ```text
//! read ─ no record ─────────────────────► create a free record ─► read again
//!      ├ own, and not run out ──────────► write it again ─► kept
//!      ├ free, or the same for its ttl ─► write it with a higher token ─► granted
//!      └ another owner's ───────────────► held            └─► conflict: read again
//! ```

mod machine;
mod sightings;
#[cfg(test)]
mod tests;

pub(crate) use machine::{Acquire, Answer, Next, Record, Release, Request, Stored};
pub(crate) use sightings::Sightings;

use std::sync::Mutex;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_base::sync::MutexExt;

use crate::provider::{Ask, Exchange, Failure, give_back};

/// Acquires or renews a lease. `tokens_from` is added to the server's revisions.
///
/// `sightings` remembers when this process first saw the version of each record. It outlives the
/// call, because detecting that a record has expired takes several attempts.
pub(crate) async fn acquire<V, E>(
    server: &E,
    sightings: &Mutex<Sightings<V>>,
    ask: &Ask<'_>,
    tokens_from: u64,
) -> Result<Token, Failure>
where
    V: Clone + PartialEq + Send + Sync,
    E: Exchange<Request = Request<V>, Answer = Answer<V>>,
{
    let mut machine = Acquire::new(ask.owner.to_owned(), ask.ttl, ask.highest, tokens_from);
    let mut next = machine.start();
    loop {
        let request = match next {
            Next::Request(request) => request,
            Next::Done(outcome) => return outcome,
        };

        // Only a write can grant the lease, so only its outcome can leave the caller in doubt.
        // `request_grant` records that doubt in `ask`, unless the server has refused the write.
        let answer = match request {
            Request::Write { .. } => {
                let is_refusal = |answer: &Answer<V>| matches!(answer, Answer::Changed);
                ask.request_grant(server, ask.name, request, is_refusal)
                    .await?
            }
            _ => server.request(ask.name, request, ask.time_each()).await?,
        };

        next = machine.answered(answer, |version| {
            let now = Instant::now();
            sightings.locked().see(ask.name, version, now)
        });
    }
}

/// Releases a lease.
pub(crate) async fn release<V, E>(
    server: &E,
    name: &str,
    owner: &str,
    token: Token,
) -> Result<(), Failure>
where
    V: Clone + PartialEq + Send + Sync,
    E: Exchange<Request = Request<V>, Answer = Answer<V>>,
{
    let machine = Release::new(owner.to_owned(), token);
    let answered = |answer| machine.answered(answer);
    give_back(server, name, Request::Read, answered).await
}
