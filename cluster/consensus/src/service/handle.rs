//! [`Consensus`], the public handle of the Raft store.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::lease::Lease;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::node::VotersError;
use treewarden_supervisor::{Child, Restart};

use super::candidacy::Candidacy;
use super::client::Client;
use super::config::ConsensusConfig;
use super::error::ConsensusError;
use super::leases::Leases;
use super::message::{Call, Served, WireEntry};
use super::removal::{self, Removals};
use super::report::Report;
use super::voter::{self, Voter};
use super::watch::Watch;
use crate::engine::{Answer, Request, Timing};
use crate::host::run_with_cleanup;
use crate::state::Expected;

/// A node's handle to the Raft store. Clones share the same state.
///
/// Every node is a client. A node is also a voter if the configuration lists it. Calls work on any
/// node, and wait up to their timeout for the voters to start. A node that is only a client has no
/// task, and sends nothing unless it is used.
#[derive(Clone)]
pub struct Consensus {
    pub(crate) inner: Arc<Inner>,
    pub(crate) timeout: Duration,
}

pub(crate) struct Inner {
    pub(crate) node: Arc<Node>,
    pub(crate) voters: Vec<String>,
    pub(crate) dir: PathBuf,
    pub(crate) timing: Timing,
    pub(crate) client: Client,
    /// Set while the voter of this node is running.
    pub(crate) voter: Mutex<Option<Arc<Voter>>>,
    /// When this node last completed the replacement of a damaged voter.
    pub(crate) recovered_at: Mutex<Option<Instant>>,
    pub(crate) removals: Removals,
}

/// An entry of the map.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The key.
    pub key: String,
    /// The value.
    pub value: Vec<u8>,
    /// The revision of the change that wrote the value. Later changes to any key have higher
    /// revisions.
    pub revision: u64,
}

impl Entry {
    pub(crate) fn from_wire(entry: WireEntry) -> Option<Self> {
        Some(Self {
            key: entry.key,
            value: entry.value?.0.to_vec(),
            revision: entry.revision,
        })
    }
}

impl Consensus {
    /// Creates the handle for `node`. Every node does this with the same list of voters.
    ///
    /// This starts and writes nothing. Add the [child](Self::child) to the node's supervision tree.
    /// The node of a voter is [unready](treewarden_runtime::System::health) until that child has
    /// caught up with a leader.
    ///
    /// # Errors
    ///
    /// Fails if the list of voters is invalid.
    pub fn new(node: Arc<Node>, config: ConsensusConfig) -> Result<Self, VotersError> {
        let settings = config.settings?;
        let inner = Inner {
            voters: settings.voters().to_vec(),
            dir: settings.dir().to_owned(),
            timing: config.timing,
            client: Client::default(),
            node,
            voter: Mutex::default(),
            recovered_at: Mutex::default(),
            removals: Removals::default(),
        };
        let consensus = Self {
            inner: Arc::new(inner),
            timeout: config.call_timeout,
        };
        removal::register(&consensus);
        if consensus.is_voter() {
            super::metrics::register(&consensus);
            super::health::register(&consensus);
            super::overview::register(&consensus);
        }
        Ok(consensus)
    }

    /// Returns a handle to the same store whose calls have this timeout.
    #[must_use]
    pub fn within(&self, timeout: Duration) -> Self {
        Self {
            inner: self.inner.clone(),
            timeout,
        }
    }

    /// Returns the child that runs the voter. Add it to the supervision tree of every node.
    ///
    /// The child counts as started once this voter can take part. Calls wait until a majority does.
    /// On a node that is not a voter, the child exits normally at once.
    pub fn child(&self) -> Child {
        let consensus = self.clone();
        let run = move |cx| {
            let dir = consensus.inner.dir.clone();
            let consensus = consensus.clone();
            run_with_cleanup(cx, dir, |stop| voter::run(stop, consensus))
        };
        Child::task("consensus", run).restart(Restart::Transient)
    }

    /// Returns the store as a lease provider. Its fencing tokens always increase.
    pub fn leases(&self) -> Arc<dyn Lease> {
        Arc::new(Leases(self.clone()))
    }

    /// Returns a lease provider for one call of `hold`. Until its first grant, it delays a refusal
    /// while this node's voter shows the lease as held, for at most a third of the TTL.
    #[doc(hidden)]
    pub fn candidacy(&self) -> Arc<dyn Lease> {
        Arc::new(Candidacy::new(self.clone()))
    }

    /// Returns whether the configuration lists this node as a voter.
    pub fn is_voter(&self) -> bool {
        let me = self.inner.node.id();
        self.inner
            .voters
            .iter()
            .any(|voter| *voter == *me.name.as_str())
    }

    /// Returns the voter's data directory, which also holds its admin socket.
    pub fn dir(&self) -> &Path {
        &self.inner.dir
    }

    /// Returns the entry with this key. The read is linearizable.
    ///
    /// # Errors
    ///
    /// See [`ConsensusError`].
    pub async fn get(&self, key: &str) -> Result<Option<Entry>, ConsensusError> {
        let key = key.to_owned();
        match self.call(Call::Get { key }).await? {
            Served::Entry(entry) => Ok(entry.and_then(Entry::from_wire)),
            other => Err(unexpected(&other)),
        }
    }

    /// Returns all entries whose keys start with `prefix`, ordered by key. The read is atomic and
    /// linearizable.
    ///
    /// # Errors
    ///
    /// See [`ConsensusError`].
    pub async fn list(&self, prefix: &str) -> Result<Vec<Entry>, ConsensusError> {
        let prefix = prefix.to_owned();
        match self.call(Call::List { prefix }).await? {
            Served::Entries { entries, .. } => {
                Ok(entries.into_iter().filter_map(Entry::from_wire).collect())
            }
            other => Err(unexpected(&other)),
        }
    }

    /// Writes an entry unconditionally, and returns its revision once a majority has it on disk.
    ///
    /// A key has 1 to 512 bytes, and a value at most 64 KiB. The store holds up to 65,536 keys, and
    /// 16 MiB of keys and values.
    ///
    /// # Errors
    ///
    /// See [`ConsensusError`].
    pub async fn put(&self, key: &str, value: impl Into<Vec<u8>>) -> Result<u64, ConsensusError> {
        self.write(key, Some(value.into()), Expected::Any).await
    }

    /// Writes an entry if its current revision is `revision`. `None` requires that the entry does
    /// not exist.
    ///
    /// # Errors
    ///
    /// Returns [`ConsensusError::Conflict`] if the revision differs, and otherwise the errors of
    /// [`put`](Self::put).
    pub async fn put_if(
        &self,
        key: &str,
        value: impl Into<Vec<u8>>,
        revision: Option<u64>,
    ) -> Result<u64, ConsensusError> {
        let expected = revision.map_or(Expected::Absent, Expected::Revision);
        self.write(key, Some(value.into()), expected).await
    }

    /// Removes an entry, if it exists.
    ///
    /// # Errors
    ///
    /// See [`ConsensusError`].
    pub async fn delete(&self, key: &str) -> Result<(), ConsensusError> {
        self.write(key, None, Expected::Any).await.map(drop)
    }

    /// Removes an entry if its current revision is `revision`.
    ///
    /// # Errors
    ///
    /// Returns [`ConsensusError::Conflict`] if the revision differs or the entry does not exist,
    /// and otherwise the errors of [`delete`](Self::delete).
    pub async fn delete_if(&self, key: &str, revision: u64) -> Result<(), ConsensusError> {
        let expected = Expected::Revision(revision);
        self.write(key, None, expected).await.map(drop)
    }

    async fn write(
        &self,
        key: &str,
        value: Option<Vec<u8>>,
        expected: Expected,
    ) -> Result<u64, ConsensusError> {
        let key = key.to_owned();
        let call = match value {
            Some(value) => Request::Put {
                key,
                value,
                expected,
            },
            None => Request::Delete { key, expected },
        };
        match self.call(Call::Change(call)).await? {
            Served::Changed(Answer::Written { revision }) => Ok(revision),
            other => Err(unexpected(&other)),
        }
    }

    /// Returns a [`Watch`] of the entries whose keys start with `prefix`.
    pub fn watch(&self, prefix: &str) -> Watch {
        Watch::new(self.clone(), prefix)
    }

    /// Returns the state of the store as one voter sees it. That is usually the leader.
    ///
    /// # Errors
    ///
    /// Returns [`ConsensusError::Unserved`] if no voter is reachable.
    pub async fn report(&self) -> Result<Report, ConsensusError> {
        match self.call(Call::Report).await? {
            Served::Report(report) => Ok(*report),
            other => Err(unexpected(&other)),
        }
    }

    pub(crate) async fn call(&self, call: Call) -> Result<Served, ConsensusError> {
        let within = self.timeout.saturating_add(call.wait());
        self.call_within(call, within).await
    }

    pub(crate) async fn call_within(
        &self,
        call: Call,
        within: Duration,
    ) -> Result<Served, ConsensusError> {
        self.inner.client.call(self, call, within).await
    }

    pub(crate) fn voter(&self) -> Option<Arc<Voter>> {
        self.voter_slot().clone()
    }

    pub(crate) fn voter_slot(&self) -> MutexGuard<'_, Option<Arc<Voter>>> {
        self.inner.voter.locked()
    }
}

/// Returns the error for a response that does not match its call.
pub(crate) fn unexpected(answer: &Served) -> ConsensusError {
    ConsensusError::Unknown {
        why: format!("the voter sent an unexpected response: {answer:?}"),
    }
}

impl fmt::Debug for Consensus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Consensus")
            .field("node", &self.inner.node.id())
            .field("voters", &self.inner.voters)
            .finish_non_exhaustive()
    }
}
