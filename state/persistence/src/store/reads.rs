//! Where the reads of a store run.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::Poll;

use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use treewarden_base::env;

use super::Store;
use crate::common::polled::keep_polled;
use crate::pool::{self, Lane};
use crate::storage::closing;

/// The share of the pool that the reads of one store may use.
pub(super) struct Reads {
    lane: Lane,
    /// Keeps a store with a hanging storage from occupying all threads of the lane.
    permits: Arc<Semaphore>,
}

impl Reads {
    pub(super) fn on(lane: Lane) -> Self {
        Self {
            lane,
            permits: Arc::new(Semaphore::new(pool::reads_per_store())),
        }
    }

    /// Runs `work` on the pool, and passes a panic on to the caller.
    async fn run<T: Send + 'static>(&self, work: impl Future<Output = T> + Send + 'static) -> T {
        let permits = self.permits.clone();
        let caught = async move {
            // Acquired on the pool, so that one read follows another without a visit to the caller.
            let _permit = permits.acquire().await;
            let mut work = pin!(work);
            std::future::poll_fn(|cx| {
                match catch_unwind(AssertUnwindSafe(|| work.as_mut().poll(cx))) {
                    Ok(polled) => polled.map(Ok),
                    Err(panic) => Poll::Ready(Err(panic)),
                }
            })
            .await
        };
        let caught = closing::spawn(self.lane, caught).await;
        let caught = caught.expect("a panic of the read is caught");
        caught.unwrap_or_else(|panic| resume_unwind(panic))
    }
}

impl Store {
    /// Runs a future that reads the log: in the caller's task if the reader is asynchronous, and on
    /// the pool if it blocks.
    ///
    /// The future is boxed here, so that it does not add to the size of every actor that reads.
    pub(crate) fn run_read<T: Send + 'static>(
        &self,
        read: impl Future<Output = T> + Send + 'static,
    ) -> impl Future<Output = T> + Send {
        let read: Pin<Box<dyn Future<Output = T> + Send>> = Box::pin(read);
        async move {
            if self.is_inline() {
                return read.await;
            }
            if self.inner.shared.reader.as_async().is_none() {
                return self.inner.reads.run(read).await;
            }
            // A reader that is always ready must not keep a long replay from yielding.
            tokio::task::coop::consume_budget().await;
            read.await
        }
    }

    /// Runs a future that reads the log and also waits for appends.
    ///
    /// It takes none of the store's read permits, because an append may wait for a standby or a
    /// backup that needs one. The compaction lock limits such futures to one thread.
    pub(crate) fn run_compaction<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> impl Future<Output = T> + Send {
        let work: Pin<Box<dyn Future<Output = T> + Send>> = Box::pin(work);
        async move {
            if self.is_inline() || self.inner.shared.reader.as_async().is_some() {
                return keep_polled(work).await;
            }
            let reads = Reads::on(self.inner.reads.lane);
            reads.run(work).await
        }
    }
}

/// Runs short blocking or CPU-bound work for a store on the pool.
pub(crate) async fn blocking<T: Send + 'static>(
    store: &Store,
    work: impl FnOnce() -> T + Send + 'static,
) -> T {
    if store.is_inline() {
        return work();
    }
    // A simulated thread is already inside its runtime.
    let runtime = Handle::try_current().ok().filter(|_| !env::is_simulated());
    let work = async move {
        let _context = runtime.as_ref().map(Handle::enter);
        work()
    };
    store.inner.reads.run(work).await
}

/// Runs work that may block for minutes, such as a backup, outside the pool.
pub(crate) async fn blocking_long<T: Send + 'static>(
    store: &Store,
    work: impl FnOnce() -> T + Send + 'static,
) -> T {
    if store.is_inline() {
        return work();
    }
    match closing::spawn_blocking(work).await {
        Ok(output) => output,
        Err(error) => match error.try_into_panic() {
            Ok(panic) => resume_unwind(panic),
            // The runtime is shutting down, and drops this task as well.
            Err(_) => std::future::pending().await,
        },
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use treewarden_test_support::soon;

    use super::*;
    use crate::storage::SimulatedDisk;

    /// Otherwise concurrent purges could hold all permits while their appends wait for a standby.
    #[tokio::test]
    async fn a_purge_takes_no_read_permit() {
        let storage = SimulatedDisk::seeded(1).storage();
        let store = Store::open(storage).await.expect("it opens");
        let all = pool::reads_per_store() as u32;
        let permits = &store.inner.reads.permits;
        let _taken = permits.acquire_many(all).await.expect("they are free");
        soon(store.purge(Duration::ZERO)).await.expect("a purge");
    }
}
