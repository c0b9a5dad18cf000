//! Handles the requests of other voters.

use std::sync::Arc;

use openraft::AsyncRuntime;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::wire::codec;

use super::VoterId;
use super::applied::Image;
use super::core::{Core, Parts};
use super::wire::{self, Call, Reply};
use crate::raft::{self, Entry, Position, Request, Response, Snapshot, Vote};

/// The size limit of a received snapshot, which is above the largest possible state.
const SNAPSHOT_MAX: u64 = 256 << 20;

/// A snapshot that has been received in part.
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
        raft::encode(&reply.unwrap_or_else(Reply::Refused))
    }
}

impl<R: AsyncRuntime> Parts<R> {
    /// Decodes a request, and rejects it unless it is for this voter and its store.
    async fn admit(&self, from: VoterId, request: &[u8]) -> Result<Call, String> {
        let me = self.me;
        let (envelope, rest) = wire::read_call(request)?;
        if envelope.to != me.0 {
            let to = envelope.to;
            return Err(format!(
                "the request is for voter {to}, but this is voter {me}"
            ));
        }
        if self.is_stopped() {
            return Err(self.stopped().to_string());
        }
        let call = postcard::from_bytes(rest).map_err(codec::describe)?;
        match (self.links.store(), envelope.store) {
            (Some(mine), Some(theirs)) if mine != theirs => {
                return Err(format!(
                    "voter {from} belongs to store {theirs:x}, but voter {me} belongs to store \
                     {mine:x}; one of them was recovered without the other"
                ));
            }
            (None, Some(theirs)) => self.join(theirs).await.map_err(|error| error.to_string())?,
            _ => {}
        }
        Ok(call)
    }

    /// Passes an admitted request to Raft. An error is the reason for a refusal, which goes back to
    /// the sender.
    async fn answer(&self, from: VoterId, call: Call) -> Result<Reply, String> {
        // The commit index of an append tells this voter how far it must get to count as caught up.
        // It is copied here because the request is moved below.
        let commit = match &call {
            Call::Append(append) => Some((append.vote, append.committed)),
            _ => None,
        };

        let request = match call {
            Call::Append(append) => Request::Append(append.map(Entry::erase)),
            Call::Vote(ballot) => Request::Vote(ballot),
            Call::PreVote(ballot) => Request::PreVote(ballot),
            Call::Transfer(transfer) => Request::Transfer(transfer),
            Call::Snapshot {
                vote,
                last,
                offset,
                length,
                bytes,
            } => {
                // A snapshot arrives in pieces, and Raft receives it only when it is complete.
                let whole = self.add_piece((from, vote, last), (offset, length), &bytes)?;
                let Some(bytes) = whole else {
                    return Ok(Reply::Piece);
                };

                let snapshot =
                    Snapshot::new(Image::from_bytes(&bytes)?.progress(), Arc::new(bytes));
                let installed = self.group.install_snapshot(vote, snapshot).await;
                return installed.map(Reply::Installed);
            }
        };
        let response = self.group.handle(request).await?;

        // A higher vote means that the sender has been superseded, so its commit index may be old.
        if let Some((leader, committed)) = commit
            && !matches!(response, Response::HigherVote(_))
        {
            self.note_commit(leader, committed);
        }
        Ok(response.into())
    }

    /// Adds a piece of a snapshot, and returns the snapshot once it is complete.
    fn add_piece(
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
            return Err("a piece of the snapshot is missing; restart the transfer".into());
        }
        if length > SNAPSHOT_MAX || offset + bytes.len() as u64 > length {
            return Err("the snapshot exceeds its declared length or the limit of 256 MiB".into());
        }
        incoming.bytes.extend_from_slice(bytes);
        if incoming.bytes.len() as u64 == length {
            Ok(Some(std::mem::take(&mut *incoming).bytes))
        } else {
            Ok(None)
        }
    }
}
