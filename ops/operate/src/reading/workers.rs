//! Tokio's runtime metrics, and the scheduling delay.

use std::time::Duration;

use tokio::{runtime::Handle, time::Instant};
use treewarden_base::task;

/// The longest wait for the empty task.
const LAG_MAX: Duration = Duration::from_secs(1);

/// The metrics of the runtime on which the system was attached.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct WorkersReading {
    /// The number of worker threads.
    pub threads: usize,
    /// The total busy time of all worker threads.
    pub busy: Duration,
    /// The number of live tasks.
    pub tasks: usize,
    /// The number of tasks in the global run queue.
    pub queued: usize,
    /// How long an empty task waited to be polled, capped at one second.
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
    let polled = task::spawn_on(runtime, async move { asked.elapsed() });
    match tokio::time::timeout(LAG_MAX, polled).await {
        Ok(Ok(lag)) => lag,
        // Not polled in time, or the runtime is gone.
        Ok(Err(_)) | Err(_) => LAG_MAX,
    }
}
