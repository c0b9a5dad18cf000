//! Runs blocking calls that may hang forever, such as DNS lookups and file reads.
//!
//! tokio's blocking pool is unsuitable, because a runtime waits for it on shutdown. An unresponsive
//! name server would then delay the exit until a service manager kills the process. The threads
//! here are detached, and end with the process.

use std::{io, thread};

use tokio::sync::oneshot;

/// Runs `work` on a dedicated thread, which holds `permit` until the work is done. If the future is
/// dropped, the thread keeps running.
///
/// # Errors
///
/// Returns the error of `work`, or an error if the thread cannot be spawned.
pub(super) async fn run<T: Send + 'static>(
    permit: impl Send + 'static,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let (done, outcome) = oneshot::channel();
    let work = move || {
        let worked = work();
        // Release the permit before the caller can observe the result.
        drop(permit);
        let _ = done.send(worked);
    };
    thread::Builder::new()
        .name("tw-seeds".to_owned())
        .spawn(work)?;
    outcome.await.map_err(io::Error::other)?
}

#[cfg(test)]
mod tests {
    use std::{sync::mpsc, time::Duration};

    use super::*;

    #[test]
    fn runtime_shuts_down_while_blocking_work_hangs() {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .build()
            .unwrap();
        let (hanging, ends) = mpsc::channel::<()>();
        let (begun, begins) = mpsc::channel();
        let work = move || {
            begun.send(()).unwrap();
            ends.recv().map_err(io::Error::other)
        };
        runtime.spawn(run((), work));
        runtime.block_on(tokio::task::yield_now());
        begins.recv().unwrap();
        // With the runtime's blocking pool, this drop would deadlock.
        drop(runtime);
        hanging.send(()).unwrap();
    }

    #[test]
    fn permit_is_released_before_the_result_is_returned() {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .build()
            .unwrap();
        let permits = std::sync::Arc::new(tokio::sync::Semaphore::new(1));
        runtime.block_on(async {
            for _ in 0..2 {
                let permit = permits.clone().try_acquire_owned().unwrap();
                let worked = run(permit, || Ok(7));
                let worked = tokio::time::timeout(Duration::from_secs(60), worked).await;
                assert_eq!(worked.unwrap().unwrap(), 7);
            }
        });
    }
}
