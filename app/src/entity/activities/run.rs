//! [`Run`]: what the queue of an activity shares with its attempts, and the reports of those.

use std::collections::BTreeMap;
use std::future::pending;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{Notify, OwnedSemaphorePermit, watch};
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep};
use treewarden_base::backoff::grown;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_resilience::IdempotencyKey;
use treewarden_runtime::Failure;

use crate::client::{Heartbeat, ask_once};
use crate::node::Shared;
use crate::protocol::{Origin, Record, Report, Started};

/// The state of one activity, which has at most one attempt at a time.
#[derive(Default)]
pub(crate) struct Run {
    pub(crate) ended: Notify,
    /// Whether its function is running, here or on the previous owner of its range.
    is_running: AtomicBool,
    error: Mutex<Option<String>>,
    /// An outcome that its entity has refused so far, with its share of memory.
    pub(crate) unreported: Mutex<Option<Box<(Report, OwnedSemaphorePermit)>>>,
    /// When its attempt on the previous owner was last known to run.
    pub(crate) renewed: Mutex<Option<Instant>>,
    /// The keys of the steps that have started on this node and have not finished. It is `None`
    /// until this node has called the function.
    pub(crate) open_steps: Mutex<Option<BTreeMap<String, IdempotencyKey>>>,
}

/// Marks an activity as running until it is dropped.
pub(crate) struct Running<'a>(&'a Run);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.is_running.store(false, Ordering::Relaxed);
    }
}

impl Run {
    pub(crate) fn running(&self) -> Running<'_> {
        self.is_running.store(true, Ordering::Relaxed);
        Running(self)
    }

    pub(crate) fn is_running(&self) -> bool {
        self.is_running.load(Ordering::Relaxed)
    }

    pub(crate) fn note_error(&self, error: String) {
        *self.error.locked() = Some(error);
    }

    pub(crate) fn clear_error(&self) {
        *self.error.locked() = None;
    }

    pub(crate) fn last_error(&self) -> Option<String> {
        self.error.locked().clone()
    }
}

/// The first pause before a failed report is repeated.
const REPORT_BACKOFF_FIRST: Duration = Duration::from_millis(50);
/// The longest pause before a failed report is repeated.
const REPORT_BACKOFF_MAX: Duration = Duration::from_secs(3);

/// Sends the reports of an activity to its entity, on whichever node that is.
pub(crate) struct Reporter {
    pub(crate) shared: Arc<Shared>,
    pub(crate) started: Started,
    pub(crate) run: Arc<Run>,
    /// The number under which it competes for slots.
    pub(crate) share: u32,
    pub(crate) heartbeat: Heartbeat,
    /// Whether this attempt has saved new progress.
    pub(crate) has_advanced: AtomicBool,
    /// The error of this attempt's last read of its progress.
    pub(crate) undecodable: Mutex<Option<String>>,
    /// Ends the attempt with the reason why a step cannot be stored or read.
    pub(crate) broken_step: watch::Sender<String>,
}

impl Reporter {
    pub(crate) fn new(
        shared: Arc<Shared>,
        started: Started,
        run: Arc<Run>,
        share: u32,
    ) -> Arc<Self> {
        Arc::new(Self {
            shared,
            started,
            run,
            share,
            heartbeat: Heartbeat::new(),
            has_advanced: AtomicBool::new(false),
            undecodable: Mutex::default(),
            broken_step: watch::Sender::default(),
        })
    }

    /// Returns once the entity has stored the report, or no longer has the activity.
    pub(crate) async fn report(&self, report: &Report) {
        self.report_unless(report, |_| None::<()>).await;
    }

    /// Like [`report`](Self::report), but ends after an error if `give_up` returns a value.
    pub(crate) async fn report_unless<T>(
        &self,
        report: &Report,
        give_up: impl Fn(&Failure) -> Option<T>,
    ) -> Option<(T, String)> {
        let mut failures = 0;
        loop {
            let error = report_once(&self.shared, &self.started, report)
                .await
                .err()?;
            let given_up = give_up(&error);
            let error = format!("failed to report to the entity: {error}");
            if let Some(value) = given_up {
                return Some((value, error));
            }
            self.run.note_error(error);
            failures += 1;
            sleep(grown(
                REPORT_BACKOFF_FIRST,
                REPORT_BACKOFF_MAX,
                2.0,
                failures,
            ))
            .await;
        }
    }
}

/// Runs `work` in a task, which is cancelled if this future is dropped.
///
/// The function of an activity can stop polling a future without dropping it, as in the body of a
/// loop over a buffered stream. A lock inside that future would block the function forever.
pub(super) async fn in_own_task<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> T {
    struct AbortOnDrop(AbortHandle);

    impl Drop for AbortOnDrop {
        fn drop(&mut self) {
            self.0.abort();
        }
    }

    let running = task::spawn(work);
    let _abort = AbortOnDrop(running.abort_handle());
    match running.await {
        Ok(output) => output,
        Err(error) if error.is_panic() => resume_unwind(error.into_panic()),
        // The runtime is shutting down. The work is not done, so the function must not continue.
        Err(_) => pending().await,
    }
}

/// The release of the entity's owner cannot decode a report, or the command with its result.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct UndecodableReport(String);

pub(crate) async fn report_once(
    shared: &Shared,
    started: &Started,
    report: &Report,
) -> Result<(), Failure> {
    let timer = started.timer.clone();
    let origin = Origin::Report { timer };
    match ask_once(shared, &started.entity, report.encode().into(), &origin).await? {
        Ok(_) => Ok(()),
        Err(refusal) if refusal.is_unknown() => Err(UndecodableReport(refusal.cause).into()),
        Err(refusal) => Err(Failure::msg(refusal.cause)),
    }
}
