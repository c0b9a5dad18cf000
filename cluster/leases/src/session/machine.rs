//! The sans-I/O state machines that choose the next request.

use std::time::Duration;

use crate::provider::Failure;

/// After this many conflicts, the lease counts as held by another owner.
const ROUNDS: u32 = 3;

/// An entry on the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry<S> {
    pub(crate) owner: String,
    /// `None` if the entry is not locked.
    pub(crate) session: Option<S>,
    /// A number that increases with each created entry, across all names.
    pub(crate) revision: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Request<S> {
    Read,
    /// Opens a session with at least this TTL.
    Open(Duration),
    /// Creates the entry unless it is locked.
    Create {
        owner: String,
        session: S,
    },
    /// Renews a session, whose TTL must be at least `ttl`.
    Renew {
        session: S,
        ttl: Duration,
    },
    /// Closes a session that holds no entry.
    Close(S),
    /// Removes the entry if it still has this revision, and ends its session.
    Remove {
        session: S,
        revision: u64,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer<S> {
    Entry(Option<Entry<S>>),
    Opened(S),
    /// The entry was created at this revision.
    Created(u64),
    /// The entry is locked, or is in its lock delay.
    Taken,
    Renewed,
    /// The session has ended.
    Lost,
    Closed,
    Removed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Next<S> {
    Request(Request<S>),
    /// The final result, which is the revision of the lease's entry on success.
    Done(Result<u64, Failure>),
}

/// The state machine that acquires or renews a lease.
#[derive(Debug)]
pub(crate) struct Acquire<S> {
    owner: String,
    ttl: Duration,
    /// The session that the pending request refers to.
    session: Option<S>,
    /// The entry whose session was renewed.
    renewed: Option<Entry<S>>,
    was_taken: bool,
    rounds: u32,
}

impl<S: Clone + PartialEq> Acquire<S> {
    pub(crate) fn new(owner: String, ttl: Duration) -> Self {
        Self {
            owner,
            ttl,
            session: None,
            renewed: None,
            was_taken: false,
            rounds: 0,
        }
    }

    pub(crate) fn start(&mut self) -> Next<S> {
        Next::Request(Request::Read)
    }

    pub(crate) fn answered(&mut self, answer: Answer<S>) -> Next<S> {
        match answer {
            Answer::Entry(entry) => self.read(entry),
            Answer::Opened(session) => {
                self.session = Some(session.clone());
                let owner = self.owner.clone();
                Next::Request(Request::Create { owner, session })
            }
            Answer::Created(revision) => Next::Done(Ok(revision)),
            Answer::Taken => {
                self.was_taken = true;
                match self.session.take() {
                    Some(session) => Next::Request(Request::Close(session)),
                    None => self.look_again(),
                }
            }
            // Reads the entry again, to confirm the renewal.
            Answer::Renewed => Next::Request(Request::Read),
            Answer::Lost => {
                self.renewed = None;
                self.look_again()
            }
            Answer::Closed | Answer::Removed => self.look_again(),
        }
    }

    fn read(&mut self, entry: Option<Entry<S>>) -> Next<S> {
        let renewed = self.renewed.take();
        let used = entry.and_then(|entry| Some((entry.session.clone()?, entry)));
        let Some((session, entry)) = used else {
            return if self.was_taken {
                // The entry is in its lock delay, or another owner held it a moment ago.
                Next::Done(Err(Failure::Held))
            } else {
                Next::Request(Request::Open(self.ttl))
            };
        };
        if entry.owner != self.owner {
            return Next::Done(Err(Failure::Held));
        }
        if renewed.is_some_and(|renewed| renewed == entry) {
            return Next::Done(Ok(entry.revision));
        }
        self.renewed = Some(entry);
        let ttl = self.ttl;
        Next::Request(Request::Renew { session, ttl })
    }

    fn look_again(&mut self) -> Next<S> {
        self.rounds += 1;
        if self.rounds >= ROUNDS {
            Next::Done(Err(Failure::Held))
        } else {
            Next::Request(Request::Read)
        }
    }
}

/// The state machine that releases a lease. Its first request reads the entry.
#[derive(Debug)]
pub(crate) struct Release {
    owner: String,
    revision: u64,
}

impl Release {
    pub(crate) fn new(owner: String, revision: u64) -> Self {
        Self { owner, revision }
    }

    /// Returns the next request, or `None` once this owner no longer holds the lease.
    pub(crate) fn answered<S>(&self, answer: Answer<S>) -> Option<Request<S>> {
        let revision = self.revision;
        match answer {
            Answer::Entry(Some(entry))
                if entry.owner == self.owner && entry.revision == revision =>
            {
                let session = entry.session?;
                Some(Request::Remove { session, revision })
            }
            _ => None,
        }
    }
}
