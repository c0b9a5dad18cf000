//! Sends the requests of openraft to other voters.

use std::collections::BTreeMap;
use std::future::Future;
use std::marker::PhantomData;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::Stream;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{AsyncRuntime, OptionalSend, RaftNetworkFactory, RaftNetworkV2, RaftTypeConfig};
use treewarden_base::sync::MutexExt;

use super::piggyback::{Appended, stream_append};
use super::wire::{self, Ballot, Call, Envelope, Reply};
use super::{Snapshot, SnapshotBytes, Types, Vote, convert};
use crate::engine::applied::Clock;
use crate::engine::contacts::Contacts;
use crate::engine::{PeerError, Peers, VoterId};
use crate::log::Member;

/// How much of a snapshot is sent at a time.
const PIECE: usize = 768 << 10;
/// How much later than the leader a follower may tell those who watch.
const COMMIT_WAITS: Duration = Duration::from_millis(10);

/// How long a follower has for a request. openraft gives it the time between two heartbeats. Entries have to be carried and synced, which takes longer on a slow
/// link or a busy disk, and sending them again would make that worse.
pub fn append_limit<C: RaftTypeConfig>(
    request: &AppendEntriesRequest<C>,
    option: &RPCOption,
) -> Duration {
    option.hard_ttl() * if request.entries.is_empty() { 1 } else { 6 }
}

/// The way to the others.
pub(crate) struct Network<R> {
    pub(crate) links: Arc<Links>,
    pub(crate) runtime: PhantomData<fn() -> R>,
}

pub(crate) struct Links {
    pub(crate) peers: Arc<dyn Peers>,
    /// The store to which this voter belongs; 0 for none yet.
    pub(crate) store: AtomicU64,
    pub(crate) contacts: Mutex<Contacts>,
    pub(crate) clock: Clock,
    /// Why voters refuse requests of this one.
    pub(crate) refusals: Mutex<BTreeMap<u64, String>>,
}

impl Links {
    pub(crate) fn store(&self) -> Option<u64> {
        Some(self.store.load(Ordering::Acquire)).filter(|store| *store != 0)
    }

    pub(crate) fn heard(&self, voter: u64) {
        self.contacts.locked().heard(voter, (self.clock)());
    }

    async fn call(&self, to: u64, call: &Call, limit: Duration) -> Result<Reply, PeerError> {
        let envelope = Envelope {
            version: wire::VERSION,
            store: self.store(),
            to,
        };
        let request = wire::write(&(envelope, call));
        let answer = self.peers.call(VoterId(to), request, limit).await?;
        let reply = postcard::from_bytes(&answer);
        let reply = reply.map_err(|error| PeerError::Unreachable(error.to_string()))?;
        if let Reply::Refused(why) = reply {
            let mut refusals = self.refusals.locked();
            if refusals.get(&to) != Some(&why) {
                tracing::warn!(voter = to, why, "a voter refuses the requests of this one");
                refusals.insert(to, why.clone());
            }
            return Err(PeerError::Unreachable(why));
        }
        self.heard(to);
        Ok(reply)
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
    async fn call(&self, call: Call, option: &RPCOption) -> Result<Reply, RPCError<Types<R>>> {
        let limit = option.hard_ttl();
        self.links
            .call(self.target, &call, limit)
            .await
            .map_err(|error| match error {
                PeerError::Unreachable(_) => RPCError::Unreachable(Unreachable::new(&error)),
                PeerError::TimedOut => RPCError::Network(NetworkError::new(&error)),
            })
    }

    async fn ballot(
        &self,
        request: VoteRequest<Types<R>>,
        option: &RPCOption,
        call: impl FnOnce(Ballot) -> Call,
    ) -> Result<VoteResponse<Types<R>>, RPCError<Types<R>>> {
        let ballot = Ballot {
            vote: convert::to_vote(&request.vote),
            last: request.last_log_id.as_ref().map(convert::position),
            is_handed_over: request.leadership_transfer,
        };
        match self.call(call(ballot), option).await? {
            Reply::Voted {
                vote,
                is_granted,
                last,
            } => Ok(VoteResponse::new(
                convert::vote(vote),
                last.map(convert::log_id),
                is_granted,
            )),
            other => Err(unexpected(&other)),
        }
    }
}

fn unexpected<R: AsyncRuntime>(reply: &Reply) -> RPCError<Types<R>> {
    RPCError::Network(NetworkError::from_string(format!(
        "an answer to another question: {reply:?}"
    )))
}

impl<R: AsyncRuntime> RaftNetworkV2<Types<R>> for Peer<R> {
    type SnapshotData = SnapshotBytes;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types<R>>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<Types<R>>, RPCError<Types<R>>> {
        let call = Call::Append {
            vote: convert::to_vote(&request.vote),
            previous: request.prev_log_id.as_ref().map(convert::position),
            entries: request.entries.iter().map(convert::to_entry).collect(),
            committed: request.leader_commit.as_ref().map(convert::position),
        };
        let option = RPCOption::new(append_limit(&request, &option));
        match self.call(call, &option).await? {
            Reply::Appended => Ok(AppendEntriesResponse::Success),
            Reply::AppendedUpTo(last) => Ok(AppendEntriesResponse::PartialSuccess(
                last.map(convert::log_id),
            )),
            Reply::Conflict => Ok(AppendEntriesResponse::Conflict),
            Reply::HigherVote(vote) => Ok(AppendEntriesResponse::HigherVote(convert::vote(vote))),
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
        vote: Vote,
        snapshot: Snapshot,
        _cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types<R>>, StreamingError<Types<R>>> {
        let bytes = &snapshot.snapshot;
        let mut offset = 0;
        loop {
            let end = (offset + PIECE).min(bytes.len());
            let call = Call::Snapshot {
                vote: convert::to_vote(&vote),
                last: snapshot.meta.last_log_id.as_ref().map(convert::position),
                offset: offset as u64,
                length: bytes.len() as u64,
                bytes: bytes[offset..end].to_vec(),
            };
            match self.call(call, &option).await? {
                Reply::Piece => offset = end,
                Reply::Installed(vote) => return Ok(SnapshotResponse::new(convert::vote(vote))),
                other => return Err(unexpected(&other).into()),
            }
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types<R>>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types<R>>, RPCError<Types<R>>> {
        let call = Call::TakeOver {
            vote: convert::to_vote(request.from_leader()),
            next: *request.to_node_id(),
            last: request.last_log_id().map(convert::position),
        };
        match self.call(call, &option).await? {
            Reply::Understood => Ok(Ok(())),
            other => Err(unexpected(&other)),
        }
    }
}
