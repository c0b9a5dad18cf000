//! Answers the requests of other copies.

use openraft::AsyncRuntime;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, TransferLeaderRequest, VoteRequest,
};
use treewarden_consensus::engine::VoterId;
use treewarden_consensus::plumbing::{log_id, position, stored_membership, to_vote, vote};

use super::raft::machine::Image;
use super::raft::wire::{self, Ballot, Call, Reply};
use super::raft::{Snapshot, SnapshotMeta, convert};
use super::record::Checkpoint;
use super::{Parts, Replica};

/// A whole copy of which not all has come yet.
pub(super) struct Incoming {
    of: (VoterId, u64),
    checkpoint: Checkpoint,
}

impl<R: AsyncRuntime> Replica<R> {
    pub(crate) async fn receive(&self, from: VoterId, request: &[u8]) -> Vec<u8> {
        let reply = match self.0.admit(request) {
            Ok(call) => self.0.answer(from, call).await,
            Err(why) => Err(why),
        };
        wire::write(&reply.unwrap_or_else(Reply::Refused))
    }
}

impl<R: AsyncRuntime> Parts<R> {
    /// Reads a request, if it is for this copy.
    fn admit(&self, request: &[u8]) -> Result<Call, String> {
        let (envelope, rest) = wire::read_call(request)?;
        if (envelope.to, envelope.group) != (self.me, self.group) {
            return Err("it is for another copy".into());
        }
        if let Some(error) = self.log.failed() {
            return Err(error.to_string());
        }
        postcard::from_bytes(rest).map_err(|error| error.to_string())
    }

    async fn answer(&self, from: VoterId, call: Call) -> Result<Reply, String> {
        match call {
            Call::Append {
                vote: theirs,
                previous,
                entries,
                committed,
            } => {
                let request = AppendEntriesRequest {
                    vote: vote(theirs),
                    prev_log_id: previous.map(log_id),
                    entries: entries.into_iter().map(convert::entry).collect(),
                    leader_commit: committed.map(log_id),
                };
                let response = self.raft.append_entries(request).await;
                Ok(match response.map_err(|error| error.to_string())? {
                    AppendEntriesResponse::Success => Reply::Appended,
                    AppendEntriesResponse::PartialSuccess(last) => {
                        Reply::AppendedUpTo(last.as_ref().map(position))
                    }
                    AppendEntriesResponse::Conflict => Reply::Conflict,
                    AppendEntriesResponse::HigherVote(vote) => Reply::HigherVote(to_vote(&vote)),
                })
            }
            Call::Fetch(fetch) => Ok(Reply::Offer(self.repairer.offer::<R>(fetch).await)),
            Call::Vote(ballot) => self.vote(ballot, false).await,
            Call::PreVote(ballot) => self.vote(ballot, true).await,
            Call::TakeOver {
                vote: theirs,
                next,
                last,
            } => {
                let request = TransferLeaderRequest::new(vote(theirs), next, last.map(log_id));
                let response = self.raft.handle_transfer_leader(request).await;
                if let Err(error) = response.map_err(|error| error.to_string())? {
                    tracing::debug!(%error, "this copy does not take over");
                }
                Ok(Reply::Understood)
            }
            Call::Begin {
                transfer,
                checkpoint,
            } => {
                let mut incoming = self.incoming.lock().await;
                let mut inner = self.machine.lock().await;
                let theirs = checkpoint.state.clone();
                let begin = move || inner.disk.begin_incoming(&theirs);
                let begun = self.machine.blocking::<R, _, _>(begin).await;
                let needs = begun.map_err(|error| error.to_string())?;
                *incoming = Some(Incoming {
                    of: (from, transfer),
                    checkpoint: *checkpoint,
                });
                Ok(Reply::Needs(needs.map_err(|error| error.to_string())?))
            }
            Call::Piece {
                transfer,
                id,
                offset,
                bytes,
            } => {
                let incoming = self.incoming.lock().await;
                let of = incoming.as_ref().map(|incoming| incoming.of);
                if of != Some((from, transfer)) {
                    return Err("this copy takes over from another one by now".into());
                }
                let mut inner = self.machine.lock().await;
                let taken = inner.disk.take_incoming(id, offset, &bytes);
                taken.map_err(|error| error.to_string())?;
                Ok(Reply::Understood)
            }
            Call::Finish {
                transfer,
                vote: theirs,
                whole_from,
            } => {
                let mut incoming = self.incoming.lock().await;
                let found = incoming.take_if(|incoming| incoming.of == (from, transfer));
                let Some(Incoming { mut checkpoint, .. }) = found else {
                    return Err("this copy takes over from another one by now".into());
                };
                checkpoint.whole_from = whole_from;
                let (at, membership) = checkpoint.membership.clone();
                let snapshot = Snapshot {
                    meta: SnapshotMeta {
                        last_log_id: checkpoint.last.map(log_id),
                        last_membership: stored_membership(at, membership),
                    },
                    snapshot: Image {
                        checkpoint: checkpoint.into(),
                        machine: self.machine.clone(),
                    },
                };
                let installed = self
                    .raft
                    .install_full_snapshot(vote(theirs), snapshot)
                    .await;
                let installed = installed.map_err(|error| error.to_string())?;
                Ok(Reply::Installed(to_vote(&installed.vote)))
            }
        }
    }

    async fn vote(&self, ballot: Ballot, is_trial: bool) -> Result<Reply, String> {
        let mut request = VoteRequest::new(vote(ballot.vote), ballot.last.map(log_id));
        request.leadership_transfer = ballot.is_handed_over;
        let response = match is_trial {
            true => self.raft.pre_vote(request).await,
            false => self.raft.vote(request).await,
        };
        let response = response.map_err(|error| error.to_string())?;
        Ok(Reply::Voted {
            vote: to_vote(&response.vote),
            is_granted: response.vote_granted,
            last: response.last_log_id.as_ref().map(position),
        })
    }
}
