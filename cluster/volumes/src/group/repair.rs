//! Verified reads, repair of blocks from other replicas, and scrubbing.
//!
//! Repair does not go through Raft: it changes no replicated state, and only gives a replica the
//! bytes that it should already have. It therefore needs no leader, and several replicas can
//! repair each other as long as each block is intact on one of them.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use openraft::AsyncRuntime;

use super::machine::Machine;
use super::network::Links;
use super::wire::{Call, Fetch, Reply};
use crate::files::checksums::BLOCK;
use crate::files::disk::{Disk, Suspect};
use crate::files::local::Accept;
use crate::files::suspects::BlockId;
use crate::files::tally::{Offer, Tally};

/// How long a replica waits to catch up with the one that asks it for a block.
const CATCH_UP_MAX: Duration = Duration::from_millis(500);
/// How long another replica has to send a block.
const FETCH_MAX: Duration = Duration::from_millis(1500);
/// How many blocks one round of repair or scrubbing handles at most.
const ROUND_BLOCKS: usize = 16;

/// The files of a replica, and the other replicas from which they can be repaired.
#[derive(Clone)]
pub(crate) struct Repairer {
    pub(crate) machine: Machine,
    pub(crate) links: Arc<Links>,
}

/// Why a block was not restored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RepairError {
    /// No reachable replica has provably right bytes.
    #[error(
        "the block at offset {offset} of file {file} failed verification on this replica, and no \
         other replica has supplied it; start the nodes that have the other replicas"
    )]
    NoSource { file: u64, offset: u64 },
    #[error("failed to repair a block of this replica: {0}")]
    Disk(String),
}

fn disk_error(error: impl ToString) -> RepairError {
    RepairError::Disk(error.to_string())
}

impl Repairer {
    /// Returns the part of `range` that the file has, or `None` if the file was removed.
    ///
    /// Blocks that fail verification are repaired first.
    pub(crate) async fn read<R: AsyncRuntime>(
        &self,
        id: u64,
        range: Range<u64>,
    ) -> Result<Option<Vec<u8>>, RepairError> {
        loop {
            let Some(file) = self.machine.lock().await.disk.range(id, range.clone()) else {
                return Ok(None);
            };
            let read = self
                .machine
                .blocking::<R, _, _>(move || file.read(Accept::Verified));
            let offset = match read.await.map_err(disk_error)? {
                Ok(bytes) => return Ok(Some(bytes)),
                Err(offset) => offset,
            };
            self.restore::<R>((id, offset)).await?;
        }
    }

    /// Makes sure that a block has its right bytes and a checksum.
    async fn restore<R: AsyncRuntime>(&self, block: BlockId) -> Result<(), RepairError> {
        let Some(suspect) = self
            .on_disk::<R, _>(move |disk| disk.inspect(block))
            .await?
        else {
            return Ok(());
        };
        let bytes = self.fetch(&suspect).await?;
        let restored = self.on_disk::<R, _>(move |disk| disk.restore(&suspect, &bytes));
        restored.await?.map_err(disk_error)
    }

    /// Asks all other replicas for a block, and returns as soon as the right bytes are known.
    ///
    /// Bytes are right if they match the block's checksum. For a block without one, another replica
    /// must have verified them, or a majority of the voters must have the same bytes.
    async fn fetch(&self, suspect: &Suspect) -> Result<Vec<u8>, RepairError> {
        let (mut voters, seen) = {
            let inner = self.machine.lock().await;
            (inner.voters(), inner.applied())
        };

        // The local bytes count as one offer, but only if this replica is a voter.
        let mut tally = Tally::new(suspect.block, voters.len());
        if voters.remove(&self.links.me)
            && let Some(own) = &suspect.own
            && let Some(bytes) = tally.add(Offer::Unconfirmed(own.clone().into()))
        {
            return Ok(bytes.to_vec());
        }

        let call = Call::Fetch(Fetch {
            id: suspect.id,
            cuts: suspect.cuts,
            range: suspect.block.start..suspect.block.end,
            seen,
        });
        let mut replies = FuturesUnordered::new();
        for voter in voters {
            replies.push(self.links.call(voter, &call, FETCH_MAX));
        }

        // After an error, the remaining replicas may still supply the block.
        while let Some(reply) = replies.next().await {
            if let Ok(Reply::Offer(offer)) = reply
                && let Some(bytes) = tally.add(offer)
            {
                return Ok(bytes.to_vec());
            }
        }

        let file = suspect.id;
        let offset = suspect.block.start;
        Err(RepairError::NoSource { file, offset })
    }

    /// Answers another replica that asks for a block.
    ///
    /// A block that is damaged here is not repaired first: the caller asks the other replicas too.
    pub(super) async fn offer<R: AsyncRuntime>(&self, fetch: Fetch) -> Offer {
        let find = || async {
            let inner = self.machine.lock().await;
            // Replicas have the same bytes only if they have truncated the file equally often
            // (`cuts`). A replica is whole if its files match its state, which they may not right
            // after a snapshot or a restart.
            let has_same_content =
                inner.is_whole() && inner.disk.has(fetch.id, fetch.cuts, fetch.range.end);
            inner
                .disk
                .range(fetch.id, fetch.range.clone())
                .filter(|_| has_same_content)
        };

        // `fetch` asks for one block at a time, so a longer range is not a valid request.
        if fetch.range.end.saturating_sub(fetch.range.start) > BLOCK {
            return Offer::Nothing;
        }

        // This replica may lag behind the caller, and have the block a moment later.
        let mut file = find().await;
        if file.is_none() {
            // A timeout needs no handling, because the second attempt decides.
            let _ = R::timeout(CATCH_UP_MAX, self.machine.reached(fetch.seen)).await;
            file = find().await;
        }
        let Some(file) = file else {
            return Offer::Nothing;
        };

        // Bytes without a checksum are offered too, because a majority can confirm them.
        let has_checksums = file.has_checksums();
        let read = move || file.read(Accept::Unconfirmed);
        let bytes = match self.machine.blocking::<R, _, _>(read).await {
            Ok(Ok(bytes)) => bytes.into(),
            Ok(Err(offset)) => {
                // The next round of repair handles the block, if it is damaged here too.
                let block = (fetch.id, offset);
                let _ = self.on_disk::<R, _>(move |disk| disk.inspect(block)).await;
                return Offer::Nothing;
            }
            Err(_) => return Offer::Nothing,
        };

        // The file must not have been truncated and overwritten during the read.
        match find().await {
            None => Offer::Nothing,
            Some(_) if has_checksums => Offer::Verified(bytes),
            Some(_) => Offer::Unconfirmed(bytes),
        }
    }

    /// Restores some of the suspect blocks, starting at `cursor`, and returns how many.
    ///
    /// The round ends at the first block that cannot be restored. The next round starts after that
    /// block, so that it does not hold up the others.
    pub(crate) async fn repair_round<R: AsyncRuntime>(&self, cursor: &mut BlockId) -> usize {
        for restored in 0..ROUND_BLOCKS {
            let next = self.machine.lock().await.disk.next_suspect(*cursor);
            let Some(block) = next else {
                // Store the new checksums, or the next process has to confirm the blocks again.
                if restored > 0
                    && let Err(error) = self.machine.checkpoint::<R>().await
                {
                    tracing::debug!(%error, "failed to write a checkpoint after a repair");
                }
                return restored;
            };
            *cursor = (block.0, block.1 + 1);
            if let Err(error) = self.restore::<R>(block).await {
                tracing::debug!(%error, "failed to restore a block; it will be retried");
                return restored;
            }
        }
        ROUND_BLOCKS
    }

    /// Verifies some blocks, starting at `cursor`. Damaged ones become suspects.
    ///
    /// Returns how many bytes were verified, which is 0 after the last block of the replica.
    pub(crate) async fn scrub_round<R: AsyncRuntime>(&self, cursor: &mut BlockId) -> u64 {
        let mut bytes = 0;
        for _ in 0..ROUND_BLOCKS {
            let inner = self.machine.lock().await;
            let Some((id, block)) = inner.disk.next_block(*cursor) else {
                break;
            };
            let file = inner.disk.range(id, block.start..block.end);
            // Writes continue while the disk is read.
            drop(inner);
            let read = move || file.map(|file| file.read(Accept::Unconfirmed));
            if let Ok(Some(Err(offset))) = self.machine.blocking::<R, _, _>(read).await {
                let _ = self
                    .on_disk::<R, _>(move |disk| disk.inspect((id, offset)))
                    .await;
            }
            *cursor = (id, block.end);
            bytes += block.length() as u64;
        }
        bytes
    }

    /// Runs `work` with exclusive access to the files, on a thread that may block.
    async fn on_disk<R: AsyncRuntime, T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Disk) -> T + Send + 'static,
    ) -> Result<T, RepairError> {
        let mut inner = self.machine.lock().await;
        let done = self
            .machine
            .blocking::<R, _, _>(move || work(&mut inner.disk));
        done.await.map_err(disk_error)
    }
}
