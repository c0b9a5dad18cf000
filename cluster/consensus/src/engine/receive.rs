//! Answers the requests of other voters.

use openraft::AsyncRuntime;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, TransferLeaderRequest, VoteRequest,
};
use treewarden_base::sync::MutexExt;

use super::VoterId;
use super::applied::Image;
use super::core::{Core, Parts};
use super::raft::convert;
use super::raft::wire::{self, Ballot, Call, Reply};
use super::raft::{Snapshot, machine};
use crate::log::{Entry, Position, Vote};

/// The longest snapshot that is taken: the state can't be larger.
const SNAPSHOT_MAX: u64 = 256 << 20;

/// A snapshot of which not all has come yet.
#[derive(Default)]
pub(super) struct Incoming {
    of: Option<(VoterId, Vote, Option<Position>)>,
    bytes: Vec<u8>,
}

impl<R: AsyncRuntime> Core<R> {
    pub(crate) async fn receive(&self, from: VoterId, request: &[u8]) -> Vec<u8> {
        let parts = self.parts();
        let reply = match parts.admit(from, request).await {
            Ok(call) => {
                parts.links.heard(from.0);
                parts.answer(from, call).await
            }
            Err(why) => Err(why),
        };
        wire::write(&reply.unwrap_or_else(Reply::Refused))
    }
}

impl<R: AsyncRuntime> Parts<R> {
    /// Reads a request, if it is for this voter.
    async fn admit(&self, from: VoterId, request: &[u8]) -> Result<Call, String> {
        let me = self.me;
        let (envelope, rest) = wire::read_call(request)?;
        if envelope.to != me.0 {
            let to = envelope.to;
            return Err(format!("this is voter {me}, and not {to}"));
        }
        if self.is_stopped() {
            return Err(self.stopped().to_string());
        }
        let call = postcard::from_bytes(rest).map_err(|error| error.to_string())?;
        match (self.links.store(), envelope.store) {
            (Some(mine), Some(theirs)) if mine != theirs => {
                return Err(format!(
                    "voter {from} belongs to store {theirs:x}, and voter {me} to {mine:x}: one of them was recovered without the other"
                ));
            }
            (None, Some(theirs)) => self.join(theirs).await.map_err(|error| error.to_string())?,
            _ => {}
        }
        Ok(call)
    }

    async fn answer(&self, from: VoterId, call: Call) -> Result<Reply, String> {
        match call {
            Call::Append {
                vote,
                previous,
                entries,
                committed,
            } => {
                entries.iter().try_for_each(Entry::check)?;
                let request = AppendEntriesRequest {
                    vote: convert::vote(vote),
                    prev_log_id: previous.map(convert::log_id),
                    entries: entries.into_iter().map(convert::entry).collect(),
                    leader_commit: committed.map(convert::log_id),
                };
                let response = self.raft.append_entries(request).await;
                let response = response.map_err(|error| error.to_string())?;
                if !matches!(response, AppendEntriesResponse::HigherVote(_)) {
                    self.note_commit(vote, committed);
                }
                Ok(match response {
                    AppendEntriesResponse::Success => Reply::Appended,
                    AppendEntriesResponse::PartialSuccess(last) => {
                        Reply::AppendedUpTo(last.as_ref().map(convert::position))
                    }
                    AppendEntriesResponse::Conflict => Reply::Conflict,
                    AppendEntriesResponse::HigherVote(vote) => {
                        Reply::HigherVote(convert::to_vote(&vote))
                    }
                })
            }
            Call::Vote(ballot) => self.vote(ballot, false).await,
            Call::PreVote(ballot) => self.vote(ballot, true).await,
            Call::Snapshot {
                vote,
                last,
                offset,
                length,
                bytes,
            } => {
                let whole = self.piece((from, vote, last), (offset, length), &bytes)?;
                let Some(bytes) = whole else {
                    return Ok(Reply::Piece);
                };
                let image = Image::from_bytes(&bytes)?;
                let snapshot = Snapshot {
                    meta: machine::meta(&image),
                    snapshot: bytes.into(),
                };
                let installed = self
                    .raft
                    .install_full_snapshot(convert::vote(vote), snapshot)
                    .await
                    .map_err(|error| error.to_string())?;
                Ok(Reply::Installed(convert::to_vote(&installed.vote)))
            }
            Call::TakeOver { vote, next, last } => {
                let request = TransferLeaderRequest::new(
                    convert::vote(vote),
                    next,
                    last.map(convert::log_id),
                );
                let response = self.raft.handle_transfer_leader(request).await;
                if let Err(error) = response.map_err(|error| error.to_string())? {
                    tracing::info!(%error, "this voter does not take over");
                }
                Ok(Reply::Understood)
            }
        }
    }

    async fn vote(&self, ballot: Ballot, is_trial: bool) -> Result<Reply, String> {
        let last = ballot.last.map(convert::log_id);
        let mut request = VoteRequest::new(convert::vote(ballot.vote), last);
        request.leadership_transfer = ballot.is_handed_over;
        let response = match is_trial {
            true => self.raft.pre_vote(request).await,
            false => self.raft.vote(request).await,
        };
        let response = response.map_err(|error| error.to_string())?;
        Ok(Reply::Voted {
            vote: convert::to_vote(&response.vote),
            is_granted: response.vote_granted,
            last: response.last_log_id.as_ref().map(convert::position),
        })
    }

    /// Adds a piece, and returns the snapshot when it is whole.
    fn piece(
        &self,
        of: (VoterId, Vote, Option<Position>),
        (offset, length): (u64, u64),
        bytes: &[u8],
    ) -> Result<Option<Vec<u8>>, String> {
        let mut incoming = self.incoming.locked();
        if offset == 0 {
            *incoming = Incoming {
                of: Some(of),
                bytes: Vec::new(),
            };
        }
        if incoming.of != Some(of) || incoming.bytes.len() as u64 != offset {
            return Err("a piece of a snapshot is missing: send it from the start".into());
        }
        if length > SNAPSHOT_MAX || offset + bytes.len() as u64 > length {
            return Err("the snapshot is longer than any can be".into());
        }
        incoming.bytes.extend_from_slice(bytes);
        match incoming.bytes.len() as u64 == length {
            true => Ok(Some(std::mem::take(&mut *incoming).bytes)),
            false => Ok(None),
        }
    }
}
