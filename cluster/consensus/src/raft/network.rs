//! The Raft requests between members, and the adapter through which openraft sends them.

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use futures_util::Stream;
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use openraft::async_runtime::Select2;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{AsyncRuntime, OptionalSend, RaftNetworkFactory, RaftNetworkV2};
use serde::Serialize;

use super::machine::RaftSnapshot;
use super::piggyback::piggybacked;
use super::types::RaftVote;
use super::{
    Append, Ballot, Command, Entry, Member, Position, Snapshot, Transfer, Types, Vote, Voted,
};
use crate::engine::PeerError;

/// How many heartbeat intervals a follower has for a request with entries. It must receive and
/// sync them, and a retry would only add to the load of a slow link or a busy disk.
const APPEND_TIMEOUT_FACTOR: u32 = 6;

/// A Raft request. Each kind of group has its own wire format for it.
pub enum Request {
    Append(Append<dyn Command>),
    Vote(Ballot),
    /// Asks whether a vote would be granted, without changing any state. This keeps a member that
    /// returns from a partition from ending the current term.
    PreVote(Ballot),
    Transfer(Transfer),
}

/// The response to a [`Request`].
#[derive(Debug)]
pub enum Response {
    Appended,
    /// Part of the wire formats, although no node sends it.
    AppendedUpTo(Option<Position>),
    Conflict,
    HigherVote(Vote),
    Voted(Voted),
    TransferReceived,
}

/// Implements the conversions of `Request` and `Response` for an owner's two wire enums.
///
/// The owners cannot share these enums. postcard encodes a variant by its position, and the
/// wire formats have Raft's variants at different positions.
#[doc(hidden)]
#[macro_export]
macro_rules! impl_raft_conversions {
    ($call:ident, $reply:ident) => {
        const _: () = {
            use $crate::engine::PeerError;
            use $crate::raft::{Entry, Request, Response};

            impl From<Request> for $call {
                fn from(request: Request) -> Self {
                    match request {
                        Request::Append(append) => Self::Append(append.map(Entry::downcast)),
                        Request::Vote(ballot) => Self::Vote(ballot),
                        Request::PreVote(ballot) => Self::PreVote(ballot),
                        Request::Transfer(transfer) => Self::Transfer(transfer),
                    }
                }
            }

            impl From<Response> for $reply {
                fn from(response: Response) -> Self {
                    match response {
                        Response::Appended => Self::Appended,
                        Response::AppendedUpTo(last) => Self::AppendedUpTo(last),
                        Response::Conflict => Self::Conflict,
                        Response::HigherVote(vote) => Self::HigherVote(vote),
                        Response::Voted(voted) => Self::Voted(voted),
                        Response::TransferReceived => Self::Understood,
                    }
                }
            }

            impl TryFrom<$reply> for Response {
                type Error = PeerError;

                fn try_from(reply: $reply) -> Result<Self, PeerError> {
                    Ok(match reply {
                        $reply::Appended => Self::Appended,
                        $reply::AppendedUpTo(last) => Self::AppendedUpTo(last),
                        $reply::Conflict => Self::Conflict,
                        $reply::HigherVote(vote) => Self::HigherVote(vote),
                        $reply::Voted(voted) => Self::Voted(voted),
                        $reply::Understood => Self::TransferReceived,
                        other => return Err(PeerError::unexpected(&other)),
                    })
                }
            }
        };
    };
}

/// Sends requests to the other members of a group.
pub trait Transport: Send + Sync + 'static {
    /// Sends a request, which the member `to` passes to [`Group::handle`](super::Group::handle).
    /// The future must end after `timeout`, because openraft never cancels a request.
    fn send(
        &self,
        to: u64,
        request: Request,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Response, PeerError>>;

    /// Sends a snapshot, and returns the vote of the receiver. The timeout is for each part.
    fn send_snapshot(
        &self,
        to: u64,
        vote: Vote,
        snapshot: Snapshot,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Vote, PeerError>>;

    /// Asks a member whether it is [fit to lead](super::Group::is_fit_to_lead). The default is for
    /// state machines that do not use the disk, where prompt Raft responses are enough.
    fn is_fit_to_lead(&self, _member: u64, _timeout: Duration) -> BoxFuture<'_, bool> {
        Box::pin(std::future::ready(true))
    }
}

/// Encodes a request, a response or a log record.
pub fn encode<T: Serialize>(message: &T) -> Vec<u8> {
    // Measuring first is cheaper than growing the buffer.
    postcard::serialized_size(message)
        .and_then(|size| postcard::serialize_with_flavor(message, Vec::with_capacity(size)))
        .expect("Raft messages can be encoded")
}

pub(super) struct Network {
    pub(super) transport: Arc<dyn Transport>,
    pub(super) commit_delay: Duration,
}

impl<R: AsyncRuntime> RaftNetworkFactory<Types<R>> for Network {
    type Network = Peer<R>;

    async fn new_client(&mut self, target: u64, _: &Member) -> Peer<R> {
        Peer {
            transport: self.transport.clone(),
            commit_delay: self.commit_delay,
            target,
            runtime: PhantomData,
        }
    }
}

/// The connection to one member.
pub(super) struct Peer<R> {
    transport: Arc<dyn Transport>,
    commit_delay: Duration,
    target: u64,
    runtime: PhantomData<fn() -> R>,
}

type RpcResult<T, R> = Result<T, RPCError<Types<R>>>;

impl<R: AsyncRuntime> Peer<R> {
    async fn send(&self, request: Request, timeout: Duration) -> RpcResult<Response, R> {
        let response = self.transport.send(self.target, request, timeout).await;
        response.map_err(rpc_error)
    }

    async fn request_vote(
        &self,
        kind: fn(Ballot) -> Request,
        request: VoteRequest<Types<R>>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<Types<R>>, R> {
        let ballot = Ballot {
            vote: request.vote.into(),
            last: request.last_log_id.map(Into::into),
            is_transfer: request.leadership_transfer_from.is_some(),
        };
        match self.send(kind(ballot), option.hard_ttl()).await? {
            Response::Voted(voted) => {
                let vote = RaftVote::from(voted.vote);
                let last = voted.last.map(Into::into);
                Ok(VoteResponse::new(vote, last, voted.is_granted))
            }
            other => Err(rpc_error(PeerError::unexpected(&other))),
        }
    }
}

fn rpc_error<R: AsyncRuntime>(error: PeerError) -> RPCError<Types<R>> {
    match error {
        PeerError::Unreachable(_) => RPCError::Unreachable(Unreachable::new(&error)),
        PeerError::TimedOut => RPCError::Network(NetworkError::new(&error)),
    }
}

impl<R: AsyncRuntime> RaftNetworkV2<Types<R>> for Peer<R> {
    type SnapshotData = Snapshot;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types<R>>,
        option: RPCOption,
    ) -> RpcResult<AppendResult<Types<R>>, R> {
        let timeout = if request.entries.is_empty() {
            option.hard_ttl()
        } else {
            option.hard_ttl() * APPEND_TIMEOUT_FACTOR
        };
        let append = Append {
            vote: request.vote.into(),
            previous: request.prev_log_id.map(Into::into),
            entries: request.entries.iter().map(Entry::from_raft).collect(),
            committed: request.leader_commit.map(Into::into),
        };
        let last = request.entries.last().map(|entry| entry.log_id);
        let response = self.send(Request::Append(append), timeout).await?;
        Ok(match (response, request.prev_log_id) {
            (Response::Appended, previous) => Ok(last.or(previous)),
            (Response::AppendedUpTo(last), _) => Ok(last.map(Into::into)),
            // The wire formats have no hint, so the leader bisects the follower's log.
            (Response::Conflict, Some(log_id)) => Err(AppendError::Conflict { log_id, hint: None }),
            (Response::HigherVote(vote), _) => Err(AppendError::HigherVote(vote.into())),
            (other, _) => return Err(rpc_error(PeerError::unexpected(&other))),
        })
    }

    fn stream_append<'s, S>(
        &'s mut self,
        requests: S,
        option: RPCOption,
    ) -> BoxFuture<'s, RpcResult<BoxStream<'s, RpcResult<AppendResult<Types<R>>, R>>, R>>
    where
        S: Stream<Item = AppendEntriesRequest<Types<R>>> + OptionalSend + Unpin + 'static,
    {
        let is_empty = |request: &S::Item| request.entries.is_empty();
        let requests = piggybacked::<R, _>(requests, self.commit_delay, is_empty);
        stream_append_sequential(self, requests, option)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types<R>>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<Types<R>>, R> {
        self.request_vote(Request::Vote, request, option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types<R>>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<Types<R>>, R> {
        self.request_vote(Request::PreVote, request, option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: RaftVote,
        snapshot: RaftSnapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types<R>>, StreamingError<Types<R>>> {
        let transport = &self.transport;
        let timeout = option.hard_ttl();
        let send = transport.send_snapshot(self.target, vote.into(), snapshot.snapshot, timeout);
        match R::select2(send, cancel).await {
            Select2::First(Ok(vote)) => Ok(SnapshotResponse::new(vote.into())),
            Select2::First(Err(error)) => Err(rpc_error::<R>(error).into()),
            Select2::Second(closed) => Err(closed.into()),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types<R>>,
        option: RPCOption,
    ) -> RpcResult<TransferLeaderResponse<Types<R>>, R> {
        let transfer = Request::Transfer(Transfer {
            vote: (*request.from_leader()).into(),
            next: *request.to_node_id(),
            last: request.last_log_id().copied().map(Into::into),
        });
        match self.send(transfer, option.hard_ttl()).await? {
            Response::TransferReceived => Ok(Ok(())),
            other => Err(rpc_error(PeerError::unexpected(&other))),
        }
    }
}
