//! What tokio says of the threads on which actors run, and how soon they get to something new.

use std::time::Duration;

use tokio::{runtime::Handle, time::Instant};

/// Nobody waits longer for the answer.
const LAG_MAX: Duration = Duration::from_secs(1);

/// The worker threads of the runtime on which the system was attached.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct WorkersReading {
    /// How many threads there are.
    pub threads: usize,
    /// How long all of them together have been busy since the start.
    pub busy: Duration,
    /// Tasks that exist.
    pub tasks: usize,
    /// Tasks that wait for a thread, in the common queue.
    pub queued: usize,
    /// How long an empty task waited until it was polled; a second at most.
    pub lag: Duration,
}

impl WorkersReading {
    pub(super) fn take(runtime: &Handle, lag: Duration) -> Self {
        let metrics = runtime.metrics();
        let threads = metrics.num_workers();
        Self {
            threads,
            #[cfg(target_has_atomic = "64")]
            busy: (0..threads)
                .map(|worker| metrics.worker_total_busy_duration(worker))
                .sum(),
            #[cfg(not(target_has_atomic = "64"))]
            busy: Duration::ZERO,
            tasks: metrics.num_alive_tasks(),
            queued: metrics.global_queue_depth(),
            lag,
        }
    }
}

/// How long an empty task waits until that runtime polls it. Takes a second at most.
pub(crate) async fn lag_of(runtime: &Handle) -> Duration {
    let asked = Instant::now();
    let polled = runtime.spawn(async move { asked.elapsed() });
    match tokio::time::timeout(LAG_MAX, polled).await {
        Ok(Ok(lag)) => lag,
        // Not polled in time, or the runtime is gone.
        Ok(Err(_)) | Err(_) => LAG_MAX,
    }
}
