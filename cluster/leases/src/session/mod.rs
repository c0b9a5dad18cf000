//! Leases that the server expires: etcd and Consul.
//!
//! The server has entries, and sessions that expire unless they are renewed. An entry is deleted
//! with its session. A lease is an entry that names the owner and has a dedicated session. Its
//! token is the revision at which the entry was created.
//!
//! [`Acquire`] and [`Release`] are the state machines, and [`Entries`] drives them. They keep no
//! state between requests, so another process with the same owner name can renew the lease.
//!
//! ```text
//! read ─ no entry ──────────► open a session ─► create the entry ─► granted
//!      ├ another owner's ───► held                              └─► taken: close the session, read again
//!      └ own ───────────────► renew its session ─► read again: still there ─► kept
//! ```
//!
//! Reading the entry after a renewal proves that the server was the leader. A deposed leader may
//! still renew sessions, but cannot confirm a linearizable read.

mod machine;
#[cfg(test)]
mod tests;

pub(crate) use machine::{Acquire, Answer, Entry, Next, Release, Request};

use std::fmt::Debug;

use treewarden_base::lease::Token;

use crate::provider::{Ask, Exchange, Failure, Server, TOKENS_FROM, give_back};

/// Stores leases as entries whose names start with `prefix`. `server` sends the requests.
#[derive(Debug)]
pub(crate) struct Entries<E> {
    pub(crate) server: E,
    pub(crate) prefix: String,
    /// The offset that is added to the server's revisions to form tokens.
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
            // This provider did not issue the token.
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

/// Acquires or renews a lease, and returns the revision of its entry.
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
                // A session that fails to close expires eventually.
                closed.unwrap_or(Answer::Closed)
            }
            _ => server.request(key, request, ask.time_each()).await?,
        };
        next = machine.answered(answer);
    }
}

/// Implements the setters of a provider whose server is [`Entries`]. `$revisions` is the server's
/// term for its revisions.
macro_rules! impl_entries {
    ($name:ty, $revisions:literal) => {
        impl $name {
            /// Sets the prefix of the keys. The default is `treewarden/leases/`.
            ///
            /// All processes that share leases need the same prefix.
            #[must_use]
            pub fn prefix(mut self, prefix: impl Into<String>) -> Self {
                self.provider.server.prefix = prefix.into();
                self
            }

            #[doc = concat!("Sets the offset that is added to ", $revisions, " to form fencing tokens.")]
            ///
            /// The default is [`TOKENS_FROM`](crate::TOKENS_FROM). All processes that share leases
            /// need the same value. After restoring a backup, raise it by more than the tokens
            /// fell.
            #[must_use]
            pub fn tokens_from(mut self, number: u64) -> Self {
                self.provider.server.tokens_from = number;
                self
            }
        }
    };
}
pub(crate) use impl_entries;
