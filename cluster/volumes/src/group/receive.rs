//! Handles the requests of other replicas.

use openraft::AsyncRuntime;
use treewarden_consensus::engine::VoterId;
use treewarden_consensus::raft::{self, Entry, Request};
use treewarden_runtime::wire::codec;

use super::machine::snapshot;
use super::record::Checkpoint;
use super::wire::{self, Call, Reply};
use super::{Parts, Replica};

/// A snapshot that has been received in part.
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
        raft::encode(&reply.unwrap_or_else(Reply::Refused))
    }
}

impl<R: AsyncRuntime> Parts<R> {
    /// Decodes a request, and rejects it unless it is for this replica.
    fn admit(&self, request: &[u8]) -> Result<Call, String> {
        let (envelope, rest) = wire::read_call(request)?;
        if (envelope.to, envelope.group) != (self.me, self.group_id) {
            return Err("the request is for another replica".into());
        }
        if let Some(error) = self.log.failed() {
            return Err(error.to_string());
        }
        postcard::from_bytes(rest).map_err(codec::describe)
    }

    /// Handles one request. An error is sent back as a refusal.
    ///
    /// A snapshot arrives as `Begin`, any number of `Piece`s and `Finish`. The sender and its
    /// `transfer` number identify it, and a new `Begin` replaces an unfinished transfer.
    async fn answer(&self, from: VoterId, call: Call) -> Result<Reply, String> {
        let request = match call {
            Call::Append(append) => Request::Append(append.map(Entry::erase)),
            Call::Vote(ballot) => Request::Vote(ballot),
            Call::PreVote(ballot) => Request::PreVote(ballot),
            Call::Transfer(transfer) => Request::Transfer(transfer),
            Call::Fetch(fetch) => return Ok(Reply::Offer(self.repairer.offer::<R>(fetch).await)),
            Call::IsFit => return Ok(Reply::IsFit(self.group.is_fit_to_lead())),
            Call::Begin {
                transfer,
                checkpoint,
            } => {
                // While the disk is full or hangs, transfers would only pile up behind the locks
                // below.
                self.group.check_accepts_requests()?;

                let mut incoming = self.incoming.lock().await;
                let mut inner = self.machine.lock().await;
                let theirs = checkpoint.state.clone();
                let begin = move || inner.disk.begin_incoming(&theirs);
                let begun = self.machine.blocking::<R, _, _>(begin).await;
                // The outer error is that of the pool. `needs` still holds the result of the disk.
                let needs = begun.map_err(|error| error.to_string())?;

                *incoming = Some(Incoming {
                    of: (from, transfer),
                    checkpoint: *checkpoint,
                });
                return needs.map(Reply::Needs).map_err(|error| error.to_string());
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
                    return Err("a newer snapshot transfer has replaced this one".into());
                }

                let mut inner = self.machine.lock().await;
                let take = move || inner.disk.take_incoming(id, offset, &bytes);
                let taken = self.machine.blocking::<R, _, _>(take).await;
                let taken = taken.map_err(|error| error.to_string())?;
                taken.map_err(|error| error.to_string())?;
                return Ok(Reply::Understood);
            }
            Call::Finish {
                transfer,
                vote,
                whole_from,
            } => {
                let mut incoming = self.incoming.lock().await;
                let found = incoming.take_if(|incoming| incoming.of == (from, transfer));
                let Some(Incoming { mut checkpoint, .. }) = found else {
                    return Err("a newer snapshot transfer has replaced this one".into());
                };

                // The pieces may reflect entries after the checkpoint, so the files are not served
                // until all entries before `whole_from` are applied.
                checkpoint.whole_from = whole_from;

                // The lock is held during the installation, or a new transfer could delete the
                // files that have been received.
                let snapshot = snapshot(checkpoint.into());
                let installed = self.group.install_snapshot(vote, snapshot).await;
                return installed.map(Reply::Installed);
            }
        };

        self.group.handle(request).await.map(Reply::from)
    }
}
