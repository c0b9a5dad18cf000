//! Removes deleted data from the disks. Each layer keeps copies of what the one above has deleted,
//! so they are purged from the top: the journals of messaging, the stores, and then the volumes.

use std::sync::Arc;

use futures_util::stream::{FuturesUnordered, TryStreamExt};
use tokio::sync::{Mutex, Semaphore};
use treewarden_entities::admin::{CONCURRENT_PURGES, READER_TIMEOUT, STEP_TIMEOUT};
use treewarden_operate::report_progress;
use treewarden_persistence::Store;
use treewarden_runtime::Failure;

use super::{Admin, AdminError, unavailable};
use crate::base::Range;
use crate::deployment::Volumes;
use crate::node::RangeServices;
use crate::protocol::{PURGE, RangeErrorKind};
use crate::tables::Messaging;

/// How often the purge of a store starts, if the store keeps being closed.
const ATTEMPTS_MAX: u32 = 5;

impl Admin {
    /// Removes the data of all entities that were deleted before this call from the app's disks,
    /// including those of all replicas. The app keeps serving in the meantime.
    ///
    /// It rewrites all live data, so delete many entities and then purge once. Backups, unexpired
    /// idempotent replies and undelivered messages do not change. On PostgreSQL, `VACUUM FULL` must
    /// follow. See [Listing and deleting entities](https://github.com/treewarden/treewarden/blob/main/docs/operations/deleting.md).
    ///
    /// # Errors
    ///
    /// Fails if a range or a replica cannot be reached, or if a read model is stalled. Deleted data
    /// may then remain on a disk.
    ///
    /// # Cancel safety
    ///
    /// The steps that have started continue, and no live data is lost.
    pub async fn purge(&self) -> Result<(), AdminError> {
        let stopped = || Err(Failure::msg("the node has stopped"));
        let purging = Box::pin(self.purge_layers());
        let purged = self.shared.home.run(purging, stopped).await;
        purged.map_err(|cause| unavailable("purge deleted data", &cause))
    }

    async fn purge_layers(&self) -> Result<(), Failure> {
        let permits = Semaphore::new(CONCURRENT_PURGES);
        let turn = Mutex::new(self.volumes.as_ref());
        let mut stores = FuturesUnordered::new();
        for home in self.shared.homes()? {
            stores.push(self.purge_store(home, &permits, &turn));
        }
        let all = stores.len();
        for purged in 0..all {
            report_progress(format!("purged {purged} of {all} stores"));
            stores.try_next().await?;
        }
        if let Some(volumes) = &self.volumes {
            report_progress("purged all stores; purging their replicas");
            volumes.purge(STEP_TIMEOUT).await?;
        }
        Ok(())
    }

    /// `turn` is held while the disks are full. It has the volumes, until their purge has failed.
    async fn purge_store(
        &self,
        home: Range,
        permits: &Semaphore,
        turn: &Mutex<Option<&Volumes>>,
    ) -> Result<(), Failure> {
        let _permit = permits.acquire().await?;
        if !self.shared.write_gate.is_any_closed() {
            return self.purge_on_owner(home).await;
        }
        // A store copies its live data before it frees any, and the Raft log keeps a second copy. If
        // those used up the reserve, the volumes could not even commit a removal.
        let mut turn = turn.lock().await;
        if let Some(volumes) = *turn
            && volumes.purge(STEP_TIMEOUT).await.is_err()
        {
            // The stores can still free space, and the last step reports a lasting error.
            *turn = None;
        }
        self.purge_on_owner(home).await
    }

    async fn purge_on_owner(&self, home: Range) -> Result<(), Failure> {
        let mut attempts = 1;
        loop {
            match self
                .shared
                .call_range_within(home, PURGE, &(), STEP_TIMEOUT)
                .await
            {
                // The range has moved, and its next owner starts again.
                Err(error)
                    if attempts < ATTEMPTS_MAX && RangeErrorKind::StoreClosed.matches(&error) =>
                {
                    attempts += 1
                }
                purged => return purged,
            }
        }
    }
}

pub(super) fn serve(services: &mut RangeServices, admin: Arc<Admin>) {
    services.add(PURGE, move |home, store: Store, (): ()| {
        let admin = admin.clone();
        async move {
            let messaging = admin.shared.get::<Messaging>();
            let ranges = admin.shared.profile.layout.ranges(home);
            messaging.purge(&store, ranges, READER_TIMEOUT).await?;
            store.purge(READER_TIMEOUT).await?;
            Ok::<(), Failure>(())
        }
    });
}
