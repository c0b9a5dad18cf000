//! Reads the storage of ranges without opening their stores, on a bounded number of threads.

use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use tokio::sync::Semaphore;
use tokio::task::JoinError;
use tokio::time::timeout;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_persistence::backup::{BackupError, StoreFiles, StoreView};

use super::Stores;
use crate::table::Range;

/// How many probes run at a time while the storage responds.
const ACTIVE_MAX: usize = 4;
/// The time after which a probe no longer counts as active, so that it does not delay other ranges.
const SLOW_AFTER: Duration = Duration::from_millis(500);
/// How many probes run at a time, including the slow ones.
const THREADS_MAX: usize = 16;
/// How long a survey may delay the first store of a process.
const SURVEY_TIMEOUT: Duration = Duration::from_secs(10);

/// Limits the threads that the probes of one sharding take from tokio's blocking pool.
pub(super) struct Probes {
    active: Semaphore,
    threads: Arc<Semaphore>,
}

impl Default for Probes {
    fn default() -> Self {
        Self {
            active: Semaphore::new(ACTIVE_MAX),
            threads: Arc::new(Semaphore::new(THREADS_MAX)),
        }
    }
}

impl Probes {
    pub(super) async fn run<T: Send + 'static>(
        &self,
        probe: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        // The semaphores are never closed.
        let active = self.active.acquire().await;
        let thread = self.threads.clone().acquire_owned().await;
        let mut running = spawn_blocking(move || {
            let _thread = thread;
            probe()
        });
        if let Ok(result) = timeout(SLOW_AFTER, &mut running).await {
            return result;
        }
        drop(active);
        running.await
    }
}

/// How much of the storage a [survey](Stores::survey) has read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Surveyed {
    /// All ranges, or as many as the visitor needed.
    Enough,
    Partly,
    Nothing,
}

impl Stores {
    /// Calls `visit` with each store, starting with that of `first`, until it returns `true`. The
    /// stores are not opened, so their owners are not disturbed.
    ///
    /// Calls that have started can continue after this function has returned.
    pub(super) async fn survey(
        &self,
        probes: &Probes,
        first: Range,
        visit: impl Fn(&StoreView, Range) -> bool + Clone + Send + Sync + 'static,
    ) -> Surveyed {
        let inspect = |range: Range| {
            let mut files = StoreFiles::on((self.0.probe)(range.0));
            let visit = visit.clone();
            // Every use of the storage may block, including the reads of a `StoreView`. A range
            // without a store counts as read, but is not visited.
            probes.run(
                move || match files.last_token().and_then(|_| files.view()) {
                    Err(BackupError::NoStore) => Ok(false),
                    store => store.map(|store| visit(&store, range)),
                },
            )
        };

        // The first store is read alone, so that no other is read if it is enough.
        let others = stream::iter(Range::all().filter(|range| *range != first));
        let others = others.map(inspect).buffer_unordered(THREADS_MAX / 2);
        let mut inspections = stream::once(inspect(first)).chain(others).boxed();

        let mut has_read = false;
        let inspect_all = async {
            let mut is_complete = true;
            while let Some(is_enough) = inspections.next().await {
                match is_enough {
                    Ok(Ok(true)) => return true,
                    Ok(Ok(false)) => has_read = true,
                    // The storage has failed, or the probe has panicked. Other ranges may be
                    // readable.
                    _ => is_complete = false,
                }
            }
            is_complete
        };

        match timeout(SURVEY_TIMEOUT, inspect_all).await {
            Ok(true) => Surveyed::Enough,
            _ if has_read => Surveyed::Partly,
            _ => Surveyed::Nothing,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
    use std::sync::{Mutex, mpsc};

    use futures_util::future::join_all;

    use super::*;

    #[tokio::test]
    async fn probes_of_all_ranges_share_a_few_threads() {
        let probes = Probes::default();
        let running = Arc::new(AtomicUsize::new(0));
        let all = Range::all().map(|_| {
            let running = running.clone();
            probes.run(move || {
                let count = running.fetch_add(1, SeqCst) + 1;
                std::thread::sleep(Duration::from_millis(2));
                running.fetch_sub(1, SeqCst);
                count
            })
        });
        let counts = join_all(all).await.into_iter().map(Result::unwrap);
        assert!(counts.max() <= Some(THREADS_MAX));
    }

    #[tokio::test]
    async fn stuck_probes_do_not_block_the_others() {
        let probes = Probes::default();
        let (release, released) = mpsc::channel::<()>();
        let released = Arc::new(Mutex::new(released));
        let stuck = (0..ACTIVE_MAX).map(|_| {
            let released = released.clone();
            probes.run(move || released.lock().unwrap().recv())
        });
        let last = probes.run(move || drop(release));
        let all = futures_util::future::join(join_all(stuck), last);
        treewarden_test_support::soon(all).await.1.unwrap();
    }
}
