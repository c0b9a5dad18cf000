//! [`Retention`]: measures the [ages](super::ages) of backups, and removes the expired ones.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

use super::ages::Ages;
use super::archive::Archive;
use super::error::Result;
use super::names::{self, Name};

#[derive(Default)]
pub(super) struct Retention(Mutex<Ages>);

fn now() -> Instant {
    tokio::time::Instant::now().into_std()
}

impl Retention {
    /// Exchanges the ages with other processes, and returns the files of the archive. The archive
    /// is written only if `saves` is set and some backup can expire.
    pub(super) async fn measure(&self, archive: &Archive, saves: bool) -> Result<Vec<Name>> {
        let files = archive.files().await?;
        let ids = files.iter().map(|file| file.id).collect();
        self.0.locked().observe(&ids, now());
        if !names::expired(&files, |_| Duration::MAX, Duration::ZERO).is_empty() {
            if let Some(stored) = archive.read_ages().await? {
                self.0.locked().merge(&stored, now());
            }
            if saves {
                let ages = self.0.locked().encode(now());
                archive.write_ages(ages).await?;
            }
        }
        Ok(files)
    }

    /// Removes the chains that have expired, and what interrupted backups have left.
    pub(super) async fn prune(&self, archive: &Archive, keep: Duration) -> Result<()> {
        // The ages are saved last, because the archive may be full before the removal.
        let files = self.measure(archive, false).await?;
        let now = now();
        let expired = names::expired(&files, |id| self.0.locked().of(id, now), keep);
        archive.remove(expired).await?;
        self.measure(archive, true).await.map(drop)
    }
}
