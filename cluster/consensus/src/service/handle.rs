//! [`Consensus`]: a node's part in the store, and the map.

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

use super::client::Client;
use super::config::ConsensusConfig;
use super::error::ConsensusError;
use super::leases::Leases;
use super::message::{Call, Served, WireEntry};
use super::report::Report;
use super::voter::{self, Voter};
use super::watch::Watch;
use crate::engine::{Answer, Request, Timing};
use crate::host::run_with_cleanup;
use crate::state::Expected;

/// A node's part in the replicated store: a voter, if the settings name this node, and a client in any case. Clones are the same part.
///
/// Calls work on each node, also before its [child](Self::child) has started on the voters: they wait for that, as long as a call may take. A node that
/// is only a client has no task and sends nothing unless it is used.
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
    /// While this node votes, or tries to.
    pub(crate) voter: Mutex<Option<Arc<Voter>>>,
    /// When this node last completed the replacement of a damaged voter.
    pub(crate) recovered_at: Mutex<Option<Instant>>,
}

/// An entry of the map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Its key.
    pub key: String,
    /// Its value.
    pub value: Vec<u8>,
    /// Which change wrote it. Later changes, of any key, have higher revisions.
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
    /// The part of `node` in the store. The same on each node, with the same voters.
    ///
    /// Nothing is started or written: give the [child](Self::child) to the node's tree. A node
    /// that is a voter is [unready](treewarden_runtime::System::health) until that child has caught
    /// up with a leader.
    ///
    /// # Errors
    ///
    /// A list of voters that is none.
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
        };
        let consensus = Self {
            inner: Arc::new(inner),
            timeout: config.call_timeout,
        };
        if consensus.is_voter() {
            super::figures::show(&consensus);
            super::health::register(&consensus);
        }
        Ok(consensus)
    }

    /// The same part, whose calls take at most so long.
    #[must_use]
    pub fn within(&self, timeout: Duration) -> Self {
        Self {
            inner: self.inner.clone(),
            timeout,
        }
    }

    /// The child that votes, for the tree of each node. It counts as started when this node can take part; calls wait until enough others do.
    ///
    /// On a node that isn't a voter it ends at once, in order.
    pub fn child(&self) -> Child {
        let consensus = self.clone();
        let run = move |cx| {
            let (consensus, dir) = (consensus.clone(), consensus.inner.dir.clone());
            run_with_cleanup(cx, dir, |stop| voter::run(stop, consensus))
        };
        Child::task("consensus", run).restart(Restart::Transient)
    }

    /// Leases from this store, with tokens that only rise.
    pub fn leases(&self) -> Arc<dyn Lease> {
        Arc::new(Leases(self.clone()))
    }

    /// Whether the settings name this node as a voter.
    pub fn is_voter(&self) -> bool {
        let me = self.inner.node.id();
        self.inner
            .voters
            .iter()
            .any(|voter| *voter == *me.name.as_str())
    }

    /// Where this node votes. The commands of the operator look for it there.
    pub fn dir(&self) -> &Path {
        &self.inner.dir
    }

    // The map.

    /// The entry with this key, as of a moment after the call began.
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

    /// All entries whose keys begin with `prefix`, in the order of their keys, as of one moment after the call began.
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

    /// Writes an entry, whatever is there, and returns its revision. It's on the disks of a majority then.
    ///
    /// # Errors
    ///
    /// See [`ConsensusError`].
    pub async fn put(&self, key: &str, value: impl Into<Vec<u8>>) -> Result<u64, ConsensusError> {
        self.write(key, Some(value.into()), Expected::Any).await
    }

    /// Writes an entry if the one that is there has this revision; `None`: if there is none.
    ///
    /// # Errors
    ///
    /// [`ConsensusError::Conflict`] if it has another one by now, and what happens to a [`put`](Self::put).
    pub async fn put_if(
        &self,
        key: &str,
        value: impl Into<Vec<u8>>,
        revision: Option<u64>,
    ) -> Result<u64, ConsensusError> {
        let expected = revision.map_or(Expected::Absent, Expected::Revision);
        self.write(key, Some(value.into()), expected).await
    }

    /// Removes an entry, if there is one.
    ///
    /// # Errors
    ///
    /// See [`ConsensusError`].
    pub async fn delete(&self, key: &str) -> Result<(), ConsensusError> {
        self.write(key, None, Expected::Any).await.map(drop)
    }

    /// Removes an entry if it has this revision.
    ///
    /// # Errors
    ///
    /// [`ConsensusError::Conflict`] if it has another one by now or is gone, and what happens to a [`delete`](Self::delete).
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

    /// The entries whose keys begin with `prefix`, as they are and as they change. See [`Watch`].
    pub fn watch(&self, prefix: &str) -> Watch {
        Watch::new(self.clone(), prefix)
    }

    // For those who look after it.

    /// How the store is, as the leader sees it, or else whoever can be asked.
    ///
    /// # Errors
    ///
    /// [`ConsensusError::Unserved`] if no voter can be asked.
    pub async fn report(&self) -> Result<Report, ConsensusError> {
        match self.call(Call::Report).await? {
            Served::Report(report) => Ok(*report),
            other => Err(unexpected(&other)),
        }
    }

    pub(crate) async fn call(&self, call: Call) -> Result<Served, ConsensusError> {
        let within = self.timeout.saturating_add(call.patience());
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
        self.voter_place().clone()
    }

    pub(crate) fn voter_place(&self) -> MutexGuard<'_, Option<Arc<Voter>>> {
        self.inner.voter.locked()
    }
}

/// Another version of the voter has an answer that this one doesn't know.
pub(crate) fn unexpected(answer: &Served) -> ConsensusError {
    ConsensusError::Unknown {
        why: format!("the voter gave an answer to another question: {answer:?}"),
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
