//! The sans-I/O state machines that choose the next request.

use std::time::Duration;

use treewarden_base::lease::Token;

use crate::provider::Failure;

/// After this many conflicts, the lease counts as held by another owner.
const ROUNDS: u32 = 5;

/// The stored state of a lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Record {
    /// `None` if the lease is free.
    pub(crate) owner: Option<String>,
    /// The last token that was granted, or 0 if there was none.
    pub(crate) token: Token,
    pub(crate) ttl: Duration,
}

/// A record with its version on the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Stored<V> {
    pub(crate) record: Record,
    pub(crate) version: V,
    /// A number that increases with each write to the server.
    pub(crate) revision: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Request<V> {
    Read,
    /// Creates a free record unless one exists.
    Create,
    /// Writes the record if it still has this version.
    Write {
        record: Record,
        version: V,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer<V> {
    Stored(Option<Stored<V>>),
    /// The record exists now.
    Created,
    /// The write succeeded, and the record has this version now.
    Written(V),
    /// Another client wrote or deleted the record first.
    Changed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Next<V> {
    Request(Request<V>),
    Done(Result<Token, Failure>),
}

/// The state machine that acquires or renews a lease.
#[derive(Debug)]
pub(crate) struct Acquire {
    owner: String,
    ttl: Duration,
    highest: Token,
    tokens_from: u64,
    /// The token in the record that is being written.
    token: Token,
    rounds: u32,
}

impl Acquire {
    pub(crate) fn new(owner: String, ttl: Duration, highest: Token, tokens_from: u64) -> Self {
        Self {
            owner,
            ttl,
            highest,
            tokens_from,
            token: Token(0),
            rounds: 0,
        }
    }

    pub(crate) fn start<V>(&mut self) -> Next<V> {
        Next::Request(Request::Read)
    }

    /// Handles a response. `unchanged_for` returns how long the record has had a version, and
    /// remembers new versions.
    pub(crate) fn answered<V>(
        &mut self,
        answer: Answer<V>,
        mut unchanged_for: impl FnMut(&V) -> Duration,
    ) -> Next<V> {
        match answer {
            Answer::Stored(None) => {
                // This counts as a round too, because a record that is deleted after each creation
                // would otherwise cause an endless loop.
                if self.spend_round() {
                    Next::Done(Err(Failure::Held))
                } else {
                    Next::Request(Request::Create)
                }
            }

            Answer::Stored(Some(stored)) => {
                // Each renewal changes the version, so the grant cannot outlast one TTL from when
                // this process first saw the version.
                let age = unchanged_for(&stored.version);
                let time_left = stored.record.ttl.saturating_sub(age);
                self.write(stored, time_left)
            }

            // A new record is free and grants nothing. The read returns the version that a write
            // needs.
            Answer::Created => Next::Request(Request::Read),
            Answer::Written(version) => {
                // The version's age counts from now, not from the next time that it is read.
                unchanged_for(&version);
                Next::Done(Ok(self.token))
            }

            // Another client wrote first, so the decision has to be made again.
            Answer::Changed => {
                if self.spend_round() {
                    Next::Done(Err(Failure::Held))
                } else {
                    Next::Request(Request::Read)
                }
            }
        }
    }

    /// Returns the write that acquires or renews the lease, or [`Failure::Held`] if the grant of
    /// another owner may still be valid.
    ///
    /// `time_left` is the longest time for which the stored grant may still be valid.
    fn write<V>(&mut self, stored: Stored<V>, time_left: Duration) -> Next<V> {
        let has_run_out = time_left.is_zero();
        let Stored {
            record,
            version,
            revision,
        } = stored;

        // A renewal keeps its token. A new grant gets one above all that are known.
        self.token = match &record.owner {
            Some(owner) if !has_run_out && *owner != self.owner => {
                return Next::Done(Err(Failure::Held));
            }

            // This owner holds the lease. A token of 0 means that a program that writes no tokens
            // acquired it under the same owner name, and the next arm then chooses a token.
            Some(_) if !has_run_out && record.token > Token(0) => record.token,
            // The lease is free, has run out, or has no token. The record's token is lost if the
            // record is deleted, so the token also exceeds the server's revision, and the highest
            // token that this process has had.
            _ => {
                let revision = self.tokens_from.saturating_add(revision);
                let highest = record.token.0.max(self.highest.0).max(revision);
                Token(highest.saturating_add(1))
            }
        };

        // The owner may still rely on its earlier grant, so a renewal never shortens that.
        let ttl = match record.owner {
            Some(_) => self.ttl.max(time_left),
            None => self.ttl,
        };

        let record = Record {
            owner: Some(self.owner.clone()),
            token: self.token,
            ttl,
        };
        Next::Request(Request::Write { record, version })
    }

    /// Counts a round, and returns whether the limit is reached.
    fn spend_round(&mut self) -> bool {
        self.rounds += 1;
        self.rounds >= ROUNDS
    }
}

/// The state machine that releases a lease. Its first request reads the record.
#[derive(Debug)]
pub(crate) struct Release {
    owner: String,
    token: Token,
}

impl Release {
    pub(crate) fn new(owner: String, token: Token) -> Self {
        Self { owner, token }
    }

    /// Returns the next request, or `None` once this owner no longer holds the lease.
    pub(crate) fn answered<V>(&self, answer: Answer<V>) -> Option<Request<V>> {
        match answer {
            Answer::Stored(Some(stored))
                if stored.record.owner.as_ref() == Some(&self.owner)
                    && stored.record.token == self.token =>
            {
                let record = Record {
                    owner: None,
                    ..stored.record
                };
                let version = stored.version;
                Some(Request::Write { record, version })
            }
            Answer::Changed => Some(Request::Read),
            _ => None,
        }
    }
}
