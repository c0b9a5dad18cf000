//! The statistics of all stores on a node. Counters never fall when a range leaves.

use treewarden_base::sync::MutexExt;
use treewarden_persistence::{Stats, Store};

use super::Stores;
use crate::table::Range;

impl Stores {
    /// Replaces the latest opening of a range's store, and returns the previous one.
    pub(super) fn set_latest(&self, range: Range, store: Option<Store>) -> Option<Store> {
        let mut closed = self.0.closed.locked();
        let previous = self.local(range).latest.send_replace(store)?;
        add_counters(&mut closed, &previous.stats());
        Some(previous)
    }

    pub(crate) fn stats(&self) -> Stats {
        let closed = self.0.closed.locked();
        let mut total = closed.clone();
        for local in &self.0.ranges {
            if let Some(stats) = local.latest.borrow().as_ref().map(Store::stats) {
                add_counters(&mut total, &stats);
                total.queued_bytes += stats.queued_bytes;
                total.log_bytes += stats.log_bytes;
                total.index_bytes += stats.index_bytes;
                total.loaded_journals += stats.loaded_journals;
                total.damaged_files += stats.damaged_files;
                total.is_alone |= stats.is_alone;
            }
        }
        total
    }
}

fn add_counters(total: &mut Stats, stats: &Stats) {
    total.appends += stats.appends;
    total.refused += stats.refused;
    total.commits += stats.commits;
    total.index_rebuilds += stats.index_rebuilds;
    total.commit_time += stats.commit_time;
}
