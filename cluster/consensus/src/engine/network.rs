//! Sends Raft requests and snapshots to the other voters.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::BoxFuture;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::wire::codec;

use super::applied::Clock;
use super::contacts::Contacts;
use super::wire::{self, Call, Envelope, Reply};
use super::{PeerError, Peers, VoterId};
use crate::raft::{self, Request, Response, Snapshot, Transport, Vote};

/// How many bytes of a snapshot are sent in one request.
const PIECE: usize = 768 << 10;

pub(crate) struct Links {
    pub(crate) peers: Arc<dyn Peers>,
    /// The ID of the store that this voter belongs to, or 0 for none.
    pub(crate) store: AtomicU64,
    pub(crate) contacts: Mutex<Contacts>,
    pub(crate) clock: Clock,
    /// The last logged reason for which each voter rejects the requests of this one.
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
        let request = raft::encode(&(envelope, call));
        let answer = self.peers.call(VoterId(to), request, limit).await?;
        let reply = postcard::from_bytes(&answer);
        let reply = reply.map_err(|error| PeerError::Unreachable(codec::describe(error)))?;
        if let Reply::Refused(why) = reply {
            let mut refusals = self.refusals.locked();
            if refusals.get(&to) != Some(&why) {
                tracing::warn!(
                    voter = to,
                    why,
                    "another voter rejects the requests of this voter"
                );
                refusals.insert(to, why.clone());
            }
            return Err(PeerError::Unreachable(why));
        }
        self.refusals.locked().remove(&to);
        self.heard(to);
        Ok(reply)
    }
}

impl Transport for Links {
    fn send(
        &self,
        to: u64,
        request: Request,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Response, PeerError>> {
        let call = Call::from(request);
        Box::pin(async move { self.call(to, &call, timeout).await?.try_into() })
    }

    fn send_snapshot(
        &self,
        to: u64,
        vote: Vote,
        snapshot: Snapshot,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Vote, PeerError>> {
        Box::pin(async move {
            let bytes = snapshot.data::<Vec<u8>>();
            let mut offset = 0;
            loop {
                let end = (offset + PIECE).min(bytes.len());
                let call = Call::Snapshot {
                    vote,
                    last: snapshot.progress.last,
                    offset: offset as u64,
                    length: bytes.len() as u64,
                    bytes: bytes[offset..end].to_vec(),
                };
                match self.call(to, &call, timeout).await? {
                    Reply::Piece => offset = end,
                    Reply::Installed(vote) => return Ok(vote),
                    other => return Err(PeerError::unexpected(&other)),
                }
            }
        })
    }
}
