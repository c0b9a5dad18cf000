//! Removes the copies that a replica keeps of removed files: the files themselves, which stay until
//! the next checkpoint, and the log entries that have written them.

use std::time::Duration;

use openraft::AsyncRuntime;
use openraft::async_runtime::watch::WatchReceiver;
use treewarden_runtime::Failure;

use super::Replica;

const CHECK_EVERY: Duration = Duration::from_millis(50);

impl<R: AsyncRuntime> Replica<R> {
    /// Waits until the entries before `index` are applied, and then deletes them and the files that
    /// they have removed. The caller sets the time limit.
    pub(crate) async fn purge(&self, index: u64) -> Result<(), Failure> {
        let raft = &self.0.group.raft;
        let machine = &self.0.machine;
        machine.reached(index).await;

        // Entries that have arrived together share an event of the journal, which is deleted only
        // when all of them are purged. The purge therefore extends to the end of the log.
        let last = raft
            .data_metrics()
            .borrow_watched()
            .last_log
            .as_ref()
            .map(|at| at.index);
        // The applied index counts too, because a snapshot can be ahead of the log. Without either,
        // there is nothing to purge.
        let Some(last) = last.max(self.applied().checked_sub(1)) else {
            return Ok(());
        };
        machine.reached(last + 1).await;

        // Entries can only be purged once a snapshot covers them. openraft does both in the
        // background, so the requests repeat until its metrics show the result.
        loop {
            let (covered, purged) = {
                let metrics = raft.data_metrics();
                let metrics = metrics.borrow_watched();
                let covered = metrics.snapshot.as_ref().map(|at| at.index);
                (covered, metrics.purged.as_ref().map(|at| at.index))
            };
            if covered < Some(last) {
                raft.trigger().snapshot().await?;
            } else if purged < Some(last) {
                raft.trigger().purge_log(last).await?;
            } else if self.0.log.has_purged(last) && !machine.is_sending() {
                // The purge has reached the journal's queue too, and no transfer keeps removed
                // files on disk.
                break;
            }
            R::sleep(CHECK_EVERY).await;
        }

        // This replica has caught up, so an unfinished transfer to it is no longer needed.
        let mut incoming = self.0.incoming.lock().await;
        *incoming = None;
        machine.lock().await.disk.drop_incoming()?;
        drop(incoming);

        // A transfer to another replica, or an error, may have kept files at the last checkpoint.
        let newest = machine.lock().await.disk.last_removed();
        // Files are deleted in the order of their removal, so the newest one stands for all. A
        // checkpoint only logs a failed deletion, so the result is checked here.
        if let Some(newest) = newest {
            machine.checkpoint::<R>().await?;
            if machine.lock().await.disk.awaits_sweep(&newest) {
                return Err(Failure::msg(
                    "its removed files were not deleted; see the log, and retry",
                ));
            }
        }

        self.0.log.forget_now().await?;
        Ok(())
    }
}
