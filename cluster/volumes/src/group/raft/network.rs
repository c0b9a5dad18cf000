//! Sends the requests of openraft to other copies, and whole copies piece by piece.

use std::future::Future;
use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::Stream;
use openraft::async_runtime::Select2;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{AsyncRuntime, OptionalSend, RaftNetworkFactory, RaftNetworkV2};
use treewarden_consensus::engine::{PeerError, Peers, VoterId};
use treewarden_consensus::plumbing::{
    Appended, Member, RaftVote, append_limit, log_id, position, stream_append, to_vote, vote,
};

use super::machine::Image;
use super::wire::{self, Ballot, Call, Envelope, Reply};
use super::{Snapshot, Types, convert};
use crate::group::record::Checkpoint;
use crate::group::repair::Repairer;

/// How much of a file is sent at a time.
const PIECE: usize = 512 << 10;
/// How long another copy has for a piece, and for the files that it has already.
const PIECE_MAX: Duration = Duration::from_secs(10);
const BEGIN_MAX: Duration = Duration::from_secs(120);
/// Nobody waits for a follower to take a step, and with many volumes each has few: a short wait would double the requests.
const COMMIT_WAITS: Duration = Duration::from_millis(100);

/// The way to the others.
pub(crate) struct Network<R> {
    pub(crate) links: Arc<Links>,
    pub(crate) runtime: PhantomData<fn() -> R>,
}

pub(crate) struct Links {
    pub(crate) me: u64,
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) group: u64,
    /// How many bytes a second go to a copy that is made anew.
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
        let request = wire::write(&(envelope, call));
        let answer = self.peers.call(VoterId(to), request, limit).await?;
        let reply = postcard::from_bytes(&answer);
        match reply.map_err(|error| PeerError::Unreachable(error.to_string()))? {
            Reply::Refused(why) => Err(PeerError::Unreachable(why)),
            reply => Ok(reply),
        }
    }
}

impl<R: AsyncRuntime> RaftNetworkFactory<Types<R>> for Network<R> {
    type Network = Peer<R>;

    async fn new_client(&mut self, target: u64, _: &Member) -> Peer<R> {
        Peer {
            links: self.links.clone(),
            target,
            runtime: PhantomData,
        }
    }
}

/// The way to one of them.
pub(crate) struct Peer<R> {
    links: Arc<Links>,
    target: u64,
    runtime: PhantomData<fn() -> R>,
}

impl<R: AsyncRuntime> Peer<R> {
    async fn call(&self, call: Call, limit: Duration) -> Result<Reply, RPCError<Types<R>>> {
        let answer = self.links.call(self.target, &call, limit).await;
        answer.map_err(|error| match error {
            PeerError::TimedOut => RPCError::Network(NetworkError::new(&error)),
            error => RPCError::Unreachable(Unreachable::new(&error)),
        })
    }

    async fn ballot(
        &self,
        request: VoteRequest<Types<R>>,
        option: &RPCOption,
        call: impl FnOnce(Ballot) -> Call,
    ) -> Result<VoteResponse<Types<R>>, RPCError<Types<R>>> {
        let ballot = Ballot {
            vote: to_vote(&request.vote),
            last: request.last_log_id.as_ref().map(position),
            is_handed_over: request.leadership_transfer,
        };
        match self.call(call(ballot), option.hard_ttl()).await? {
            Reply::Voted {
                vote: theirs,
                is_granted,
                last,
            } => Ok(VoteResponse::new(
                vote(theirs),
                last.map(log_id),
                is_granted,
            )),
            other => Err(unexpected(&other)),
        }
    }

    /// Sends everything, no faster than it may, and returns the vote that the other one has.
    async fn copy(&self, by: &RaftVote, image: &Image) -> Result<RaftVote, RPCError<Types<R>>> {
        let Image {
            checkpoint,
            machine,
        } = image;
        let _stay = machine.sending();
        let files = Repairer {
            machine: machine.clone(),
            links: self.links.clone(),
        };
        let transfer = self.links.transfers.fetch_add(1, Ordering::Relaxed);
        let theirs = Checkpoint {
            editions: Default::default(),
            ..Checkpoint::clone(checkpoint)
        };
        let begin = Call::Begin {
            transfer,
            checkpoint: Box::new(theirs),
        };
        let needs = match self.call(begin, BEGIN_MAX).await? {
            Reply::Needs(needs) => needs,
            other => return Err(unexpected(&other)),
        };
        for (id, mut offset) in needs {
            let Some(file) = checkpoint.state.files().find(|file| file.id == id) else {
                return Err(failed("a file is asked for that was not offered"));
            };
            while offset < file.length {
                let length = PIECE.min((file.length - offset) as usize);
                let read = files.read::<R>(id, offset..offset + length as u64).await;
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
                match self.call(piece, PIECE_MAX).await? {
                    Reply::Understood => offset += sent,
                    other => return Err(unexpected(&other)),
                }
                R::sleep(Duration::from_secs_f64(
                    sent as f64 / self.links.rate as f64,
                ))
                .await;
            }
        }
        let finish = Call::Finish {
            transfer,
            vote: to_vote(by),
            whole_from: machine.whole_from().await,
        };
        match self.call(finish, BEGIN_MAX).await? {
            Reply::Installed(theirs) => Ok(vote(theirs)),
            other => Err(unexpected(&other)),
        }
    }
}

fn failed<R: AsyncRuntime>(why: impl ToString) -> RPCError<Types<R>> {
    RPCError::Network(NetworkError::from_string(why.to_string()))
}

fn unexpected<R: AsyncRuntime>(reply: &Reply) -> RPCError<Types<R>> {
    failed(format!("an answer to another question: {reply:?}"))
}

impl<R: AsyncRuntime> RaftNetworkV2<Types<R>> for Peer<R> {
    type SnapshotData = Image;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types<R>>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<Types<R>>, RPCError<Types<R>>> {
        let call = Call::Append {
            vote: to_vote(&request.vote),
            previous: request.prev_log_id.as_ref().map(position),
            entries: request.entries.iter().map(convert::to_entry).collect(),
            committed: request.leader_commit.as_ref().map(position),
        };
        match self.call(call, append_limit(&request, &option)).await? {
            Reply::Appended => Ok(AppendEntriesResponse::Success),
            Reply::AppendedUpTo(last) => {
                Ok(AppendEntriesResponse::PartialSuccess(last.map(log_id)))
            }
            Reply::Conflict => Ok(AppendEntriesResponse::Conflict),
            Reply::HigherVote(theirs) => Ok(AppendEntriesResponse::HigherVote(vote(theirs))),
            other => Err(unexpected(&other)),
        }
    }

    fn stream_append<'s, S>(&'s mut self, requests: S, option: RPCOption) -> Appended<'s, Types<R>>
    where
        S: Stream<Item = AppendEntriesRequest<Types<R>>> + OptionalSend + Unpin + 'static,
    {
        stream_append(self, requests, option, COMMIT_WAITS)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types<R>>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types<R>>, RPCError<Types<R>>> {
        self.ballot(request, &option, Call::Vote).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types<R>>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types<R>>, RPCError<Types<R>>> {
        self.ballot(request, &option, Call::PreVote).await
    }

    async fn full_snapshot(
        &mut self,
        by: RaftVote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types<R>>, StreamingError<Types<R>>> {
        let copy = self.copy(&by, &snapshot.snapshot);
        match R::select2(copy, cancel).await {
            Select2::First(Ok(theirs)) => Ok(SnapshotResponse::new(theirs)),
            Select2::First(Err(error)) => Err(error.into()),
            Select2::Second(closed) => Err(closed.into()),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types<R>>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types<R>>, RPCError<Types<R>>> {
        let call = Call::TakeOver {
            vote: to_vote(request.from_leader()),
            next: *request.to_node_id(),
            last: request.last_log_id().map(position),
        };
        match self.call(call, option.hard_ttl()).await? {
            Reply::Understood => Ok(Ok(())),
            other => Err(unexpected(&other)),
        }
    }
}
