//! Runs the blocking disk work of a node's replicas on a bounded number of threads.

use std::any::Any;
use std::io;
use std::sync::Arc;

use openraft::AsyncRuntime;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use treewarden_base::task;

/// How many of tokio's blocking threads the replicas of a node use at once.
const THREADS_MAX: usize = 4;

/// Work with an erased result, so that all work shares one type of task.
type BoxedWork = Box<dyn FnOnce() -> Box<dyn Any + Send> + Send>;

/// The threads of a node. Clones share the limit.
#[derive(Clone)]
pub(crate) struct Pool(Option<Arc<Semaphore>>);

impl Pool {
    pub(crate) fn bounded() -> Self {
        Self(Some(Arc::new(Semaphore::new(THREADS_MAX))))
    }

    /// Creates a pool that runs the work on the calling thread, for simulations.
    #[cfg(test)]
    pub(crate) fn inline() -> Self {
        Self(None)
    }

    /// Runs `work` once a thread is free. The work must not wait for other work of the pool.
    pub(crate) fn run<R, T, F>(
        &self,
        work: F,
    ) -> impl Future<Output = io::Result<T>> + Send + use<R, T, F>
    where
        R: AsyncRuntime,
        T: Send + 'static,
        F: FnOnce() -> T + Send + 'static,
    {
        let threads = self.0.clone();
        async move {
            let Some(threads) = threads else {
                return Ok(work());
            };
            let permit = threads.acquire_owned().await.map_err(io::Error::other)?;
            // The work keeps the permit, because it continues if this future is dropped.
            let work: BoxedWork = Box::new(move || Box::new((work(), permit)));
            let done: (T, OwnedSemaphorePermit) = task::downcast(R::spawn_blocking(work).await?);
            Ok(done.0)
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
    use std::time::Duration;

    use futures_util::future::join_all;
    use openraft_rt_tokio::TokioRuntime;

    use super::*;

    #[tokio::test]
    async fn a_burst_of_work_uses_few_threads() {
        let pool = Pool::bounded();
        let running = Arc::new(AtomicUsize::new(0));
        let work = (0..40).map(|_| {
            let running = running.clone();
            pool.run::<TokioRuntime, _, _>(move || {
                running.fetch_add(1, SeqCst);
                std::thread::sleep(Duration::from_millis(5));
                running.fetch_sub(1, SeqCst)
            })
        });
        let most = join_all(work).await.into_iter().map(Result::unwrap).max();
        assert!(most <= Some(THREADS_MAX), "{most:?}");
    }
}
