//! Leases that nobody ends but those who want them: Kubernetes and ZooKeeper.
//!
//! The server keeps a record with a version, and writes it only for those who know the version. The record says who has the lease and for how long. Whoever
//! keeps it writes it again. Whoever wants it watches: a record that stays the same for its ttl is nobody's any more. So no two clocks are compared, and
//! nobody is early, whatever the clocks of the machines say. The price: whoever has just begun to look has to wait for a ttl first.
//!
//! A token is chosen by whoever takes the lease: higher than the one in the record, and higher than the revision of the whole server. So it also rises
//! over the deletion of the record.
//!
//! [`Acquire`] and [`Release`] decide; [`acquire`] and [`release`] carry out what they say.
//!
//! ```text
//! read ─ no record ─────────────────────► create one that nobody has ─► read again
//!      ├ own, and not run out ──────────► write it again ─► kept
//!      ├ free, or the same for its ttl ─► write it with a higher token ─► granted
//!      └ somebody else's ───────────────► held            └─► somebody was faster: read again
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

/// Takes or keeps a lease. `tokens_from` is added to the revisions of the server.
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

/// Gives a lease back.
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
