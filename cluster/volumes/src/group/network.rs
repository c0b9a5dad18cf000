//! Sends Raft requests and snapshots to the other replicas of a volume.

use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft::AsyncRuntime;
use treewarden_consensus::engine::{PeerError, Peers, VoterId};
use treewarden_consensus::raft::{self, Request, Response, Snapshot, Transport, Vote};
use treewarden_runtime::wire::codec;

use super::wire::{Call, Envelope, Reply};
use crate::group::record::Checkpoint;
use crate::group::repair::Repairer;

/// How many bytes of a file are sent in one request.
const PIECE: usize = 512 << 10;
/// The timeouts for one piece, and for the start and the end of a transfer, which copy and sync
/// files.
const PIECE_MAX: Duration = Duration::from_secs(10);
const BEGIN_MAX: Duration = Duration::from_secs(120);

/// The [`Transport`] of a replica.
pub(crate) struct Network<R> {
    pub(crate) files: Repairer,
    pub(crate) runtime: PhantomData<fn() -> R>,
}

pub(crate) struct Links {
    pub(crate) me: u64,
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) group: u64,
    /// The transfer rate to a new replica, in bytes per second.
    pub(crate) rate: u64,
    pub(crate) transfers: AtomicU64,
}

impl Links {
    pub(crate) async fn call(
        &self,
        to: u64,
        call: &Call,
        limit: Duration,
    ) -> Result<Reply, PeerError> {
        let envelope = Envelope {
            version: call.version(),
            group: self.group,
            to,
        };
        let request = raft::encode(&(envelope, call));
        let answer = self.peers.call(VoterId(to), request, limit).await?;
        let reply = postcard::from_bytes(&answer);
        match reply.map_err(|error| PeerError::Unreachable(codec::describe(error)))? {
            Reply::Refused(why) => Err(PeerError::Unreachable(why)),
            reply => Ok(reply),
        }
    }
}

impl<R: AsyncRuntime> Transport for Network<R> {
    fn send(
        &self,
        to: u64,
        request: Request,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Response, PeerError>> {
        let call = Call::from(request);
        Box::pin(async move { self.files.links.call(to, &call, timeout).await?.try_into() })
    }

    fn send_snapshot(
        &self,
        to: u64,
        vote: Vote,
        snapshot: Snapshot,
        _: Duration,
    ) -> BoxFuture<'_, Result<Vote, PeerError>> {
        Box::pin(async move { self.send_files(to, vote, &snapshot.data()).await })
    }

    fn is_fit_to_lead(&self, member: u64, timeout: Duration) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            let reply = self.files.links.call(member, &Call::IsFit, timeout).await;
            matches!(reply, Ok(Reply::IsFit(true)))
        })
    }
}

impl<R: AsyncRuntime> Network<R> {
    /// Sends a checkpoint and its files at the configured rate, and returns the receiver's vote.
    async fn send_files(
        &self,
        to: u64,
        vote: Vote,
        checkpoint: &Arc<Checkpoint>,
    ) -> Result<Vote, PeerError> {
        let Repairer { machine, links } = &self.files;
        let _keeps_removed_files = machine.sending();
        // The number lets the receiver reject the requests of a transfer that a newer one has
        // replaced.
        let transfer = links.transfers.fetch_add(1, Ordering::Relaxed);

        // Editions are local to each replica, so the receiver chooses its own.
        let theirs = Checkpoint {
            editions: Default::default(),
            ..Checkpoint::clone(checkpoint)
        };
        let begin = Call::Begin {
            transfer,
            checkpoint: Box::new(theirs),
        };
        let needs = match links.call(to, &begin, BEGIN_MAX).await? {
            Reply::Needs(needs) => needs,
            other => return Err(PeerError::unexpected(&other)),
        };

        // The receiver has listed the files that it lacks, each with the offset from which it needs
        // the bytes.
        for (id, mut offset) in needs {
            let Some(file) = checkpoint.state.files().find(|file| file.id == id) else {
                return Err(failed(
                    "the receiver requested a file that is not in the snapshot",
                ));
            };

            while offset < file.length {
                let length = PIECE.min((file.length - offset) as usize);
                let read = self
                    .files
                    .read::<R>(id, offset..offset + length as u64)
                    .await;
                let mut bytes = read.map_err(failed)?.unwrap_or_default();
                // Bytes that later entries have truncated or removed are sent as zeros, or as they
                // are now. The receiver applies those entries too before it serves any read.
                bytes.resize(length, 0);

                let sent = bytes.len() as u64;
                let piece = Call::Piece {
                    transfer,
                    id,
                    offset,
                    bytes: bytes.into(),
                };
                match links.call(to, &piece, PIECE_MAX).await? {
                    Reply::Understood => offset += sent,
                    other => return Err(PeerError::unexpected(&other)),
                }
                R::sleep(Duration::from_secs_f64(sent as f64 / links.rate as f64)).await;
            }
        }

        // `whole_from` is read after the last piece, because the pieces may reflect any entry that
        // was applied during the transfer.
        let finish = Call::Finish {
            transfer,
            vote,
            whole_from: machine.whole_from().await,
        };
        match links.call(to, &finish, BEGIN_MAX).await? {
            Reply::Installed(theirs) => Ok(theirs),
            other => Err(PeerError::unexpected(&other)),
        }
    }
}

fn failed(why: impl ToString) -> PeerError {
    PeerError::Unreachable(why.to_string())
}
