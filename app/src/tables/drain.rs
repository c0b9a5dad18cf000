//! [`Drain`]: lets outside calls finish before an app stops.
//!
//! Its child stops before the entities do, so every key is served during the drain.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::timeout;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, Shutdown};

/// How long it may take to record the work that was cancelled.
const RECORD_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    #[default]
    Running,
    /// No outside call starts.
    Draining,
    /// The remaining outside calls are cancelled.
    Cancelling,
}

/// The drain waits until this is dropped.
pub(crate) type Busy = watch::Receiver<()>;

#[derive(Default)]
pub(crate) struct Drain {
    phase: watch::Sender<Phase>,
    calls: watch::Sender<()>,
    records: watch::Sender<()>,
}

impl Drain {
    pub(crate) fn has_started(&self) -> bool {
        *self.phase.borrow() != Phase::Running
    }

    /// Waits for a phase. It is cancel safe.
    pub(crate) async fn until(&self, is_met: fn(Phase) -> bool) {
        drop(
            self.phase
                .subscribe()
                .wait_for(|phase| is_met(*phase))
                .await,
        );
    }

    /// Notes outside calls whose outcomes are not durable yet.
    pub(crate) fn calling(&self) -> Busy {
        self.calls.subscribe()
    }

    #[cfg(feature = "testkit")]
    pub(crate) fn has_calls(&self) -> bool {
        !self.calls.is_closed()
    }

    /// Notes work that has something to write once it is cancelled.
    pub(crate) fn recording(&self) -> Busy {
        self.records.subscribe()
    }

    /// Waits until no work has anything left to write.
    pub(super) async fn recorded(&self) {
        self.records.closed().await;
    }

    pub(crate) fn child(self: Arc<Self>, limit: Duration) -> Child {
        let child = Child::task("$outboxes", move |cx| {
            let drain = self.clone();
            async move {
                drain.phase.send_replace(Phase::Running);
                cx.ready();
                cx.cancelled().await;
                drain.run(limit).await;
                Ok::<_, Failure>(())
            }
        });
        child.shutdown(Shutdown::Timeout(limit + 2 * RECORD_TIMEOUT))
    }

    async fn run(&self, limit: Duration) {
        self.phase.send_replace(Phase::Draining);
        if timeout(limit, self.calls.closed()).await.is_err() {
            tracing::warn!(
                target: "treewarden::app",
                drain_timeout = ?limit,
                "cancelling outbox calls that did not finish in time; they will be repeated"
            );
        }
        self.phase.send_replace(Phase::Cancelling);
        let recorded = async { tokio::join!(self.calls.closed(), self.recorded()) };
        // Without the records, the next owner proceeds as after a crash.
        let _ = timeout(RECORD_TIMEOUT, recorded).await;
    }
}
