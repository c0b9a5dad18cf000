//! Where the assignment lies if the cluster has a [replicated store](treewarden_consensus): one entry, written only by who has read the last one.
//!
//! Without one the nodes keep it themselves: see [`planning`](crate::planning).

use treewarden_consensus::{Change, Consensus, ConsensusError};

#[derive(Clone, Debug)]
pub(crate) struct Board {
    pub(crate) consensus: Consensus,
    pub(crate) key: String,
}

/// A value, and which write it is from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Posted {
    pub(crate) value: Vec<u8>,
    pub(crate) revision: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum BoardError {
    #[error("another node has written the key in the meantime")]
    Conflict,
    /// The read or write failed, or its outcome is unknown.
    #[error("{0}")]
    Failed(String),
}

impl From<ConsensusError> for BoardError {
    fn from(error: ConsensusError) -> Self {
        match error {
            ConsensusError::Conflict { .. } => Self::Conflict,
            other => Self::Failed(other.to_string()),
        }
    }
}

impl Board {
    pub(crate) async fn read(&self) -> Result<Option<Posted>, BoardError> {
        let entry = self.consensus.get(&self.key).await?;
        Ok(entry.map(|entry| Posted {
            value: entry.value,
            revision: entry.revision,
        }))
    }

    /// Writes a value if the last one is of this revision (`None`: if there is none), and returns its revision.
    pub(crate) async fn write(
        &self,
        value: Vec<u8>,
        after: Option<u64>,
    ) -> Result<u64, BoardError> {
        Ok(self.consensus.put_if(&self.key, value, after).await?)
    }

    /// Waits for a value of a later revision. It may miss some, but not the last one.
    pub(crate) async fn changed(&self, after: Option<u64>) -> Result<Posted, BoardError> {
        let mut watch = self.consensus.watch(&self.key);
        loop {
            match watch.next().await {
                Change::Put(entry) if entry.key == self.key && Some(entry.revision) > after => {
                    return Ok(Posted {
                        value: entry.value,
                        revision: entry.revision,
                    });
                }
                Change::CutOff { why } => return Err(BoardError::Failed(why)),
                _ => {}
            }
        }
    }
}
