//! Records the damage that any reader finds while the log is open, at most one place per file.

use std::sync::atomic::Ordering;

use super::Shared;
use crate::common::error::REPLICA_REMEDY;
use crate::common::error::{Damage, ReadError};
use crate::common::files::{file_of, segment_of};
use treewarden_base::sync::MutexExt;

impl Shared {
    /// Records damage for [`damages`](Self::damages), and logs it unless the file is already known
    /// to be damaged.
    pub(crate) fn found(&self, damage: &Damage) {
        self.distrust_index();
        if self.keep(damage) {
            self.report(damage);
        }
    }

    /// Makes the next open read all tables, so that it rewrites a damaged one.
    pub(super) fn distrust_index(&self) {
        if let Some(disk) = &self.disk {
            disk.is_distrusted.store(true, Ordering::Relaxed);
        }
    }

    /// Records the damage that a read has found, if any, and returns the error for its caller.
    pub(crate) async fn failed_to_read(&self, error: ReadError) -> ReadError {
        let error = self.takeover_or(error).await;
        if let ReadError::Damaged(damage) = &error {
            self.found(damage);
        }
        error
    }

    /// Records damage, and returns whether it is the first in its file.
    pub(super) fn keep(&self, damage: &Damage) -> bool {
        let mut known = self.damaged.locked();
        known.insert(damage.file.clone(), damage.clone()).is_none()
    }

    /// Clears the damage of a segment that was read completely and found intact.
    pub(super) fn found_whole(&self, segment: u64) {
        self.damaged.locked().remove(&file_of(segment));
    }

    /// Returns the damage in the files that the log still has, oldest first.
    pub(crate) fn damages(&self) -> Vec<Damage> {
        let mut known: Vec<_> = self.damaged.locked().values().cloned().collect();
        let index = self.index();
        known.retain(|damage| {
            segment_of(&damage.file)
                .is_some_and(|segment| index.begun().contains_key(&(segment as u32)))
        });
        known
    }

    pub(super) fn report(&self, damage: &Damage) {
        tracing::error!(
            file = %damage.file,
            offset = damage.offset,
            "a file of the store is damaged: {}. {}",
            damage.what,
            self.remedy()
        );
    }

    /// Returns what an operator can do about damage in a store that is open.
    pub(super) fn remedy(&self) -> &'static str {
        if self.is_replicated {
            REPLICA_REMEDY
        } else if self.is_internal {
            "The store is the Raft log of a cluster node. Check the disk, and restart the node \
             while the other nodes are healthy: it rebuilds its data if it needs the damaged part"
        } else {
            "Make a backup now, and restore it: treewarden store check shows the details"
        }
    }
}
