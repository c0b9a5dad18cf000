//! [`RaftKey`]: one key of the [Raft store](treewarden_consensus), written with compare-and-swap.
//! It holds the assignment or an entry of the catalog.

use treewarden_consensus::{Change, Consensus, ConsensusError};

#[derive(Clone, Debug)]
pub(crate) struct RaftKey {
    pub(crate) consensus: Consensus,
    pub(crate) key: String,
}

/// A value with its revision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Versioned {
    pub(crate) value: Vec<u8>,
    pub(crate) revision: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum RaftKeyError {
    #[error("another node has written the key in the meantime")]
    Conflict,
    /// The read or write failed, or its outcome is unknown.
    #[error("{0}")]
    Failed(String),
}

impl From<ConsensusError> for RaftKeyError {
    fn from(error: ConsensusError) -> Self {
        match error {
            ConsensusError::Conflict { .. } => Self::Conflict,
            other => Self::Failed(other.to_string()),
        }
    }
}

impl RaftKey {
    pub(crate) async fn read(&self) -> Result<Option<Versioned>, RaftKeyError> {
        let entry = self.consensus.get(&self.key).await?;
        Ok(entry.map(|entry| Versioned {
            value: entry.value,
            revision: entry.revision,
        }))
    }

    /// Writes a value if the key has the revision `after`, or does not exist for `None`. Returns
    /// the new revision.
    pub(crate) async fn write(
        &self,
        value: Vec<u8>,
        after: Option<u64>,
    ) -> Result<u64, RaftKeyError> {
        Ok(self.consensus.put_if(&self.key, value, after).await?)
    }

    /// Waits for a later revision. It can skip revisions, but not the latest.
    pub(crate) async fn changed(&self, after: Option<u64>) -> Result<Versioned, RaftKeyError> {
        let mut watch = self.consensus.watch(&self.key);
        loop {
            match watch.next().await {
                Change::Put(entry) if entry.key == self.key && Some(entry.revision) > after => {
                    return Ok(Versioned {
                        value: entry.value,
                        revision: entry.revision,
                    });
                }
                Change::CutOff { why } => return Err(RaftKeyError::Failed(why)),
                _ => {}
            }
        }
    }
}
