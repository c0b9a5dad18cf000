//! Leases that end on the server: etcd and Consul.
//!
//! The server has entries, and sessions that end when nobody renews them. An entry that was made in a session ends with it. A lease is an entry with
//! the owner in it, in a session of its own; its token is the revision at which the entry was made.
//!
//! [`Acquire`] and [`Release`] decide; [`Entries`] carries out what they say. Nothing is remembered from one request to the next, so another process that
//! goes by the same name keeps the lease as well.
//!
//! ```text
//! read ─ no entry ──────────► open a session ─► create the entry ─► granted
//!      ├ somebody else's ───► held                              └─► taken: close the session, read again
//!      └ own ───────────────► renew its session ─► read again: still there ─► kept
//! ```
//!
//! The entry is read again after its session was renewed. This proves that whoever answered was in charge at that moment: a leader that was cut off may
//! still renew sessions, but doesn't get such a read confirmed.

mod machine;
#[cfg(test)]
mod tests;

pub(crate) use machine::{Acquire, Answer, Entry, Next, Release, Request};

use std::fmt::Debug;

use treewarden_base::lease::Token;

use crate::provider::{Ask, Exchange, Failure, Server, TOKENS_FROM, give_back};

/// Leases as entries whose names begin with a prefix. `server` makes the requests.
#[derive(Debug)]
pub(crate) struct Entries<E> {
    pub(crate) server: E,
    pub(crate) prefix: String,
    /// Is added to the revisions of the server.
    pub(crate) tokens_from: u64,
}

impl<E> Entries<E> {
    pub(crate) fn new(server: E) -> Self {
        Self {
            server,
            prefix: "treewarden/leases/".into(),
            tokens_from: TOKENS_FROM,
        }
    }

    fn key(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }
}

impl<S, E> Server for Entries<E>
where
    S: Clone + PartialEq + Send + Sync,
    E: Exchange<Request = Request<S>, Answer = Answer<S>> + Debug,
{
    async fn acquire(&self, ask: &Ask<'_>) -> Result<Token, Failure> {
        let revision = acquire(&self.server, &self.key(ask.name), ask).await?;
        Ok(Token(self.tokens_from.saturating_add(revision)))
    }

    async fn release(&self, name: &str, owner: &str, token: Token) -> Result<(), Failure> {
        let Some(revision) = token.0.checked_sub(self.tokens_from) else {
            // Not from here.
            return Ok(());
        };
        let machine = Release::new(owner.to_owned(), revision);
        let answered = |answer| machine.answered(answer);
        give_back(&self.server, &self.key(name), Request::Read, answered).await
    }
}

/// Returns the error for a renewal that requests more seconds than its session has.
pub(crate) fn shorter_than(granted: u64, requested: u64) -> Failure {
    Failure::Lasting(format!(
        "this owner took the lease for {granted} s; a TTL of {requested} s can be granted only \
         after the lease expires or is released"
    ))
}

/// Takes or keeps a lease, and returns the revision of its entry.
async fn acquire<S, E>(server: &E, key: &str, ask: &Ask<'_>) -> Result<u64, Failure>
where
    S: Clone + PartialEq + Send + Sync,
    E: Exchange<Request = Request<S>, Answer = Answer<S>>,
{
    let mut machine = Acquire::new(ask.owner.to_owned(), ask.ttl);
    let mut next = machine.start();
    loop {
        let request = match next {
            Next::Request(request) => request,
            Next::Done(outcome) => return outcome,
        };
        let answer = match request {
            Request::Create { .. } | Request::Renew { .. } => {
                let is_refusal =
                    |answer: &Answer<S>| matches!(answer, Answer::Taken | Answer::Lost);
                ask.request_grant(server, key, request, is_refusal).await?
            }
            Request::Close(_) => {
                let closed = server.request(key, request, ask.time_each()).await;
                // A session that is left behind ends by itself.
                closed.unwrap_or(Answer::Closed)
            }
            _ => server.request(key, request, ask.time_each()).await?,
        };
        next = machine.answered(answer);
    }
}

/// The settings of a provider whose server is [`Entries`]. `$revisions` is what the server calls its revisions.
macro_rules! impl_entries {
    ($name:ty, $revisions:literal) => {
        impl $name {
            /// What the keys begin with, `treewarden/leases/` if it isn't said. All who share leases need the same.
            #[must_use]
            pub fn prefix(mut self, prefix: impl Into<String>) -> Self {
                self.provider.server.prefix = prefix.into();
                self
            }

            #[doc = concat!("The number that is added to ", $revisions, ", [`TOKENS_FROM`](crate::TOKENS_FROM) if it isn't said.")]
            /// All who share leases need the same.
            ///
            #[doc = concat!("To be raised after a backup was restored, by more than the ", $revisions, " fell.")]
            #[must_use]
            pub fn tokens_from(mut self, number: u64) -> Self {
                self.provider.server.tokens_from = number;
                self
            }
        }
    };
}
pub(crate) use impl_entries;
