//! Applies what was agreed on, makes snapshots, and takes those of others.

use std::io;
use std::sync::{Arc, Mutex};

use futures_util::{Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::{AsyncRuntime, OptionalSend};
use treewarden_base::sync::MutexExt;

use super::store::write;
use super::{
    LogId, Payload, Snapshot, SnapshotBytes, SnapshotMeta, StoredMembership, Types, convert,
};
use crate::engine::applied::{Applied, Image};
use crate::log::{self, Change, Disk};
use crate::state::Outcome;

/// Copies share everything; one of them may be making a snapshot while another applies.
#[derive(Clone)]
pub(crate) struct Machine {
    applied: Arc<Applied>,
    disk: Disk,
    /// The last one that is on the disk.
    snapshot: Arc<Mutex<Option<Snapshot>>>,
    /// Held while a snapshot is written. openraft builds snapshots in a separate task, so a build
    /// can finish during or after the installation of a newer snapshot.
    writing: Arc<tokio::sync::Mutex<()>>,
}

/// Encodes and stores the state as it was when the snapshot was requested.
pub(crate) struct SnapshotBuilder {
    machine: Machine,
    image: Image,
}

impl Machine {
    pub(crate) fn new(
        applied: Arc<Applied>,
        disk: Disk,
        kept: Option<(Image, SnapshotBytes)>,
    ) -> Self {
        let snapshot = kept.map(|(image, bytes)| Snapshot {
            meta: meta(&image),
            snapshot: bytes,
        });
        Self {
            applied,
            disk,
            snapshot: Arc::new(Mutex::new(snapshot)),
            writing: Arc::default(),
        }
    }

    /// Makes a snapshot durable, unless a newer one already is. The entries that the newer
    /// snapshot covers may have been purged, so an older one must never replace it.
    async fn keep(&self, meta: SnapshotMeta, bytes: SnapshotBytes) -> io::Result<Snapshot> {
        let stored = log::Snapshot {
            last: meta.last_log_id.as_ref().map(convert::position),
            bytes: bytes.clone(),
        };
        let snapshot = Snapshot {
            meta,
            snapshot: bytes,
        };
        let _writing = self.writing.lock().await;
        let current = self.snapshot.locked().clone();
        if current.is_some_and(|current| current.meta.last_log_id > snapshot.meta.last_log_id) {
            return Ok(snapshot);
        }
        write(&self.disk, Change::Snapshot(stored)).await?;
        *self.snapshot.locked() = Some(snapshot.clone());
        Ok(snapshot)
    }
}

pub(crate) fn meta(image: &Image) -> SnapshotMeta {
    let (at, membership) = image.membership.clone();
    SnapshotMeta {
        last_log_id: image.last.map(convert::log_id),
        last_membership: convert::stored_membership(at, membership),
    }
}

impl<R: AsyncRuntime> RaftSnapshotBuilder<Types<R>> for SnapshotBuilder {
    type SnapshotData = SnapshotBytes;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let bytes = self.image.to_bytes().map_err(io::Error::other)?;
        self.machine.keep(meta(&self.image), Arc::new(bytes)).await
    }
}

impl<R: AsyncRuntime> RaftStateMachine<Types<R>> for Machine {
    type SnapshotData = SnapshotBytes;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let inner = self.applied.lock();
        let (at, membership) = inner.membership.clone();
        Ok((
            inner.last.map(convert::log_id),
            convert::stored_membership(at, membership),
        ))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types<R>>>> + Unpin + OptionalSend,
    {
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            let at = convert::position(&entry.log_id);
            let outcome = match &entry.payload {
                Payload::Normal(proposal) => self.applied.command(at, &proposal.0),
                Payload::Membership(membership) => {
                    let membership = convert::to_membership(membership);
                    self.applied.membership(at, membership);
                    Outcome::Nothing
                }
                Payload::Blank => {
                    self.applied.blank(at);
                    Outcome::Nothing
                }
            };
            if let Some(responder) = responder {
                responder.send(outcome);
            }
        }
        self.applied.announce();
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder {
            machine: self.clone(),
            image: self.applied.image(),
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        bytes: SnapshotBytes,
    ) -> io::Result<()> {
        let image = Image::from_bytes(&bytes).map_err(io::Error::other)?;
        self.keep(meta.clone(), bytes).await?;
        self.applied.replace(image);
        self.applied.announce();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.snapshot.locked().clone())
    }
}
