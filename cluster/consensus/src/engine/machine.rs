//! The state machine of a voter: applies committed entries, and builds and installs snapshots.

use std::io;
use std::sync::{Arc, Mutex};

use futures_util::future::BoxFuture;
use treewarden_base::sync::MutexExt;

use super::applied::{Applied, Image};
use crate::log::{self, Change, Disk};
use crate::raft::{self, Content, Entry, Progress, Snapshot, StateMachine};
use crate::state::{Command, Outcome};

/// Clones share all state. One may build a snapshot while another applies entries.
#[derive(Clone)]
pub(super) struct Machine {
    applied: Arc<Applied>,
    disk: Disk,
    /// The newest snapshot on disk. Its data is an encoded [`Image`].
    snapshot: Arc<Mutex<Option<Snapshot>>>,
    /// Held while a snapshot is written. openraft builds snapshots in a separate task, so a build
    /// can finish during or after the installation of a newer snapshot.
    writing: Arc<tokio::sync::Mutex<()>>,
}

impl Machine {
    pub(super) fn new(applied: Arc<Applied>, disk: Disk, snapshot: Option<Snapshot>) -> Self {
        Self {
            applied,
            disk,
            snapshot: Arc::new(Mutex::new(snapshot)),
            writing: Arc::default(),
        }
    }

    /// Makes a snapshot durable, unless a newer one already is. The entries that the newer
    /// snapshot covers may have been purged, so an older one must never replace it.
    async fn save(&self, snapshot: Snapshot) -> io::Result<Snapshot> {
        let _writing = self.writing.lock().await;
        let current = self.current_snapshot();
        if current.is_some_and(|current| current.progress.last > snapshot.progress.last) {
            return Ok(snapshot);
        }
        let change = Change::Snapshot(log::Snapshot {
            last: snapshot.progress.last,
            bytes: snapshot.data(),
        });
        self.disk.write_durably(change).await?;
        *self.snapshot.locked() = Some(snapshot.clone());
        Ok(snapshot)
    }
}

impl StateMachine for Machine {
    fn progress(&self) -> BoxFuture<'_, Progress> {
        let inner = self.applied.lock();
        Box::pin(std::future::ready(Progress {
            last: inner.last,
            membership: inner.membership.clone(),
        }))
    }

    fn apply(&self, entry: Entry<dyn raft::Command>) -> BoxFuture<'_, io::Result<raft::Outcome>> {
        let Entry { at, content } = entry.downcast::<Command>();
        let outcome = match content {
            Content::Command(command) => self.applied.command(at, &command),
            Content::Membership(membership) => {
                self.applied.membership(at, *membership);
                Outcome::Nothing
            }
            Content::Blank => {
                self.applied.blank(at);
                Outcome::Nothing
            }
        };
        Box::pin(std::future::ready(Ok(raft::Outcome::new(outcome))))
    }

    fn finish_batch(&self) {
        self.applied.announce();
    }

    fn build_snapshot(&self) -> BoxFuture<'static, io::Result<Snapshot>> {
        let machine = self.clone();
        let image = self.applied.image();
        Box::pin(async move {
            let bytes = Arc::new(image.to_bytes().map_err(io::Error::other)?);
            machine.save(Snapshot::new(image.progress(), bytes)).await
        })
    }

    fn install_snapshot(&self, snapshot: Snapshot) -> BoxFuture<'_, io::Result<()>> {
        Box::pin(async move {
            let image = Image::from_bytes(&snapshot.data::<Vec<u8>>()).map_err(io::Error::other)?;
            self.save(snapshot).await?;
            self.applied.replace(image);
            self.applied.announce();
            Ok(())
        })
    }

    fn current_snapshot(&self) -> Option<Snapshot> {
        self.snapshot.locked().clone()
    }
}
