//! [`Volumes`], the public handle.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use treewarden_cluster::Node;
use treewarden_consensus::host::run_with_cleanup;
use treewarden_consensus::removal;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, Shutdown};

use crate::config::VolumesConfig;
use crate::report::{self, Report};
use crate::shared::Shared;
use crate::storage::VolumeStorage;
use crate::{health, maintenance, metrics, purge, service};

/// A node's handle to a set of Raft-replicated volumes. Clones share the same state.
#[derive(Clone)]
pub struct Volumes {
    shared: Arc<Shared>,
}

impl Volumes {
    /// Creates the handle for `node`. This starts and writes nothing; the [child](Self::child)
    /// does.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime.
    pub fn new(node: Arc<Node>, config: VolumesConfig) -> Self {
        let system = node.system().clone();
        let shared = Arc::new(Shared::new(node, config));
        metrics::register(&system, &shared);
        report::offer(&system, &shared);
        maintenance::offer(&system, &shared);
        health::register(&system, &shared);
        removal::wait_for(&shared.config.consensus, &shared, crate::removal::inspect);
        Self { shared }
    }

    /// Returns the child that runs this node's replicas. Add it to the supervision tree of every
    /// node, after the child of the Raft store.
    pub fn child(&self) -> Child {
        let shared = self.shared.clone();
        let run = move |cx| {
            let dir = shared.config.dir.clone();
            let shared = shared.clone();
            run_with_cleanup(cx, dir, |stop| service::run(stop, shared))
        };
        Child::task("volumes", run).shutdown(Shutdown::Timeout(Duration::from_secs(10)))
    }

    /// Returns the [`Storage`](treewarden_persistence::storage::Storage) of a folder, on which a
    /// [`Store`](treewarden_persistence::Store) can be opened.
    ///
    /// This works on every node, including nodes without a replica. Calls wait up to a minute for a
    /// majority of the replicas. They fail if `folder` is longer than 64 KiB.
    pub fn storage(&self, folder: impl Into<String>) -> VolumeStorage {
        VolumeStorage::new(self.shared.clone(), folder.into())
    }

    /// Returns the names of the nodes that have a replica of a folder, as far as they are known.
    #[doc(hidden)]
    pub fn nodes_of(&self, folder: &str) -> Vec<String> {
        let volume = self.shared.volumes().map(|count| volume_of(folder, count));
        let known = volume.and_then(|volume| self.shared.assignment(volume));
        known
            .into_iter()
            .flat_map(|assignment| assignment.replicas.into_values())
            .collect()
    }

    /// Returns the placement and the state of all replicas in the cluster.
    pub async fn report(&self) -> Report {
        report::report(&self.shared).await
    }

    /// Verifies all replicas of this node now, and returns how many bytes it has read.
    ///
    /// It reads at the [transfer rate](VolumesConfig::transfer_rate). Damaged blocks are repaired
    /// in the background; until then, the [report](Self::report) lists their replica as unhealthy.
    ///
    /// # Cancel safety
    ///
    /// Cancelling stops the scrub. Damage that it has found is still repaired.
    pub async fn scrub(&self) -> u64 {
        maintenance::scrub(&self.shared, self.shared.config.rate).await
    }

    /// Removes the bytes of all files that were removed before this call from the disks of all
    /// nodes, including their Raft logs. Call it after
    /// [`Store::purge`](treewarden_persistence::Store::purge).
    ///
    /// # Errors
    ///
    /// Fails if a node is not reachable, does not run these volumes, or takes longer
    /// than `timeout`. It also fails while a replica is not open, or while a node keeps old
    /// replicas in a `damaged-N` directory. A retry is safe.
    pub async fn purge(&self, timeout: Duration) -> Result<(), Failure> {
        purge::everywhere(&self.shared, timeout).await
    }
}

/// Returns the volume of a folder. The result must never change, or existing files would not be
/// found.
pub(crate) fn volume_of(folder: &str, volumes: u16) -> u16 {
    // FNV-1a alone gives similar names similar upper bits, so the finalizer of MurmurHash3 mixes
    // them.
    let hash = folder
        .bytes()
        .fold(0xCBF2_9CE4_8422_2325_u64, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01B3)
        });
    let hash = (hash ^ hash >> 33).wrapping_mul(0xFF51_AFD7_ED55_8CCD);
    let hash = (hash ^ hash >> 33).wrapping_mul(0xC4CE_B9FE_1A85_EC53);
    ((hash ^ hash >> 33) % u64::from(volumes)) as u16
}

impl fmt::Debug for Volumes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Volumes({})", self.shared.config.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_stays_in_its_volume_and_neighbours_are_spread() {
        assert_eq!(volume_of("accounts/0", 16), 9);
        assert_eq!(volume_of("accounts/17", 16), 4);
        let mut counts = [0; 16];
        for range in 0..256 {
            counts[usize::from(volume_of(&format!("accounts/{range}"), 16))] += 1;
        }
        assert!(
            counts.iter().all(|count| (4..=40).contains(count)),
            "{counts:?}"
        );
    }
}
